package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.nio.file.Path;
import java.util.List;

/**
 * The method {@code pgbase://SERVER}: a whole PostgreSQL server, by {@code pg_basebackup}, with the WAL that it has archived
 * since the previous backup. A restore to {@code pgbase:///FOLDER} creates a data folder and recovers it with a temporary server, which proves that it starts.
 *
 * @param home the agent's folder
 */
record PgBaseBackupMethod(String version, Path home) implements StreamMethod {

    @Override
    public String name() {
        return "pgbase";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(
                List.of(RestoreUndoLog.SKIP_FAILED),
                List.of(
                        "server",
                        PitrLogs.UNTIL_PARAM,
                        PgBaseRestore.TABLESPACES_PARAM,
                        PgBaseRestore.PRELOAD_PARAM));
    }

    @Override
    public Dumper dump(Identifier input) {
        return dump ->
                PgBaseBackup.backUp(
                        DatabaseConnectionConfig.forServer(
                                home, PgClientRunner.KIND, input.location()),
                        dump);
    }

    @Override
    public Loader load(Identifier output) {
        var _ = PitrLogs.targetTime(output);
        if (!output.location().matches("/[^\\p{Cntrl}]+")) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": a whole server is restored into a new folder",
                    "Name one, as in: --target pgbase:///var/lib/postgresql/restored");
        }
        return stored -> {
            stored.requireTrusted("A data folder holds commands that its server runs");
            return new PgBaseRestore(
                            DatabaseConnectionConfig.of(home, PgClientRunner.KIND, output),
                            output,
                            stored)
                    .run();
        };
    }
}
