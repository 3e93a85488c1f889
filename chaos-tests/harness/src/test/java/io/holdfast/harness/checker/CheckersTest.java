package io.holdfast.harness.checker;

import static io.holdfast.harness.checker.Verdict.INVALID;
import static io.holdfast.harness.checker.Verdict.UNKNOWN;
import static io.holdfast.harness.checker.Verdict.VALID;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.harness.workload.Workload;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Each checker on good histories, and on the bad ones that it exists for. */
class CheckersTest {
    private static void expect(Verdict verdict, CheckResult result) {
        assertThat(result.verdict()).as("%s", result).isEqualTo(verdict);
    }

    private static TestHistory register() {
        return new TestHistory("register-0").write("a", 1);
    }

    @Test
    void everyFaultOfAPoolMustHitItsTaskAndTheWorkMustBeCompleted() {
        List<String> planned = List.of("task-kill:mark", "task-kill:scrub");
        TestHistory history = new TestHistory("nemesis")
                .ok(OperationType.POOL_TASK, "fault", "task-kill", "task", "mark", "hit", true)
                .ok(OperationType.POOL_TASK, "fault", "task-kill", "task", "scrub", "hit", false);
        assertThat(PoolTaskChecker.check(history.ops, planned).verdict()).isEqualTo(Verdict.UNKNOWN);

        history.ok(OperationType.POOL_TASK, "fault", "task-kill", "task", "scrub", "hit", true);
        CheckResult result = PoolTaskChecker.check(history.ops, planned);
        assertThat(result.verdict()).isEqualTo(Verdict.VALID);
        assertThat(result.summary()).endsWith("task-kill:mark 1, task-kill:scrub 1");

        history.add(
                OperationType.POOL_TASK,
                Outcome.UNKNOWN,
                "fault",
                "task-kill",
                "task",
                "mark",
                "hit",
                true,
                "error",
                "no mark");
        assertThat(PoolTaskChecker.check(history.ops, planned).verdict()).isEqualTo(Verdict.INVALID);
    }

    @Test
    void anEmptyHistoryPassesNoChecker() {
        for (Workload workload : Workload.values()) {
            expect(UNKNOWN, workload.check(List.of()));
        }
    }

    @Test
    void aRegisterKeepsAcknowledgedWritesAndNoRefusedOne() {
        expect(
                VALID,
                RegisterChecker.check(
                        register().write("b", Outcome.UNKNOWN).write("c", 3).endsAs("c", 3)));
        expect(INVALID, RegisterChecker.check(register().write("b", 2).endsAs("a", 1)));
        expect(
                INVALID,
                RegisterChecker.check(
                        register().write("b", Outcome.FAILED).write("c", 3).endsAs("c", 3)));
        expect(INVALID, RegisterChecker.check(register().write("b", 1).endsAs("b", 1)));
        expect(
                INVALID,
                RegisterChecker.check(register()
                        .ok(OperationType.READ, "key", "k", "value", "x", "version", 1)
                        .endsAs("a", 1)));
    }

    @Test
    void aFailoverMayDropOnlyUnprotectedWritesAndMustReportThem() {
        List<Operation> good = register()
                .write("b", 2, "UNPROTECTED")
                .fork(1, Map.of("k", "b"))
                .write("c", 2)
                .endsAs("c", 2);
        expect(VALID, RegisterChecker.check(good));
        expect(VALID, ForkChecker.check(good));
        List<Operation> lostProtected =
                register().write("b", 2).fork(1, Map.of("k", "b")).write("c", 2).endsAs("c", 2);
        expect(INVALID, RegisterChecker.check(lostProtected));
        expect(INVALID, ForkChecker.check(lostProtected));
        expect(
                INVALID,
                ForkChecker.check(register()
                        .write("b", 2, "UNPROTECTED")
                        .fork(1, Map.of())
                        .endsAs("a", 1)));
        expect(INVALID, ForkChecker.check(register().fork(1, Map.of("k", "a")).endsAs("a", 1)));
        expect(
                INVALID,
                ForkChecker.check(register()
                        .write("b", 2, "UNPROTECTED")
                        .fork(2, Map.of())
                        .endsAs("a", 1)));
    }

