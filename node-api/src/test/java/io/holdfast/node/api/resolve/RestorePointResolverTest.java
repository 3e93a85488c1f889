package io.holdfast.node.api.resolve;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.PendingWal;
import io.holdfast.node.api.RestorePointApi.Reason;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Times are minutes since 1970. A dump takes one minute. */
class RestorePointResolverTest {
    private static final String SERVER = "pgbase://main";
    private static final String CRM = "mariadb://crm";
    private static final UUID JOB = new UUID(9, 9);

    private final List<StoredBackup> backups = new ArrayList<>();
    private final Map<String, DumpNotes> notes = new HashMap<>();
    private final TreeMap<Long, Site> takeovers = new TreeMap<>(Map.of(0L, Site.LOCAL));
    private final List<BackupHistory.Shipper> shippers = new ArrayList<>();
    private boolean knowsTakeovers = true;

    private final BackupHistory history = new BackupHistory() {
        @Override
        public Stream<StoredBackup> backups() {
            return backups.stream().sorted(StoredBackup.NEWEST_FIRST);
        }

        @Override
        public DumpNotes notes(StoredBackup backup, String folder) {
            return notes.getOrDefault(backup.id() + folder, DumpNotes.UNKNOWN);
        }

        @Override
        public Optional<Service> serviceAt(String source, long micros) {
            return Optional.of(takeovers.floorEntry(micros))
                    .filter(_ -> knowsTakeovers)
                    .map(entry -> new Service(entry.getValue(), entry.getKey()));
        }

        @Override
        public Shipping shipping(String server) {
            return Shipping.of(shippers, Optional.empty());
        }
    };

    private static long micros(int minute) {
        return minute * 60_000_000L;
    }

    private static Instant at(int minute) {
        return Instant.ofEpochSecond(minute * 60L);
    }

    private UUID add(String source, String type, int minute, Site machine, Map<String, String> more) {
        Map<String, String> fields = new HashMap<>(more);
        fields.put(BackupFacts.MACHINE, machine.word());
        if (machine == Site.DR) {
            fields.put(BackupFacts.STAND_IN, "true");
        }
        if (takeovers.floorEntry(micros(minute)).getValue() != machine) {
            fields.put(BackupFacts.UNCONFIRMED, source);
        }
        UUID id = new UUID(1, backups.size());
        backups.add(new StoredBackup(id, 1, new BackupFacts(source, type, micros(minute), "NORMAL", fields)));
        return id;
    }

    private UUID dump(String source, int minute, Site machine) {
        UUID id = add(source, "dump/full", minute, machine, Map.of());
        notes.put(
                id.toString(),
                new DumpNotes(Optional.of(at(minute + 1)), List.of("end-" + minute), source.equals(CRM)));
        return id;
    }

    /** WAL that builds on the base backup of one minute, and passes the ends of others. */
    private UUID wal(int base, int opened, int until, Site machine, int... passed) {
        String covers = new Coverage(at(base + 1), at(until)).text();
        UUID id = add("pgwal://main", "pgwal/log", opened, machine, Map.of(Coverage.FIELD, covers));
        List<String> ends = new ArrayList<>(List.of("end-" + base));
        for (int minute : passed) {
            ends.add("end-" + minute);
        }
        notes.put(id.toString(), new DumpNotes(Optional.of(at(until)), ends, false));
        return id;
    }

    /** A mark counts for all later backups. */
    private void markFrom(int minute, BackupMark mark) {
        backups.stream()
                .filter(one -> one.micros() >= micros(minute))
                .forEach(one -> one.facts().fields().put(BackupMark.FIELD, mark.word()));
    }

    private Resolution resolve(String source, Aim aim, int minute, Unclean unclean) {
        Wish wish = new Wish("db1", source, aim, minute < 0 ? null : micros(minute), unclean, null);
        return RestorePointResolver.resolve(history, wish, micros(10_000));
    }

