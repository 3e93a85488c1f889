package io.holdfast.replication.site;

import static io.holdfast.transport.wire.UnaryRpc.call;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.holdfast.modeswitch.SiteAck;
import io.holdfast.replication.proto.site.v1.AckReply;
import io.holdfast.replication.proto.site.v1.DescribeRequest;
import io.holdfast.replication.proto.site.v1.HandOverRequest;
import io.holdfast.replication.proto.site.v1.OpenLineageRequest;
import io.holdfast.replication.proto.site.v1.PromiseRequest;
import io.holdfast.replication.proto.site.v1.ReadTailRequest;
import io.holdfast.replication.proto.site.v1.RecoverReply;
import io.holdfast.replication.proto.site.v1.RecoverRequest;
import io.holdfast.replication.proto.site.v1.SiteGrpc;
import io.holdfast.replication.proto.site.v1.WitnessRequest;
import io.holdfast.replication.raft.LineageProtoCodec;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Sha256;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The RPC client for one other node. Each call blocks for at most the timeout and fails with a {@link RemoteException}: Refused
 * (STALE_EPOCH among them), Unavailable, or Unknown. Thread-safe; the channel belongs to the caller.
 */
public final class SiteRpcClient {
    private final Channel channel;
    private final Duration timeout;

    /**
     * A client over a channel that expects the role {@code node}.
     *
     * @param timeout for each call; reading a tail may take ten times as long
     */
    public SiteRpcClient(Channel channel, Duration timeout) {
        this.channel = channel;
        this.timeout = timeout;
    }

    private SiteGrpc.SiteBlockingStub stub(int timeoutFactor) {
        return SiteGrpc.newBlockingStub(channel)
                .withDeadlineAfter(timeout.toMillis() * timeoutFactor, TimeUnit.MILLISECONDS);
    }

    /** Returns the node's identity and status. */
    public NodeDescription describe(Optional<Epoch> ownEpoch) throws RemoteException {
        var request = DescribeRequest.newBuilder().setEpoch(SiteProtoCodec.encodeEpoch(ownEpoch));
        return call(() -> SiteProtoCodec.fromProto(stub(1).describe(request.build())));
    }

    /**
     * The reply to a promise request.
     *
     * @param promise the member's current promise
     * @param incarnation the incarnation of its Raft storage
     */
    public record Promised(Epoch promise, UUID incarnation) {}

    /** Durably raises the peer's promise. Idempotent. */
    public Promised promise(Epoch epoch, String reason) throws RemoteException {
        var request = PromiseRequest.newBuilder().setEpoch(epoch.encoded()).setReason(reason);
        return call(() -> {
            var reply = stub(1).promise(request.build());
            return new Promised(
                    Epoch.decode(reply.getPromise()), WireCodec.uuid(reply.getIncarnation(), "incarnation"));
        });
    }

    /** Reads the peer's state and log tail of a lineage. The peer first promises {@code epoch}. */
    public LogTail readTail(UUID lineage, Epoch epoch) throws RemoteException {
        return fetchTail(ReadTailRequest.newBuilder().setLineage(WireCodec.bytes(lineage)), epoch);
    }

    /** Like {@link #readTail}, for the newest lineage of which the peer has a complete copy. */
    public LogTail readNewestTail(Epoch epoch) throws RemoteException {
        return fetchTail(ReadTailRequest.newBuilder(), epoch);
    }

    private LogTail fetchTail(ReadTailRequest.Builder request, Epoch epoch) throws RemoteException {
        return call(() -> SiteProtoCodec.readTail(
                stub(10).readTail(request.setEpoch(epoch.encoded()).build())));
    }

    /** Asks the peer to open a lineage; see {@link SiteRpcHandler#openLineage}. */
    public long openLineage(RaftGroupSpec spec, Epoch epoch, boolean join) throws RemoteException {
        var request = OpenLineageRequest.newBuilder()
                .setSpec(LineageProtoCodec.toProto(spec))
                .setEpoch(epoch.encoded())
                .setJoin(join);
        return call(() -> stub(1).openLineage(request.build()).getAppliedIndex());
    }

