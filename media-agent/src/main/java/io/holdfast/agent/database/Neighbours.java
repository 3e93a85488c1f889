package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.Stored;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.util.List;

/**
 * Keeps a stranger's dump away from the databases of others. Without any right, its code can take all locks or memory of a
 * server, while it loads and whenever an application calls it. So it gets a server with neighbours only where the target says
 * {@code ?shared} (ADR 39).
 *
 * @param accepted whether the target says so
 */
record Neighbours(boolean accepted, Listing databases) {
    /** The word in a target. */
    static final String SHARED = "shared";

    /** The end of what such a restore says. */
    static final String ADVICE =
            ". Its code can stop this server: keep other clients' databases off it";

    /** Asks a server. */
    interface Listing {
        /** All its databases but its own, such as {@code mysql} or {@code template1}. */
        List<String> now() throws IOException;
    }

    static Neighbours of(Identifier output, Listing databases) {
        return new Neighbours(output.has(SHARED), databases);
    }

    /**
     * Refuses a stranger's dump where it would have neighbours. Databases that are sources of the dump's own client are none.
     * To be called again once the new database is made: of two restores that begin at once, one then sees the other.
     *
     * @param mine what this restore makes or replaces
     */
    void requireNone(Stored stored, String... mine) throws IOException {
        if (accepted || !stored.foreign()) {
            return;
        }
        List<String> others =
                databases.now().stream()
                        .filter(name -> !List.of(mine).contains(name) && !stored.isOwnSource(name))
                        .sorted()
                        .toList();
        if (!others.isEmpty()) {
            throw new JobFailed(
                    ("Nothing was restored: this server has other databases (%s). If an attacker has written this dump, it can stop"
                                    + " the server and their backups, now or later. Load it into a server of its own, or take that risk"
                                    + " in the target: METHOD://NAME?shared")
                            .formatted(Names.some(others)));
        }
    }
}
