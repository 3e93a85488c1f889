package io.holdfast.replication.site;

import static io.holdfast.replication.site.SiteProtoCodec.requireEpoch;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.replication.proto.site.v1.AckReply;
import io.holdfast.replication.proto.site.v1.DescribeReply;
import io.holdfast.replication.proto.site.v1.DescribeRequest;
import io.holdfast.replication.proto.site.v1.HandOverReply;
import io.holdfast.replication.proto.site.v1.HandOverRequest;
import io.holdfast.replication.proto.site.v1.OpenLineageReply;
import io.holdfast.replication.proto.site.v1.OpenLineageRequest;
import io.holdfast.replication.proto.site.v1.PromiseReply;
import io.holdfast.replication.proto.site.v1.PromiseRequest;
import io.holdfast.replication.proto.site.v1.ReadTailRequest;
import io.holdfast.replication.proto.site.v1.RecoverReply;
import io.holdfast.replication.proto.site.v1.RecoverRequest;
import io.holdfast.replication.proto.site.v1.SiteGrpc;
import io.holdfast.replication.proto.site.v1.TailPart;
import io.holdfast.replication.proto.site.v1.WitnessReply;
import io.holdfast.replication.proto.site.v1.WitnessRequest;
import io.holdfast.replication.raft.LineageProtoCodec;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.UnknownVersionException;
import io.holdfast.standard.Epoch;
import io.holdfast.transport.epoch.ImpossibleEpochException;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.UnaryRpc;
import io.holdfast.transport.wire.WireCodec;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * {@code holdfast.site.v1.Site} over a {@link SiteRpcHandler}. Serve it to the role {@code node} only:
 * {@code GrpcServerHost.builder(tls).service(service, Set.of(PeerIdentity.NODE_ROLE))}.
 */
public final class SiteRpcService extends SiteGrpc.SiteImplBase {
    private static final long READY_POLL_NANOS = 1_000_000;

    private final SiteRpcHandler handler;
    private final UUID incarnation;
    private final SecurityAlarmSink alarms;

    /**
     * @param incarnation the incarnation of this node's Raft storage
     * @param alarms notified of impossible epochs, and of nodes that impersonate another
     */
    public SiteRpcService(SiteRpcHandler handler, UUID incarnation, SecurityAlarmSink alarms) {
        this.handler = handler;
        this.incarnation = incarnation;
        this.alarms = alarms;
    }

    /** @throws IllegalArgumentException if the claimed node id differs from that in the peer's certificate */
    private void requireIdentity(PeerIdentity peer, String claimedId) {
        if (!peer.id().equals(claimedId)) {
            String message = "Refused " + peer + ": it speaks in the name of node " + claimedId;
            alarms.raise(peer.uri(), SecurityAlarmSink.WRONG_IDENTITY, message);
            throw new IllegalArgumentException(message);
        }
    }

    private <T> void respond(StreamObserver<T> responses, UnaryRpc.Handler<T> handling) {
        UnaryRpc.respond(responses, handling, this::toStatus);
    }

    private io.grpc.StatusRuntimeException toStatus(Exception e) {
        return switch (e) {
            case ImpossibleEpochException impossible -> {
                alarms.raise(
                        PeerIdentity.current().uri(),
                        SecurityAlarmSink.IMPOSSIBLE_EPOCH,
                        String.valueOf(impossible.getMessage()));
                yield RpcErrors.fromHandler(impossible);
            }
            case SubmitException.Unavailable unavailable ->
                RpcErrors.unavailable(String.valueOf(unavailable.getMessage()), "Try again later");
            case UnknownVersionException version ->
                RpcErrors.status(
                        ErrorDetail.Code.WRONG_VERSION,
                        String.valueOf(version.getMessage()),
                        "Bring both programs to the same version");
            case io.holdfast.standard.FormatException format -> RpcErrors.fromHandler(format);
            case IllegalArgumentException refused ->
                RpcErrors.refused(String.valueOf(refused.getMessage()), "Correct the request");
            default -> RpcErrors.fromHandler(e);
        };
    }