    @Test
    void aListKeepsItsElementsInOrder() {
        expect(VALID, AppendChecker.check(list().endsAs("1 2", 2)));
        expect(INVALID, AppendChecker.check(list().endsAs("2", 2)));
        expect(INVALID, AppendChecker.check(list().endsAs("2 1", 2)));
        expect(INVALID, AppendChecker.check(list().endsAs("1 2 2", 3)));
        expect(
                INVALID,
                AppendChecker.check(list().write("1 2 3", Outcome.FAILED).endsAs("1 2 3", 3)));
        expect(
                INVALID,
                AppendChecker.check(
                        list().ok(OperationType.READ, "key", "k", "value", "2").endsAs("1 2", 2)));
    }

    private static TestHistory list() {
        return new TestHistory("append-0").write("1", 1).write("1 2", 2);
    }

    private static TestHistory backup() {
        return new TestHistory("backups-0")
                .ok(OperationType.BACKUP, "piece", "p", "content", "abc", "bytes", 7)
                .ok(OperationType.LIST_PROTECTED, "pieces", List.of("p"))
                .ok(OperationType.VERIFY, "problems", List.of());
    }

    @Test
    void aBackupRestoresWithItsBytes() {
        expect(
                VALID,
                BackupChecker.check(
                        backup().ok(OperationType.RESTORE, "piece", "p", "required", true, "content", "abc").ops));
        expect(INVALID, BackupChecker.check(backup().ok(OperationType.RESTORE, "piece", "p", "content", "abd").ops));
        expect(
                INVALID,
                BackupChecker.check(
                        backup().add(OperationType.RESTORE, Outcome.FAILED, "piece", "p", "required", true).ops));
        expect(INVALID, BackupChecker.check(backup().ok(OperationType.VERIFY, "problems", List.of("damage")).ops));
        expect(UNKNOWN, BackupChecker.check(backup().ops));
    }

    private static List<Operation> catalogs(Map<String, Integer> local, Map<String, Integer> dr) {
        return backup().ok(OperationType.READ_CATALOG, "site", "local", "last", true, "sizes", local)
                .ok(OperationType.READ_CATALOG, "site", "dr", "last", true, "sizes", dr)
                .ops;
    }

    @Test
    void bothCatalogsHaveEveryBackupWithItsSize() {
        expect(VALID, CatalogChecker.check(catalogs(Map.of("p", 7), Map.of("p", 7))));
        expect(INVALID, CatalogChecker.check(catalogs(Map.of(), Map.of())));
        expect(INVALID, CatalogChecker.check(catalogs(Map.of("p", 8), Map.of("p", 8))));
        expect(INVALID, CatalogChecker.check(catalogs(Map.of("p", 7, "q", 1), Map.of("p", 7))));
    }

    @Test
    void aWipedCatalogMayLackRowsOnlyUntilItHasBeenComplete() {
        Map<String, Integer> all = Map.of("p", 7);
        expect(VALID, CatalogChecker.check(readsAfterWipe(List.of(Map.of(), all))));
        expect(INVALID, CatalogChecker.check(readsAfterWipe(List.of(all, Map.of()))));
    }

    @Test
    void aWipedCatalogIsNotCompleteWithoutABackupWhoseProtectionIsSeenLater() {
        TestHistory history = backup().ok(OperationType.BACKUP, "piece", "q", "bytes", 1)
                .ok(OperationType.FAULT, "fault", "wipe", "machines", List.of("l1"))
                .ok(OperationType.READ_CATALOG, "sizes", Map.of("p", 7))
                .ok(OperationType.LIST_PROTECTED, "pieces", List.of("p", "q"))
                .ok(OperationType.READ_CATALOG, "sizes", Map.of("p", 7));
        expect(VALID, CatalogChecker.check(withFinalCatalogs(history, Map.of("p", 7, "q", 1))));
    }

    private static List<Operation> readsAfterWipe(List<Map<String, Integer>> reads) {
        TestHistory history = backup().ok(OperationType.FAULT, "fault", "wipe", "machines", List.of("l1"));
        reads.forEach(sizes -> history.ok(OperationType.READ_CATALOG, "sizes", sizes));
        return withFinalCatalogs(history, Map.of("p", 7));
    }

    private static List<Operation> withFinalCatalogs(TestHistory history, Map<String, Integer> sizes) {
        for (String site : List.of("local", "dr")) {
            history.ok(OperationType.READ_CATALOG, "site", site, "last", true, "sizes", sizes);
        }
        return history.ops;
    }

