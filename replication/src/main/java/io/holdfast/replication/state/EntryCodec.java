package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.Profile;
import io.holdfast.standard.NotedDeed;
import io.holdfast.standard.Site;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Writes an entry of the log, with its command, as {@code cluster.proto} says, and reads it back. */
final class EntryCodec {
    private EntryCodec() {}

    static io.holdfast.replication.proto.cluster.v1.Entry entry(Entry entry) {
        var b =
                io.holdfast.replication.proto.cluster.v1.Entry.newBuilder()
                        .setVersion(Entry.VERSION)
                        .setOperation(Codec.uuid(entry.operation()))
                        .setEpoch(Codec.epoch(entry.epoch()))
                        .setTimeMicros(entry.timeMicros());
        switch (entry.command()) {
            case Command.PutMbr c -> b.getPutMbrBuilder().setMbr(Codec.mbr(c.mbr()));
            case Command.PutResource c ->
                    b.getPutResourceBuilder()
                            .setResource(Codec.resource(c.resource()))
                            .setExpectedVersion(c.expectedVersion());
            case Command.DeleteResource c ->
                    b.getDeleteResourceBuilder()
                            .setId(Codec.uuid(c.id()))
                            .setExpectedVersion(c.expectedVersion());
            case Command.JobOpened c ->
                    b.getJobOpenedBuilder()
                            .setJob(Codec.job(c.job()))
                            .setKind(c.kind())
                            .setClient(Codec.uuid(c.client()))
                            .setLevel(c.level())
                            .setContinues(Codec.optionalUuid(c.continues()));
            case Command.JobEnded c -> {
                var end =
                        b.getJobEndedBuilder()
                                .setJob(Codec.uuid(c.job()))
                                .setState(c.state().name())
                                .setTotals(Codec.totals(c.totals()))
                                .setMessage(c.message());
                c.row().ifPresent(r -> end.setRow(Codec.row(r)));
                c.pieceHeader().ifPresent(h -> end.setPieceHeader(ByteString.copyFrom(h.bytes())));
                c.stored().ifPresent(s -> end.setStored(Codec.position(s)));
            }
            case Command.ProtectedMark c -> b.getProtectedMarkBuilder().setJob(Codec.uuid(c.job()));
            case Command.PieceRecovered c ->
                    b.getPieceRecoveredBuilder()
                            .setJob(Codec.jobRecord(c.job()))
                            .setFromLineage(Codec.uuid(c.fromLineage()));
            case Command.ReplStateChange c ->
                    b.getReplStateChangeBuilder()
                            .setState(c.state().mode().name())
                            .setSinceMicros(c.state().sinceMicros())
                            .setLastProtectedIndex(c.state().lastProtectedIndex());
            case Command.EpochChange c -> b.setEpochChange(Codec.epochChange(c));
            case Command.SwitchPrepare c ->
                    b.getSwitchPrepareBuilder()
                            .setTarget(c.target().word())
                            .setReason(c.reason())
                            .setOperator(c.operator())
                            .setLimitMillis(c.limitMillis());
            case Command.SwitchAbort c -> b.getSwitchAbortBuilder().setReason(c.reason());
            case Command.SetSuspended c ->
                    b.getSetSuspendedBuilder().addAllClients(Codec.suspensions(c.clients()));
            case Command.AuditNote c ->
                    b.getAuditNoteBuilder()
                            .setWho(c.who())
                            .setWhat(c.what())
                            .setSubject(c.subject());
            case Command.DeedsNoted c ->
                    b.getDeedsNotedBuilder()
                            .setNode(c.node())
                            .setCarried(c.carried())
                            .addAllDeeds(c.deeds().stream().map(NotedDeed::line).toList());
            case Command.SeedBegin c ->
                    b.getSeedBeginBuilder()
                            .setSeed(Codec.uuid(c.seed()))
                            .setTotalBytes(c.totalBytes())
                            .setSha256(c.sha256());
            case Command.SeedChunk c ->
                    b.getSeedChunkBuilder()
                            .setSeed(Codec.uuid(c.seed()))
                            .setSequence(c.sequence())
                            .setData(c.data());
            case Command.ReportBegin c ->
                    b.getReportBeginBuilder()
                            .setMember(c.member())
                            .setReport(Codec.uuid(c.report()))
                            .setTotalBytes(c.totalBytes())
                            .setSha256(c.sha256());
            case Command.ReportChunk c ->
                    b.getReportChunkBuilder()
                            .setReport(Codec.uuid(c.report()))
                            .setSequence(c.sequence())
                            .setData(c.data());
            case Command.ReportEnd c -> b.getReportEndBuilder().setReport(Codec.uuid(c.report()));
            case Command.ReportSigned c ->
                    b.getReportSignedBuilder()
                            .setLineage(Codec.uuid(c.lineage()))
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.StorageFailover c ->
                    b.getStorageFailoverBuilder()
                            .setStorage(Codec.endpoint(c.storage()))
                            .setServedAt(c.servedAt().word())
                            .addAllLost(c.lost().stream().map(Codec::uuid).toList())
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.StorageFailback c ->
                    b.getStorageFailbackBuilder()
                            .setStorage(Codec.endpoint(c.storage()))
                            .addAllFound(c.found().stream().map(Codec::uuid).toList())
                            .setWho(c.who());
            case Command.Expire c -> {
                var e =
                        b.getExpireBuilder()
                                .setWho(c.who())
                                .setOnlyAt(Codec.optionalSite(c.onlyAt()));
                c.pieces().forEach(one -> e.addPieces(Codec.expiring(one)));
            }
            case Command.EndLater c ->
                    b.getEndLaterBuilder()
                            .addAllPieces(c.pieces().stream().map(Codec::expiring).toList())
                            .setHold(Codec.optionalUuid(c.hold()))
                            .setDueMicros(c.dueMicros())
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.TakeBack c ->
                    b.getTakeBackBuilder()
                            .addAllIds(c.ids().stream().map(Codec::uuid).toList())
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.ExpirySettled c ->
                    b.getExpirySettledBuilder()
                            .addAllPieces(c.pieces().stream().map(Codec::uuid).toList());
            case Command.HoldAdd c ->
                    b.getHoldAddBuilder()
                            .setHold(Codec.uuid(c.hold()))
                            .setPiece(Codec.optionalUuid(c.piece()))
                            .setClient(Codec.optionalUuid(c.client()))
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.HoldRelease c ->
                    b.getHoldReleaseBuilder()
                            .setHold(Codec.uuid(c.hold()))
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.AlertTold c ->
                    b.getAlertToldBuilder()
                            .setAlert(Codec.uuid(c.alert()))
                            .setMessages(c.messages())
                            .setEpoch(Codec.epoch(c.epoch()))
                            .addAllBegun(c.begun())
                            .addAllEnded(c.ended());
            case Command.GcBegin c ->
                    b.getGcBeginBuilder()
                            .setRun(Codec.uuid(c.run()))
                            .setStorage(Codec.endpoint(c.storage()))
                            .setSite(c.site().word())
                            .setWork(c.work().name())
                            .setNode(c.node());
            case Command.GcEnd c ->
                    b.getGcEndBuilder()
                            .setRun(Codec.uuid(c.run()))
                            .setOutcome(c.outcome())
                            .addAllReasons(c.reasons())
                            .setFrames(c.frames())
                            .setBytes(c.bytes());
            case Command.AbandonSite c ->
                    b.getAbandonSiteBuilder()
                            .setSite(c.site().word())
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.SetAutoFailover c ->
                    b.getSetAutoFailoverBuilder()
                            .setOn(c.on())
                            .setWho(c.who())
                            .setReason(c.reason())
                            .setRequires(c.requires().map(Profile.Requires::word).orElse(""));
            case Command.SetAckPolicy c ->
                    b.getSetAckPolicyBuilder()
                            .setPolicy(c.policy().word())
                            .setWho(c.who())
                            .setReason(c.reason());
            case Command.SeedEnd c ->
                    b.getSeedEndBuilder()
                            .setSeed(Codec.uuid(c.seed()))
                            .setEpochChange(Codec.epochChange(c.change()));
        }
        return b.build();
    }

