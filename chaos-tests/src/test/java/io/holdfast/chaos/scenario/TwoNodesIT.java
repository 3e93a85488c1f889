package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.chaos.bench.FaultAgent;
import io.holdfast.chaos.cluster.ClusterBackend.ProgramExit;
import io.holdfast.chaos.cluster.RemoteCli;
import io.holdfast.chaos.fault.FileCorruptor;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StepView;
import io.holdfast.node.api.SwitchoverView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Bad days of the smallest cluster, one node a site, each machine in a namespace of its own. One
 * cluster for all of them; each ends with the local site active and everything well.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TwoNodesIT {
    private static final long DR_DISK_BYTES = 400L << 20;
    private static final Duration LONG_LINE = Duration.ofMillis(700);
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_FATAL = 70;
    private static final int EXIT_KILLED = 137;

    // Addresses in Replication rows that no identifier leads to: settings to change, and nothing
    // more.
    private static final String BOTH_CHANGED = "10.10.11.90";
    private static final String ONLY_LOCAL_HAS = "10.10.11.91";
    private static final String CHANGED_ALIKE = "10.10.11.92";

    private ScenarioCluster fixture;

    @BeforeAll
    void aCluster() throws Exception {
        fixture = ScenarioCluster.start("p2-small", backend -> backend.limitDisk("d1", DR_DISK_BYTES));
    }

    @AfterAll
    void end() throws Exception {
        if (fixture != null) {
            fixture.close();
        }
    }

    // ---------------------------------------------------------------- the link is down

    @Test
    @Order(1)
    void bothSitesStartWhileTheLinkIsDown() throws Exception {
        String epoch = fixture.holdfast.status().epoch();
        fixture.backend.kill(List.of("l1", "d1"));
        fixture.partSites();
        fixture.backend.start(List.of("l1", "d1"));
        fixture.awaitRole("l1", "AWAIT_CONFIRM");
        fixture.awaitRole("d1", "STANDBY");
        staysUnconfirmed();
        fixture.joinSites();
        fixture.allIsWell("local");
        assertThat(fixture.holdfast.status().epoch())
                .as("nothing was taken over")
                .isEqualTo(epoch);
    }

    /** The local node knows that it was active and does nothing: no job, no promise broken. */
    private void staysUnconfirmed() throws Exception {
        TestCliDriver local = fixture.holdfast.restrictedTo("l1");
        Result refused = local.execute("backup", ScenarioCluster.CLIENT);
        assertThat(refused.exit()).as(refused.err()).isEqualTo(3);
        assertThat(refused.err()).contains("Refused at node l1").contains("AWAIT_CONFIRM");
        // Longer than a node would need to ask around, elect itself, and begin.
        for (int i = 0; i < 30; i++) {
            assertThat(local.status().role()).isEqualTo("AWAIT_CONFIRM");
            Thread.sleep(100);
        }
        assertThat(local.status().openJobs()).isZero();
    }

    @Test
    @Order(2)
    void localReturnsWhilePartedFromADrThatTookOver() throws Exception {
        fixture.backend.kill(fixture.localMachines());
        FailoverView taken = fixture.holdfast.failover();
        UUID atDr = fixture.backUp();
        fixture.partSites();
        fixture.backend.start(fixture.localMachines());
        fixture.awaitRole("l1", "AWAIT_CONFIRM");
        staysUnconfirmed();
        assertThat(fixture.statusOf("d1").role()).isEqualTo("ACTIVE");
        fixture.joinSites();
        fixture.awaitWell("dr");
        assertThat(fixture.holdfast.status().epoch()).isEqualTo(taken.epoch());
        fixture.protect(atDr);
        fixture.goHome();
    }

    /**
     * Both sites go on, each by itself and each with an operator: what either was told, and what either
     * backed up, is there in the end or named in the report.
     */
    @Test
    @Order(3)
    void drTakesOverWhileLocalLivesAndIsOnlyCutOff() throws Exception {
        TestCliDriver dr = fixture.holdfast.restrictedTo("d1");
        TestCliDriver local = fixture.holdfast.restrictedTo("l1");
        fixture.holdfast.addReplication(BOTH_CHANGED, "10.50.4.90");
        fixture.holdfast.addReplication(CHANGED_ALIKE, "10.50.4.92");
        RetentionView.Policy policy = fixture.holdfast.retention().policies().getFirst();
        UUID before = fixture.protect(fixture.backUp());
        fixture.partSites();
        UUID here = fixture.backUp();
        assertThat(fixture.protection(here)).isEqualTo(Protection.UNPROTECTED);
        local.addReplication(BOTH_CHANGED, "10.50.4.95");
        local.addReplication(ONLY_LOCAL_HAS, "10.50.4.91");
        FailoverView taken = dr.failover();
        UUID there = onlyAt("d1", "l1");
        // Both are active, each in an epoch of its own, and neither knows of the other.
        assertThat(fixture.statusOf("l1").role()).isEqualTo("ACTIVE");
        assertThat(fixture.statusOf("l1").epoch()).isNotEqualTo(taken.epoch());
        assertThat(dr.lossLedger().complete()).isFalse();
        dr.addReplication(BOTH_CHANGED, "10.50.4.97");
        dr.addReplication(CHANGED_ALIKE, "10.50.4.96");
        dr.setRetention(policy.name(), "P120D");
        local.addReplication(CHANGED_ALIKE, "10.50.4.96");
        local.setRetention(policy.name(), "P90D");
        UUID late = fixture.backUp(local);

        fixture.joinSites();
        fixture.awaitWell("dr");
        ReconcileView report = fixture.await(
                "the reconciliation",
                fixture.holdfast::reconcileReport,
                r -> r.state().equals("DONE"));
        assertThat(report.merged())
                .extracting(ReconcileView.Merged::piece)
                .as("what only local had is named")
                .containsExactlyInAnyOrder(here, late);
        LossLedgerView ledger = fixture.holdfast.lossLedger();
        assertThat(ledger.complete()).isTrue();
        for (UUID piece : List.of(here, late)) {
            assertThat(ledger.entries())
                    .filteredOn(e -> piece.equals(e.piece()))
                    .singleElement()
                    .extracting(LossLedgerView.Entry::resolution)
                    .isEqualTo("MERGED");
        }
        settingsAreReported(report, policy);
        settingsAreSettled(policy);
        fixture.protect(there);
        fixture.goHome(before, here, late, there);
        assertThat(remote(BOTH_CHANGED)).isEqualTo("10.50.4.95");
        assertThat(remote(ONLY_LOCAL_HAS)).isEqualTo("10.50.4.91");
        assertThat(remote(CHANGED_ALIKE)).isEqualTo("10.50.4.96");
        assertThat(retention(policy)).isEqualTo("P120D");
    }

    /** Each change that local made, with what it was before and what DR made of it; nothing else. */
    private static void settingsAreReported(ReconcileView report, RetentionView.Policy policy) {
        assertThat(report.needsSignature()).isTrue();
        assertThat(report.settings())
                .extracting(
                        ReconcileView.Setting::resource,
                        ReconcileView.Setting::classification,
                        s -> value(s.base()),
                        s -> value(s.theirs()),
                        s -> value(s.ours()))
                .containsExactlyInAnyOrder(
                        tuple(BOTH_CHANGED, "CONFLICT", "10.50.4.90", "10.50.4.95", "10.50.4.97"),
                        tuple(ONLY_LOCAL_HAS, "ADDITIVE", "none", "10.50.4.91", "none"),
                        tuple(CHANGED_ALIKE, "IDENTICAL", "10.50.4.92", "10.50.4.96", "10.50.4.96"),
                        tuple(policy.name(), "CONFLICT", policy.retention(), "P90D", "P120D"));
    }

    /** Nothing was applied by itself; the operator takes two of local's changes, and signs. */
    private void settingsAreSettled(RetentionView.Policy policy) throws Exception {
        assertThat(remote(BOTH_CHANGED)).isEqualTo("10.50.4.97");
        assertThat(remote(ONLY_LOCAL_HAS)).isEqualTo("none");
        assertThat(retention(policy)).isEqualTo("P120D");
        Result tooEarly = fixture.holdfast.execute("switchover", "--to", "local", "--yes");
        assertThat(tooEarly.exit()).as(tooEarly.err()).isEqualTo(3);
        assertThat(tooEarly.err()).contains("not signed");
        fixture.holdfast.applyAdditive();
        fixture.holdfast.applyReconcileItem("replication/" + BOTH_CHANGED);
        assertThat(fixture.holdfast.signReconcile().signature()).isNotNull();
    }

    private static String value(@Nullable ResourceView setting) {
        if (setting == null) {
            return "none";
        }
        Map<String, String> info = setting.info();
        return info.getOrDefault("remoteIp", info.getOrDefault("retention", "none"));
    }

    private String remote(String local) throws Exception {
        return fixture.holdfast.replicationRows().stream()
                .filter(r -> r.name().equals(local))
                .findFirst()
                .map(TwoNodesIT::value)
                .orElse("none");
    }

    private String retention(RetentionView.Policy policy) throws Exception {
        return fixture.holdfast.retention().policies().stream()
                .filter(p -> p.name().equals(policy.name()))
                .map(RetentionView.Policy::retention)
                .findFirst()
                .orElse("none");
    }

    /** Where local can be asked, only force takes its place, and local stops at once. */
    @Test
    @Order(9)
    void drTakesOverByForceWhileLocalAnswers() throws Exception {
        String epoch = fixture.holdfast.status().epoch();
        UUID before = fixture.protect(fixture.backUp());
        TestCliDriver dr = fixture.holdfast.restrictedTo("d1");
        Result refused = dr.execute("failover", "--yes");
        assertThat(refused.exit()).as(refused.err()).isEqualTo(3);
        assertThat(refused.err())
                .contains("Failover at d1 refused")
                .contains("Node l1 of site local answers")
                .contains("--force");
        assertThat(fixture.awaitWell("local").epoch()).isEqualTo(epoch);

        Result forced = dr.execute("failover", "--yes", "--force");
        assertThat(forced.exit()).as(forced.err()).isZero();
        assertThat(fixture.awaitWell("dr").epoch()).isNotEqualTo(epoch);
        ReconcileView report = fixture.await(
                "the reconciliation",
                fixture.holdfast::reconcileReport,
                r -> r.state().equals("DONE"));
        assertThat(report.needsSignature()).as("local had nothing of its own").isFalse();
        assertThat(fixture.holdfast.lossLedger().complete()).isTrue();
        fixture.goHome(before);
    }

    /** A backup that is ordered from one node's site. */
    private UUID onlyAt(String node, String other) throws Exception {
        assertThat(fixture.statusOf(node).members())
                .filteredOn(m -> m.node().equals(other))
                .extracting(StatusView.Member::reachable)
                .as("%s is cut off from %s", other, node)
                .containsExactly(false);
        return fixture.backUp();
    }

    // ---------------------------------------------------------------- disks

    @Test
    @Order(6)
    void drRunsFullAndLocalGoesOnAlone() throws Exception {
        fixture.awaitStatus("nothing unprotected", s -> s.unprotectedPieces() == 0);
        Set<UUID> before = shownProtected();
        int endings = fixture.backend.exits("d1").size();
        fixture.backend.fillDisk("d1", 0);
        UUID alone = fixture.backUp();
        StatusView alarm = fixture.awaitStatus("RPO at risk", s -> s.unprotectedPieces() > 0 && s.rpoSeconds() > 0);
        assertThat(alarm.activeSite()).isEqualTo("local");
        assertThat(fixture.protection(alone)).isEqualTo(Protection.UNPROTECTED);
        UUID another = fixture.backUp();
        // Longer than a piece needs to become protected where there is room.
        for (int i = 0; i < 20; i++) {
            assertThat(shownProtected()).as("protected, though DR is full").isEqualTo(before);
            Thread.sleep(100);
        }
        assertThat(fixture.holdfast.status().unprotectedPieces()).isGreaterThanOrEqualTo(2);
        drAnswersOrEnds(endings);

        fixture.backend.freeDisk("d1");
        fixture.protect(alone);
        fixture.protect(another);
        fixture.awaitStatus("nothing unprotected", s -> s.unprotectedPieces() == 0);
        assertThat(fixture.holdfast.pieces())
                .allSatisfy(p -> assertThat(p.protection()).isEqualTo(Protection.DR_PROTECTED));
        fixture.awaitRole("d1", "STANDBY");
        int healed = fixture.backend.exits("d1").size();
        fixture.allIsWell("local");
        assertThat(fixture.backend.exits("d1")).as("it stays up").hasSize(healed);
    }

    private Set<UUID> shownProtected() throws Exception {
        return fixture.holdfast.pieces().stream()
                .filter(p -> p.protection() == Protection.DR_PROTECTED)
                .map(PieceView::piece)
                .collect(Collectors.toSet());
    }

    /**
     * A full node is never half alive: it answers, or its process has ended as one does that cannot write
     * any more, and its supervisor starts it until there is room.
     */
    private void drAnswersOrEnds(int before) throws Exception {
        List<ProgramExit> since = fixture.await(
                "d1 to answer or to end",
                () -> {
                    List<ProgramExit> all = fixture.backend.exits("d1");
                    List<ProgramExit> ended = all.subList(before, all.size());
                    if (ended.isEmpty()) {
                        assertThat(fixture.statusOf("d1").role()).isEqualTo("STANDBY");
                    }
                    return ended;
                },
                _ -> true);
        if (!since.isEmpty()) {
            assertThat(since.getFirst().exitCode()).isEqualTo(EXIT_FATAL);
            assertThat(Files.readString(since.getFirst().log())).contains("holdfast server d1 ends: ");
            assertThat(since).extracting(ProgramExit::exitCode).isSubsetOf(EXIT_FATAL, EXIT_FAILED);
        }
    }

    // ---------------------------------------------------------------- crashes of the catalog

    @Test
    @Order(5)
    void killsWhileRowsAndPiecesArriveApplyEachOnce() throws Exception {
        for (String victim : List.of("d1", "l1")) {
            fixture.awaitWell("local");
            UUID piece = fixture.backUp();
            Thread.sleep(60);
            fixture.backend.kill(List.of(victim));
            fixture.backend.start(List.of(victim));
            fixture.protect(piece);
        }
        catalogsAreLevel();
        fixture.allIsWell("local");
    }

    private void catalogsAreLevel() throws Exception {
        StatusView status = fixture.awaitStatus(
                "catalogs that are level",
                s -> s.catalogs().stream()
                                .map(StatusView.CatalogState::pieces)
                                .collect(Collectors.toSet())
                                .size()
                        == 1);
        assertThat(status.catalogs())
                .hasSize(2)
                .allSatisfy(c -> assertThat(c.pieces())
                        .isEqualTo(fixture.holdfast.pieces().size()));
    }

    /**
     * The same row, and the process that applies it dies when it holds the lock, when the row is written,
     * and when it is committed and nobody knows: each start replays it up to the next step.
     */
    @Test
    @Order(8)
    void theApplyOfARowIsKilledAtEveryStepAndReplayed() throws Exception {
        fixture.awaitStatus("nothing unprotected", s -> s.unprotectedPieces() == 0);
        fixture.backend.kill(List.of("d1"));
        UUID piece = fixture.backUp();
        for (String step : FaultAgent.CATALOG_STEPS) {
            int before = fixture.backend.exits("d1").size();
            fixture.backend.startInstead("d1", FaultAgent.server(fixture.programs, "d1", "catalog=" + step));
            ProgramExit ending = fixture.await(
                            "d1 to die when the apply is " + step,
                            () -> fixture.backend.exits("d1"),
                            e -> e.size() > before)
                    .get(before);
            String log = Files.readString(ending.log());
            assertThat(ending.exitCode()).as(log).isEqualTo(EXIT_KILLED);
            assertThat(log).contains("dies at step " + step);
            fixture.backend.kill(List.of("d1"));
            assertThat(rowsAtDr(piece))
                    .as("rows of %s after a kill when the apply is %s", piece, step)
                    .isEqualTo(step.equals("committed") ? 1 : 0);
            assertThat(fixture.protection(piece)).isEqualTo(Protection.UNPROTECTED);
        }
        fixture.backend.start(List.of("d1"));
        fixture.protect(piece);
        catalogsAreLevel();
        fixture.allIsWell("local");
    }

    /** How often a piece stands in the catalog of DR, whose node is down. */
    private long rowsAtDr(UUID piece) throws Exception {
        Path catalog = fixture.programs.dataFolder("d1").resolve("catalog");
        try (CatalogDatabase dr = CatalogDatabase.open(CatalogDatabaseConfig.embedded(catalog))) {
            return dr.list(CatalogFilter.all(), Optional.empty(), CatalogDatabase.MAX_BATCH).pieces().stream()
                    .filter(p -> p.row().piece().equals(piece))
                    .count();
        }
    }

    // ---------------------------------------------------------------- planned moves

    /** What it had stored is not sent again, and one job goes on with it. */
    @Test
    @Order(10)
    void aBackupThatTakesTooLongGoesOnAtDr() throws Exception {
        // Both machines read one folder. Otherwise the original would be backed up first, and send
        // the rest.
        Result shared =
                fixture.holdfast.execute("client", "confirm", ScenarioCluster.CLIENT, "--always", "--no-backup");
        assertThat(shared.exit()).as(shared.err()).isZero();
        Path big = fixture.source.resolve("big");
        JobView slow = slowBackup(big, 96L << 20, 24L << 20);
        TreeDigest now = TreeDigest.of(fixture.source);
        SwitchoverView moved = fixture.holdfast.switchover("dr", "--drain", "2s");
        assertThat(moved.steps())
                .filteredOn(s -> s.name().equals("checkpoint"))
                .extracting(StepView::detail)
                .containsExactly("1 backup will continue");
        fixture.backend.heal();
        JobView stopped =
                fixture.await("a successor", () -> fixture.holdfast.job(slow.id()), j -> j.continuedBy() != null);
        assertThat(stopped.state()).isEqualTo(JobView.State.CHECKPOINTED);
        assertThat(stopped.message())
                .startsWith("Checkpointed by the switchover to dr")
                .endsWith("Continues at dr as job " + stopped.continuedBy());
        assertThat(fixture.holdfast.pieces())
                .extracting(PieceView::piece)
                .as("nothing half done is shown")
                .doesNotContain(stopped.piece());
        JobView next = fixture.ended(stopped.continuedBy());
        assertThat(next.state()).as(next.message()).isEqualTo(JobView.State.COMPLETE);
        assertThat(next.epoch()).isEqualTo(moved.epoch());
        assertThat(next.level()).isEqualTo(slow.level());
        long stored = next.progress().bytesStored();
        assertThat(stored)
                .as("of %s, after %s", big, slow.progress())
                .isLessThan((96L << 20) - slow.progress().bytesDurable() + (4L << 20))
                .isGreaterThan((96L << 20) - stopped.progress().bytesStored() - (4L << 20));
        fixture.assertRestores(next.piece(), now);
        goneOnWithOnce(slow.id());

        Files.delete(big);
        fixture.goHome();
        assertThat(fixture.holdfast.job(slow.id()).continuedBy())
                .as("at home, too")
                .isEqualTo(next.id());
    }

    private void goneOnWithOnce(UUID job) throws Exception {
        assertThat(fixture.holdfast.jobs())
                .filteredOn(j -> job.equals(j.continues()))
                .extracting(JobView::id)
                .containsExactly(fixture.holdfast.job(job).continuedBy());
    }

    /** A big new file is backed up over a long line; this much of it is durable. */
    private JobView slowBackup(Path file, long bytes, long durable) throws Exception {
        fixture.awaitStatus("nothing unprotected", s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
        TreeMutator.writeRandom(file, bytes, bytes);
        fixture.backend.delay(List.of(ScenarioCluster.LOCAL_AGENT), List.of("l1"), LONG_LINE);
        UUID job = fixture.holdfast.startBackup(ScenarioCluster.CLIENT).id();
        JobView now = fixture.await(
                durable + " bytes of the backup",
                () -> fixture.holdfast.job(job),
                j -> j.state() != JobView.State.OPEN || j.progress().bytesDurable() > durable);
        assertThat(now.state()).as(now.message()).isEqualTo(JobView.State.OPEN);
        return now;
    }

    /** DR stands still once the move has begun: local goes on in its epoch, with all that ran. */
    @Test
    @Order(11)
    void aMoveWhoseTargetStandsStillIsTakenBack() throws Exception {
        Path big = fixture.source.resolve("big");
        JobView slow = slowBackup(big, 64L << 20, 1L << 20);
        String epoch = fixture.holdfast.status().epoch();
        TestCliDriver local = fixture.holdfast.restrictedTo("l1");
        Result said;
        try (RemoteCli second = RemoteCli.of(fixture.backend);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            TestCliDriver mover = local.withRunner(second);
            Future<Result> move = threads.submit(
                    () -> mover.execute("switchover", "--to", "dr", "--yes", "--drain", "2s", "--barrier", "3s"));
            fixture.await("l1 to drain", local::status, s -> s.role().equals("DRAINING") || move.isDone());
            fixture.backend.pause(List.of("d1"));
            said = move.get();
        }
        assertThat(said.exit()).as(said.out() + said.err()).isEqualTo(3);
        assertThat(said.err()).contains("did not catch up within 3 s").contains("epoch " + epoch + " continues");
        StatusView after = local.status();
        assertThat(after.role()).isEqualTo("ACTIVE");
        assertThat(after.epoch()).isEqualTo(epoch);

        fixture.backend.heal();
        JobView stopped = fixture.await("a successor", () -> local.job(slow.id()), j -> j.continuedBy() != null);
        assertThat(stopped.state()).isEqualTo(JobView.State.CHECKPOINTED);
        JobView next =
                fixture.await("its end", () -> local.job(stopped.continuedBy()), j -> j.state() != JobView.State.OPEN);
        assertThat(next.state()).as(next.message()).isEqualTo(JobView.State.COMPLETE);
        assertThat(next.epoch()).as("it went on here").isEqualTo(epoch);
        Files.delete(big);
        UUID alone = fixture.backUp(local);

        fixture.backend.resume(List.of("d1"));
        fixture.protect(alone);
        fixture.awaitStatus("nothing unprotected", s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
        assertThat(fixture.awaitWell("local").epoch()).isEqualTo(epoch);
        goneOnWithOnce(slow.id());
        fixture.holdfast.switchover("dr");
        fixture.awaitWell("dr");
        fixture.goHome(alone);
    }

    /** Nobody is active between the promises of a move and its end: some site must be, by itself. */
    @Test
    @Order(12)
    void aMoveEndsByItselfWhoeverDiesInItsMidst() throws Exception {
        UUID piece = fixture.protect(fixture.backUp());
        diesInAMove("dr", "d1", "PersistPromise", "dr");
        diesInAMove("local", "l1", "OpenLineage", "local");
        // Who hands over has promised DR's epoch, and the record does not know it.
        diesInAMove("dr", "l1", "PersistPromise", "local");
        fixture.allIsWell("local", piece);
    }

    private void diesInAMove(String to, String victim, String step, String ends) throws Exception {
        fixture.backend.kill(List.of(victim));
        int before = fixture.backend.exits(victim).size();
        fixture.backend.startInstead(victim, FaultAgent.server(fixture.programs, victim, "site=" + step));
        fixture.awaitWell(to.equals("dr") ? "local" : "dr");
        try (RemoteCli second = RemoteCli.of(fixture.backend);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            TestCliDriver mover = fixture.holdfast.withRunner(second);
            var _ = threads.submit(() -> mover.execute("switchover", "--to", to, "--yes"));
            ProgramExit ending = fixture.await(
                            victim + " to die at " + step, () -> fixture.backend.exits(victim), e -> e.size() > before)
                    .get(before);
            assertThat(ending.exitCode()).isEqualTo(EXIT_KILLED);
            fixture.backend.kill(List.of(victim));
            fixture.backend.start(List.of(victim));
            fixture.awaitWell(ends);
        }
    }

    // ---------------------------------------------------------------- promises and addresses

    @Test
    @Order(7)
    void aNodeWithATruncatedPromiseIsNotAdmitted() throws Exception {
        fixture.backend.kill(List.of("d1"));
        Path promise = fixture.programs.dataFolder("d1").resolve("promise");
        byte[] before = Files.readAllBytes(promise);
        FileCorruptor.truncateTail(promise, before.length / 2);
        int endings = fixture.backend.exits("d1").size();
        fixture.backend.start(List.of("d1"));
        fixture.await("d1 to end twice", () -> fixture.backend.exits("d1").size(), n -> n >= endings + 2);
        Path log = fixture.backend.exits("d1").getLast().log();
        assertThat(Files.readString(log))
                .contains("Epoch file " + promise + " is truncated or damaged")
                .contains("holdfast readmit");
        UUID alone = fixture.backUp();
        assertThat(fixture.protection(alone)).isEqualTo(Protection.UNPROTECTED);
        assertThat(fixture.statusOf("l1").role()).isEqualTo("ACTIVE");

        fixture.backend.kill(List.of("d1"));
        Result readmitted = fixture.holdfast.execute(
                "readmit", "--config", fixture.programs.serverConfig("d1").toString(), "--json");
        assertThat(readmitted.exit()).as(readmitted.err()).isZero();
        fixture.backend.start(List.of("d1"));
        fixture.protect(alone);
        fixture.allIsWell("local");
    }

    @Test
    @Order(4)
    void aNodeWhoseAddressIsNotInTheMbrMayNotTakeOver() throws Exception {
        fixture.backend.kill(List.of("d1"));
        Path config = fixture.programs.serverConfig("d1");
        String right = Files.readString(config);
        Files.writeString(config, right.replace("host: '10.50.4.4'", "host: '10.50.4.99'"));
        TestCliDriver asked = fixture.holdfast.restrictedTo("d1");
        Path context = asked.contextFile();
        Files.writeString(context, Files.readString(context).replace("10.50.4.4", ScenarioCluster.UNLISTED));
        fixture.backend.start(List.of("d1"));
        fixture.await("d1 at its other address", asked::status, s -> s.role().equals("STANDBY"));
        fixture.backend.kill(fixture.localMachines());
        for (String[] failover : new String[][] {{"failover", "--yes"}, {"failover", "--yes", "--force"}}) {
            Result said = asked.execute(failover);
            assertThat(said.exit()).as(said.err()).isEqualTo(3);
            assertThat(said.err()).contains("The MBR does not list node d1 at " + ScenarioCluster.UNLISTED);
        }
        fixture.backend.kill(List.of("d1"));
        Files.writeString(config, right);
        fixture.backend.start(List.of("d1"));
        fixture.backend.start(fixture.localMachines());
        fixture.allIsWell("local");
    }
}
