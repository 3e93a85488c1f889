package io.holdfast.storage.grid;

import io.holdfast.agent.proto.v1.RunningTask;
import java.util.Locale;

/** What a task of a pool does at each member. */
public enum TaskKind {
    /** Reports how far the member is. Whoever asks waits for it only briefly. */
    STANDING(false),
    REBALANCE(true),
    SCRUB(true),
    VERIFY(true),
    /** Its order rests on proofs of one moment, so the leader gives a new one instead of a repetition. */
    MARK(false),
    /** As {@link #MARK}. */
    SWEEP(false);

    private final boolean failsOver;

    TaskKind(boolean failsOver) {
        this.failsOver = failsOver;
    }

    /** Whether a job whose member drops out of the grid runs again when that is back. */
    public boolean failsOver() {
        return failsOver;
    }

    /** A task of this kind that has come so far at a member; {@code total} is 0 when unknown. */
    public RunningTask at(long done, long total) {
        return RunningTask.newBuilder().setKind(word()).setDone(done).setTotal(total).build();
    }

    /** As commands show it. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
