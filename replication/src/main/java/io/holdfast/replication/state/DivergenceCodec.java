package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.replication.proto.cluster.v1.ReturnReport;
import java.util.Optional;
import java.util.TreeSet;

/** Converts a divergence report to and from {@code cluster.proto}. */
final class DivergenceCodec {
    private DivergenceCodec() {}

    static ReturnReport report(DivergenceReport r) {
        var b = ReturnReport.newBuilder()
                .setLineage(StateValueCodec.uuid(r.lineage()))
                .setEpoch(StateValueCodec.epoch(r.epoch()))
                .setForkIndex(r.forkIndex())
                .addAllMembers(r.members())
                .setLastTerm(r.lastTerm())
                .setLastIndex(r.lastIndex())
                .setTimeMicros(r.timeMicros());
        for (DivergentResource item : r.resources()) {
            var i = b.addResourcesBuilder().setId(StateValueCodec.uuid(item.id()));
            item.base().ifPresent(v -> i.setBase(StateValueCodec.resource(v)));
            item.theirs().ifPresent(v -> i.setTheirs(StateValueCodec.resource(v)));
            for (DivergentResource.Change c : item.changes()) {
                i.addChangesBuilder()
                        .setIndex(c.index())
                        .setTimeMicros(c.timeMicros())
                        .setDeletes(c.deletes());
            }
        }
        for (DivergentJob job : r.jobs()) {
            var j = b.addJobsBuilder()
                    .setJob(StateValueCodec.uuid(job.job()))
                    .setKind(job.kind())
                    .setClient(StateValueCodec.uuid(job.client()))
                    .setState(job.state().name())
                    .setOpenedMicros(job.openedMicros())
                    .setEndedMicros(job.endedMicros())
                    .setFate(job.fate().name())
                    .setMessage(job.message());
            job.theirs().ifPresent(h -> j.setTheirs(ByteString.copyFrom(h.bytes())));
            job.ours().ifPresent(h -> j.setOurs(ByteString.copyFrom(h.bytes())));
        }
        r.notes().forEach(n -> b.addNotes(StateValueCodec.audit(n)));
        r.signature()
                .ifPresent(s -> b.getSignatureBuilder()
                        .setWho(s.who())
                        .setTimeMicros(s.timeMicros())
                        .setReason(s.reason()));
        return b.build();
    }

    static DivergenceReport report(ByteString bytes) {
        try {
            return report(ReturnReport.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            throw StateValueCodec.damagedError("report of a return", e);
        }
    }

    static DivergenceReport report(ReturnReport p) {
        return new DivergenceReport(
                StateValueCodec.uuid(p.getLineage()),
                StateValueCodec.epoch(p.getEpoch()),
                p.getForkIndex(),
                new TreeSet<>(p.getMembersList()),
                p.getLastTerm(),
                p.getLastIndex(),
                p.getResourcesList().stream()
                        .map(DivergenceCodec::divergentResource)
                        .toList(),
                p.getJobsList().stream().map(DivergenceCodec::divergentJob).toList(),
                p.getNotesList().stream().map(StateValueCodec::audit).toList(),
                p.getTimeMicros(),
                p.hasSignature()
                        ? Optional.of(new DivergenceReport.Signature(
                                p.getSignature().getWho(),
                                p.getSignature().getTimeMicros(),
                                p.getSignature().getReason()))
                        : Optional.empty());
    }

    private static DivergentResource divergentResource(io.holdfast.replication.proto.cluster.v1.DivergentResource p) {
        return new DivergentResource(
                StateValueCodec.uuid(p.getId()),
                p.hasBase() ? Optional.of(StateValueCodec.resource(p.getBase())) : Optional.empty(),
                p.hasTheirs() ? Optional.of(StateValueCodec.resource(p.getTheirs())) : Optional.empty(),
                p.getChangesList().stream()
                        .map(c -> new DivergentResource.Change(c.getIndex(), c.getTimeMicros(), c.getDeletes()))
                        .toList());
    }

    private static DivergentJob divergentJob(io.holdfast.replication.proto.cluster.v1.DivergentJob p) {
        return new DivergentJob(
                StateValueCodec.uuid(p.getJob()),
                p.getKind(),
                StateValueCodec.uuid(p.getClient()),
                JobState.ofWord(p.getState()),
                p.getOpenedMicros(),
                p.getEndedMicros(),
                parseFate(p.getFate()),
                StateValueCodec.chunkId(p.getTheirs()),
                StateValueCodec.chunkId(p.getOurs()),
                p.getMessage());
    }

    private static DivergentJob.Fate parseFate(String word) {
        return StateValueCodec.constant(DivergentJob.Fate.class, word, "fate of a job", "RECOVERED, ABORTED, ...");
    }
}
