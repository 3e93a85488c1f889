package io.holdfast.storage.grid;

import io.holdfast.agent.proto.v1.RunningTask;
import java.util.Locale;

/** What a task of a pool does at each member. */
public enum TaskKind {
    /** Reports the member's status. The caller waits only briefly. */
    STANDING(false),
    REBALANCE(true),
    SCRUB(true),
    VERIFY(true),
    /** Never retried: the task's request depends on point-in-time checks, so the leader issues a new one. */
    MARK(false),
    /** Never retried, like {@link #MARK}. */
    SWEEP(false);

    private final boolean failsOver;

    TaskKind(boolean failsOver) {
        this.failsOver = failsOver;
    }

    /** Whether a job whose member drops out of the grid runs again when that is back. */
    public boolean failsOver() {
        return failsOver;
    }

    /** @param total 0 if unknown */
    public RunningTask toRunningTask(long done, long total) {
        return RunningTask.newBuilder()
                .setKind(displayName())
                .setDone(done)
                .setTotal(total)
                .build();
    }

    public String displayName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
