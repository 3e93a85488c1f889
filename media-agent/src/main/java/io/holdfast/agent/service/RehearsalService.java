package io.holdfast.agent.service;

import io.grpc.Channel;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.database.DumpLoadCheck;
import io.holdfast.agent.files.RestoreJob;
import io.holdfast.agent.files.RestoreSpaceBudget;
import io.holdfast.agent.files.RestoreVerifier;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.RemoteStorage;
import io.holdfast.agent.proto.v1.DumpCheck;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.HelloReply;
import io.holdfast.agent.proto.v1.HelloRequest;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.RehearsalGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.SampleOrder;
import io.holdfast.agent.proto.v1.SampleReply;
import io.holdfast.agent.proto.v1.Told;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.UnaryRpc;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's Rehearsal service: restores samples, one at a time, into a temporary folder. Must be served to {@link #ROLES}
 * only. It has no access to the agent's job state or epoch, so a rehearsal cannot affect production. Thread-safe.
 */
public final class RehearsalService extends RehearsalGrpc.RehearsalImplBase {
    /** The roles that may call this service. */
    public static final Set<String> ROLES = Set.of(PeerIdentity.REHEARSAL_ROLE);

    private static final Logger log = LoggerFactory.getLogger(RehearsalService.class);
    private static final int MAX_PROBLEMS = 20;

    /** The estimated disk overhead of a file or folder: one block plus its inode's share. */
    private static final int ENTRY_OVERHEAD_BYTES = 8192;

    private final Options options;
    private final Semaphore samplePermit = new Semaphore(1);

    /**
     * The agent's identity and settings.
     *
     * @param storageChannels returns a channel for the endpoint and id of a sandbox's storage, whose role is in {@link #ROLES}
     * @param folder a subfolder of the agent's folder reserved for samples; emptied at startup
     * @param workers the number of threads per restore
     */
    public record Options(
            PeerIdentity identity,
            Supplier<ClientKeys> keys,
            BiFunction<Endpoint, String, Channel> storageChannels,
            Path folder,
            int workers) {}

    /** Removes any sample left by a crash. A failure to do so is only logged, since it affects nothing but rehearsals. */
    public RehearsalService(Options options) {
        this.options = options;
        try {
            TreeRemoval.remove(options.folder().toAbsolutePath());
        } catch (IOException e) {
            log.warn("Cannot delete a rehearsal's leftover files in {}: {}", options.folder(), e.getMessage());
        }
    }

    @Override
    public void hello(HelloRequest request, StreamObserver<HelloReply> reply) {
        UnaryRpc.respond(reply, () -> {
            authorize(request.getContext());
            return HelloReply.newBuilder().setId(options.identity().id()).build();
        });
    }

    private void authorize(RequestContext context) {
        PeerIdentity.requireCallerRole(ROLES, "a rehearsal");
        RequestContextCheck.requireCompatible(context, options.identity().cluster(), EpochNamespace.DRILL);
    }

    @Override
    public void sample(SampleOrder order, StreamObserver<SampleReply> replies) {
        ServerCallStreamObserver<SampleReply> call = (ServerCallStreamObserver<SampleReply>) replies;
        Sample sample = new Sample();
        call.setOnCancelHandler(sample::cancel);
        // Leave the call's thread free to deliver a cancellation.
        Thread.ofVirtual()
                .name("rehearsal-sample")
                .start(io.grpc.Context.current().wrap(() -> {
                    SampleReply done;
                    try {
                        authorize(order.getContext());
                        done = runWithLimits(order, sample);
                    } catch (IOException | RuntimeException e) {
                        fail(call, e);
                        return;
                    }
                    if (!call.isCancelled()) {
                        call.onNext(done);
                        call.onCompleted();
                    }
                }));
    }

    private static void fail(ServerCallStreamObserver<SampleReply> call, Exception e) {
        if (call.isCancelled() || e instanceof CancellationException) {
            log.info("a rehearsal's sample was cancelled: the caller disconnected");
        } else if (e instanceof RemoteException.Refused storage) {
            // A definite refusal by the sandbox's storage is definite for the caller too.
            call.onError(RpcErrors.status(storage.code(), String.valueOf(storage.getMessage()), storage.advice()));
        } else if (e instanceof JobFailed) {
            call.onError(RpcErrors.refused(
                    String.valueOf(e.getMessage()),
                    "Nothing of the sample is kept. Check that backup: holdfast verify --help"));
        } else {
            call.onError(RpcErrors.fromHandler(e));
        }
    }

