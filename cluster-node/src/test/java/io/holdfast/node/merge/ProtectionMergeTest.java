package io.holdfast.node.merge;

import static io.holdfast.node.state.TestCluster.CRIT;
import static io.holdfast.node.state.TestCluster.NONCRIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtectionMergeTest {
    private static final UUID HOLD = new UUID(0x401d, 1);
    private static final UUID POLICY = new UUID(0x70, 1);
    private static final UUID SHOP = new UUID(0xc11, 7);
    private static final StateCommand ADD =
            new StateCommand.HoldAdd(HOLD, Optional.of(TestCluster.pieceId(1)), Optional.empty(), "ada", "lawsuit");
    private static final StateCommand RELEASE = new StateCommand.HoldRelease(HOLD, "ada", "settled");

    private final TestCluster local = TestCluster.create();

    @Test
    void aHoldOfTheLostSiteIsInForceAgain() {
        SplitSites sites = SplitSites.after(local);
        local.pass(Duration.ofDays(-3)).apply(ADD);

        assertThat(sites.merge().holds()).extracting(LegalHold::reason).containsExactly("lawsuit");
        assertThat(sites.notes()).contains("Added the hold of ada", "lawsuit");
    }

    @Test
    void aHoldIsKeptWhenTheAuditNoLongerShowsItsAge() {
        SplitSites sites = SplitSites.after(local);
        local.apply(ADD);
        for (int i = 0; i < ClusterState.MAX_AUDIT_RECORDS; i++) {
            local.apply(new StateCommand.AuditNote("ada", "looked", ""));
        }

        assertThat(sites.merge().holds()).hasSize(1);
    }

    @Test
    void aReleaseAtTheLostSiteIsOnlyReported() {
        SplitSites sites = SplitSites.after(local.apply(ADD));
        local.apply(RELEASE);

        assertThat(sites.merge().holds()).hasSize(1);
        assertThat(sites.notes()).contains("holdfast hold release " + HOLD);
    }

    @Test
    void aReleaseAtTheActiveSiteStands() {
        SplitSites sites = SplitSites.after(local.apply(ADD));
        backUp(CRIT, 1);
        sites.active().apply(RELEASE);

        assertThat(sites.merge().holds()).isEmpty();
    }

    @Test
    void anUndeleteIsRepeated() {
        local.apply(ADD)
                .apply(new StateCommand.EndLater(List.of(), Optional.of(HOLD), Long.MAX_VALUE, "ada", "settled"));
        SplitSites sites = SplitSites.after(local);
        local.apply(new StateCommand.TakeBack(List.of(HOLD), "ada", "appeal"));

        assertThat(sites.merge().pendingExpiries()).isEmpty();
    }

    @Test
    void aHoldThatComesTooLateIsReported() {
        JobRecord job = backUp(CRIT, 1);
        SplitSites sites = SplitSites.after(local);
        local.apply(ADD);
        sites.active().expire(job);

        assertThat(sites.merge().holds()).isEmpty();
        assertThat(sites.notes()).contains("NOT IN FORCE", "has expired").doesNotContain("Added");
    }

    @ParameterizedTest
    @CsvSource({"P20D,P10D,P20D", "P10D,P20D,P20D", "until-expiry,P10D,until-expiry"})
    void theLongerLockRemains(String theirs, String ours, String merged) {
        SplitSites sites = SplitSites.after(local);
        local.set(POLICY, Map.of("lock", theirs, "rpo", "3h"));
        sites.active().set(POLICY, Map.of("lock", ours));
        sites.merge();

        assertThat(sites.ours(POLICY).info()).containsEntry("lock", merged).doesNotContainKey("rpo");
        assertThat(sites.apply(POLICY).info()).containsEntry("lock", merged).containsKey("rpo");
    }

    @Test
    void changesThatDoNotFitTogetherAreNotWritten() {
        SplitSites sites = SplitSites.after(local);
        local.set(POLICY, Map.of("lock", "until-expiry"));
        sites.active().set(POLICY, Map.of("retention", "last 2"));
        sites.merge();

        assertThat(sites.notes()).contains("NOT IN FORCE");
        assertThatThrownBy(() -> sites.apply(POLICY)).hasMessageContaining("do not fit together");
    }

    /** A letter for each backup: Suspect, Bad, Good, or none. The active site lacks the fourth. */
    @ParameterizedTest
    @CsvSource({
        "-S--,---,-SSS",
        "BG--,--S,BGSS",
        "-G--,B--,BBBB",
        "---G,B--,BBBS",
        "BG--,S--,BSSS",
        "-S--,B--,BBBB",
        "-B--,-G-,-BBB",
        "B---,-G-,BG-B"
    })
    void marksOfBothSitesApply(String theirs, String ours, String expected) {
        List<JobRecord> jobs = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            jobs.add(local.markProtected(backUp(CRIT, i)));
        }
        SplitSites sites = SplitSites.after(local);
        jobs.add(backUp(CRIT, 4));
        mark(local, jobs, theirs);
        mark(sites.active(), jobs, ours);

        assertThat(letters(BackupMarks.of(sites.merge(), CRIT), jobs)).isEqualTo(expected);
    }

    @Test
    void aDisputedGoodMarkMakesItsBackupSuspectSoThatItCannotExpireAsBad() {
        List<JobRecord> jobs = new ArrayList<>(List.of(local.markProtected(backUp(CRIT, 1))));
        mark(local, jobs, "S");
        SplitSites sites = SplitSites.after(local);
        for (int i = 2; i <= 4; i++) {
            jobs.add(backUp(CRIT, i));
        }
        mark(local, jobs, "-BGS");

        assertThat(BackupMarks.of(sites.merge(), CRIT).entries())
                .extracting(entry -> entry.mark().name())
                .containsExactly("SUSPECT", "BAD", "SUSPECT", "SUSPECT");
    }

    @ParameterizedTest
    @CsvSource({"-G-", "-GS", "-GG"})
    void aDisputedGoodMarkLeavesTheActiveSitesLaterBackupsBad(String theirs) {
        List<JobRecord> jobs = new ArrayList<>(List.of(local.markProtected(backUp(CRIT, 1))));
        SplitSites sites = SplitSites.after(local);
        TestCluster active = sites.active();
        jobs.add(backUp(CRIT, 2));
        jobs.add(backUp(CRIT, 3));
        jobs.add(active.complete(active.backup(CRIT, 4)));
        mark(local, jobs, theirs);
        mark(active, jobs, "B");
        BackupMarks merged = BackupMarks.of(sites.merge(), CRIT);

        assertThat(letters(merged, jobs)).isEqualTo("BSSB");
        mark(active, jobs, "-GG");
        assertThat(letters(BackupMarks.of(active.state(), CRIT), jobs)).isEqualTo("BGGB");
    }

    private static String letters(BackupMarks marks, List<JobRecord> jobs) {
        return jobs.stream()
                .map(job -> marks.markOf(job.row().orElseThrow()))
                .map(mark -> mark.map(found -> found.name().substring(0, 1)).orElse("-"))
                .collect(Collectors.joining());
    }

    private static void mark(TestCluster site, List<JobRecord> jobs, String letters) {
        for (int i = 0; i < letters.length(); i++) {
            CatalogRecord row = jobs.get(i).row().orElseThrow();
            BackupMarks marks = BackupMarks.of(site.state(), CRIT);
            char letter = letters.charAt(i);
            if (letter == 'S') {
                site.apply(marks.withSuspect(row.piece(), row.backupTimeMicros(), "encrypted")
                        .toCommand());
            } else if (letter != '-') {
                site.apply(marks.withJudgement(row.piece(), row.backupTimeMicros(), letter == 'G')
                        .toCommand());
            }
        }
    }

    @Test
    void aClientWithBackupsComesWithItsGroupAndPolicy() {
        SplitSites sites = SplitSites.after(local);
        addLegalGroup(local, 1);
        addShop().set(SHOP, Map.of("group", "legal"));
        backUp(SHOP, 1);

        assertThat(sites.merge().holds()).isEmpty();
        assertThat(sites.ours(SHOP)).isEqualTo(sites.theirs(SHOP));
        assertThat(sites.active().lookup().retentionOf(SHOP))
                .isEqualTo(local.lookup().retentionOf(SHOP));
    }

    @Test
    void itIsHeldIfItsPolicyIsAnotherOneHere() {
        SplitSites sites = SplitSites.after(local);
        addLegalGroup(local, 1);
        addLegalGroup(sites.active(), 2);
        addShop().set(SHOP, Map.of("group", "legal"));
        backUp(SHOP, 1);

        assertThat(sites.merge().holdOn(TestCluster.pieceId(1), SHOP)).isPresent();
    }

    private static void addLegalGroup(TestCluster site, int number) {
        site.put(new PolicyResource("long", Retention.of(Duration.ofDays(900 / number)), PolicyResource.GreenAt.LOCAL)
                .toResource(new UUID(0x71, number)));
        site.put(new GroupResource("legal", "nightly", "long", "disk").toResource(new UUID(0x72, number)));
    }

    @Test
    void aClientWithoutBackupsIsLeftToTheOperator() {
        SplitSites sites = SplitSites.after(local);
        addShop();

        assertThat(sites.merge().resource(SHOP)).isEmpty();
        assertThat(sites.change(SHOP).kind()).isEqualTo(DivergenceDetector.Kind.ADDITIVE);
    }

    @ParameterizedTest
    @CsvSource({"shop,127.10.11.25:3456,shop-returned-00000007", "store,127.10.11.24:3456,shop"})
    void aClientWhoseNameOrAddressIsTakenComesRetired(String other, String address, String name) {
        SplitSites sites = SplitSites.after(local);
        addShop();
        backUp(SHOP, 1);
        sites.active().put(TestCluster.client(other, address, "").toResource(new UUID(0xc11, 8)));

        assertThat(sites.merge()
                        .addresses()
                        .clientAt(Endpoint.parse(address))
                        .orElseThrow()
                        .name())
                .isEqualTo(other);
        assertThat(sites.ours(SHOP).name()).isEqualTo(name);
        assertThat(ClientResource.of(sites.ours(SHOP)).retired()).isTrue();
    }

    @Test
    void aClientThatWasRemovedHereComesBackRetired() {
        SplitSites sites = SplitSites.after(local);
        backUp(NONCRIT, 1);
        sites.active().delete(NONCRIT);
        sites.merge();

        assertThat(ClientResource.of(sites.ours(NONCRIT)).retired()).isTrue();
    }

    @Test
    void applyingWritesOnlyTheFieldsThatTheLostSiteChanged() {
        SplitSites sites = SplitSites.after(local);
        local.set(CRIT, Map.of("sourcePath", "/srv"));
        sites.active().set(CRIT, Map.of("owner", "bob"));
        sites.active().put(sites.ours(CRIT).withOptional("clientSecret.2", "AAAA"));
        sites.merge();
        assertThat(sites.ours(CRIT).info()).containsEntry("sourcePath", "/data");

        Resource applied = sites.apply(CRIT);

        assertThat(applied.info()).containsEntry("sourcePath", "/srv").containsEntry("owner", "bob");
        assertThat(applied.optional()).containsKey("clientSecret.2");
    }

    @Test
    void applyingKeepsThisSitesConfirmationOfAMachine() {
        SplitSites sites = SplitSites.after(local);
        MachinesInService before = MachinesInService.of(local.state(), CRIT);
        local.apply(
                before.withMachineInService(List.of("/etc"), Site.DR, 1, _ -> 0).toCommand());
        sites.active()
                .apply(before.withMachineInService(List.of("/data"), Site.DR, 2, _ -> 0)
                        .toCommand());

        sites.apply(sites.merge()
                .divergenceReports()
                .getFirst()
                .resources()
                .getFirst()
                .id());

        assertThat(MachinesInService.of(sites.active().state(), CRIT)
                        .unconfirmedSources(List.of("/etc", "/data"), Site.DR, 3))
                .isEmpty();
    }

    /** Both sites were active, and each went on with its own machine. */
    @ParameterizedTest
    @CsvSource({"/data, /data", "/data/db, /data"})
    void twoMachinesInServiceAreAConflict(String confirmed, String source) {
        SplitSites sites = SplitSites.after(local);
        local.apply(MachinesInService.of(local.state(), CRIT)
                .withMachineInService(List.of(confirmed), Site.DR, 60_000_000, _ -> 0)
                .toCommand());
        UUID item = sites.merge()
                .divergenceReports()
                .getFirst()
                .resources()
                .getFirst()
                .id();

        ReconcileView.Setting setting = ReconcileReport.setting(sites.change(item));

        assertThat(setting.classification()).isEqualTo("CONFLICT");
        assertThat(setting.resource()).isEqualTo("crit");
        assertThat(setting.detail()).contains("both machines were in service");
        assertThat(setting.differences())
                .extracting(ReconcileView.Difference::theirs)
                .contains("stand-in from 1970-01-01T00:01:00Z: " + confirmed);

        sites.apply(item);
        assertThat(MachinesInService.of(sites.active().state(), CRIT)
                        .unconfirmedSources(List.of(source), Site.LOCAL, Long.MAX_VALUE))
                .containsExactly(confirmed);
    }

    /** The original's backups of that time would become unconfirmed, although it is in service again. */
    @Test
    void aStandInThatWasInServiceOnlyForAWhileIsAConflictToo() {
        SplitSites sites = SplitSites.after(local);
        local.apply(MachinesInService.of(local.state(), CRIT)
                .withMachineInService(List.of("/data"), Site.DR, 1, _ -> 0)
                .withMachineInService(List.of("/data"), Site.LOCAL, 2, _ -> 0)
                .toCommand());
        UUID item = sites.merge()
                .divergenceReports()
                .getFirst()
                .resources()
                .getFirst()
                .id();

        assertThat(sites.change(item).kind()).isEqualTo(DivergenceDetector.Kind.CONFLICT);
    }

    @Test
    void aSharedSourceTakesNoMachineOutOfService() {
        SplitSites sites = SplitSites.after(local);
        local.apply(MachinesInService.of(local.state(), CRIT)
                .withReplicated(List.of("/data"), true)
                .toCommand());
        UUID item = sites.merge()
                .divergenceReports()
                .getFirst()
                .resources()
                .getFirst()
                .id();

        assertThat(sites.change(item).kind()).isEqualTo(DivergenceDetector.Kind.ADDITIVE);
    }

    private TestCluster addShop() {
        return local.put(TestCluster.client("shop", "127.10.11.24:3456", "").toResource(SHOP));
    }

    private JobRecord backUp(UUID client, int number) {
        return local.complete(local.backup(client, number));
    }
}
