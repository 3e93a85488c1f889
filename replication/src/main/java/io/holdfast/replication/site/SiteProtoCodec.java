package io.holdfast.replication.site;

import com.google.protobuf.ByteString;
import io.holdfast.common.SecurityAlarmLog.Alarm;
import io.holdfast.modeswitch.SiteAck;
import io.holdfast.replication.proto.site.v1.Bucket;
import io.holdfast.replication.proto.site.v1.CatchUp;
import io.holdfast.replication.proto.site.v1.DescribeReply;
import io.holdfast.replication.proto.site.v1.Disk;
import io.holdfast.replication.proto.site.v1.Ending;
import io.holdfast.replication.proto.site.v1.FloodedPort;
import io.holdfast.replication.proto.site.v1.Flow;
import io.holdfast.replication.proto.site.v1.Intake;
import io.holdfast.replication.proto.site.v1.RaisedAlarm;
import io.holdfast.replication.proto.site.v1.TailEntry;
import io.holdfast.replication.proto.site.v1.TailHeader;
import io.holdfast.replication.proto.site.v1.TailPart;
import io.holdfast.replication.ship.ShipFlow;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import io.holdfast.transport.wire.WireCodec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/** Converts values to and from {@code site.proto}. */
final class SiteProtoCodec {
    /** The size of the parts in which a state is streamed. */
    static final int PART_BYTES = 1 << 20;

    private SiteProtoCodec() {}

    static Optional<Epoch> decodeEpoch(long encoded) {
        return encoded == 0 ? Optional.empty() : Optional.of(Epoch.decode(encoded));
    }

    static long encodeEpoch(Optional<Epoch> epoch) {
        return epoch.map(Epoch::encoded).orElse(0L);
    }

    static Epoch requireEpoch(long encoded, String fieldName) {
        return decodeEpoch(encoded).orElseThrow(() -> new FormatException(fieldName, "0", "an epoch"));
    }

    static io.holdfast.replication.proto.site.v1.SiteAck toProto(SiteAck ack) {
        return io.holdfast.replication.proto.site.v1.SiteAck.newBuilder()
                .setLineage(WireCodec.bytes(ack.lineage()))
                .setEpoch(ack.epoch().encoded())
                .setIndex(ack.index())
                .setNode(ack.node())
                .setIncarnation(WireCodec.bytes(ack.incarnation()))
                .setPromise(ack.promise().encoded())
                .build();
    }

    static SiteAck fromProto(io.holdfast.replication.proto.site.v1.SiteAck p) {
        return new SiteAck(
                WireCodec.uuid(p.getLineage(), "lineage"),
                requireEpoch(p.getEpoch(), "epoch"),
                p.getIndex(),
                p.getNode(),
                WireCodec.uuid(p.getIncarnation(), "incarnation"),
                requireEpoch(p.getPromise(), "promise"));
    }

    static DescribeReply toProto(NodeDescription d) {
        DescribeReply.Builder reply = DescribeReply.newBuilder();
        d.shipping().flow().ifPresent(flow -> reply.setFlow(toProto(flow)));
        addHealth(d.machine(), reply);
        return reply.setNode(d.node())
                .setIncarnation(WireCodec.bytes(d.incarnation()))
                .setSite(d.site().word())
                .setState(d.state())
                .setEpoch(encodeEpoch(d.epoch()))
                .setPromise(encodeEpoch(d.promise()))
                .setAdmitted(d.admitted())
                .setLineage(d.lineage().map(WireCodec::bytes).orElse(ByteString.EMPTY))
                .setAppliedIndex(d.appliedIndex())
                .setLastTerm(d.lastTerm())
                .setLastIndex(d.lastIndex())
                .setLastContactMicros(d.lastContactMicros())
                .setLeader(d.leader())
                .setReplState(d.replMode())
                .setReplSinceMicros(d.replSinceMicros())
                .setVersion(d.version())
                .setMbrRevision(d.mbrRevision())
                .setCatchUp(toProto(d.shipping().catchUp()))
                .addAllDamage(d.shipping().damage())
                .addAllStoreNotes(d.shipping().notes())
                .build();
    }

