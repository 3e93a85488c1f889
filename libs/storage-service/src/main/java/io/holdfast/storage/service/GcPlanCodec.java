package io.holdfast.storage.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.holdfast.agent.proto.v1.ExplainGroup;
import io.holdfast.agent.proto.v1.ExplainPiece;
import io.holdfast.agent.proto.v1.ExplainReply;
import io.holdfast.agent.proto.v1.ExplainRequest;
import io.holdfast.agent.proto.v1.ExplainTotals;
import io.holdfast.agent.proto.v1.FateGroup;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/** Decodes the request for a dry run of garbage collection, and streams its plan. */
final class GcPlanCodec {
    private GcPlanCodec() {}

    static GcPlan.Fates fates(ExplainRequest request, ServerCallStreamObserver<ExplainReply> call) {
        Map<ChunkId, GcPlan.Fate> fates = new HashMap<>();
        for (FateGroup group : request.getGroupsList()) {
            GcPlan.Fate fate = new GcPlan.Fate(group.getStays(), group.getReason());
            WireCodec.chunkIds(group.getIds(), GcService.MAX_IDS).forEach(id -> fates.put(id, fate));
        }
        GcPlan.Fate unknown = new GcPlan.Fate(
                request.getUnknown().getStays(), request.getUnknown().getReason());
        EndedJobPieces ended = GcService.toEndedJobPieces(request.getEndedList(), request.getRevokedList());
        return new GcPlan.Fates() {
            @Override
            public GcPlan.Fate of(UUID job, ChunkId id) {
                return ended.isOrphaned(job, id) ? GcPlan.Fate.ORPHANED : fates.getOrDefault(id, unknown);
            }

            @Override
            public boolean isOrphanedPart(PieceHeader part) {
                return ended.isOrphanedPart(part);
            }

            @Override
            public void checkCancelled() throws IOException {
                if (call.isCancelled()) {
                    throw new IOException("Nobody waits for the plan any more");
                }
            }
        };
    }

    static void send(GcPlan plan, ServerCallStreamObserver<ExplainReply> replies) {
        ExplainTotals.Builder totals =
                ExplainTotals.newBuilder().setFrames(plan.frames()).setBytes(plan.bytes());
        plan.cost()
                .ifPresent(cost -> totals.getCostBuilder()
                        .setRequests(cost.requests())
                        .setBytesRead(cost.bytesRead())
                        .setBytesWritten(cost.bytesWritten())
                        .setBytesFreed(cost.bytesFreed()));
        replies.onNext(ExplainReply.newBuilder().setTotals(totals).build());
        for (GcPlan.Group group : plan.groups()) {
            replies.onNext(ExplainReply.newBuilder()
                    .setGroup(ExplainGroup.newBuilder()
                            .setOutcome(group.outcome().name())
                            .setReason(group.reason())
                            .setFrames(group.frames())
                            .setBytes(group.bytes()))
                    .build());
        }
        for (GcPlan.PieceLine piece : plan.pieces()) {
            if (replies.isCancelled()) {
                return;
            }
            replies.onNext(ExplainReply.newBuilder()
                    .setPiece(ExplainPiece.newBuilder()
                            .setPiece(WireCodec.bytes(piece.piece()))
                            .setStays(piece.stays())
                            .setReason(piece.reason())
                            .setBytes(piece.bytes())
                            .setOwnBytes(piece.ownBytes()))
                    .build());
        }
        replies.onCompleted();
    }
}
