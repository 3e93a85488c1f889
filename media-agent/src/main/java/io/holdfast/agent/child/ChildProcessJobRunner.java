package io.holdfast.agent.child;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.holdfast.agent.MethodHost;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.plan.Isolation;
import io.holdfast.agent.proto.v1.ActionOrder;
import io.holdfast.agent.proto.v1.ChildTask;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.agent.proto.v1.ListOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Runs all work on another client's piece, and all work in a test's {@link Isolation}, in a {@link ChildProcess}; the agent itself opens only the piece's header. There is
 * at most one child per running job, plus {@value #MAX_LISTINGS} for listings. Thread-safe.
 */
public final class ChildProcessJobRunner {
    private static final int MAX_LISTINGS = 2;
    private static final Duration LISTING_PERMIT_TIMEOUT = Duration.ofSeconds(20);

    private static final FrameSource NO_STORAGE = (_, _) -> {
        throw new IOException("an action reads no backup");
    };

    private final MethodHost host;
    private final Optional<Path> identityDir;
    private final long heapBytes;
    private final Semaphore listingPermits = new Semaphore(MAX_LISTINGS, true);

    /**
     * @param identityDir the folder of the agent's certificate
     * @param heapBytes the heap limit of each child
     */
    public ChildProcessJobRunner(MethodHost host, Optional<Path> identityDir, long heapBytes) {
        this.host = host;
        this.identityDir = identityDir;
        this.heapBytes = heapBytes;
    }

    /**
     * Like {@link Method#target}, but the returned transfer runs in a child process.
     *
     * @param packageSha256 identifies the method's package; empty for a built-in method
     * @param isolation where the child runs; empty for this machine
     */
    public Method.Transfer restore(
            Method method, String packageSha256, Method.Restore restore, Optional<Isolation> isolation) {
        var _ = method.target(restore); // validates the order before the job is accepted
        ChildTask.Restore request = ChildTask.Restore.newBuilder()
                .setJob(WireCodec.bytes(restore.job()))
                .setOutput(restore.output().toString())
                .setOrder(restore.order())
                .setMethod(method.name())
                .setPackageSha256(packageSha256)
                .setVersion(host.version())
                .setDataDir(host.dataDir().toString())
                .setIdentityDir(identityDir.map(Path::toString).orElse(""))
                .setWorkers(host.workers())
                .build();
        return (storage, monitor) -> {
            monitor.phase("restore");
            ChildTask.Builder task =
                    newTask(storage, restore.key(), restore.header()).setRestore(request);
            task.getRestoreBuilder().setRoom(monitor.room());
            isolation.ifPresent(copy -> task.setIsolatedRun(WireCodec.bytes(copy.run())));
            try (ChildProcess child = new ChildProcess(
                    storage, heapBytes, isolation.map(Isolation::entry).orElse(List.of()))) {
                Outcome.Builder outcome = child.run(task, monitor, _ -> {});
                return restore.order().getDryRun()
                        ? outcome
                        : outcome.setFirstByteMillis(child.startupMillis() + outcome.getFirstByteMillis());
            }
        };
    }

    /** Runs a hook or a check in a test's copy of this machine. */
    public void act(Isolation isolation, ActionOrder order) throws IOException {
        ChildTask.Builder task = ChildTask.newBuilder().setIsolatedRun(WireCodec.bytes(isolation.run()));
        task.getActionBuilder().setOrder(order).setDataDir(host.dataDir().toString());
        try (ChildProcess child = new ChildProcess(NO_STORAGE, heapBytes, isolation.entry())) {
            var _ = child.run(task, new JobMonitor((_, _, _) -> {}), _ -> {});
        }
    }

    /** Compares a fully restored folder with its piece, and logs an error for each difference. */
    public void compare(ClientKeys keys, Method.Restore restore, Path target, FrameSource storage, JobMonitor monitor)
            throws IOException {
        ChildTask.Builder task = newTask(storage, restore.key(), restore.header());
        task.getCompareBuilder().setTarget(target.toString()).setClientKeys(ByteString.copyFrom(keys.encoded()));
        try (ChildProcess child = new ChildProcess(storage, heapBytes)) {
            var _ = child.run(task, monitor, _ -> {});
        }
    }

    /**
     * Runs a {@code PieceListingJob} in a child process.
     *
     * @param monitor can cancel the listing
     * @throws JobFailed if the listing fails, or times out waiting for other listings
     */
    public void list(
            ListOrder order, PieceKey key, FrameSource storage, JobMonitor monitor, Consumer<ListEntry> entries)
            throws IOException {
        ChildTask.Builder task = newTask(storage, key, WireCodec.chunkId(order.getPieceHeader()));
        task.getListingBuilder().setPath(order.getPath()).setRecursive(order.getRecursive());
        if (!Uninterruptibles.tryAcquireUninterruptibly(listingPermits, LISTING_PERMIT_TIMEOUT)) {
            throw new JobFailed("This agent is busy with other listings of other clients' backups; try again");
        }
        try (ChildProcess child = new ChildProcess(storage, heapBytes)) {
            var _ = child.run(task, monitor, entries);
        } finally {
            listingPermits.release();
        }
    }

    private static ChildTask.Builder newTask(FrameSource storage, PieceKey key, ChunkId header) throws IOException {
        try (PieceReader piece = PieceReader.open(storage, key, header)) {
            return ChildTask.newBuilder()
                    .setPieceHeader(WireCodec.bytes(header))
                    .setRootKey(ByteString.copyFrom(piece.rootKey()));
        }
    }
}