    @Override
    public StreamObserver<io.holdfast.replication.proto.site.v1.SiteAck> ack(StreamObserver<AckReply> responses) {
        PeerIdentity peer = PeerIdentity.current();
        return new StreamObserver<>() {
            private boolean failed;

            @Override
            public void onNext(io.holdfast.replication.proto.site.v1.SiteAck ack) {
                if (failed) {
                    return;
                }
                try {
                    requireIdentity(peer, ack.getNode());
                    SiteRpcHandler.AckAnswer answer = handler.ack(SiteProtoCodec.fromProto(ack));
                    responses.onNext(AckReply.newBuilder()
                            .setProtectedIndex(answer.protectedIndex())
                            .setAdmitted(answer.admitted())
                            .build());
                } catch (RuntimeException e) {
                    failed = true;
                    responses.onError(toStatus(e));
                }
            }

            @Override
            public void onError(Throwable t) {
                failed = true;
            }

            @Override
            public void onCompleted() {
                if (!failed) {
                    responses.onCompleted();
                }
            }
        };
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeReply> responses) {
        respond(
                responses,
                () -> SiteProtoCodec.toProto(handler.describe(SiteProtoCodec.decodeEpoch(request.getEpoch()))));
    }

    @Override
    public void promise(PromiseRequest request, StreamObserver<PromiseReply> responses) {
        respond(responses, () -> {
            Epoch promise = handler.promise(requireEpoch(request.getEpoch(), "promise"), request.getReason());
            return PromiseReply.newBuilder()
                    .setPromise(promise.encoded())
                    .setIncarnation(WireCodec.bytes(incarnation))
                    .build();
        });
    }

    @Override
    public void readTail(ReadTailRequest request, StreamObserver<TailPart> responses) {
        ServerCallStreamObserver<TailPart> call = (ServerCallStreamObserver<TailPart>) responses;
        try {
            Epoch promise = requireEpoch(request.getEpoch(), "promise");
            SiteProtoCodec.writeTail(
                    request.getLineage().isEmpty()
                            ? handler.readNewestTail(promise)
                            : handler.readTail(WireCodec.uuid(request.getLineage(), "lineage"), promise),
                    part -> {
                        // On a virtual thread: the receiver sets the pace.
                        while (!call.isReady() && !call.isCancelled()) {
                            LockSupport.parkNanos(READY_POLL_NANOS);
                        }
                        call.onNext(part);
                    });
        } catch (Exception e) {
            responses.onError(toStatus(e));
            return;
        }
        responses.onCompleted();
    }

    @Override
    public void openLineage(OpenLineageRequest request, StreamObserver<OpenLineageReply> responses) {
        respond(responses, () -> {
            RaftGroupSpec spec = LineageProtoCodec.fromProto(request.getSpec());
            Epoch epoch = requireEpoch(request.getEpoch(), "epoch");
            long applied = handler.openLineage(spec, epoch, request.getJoin());
            return OpenLineageReply.newBuilder().setAppliedIndex(applied).build();
        });
    }

    @Override
    public void recover(RecoverRequest request, StreamObserver<RecoverReply> responses) {
        respond(responses, () -> {
            JobMergeResult recovered = handler.mergeJobs(
                    requireEpoch(request.getEpoch(), "epoch"),
                    WireCodec.uuid(request.getLineage(), "lineage"),
                    request.getJobsList().stream().map(JobRecord::fromProto).toList());
            return RecoverReply.newBuilder()
                    .addAllMerged(bytes(recovered.merged()))
                    .addAllKnown(bytes(recovered.known()))
                    .build();
        });
    }

    @Override
    public void handOver(HandOverRequest request, StreamObserver<HandOverReply> responses) {
        respond(responses, () -> {
            handler.receiveReportPart(
                    requireEpoch(request.getEpoch(), "epoch"), CommandEntry.parse(request.getEntry()));
            return HandOverReply.getDefaultInstance();
        });
    }

    @Override
    public void askWitness(WitnessRequest request, StreamObserver<WitnessReply> responses) {
        respond(responses, () -> {
            requireIdentity(PeerIdentity.current(), request.getCandidate());
            return WitnessReply.newBuilder()
                    .setLost(handler.askWitness(
                            request.getCandidate(),
                            Set.copyOf(request.getLostList()),
                            request.getTerm(),
                            request.getQuestion()))
                    .build();
        });
    }

    private static java.util.List<ByteString> bytes(java.util.List<UUID> ids) {
        return ids.stream().map(WireCodec::bytes).toList();
    }
}