    /** Offers the completed jobs of a superseded lineage for merging. Idempotent. */
    public JobMergeResult mergeJobs(Epoch epoch, UUID fromLineage, List<JobRecord> jobs) throws RemoteException {
        var request = RecoverRequest.newBuilder()
                .setEpoch(epoch.encoded())
                .setLineage(WireCodec.bytes(fromLineage))
                .addAllJobs(jobs.stream().map(JobRecord::toProto).toList());
        return call(() -> {
            RecoverReply reply = stub(10).recover(request.build());
            return new JobMergeResult(jobIds(reply.getMergedList()), jobIds(reply.getKnownList()));
        });
    }

    /**
     * Sends the divergence report of a superseded lineage, in parts. Idempotent.
     *
     * @param member the sending node
     */
    public void sendReport(Epoch epoch, String member, DivergenceReport report) throws RemoteException {
        ByteString bytes = report.toBytes();
        UUID id = UUID.randomUUID();
        sendReportPart(epoch, new StateCommand.ReportBegin(member, id, bytes.size(), sha256(bytes)));
        int sequence = 0;
        for (int at = 0; at < bytes.size(); at += StateCommand.MAX_CHUNK_BYTES) {
            int end = Math.min(bytes.size(), at + StateCommand.MAX_CHUNK_BYTES);
            sendReportPart(epoch, new StateCommand.ReportChunk(id, sequence++, bytes.substring(at, end)));
        }
        sendReportPart(epoch, new StateCommand.ReportEnd(id));
    }

    private void sendReportPart(Epoch epoch, StateCommand part) throws RemoteException {
        CommandEntry entry = new CommandEntry(UUID.randomUUID(), epoch, 0, part);
        var request = HandOverRequest.newBuilder().setEpoch(epoch.encoded()).setEntry(entry.toBytes());
        var _ = call(() -> stub(2).handOver(request.build()));
    }

    /** Asks the witness, see {@link SiteRpcHandler#askWitness}. */
    public boolean askWitness(String candidate, Set<String> lost, long term, long question) throws RemoteException {
        var request = WitnessRequest.newBuilder()
                .setCandidate(candidate)
                .addAllLost(lost)
                .setTerm(term)
                .setQuestion(question);
        return call(() -> stub(1).askWitness(request.build()).getLost());
    }

    private static List<UUID> jobIds(List<ByteString> encoded) {
        return encoded.stream().map(id -> WireCodec.uuid(id, "job")).toList();
    }

    private static ByteString sha256(ByteString bytes) {
        return ByteString.copyFrom(Sha256.of(bytes.toByteArray()));
    }

    /** An open stream of acknowledgements. Not thread-safe. */
    public interface AckStream extends AutoCloseable {
        void send(SiteAck ack);

        @Override
        void close();
    }

    /**
     * Opens a stream of acknowledgements.
     *
     * @param onReply receives the leader's replies
     * @param onEnd called once, when the stream breaks or the leader ends it
     */
    public AckStream openAckStream(Consumer<SiteRpcHandler.AckAnswer> onReply, Consumer<Throwable> onEnd) {
        StreamObserver<io.holdfast.replication.proto.site.v1.SiteAck> out = SiteGrpc.newStub(channel)
                .ack(new StreamObserver<AckReply>() {
                    @Override
                    public void onNext(AckReply reply) {
                        onReply.accept(new SiteRpcHandler.AckAnswer(reply.getProtectedIndex(), reply.getAdmitted()));
                    }

                    @Override
                    public void onError(Throwable t) {
                        onEnd.accept(t);
                    }

                    @Override
                    public void onCompleted() {
                        onEnd.accept(new java.io.IOException("ended by the leader"));
                    }
                });
        return new AckStream() {
            @Override
            public void send(SiteAck ack) {
                out.onNext(SiteProtoCodec.toProto(ack));
            }

            @Override
            public void close() {
                out.onCompleted();
            }
        };
    }
}
