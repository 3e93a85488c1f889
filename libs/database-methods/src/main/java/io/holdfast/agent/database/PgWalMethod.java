package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import io.holdfast.transport.wire.RpcErrors;
import java.nio.file.Path;
import java.util.List;

/**
 * The method {@code pgwal://SERVER}, which the leader uses to order WAL shipping. {@link PgBaseBackupMethod} restores its pieces.
 *
 * @param home the agent's folder
 */
record PgWalMethod(String version, Path home) implements StreamMethod {
    @Override
    public String name() {
        return WalSource.METHOD;
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Parameters targetParameters() {
        return new PgBaseBackupMethod(version, home).targetParameters();
    }

    @Override
    public Transfer source(Backup backup) {
        throw RpcErrors.refused(
                "Refused input " + backup.input() + ": WAL cannot be a backup source",
                "Enable WAL shipping: holdfast client set NAME --ship-wal");
    }

    @Override
    public Transfer follow(Backup backup) {
        return StreamMethod.super.source(backup);
    }

    @Override
    public Dumper dump(Identifier input) {
        return dump -> PgWalShipper.ship(
                DatabaseConnectionConfig.forServer(home, PgClientRunner.KIND, input.location()),
                Source.place(input),
                dump);
    }

    @Override
    public Loader load(Identifier output) {
        throw RpcErrors.refused(
                "Refused output " + output + ": WAL is restored with its server",
                "Name it or a new folder, as in: --target pgbase:///var/lib/postgresql/restored");
    }
}
