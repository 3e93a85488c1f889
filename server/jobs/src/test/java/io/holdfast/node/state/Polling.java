package io.holdfast.node.state;

import io.holdfast.common.Waits;
import io.holdfast.replication.raft.CommandRefusedException;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.state.SeedSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import org.awaitility.core.ConditionFactory;

/** Waits for conditions that are cheap to check. */
public final class Polling {
    private Polling() {}

    public static ConditionFactory await() {
        return Waits.await(Duration.ofMinutes(1));
    }

    /** Seeds a lineage as soon as it has a leader. */
    public static void seed(RaftHost raft, UUID lineage, SeedSnapshot seed) {
        await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            try {
                raft.seed(lineage, seed);
            } catch (CommandRefusedException seeded) {
                // By an earlier attempt, whose answer was lost.
            }
        });
    }
}
