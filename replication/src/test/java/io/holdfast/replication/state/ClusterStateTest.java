package io.holdfast.replication.state;

import static io.holdfast.replication.state.Samples.FIRST;
import static io.holdfast.replication.state.Samples.LINEAGE;
import static io.holdfast.replication.state.Samples.SECOND;
import static io.holdfast.replication.state.Samples.client;
import static io.holdfast.replication.state.Samples.completed;
import static io.holdfast.replication.state.Samples.id;
import static io.holdfast.replication.state.Samples.mbr;
import static io.holdfast.replication.state.Samples.opened;
import static io.holdfast.replication.state.Samples.recovered;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ClusterStateTest {
    private ClusterState state = ClusterState.empty();
    private long index;
    private Epoch epoch = FIRST;

    @BeforeEach
    void begin() {
        done(StateCommand.EpochChange.first(FIRST, LINEAGE, "init"));
        done(new StateCommand.PutMbr(mbr()));
    }

    private CommandReply apply(StateCommand command) {
        return apply(UUID.randomUUID(), epoch, command).reply();
    }

    private LogEntryResult apply(UUID operation, Epoch proposer, StateCommand command) {
        index++;
        LogEntryResult applied = state.apply(new CommandEntry(operation, proposer, 1_000 * index, command), index);
        state = applied.state();
        return applied;
    }

    private long done(StateCommand command) {
        CommandReply reply = apply(command);
        assertThat(reply).isInstanceOf(CommandReply.Done.class);
        return ((CommandReply.Done) reply).version();
    }

    private void refused(StateCommand command, CommandReply.Code code) {
        ClusterState before = state;
        CommandReply reply = apply(command);
        assertThat(reply).isInstanceOf(CommandReply.Refused.class);
        CommandReply.Refused refused = (CommandReply.Refused) reply;
        assertThat(refused.code()).as(refused.message()).isEqualTo(code);
        assertThat(refused.message()).isNotBlank();
        assertThat(refused.next()).isNotBlank();
        assertThat(state.resources()).isEqualTo(before.resources());
        assertThat(state.jobs()).isEqualTo(before.jobs());
    }

    @Test
    void mbrTakesTheStatesEpochAndLineage() {
        assertThat(state.mbr()).contains(mbr());
        done(new StateCommand.PutMbr(mbr().with(new Epoch(9, Site.DR), id(77))));
        assertThat(state.mbr().orElseThrow().epoch()).isEqualTo(FIRST);
        assertThat(state.mbr().orElseThrow().lineage()).isEqualTo(LINEAGE);
    }

    @Test
    void resourcesOfATypeAreThatTypesByName() {
        for (int i : new int[] {3, 1, 2}) {
            done(new StateCommand.PutResource(client(10 + i, "crit-" + i), StateCommand.MUST_NOT_EXIST));
        }
        assertThat(state.resources(Resource.Type.CLIENT))
                .extracting(r -> r.resource().name())
                .containsExactly("crit-1", "crit-2", "crit-3");
        done(new StateCommand.PutResource(client(11, "zero"), StateCommand.ANY_VERSION));
        done(new StateCommand.DeleteResource(id(12), StateCommand.ANY_VERSION));
        for (ClusterState same : new ClusterState[] {state, ClusterState.parse(state.toBytes())}) {
            assertThat(same.resources(Resource.Type.CLIENT))
                    .extracting(r -> r.resource().name())
                    .containsExactly("crit-3", "zero");
            assertThat(same.resources(Resource.Type.GROUP)).isEmpty();
        }
    }

    /** The resolver's table must never be older than the addresses, nor be made for every write. */
    @Test
    void theAddressesAreThoseOfTheState() {
        done(new StateCommand.PutResource(row(10), StateCommand.MUST_NOT_EXIST));
        var one = state.addresses();
        assertThat(one.rows()).hasSize(1);
        done(new StateCommand.AuditNote("ada", "looked", ""));
        assertThat(state.addresses()).isSameAs(one);
        ClusterState before = state;
        done(new StateCommand.PutResource(row(11), StateCommand.MUST_NOT_EXIST));
        assertThat(state.addresses().rows()).hasSize(2);
        assertThat(before.addresses()).isSameAs(one);
        done(new StateCommand.DeleteResource(id(10), StateCommand.ANY_VERSION));
        assertThat(state.addresses().rows())
                .extracting(r -> r.local().toString())
                .containsExactly("10.10.11.11:7000");
        assertThat(ClusterState.parse(state.toBytes()).addresses().rows()).hasSize(1);
    }

    /** Those of a stolen client, for which the other site has no room. */
    @Test
    @Tag("slow")
    void piecesThatStayUnprotectedHoldNoLaterJob() {
        done(new StateCommand.DeedsNoted("l1", List.of(), false));
        for (int job = 100; job < ClusterState.MAX_JOBS + 1_000; job++) {
            done(opened(job));
            done(job < 200 ? completed(job) : failed(job));
        }
        assertThat(state.hasOneSite()).isFalse();
        assertThat(state.unprotectedPieces().size()).isGreaterThanOrEqualTo(100);
        assertThat(state.jobs().size()).isLessThan(ClusterState.MAX_JOBS + 101);
        assertThat(state.isJobDropped(id(200)))
                .as("or its piece is not shown protected")
                .isTrue();
        assertThat(state.isJobDropped(id(2_000))).isFalse();
        assertThat(state.jobHistoryStart())
                .as("looked for once: a list asks for each of its rows")
                .isSameAs(state.jobHistoryStart());
    }

    /** Such a node applies the same entries, and must come to the same state. */
    @Test
    @Tag("slow")
    void whileANodeMayRunTheFirstRelease_jobsAreForgottenAsThere() {
        for (int job = 100; job < ClusterState.MAX_JOBS + 200; job++) {
            done(opened(job));
            done(job < 200 ? completed(job) : failed(job));
        }
        assertThat(state.jobs().size()).isGreaterThanOrEqualTo(ClusterState.MAX_JOBS + 100);
        assertThat(state.job(id(200))).isPresent();
    }

    /** Whoever asks how old a client's newest good backup is must not depend on how many others ran since. */
    @Test
    void whenAClientWasBackedUpOutlivesItsJob() {
        UUID client = opened(20).client();
        assertThat(state.lastGoodBackupMicros(client)).isEmpty();
        done(opened(20));
        long began = state.job(id(20)).orElseThrow().openedMicros();
        assertThat(state.lastGoodBackupMicros(client)).as("still open").isEmpty();
        done(completed(20));
        assertThat(state.lastGoodBackupMicros(client)).contains(began);
        done(new StateCommand.ProtectedMark(id(20)));
        for (int i = 0; i < ClusterState.MAX_JOBS; i++) {
            done(opened(1_000 + i));
            done(failed(1_000 + i));
        }
        assertThat(state.job(id(20))).as("forgotten").isEmpty();
        assertThat(state.isJobDropped(id(20))).isTrue();
        assertThat(state.isJobDropped(id(1_000 + ClusterState.MAX_JOBS))).isFalse();
        assertThat(state.isJobDropped(id(1_000 + ClusterState.MAX_JOBS / 2))).isFalse();
        assertThat(state.lastGoodBackupMicros(client)).contains(began);
        ClusterState read = ClusterState.parse(state.toBytes());
        assertThat(read.lastGoodBackupMicros(client)).contains(began);
        assertThat(read).isEqualTo(state);
        done(opened(30));
        assertThat(state.openJobs()).extracting(JobRecord::id).containsExactly(id(30));
        assertThat(ClusterState.parse(state.toBytes()).openJobs()).isEqualTo(state.openJobs());
        done(completed(30));
        assertThat(state.openJobs()).isEmpty();
        assertThat(state.unprotectedPieces()).extracting(JobRecord::id).containsExactly(id(30));
        assertThat(state.lastGoodBackupMicros(client).orElseThrow()).isGreaterThan(began);
        assertThat(ClusterState.parse(state.toBytes()).lastGoodBackupMicros(client))
                .isEqualTo(state.lastGoodBackupMicros(client));
    }

    private static StateCommand.JobEnded failed(long job) {
        return new StateCommand.JobEnded(
                id(job),
                JobState.FAILED,
                Optional.empty(),
                Optional.empty(),
                JobTotals.NONE,
                "no agent",
                Optional.empty());
    }

    private static Resource row(int i) {
        return new ReplicationResource(Endpoint.of("10.10.11." + i, 7000), Endpoint.of("10.50.4." + i, 7000))
                .toResource(id(i));
    }

    @Test
    void resourceIsWrittenWithItsVersion() {
        assertThat(done(new StateCommand.PutResource(client(10, "crit"), StateCommand.MUST_NOT_EXIST)))
                .isEqualTo(1);
        refused(
                new StateCommand.PutResource(client(10, "crit"), StateCommand.MUST_NOT_EXIST),
                CommandReply.Code.VERSION_MISMATCH);
        refused(new StateCommand.PutResource(client(10, "crit"), 7), CommandReply.Code.VERSION_MISMATCH);
        assertThat(done(new StateCommand.PutResource(client(10, "renamed"), 1))).isEqualTo(2);
        assertThat(done(new StateCommand.PutResource(client(10, "again"), StateCommand.ANY_VERSION)))
                .isEqualTo(3);
        assertThat(state.resource(Resource.Type.CLIENT, "renamed")).isEmpty();
        assertThat(state.resource(Resource.Type.CLIENT, "again").orElseThrow().version())
                .isEqualTo(3);
    }

    @Test
    void nameIsUniqueWithinItsType() {
        done(new StateCommand.PutResource(client(10, "crit"), StateCommand.MUST_NOT_EXIST));
        refused(
                new StateCommand.PutResource(client(11, "crit"), StateCommand.MUST_NOT_EXIST),
                CommandReply.Code.NAME_TAKEN);
        Resource group =
                new Resource(id(12), "", "", "crit", Resource.Type.GROUP, Map.of(), Optional.empty(), Map.of());
        done(new StateCommand.PutResource(group, StateCommand.MUST_NOT_EXIST));
        refused(
                new StateCommand.PutResource(
                        new Resource(id(12), "", "", "g", Resource.Type.DEVICE, Map.of(), Optional.empty(), Map.of()),
                        StateCommand.ANY_VERSION),
                CommandReply.Code.CONFLICT);
        refused(new StateCommand.DeleteResource(id(10), 9), CommandReply.Code.VERSION_MISMATCH);
        done(new StateCommand.DeleteResource(id(10), 1));
        refused(new StateCommand.DeleteResource(id(10), 1), CommandReply.Code.NOT_FOUND);
        done(new StateCommand.PutResource(client(11, "crit"), StateCommand.MUST_NOT_EXIST));
    }

    @Test
    void repeatedOperationGetsItsFirstReply() {
        UUID operation = id(500);
        StateCommand put = new StateCommand.PutResource(client(10, "crit"), StateCommand.MUST_NOT_EXIST);
        LogEntryResult first = apply(operation, epoch, put);
        done(new StateCommand.PutResource(client(10, "crit"), 1));
        LogEntryResult second = apply(operation, epoch, put);
        assertThat(second.reply()).isEqualTo(first.reply());
        assertThat(second.firstIndex()).isEqualTo(first.firstIndex()).isLessThan(index);
        assertThat(state.resource(id(10)).orElseThrow().version()).isEqualTo(2);
        LogEntryResult stale = apply(id(501), new Epoch(1, Site.LOCAL), new StateCommand.DeleteResource(id(404), -1));
        assertThat(apply(id(501), epoch, put).reply()).isEqualTo(stale.reply());
    }

    @Test
    void operationIsForgottenAfterADistance() {
        apply(id(500), epoch, new StateCommand.PutResource(client(10, "crit"), StateCommand.MUST_NOT_EXIST));
        index += ClusterState.REPLY_CACHE_ENTRIES;
        done(new StateCommand.AuditNote("a", "b", ""));
        assertThat(state.sections().journal.repliesByOperation.get(id(500))).isEmpty();
        assertThat(state.sections().journal.repliesByOperation.size())
                .isEqualTo(state.sections().journal.operationOrder.size())
                .isEqualTo(1);
    }

    @Test
    void proposerOfAnotherEpochIsRefused() {
        epoch = SECOND;
        refused(new StateCommand.AuditNote("a", "b", ""), CommandReply.Code.FUTURE_EPOCH);
        epoch = FIRST;
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
        done(switchover(SECOND, id(3)));
        refused(new StateCommand.AuditNote("a", "b", ""), CommandReply.Code.STALE_EPOCH);
        refused(StateCommand.EpochChange.first(new Epoch(5, Site.DR), id(9), "x"), CommandReply.Code.STALE_EPOCH);
        epoch = SECOND;
        refused(StateCommand.EpochChange.first(SECOND, id(9), "x"), CommandReply.Code.STALE_EPOCH);
        done(new StateCommand.AuditNote("a", "b", ""));
        assertThat(state.mbr().orElseThrow().epoch()).isEqualTo(SECOND);
        assertThat(state.mbr().orElseThrow().lineage()).isEqualTo(id(3));
        assertThat(state.epochs()).hasSize(2);
    }

    @Test
    void jobGoesFromOpenToProtected() {
        refused(new StateCommand.ProtectedMark(id(20)), CommandReply.Code.NOT_FOUND);
        done(opened(20));
        refused(opened(20), CommandReply.Code.CONFLICT);
        assertThat(state.openJobs()).hasSize(1);
        refused(new StateCommand.ProtectedMark(id(20)), CommandReply.Code.CONFLICT);
        done(completed(20));
        done(completed(20));
        assertThat(state.unprotectedPieces()).hasSize(1);
        refused(
                new StateCommand.JobEnded(
                        id(20),
                        JobState.FAILED,
                        Optional.empty(),
                        Optional.empty(),
                        JobTotals.NONE,
                        "x",
                        Optional.empty()),
                CommandReply.Code.CONFLICT);
        done(new StateCommand.ProtectedMark(id(20)));
        done(new StateCommand.ProtectedMark(id(20)));
        JobRecord job = state.job(id(20)).orElseThrow();
        assertThat(job.isProtected()).isTrue();
        assertThat(job.epoch()).isEqualTo(FIRST);
        assertThat(job.endedMicros()).isLessThan(job.protectedMicros());
        assertThat(state.jobsAtRisk()).isEmpty();
    }

    @Test
    void drainingOpensNoJob() {
        done(opened(20));
        refused(new StateCommand.SwitchPrepare(Site.LOCAL, "x", "alice", 0), CommandReply.Code.CONFLICT);
        done(new StateCommand.SwitchPrepare(Site.DR, "maintenance", "alice", 0));
        refused(opened(21), CommandReply.Code.DRAINING);
        done(completed(20));
        done(new StateCommand.SwitchAbort("timeout"));
        assertThat(state.pendingSwitchover()).isEmpty();
        done(opened(21));
        assertThat(state.audit()).extracting(AuditRecord::what).anyMatch(w -> w.contains("aborted"));
    }

    @Test
    void aCheckpointedBackupIsGoneOnWithOnce() {
        done(opened(20));
        refused(Samples.continuing(30, 20), CommandReply.Code.CONFLICT);
        done(new StateCommand.SwitchPrepare(Site.DR, "maintenance", "alice", 1_000));
        assertThat(state.pendingSwitchover().orElseThrow().limitMillis()).isEqualTo(1_000);
        done(Samples.checkpointed(20));
        assertThat(state.openJobs()).isEmpty();
        assertThat(state.jobsAtRisk()).as("it made nothing that could be lost").isEmpty();
        refused(Samples.continuing(30, 20), CommandReply.Code.DRAINING);
        done(new StateCommand.SwitchAbort("timeout"));
        assertThat(state.job(id(20)).orElseThrow().awaitsSuccessor()).isTrue();
        refused(Samples.continuing(30, 19), CommandReply.Code.NOT_FOUND);
        done(Samples.continuing(30, 20));
        refused(Samples.continuing(31, 20), CommandReply.Code.CONFLICT);
        assertThat(state.job(id(31))).isEmpty();
        JobRecord before = state.job(id(20)).orElseThrow();
        assertThat(before.awaitsSuccessor()).isFalse();
        assertThat(before.continuedBy()).contains(id(30));
        assertThat(state.job(id(30)).orElseThrow().continues()).contains(id(20));
        done(completed(30));
        assertThat(state.job(id(30)).orElseThrow().continues()).contains(id(20));
        assertThat(ClusterState.parse(state.toBytes())).isEqualTo(state);
    }

    /** What became of it must be known until somebody goes on with it. */
    @Test
    void aPlannedMoveTakesCheckpointsAlong() {
        done(opened(20));
        done(new StateCommand.SwitchPrepare(Site.DR, "maintenance", "alice", 0));
        done(Samples.checkpointed(20));
        done(switchover(SECOND, id(3)));
        plant(state, SECOND, id(3));
        epoch = SECOND;
        done(Samples.continuing(30, 20));
        assertThat(state.job(id(30)).orElseThrow().epoch()).isEqualTo(SECOND);
        assertThat(state.lossLedger()).isEmpty();
    }

    @Test
    void forcedForkFillsTheLossLedgerAndCancelsOpenJobs() {
        done(opened(20));
        done(completed(20));
        done(new StateCommand.ProtectedMark(id(20)));
        done(opened(21));
        done(completed(21));
        done(opened(22));
        ClusterState old = state;
        plant(old, new Epoch(2, Site.DR), id(3));

        assertThat(state.epoch()).isEqualTo(SECOND);
        assertThat(state.lossLedger())
                .containsExactly(
                        new PossiblyLostJob(id(21), JobState.COMPLETE_WITH_WARNINGS),
                        new PossiblyLostJob(id(22), JobState.OPEN));
        assertThat(state.job(id(22)).orElseThrow().state()).isEqualTo(JobState.CANCELLED);
        assertThat(state.replicationStatus().mode()).isEqualTo(ReplicationStatus.Mode.ASYNC);
        assertThat(state.mbr().orElseThrow().activeSite()).isEqualTo(Site.DR);

        // the lost site returns: 22 was completed there, 23 was never heard of
        epoch = SECOND;
        assertThat(done(new StateCommand.PieceRecovered(recovered(22), LINEAGE)))
                .isEqualTo(1);
        assertThat(done(new StateCommand.PieceRecovered(recovered(23), LINEAGE)))
                .isEqualTo(1);
        assertThat(done(new StateCommand.PieceRecovered(recovered(23), LINEAGE)))
                .isZero();
        assertThat(state.job(id(22)).orElseThrow().recovered()).isTrue();
        assertThat(state.job(id(22)).orElseThrow().isUnprotectedPiece()).isTrue();
        JobRecord other = recovered(21);
        refused(
                new StateCommand.PieceRecovered(
                        new JobRecord(
                                other.job(),
                                other.kind(),
                                other.client(),
                                other.level(),
                                other.epoch(),
                                1,
                                other.state(),
                                2,
                                other.row(),
                                Optional.of(Samples.chunk(99)),
                                other.totals(),
                                "",
                                EndReason.OTHER,
                                other.stored(),
                                0,
                                false,
                                0,
                                Optional.empty(),
                                Optional.empty()),
                        LINEAGE),
                CommandReply.Code.CONFLICT);
    }

    @Test
    void theEndOfARestoreEntersTheAuditLogWithoutItsMessage() {
        done(new StateCommand.DeedsNoted("l1", List.of(), false));
        StateCommand.JobOpened like = Samples.opened(30);
        done(new StateCommand.JobOpened(like.job(), "restore", like.client(), ""));
        done(new StateCommand.JobEnded(
                like.job().id(),
                JobState.FAILED,
                Optional.empty(),
                Optional.empty(),
                Samples.completed(30).totals(),
                "payroll.xlsx",
                Optional.empty()));
        assertThat(state.auditChain().lines(0).getLast())
                .contains("end restore", "\"failed\"", like.job().id().toString())
                .doesNotContain("payroll");
    }

    /** Seeds a new lineage with a state, in pieces, as RaftHost does. */
    private void plant(ClusterState old, Epoch newEpoch, UUID lineage) {
        state = ClusterState.empty();
        epoch = newEpoch;
        index = 0;
        ByteString bytes = old.toBytes();
        refused(new StateCommand.AuditNote("a", "b", ""), CommandReply.Code.NOT_SEEDED);
        done(new StateCommand.SeedBegin(id(5), bytes.size(), old.hash()));
        int cut = bytes.size() / 2;
        refused(new StateCommand.SeedChunk(id(6), 0, bytes), CommandReply.Code.CONFLICT);
        refused(new StateCommand.SeedChunk(id(5), 1, bytes), CommandReply.Code.CORRUPT);
        done(new StateCommand.SeedChunk(id(5), 0, bytes.substring(0, cut)));
        done(new StateCommand.SeedChunk(id(5), 0, bytes.substring(0, cut)));
        state = ClusterState.parse(state.toBytes());
        assertThat(state.isSeeded()).isFalse();
        done(new StateCommand.SeedChunk(id(5), 1, bytes.substring(cut)));
        CommandEntry end = new CommandEntry(
                id(99),
                newEpoch,
                1_000 * index,
                new StateCommand.SeedEnd(
                        id(5),
                        new StateCommand.EpochChange(
                                newEpoch,
                                lineage,
                                Optional.of(LINEAGE),
                                3,
                                99,
                                old.hash(),
                                EpochChangeKind.FORCED,
                                "failover",
                                "alice")));
        ClusterState received = state;
        LogEntryResult applied = received.apply(end, ++index);
        assertThat(applied.reply()).isInstanceOf(CommandReply.Done.class);
        state = applied.state();
        assertThat(received.apply(end, index, Optional.of(old)).state())
                .as("who knows the state need not read it")
                .isEqualTo(state);
        assertThat(received.apply(end, index, Optional.of(received)).state())
                .as("what has another hash is not taken")
                .isEqualTo(state);
    }

    @Test
    void damagedSeedIsRefusedAndMayBeginAgain() {
        ClusterState old = state;
        ByteString bytes = old.toBytes();
        state = ClusterState.empty();
        epoch = SECOND;
        done(new StateCommand.SeedBegin(id(5), bytes.size(), old.hash()));
        byte[] flipped = bytes.toByteArray();
        flipped[flipped.length / 2] ^= 1;
        done(new StateCommand.SeedChunk(id(5), 0, ByteString.copyFrom(flipped)));
        StateCommand end = new StateCommand.SeedEnd(id(5), StateCommand.EpochChange.first(SECOND, id(3), "alice"));
        refused(end, CommandReply.Code.CORRUPT);
        refused(end, CommandReply.Code.CONFLICT);
        done(new StateCommand.SeedBegin(id(6), bytes.size(), old.hash()));
        done(new StateCommand.SeedChunk(id(6), 0, bytes));
        done(new StateCommand.SeedEnd(id(6), StateCommand.EpochChange.first(SECOND, id(3), "alice")));
        refused(new StateCommand.SeedBegin(id(7), 1, old.hash()), CommandReply.Code.CONFLICT);
        assertThat(state.mbr()).isPresent();
    }

    @Test
    void seedOfALowerEpochIsRefused() {
        ClusterState old = state;
        state = ClusterState.empty();
        epoch = FIRST;
        done(new StateCommand.SeedBegin(id(5), old.toBytes().size(), old.hash()));
        done(new StateCommand.SeedChunk(id(5), 0, old.toBytes()));
        refused(
                new StateCommand.SeedEnd(id(5), StateCommand.EpochChange.first(FIRST, id(3), "alice")),
                CommandReply.Code.STALE_EPOCH);
        assertThat(state.isSeeded()).isFalse();
    }

    @Test
    void plannedMoveCompletesTheEpochThatTheDrainedLineageBegan() {
        done(opened(20));
        done(completed(20));
        done(new StateCommand.ProtectedMark(id(20)));
        done(new StateCommand.SwitchPrepare(Site.DR, "maintenance", "alice", 0));
        done(switchover(SECOND, id(3)));
        assertThat(state.pendingSwitchover()).isEmpty();
        plant(state, SECOND, id(3));
        assertThat(state.epochs()).hasSize(2);
        assertThat(state.epochs().getLast().change().forkIndex()).isEqualTo(99);
        assertThat(state.lossLedger()).isEmpty();
    }

    /** Who drained has lost the lead for a while; the one between gave that up, and took backups. */
    @Test
    void aPlannedMoveIsRefusedWhenItsDrainDoesNotStandAnyMore() {
        refused(switchover(SECOND, id(3)), CommandReply.Code.CONFLICT);
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
        done(new StateCommand.SwitchAbort("its leader is gone"));
        refused(switchover(SECOND, id(3)), CommandReply.Code.CONFLICT);
        done(opened(20));
        done(new StateCommand.SwitchPrepare(Site.DR, "once more", "o", 0));
        refused(switchover(SECOND, id(3)), CommandReply.Code.CONFLICT);
        done(completed(20));
        refused(switchover(SECOND, id(3)), CommandReply.Code.CONFLICT);
        assertThat(state.epoch()).isEqualTo(FIRST);
        done(new StateCommand.ProtectedMark(id(20)));
        done(switchover(SECOND, id(3)));
        assertThat(state.epoch()).isEqualTo(SECOND);
    }

    /** Whoever hands over has died; the record takes one of the two sites, and only one. */
    @Test
    void aPlannedMoveIsTakenBackUnlessTheOtherSiteHasIt() {
        Epoch home = SECOND.successor(Site.LOCAL);
        done(opened(20));
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
        ClusterState drained = state;
        done(switchover(home, id(4)));
        assertThat(state.epoch()).isEqualTo(home);
        assertThat(state.pendingSwitchover()).isEmpty();
        assertThat(state.job(id(20)).orElseThrow().state()).isEqualTo(JobState.CANCELLED);
        assertThat(state.lossLedger()).isEmpty();
        refused(switchover(SECOND, id(3)), CommandReply.Code.STALE_EPOCH);

        state = drained;
        done(completed(20));
        done(new StateCommand.ProtectedMark(id(20)));
        done(switchover(SECOND, id(3)));
        CommandReply late =
                apply(UUID.randomUUID(), FIRST, switchover(home, id(4))).reply();
        assertThat(late)
                .isInstanceOfSatisfying(
                        CommandReply.Refused.class, r -> assertThat(r.code()).isEqualTo(CommandReply.Code.STALE_EPOCH));
        assertThat(state.epoch()).isEqualTo(SECOND);
    }

    /** It would be a piece that the other site lacks; whoever has it offers it again. */
    @Test
    void drainingRecoversNoPiece() {
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
        refused(new StateCommand.PieceRecovered(recovered(23), LINEAGE), CommandReply.Code.DRAINING);
        done(new StateCommand.SwitchAbort("r"));
        done(new StateCommand.PieceRecovered(recovered(23), LINEAGE));
    }

    private static StateCommand.EpochChange switchover(Epoch to, UUID lineage) {
        return new StateCommand.EpochChange(
                to,
                lineage,
                Optional.of(LINEAGE),
                0,
                0,
                ByteString.EMPTY,
                EpochChangeKind.PLANNED,
                "switchover",
                "alice");
    }

    @Test
    void whatAnAutomaticFailoverRequiresStandsUntilItIsSaidAnew() {
        assertThat(state.autoFailoverRequires()).isEqualTo(FailoverProfile.Requires.METADATA);
        Optional<FailoverProfile.Requires> backups = Optional.of(FailoverProfile.Requires.PROTECTED_BACKUPS);
        StateCommand.SetAutoFailover strict = new StateCommand.SetAutoFailover(true, backups, "a", "audit");
        assertThat(CommandEntry.parse(new CommandEntry(id(9), FIRST, 0, strict).toBytes())
                        .command())
                .isEqualTo(strict);
        done(strict);
        done(new StateCommand.SetAutoFailover(false, Optional.empty(), "a", "maintenance"));
        state = ClusterState.parse(state.toBytes());
        assertThat(state.autoFailover()).isFalse();
        assertThat(state.autoFailoverRequires()).isEqualTo(FailoverProfile.Requires.PROTECTED_BACKUPS);
        assertThat(state.audit())
                .extracting(AuditRecord::what)
                .contains("automatic failover on, requires protected-backups: audit");
        done(new StateCommand.SetAutoFailover(true, Optional.of(FailoverProfile.Requires.METADATA), "a", "over"));
        assertThat(state.autoFailoverRequires()).isEqualTo(FailoverProfile.Requires.METADATA);
    }

    @Test
    void auditIsBounded() {
        for (int i = 0; i < ClusterState.MAX_AUDIT_RECORDS + 10; i++) {
            done(new StateCommand.AuditNote("a", "n" + i, ""));
        }
        assertThat(state.audit()).hasSize(ClusterState.MAX_AUDIT_RECORDS);
        assertThat(state.audit().getLast().what()).isEqualTo("n" + (ClusterState.MAX_AUDIT_RECORDS + 9));
        ClusterState again = ClusterState.parse(state.toBytes());
        assertThat(again).isEqualTo(state);
        state = again;
        done(new StateCommand.AuditNote("a", "more", ""));
        assertThat(state.audit()).hasSize(ClusterState.MAX_AUDIT_RECORDS);
        assertThat(state.sections().journal.auditDropped).isEqualTo(12);
    }

    // ---------------------------------------------------------------- the return of a site

    @Test
    void eachForkKnowsTheResourcesBeforeIt() {
        done(new StateCommand.PutResource(client(10, "first"), StateCommand.MUST_NOT_EXIST));
        done(new StateCommand.PutResource(client(11, "stays"), StateCommand.MUST_NOT_EXIST));
        plant(state, SECOND, id(3));
        assertThat(state.resourcesBefore(SECOND).keySet()).containsExactly(id(10), id(11));
        done(new StateCommand.PutResource(client(10, "second"), StateCommand.ANY_VERSION));
        done(new StateCommand.PutResource(client(12, "new"), StateCommand.MUST_NOT_EXIST));
        done(new StateCommand.DeleteResource(id(12), StateCommand.ANY_VERSION));
        Epoch third = new Epoch(3, Site.LOCAL);
        plant(state, third, id(4));
        done(new StateCommand.DeleteResource(id(10), StateCommand.ANY_VERSION));
        done(new StateCommand.PutResource(client(12, "again"), StateCommand.MUST_NOT_EXIST));
        state = ClusterState.parse(state.toBytes());
        assertThat(state.resourcesBefore(SECOND))
                .isEqualTo(Map.of(id(10), client(10, "first"), id(11), client(11, "stays")));
        assertThat(state.resourcesBefore(third))
                .isEqualTo(Map.of(id(10), client(10, "second"), id(11), client(11, "stays")));
        assertThat(state.isFork(FIRST)).isFalse();
    }

    private static DivergenceReport report(String member, long lastIndex, int resources) {
        return new DivergenceReport(
                LINEAGE,
                FIRST,
                7,
                new java.util.TreeSet<>(java.util.Set.of(member)),
                1,
                lastIndex,
                Samples.report().resources().subList(0, resources),
                java.util.List.of(),
                java.util.List.of(),
                0,
                Optional.empty());
    }

    private void handOver(UUID upload, String member, DivergenceReport report) {
        ByteString bytes = report.toBytes();
        int cut = bytes.size() / 2;
        done(new StateCommand.ReportBegin(member, upload, bytes.size(), ClusterState.sha256(bytes)));
        refused(new StateCommand.ReportChunk(upload, 1, bytes), CommandReply.Code.CORRUPT);
        done(new StateCommand.ReportChunk(upload, 0, bytes.substring(0, cut)));
        done(new StateCommand.ReportChunk(upload, 0, bytes.substring(0, cut)));
        state = ClusterState.parse(state.toBytes());
        done(new StateCommand.ReportChunk(upload, 1, bytes.substring(cut)));
        done(new StateCommand.ReportEnd(upload));
        refused(new StateCommand.ReportEnd(upload), CommandReply.Code.CONFLICT);
    }

    @Test
    void ofSeveralMembersTheLongestLogIsBelieved() {
        handOver(id(60), "l2", report("l2", 20, 1));
        handOver(id(61), "l1", report("l1", 10, 0));
        assertThat(state.divergenceReports()).hasSize(1);
        assertThat(state.divergenceReports().getFirst().members()).containsExactly("l1", "l2");
        assertThat(state.divergenceReports().getFirst().resources()).hasSize(1);
        done(new StateCommand.ReportSigned(LINEAGE, "alice", "seen"));
        assertThat(state.divergenceReports().getFirst().isOpen()).isFalse();
        handOver(id(62), "l3", report("l3", 20, 1));
        assertThat(state.divergenceReports().getFirst().isOpen())
                .as("nothing new")
                .isFalse();
        handOver(id(63), "l4", report("l4", 30, 2));
        assertThat(state.divergenceReports().getFirst().isOpen())
                .as("it knows more")
                .isTrue();
        assertThat(state.divergenceReports().getFirst().resources()).hasSize(2);
        assertThat(state.divergenceReports().getFirst().members()).hasSize(4);
    }

    @Test
    void anUnsignedReportKeepsAPlannedMoveAway() {
        handOver(id(60), "l1", report("l1", 20, 0));
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
        done(new StateCommand.SwitchAbort("r"));
        handOver(id(61), "l1", report("l1", 30, 2));
        refused(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0), CommandReply.Code.CONFLICT);
        refused(new StateCommand.ReportSigned(id(99), "alice", ""), CommandReply.Code.NOT_FOUND);
        done(new StateCommand.ReportSigned(LINEAGE, "alice", "seen"));
        done(new StateCommand.ReportSigned(LINEAGE, "bob", "too late"));
        assertThat(state.divergenceReports()
                        .getFirst()
                        .signature()
                        .orElseThrow()
                        .who())
                .isEqualTo("alice");
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
    }

    @Test
    void aDamagedReportIsRefusedAndMayBeginAgain() {
        ByteString bytes = report("l1", 20, 2).toBytes();
        done(new StateCommand.ReportBegin("l1", id(60), bytes.size(), ClusterState.sha256(bytes)));
        byte[] flipped = bytes.toByteArray();
        flipped[3] ^= 1;
        done(new StateCommand.ReportChunk(id(60), 0, ByteString.copyFrom(flipped)));
        refused(new StateCommand.ReportEnd(id(60)), CommandReply.Code.CORRUPT);
        assertThat(state.divergenceReports()).isEmpty();
        handOver(id(61), "l1", report("l1", 20, 2));
        assertThat(state.divergenceReports()).hasSize(1);
    }

    @Test
    void membersHandOverAtTheSameTime() {
        ByteString one = report("l1", 20, 2).toBytes();
        ByteString two = report("l2", 20, 2).toBytes();
        done(new StateCommand.ReportBegin("l1", id(60), one.size(), ClusterState.sha256(one)));
        done(new StateCommand.ReportBegin("l2", id(61), two.size(), ClusterState.sha256(two)));
        done(new StateCommand.ReportChunk(id(61), 0, two));
        done(new StateCommand.ReportChunk(id(60), 0, one));
        done(new StateCommand.ReportEnd(id(60)));
        done(new StateCommand.ReportEnd(id(61)));
        assertThat(state.divergenceReports().getFirst().members()).containsExactly("l1", "l2");
    }

    // ---------------------------------------------------------------- the loss of a storage

    @Test
    void aLostStorageIsServedElsewhereUntilItIsHome() {
        var storage = io.holdfast.standard.Endpoint.of("127.10.11.44", 6543);
        var lost = new StateCommand.StorageFailover(storage, Site.DR, java.util.List.of(id(20)), "a", "r");
        for (long job : new long[] {20, 21}) {
            done(opened(job));
            done(completed(job));
        }
        refused(new StateCommand.StorageFailback(storage, java.util.List.of(), "a"), CommandReply.Code.NOT_FOUND);
        done(lost);
        done(lost);
        refused(
                new StateCommand.StorageFailover(storage, Site.LOCAL, java.util.List.of(), "a", "r"),
                CommandReply.Code.CONFLICT);
        state = ClusterState.parse(state.toBytes());
        assertThat(state.failedOverStorages()).singleElement().matches(FailedOverStorage::isActive);
        // What was lost with it can never be protected, and must not hold anything up.
        assertThat(state.unprotectedPieces()).extracting(JobRecord::id).containsExactly(id(21));
        assertThat(state.lostPieces()).containsExactly(id(20));
        done(new StateCommand.StorageFailback(storage, java.util.List.of(), "a"));
        assertThat(state.failedOverStorages()).singleElement().matches(m -> !m.isActive());
        assertThat(state.lostPieces()).containsExactly(id(20));
        done(new StateCommand.StorageFailover(storage, Site.DR, java.util.List.of(id(21)), "a", "again"));
        assertThat(state.lostPieces()).containsExactlyInAnyOrder(id(20), id(21));
        done(new StateCommand.StorageFailback(storage, java.util.List.of(id(20)), "a"));
        assertThat(state.lostPieces()).containsExactly(id(21));
        assertThat(state.unprotectedPieces()).extracting(JobRecord::id).containsExactly(id(20));
    }

    // ---------------------------------------------------------------- the end of data pieces

    @Test
    void anExpiredPieceIsNeitherUnprotectedNorExpiredTwice() {
        done(opened(20));
        done(completed(20));
        assertThat(done(Samples.expire(20))).isEqualTo(1);
        assertThat(done(Samples.expire(20))).isZero();
        state = ClusterState.parse(state.toBytes());
        assertThat(state.unprotectedPieces()).isEmpty();
        assertThat(state.jobsAtRisk()).isEmpty();
        assertThat(state.job(id(20)).orElseThrow().isExpired()).isTrue();
        ExpiredPiece expiry = state.expiry(id(1020)).orElseThrow();
        assertThat(expiry.header()).isEqualTo(Samples.chunk(20));
        assertThat(expiry.timeMicros()).isPositive();
        assertThat(state.audit()).anyMatch(a -> a.what().contains("expired 1 data piece"));
        done(new StateCommand.ExpirySettled(java.util.List.of(id(1020))));
        assertThat(state.expiries()).isEmpty();
        assertThat(state.unprotectedPieces()).isEmpty();
    }

    @Test
    void whatIsHeldDoesNotExpireAndNothingBesideIt() {
        done(opened(20));
        done(completed(20));
        done(opened(21));
        done(completed(21));
        done(Samples.hold(70, 1020));
        StateCommand.Expire both = new StateCommand.Expire(
                java.util.List.of(
                        Samples.expire(21).pieces().getFirst(),
                        Samples.expire(20).pieces().getFirst()),
                "retention");
        refused(both, CommandReply.Code.CONFLICT);
        assertThat(state.expiries()).isEmpty();
        done(new StateCommand.HoldAdd(id(71), Optional.empty(), Optional.of(id(10)), "bob", "all of it"));
        done(new StateCommand.HoldRelease(id(70), "bob", "over"));
        refused(new StateCommand.HoldRelease(id(70), "bob", "over"), CommandReply.Code.NOT_FOUND);
        refused(both, CommandReply.Code.CONFLICT);
        state = ClusterState.parse(state.toBytes());
        assertThat(state.holdOn(id(1020), id(10))).isPresent();
        done(new StateCommand.HoldRelease(id(71), "bob", "over"));
        assertThat(done(both)).isEqualTo(2);
        refused(Samples.hold(72, 1020), CommandReply.Code.CONFLICT);
    }

    @Test
    void whatIsToEndCanBeTakenBackUntilItHasEnded() {
        done(opened(20));
        done(completed(20));
        done(Samples.hold(70, 1020));
        java.util.List<StateCommand.Expiring> pieces = Samples.expire(20).pieces();
        StateCommand.EndLater piece = new StateCommand.EndLater(pieces, Optional.empty(), 99, "alice", "wrong");
        refused(piece, CommandReply.Code.CONFLICT);
        StateCommand.EndLater hold =
                new StateCommand.EndLater(java.util.List.of(), Optional.of(id(70)), 99, "alice", "over");
        assertThat(done(hold)).isEqualTo(1);
        assertThat(done(hold)).isZero();
        refused(piece, CommandReply.Code.CONFLICT);
        assertThat(((CommandReply.Refused) apply(piece)).next())
                .isEqualTo("It is released, and ends at 1970-01-01T00:00:00.000099Z: try again then.");
        done(new StateCommand.HoldRelease(id(70), "alice", "over"));
        assertThat(state.pendingExpiries()).isEmpty();
        refused(hold, CommandReply.Code.NOT_FOUND);

        assertThat(done(piece)).isEqualTo(1);
        state = ClusterState.parse(state.toBytes());
        assertThat(state.pendingExpiry(id(1020)).orElseThrow().piece()).contains(pieces.getFirst());
        assertThat(state.unprotectedPieces()).hasSize(1);
        StateCommand.TakeBack back = new StateCommand.TakeBack(java.util.List.of(id(1020)), "bob", "needed after all");
        refused(new StateCommand.TakeBack(java.util.List.of(id(1020), id(9)), "bob", ""), CommandReply.Code.NOT_FOUND);
        assertThat(done(back)).isEqualTo(1);
        assertThat(state.pendingExpiries()).isEmpty();
        refused(back, CommandReply.Code.NOT_FOUND);

        done(piece);
        done(Samples.expire(20));
        assertThat(state.pendingExpiries()).isEmpty();
        refused(back, CommandReply.Code.NOT_FOUND);
        assertThat(done(piece)).as("expired").isZero();
    }

    @Test
    void whatOneSiteKeepsIsProtectedAndNotGone() {
        done(opened(20));
        done(completed(20));
        refused(Samples.expireAt(20, Site.LOCAL), CommandReply.Code.CONFLICT);
        assertThat(state.expiries()).isEmpty();
        done(new StateCommand.ProtectedMark(id(20)));
        assertThat(done(Samples.expireAt(20, Site.LOCAL))).isEqualTo(1);
        assertThat(done(Samples.expireAt(20, Site.LOCAL))).isZero();
        state = ClusterState.parse(state.toBytes());
        ExpiredPiece expiry = state.expiry(id(1020)).orElseThrow();
        assertThat(expiry.isExpiredEverywhere()).isFalse();
        assertThat(expiry.isExpiredAt(Site.LOCAL)).isTrue();
        assertThat(expiry.isExpiredAt(Site.DR)).isFalse();
        assertThat(state.soleKeepingSite(id(1020))).contains(Site.DR);
        JobRecord job = state.job(id(20)).orElseThrow();
        assertThat(job.isExpired()).isFalse();
        assertThat(job.isProtected()).isTrue();
        assertThat(state.unprotectedPieces()).isEmpty();
        assertThat(state.jobsAtRisk()).isEmpty();
        assertThat(state.audit()).anyMatch(a -> a.what().contains("1 data piece at local"));

        // The other copy can be held, and is the last one then.
        done(Samples.hold(70, 1020));
        refused(Samples.expire(20), CommandReply.Code.CONFLICT);
        assertThat(done(Samples.expireAt(20, Site.LOCAL))).as("known").isZero();
        done(new StateCommand.HoldRelease(id(70), "bob", "over"));
        assertThat(done(Samples.expireAt(20, Site.DR))).as("without proof").isZero();
        assertThat(state.soleKeepingSite(id(1020))).as("the last copy").contains(Site.DR);
        assertThat(done(Samples.expire(20))).isEqualTo(1);
        assertThat(state.expiry(id(1020)).orElseThrow().isExpiredEverywhere()).isTrue();
        assertThat(state.soleKeepingSite(id(1020))).isEmpty();
        assertThat(state.job(id(20)).orElseThrow().isExpired()).isTrue();
        refused(Samples.hold(71, 1020), CommandReply.Code.CONFLICT);
        assertThat(done(Samples.expireAt(20, Site.LOCAL))).isZero();
    }

    @Test
    void byNameAPieceThatOneSiteKeepsExpiresThereToo() {
        done(opened(20));
        done(completed(20));
        done(new StateCommand.ProtectedMark(id(20)));
        done(Samples.expireAt(20, Site.DR));
        assertThat(state.soleKeepingSite(id(1020))).contains(Site.LOCAL);
        assertThat(done(Samples.expire(20))).isEqualTo(1);
        assertThat(done(Samples.expire(20))).isZero();
        assertThat(state.expiry(id(1020)).orElseThrow().isExpiredEverywhere()).isTrue();
    }

    @Test
    void aReturnedSiteDoesNotMakeUnprotectedWhatOneSiteKeeps() {
        // The job was forgotten here; its piece was let go at one site when it was protected.
        done(Samples.expireAt(20, Site.LOCAL));
        done(new StateCommand.PieceRecovered(Samples.recovered(20), LINEAGE));
        assertThat(state.job(id(20)).orElseThrow().isProtected()).isTrue();
        assertThat(state.unprotectedPieces()).isEmpty();
    }

    @Test
    void theWitnessKeepsNothingThatCouldExpire() {
        org.assertj.core.api.Assertions.assertThatThrownBy(() -> Samples.expireAt(20, Site.WITNESS))
                .isInstanceOf(io.holdfast.standard.FormatException.class);
    }

    @Test
    void aNewLeaseEndsTheOneBefore() {
        done(Samples.gcBegin(80));
        done(Samples.gcBegin(80));
        assertThat(state.gcRuns()).singleElement().matches(r -> r.endedMicros() == 0);
        done(Samples.gcBegin(81));
        done(new StateCommand.GcEnd(id(80), "DONE", java.util.List.of(), 1, 1));
        assertThat(state.gcRuns().getFirst().outcome()).isEqualTo("UNKNOWN");
        done(new StateCommand.GcEnd(id(81), "DONE", java.util.List.of(), 1, 2));
        assertThat(state.gcRuns().getLast().bytes()).isEqualTo(2);
        for (int run = 0; run < 2 * ClusterState.MAX_GC_RUNS; run++) {
            done(Samples.gcBegin(100 + run));
        }
        assertThat(state.gcRuns()).hasSize(ClusterState.MAX_GC_RUNS);
    }

    @Test
    void aSiteIsAbandonedOnlyWhileItIsNotThere() {
        refused(new StateCommand.AbandonSite(Site.LOCAL, "a", "r"), CommandReply.Code.CONFLICT);
        refused(new StateCommand.AbandonSite(Site.WITNESS, "a", "r"), CommandReply.Code.CONFLICT);
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, 1, 1)));
        refused(new StateCommand.AbandonSite(Site.DR, "a", "r"), CommandReply.Code.CONFLICT);
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.ASYNC, 1, 1)));
        done(new StateCommand.AbandonSite(Site.DR, "a", "r"));
        state = ClusterState.parse(state.toBytes());
        assertThat(state.abandonedSite().orElseThrow().site()).isEqualTo(Site.DR);
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.CATCHUP, 1, 1)));
        assertThat(state.abandonedSite()).isEmpty();
    }

    @Test
    void aForcedEpochIsForcedUntilTheOtherSiteIsInSync() {
        plant(state, SECOND, id(9));
        assertThat(state.forcedFailoverMicros()).isPositive();
        state = ClusterState.parse(state.toBytes());
        assertThat(state.forcedFailoverMicros()).isPositive();
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.CATCHUP, 1, 1)));
        assertThat(state.forcedFailoverMicros()).isPositive();
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, 1, 1)));
        assertThat(state.forcedFailoverMicros()).isZero();
    }

    @Test
    void aPlannedMoveIsNotForced() {
        done(new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0));
        done(switchover(SECOND, id(9)));
        assertThat(state.forcedFailoverMicros()).isZero();
    }

    @Test
    void theAckPolicyIsKeptAndDoesNotBindWhereTheOtherSiteIsLostAlready() {
        assertThat(state.ackPolicy()).isEqualTo(AckPolicy.AVAILABILITY);
        done(new StateCommand.SetAckPolicy(AckPolicy.PROTECTION, "alice", "audit season"));
        assertThat(state.effectiveAckPolicy()).isEqualTo(AckPolicy.PROTECTION);
        assertThat(state.audit().getLast().what()).isEqualTo("ack policy protection: audit season");
        assertThat(ClusterState.parse(state.toBytes()).ackPolicy()).isEqualTo(AckPolicy.PROTECTION);

        done(new StateCommand.AbandonSite(Site.DR, "alice", "burnt"));
        assertThat(state.effectiveAckPolicy()).as("nobody to protect it").isEqualTo(AckPolicy.AVAILABILITY);
        assertThat(state.ackPolicy()).isEqualTo(AckPolicy.PROTECTION);
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, 1, 1)));
        assertThat(state.effectiveAckPolicy()).isEqualTo(AckPolicy.PROTECTION);

        // DR takes over in the same log, as with a witness.
        done(new StateCommand.EpochChange(
                SECOND, LINEAGE, Optional.empty(), 0, 0, ByteString.EMPTY, EpochChangeKind.AUTOMATIC, "auto", "d1"));
        epoch = SECOND;
        assertThat(state.effectiveAckPolicy()).as("local is lost").isEqualTo(AckPolicy.AVAILABILITY);
        done(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, 1, 1)));
        assertThat(state.effectiveAckPolicy()).isEqualTo(AckPolicy.PROTECTION);
    }
}
