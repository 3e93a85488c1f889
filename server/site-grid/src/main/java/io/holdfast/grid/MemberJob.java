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
    static final String WORKER_KEY = "worker";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** How many times a job polls for its member or worker. */
    private static final int MAX_POLLS = 240;

    private final String member;
    private final String kind;
    private final byte[] order;
    private transient volatile boolean cancelled;

    @IgniteInstanceResource
    private transient Ignite ignite;

    @TaskSessionResource
    private transient ComputeTaskSession session;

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
            return member.equals(ignite.cluster().localNode().consistentId()) ? runWorker() : awaitMember();
        } catch (ExecutionException e) {
            if (!cancelled) {
                return String.valueOf(
                        Objects.requireNonNullElse(e.getCause(), e).getMessage());
            }
        } catch (InterruptedException e) {
            cancelled = true;
        }
        throw new ComputeJobFailoverException("its grid node is stopping");
    }

    /** Runs the worker on its own thread, because Ignite interrupts cancelled jobs, which would close the store's files. */
    private Object runWorker() throws InterruptedException, ExecutionException {
        // A node is in the topology a moment before its start returns.
        for (int poll = 0; poll < MAX_POLLS; poll++) {
            if (ignite.cluster().nodeLocalMap().get(WORKER_KEY) instanceof ComputeGrid.Worker worker) {
                FutureTask<byte[]> work =
                        new FutureTask<>(() -> worker.work(TaskKind.valueOf(kind), order, this::reportProgress));
                Thread.startVirtualThread(work);
                return work.get();
            }
            Thread.sleep(POLL_INTERVAL);
        }
        return "its grid node is starting";
    }

    private boolean reportProgress(byte[] progress) {
        try {
            if (!cancelled) {
                session.setAttribute(member, progress);
            }
        } catch (IgniteException | IllegalStateException taskIsGone) {
            cancelled = true;
        }
        return !cancelled;
    }

    private String awaitMember() throws InterruptedException {
        for (int poll = 0; poll < MAX_POLLS; poll++) {
            Thread.sleep(POLL_INTERVAL);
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