    private Resolution newest(String source) {
        return resolve(source, Aim.NEWEST, -1, Unclean.REFUSE);
    }

    private Resolution moment(String source, int minute) {
        return resolve(source, Aim.MOMENT, minute, Unclean.REFUSE);
    }

    private static void assertRefused(Resolution answer, Reason reason, String words) {
        assertThat(answer.backup()).isNull();
        assertThat(answer.refusal().reason()).isEqualTo(reason);
        assertThat(answer.refusal().message()).contains(words);
    }

    private UUID states(int opened, Site machine, int... minutes) {
        Coverage coverage = Coverage.at(at(minutes[0]));
        for (int minute : minutes) {
            coverage = coverage.plus(at(minute));
        }
        return add("/srv", "files/log", opened, machine, Map.of(Coverage.FIELD, coverage.text()));
    }

    private void assertState(Resolution answer, UUID backup, int minute) {
        assertThat(answer.backup()).isEqualTo(backup);
        assertThat(answer.until()).isEqualTo(minute < 0 ? null : Moment.of(micros(minute)));
    }

    @Test
    void filesGetTheLaterOfTheirLastStateAndTheirLastBackup() {
        UUID nightly = add("/srv", "files/full", 100, Site.LOCAL, Map.of());
        UUID first = states(101, Site.LOCAL, 102, 110, 150);
        UUID during = add("/srv", "files/incremental", 120, Site.LOCAL, Map.of());
        UUID second = states(160, Site.LOCAL, 161, 170);

        assertState(newest("/srv/a"), second, -1);
        assertState(newest(""), second, -1);
        assertState(resolve("/srv", Aim.STATE, 101, Unclean.REFUSE), nightly, -1);
        assertState(resolve("/srv", Aim.STATE, 115, Unclean.REFUSE), first, 110);
        assertState(resolve("/srv", Aim.STATE, 130, Unclean.REFUSE), during, -1);
        assertState(resolve("/srv", Aim.STATE, 160, Unclean.REFUSE), first, -1);
        assertState(resolve("/srv", Aim.STATE_FROM, 105, Unclean.REFUSE), first, 110);
        assertState(resolve("/srv", Aim.STATE_FROM, 155, Unclean.REFUSE), second, 161);
        assertState(resolve("/srv", Aim.BACKUP, -1, Unclean.REFUSE), during, -1);
        shippers.add(new BackupHistory.Shipper(JOB, micros(171)));
        assertThat(newest("/srv").pendingWal().jobs()).containsExactly(JOB);
        assertThat(resolve("/srv", Aim.STATE, 165, Unclean.REFUSE).pendingWal()).isNull();
    }

    @Test
    void theStatesOfAMachineThatWasCutOffEndWhenTheOtherTakesOver() {
        add("/srv", "files/full", 100, Site.LOCAL, Map.of());
        UUID late = states(101, Site.LOCAL, 102, 110, 150);
        takeovers.put(micros(115), Site.DR);
        assertState(newest("/srv"), late, 110);

        UUID standIn = add("/srv", "files/full", 120, Site.DR, Map.of());
        assertState(newest("/srv"), standIn, -1);
    }

    @Test
    void anAttackWithinAJobLeavesItsEarlierStatesClean() {
        add("/srv", "files/full", 100, Site.LOCAL, Map.of());
        UUID attacked = states(101, Site.LOCAL, 102, 110, 150);
        states(160, Site.LOCAL, 161);
        markFrom(101, BackupMark.SUSPECT);
        backups.get(1).facts().fields().put(BackupFacts.UNCLEAN, new Coverage(at(111), at(150)).text());

        assertRefused(newest("/srv"), Reason.NOT_CLEAN, "The last clean one is of 1970-01-01T01:50:00Z");
        assertRefused(resolve("/srv", Aim.STATE, 155, Unclean.REFUSE), Reason.NOT_CLEAN, "suspect");
        assertState(resolve("/srv", Aim.NEWEST, -1, Unclean.SKIP), attacked, 110);
        assertState(resolve("/srv", Aim.STATE, 140, Unclean.REFUSE), attacked, 110);
    }

