package io.holdfast.node.cli.dr;

import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.StepView;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Prints each step of a failover or switchover to stderr once, as it ends. While the request is outstanding, a background thread
 * polls the same node, one call at a time. Polling failures do not affect the request.
 */
final class FailoverProgressPrinter {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private final UUID operation;
    private final CommandOutput output;
    private int printedSteps;

    FailoverProgressPrinter(UUID operation, CommandOutput output) {
        this.operation = operation;
        this.output = output;
    }

    /**
     * Runs the request while printing its steps, then prints the remaining steps from the response.
     *
     * @param node the node that receives the request
     * @param steps extracts the steps from the response
     */
    <T> T runWithProgress(NodeApi node, Supplier<T> request, Function<T, List<StepView>> steps) {
        Watch watch = new Watch(node);
        Thread poller = Thread.ofVirtual().name("move-steps").start(watch::pollUntilInterrupted);
        try {
            T answer = request.get();
            watch.printNewSteps(steps.apply(answer));
            return answer;
        } catch (ApiException e) {
            switch (e.kind()) {
                // The node responded, so it can report all steps up to the failure.
                case REFUSED, STALE_EPOCH, FAILED -> watch.pollOnce();
                case UNAVAILABLE, UNKNOWN, NOT_FOUND, USAGE -> {}
            }
            throw e;
        } finally {
            watch.close();
            poller.interrupt();
        }
    }

    /** Polls one node until closed, and prints nothing afterwards. */
    private final class Watch {
        private final NodeApi node;
        private final CommandOutput.Progress progress = output.progress();
        private boolean closed;

        Watch(NodeApi node) {
            this.node = node;
        }

        void pollUntilInterrupted() {
            while (Retry.trySleep(POLL_INTERVAL)) {
                pollOnce();
            }
        }

        void pollOnce() {
            try {
                MoveView move = node.move(operation);
                printNewSteps(move.steps());
                showCurrentStep(move);
            } catch (RuntimeException e) {
                // The operation has not begun, or the node is unreachable. The request reports any
                // error.
            }
        }

        void printNewSteps(List<StepView> steps) {
            synchronized (FailoverProgressPrinter.this) {
                for (; !closed && printedSteps < steps.size(); printedSteps++) {
                    StepView step = steps.get(printedSteps);
                    progress.note("  " + step.title() + " ... " + CliFormat.millis(step.millis()));
                }
            }
        }

        private void showCurrentStep(MoveView move) {
            synchronized (FailoverProgressPrinter.this) {
                if (!closed && !move.doing().isEmpty()) {
                    progress.show("  " + move.doing() + " ... " + CliFormat.millis(move.doingMillis()));
                }
            }
        }

        void close() {
            synchronized (FailoverProgressPrinter.this) {
                closed = true;
                progress.close();
            }
        }
    }
}
