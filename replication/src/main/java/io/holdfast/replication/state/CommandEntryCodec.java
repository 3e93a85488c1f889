package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.endpoint;
import static io.holdfast.replication.state.StateValueCodec.epochChange;
import static io.holdfast.replication.state.StateValueCodec.optionalUuid;
import static io.holdfast.replication.state.StateValueCodec.uuid;
import static io.holdfast.replication.state.StateValueCodec.uuids;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.replication.proto.cluster.v1.Entry;
import io.holdfast.standard.NotedDeed;
import io.holdfast.standard.Site;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Converts a log entry and its command to and from {@code cluster.proto}. */
final class CommandEntryCodec {
    private CommandEntryCodec() {}

    static Entry toProto(CommandEntry entry) {
        var b = Entry.newBuilder()
                .setVersion(CommandEntry.VERSION)
                .setOperation(uuid(entry.operation()))
                .setEpoch(StateValueCodec.epoch(entry.epoch()))
                .setTimeMicros(entry.timeMicros());
        switch (entry.command()) {
            case StateCommand.PutMbr c -> b.getPutMbrBuilder().setMbr(StateValueCodec.mbr(c.mbr()));
            case StateCommand.PutResource c ->
                b.getPutResourceBuilder()
                        .setResource(StateValueCodec.resource(c.resource()))
                        .setExpectedVersion(c.expectedVersion());
            case StateCommand.DeleteResource c ->
                b.getDeleteResourceBuilder().setId(uuid(c.id())).setExpectedVersion(c.expectedVersion());
            case StateCommand.JobOpened c ->
                b.getJobOpenedBuilder()
                        .setJob(StateValueCodec.job(c.job()))
                        .setKind(c.kind())
                        .setClient(uuid(c.client()))
                        .setLevel(c.level())
                        .setContinues(optionalUuid(c.continues()));
            case StateCommand.JobAmended c -> b.getJobAmendedBuilder().setJob(StateValueCodec.job(c.job()));
            case StateCommand.JobEnded c -> {
                StoredEnd stored = StoredEnd.of(c.state(), c.message(), c.reason());
                var end = b.getJobEndedBuilder()
                        .setJob(uuid(c.job()))
                        .setState(c.state().name())
                        .setTotals(StateValueCodec.totals(c.totals()))
                        .setMessage(stored.message())
                        .setReason(stored.reason());
                c.row().ifPresent(r -> end.setRow(StateValueCodec.row(r)));
                c.pieceHeader().ifPresent(h -> end.setPieceHeader(ByteString.copyFrom(h.bytes())));
                c.stored().ifPresent(s -> end.setStored(StateValueCodec.position(s)));
            }
            case StateCommand.ProtectedMark c -> b.getProtectedMarkBuilder().setJob(uuid(c.job()));
            case StateCommand.PieceRecovered c ->
                b.getPieceRecoveredBuilder()
                        .setJob(StateValueCodec.jobRecord(c.job()))
                        .setFromLineage(uuid(c.fromLineage()));
            case StateCommand.ReplStateChange c ->
                b.getReplStateChangeBuilder()
                        .setState(c.state().mode().name())
                        .setSinceMicros(c.state().sinceMicros())
                        .setLastProtectedIndex(c.state().lastProtectedIndex());
            case StateCommand.EpochChange c -> b.setEpochChange(epochChange(c));
            case StateCommand.SwitchPrepare c ->
                b.getSwitchPrepareBuilder()
                        .setTarget(c.target().word())
                        .setReason(c.reason())
                        .setOperator(c.operator())
                        .setLimitMillis(c.limitMillis());
            case StateCommand.SwitchAbort c -> b.getSwitchAbortBuilder().setReason(c.reason());
            case StateCommand.SetSuspended c ->
                b.getSetSuspendedBuilder().addAllClients(StateValueCodec.suspensions(c.clients()));
            case StateCommand.AuditNote c ->
                b.getAuditNoteBuilder().setWho(c.who()).setWhat(c.what()).setSubject(c.subject());
            case StateCommand.DeedsNoted c ->
                b.getDeedsNotedBuilder()
                        .setNode(c.node())
                        .setCarried(c.carried())
                        .addAllDeeds(c.deeds().stream().map(NotedDeed::line).toList());
            case StateCommand.SeedBegin c ->
                b.getSeedBeginBuilder()
                        .setSeed(uuid(c.seed()))
                        .setTotalBytes(c.totalBytes())
                        .setSha256(c.sha256());
            case StateCommand.SeedChunk c ->
                b.getSeedChunkBuilder()
                        .setSeed(uuid(c.seed()))
                        .setSequence(c.sequence())
                        .setData(c.data());
            case StateCommand.ReportBegin c ->
                b.getReportBeginBuilder()
                        .setMember(c.member())
                        .setReport(uuid(c.report()))
                        .setTotalBytes(c.totalBytes())
                        .setSha256(c.sha256());
            case StateCommand.ReportChunk c ->
                b.getReportChunkBuilder()
                        .setReport(uuid(c.report()))
                        .setSequence(c.sequence())
                        .setData(c.data());
            case StateCommand.ReportEnd c -> b.getReportEndBuilder().setReport(uuid(c.report()));
            case StateCommand.ReportSigned c ->
                b.getReportSignedBuilder()
                        .setLineage(uuid(c.lineage()))
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.StorageFailover c ->
                b.getStorageFailoverBuilder()
                        .setStorage(endpoint(c.storage()))
                        .setServedAt(c.servedAt().word())
                        .addAllLost(c.lost().stream().map(StateValueCodec::uuid).toList())
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.StorageFailback c ->
                b.getStorageFailbackBuilder()
                        .setStorage(endpoint(c.storage()))
                        .addAllFound(
                                c.found().stream().map(StateValueCodec::uuid).toList())
                        .setWho(c.who());
            case StateCommand.Expire c -> {
                var e = b.getExpireBuilder().setWho(c.who()).setOnlyAt(StateValueCodec.optionalSite(c.onlyAt()));
                c.pieces().forEach(one -> e.addPieces(StateValueCodec.expiring(one)));
            }
            case StateCommand.EndLater c ->
                b.getEndLaterBuilder()
                        .addAllPieces(c.pieces().stream()
                                .map(StateValueCodec::expiring)
                                .toList())
                        .setHold(optionalUuid(c.hold()))
                        .setDueMicros(c.dueMicros())
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.TakeBack c ->
                b.getTakeBackBuilder()
                        .addAllIds(c.ids().stream().map(StateValueCodec::uuid).toList())
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.ExpirySettled c ->
                b.getExpirySettledBuilder()
                        .addAllPieces(
                                c.pieces().stream().map(StateValueCodec::uuid).toList());
            case StateCommand.HoldAdd c ->
                b.getHoldAddBuilder()
                        .setHold(uuid(c.hold()))
                        .setPiece(optionalUuid(c.piece()))
                        .setClient(optionalUuid(c.client()))
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.HoldRelease c ->
                b.getHoldReleaseBuilder()
                        .setHold(uuid(c.hold()))
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.AlertTold c ->
                b.getAlertToldBuilder()
                        .setAlert(uuid(c.alert()))
                        .setMessages(c.messages())
                        .setEpoch(StateValueCodec.epoch(c.epoch()))
                        .addAllBegun(c.begun())
                        .addAllEnded(c.ended());
            case StateCommand.GcBegin c ->
                b.getGcBeginBuilder()
                        .setRun(uuid(c.run()))
                        .setStorage(endpoint(c.storage()))
                        .setSite(c.site().word())
                        .setWork(c.work().name())
                        .setNode(c.node());
            case StateCommand.GcEnd c ->
                b.getGcEndBuilder()
                        .setRun(uuid(c.run()))
                        .setOutcome(c.outcome())
                        .addAllReasons(c.reasons())
                        .setFrames(c.frames())
                        .setBytes(c.bytes());
            case StateCommand.AbandonSite c ->
                b.getAbandonSiteBuilder()
                        .setSite(c.site().word())
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.SetAutoFailover c ->
                b.getSetAutoFailoverBuilder()
                        .setOn(c.on())
                        .setWho(c.who())
                        .setReason(c.reason())
                        .setRequires(
                                c.requires().map(FailoverProfile.Requires::word).orElse(""));
            case StateCommand.SetAckPolicy c ->
                b.getSetAckPolicyBuilder()
                        .setPolicy(c.policy().word())
                        .setWho(c.who())
                        .setReason(c.reason());
            case StateCommand.SeedEnd c ->
                b.getSeedEndBuilder().setSeed(uuid(c.seed())).setEpochChange(epochChange(c.change()));
        }
        return b.build();
    }

