package io.holdfast.replication.raft;

import java.time.Duration;

/**
 * The timeouts and size limits of a {@link RaftHost}.
 *
 * @param electionMin the lower bound of the random election timeout; at least ten times the round trip between the sites
 * @param electionMax the upper bound, larger than {@code electionMin}
 * @param submitTimeout how long a command may go unanswered before its outcome is unknown
 * @param snapshotEntries the number of entries between snapshots
 * @param preservedEntries how many entries before a snapshot stay in the log, for slow members
 * @param segmentBytes the size of a log file
 * @param freeSpaceMinBytes the free space that the server needs to start
 */
public record RaftSettings(
        Duration electionMin,
        Duration electionMax,
        Duration submitTimeout,
        long snapshotEntries,
        long preservedEntries,
        int segmentBytes,
        long freeSpaceMinBytes) {
    /** For nodes on one machine: fast elections. */
    public static final RaftSettings LOOPBACK = new RaftSettings(
            Duration.ofMillis(300), Duration.ofMillis(600), Duration.ofSeconds(10), 5_000, 10_000, 8 << 20, 64L << 20);

    /** Checks the order of the election timeouts. */
    public RaftSettings {
        if (electionMin.compareTo(electionMax) >= 0 || electionMin.toMillis() < 50) {
            throw new IllegalArgumentException(
                    "election timeouts %s to %s; expected at least 50 ms, and the first below the second"
                            .formatted(electionMin, electionMax));
        }
    }
}