    private static void addHealth(HostHealthReport host, DescribeReply.Builder reply) {
        reply.setClockMicros(host.clockMicros());
        reply.setBucket(host.bucket().map(SiteProtoCodec::toProto).orElse(Bucket.getDefaultInstance()));
        reply.setIntake(host.intake().map(SiteProtoCodec::toProto).orElse(Intake.getDefaultInstance()));
        host.floods().forEach(flood -> reply.addFloods(toProto(flood)));
        host.alarms().forEach(alarm -> reply.addAlarms(toProto(alarm)));
        for (HostHealthReport.Disk disk : host.disks()) {
            reply.addDisksBuilder()
                    .setFolder(disk.folder())
                    .setFreeBytes(disk.freeBytes())
                    .setTotalBytes(disk.totalBytes())
                    .setFullMicros(disk.fullMicros());
        }
        for (HostHealthReport.UnsentAlert unsent : host.unsentAlerts()) {
            reply.addMuteBuilder().setAlert(unsent.alert()).setWhy(unsent.why());
        }
        for (HostHealthReport.ExpiringCertificate certificate : host.certificates()) {
            reply.addEndingsBuilder()
                    .setIdentity(certificate.identity())
                    .setName(certificate.name())
                    .setUntilMicros(certificate.untilMicros())
                    .setProblem(certificate.problem());
        }
    }

    static NodeDescription fromProto(DescribeReply p) {
        return new NodeDescription(
                p.getNode(),
                WireCodec.uuid(p.getIncarnation(), "incarnation"),
                Site.ofWord(p.getSite()),
                p.getState(),
                decodeEpoch(p.getEpoch()),
                decodeEpoch(p.getPromise()),
                p.getAdmitted(),
                p.getLineage().isEmpty()
                        ? Optional.<UUID>empty()
                        : Optional.of(WireCodec.uuid(p.getLineage(), "lineage")),
                p.getAppliedIndex(),
                p.getLastTerm(),
                p.getLastIndex(),
                p.getLastContactMicros(),
                p.getLeader(),
                p.getReplState(),
                p.getReplSinceMicros(),
                p.getVersion(),
                new ShipReport(
                        p.hasCatchUp() ? fromProto(p.getCatchUp()) : ShipStatus.CatchUp.NONE,
                        p.getDamageList(),
                        p.getStoreNotesList(),
                        p.hasFlow() ? Optional.of(fromProto(p.getFlow())) : Optional.empty()),
                new HostHealthReport(
                        p.getClockMicros(),
                        readItems(p.getDisksList(), SiteProtoCodec::fromProto),
                        readItems(p.getEndingsList(), SiteProtoCodec::fromProto),
                        readItems(p.getMuteList(), x -> new HostHealthReport.UnsentAlert(x.getAlert(), x.getWhy())),
                        fromProto(p.getBucket()),
                        fromProto(p.getIntake()),
                        readItems(p.getFloodsList(), x -> new Flood(x.getPort(), x.getFrom(), x.getWho())),
                        readItems(p.getAlarmsList(), SiteProtoCodec::fromProto)),
                p.getMbrRevision());
    }

    private static <P, T> List<T> readItems(List<P> items, Function<P, T> read) {
        return items.stream().limit(HostHealthReport.MAX_ITEMS).map(read).toList();
    }

    private static HostHealthReport.Disk fromProto(Disk p) {
        return new HostHealthReport.Disk(p.getFolder(), p.getFreeBytes(), p.getTotalBytes(), p.getFullMicros());
    }

    private static HostHealthReport.ExpiringCertificate fromProto(Ending p) {
        return new HostHealthReport.ExpiringCertificate(
                p.getIdentity(), p.getName(), p.getUntilMicros(), p.getProblem());
    }

    private static RaisedAlarm toProto(Alarm a) {
        return RaisedAlarm.newBuilder()
                .setSubject(a.subject())
                .setKind(a.kind())
                .setCount(a.count())
                .setLastMicros(Micros.of(a.last()))
                .setMessage(a.message())
                .build();
    }

    private static Alarm fromProto(RaisedAlarm p) {
        Instant last = Micros.toInstant(Math.max(0, p.getLastMicros()));
        return new Alarm(p.getSubject(), p.getKind(), p.getCount(), last, p.getMessage());
    }

    private static FloodedPort toProto(Flood f) {
        return FloodedPort.newBuilder()
                .setPort(f.port())
                .setFrom(f.from())
                .setWho(f.who())
                .build();
    }

    private static Intake toProto(HostHealthReport.Intake i) {
        Intake.Builder intake = Intake.newBuilder().setFolder(i.folder()).setRefuses(i.refuses());
        for (ClientBudgets.Sender one : i.senders()) {
            intake.addSendersBuilder()
                    .setClient(one.client())
                    .setBytes(one.bytes())
                    .setLately(one.lately());
        }
        return intake.build();
    }

    private static Optional<HostHealthReport.Intake> fromProto(Intake p) {
        List<ClientBudgets.Sender> senders = p.getSendersList().stream()
                .limit(HostHealthReport.MAX_ITEMS)
                .map(x ->
                        new ClientBudgets.Sender(x.getClient(), Math.max(0, x.getBytes()), Math.max(0, x.getLately())))
                .toList();
        return p.getFolder().isEmpty()
                ? Optional.empty()
                : Optional.of(new HostHealthReport.Intake(p.getFolder(), p.getRefuses(), senders));
    }