    static CommandEntry parse(ByteString bytes) {
        try {
            var e = Entry.parseFrom(bytes);
            StateValueCodec.requireVersion("a log entry", e.getVersion(), CommandEntry.VERSION);
            return new CommandEntry(
                    uuid(e.getOperation()), StateValueCodec.epoch(e.getEpoch()), e.getTimeMicros(), readCommand(e));
        } catch (InvalidProtocolBufferException e) {
            throw StateValueCodec.damagedError("log entry", e);
        }
    }

    private static StateCommand readCommand(Entry e) {
        return switch (e.getCommandCase()) {
            case PUT_MBR ->
                new StateCommand.PutMbr(StateValueCodec.mbr(e.getPutMbr().getMbr()));
            case PUT_RESOURCE ->
                new StateCommand.PutResource(
                        StateValueCodec.resource(e.getPutResource().getResource()),
                        e.getPutResource().getExpectedVersion());
            case DELETE_RESOURCE ->
                new StateCommand.DeleteResource(
                        uuid(e.getDeleteResource().getId()),
                        e.getDeleteResource().getExpectedVersion());
            case JOB_OPENED ->
                new StateCommand.JobOpened(
                        StateValueCodec.job(e.getJobOpened().getJob()),
                        e.getJobOpened().getKind(),
                        uuid(e.getJobOpened().getClient()),
                        e.getJobOpened().getLevel(),
                        optionalUuid(e.getJobOpened().getContinues()));
            case JOB_AMENDED ->
                new StateCommand.JobAmended(
                        StateValueCodec.job(e.getJobAmended().getJob()));
            case JOB_ENDED -> {
                var c = e.getJobEnded();
                JobState state = JobState.ofWord(c.getState());
                StoredEnd stored = new StoredEnd(c.getMessage(), c.getReason());
                yield new StateCommand.JobEnded(
                        uuid(c.getJob()),
                        state,
                        c.hasRow() ? Optional.of(StateValueCodec.row(c.getRow())) : Optional.empty(),
                        StateValueCodec.chunkId(c.getPieceHeader()),
                        StateValueCodec.totals(c.getTotals()),
                        stored.readMessage(state),
                        stored.readReason(state),
                        c.hasStored() ? Optional.of(StateValueCodec.position(c.getStored())) : Optional.empty());
            }
            case PROTECTED_MARK ->
                new StateCommand.ProtectedMark(uuid(e.getProtectedMark().getJob()));
            case PIECE_RECOVERED ->
                new StateCommand.PieceRecovered(
                        StateValueCodec.jobRecord(e.getPieceRecovered().getJob()),
                        uuid(e.getPieceRecovered().getFromLineage()));
            case REPL_STATE_CHANGE ->
                new StateCommand.ReplStateChange(new ReplicationStatus(
                        ReplicationStatus.Mode.ofWord(e.getReplStateChange().getState()),
                        e.getReplStateChange().getSinceMicros(),
                        e.getReplStateChange().getLastProtectedIndex()));
            case EPOCH_CHANGE -> epochChange(e.getEpochChange());
            case SWITCH_PREPARE ->
                new StateCommand.SwitchPrepare(
                        Site.ofWord(e.getSwitchPrepare().getTarget()),
                        e.getSwitchPrepare().getReason(),
                        e.getSwitchPrepare().getOperator(),
                        e.getSwitchPrepare().getLimitMillis());
            case SWITCH_ABORT -> new StateCommand.SwitchAbort(e.getSwitchAbort().getReason());
            case SET_SUSPENDED -> {
                Map<UUID, String> clients = new TreeMap<>();
                e.getSetSuspended().getClientsList().forEach(s -> clients.put(uuid(s.getClient()), s.getReason()));
                yield new StateCommand.SetSuspended(clients);
            }
            case AUDIT_NOTE ->
                new StateCommand.AuditNote(
                        e.getAuditNote().getWho(),
                        e.getAuditNote().getWhat(),
                        e.getAuditNote().getSubject());
            case DEEDS_NOTED ->
                new StateCommand.DeedsNoted(
                        e.getDeedsNoted().getNode(),
                        e.getDeedsNoted().getDeedsList().stream()
                                .map(NotedDeed::parse)
                                .toList(),
                        e.getDeedsNoted().getCarried());
            case SEED_BEGIN ->
                new StateCommand.SeedBegin(
                        uuid(e.getSeedBegin().getSeed()),
                        e.getSeedBegin().getTotalBytes(),
                        e.getSeedBegin().getSha256());
            case SEED_CHUNK ->
                new StateCommand.SeedChunk(
                        uuid(e.getSeedChunk().getSeed()),
                        e.getSeedChunk().getSequence(),
                        e.getSeedChunk().getData());
            case SEED_END ->
                new StateCommand.SeedEnd(
                        uuid(e.getSeedEnd().getSeed()),
                        epochChange(e.getSeedEnd().getEpochChange()));
            case REPORT_BEGIN ->
                new StateCommand.ReportBegin(
                        e.getReportBegin().getMember(),
                        uuid(e.getReportBegin().getReport()),
                        e.getReportBegin().getTotalBytes(),
                        e.getReportBegin().getSha256());
            case REPORT_CHUNK ->
                new StateCommand.ReportChunk(
                        uuid(e.getReportChunk().getReport()),
                        e.getReportChunk().getSequence(),
                        e.getReportChunk().getData());
            case REPORT_END -> new StateCommand.ReportEnd(uuid(e.getReportEnd().getReport()));
            case REPORT_SIGNED ->
                new StateCommand.ReportSigned(
                        uuid(e.getReportSigned().getLineage()),
                        e.getReportSigned().getWho(),
                        e.getReportSigned().getReason());
            case STORAGE_FAILOVER ->
                new StateCommand.StorageFailover(
                        endpoint(e.getStorageFailover().getStorage()),
                        Site.ofWord(e.getStorageFailover().getServedAt()),
                        uuids(e.getStorageFailover().getLostList()),
                        e.getStorageFailover().getWho(),
                        e.getStorageFailover().getReason());
            case STORAGE_FAILBACK ->
                new StateCommand.StorageFailback(
                        endpoint(e.getStorageFailback().getStorage()),
                        uuids(e.getStorageFailback().getFoundList()),
                        e.getStorageFailback().getWho());
            case EXPIRE ->
                new StateCommand.Expire(
                        e.getExpire().getPiecesList().stream()
                                .map(StateValueCodec::expiring)
                                .toList(),
                        e.getExpire().getWho(),
                        StateValueCodec.optionalSite(e.getExpire().getOnlyAt()));
            case END_LATER ->
                new StateCommand.EndLater(
                        e.getEndLater().getPiecesList().stream()
                                .map(StateValueCodec::expiring)
                                .toList(),
                        optionalUuid(e.getEndLater().getHold()),
                        e.getEndLater().getDueMicros(),
                        e.getEndLater().getWho(),
                        e.getEndLater().getReason());
            case TAKE_BACK ->
                new StateCommand.TakeBack(
                        uuids(e.getTakeBack().getIdsList()),
                        e.getTakeBack().getWho(),
                        e.getTakeBack().getReason());
            case EXPIRY_SETTLED ->
                new StateCommand.ExpirySettled(uuids(e.getExpirySettled().getPiecesList()));
            case HOLD_ADD ->
                new StateCommand.HoldAdd(
                        uuid(e.getHoldAdd().getHold()),
                        optionalUuid(e.getHoldAdd().getPiece()),
                        optionalUuid(e.getHoldAdd().getClient()),
                        e.getHoldAdd().getWho(),
                        e.getHoldAdd().getReason());
            case HOLD_RELEASE ->
                new StateCommand.HoldRelease(
                        uuid(e.getHoldRelease().getHold()),
                        e.getHoldRelease().getWho(),
                        e.getHoldRelease().getReason());
            case ALERT_TOLD -> {
                var c = e.getAlertTold();
                yield new StateCommand.AlertTold(
                        uuid(c.getAlert()),
                        c.getMessages(),
                        StateValueCodec.epoch(c.getEpoch()),
                        c.getBegunList(),
                        c.getEndedList());
            }
            case GC_BEGIN ->
                new StateCommand.GcBegin(
                        uuid(e.getGcBegin().getRun()),
                        endpoint(e.getGcBegin().getStorage()),
                        Site.ofWord(e.getGcBegin().getSite()),
                        GcRun.Work.ofWord(e.getGcBegin().getWork()),
                        e.getGcBegin().getNode());
            case GC_END ->
                new StateCommand.GcEnd(
                        uuid(e.getGcEnd().getRun()),
                        e.getGcEnd().getOutcome(),
                        e.getGcEnd().getReasonsList(),
                        e.getGcEnd().getFrames(),
                        e.getGcEnd().getBytes());
            case ABANDON_SITE ->
                new StateCommand.AbandonSite(
                        Site.ofWord(e.getAbandonSite().getSite()),
                        e.getAbandonSite().getWho(),
                        e.getAbandonSite().getReason());
            case SET_AUTO_FAILOVER ->
                new StateCommand.SetAutoFailover(
                        e.getSetAutoFailover().getOn(),
                        StateValueCodec.parseRequirement(e.getSetAutoFailover().getRequires()),
                        e.getSetAutoFailover().getWho(),
                        e.getSetAutoFailover().getReason());
            case SET_ACK_POLICY ->
                new StateCommand.SetAckPolicy(
                        AckPolicy.ofWord(e.getSetAckPolicy().getPolicy()),
                        e.getSetAckPolicy().getWho(),
                        e.getSetAckPolicy().getReason());
            case COMMAND_NOT_SET ->
                throw new UnknownVersionException("a log entry", "1 with a command added later", "1");
        };
    }
}
