package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The method {@code pgbase://SERVER}: a whole PostgreSQL server, by {@code pg_basebackup}, with the WAL that it has archived
 * since the previous backup. A restore to {@code pgbase:///FOLDER} creates a data folder and recovers it with a temporary server, which proves that it starts.
 * A restore to {@code pgbase://SERVER} does so in that server's own folder.
 *
 * @param home the agent's folder
 */
record PgBaseBackupMethod(String version, Path home) implements StreamMethod {
    private static final String UNTRUSTED_MESSAGE = "A data folder holds commands that its server runs";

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
                List.of(RestoreUndoLog.SKIP_FAILED, Flag.WARM.word()),
                List.of("server", PitrLogs.UNTIL_PARAM, PgBaseRestore.TABLESPACES_PARAM, PgBaseRestore.PRELOAD_PARAM));
    }

    @Override
    public Dumper dump(Identifier input) {
        return dump -> PgBaseBackup.backUp(
                input.location(),
                DatabaseConnectionConfig.forServer(home, PgClientRunner.KIND, input.location()),
                dump);
    }

    @Override
    public Transfer target(Restore restore) {
        Identifier output = restore.output();
        if (!output.location().matches(DatabaseConnectionConfig.SERVER_NAME_REGEX)) {
            return StreamMethod.super.target(restore);
        }
        var _ = PitrLogs.targetTime(output);
        if (output.param("server").isPresent()) {
            throw RpcErrors.refused("Refused output " + output + ": it names two servers", "Omit server:");
        }
        if (Flag.WARM.isIn(output)
                && output.param(PgBaseRestore.TABLESPACES_PARAM).isPresent()) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": a warm copy keeps its tablespaces in its data folder",
                    "Omit tablespaces:");
        }
        return StreamMethod.transfer(restore, stored -> {
            stored.requireTrusted(UNTRUSTED_MESSAGE);
            try (WarmCopy record = WarmCopy.open(home, name() + "://" + output.location(), stored.monitor())) {
                Optional<UndoFolder> undone = stored.undoneRestore(home);
                if (undone.isPresent()) {
                    return new PgFormerFolder(home, output.location()).bringBack(undone.get(), stored, record);
                }
                return new PgInPlaceRestore(home, output, restore.piece(), stored, record).run();
            }
        });
    }

    @Override
    public void discardAside(Map<String, String> aside, JobMonitor monitor) throws IOException {
        PgFormerFolder.discard(home, aside, monitor);
    }

    /** Returns the loader for a new folder. */
    @Override
    public Loader load(Identifier output) {
        var _ = PitrLogs.targetTime(output);
        if (!output.location().matches("/[^\\p{Cntrl}]+")) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": it names neither a server nor a new folder",
                    "Name one, as in: --target pgbase://main or --target pgbase:///var/lib/postgresql/restored");
        }
        if (Flag.WARM.isIn(output)) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": a warm copy is kept in a server's own folder",
                    "Name the server, as in: --target 'pgbase://main?warm'");
        }
        return stored -> {
            stored.requireTrusted(UNTRUSTED_MESSAGE);
            return new PgBaseRestore(
                            DatabaseConnectionConfig.of(home, PgClientRunner.KIND, output),
                            output,
                            stored,
                            Path.of(output.location()))
                    .run();
        };
    }
}
