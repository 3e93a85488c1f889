package io.holdfast.harness.workload;

import io.holdfast.harness.history.OperationFailed;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;

/** The clients of one workload in one run. */
public interface Generator {
    /**
     * A thread that repeats a step.
     *
     * @param pause the mean time between two steps
     */
    record Client(String name, Duration pause, Step step) {}

    /** Invokes one operation, or a few. It throws {@link OperationFailed} to skip its turn, as when no node is active. */
    interface Step {
        void run(RandomGenerator random) throws OperationFailed, IOException, InterruptedException;
    }

    /** Called once, on a healthy cluster. */
    List<Client> start() throws OperationFailed, IOException, InterruptedException;

    /** Called after the clients have stopped and the cluster has recovered. */
    default void finalReads() throws OperationFailed, IOException, InterruptedException {}

    /** Called last, whatever has happened. */
    default void close() {}
}
