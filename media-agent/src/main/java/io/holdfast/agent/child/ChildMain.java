package io.holdfast.agent.child;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.agent.MethodHost;
import io.holdfast.agent.files.PieceListingJob;
import io.holdfast.agent.files.RestoreSpaceBudget;
import io.holdfast.agent.files.RestoreVerifier;
import io.holdfast.agent.files.VolumeMethod;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.OmissionReportingRestore;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.plan.Isolation;
import io.holdfast.agent.plan.PlanAction;
import io.holdfast.agent.proto.v1.ChildTask;
import io.holdfast.agent.proto.v1.FromChild;
import io.holdfast.agent.proto.v1.FromChild.Failure;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.push.PackageMethodFactory;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.WireCodec;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * The entry point of a child process: runs one {@link ChildTask} and exits. If the agent disconnects or dies, or on SIGTERM, it
 * stops and cleans up like a cancelled job.
 */
public final class ChildMain {
    private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(250);

    /** Equals the time that the agent gives its own jobs to stop. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    /** Messages are truncated because they may quote the contents of an untrusted backup. */
    private static final int MAX_MESSAGE_CHARS = 16_000;

    private final ChildPipe pipe;
    private final ChildTask task;
    private final RelayedStorage storage;
    private final JobMonitor monitor = new JobMonitor(this::log);
    private final CountDownLatch ended = new CountDownLatch(1);

    private ChildMain(ChildPipe pipe, ChildTask task) {
        this.pipe = pipe;
        this.task = task;
        this.storage = new RelayedStorage(pipe);
    }

    /** Takes no arguments: the task contains keys, so it is read from standard input. */
    public static void main(String[] args) throws IOException {
        System.setOut(System.err); // keeps library output out of the pipe
        ChildPipe pipe =
                new ChildPipe(new FileInputStream(FileDescriptor.in), new FileOutputStream(FileDescriptor.out));
        new ChildMain(pipe, pipe.receive(ChildTask.parser())).run();
        System.exit(0); // even if a method left threads running
    }

    private void run() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop"));
        Thread.ofPlatform().daemon().name("frames").start(() -> storage.listen(monitor::cancel));
        Thread.ofPlatform().daemon().name("progress").start(this::sendProgressUntilEnded);
        FromChild.Builder last = FromChild.newBuilder();
        try {
            Outcome.Builder outcome = runTask();
            last.setOutcome(outcome.setMessage(truncate(outcome.getMessage())));
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            last.setFailure(toFailure(e));
        }
        sendProgress();
        send(last);
        ended.countDown();
    }

    private void stop() {
        monitor.cancel();
        var _ = Uninterruptibles.awaitUninterruptibly(ended, STOP_TIMEOUT);
    }

    private Outcome.Builder runTask() throws IOException, InterruptedException {
        if (!task.getIsolatedRun().isEmpty()) {
            Isolation.requireInside(WireCodec.uuid(task.getIsolatedRun(), "run id"));
        }
        if (task.hasAction()) {
            var _ = new PlanAction(
                            Path.of(task.getAction().getDataDir()),
                            task.getAction().getOrder())
                    .perform();
            return Outcome.newBuilder();
        }
        ChunkId header = WireCodec.chunkId(task.getPieceHeader());
        PieceKey key = piece -> Reference.of(piece.root(), task.getRootKey().toByteArray());
        if (task.hasRestore()) {
            return restore(task.getRestore(), header, key);
        }
        if (task.hasCompare()) {
            ClientKeys keys = ClientKeys.parse(task.getCompare().getClientKeys().toByteArray());
            RestoreVerifier.logDifferences(
                    keys, key, header, Path.of(task.getCompare().getTarget()), storage, monitor);
        } else {
            new PieceListingJob(
                            key, storage, entry -> send(FromChild.newBuilder().setEntry(entry)))
                    .run(header, task.getListing().getPath(), task.getListing().getRecursive());
        }
        return Outcome.newBuilder();
    }

    private Outcome.Builder restore(ChildTask.Restore request, ChunkId header, PieceKey key) throws IOException {
        if (request.getOrder().hasTold()) {
            monitor.allow(request.getOrder().getTold());
        }
        monitor.allowRoom(request.getRoom());
        Method method = loadMethod(request);
        Identifier output = Identifier.parse(request.getOutput());
        // The file method checks free space itself, since its target may be on a volume.
        if (method instanceof StreamMethod && output.location().startsWith("/")) {
            RestoreSpaceBudget.enforceReserve(output.location(), monitor);
        }
        return new OmissionReportingRestore(
                        method,
                        new Method.Restore(
                                output,
                                WireCodec.uuid(request.getJob(), "job id"),
                                WireCodec.uuid(request.getOrder().getPiece(), "backup id"),
                                header,
                                key,
                                request.getOrder()))
                .run(storage, monitor);
    }

    private static Method loadMethod(ChildTask.Restore request) throws IOException {
        Path dataDir = Path.of(request.getDataDir());
        MethodHost host = new MethodHost(request.getVersion(), dataDir, request.getWorkers(), InstantSource.system());
        if (!request.getPackageSha256().isEmpty()) {
            return PackageMethodFactory.create(
                    request.getPackageSha256(),
                    host,
                    Optional.of(request.getIdentityDir())
                            .filter(dir -> !dir.isEmpty())
                            .map(Path::of));
        }
        return Stream.concat(Stream.of(new VolumeMethod(host)), StreamMethods.builtIn(dataDir, host.version()).stream())
                .filter(method -> method.name().equals(request.getMethod()))
                .findFirst()
                .orElseThrow(() ->
                        new IOException("Method %s restores no other client's backup".formatted(request.getMethod())));
    }

    private Failure.Builder toFailure(Throwable thrown) {
        Failure.Builder failure = Failure.newBuilder().setMessage(truncate(String.valueOf(thrown.getMessage())));
        return switch (thrown) {
            case PieceListingJob.NotFound _ -> failure.setKind(Failure.Kind.NO_SUCH_PATH);
            case StoreException.Corrupt _ -> failure.setKind(Failure.Kind.CORRUPT);
            case JobFailed failed
            when failed.reason().isRefusal() ->
                failure.setKind(Failure.Kind.REFUSED).setReason(failed.reason().word());
            case IOException _ -> failure;
            case Throwable _
            when monitor.isCancelled() -> failure.setMessage("The job's process was stopped; run the job again");
            default -> {
                LoggerFactory.getLogger(ChildMain.class).error("a child's task failed", thrown);
                yield failure.setMessage(truncate("The agent failed: %s; see its own log, then run the job again"
                        .formatted(ErrorText.of(thrown))));
            }
        };
    }

    private static String truncate(String message) {
        return message.length() <= MAX_MESSAGE_CHARS ? message : LogSanitizer.of(message, MAX_MESSAGE_CHARS);
    }

    private void sendProgressUntilEnded() {
        while (ended.getCount() > 0) {
            sendProgress();
            LockSupport.parkNanos(PROGRESS_INTERVAL.toNanos());
        }
    }

    /** Synchronized so that reports stay in order and counters never decrease. */
    private synchronized void sendProgress() {
        send(FromChild.newBuilder().setProgress(monitor.progress()));
    }

    private void log(LogLine.Level level, String path, String message) {
        send(FromChild.newBuilder()
                .setLog(LogLine.newBuilder().setLevel(level).setPath(path).setMessage(message)));
    }

    private void send(FromChild.Builder message) {
        try {
            pipe.send(message);
        } catch (IOException e) {
            monitor.cancel(); // the agent has died
        }
    }
}
