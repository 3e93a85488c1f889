package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.TaskKind;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteException;
import org.apache.ignite.compute.ComputeJob;
import org.apache.ignite.compute.ComputeJobFailoverException;
import org.apache.ignite.compute.ComputeTaskSession;
import org.apache.ignite.resources.IgniteInstanceResource;
import org.apache.ignite.resources.TaskSessionResource;

/**
 * The only class of ours that members send each other: work on one member's store. It returns the result as bytes, or a text that
 * says why there is none. On any other node, where {@link MemberFailoverSpi} puts it, it waits for its member to return.
 */
@SuppressWarnings("NullAway.Init") // Ignite injects its resources
final class MemberJob implements ComputeJob {
    private static final long serialVersionUID = 1;

    /** The key of a member's {@link ComputeGrid.Worker} in Ignite's node-local map. */
    static final String WORKER = "worker";

    private static final Duration LOOK = Duration.ofMillis(250);

    /** How many times a job polls for its member or worker. */
    private static final int PATIENCE = 240;

    private final String member;
    private final String kind;
    private final byte[] order;
    private transient volatile boolean cancelled;
    @IgniteInstanceResource private transient Ignite ignite;
    @TaskSessionResource private transient ComputeTaskSession session;

    MemberJob(String member, TaskKind kind, byte[] order) {
        this.member = member;
        this.kind = kind.name();
        this.order = order;
    }

    String member() {
        return member;
    }

    @Override
    public Object execute() {
        try {
            return member.equals(ignite.cluster().localNode().consistentId()) ? work() : standBy();
        } catch (ExecutionException e) {
            if (!cancelled) {
                return String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage());
            }
        } catch (InterruptedException e) {
            cancelled = true;
        }
        throw new ComputeJobFailoverException("its grid node is stopping");
    }

    /** Runs the worker on its own thread, because Ignite interrupts cancelled jobs, which would close the store's files. */
    private Object work() throws InterruptedException, ExecutionException {
        // A node is in the topology a moment before its start returns.
        for (int look = 0; look < PATIENCE; look++) {
            if (ignite.cluster().nodeLocalMap().get(WORKER) instanceof ComputeGrid.Worker worker) {
                FutureTask<byte[]> work =
                        new FutureTask<>(
                                () -> worker.work(TaskKind.valueOf(kind), order, this::report));
                Thread.startVirtualThread(work);
                return work.get();
            }
            Thread.sleep(LOOK);
        }
        return "its grid node is starting";
    }

    private boolean report(byte[] soFar) {
        try {
            if (!cancelled) {
                session.setAttribute(member, soFar);
            }
        } catch (IgniteException | IllegalStateException taskIsGone) {
            cancelled = true;
        }
        return !cancelled;
    }

    private String standBy() throws InterruptedException {
        for (int look = 0; look < PATIENCE; look++) {
            Thread.sleep(LOOK);
            if (MemberFailoverSpi.nodeOf(ignite, member).isPresent()) {
                throw new ComputeJobFailoverException("it is back in the grid");
            }
        }
        return "it has left the grid";
    }

    @Override
    public void cancel() {
        cancelled = true;
    }
}