    @Test
    void aFollowedBinaryLogHasEverySecond() {
        UUID dump = dump(CRM, 100, Site.LOCAL);
        UUID log =
                add(CRM, "mariadb/log", 102, Site.LOCAL, Map.of(Coverage.FIELD, new Coverage(at(101), at(160)).text()));

        assertState(newest(CRM), log, -1);
        assertState(moment(CRM, 133), log, 133);
        assertState(resolve(CRM, Aim.STATE_FROM, 133, Unclean.REFUSE), log, 133);
        assertState(resolve(CRM, Aim.STATE, 133, Unclean.REFUSE), dump, -1);
        assertState(resolve("/mariadb:/crm/dump.sql", Aim.STATE, -1, Unclean.REFUSE), dump, -1);
    }

    @Test
    void aGapInAFollowedBinaryLogIsNamed_unlessTheNextDumpHasItsLogs() {
        dump(CRM, 100, Site.LOCAL);
        add(CRM, "mariadb/log", 102, Site.LOCAL, Map.of(Coverage.FIELD, new Coverage(at(101), at(120)).text()));
        UUID next = dump(CRM, 130, Site.LOCAL);
        add(CRM, "mariadb/log", 132, Site.LOCAL, Map.of(Coverage.FIELD, new Coverage(at(131), at(160)).text()));
        assertThat(moment(CRM, 125).backup()).isEqualTo(next);

        notes.put(next.toString(), new DumpNotes(Optional.of(at(131)), List.of(), false));
        assertRefused(moment(CRM, 125), Reason.GAP, "gap between 1970-01-01T02:00:00Z and 1970-01-01T02:11:00Z");
    }

    @Test
    void withoutAMomentTheShippedWalCounts() {
        UUID base = dump(SERVER, 100, Site.LOCAL);
        UUID wal = wal(100, 102, 160, Site.LOCAL);

        assertThat(newest(SERVER).backup()).isEqualTo(wal);
        assertThat(newest("").backup()).as("the client's only source").isEqualTo(wal);
        assertThat(resolve(SERVER, Aim.BACKUP, -1, Unclean.REFUSE).backup()).isEqualTo(base);

        UUID later = dump(SERVER, 200, Site.LOCAL);
        assertThat(newest(SERVER).backup()).isEqualTo(later);

        UUID through = wal(100, 161, 220, Site.LOCAL, 200);
        assertThat(newest(SERVER).backup()).isEqualTo(through);
    }

    @Test
    void aRunningJobIsEndedOnlyIfItMayHaveTheWantedState() {
        dump(SERVER, 100, Site.LOCAL);
        wal(100, 102, 160, Site.LOCAL);
        shippers.add(new BackupHistory.Shipper(JOB, micros(161)));
        PendingWal pending = new PendingWal(List.of(JOB), false);

        assertThat(newest(SERVER).pendingWal()).isEqualTo(pending);
        assertThat(moment(SERVER, 170).pendingWal()).isEqualTo(pending);
        assertThat(resolve(SERVER, Aim.STATE_AT, 170, Unclean.REFUSE).pendingWal())
                .isEqualTo(pending);
        assertThat(moment(SERVER, 150).pendingWal()).isNull();
        assertThat(moment(SERVER, 50).pendingWal()).isNull();
    }

