package io.holdfast.replication.raft;

import io.holdfast.replication.proto.site.v1.LineageSpec;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.WireCodec;

/** Converts lineages to and from {@code site.proto}. */
public final class LineageProtoCodec {
    private LineageProtoCodec() {}

    public static LineageSpec toProto(RaftGroupSpec spec) {
        var b = LineageSpec.newBuilder().setLineage(WireCodec.bytes(spec.lineage()));
        for (RaftMember m : spec.members()) {
            b.addMembersBuilder()
                    .setNode(m.nodeId())
                    .setIncarnation(WireCodec.bytes(m.incarnation()))
                    .setHost(m.raft().host())
                    .setRaftPort(m.raft().requirePort())
                    .setVoter(m.voter())
                    .setPriority(m.priority());
        }
        return b.build();
    }

    /**
     * The inverse of {@link #toProto}.
     *
     * @throws io.holdfast.standard.FormatException if a field is malformed
     */
    public static RaftGroupSpec fromProto(LineageSpec p) {
        return new RaftGroupSpec(
                WireCodec.uuid(p.getLineage(), "lineage"),
                p.getMembersList().stream()
                        .map(m -> new RaftMember(
                                m.getNode(),
                                WireCodec.uuid(m.getIncarnation(), "incarnation"),
                                Endpoint.of(m.getHost(), m.getRaftPort()),
                                m.getVoter(),
                                m.getPriority()))
                        .toList());
    }
}
