package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a client's own sources and its whole system share one backup. */
class SystemBackupTest {
    private final TestCluster cluster = TestCluster.create();
    private Client client;
    private JobRecord backup;

    @BeforeEach
    void backUp() {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "/\n/srv\n/srv/www\npostgres://shop", "system", "true"));
        client = cluster.lookup().client("crit");
        Job job = JobPlanner.backup(cluster.lookup(), client, TestCluster.jobId(1), TestCluster.pieceId(1));
        backup = cluster.complete(cluster.open(job, "backup", client.id(), "full"));
    }

    private List<String> confirmedBy(String from, String target) {
        CatalogRecord row = backup.row().orElseThrow();
        Job restore = JobPlanner.restore(
                row,
                client,
                RestoreSpec.to(target)
                        .withPaths(Objects.toString(from, ""), List.of())
                        .withOverwrite(Overwrite.ALWAYS),
                TestCluster.jobId(2));
        return InPlaceRestores.sourcesRestoredInPlace(restore, row);
    }

    @Test
    void theBackupListsTheSystemBesideTheSources() {
        Identifier input = backup.input();

        assertThat(Source.several(input)).containsExactly("/", "/srv", "postgres://shop", "rescue://system");
        assertThat(Source.methodsOf(input)).containsExactly("files", "postgres", "rescue");
        assertThat(input.has(Source.LOCAL_FILE_SYSTEMS)).isTrue();
        assertThat(JobPlanner.coversAllSources(input, client.view())).isTrue();
        assertThat(JobPlanner.coversAllSources(List.of("/", "postgres://shop"), client.view()))
                .isFalse();
    }

    @Test
    void anOwnersCopiesAreNotBackedUpWithTheSystem() {
        cluster.put(new OwnerResource("finance", List.of(), Optional.of("/var/tests"), Optional.empty())
                        .toResource(new UUID(0x0e, 1)))
                .set(TestCluster.CRIT, Map.of("owner", "finance"));

        assertThat(JobOrderFactory.backupOrder(cluster.lookup(), backup, RequestContext.getDefaultInstance())
                        .getBackup()
                        .getExcludeList())
                .containsExactly("/var/tests/test-*", "/var/tests/copy-*");
    }

    @Test
    void plansAndWarmCopiesNeverRestoreTheSystem() {
        assertThat(client.view().separateSources()).containsExactly("/srv", "postgres://shop");
    }

    @Test
    void listsNameTheSystem() {
        assertThat(client.view().sourcesText()).isEqualTo("whole system, /srv, postgres://shop");
    }

    @Test
    void aRescueConfirmsAllFilesButNoDatabase() {
        assertThat(confirmedBy("rescue:/system", "rescue://system")).containsExactly("/", "/srv", "rescue://system");
        assertThat(confirmedBy("srv", "/srv")).containsExactly("/srv");
    }

    @Test
    void aRescueDoesNotConfirmAFileSystemThatItLeftOut() {
        TestCluster dr = cluster.failover(new Epoch(2, Site.DR));
        JobRecord job = dr.backup(TestCluster.CRIT, 2);
        List<String> sources = List.of("/", "/srv", "/share/www");

        MachinesInService machines = MachineConfirmer.withJobMachineInService(
                dr.state(), job, sources, List.of("/media/disk", "/share"), job.openedMicros());

        assertThat(machines.unconfirmedSources(sources, Site.DR, Long.MAX_VALUE))
                .containsExactlyInAnyOrder("/media/disk", "/share", "/share/www");
    }

    @Test
    void aRescueWithAShortenedListOfLeftOutFoldersConfirmsNone() {
        TestCluster dr = cluster.failover(new Epoch(2, Site.DR));
        JobRecord job = dr.backup(TestCluster.CRIT, 2);
        List<String> sources = List.of("/", "/srv");
        Outcome reported = Outcome.newBuilder().addUnmounted("/srv/a\tb").build();

        MachinesInService machines = MachineConfirmer.withJobMachineInService(
                dr.state(),
                job,
                sources,
                AgentReportTruncator.truncate(reported).getUnmountedList(),
                job.openedMicros());

        assertThat(machines.unconfirmedSources(sources, Site.DR, Long.MAX_VALUE))
                .isEqualTo(sources);
    }

    @Test
    void aStandInWithItsOwnSystemIsChosenForTheSourcesThatItServes() {
        BackupFacts standIn = new BackupFacts(
                "/",
                "mixed/full",
                1,
                "NORMAL",
                Map.of(
                        CatalogRecord.SOURCES,
                        "/\n/srv\nrescue://system",
                        BackupFacts.UNCONFIRMED,
                        "/\nrescue://system"));

        assertThat(List.of("/srv", "/srv/www"))
                .allMatch(path -> BackupQuery.UNDATED.containing(path).allows(standIn));
        assertThat(List.of("", "/", "/etc", "rescue://system"))
                .noneMatch(path -> BackupQuery.UNDATED.containing(path).allows(standIn));
    }
}