    private static List<Operation> gc(String... runs) {
        TestHistory history = new TestHistory("gc");
        for (String run : runs) {
            history.ok(
                    OperationType.GC_RUN,
                    "store",
                    "s",
                    "epoch",
                    "1.local",
                    "result",
                    "DONE",
                    "work",
                    run.split(" ")[0],
                    "frames",
                    Long.parseLong(run.split(" ")[1]));
        }
        return history.ops;
    }

    @Test
    void aSweepDeletesOnlyWhatWasMarkedTwice() {
        expect(VALID, GcChecker.check(gc("MARK 5", "MARK 3", "SWEEP 5")));
        expect(INVALID, GcChecker.check(gc("MARK 5", "MARK 3", "SWEEP 8")));
        expect(INVALID, GcChecker.check(gc("MARK 0", "MARK 5", "SWEEP 5")));
        expect(UNKNOWN, GcChecker.check(gc("MARK 5", "MARK 0")));
    }

    private static TestHistory failedOver(boolean alive) {
        return register()
                .ok(OperationType.FAILOVER, "fromEpoch", "1.local", "alive", alive)
                .health("dr", "ACTIVE", "2.dr");
    }

    @Test
    void aStaleEpochActsOnlyAfterForceAndNeverAsProtected() {
        expect(
                VALID,
                EpochChecker.check(
                        failedOver(true).health("local", "ACTIVE", "1.local").write("b", 2, "UNPROTECTED").ops));
        expect(INVALID, EpochChecker.check(failedOver(true).write("b", 2).ops));
        expect(INVALID, EpochChecker.check(failedOver(false).write("b", 2, "UNPROTECTED").ops));
        expect(INVALID, EpochChecker.check(failedOver(false).health("local", "ACTIVE", "1.local").ops));
        expect(
                INVALID,
                EpochChecker.check(failedOver(true)
                        .health("local", "ACTIVE", "2.dr")
                        .idle(11)
                        .health("local", "ACTIVE", "2.dr")
                        .ops));
        expect(INVALID, EpochChecker.check(failedOver(true).health("dr", "STANDBY", "1.local").ops));
    }

    @Test
    void aStaleOrderMustBeAnsweredAndRefused() {
        expect(VALID, FencingChecker.check(register().ok(OperationType.STALE_ORDER, "accepted", false).ops));
        expect(INVALID, FencingChecker.check(register().ok(OperationType.STALE_ORDER, "accepted", true).ops));
        expect(UNKNOWN, FencingChecker.check(register().add(OperationType.STALE_ORDER, Outcome.FAILED).ops));
    }

    @Test
    void serviceResumesAfterAFault() {
        TestHistory history = register()
                .ok(OperationType.FAULT, "injected", 12)
                .write("b", 2, "UNPROTECTED")
                .write("c", 3, "UNPROTECTED");
        expect(INVALID, RecoveryChecker.check(history.ops));
        expect(VALID, RecoveryChecker.check(history.ok(OperationType.RESTORE).ops));
        RecoveryTimes times = RecoveryTimes.of(history.ops).getFirst();
        assertThat(times.writeRto()).hasValue(13e-6);
        assertThat(times.rpo()).isEqualTo(15e-6);
    }

    private static Operation at(long second, OperationType type) {
        long micros = second * 1_000_000;
        return new Operation(second, "", type, "", micros, micros, Outcome.OK, Map.of("injected", micros));
    }

    @Test
    void aFurtherFaultRestartsTheMinuteOnlyIfItComesWithinIt() {
        for (int second : List.of(50, 70)) {
            expect(
                    second < 60 ? VALID : INVALID,
                    RecoveryChecker.check(List.of(
                            at(0, OperationType.FAULT),
                            at(second, OperationType.FAULT),
                            at(80, OperationType.WRITE),
                            at(80, OperationType.RESTORE))));
        }
    }

    @Test
    void aFaultWithoutEffectAndAnUnexplainedExitAreNoPass() {
        expect(UNKNOWN, RunChecker.checkFaults(register().add(OperationType.FAULT, Outcome.UNKNOWN).ops));
        for (boolean mayExit : List.of(true, false)) {
            TestHistory history = register()
                    .ok(OperationType.FAULT, "mayExit", mayExit, "machines", List.of("l1"))
                    .ok(OperationType.EXIT, "code", 70)
                    .ok(OperationType.RECOVER);
            expect(mayExit ? VALID : INVALID, RunChecker.checkLiveness(history.ops));
        }
    }
}
