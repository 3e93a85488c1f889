package io.holdfast.agent.child;

import io.holdfast.agent.MethodHost;
import io.holdfast.agent.files.PieceListingJob;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.ChildTask;
import io.holdfast.agent.proto.v1.FromChild;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.chunk.StoreException;
import io.holdfast.standard.EndReason;
import java.io.EOFException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** The agent's handle on one child process, whose failure does not affect the agent. Not thread-safe. */
final class ChildProcess implements AutoCloseable {
    /** JVM options passed on to the child: tuning and paths only, since others may name a port or an output file. */
    private static final Pattern INHERITED_OPTIONS =
            Pattern.compile("-XX:(Tier|CompileCommand|AOTCache=|\\+UnlockDiagnostic|-AOTAdapterCaching).*"
                    + "|-D(java\\.library\\.path|java\\.io\\.tmpdir|holdfast\\.|logback\\.|org\\.slf4j\\.).*");

    private static final int OUT_OF_MEMORY_EXIT_CODE = 3;
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(2);

    private final long startNanos = System.nanoTime();
    private final long heapBytes;
    private final Process process;
    private final ChildPipe pipe;
    private final FrameRelay relay;
    private long startupMillis = -1;

    ChildProcess(FrameSource storage, long heapBytes) throws IOException {
        this(storage, heapBytes, List.of());
    }

    /** @param entry comes before the child's command line */
    ChildProcess(FrameSource storage, long heapBytes, List<String> entry) throws IOException {
        this.heapBytes = heapBytes;
        this.process = new ProcessBuilder(command(entry, heapBytes))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        this.pipe = new ChildPipe(process.getInputStream(), process.getOutputStream());
        this.relay = new FrameRelay(storage, pipe);
    }

    private static List<String> command(List<String> entry, long heapBytes) {
        List<String> command = new ArrayList<>(entry);
        command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(INHERITED_OPTIONS.asMatchPredicate())
                .forEach(command::add);
        command.addAll(List.of(
                "-Xmx" + (heapBytes >> 20) + "m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-Xlog:disable", // its standard output is the pipe
                "-XX:+DisplayVMOutputToStderr",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-D" + MethodHost.AGENT_PID + "=" + ProcessHandle.current().pid(),
                "-cp",
                System.getProperty("java.class.path", ""),
                ChildMain.class.getName()));
        return command;
    }

    /**
     * Runs a task in the child and waits for its outcome.
     *
     * @param monitor receives the task's log and progress, and can cancel it
     * @param entries receives the entries of a listing
     */
    Outcome.Builder run(ChildTask.Builder task, JobMonitor monitor, Consumer<ListEntry> entries) throws IOException {
        try {
            pipe.send(task);
        } catch (IOException e) {
            throw unexpectedExit(task);
        }
        Progress before = Progress.getDefaultInstance();
        while (true) {
            FromChild message = receive(task);
            switch (message.getWhatCase()) {
                case READ -> relay.startRead(message.getRead());
                case TAKEN -> relay.acknowledge(message.getTaken());
                case ABANDONED -> relay.abandonRead(message.getAbandoned());
                case LOG -> monitor.repeat(message.getLog());
                case ENTRY -> entries.accept(message.getEntry());
                case PROGRESS -> {
                    monitor.follow(before, message.getProgress());
                    before = message.getProgress();
                    if (monitor.isCancelled()) {
                        pipe.closeOutput();
                    }
                }
                case OUTCOME -> {
                    return message.getOutcome().toBuilder();
                }
                case FAILURE, WHAT_NOT_SET -> throw toException(message.getFailure(), task);
            }
        }
    }

    private FromChild receive(ChildTask.Builder task) throws IOException {
        try {
            FromChild message = pipe.receive(FromChild.parser());
            if (startupMillis < 0) {
                startupMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            }
            return message;
        } catch (EOFException e) {
            throw unexpectedExit(task);
        }
    }

    /** Returns the time from the child's launch to its first message. */
    long startupMillis() {
        return startupMillis;
    }

    private IOException toException(FromChild.Failure failure, ChildTask.Builder task) {
        String message = failure.getMessage();
        return relay.findFailure(message).orElseGet(() -> switch (failure.getKind()) {
            case NO_SUCH_PATH -> new PieceListingJob.NotFound(task.getListing().getPath());
            case CORRUPT -> new StoreException.Corrupt(message);
            case REFUSED -> {
                // The child is not trusted to name a reason that nodes act on in other ways.
                EndReason reason = EndReason.ofWord(failure.getReason());
                yield new JobFailed(reason.isRefusal() ? reason : EndReason.REFUSED, message);
            }
            case FAILED, UNRECOGNIZED -> new JobFailed(message);
        });
    }

    private JobFailed unexpectedExit(ChildTask.Builder task) {
        boolean writes = task.hasRestore() && !task.getRestore().getOrder().getDryRun();
        int code = awaitExit();
        if (!task.getIsolatedRun().isEmpty()) {
            return new JobFailed(
                    "Its process in the test's copy of this machine has ended with exit code %d; the agent's own log may say why"
                            .formatted(code));
        }
        return new JobFailed((code == OUT_OF_MEMORY_EXIT_CODE
                        ? "This backup exhausted the %d MiB of the process that read it: its client may be compromised"
                                .formatted(heapBytes >> 20)
                        : "The process that read this backup has ended with exit code %d; the agent's own log may say why"
                                .formatted(code))
                + (writes
                        ? ". Whatever it has written stays; of a dump, a half-loaded database named holdfast_*"
                        : ""));
    }

    /** Waits briefly for the child to exit, then kills it and its descendants. Returns the exit code. */
    private int awaitExit() {
        process.onExit()
                .completeOnTimeout(process, EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        return process.destroyForcibly().onExit().join().exitValue();
    }

    @Override
    public void close() {
        relay.close();
        var _ = awaitExit();
    }
}
