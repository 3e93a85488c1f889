package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.util.List;

/**
 * Protects a server's other databases during a restore. Trusting a dump is routine after a failover, so exposing other databases to
 * it needs a separate confirmation (ADR 39).
 */
final class SharedServerGuard {
    /** The target flag that gives this confirmation. */
    static final String SHARED_FLAG = "shared";

    private SharedServerGuard() {}

    /** Lists a server's databases, except its system databases. */
    interface Listing {
        List<String> list(JobMonitor monitor) throws IOException;
    }

    /**
     * Refuses another client's dump if the server has databases other than the target and that client's sources. Call it again
     * after creating the new database, so that one of two concurrent restores sees the other.
     *
     * @param created the databases that this restore has created
     */
    static void requireNoOtherDatabases(StoredDump dump, Identifier output, Listing databases, String... created)
            throws IOException {
        if (!dump.hasForeignOrigin() || output.has(SHARED_FLAG)) {
            return;
        }
        List<String> others = databases.list(dump.monitor()).stream()
                .filter(name ->
                        !name.equals(output.location()) && !List.of(created).contains(name) && !dump.isOwnSource(name))
                .sorted()
                .toList();
        if (!others.isEmpty()) {
            throw JobFailed.refusal(
                    ("Nothing was restored: this server has other databases (%s). If the dump is malicious,"
                                    + " it can read and change them. Drop those that you no longer need, load it into a server of its own, or take that risk: add ',shared' to the target")
                            .formatted(NameListFormat.abbreviate(others)));
        }
    }
}