    private SampleReply runWithLimits(SampleOrder order, Sample sample) throws IOException {
        if (!samplePermit.tryAcquire()) {
            throw RpcErrors.unavailable(
                    "This agent restores another sample of a rehearsal", "Try again when it has ended");
        }
        Path folder = options.folder().toAbsolutePath();
        try {
            TreeRemoval.remove(folder);
            Files.createDirectories(
                    folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            sample.monitor.allow(order.getTold());
            sample.monitor.allowEntries(maxEntries(order.getTold(), folder));
            long quarter = folder.toFile().getUsableSpace() / 4;
            sample.monitor.allowRoom(
                    Long.MAX_VALUE,
                    coming -> folder.toFile().getUsableSpace() - coming < quarter
                            || RestoreSpaceBudget.of(folder).inodes() < 0);
            // Use a subfolder: the target gets the backup's permissions, and this folder must stay
            // private.
            return sample.run(order, folder.resolve("sample"));
        } finally {
            try {
                TreeRemoval.remove(folder);
            } finally {
                samplePermit.release();
            }
        }
    }

    /**
     * Returns how many files and folders a sample may create. Half of the free space is reserved, since stand-ins may share a
     * machine and a backup's size is only declared by its client.
     */
    private static long maxEntries(Told declared, Path folder) throws IOException {
        long free = Files.getFileStore(folder).getUsableSpace();
        long budgetBytes = free / 2 - JobMonitor.MORE_BYTES;
        long entries =
                declared.getBytes() > budgetBytes ? 0 : (budgetBytes - declared.getBytes()) / ENTRY_OVERHEAD_BYTES;
        if (entries / 2 <= declared.getFiles()) { // folders are not declared
            throw RpcErrors.status(
                    ErrorDetail.Code.FULL,
                    "A sample of %d bytes in %d files does not fit into half of the %d bytes that are free at %s"
                            .formatted(declared.getBytes(), declared.getFiles(), free, folder),
                    "Free space there, or let the rehearsal choose smaller samples");
        }
        return entries;
    }

    /** One sample restore. */
    private final class Sample {
        private final List<String> problems = new ArrayList<>();
        private final JobMonitor monitor = new JobMonitor(this::onLogLine);
        private final long startNanos = System.nanoTime();

        void cancel() {
            monitor.cancel();
        }

        private void onLogLine(LogLine.Level level, String path, String message) {
            if (level == LogLine.Level.ERROR) {
                addProblem(path + ": " + message);
            }
        }

        private synchronized void addProblem(String problem) {
            if (problems.size() < MAX_PROBLEMS) {
                problems.add(problem);
            }
        }

        private synchronized List<String> problems() {
            return List.copyOf(problems);
        }

        SampleReply run(SampleOrder order, Path folder) throws IOException {
            UUID id = WireCodec.uuid(order.getSample(), "sample id");
            ChunkId header = WireCodec.chunkId(order.getPieceHeader());
            Identifier input = Identifier.parse(order.getInput());
            Epoch epoch = Epoch.decode(order.getContext().getEpoch());
            String storageId = JobTickets.parseUnverified(order.getTicket()).getStorage();
            StorageClient client = new StorageClient(
                    options.storageChannels().apply(input.endpoint(), storageId),
                    () -> WireCodec.rehearsalContext(options.identity().cluster(), epoch),
                    StorageClient.Options.DEFAULT);
            ClientKeys keys = options.keys().get();
            try (RemoteStorage storage =
                    RemoteStorage.open(client, id, order.getInput(), Purpose.RESTORE, order.getTicket())) {
                RestoreJob.Spec spec = new RestoreJob.Spec(
                        id,
                        WireCodec.uuid(order.getPiece(), "backup id"),
                        header,
                        PathBytes.of(folder.toAbsolutePath()),
                        List.of(),
                        Overwrite.REFUSE,
                        options.workers());
                RestoreJob.Result restored = new RestoreJob(spec, piece -> piece.open(keys), storage, monitor).run();
                long chunks = new RestoreVerifier(keys, storage, monitor, this::addProblem).run(header, folder);
                List<DumpCheck> dumps = List.of();
                if (problems().isEmpty()) {
                    try (PieceReader piece = PieceReader.open(storage, stored -> stored.open(keys), header)) {
                        dumps = new DumpLoadCheck(options.folder().resolveSibling(""))
                                .run(piece, folder, false, monitor);
                    }
                }
                return SampleReply.newBuilder()
                        .addAllDumps(dumps)
                        .setFiles(restored.files())
                        .setBytes(restored.bytes())
                        .setChunks(chunks)
                        .setFirstByteMillis(restored.firstByteMillis())
                        .setMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos))
                        .setWarnings(restored.warnings())
                        .addAllProblems(problems())
                        .build();
            }
        }
    }
}
