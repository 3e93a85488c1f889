package io.holdfast.node.jobs;

import io.grpc.Context;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The state of the thread that follows one job. */
final class JobFollower {
    final AgentTimeouts timeouts = new AgentTimeouts(System.nanoTime());

    /** Ensures that the job is ended only once, either by the agent's outcome or by a timeout. */
    final AtomicBoolean endClaimed = new AtomicBoolean();

    /** True from the agent's first response until the job releases its slot. */
    volatile boolean agentActive;

    volatile boolean reading;

    /** See {@link JobRunner#failFast}. */
    volatile boolean failsFast;

    /** Null unless the job is waiting. */
    volatile @Nullable WaitReason waitReason;

    // These four fields are confined to the job's thread.
    boolean hasSlot;
    boolean hasBegun;
    boolean isPrepared;
    long silentSinceNanos;

    volatile @Nullable Thread thread;
    volatile Context.@Nullable CancellableContext call;
    final Context.CancellableContext preparationContext = Context.ROOT.withCancellation();

    void releaseSlot(JobSlots.Claim slot) {
        agentActive = false;
        hasSlot = false;
        slot.close();
    }

    void interrupt() {
        Thread current = thread;
        if (current != null) {
            current.interrupt();
        }
    }

    void cancelCall() {
        Context.CancellableContext current = call;
        if (current != null) {
            current.cancel(null);
        }
    }
}
