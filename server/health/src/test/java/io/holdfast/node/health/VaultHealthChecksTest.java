package io.holdfast.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.api.VaultView.State;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.view.BackupCopies;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class VaultHealthChecksTest {

    private final TestCluster cluster = TestCluster.create();
    private final Map<Site, Long> silent = new HashMap<>();
    private final List<String> keeping = new ArrayList<>();
    private final long start = cluster.now();

    VaultHealthChecksTest() {
        cluster.put(EditableResourceType.VAULT.toResource(
                Uuid7.of(start / 1000, 1, 1), "far", Map.of("location", "/mnt/far"), "", Optional.empty()));
    }

    private static VaultView vault(
            State state, boolean removable, @Nullable Long waitingSince, @Nullable Long written) {
        return new VaultView(
                "far",
                "/mnt/far",
                "P35D",
                List.of(),
                removable,
                state,
                false,
                waitingSince == null ? 0 : 1,
                waitingSince == null ? null : Moment.of(waitingSince),
                0,
                state == State.FAILING ? "The disk is full." : null,
                written == null
                        ? List.of()
                        : List.of(new VaultView.Disk(new UUID(1, 1), true, 1, 1, Moment.of(written), null)),
                null);
    }

    private BackupCopies copies(VaultView... vaults) {
        return new BackupCopies(cluster.lookup(), silent, List.of(vaults), _ -> keeping);
    }

    private List<String> kinds(VaultView... vaults) {
        return HealthChecks.evaluate(
                        VaultHealthChecks.facts(copies(vaults), JobRecord::isProtected, cluster.now()), cluster.now())
                .stream()
                .map(StatusView.Need::kind)
                .toList();
    }

    private String copiesOf(JobRecord job, VaultView... vaults) {
        CatalogRecord row = job.row().orElseThrow();
        return copies(vaults)
                .of(row, BackupFactsReader.of(cluster.state(), row), job.isProtected())
                .words();
    }

    private JobRecord backUp() {
        return cluster.complete(cluster.backup(TestCluster.CRIT, 1));
    }

    @Test
    void aFailingVaultNeedsAttentionAtOnce() {
        assertThat(kinds(vault(State.FAILING, false, null, start))).containsExactly("vault-fails");
        assertThat(kinds(vault(State.UNKNOWN, false, null, null))).isEmpty();
    }

    @Test
    void aNewVaultHasHoursForOldBackups() {
        VaultView first = vault(State.BUSY, false, start - Micros.of(Duration.ofDays(30)), start);
        assertThat(kinds(first)).isEmpty();
        cluster.pass(Duration.ofHours(7));
        assertThat(kinds(first)).containsExactly("vault-behind");
        assertThat(kinds(vault(State.BUSY, false, cluster.now(), start))).isEmpty();
    }

    @Test
    void aDiskMayBeAwayForEightDaysOrWhileNothingWaits() {
        cluster.pass(Duration.ofDays(7));
        assertThat(kinds(vault(State.AWAY, true, start, start))).isEmpty();
        cluster.pass(Duration.ofDays(2));
        assertThat(kinds(vault(State.AWAY, true, start, start))).containsExactly("vault-behind");
        assertThat(kinds(vault(State.AWAY, true, start, null))).containsExactly("vault-behind");
        assertThat(kinds(vault(State.AWAY, true, null, start))).isEmpty();
    }

    @Test
    void aLostSiteLeavesOneCopyUnlessAVaultIsCurrent() {
        backUp();
        silent.put(Site.DR, cluster.now());
        assertThat(kinds()).isEmpty();
        cluster.pass(Duration.ofHours(7));
        assertThat(kinds()).containsExactly("one-copy");
        assertThat(kinds(vault(State.AWAY, true, start, start))).containsExactly("one-copy");
        assertThat(kinds(vault(State.BUSY, false, cluster.now(), start))).isEmpty();
        assertThat(kinds(vault(State.CURRENT, false, null, start))).isEmpty();
    }

    @Test
    void aPolicyAsksForCopiesOfABackupThatHadTimeToGetThem() {
        cluster.state()
                .resources(Resource.Type.POLICY)
                .forEach(policy -> cluster.set(policy.resource().id(), Map.of("copies", "3")));
        cluster.markProtected(backUp());
        VaultView seen = vault(State.AWAY, true, null, start);
        assertThat(kinds(seen)).isEmpty();
        cluster.pass(Duration.ofHours(7));
        assertThat(kinds(seen)).containsExactly("few-copies");
        assertThat(kinds(vault(State.AWAY, true, null, null))).isEmpty();
        keeping.add("far");
        assertThat(kinds(seen)).isEmpty();
    }

    @Test
    void copiesFollowProtectionExpiryAndWhatIsKnown() {
        JobRecord job = backUp();
        assertThat(copiesOf(job)).isEqualTo("local");
        job = cluster.markProtected(job);
        assertThat(copiesOf(job, vault(State.BUSY, false, start, start))).isEqualTo("local, dr");
        assertThat(copiesOf(job, vault(State.AWAY, true, null, null))).isEqualTo("local, dr, far unknown");
        keeping.add("far");
        silent.put(Site.DR, start);
        assertThat(copiesOf(job, vault(State.AWAY, true, null, start))).isEqualTo("local, far, dr unknown");
        silent.clear();
        cluster.expireAt(Site.LOCAL, job);
        assertThat(copiesOf(job)).isEqualTo("dr");
    }

    @Test
    void aBackupThatAFailoverLeftBehindIsNotAtDr() {
        JobRecord job = backUp();
        cluster.failover(new Epoch(2, Site.DR));
        silent.put(Site.LOCAL, start);
        assertThat(copiesOf(job)).isEqualTo("local unknown");
    }
}
