package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.Stored;
import io.holdfast.standard.Identifier;
import java.util.List;

/** Vouching for a dump is routine after a failover. Putting others' databases at stake by it is a second decision (ADR 39). */
final class Neighbours {
    /** The word in a target that takes it. */
    static final String SHARED = "shared";

    private Neighbours() {}

    /**
     * Refuses a stranger's dump where the server has any database but the target and the sources of the dump's own client.
     *
     * @param databases all but the server's own
     */
    static void requireNone(Stored stored, Identifier output, List<String> databases)
            throws JobFailed {
        List<String> others =
                databases.stream()
                        .filter(name ->
                                !name.equals(output.location()) && !stored.isOwnSource(name))
                        .sorted()
                        .toList();
        if (stored.isStrangers() && !output.has(SHARED) && !others.isEmpty()) {
            throw new JobFailed(
                    ("Nothing was restored: this server has other databases (%s). If an attacker has written this dump after all, he can read and change"
                                    + " them. Load it into a server of its own, or take that risk: add ',shared' to the target")
                            .formatted(Names.some(others)));
        }
    }
}
