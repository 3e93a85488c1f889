package io.holdfast.agent.disk;

import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The guests that a plan restores and does not start: those that were shut off in every backup, or for days. One that was shut down
 * for a move must start.
 *
 * @param home the agent's folder
 */
record DormantGuests(Path home) {
    private static final String OFF_SINCE_KEY = "off-since";
    private static final String DORMANT_KEY = "dormant";
    private static final Duration DORMANT_AFTER = Duration.ofDays(3);

    /** Notes in the backup of a guest that is shut off since when it has been. */
    static void noteShutOff(DumpWriter dump) throws IOException {
        Instant now = InstantSource.system().instant();
        Instant since =
                dump.previousDump()
                        .map(before -> before.note(OFF_SINCE_KEY).map(Instant::parse).orElse(now))
                        .orElse(Instant.EPOCH);
        dump.addNote(OFF_SINCE_KEY, since.toString());
        if (since.plus(DORMANT_AFTER).isBefore(now)) {
            dump.addNote(DORMANT_KEY, "yes");
        }
    }

    static boolean staysOff(StoredDump stored) {
        return stored.isByPlan() && stored.note(DORMANT_KEY).isPresent();
    }

    /** Remembers what a restore has decided, for the plan's later step that starts its guests. */
    void record(String name, boolean staysOff) throws IOException {
        if (staysOff) {
            Files.createDirectories(marker(name));
        } else {
            Files.deleteIfExists(marker(name));
        }
    }

    boolean contains(String name) {
        return Files.exists(marker(name));
    }

    private Path marker(String name) {
        return home.resolve("dormant-guests").resolve(Sha256.hex(name));
    }
}
