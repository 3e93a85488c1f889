package io.holdfast.storage.grid;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * One storage's node in its pool's compute grid, which detects failed members and runs jobs where the data is. It is stateless and
 * makes no decisions: the cluster state says who may be in it, and who holds what. Thread-safe.
 */
public interface ComputeGrid extends AutoCloseable {
    /** Where members find each other. They send jobs to the next port. */
    int PORT = 9874;

    /** The maximum size of an order or a result. */
    int MAX_BYTES = 16 << 20;

    /** Does a member's jobs, on its own store. */
    interface Worker {
        /** Is never interrupted. @return the job's result */
        byte[] work(TaskKind kind, byte[] order, Progress progress) throws IOException;
    }

    /** Leads from a job to the member that began its task. */
    interface Progress {
        /** @return false once nobody waits for the job */
        boolean report(byte[] soFar);
    }

    /** From now on these storages are let in, and nobody else: the host of each, by the id in its certificate. */
    void members(Map<String, String> hosts);

    /** Begins a task with one job at each of these members, of which this may be one. Returns at once. */
    GridTask execute(TaskKind kind, byte[] order, Collection<String> members);

    /** The members in this one's grid, the oldest first. Empty while its own node does not run. */
    List<String> present();

    @Override
    void close();
}