    @Test
    void aMomentInAGapIsRefusedAlsoForAPlan() {
        UUID first = dump(SERVER, 10, Site.LOCAL);
        dump(SERVER, 100, Site.LOCAL);
        UUID wal = wal(100, 102, 160, Site.LOCAL);
        dump(SERVER, 200, Site.LOCAL);
        wal(200, 202, 260, Site.LOCAL);

        for (Aim aim : List.of(Aim.MOMENT, Aim.STATE_AT)) {
            assertRefused(resolve(SERVER, aim, 180, Unclean.REFUSE), Reason.GAP, "gap between");
            assertRefused(resolve(SERVER, aim, 300, Unclean.REFUSE), Reason.GAP, "ends at");
            Resolution covered = resolve(SERVER, aim, 150, Unclean.REFUSE);
            assertThat(covered.backup()).isEqualTo(wal);
            assertThat(covered.until()).isEqualTo(Moment.at(at(150)));
        }
        assertThat(resolve(SERVER, Aim.STATE_AT, 50, Unclean.REFUSE).backup())
                .as("before shipping began")
                .isEqualTo(first);
    }

    @Test
    void theWalOfAMachineThatWasReplacedIsNotFollowed() {
        takeovers.put(micros(130), Site.DR);
        dump(SERVER, 100, Site.LOCAL);
        UUID cutOff = wal(100, 102, 160, Site.LOCAL);
        UUID standIn = dump(SERVER, 140, Site.DR);

        assertThat(newest(SERVER).backup()).isEqualTo(standIn);
        assertThat(moment(SERVER, 120).backup()).isEqualTo(cutOff);
        assertRefused(moment(SERVER, 135), Reason.GAP, "ends at 1970-01-01T02:10:00Z");

        UUID atDr = wal(140, 142, 155, Site.DR);
        assertThat(newest(SERVER).backup()).isEqualTo(atDr);
        assertThat(resolve(SERVER, Aim.STATE_AT, 150, Unclean.REFUSE).backup()).isEqualTo(atDr);
    }

    @Test
    void twoHistoriesOfOneMachineAreRefused() {
        dump(SERVER, 100, Site.LOCAL);
        wal(100, 102, 160, Site.LOCAL);
        dump(SERVER, 140, Site.LOCAL);

        assertRefused(newest(SERVER), Reason.TWO_HISTORIES, "two histories");
        assertRefused(moment(SERVER, 150), Reason.TWO_HISTORIES, "two histories");
    }

    @Test
    void aBinaryLogIsThatOfTheMachineInService() {
        takeovers.putAll(Map.of(micros(20), Site.DR, micros(50), Site.LOCAL, micros(100), Site.DR));
        dump(CRM, 10, Site.LOCAL);
        dump(CRM, 30, Site.DR);
        dump(CRM, 60, Site.LOCAL);
        dump(CRM, 110, Site.DR);

        assertRefused(moment(CRM, 80), Reason.GAP, "on the original machine");

        UUID returned = dump(CRM, 120, Site.LOCAL);
        assertThat(moment(CRM, 80).backup()).as("although it is unconfirmed").isEqualTo(returned);
        assertThat(moment(CRM, 80).notes()).singleElement().asString().contains("was in service");
    }

    @Test
    void aBinaryLogIsNotReplayedAcrossTheRestoreThatPutItsMachineIntoService() {
        takeovers.put(micros(100), Site.DR);
        dump(CRM, 60, Site.LOCAL);
        dump(CRM, 90, Site.DR);
        UUID first = dump(CRM, 110, Site.DR);
        UUID second = dump(CRM, 130, Site.DR);

        assertRefused(moment(CRM, 105), Reason.GAP, "the stand-in entered service");
        assertThat(moment(CRM, 120).backup()).isEqualTo(second);

        backups.removeIf(one -> one.id().equals(first));
        notes.put(second + "before", notes.get(first.toString()));
        assertThat(moment(CRM, 120).backup()).as("after the first has expired").isEqualTo(second);
    }

    @Test
    void withoutTheClusterStateAMomentAroundATakeoverIsRefused() {
        takeovers.put(micros(100), Site.DR);
        knowsTakeovers = false;
        dump(CRM, 10, Site.LOCAL);
        UUID local = dump(CRM, 60, Site.LOCAL);
        dump(CRM, 110, Site.DR);
        UUID standIn = dump(CRM, 130, Site.DR);

        assertThat(moment(CRM, 30).backup()).isEqualTo(local);
        assertRefused(moment(CRM, 80), Reason.TWO_HISTORIES, "took over");
        assertThat(moment(CRM, 120).backup()).isEqualTo(standIn);
    }