    private static Bucket toProto(HostHealthReport.BucketState b) {
        return Bucket.newBuilder()
                .setLocation(b.location())
                .setTrouble(b.trouble())
                .setSinceMicros(b.sinceMicros())
                .setWaitingBytes(b.waitingBytes())
                .setLacksLock(b.lacksLock())
                .build();
    }

    private static Optional<HostHealthReport.BucketState> fromProto(Bucket p) {
        return p.getLocation().isEmpty()
                ? Optional.empty()
                : Optional.of(new HostHealthReport.BucketState(
                        p.getLocation(),
                        p.getTrouble(),
                        p.getSinceMicros(),
                        Math.max(0, p.getWaitingBytes()),
                        p.getLacksLock()));
    }

    private static Flow toProto(ShipFlow f) {
        return Flow.newBuilder()
                .setBacklogBytes(f.backlogBytes())
                .setMoving(f.moving())
                .setSending(f.sending())
                .setLimited(f.limited())
                .setLinkSpeed(f.linkSpeed())
                .build();
    }

    private static ShipFlow fromProto(Flow p) {
        return new ShipFlow(
                Math.max(0, p.getBacklogBytes()),
                p.getMoving(),
                p.getSending(),
                p.getLimited(),
                Math.max(0, p.getLinkSpeed()));
    }

    private static CatchUp toProto(ShipStatus.CatchUp c) {
        return CatchUp.newBuilder()
                .setDone(c.done())
                .setFramesMissing(c.framesMissing())
                .setBytesMissing(c.bytesMissing())
                .setFramesMoved(c.framesMoved())
                .setBytesMoved(c.bytesMoved())
                .build();
    }

    private static ShipStatus.CatchUp fromProto(CatchUp p) {
        return new ShipStatus.CatchUp(
                p.getDone(),
                Math.max(0, p.getFramesMissing()),
                Math.max(0, p.getBytesMissing()),
                Math.max(0, p.getFramesMoved()),
                Math.max(0, p.getBytesMoved()));
    }

    static void writeTail(LogTail tail, Consumer<TailPart> sink) {
        sink.accept(TailPart.newBuilder()
                .setHeader(TailHeader.newBuilder()
                        .setLineage(WireCodec.bytes(tail.lineage()))
                        .setAppliedTerm(tail.appliedTerm())
                        .setAppliedIndex(tail.appliedIndex())
                        .setLastTerm(tail.lastTerm())
                        .setLastIndex(tail.lastIndex())
                        .setStateBytes(tail.state().size())
                        .setEntries(tail.entries().size())
                        .setJoined(tail.joinedEpoch().encoded()))
                .build());
        for (int at = 0; at < tail.state().size(); at += PART_BYTES) {
            int end = Math.min(tail.state().size(), at + PART_BYTES);
            sink.accept(TailPart.newBuilder()
                    .setState(tail.state().substring(at, end))
                    .build());
        }
        for (LogTail.LogEntry entry : tail.entries()) {
            sink.accept(TailPart.newBuilder()
                    .setEntry(TailEntry.newBuilder()
                            .setTerm(entry.term())
                            .setIndex(entry.index())
                            .setData(entry.data()))
                    .build());
        }
    }

    /** Reads what {@link #writeTail} sent. @throws FormatException when something is missing */
    static LogTail readTail(Iterator<TailPart> parts) {
        if (!parts.hasNext()) {
            throw new FormatException("log tail", "nothing", "a header");
        }
        TailHeader header = parts.next().getHeader();
        List<ByteString> state = new ArrayList<>();
        List<LogTail.LogEntry> entries = new ArrayList<>();
        while (parts.hasNext()) {
            TailPart part = parts.next();
            switch (part.getPartCase()) {
                case STATE -> state.add(part.getState());
                case ENTRY ->
                    entries.add(new LogTail.LogEntry(
                            part.getEntry().getTerm(),
                            part.getEntry().getIndex(),
                            part.getEntry().getData()));
                case HEADER, PART_NOT_SET ->
                    throw new FormatException("log tail", part.getPartCase().name(), "state or entry");
            }
        }
        ByteString bytes = ByteString.copyFrom(state);
        if (bytes.size() != header.getStateBytes() || entries.size() != header.getEntries()) {
            throw new FormatException(
                    "log tail",
                    bytes.size() + " bytes and " + entries.size() + " entries",
                    header.getStateBytes() + " and " + header.getEntries());
        }
        return new LogTail(
                        WireCodec.uuid(header.getLineage(), "lineage"),
                        header.getAppliedTerm(),
                        header.getAppliedIndex(),
                        bytes,
                        entries,
                        header.getLastTerm(),
                        header.getLastIndex())
                .withJoinedEpoch(decodeEpoch(header.getJoined()).orElse(ClusterState.NO_EPOCH));
    }
}
