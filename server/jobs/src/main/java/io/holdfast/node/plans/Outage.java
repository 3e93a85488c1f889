package io.holdfast.node.plans;

import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.OptionalLong;

/** Measures how long a task has been failing for reasons that may pass. Not thread-safe. */
final class Outage {
    /** How long an agent, a catalog or the shipping of WAL may be unavailable. */
    static final Duration MAX = Duration.ofSeconds(90);

    private OptionalLong sinceMicros = OptionalLong.empty();
    private boolean hasJobEnded;

    /** Records a failure, and returns whether the task should give up. */
    boolean isTooLongAt(long nowMicros) {
        sinceMicros = OptionalLong.of(sinceMicros.orElse(nowMicros));
        return nowMicros - sinceMicros.getAsLong() > Micros.of(MAX);
    }

    /** What fails after the task's job is a new outage. Each retry finds that job again, which must not prolong it. */
    void onJobEnded() {
        if (!hasJobEnded) {
            sinceMicros = OptionalLong.empty();
        }
        hasJobEnded = true;
    }
}
