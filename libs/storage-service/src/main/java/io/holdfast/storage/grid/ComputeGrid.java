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
    /** The discovery port. Jobs are sent to the next higher one. */
    int PORT = 9874;

    /** The maximum size of a task's request or result. */
    int MAX_MESSAGE_BYTES = 16 << 20;

    /** Runs jobs on this member's own store. */
    interface Worker {
        /**
         * Never interrupted.
         *
         * @return the job's result
         */
        byte[] work(TaskKind kind, byte[] order, Progress progress) throws IOException;
    }

    /** Sends a job's progress to the member that started the task. */
    interface Progress {
        /** @return false once nobody waits for the job */
        boolean report(byte[] partialResult);
    }

    /**
     * Replaces the set of storages that may join.
     *
     * @param hosts their hosts, by certificate id
     */
    void setMembers(Map<String, String> hosts);

    /** Starts a task with one job on each of these members, which may include this one. Does not block. */
    GridTask execute(TaskKind kind, byte[] order, Collection<String> members);

    /** Returns the connected members, oldest first; empty while this grid node is not running. */
    List<String> liveMembers();

    @Override
    void close();
}