    @Test
    void aBadOrSuspectBackupIsRefusedAndTheLastCleanOneIsNamed() {
        UUID clean = dump(CRM, 10, Site.LOCAL);
        UUID marked = dump(CRM, 60, Site.LOCAL);

        for (BackupMark mark : List.of(BackupMark.SUSPECT, BackupMark.BAD)) {
            markFrom(60, mark);
            for (Resolution answer :
                    List.of(newest(CRM), moment(CRM, 30), resolve(CRM, Aim.BACKUP, 70, Unclean.REFUSE))) {
                assertRefused(answer, Reason.NOT_CLEAN, "is " + mark.word());
                assertThat(answer.refusal().lastClean()).isEqualTo(clean);
            }
            assertThat(resolve(CRM, Aim.NEWEST, -1, Unclean.SKIP).backup()).isEqualTo(clean);
            assertThat(resolve(CRM, Aim.NEWEST, -1, Unclean.TAKE).backup()).isEqualTo(marked);
        }
    }

    @Test
    void walThatLeadsToABadBaseBackupIsNotClean() {
        UUID clean = dump(SERVER, 100, Site.LOCAL);
        UUID wal = wal(100, 102, 160, Site.LOCAL, 140);
        dump(SERVER, 140, Site.LOCAL);
        markFrom(140, BackupMark.BAD);

        assertRefused(newest(SERVER), Reason.NOT_CLEAN, clean.toString());
        assertRefused(moment(SERVER, 150), Reason.NOT_CLEAN, clean.toString());
        assertThat(resolve(SERVER, Aim.NEWEST, -1, Unclean.SKIP).backup()).isEqualTo(clean);
        assertThat(moment(SERVER, 120).backup()).isEqualTo(wal);
    }

    @Test
    void aMarkOnWalLeavesTheEarlierWalClean() {
        dump(SERVER, 100, Site.LOCAL);
        UUID clean = wal(100, 102, 160, Site.LOCAL);
        wal(100, 161, 220, Site.LOCAL);
        markFrom(161, BackupMark.BAD);

        assertThat(newest(SERVER).refusal().lastClean()).isEqualTo(clean);
        assertThat(moment(SERVER, 150).backup()).isEqualTo(clean);
    }

    @Test
    void aMomentBeforeAllLogsIsRefusedWithTheEarliestOne() {
        UUID first = dump(CRM, 100, Site.LOCAL);
        dump(CRM, 200, Site.LOCAL);
        notes.put(first + "before", new DumpNotes(Optional.of(at(60)), List.of(), false));
        assertRefused(moment(CRM, 50), Reason.GAP, "earliest possible moment is 1970-01-01T01:00:00Z");
        assertState(moment(CRM, 60), first, 60);

        notes.put(first.toString(), new DumpNotes(Optional.of(at(101)), List.of(), false));
        assertRefused(moment(CRM, 60), Reason.GAP, "earliest possible moment is 1970-01-01T01:41:00Z");

        add(CRM, "mariadb/log", 72, Site.LOCAL, Map.of(Coverage.FIELD, new Coverage(at(70), at(90)).text()));
        assertRefused(moment(CRM, 60), Reason.GAP, "earliest possible moment is 1970-01-01T01:10:00Z");
    }

    @Test
    void aServerWithoutABinaryLogIsToldWhatToSet() {
        UUID only = dump(CRM, 100, Site.LOCAL);
        assertThat(moment(CRM, 150).refusal().next()).contains("back up now");

        notes.put(only.toString(), new DumpNotes(Optional.empty(), List.of(), false));
        assertThat(moment(CRM, 150).refusal().next()).contains("log_bin").doesNotContain("back up now");
        assertThat(moment(CRM, 50).refusal().next()).contains("log_bin");
    }
}