    static Entry entry(ByteString bytes) {
        try {
            var e = io.holdfast.replication.proto.cluster.v1.Entry.parseFrom(bytes);
            Codec.requireVersion("a log entry", e.getVersion(), Entry.VERSION);
            return new Entry(
                    Codec.uuid(e.getOperation()),
                    Codec.epoch(e.getEpoch()),
                    e.getTimeMicros(),
                    command(e));
        } catch (InvalidProtocolBufferException e) {
            throw Codec.damaged("log entry", e);
        }
    }

    private static Command command(io.holdfast.replication.proto.cluster.v1.Entry e) {
        return switch (e.getCommandCase()) {
            case PUT_MBR -> new Command.PutMbr(Codec.mbr(e.getPutMbr().getMbr()));
            case PUT_RESOURCE ->
                    new Command.PutResource(
                            Codec.resource(e.getPutResource().getResource()),
                            e.getPutResource().getExpectedVersion());
            case DELETE_RESOURCE ->
                    new Command.DeleteResource(
                            Codec.uuid(e.getDeleteResource().getId()),
                            e.getDeleteResource().getExpectedVersion());
            case JOB_OPENED ->
                    new Command.JobOpened(
                            Codec.job(e.getJobOpened().getJob()),
                            e.getJobOpened().getKind(),
                            Codec.uuid(e.getJobOpened().getClient()),
                            e.getJobOpened().getLevel(),
                            Codec.optionalUuid(e.getJobOpened().getContinues()));
            case JOB_ENDED -> {
                var c = e.getJobEnded();
                yield new Command.JobEnded(
                        Codec.uuid(c.getJob()),
                        JobState.ofWord(c.getState()),
                        c.hasRow() ? Optional.of(Codec.row(c.getRow())) : Optional.empty(),
                        Codec.chunkId(c.getPieceHeader()),
                        Codec.totals(c.getTotals()),
                        c.getMessage(),
                        c.hasStored()
                                ? Optional.of(Codec.position(c.getStored()))
                                : Optional.empty());
            }
            case PROTECTED_MARK ->
                    new Command.ProtectedMark(Codec.uuid(e.getProtectedMark().getJob()));
            case PIECE_RECOVERED ->
                    new Command.PieceRecovered(
                            Codec.jobRecord(e.getPieceRecovered().getJob()),
                            Codec.uuid(e.getPieceRecovered().getFromLineage()));
            case REPL_STATE_CHANGE ->
                    new Command.ReplStateChange(
                            new ReplState(
                                    ReplState.Mode.ofWord(e.getReplStateChange().getState()),
                                    e.getReplStateChange().getSinceMicros(),
                                    e.getReplStateChange().getLastProtectedIndex()));
            case EPOCH_CHANGE -> Codec.epochChange(e.getEpochChange());
            case SWITCH_PREPARE ->
                    new Command.SwitchPrepare(
                            Site.ofWord(e.getSwitchPrepare().getTarget()),
                            e.getSwitchPrepare().getReason(),
                            e.getSwitchPrepare().getOperator(),
                            e.getSwitchPrepare().getLimitMillis());
            case SWITCH_ABORT -> new Command.SwitchAbort(e.getSwitchAbort().getReason());
            case SET_SUSPENDED -> {
                Map<UUID, String> clients = new TreeMap<>();
                e.getSetSuspended()
                        .getClientsList()
                        .forEach(s -> clients.put(Codec.uuid(s.getClient()), s.getReason()));
                yield new Command.SetSuspended(clients);
            }
            case AUDIT_NOTE ->
                    new Command.AuditNote(
                            e.getAuditNote().getWho(),
                            e.getAuditNote().getWhat(),
                            e.getAuditNote().getSubject());
            case DEEDS_NOTED ->
                    new Command.DeedsNoted(
                            e.getDeedsNoted().getNode(),
                            e.getDeedsNoted().getDeedsList().stream()
                                    .map(NotedDeed::parse)
                                    .toList(),
                            e.getDeedsNoted().getCarried());
            case SEED_BEGIN ->
                    new Command.SeedBegin(
                            Codec.uuid(e.getSeedBegin().getSeed()),
                            e.getSeedBegin().getTotalBytes(),
                            e.getSeedBegin().getSha256());
            case SEED_CHUNK ->
                    new Command.SeedChunk(
                            Codec.uuid(e.getSeedChunk().getSeed()),
                            e.getSeedChunk().getSequence(),
                            e.getSeedChunk().getData());
            case SEED_END ->
                    new Command.SeedEnd(
                            Codec.uuid(e.getSeedEnd().getSeed()),
                            Codec.epochChange(e.getSeedEnd().getEpochChange()));
            case REPORT_BEGIN ->
                    new Command.ReportBegin(
                            e.getReportBegin().getMember(),
                            Codec.uuid(e.getReportBegin().getReport()),
                            e.getReportBegin().getTotalBytes(),
                            e.getReportBegin().getSha256());
            case REPORT_CHUNK ->
                    new Command.ReportChunk(
                            Codec.uuid(e.getReportChunk().getReport()),
                            e.getReportChunk().getSequence(),
                            e.getReportChunk().getData());
            case REPORT_END -> new Command.ReportEnd(Codec.uuid(e.getReportEnd().getReport()));
            case REPORT_SIGNED ->
                    new Command.ReportSigned(
                            Codec.uuid(e.getReportSigned().getLineage()),
                            e.getReportSigned().getWho(),
                            e.getReportSigned().getReason());
            case STORAGE_FAILOVER ->
                    new Command.StorageFailover(
                            Codec.endpoint(e.getStorageFailover().getStorage()),
                            Site.ofWord(e.getStorageFailover().getServedAt()),
                            Codec.uuids(e.getStorageFailover().getLostList()),
                            e.getStorageFailover().getWho(),
                            e.getStorageFailover().getReason());
            case STORAGE_FAILBACK ->
                    new Command.StorageFailback(
                            Codec.endpoint(e.getStorageFailback().getStorage()),
                            Codec.uuids(e.getStorageFailback().getFoundList()),
                            e.getStorageFailback().getWho());
            case EXPIRE ->
                    new Command.Expire(
                            e.getExpire().getPiecesList().stream().map(Codec::expiring).toList(),
                            e.getExpire().getWho(),
                            Codec.optionalSite(e.getExpire().getOnlyAt()));
            case END_LATER ->
                    new Command.EndLater(
                            e.getEndLater().getPiecesList().stream().map(Codec::expiring).toList(),
                            Codec.optionalUuid(e.getEndLater().getHold()),
                            e.getEndLater().getDueMicros(),
                            e.getEndLater().getWho(),
                            e.getEndLater().getReason());
            case TAKE_BACK ->
                    new Command.TakeBack(
                            Codec.uuids(e.getTakeBack().getIdsList()),
                            e.getTakeBack().getWho(),
                            e.getTakeBack().getReason());
            case EXPIRY_SETTLED ->
                    new Command.ExpirySettled(Codec.uuids(e.getExpirySettled().getPiecesList()));
            case HOLD_ADD ->
                    new Command.HoldAdd(
                            Codec.uuid(e.getHoldAdd().getHold()),
                            Codec.optionalUuid(e.getHoldAdd().getPiece()),
                            Codec.optionalUuid(e.getHoldAdd().getClient()),
                            e.getHoldAdd().getWho(),
                            e.getHoldAdd().getReason());
            case HOLD_RELEASE ->
                    new Command.HoldRelease(
                            Codec.uuid(e.getHoldRelease().getHold()),
                            e.getHoldRelease().getWho(),
                            e.getHoldRelease().getReason());
            case ALERT_TOLD -> {
                var c = e.getAlertTold();
                yield new Command.AlertTold(
                        Codec.uuid(c.getAlert()),
                        c.getMessages(),
                        Codec.epoch(c.getEpoch()),
                        c.getBegunList(),
                        c.getEndedList());
            }
            case GC_BEGIN ->
                    new Command.GcBegin(
                            Codec.uuid(e.getGcBegin().getRun()),
                            Codec.endpoint(e.getGcBegin().getStorage()),
                            Site.ofWord(e.getGcBegin().getSite()),
                            GcRun.Work.ofWord(e.getGcBegin().getWork()),
                            e.getGcBegin().getNode());
            case GC_END ->
                    new Command.GcEnd(
                            Codec.uuid(e.getGcEnd().getRun()),
                            e.getGcEnd().getOutcome(),
                            e.getGcEnd().getReasonsList(),
                            e.getGcEnd().getFrames(),
                            e.getGcEnd().getBytes());
            case ABANDON_SITE ->
                    new Command.AbandonSite(
                            Site.ofWord(e.getAbandonSite().getSite()),
                            e.getAbandonSite().getWho(),
                            e.getAbandonSite().getReason());
            case SET_AUTO_FAILOVER ->
                    new Command.SetAutoFailover(
                            e.getSetAutoFailover().getOn(),
                            Codec.requires(e.getSetAutoFailover().getRequires()),
                            e.getSetAutoFailover().getWho(),
                            e.getSetAutoFailover().getReason());
            case SET_ACK_POLICY ->
                    new Command.SetAckPolicy(
                            AckPolicy.ofWord(e.getSetAckPolicy().getPolicy()),
                            e.getSetAckPolicy().getWho(),
                            e.getSetAckPolicy().getReason());
            case COMMAND_NOT_SET ->
                    throw new UnknownVersionException(
                            "a log entry", "1 with a command added later", "1");
        };
    }
}
