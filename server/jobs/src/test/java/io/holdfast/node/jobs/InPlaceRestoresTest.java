package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which restores put a machine into service. */
class InPlaceRestoresTest {
    private final TestCluster cluster = TestCluster.create();

    @ParameterizedTest
    @CsvSource({
        // sources, folder in the backup, included path, target, overwrite, confirmed
        "/data, , , /data/, CHANGED, /data",
        "/data, , , /data, NEVER, ",
        "/data, , , /data, OLDER, ",
        "/data, , , /copy, REFUSE, ",
        "/data, , docs, /data, ALWAYS, ",
        "/data, docs, docs, /data/docs, ALWAYS, ",
        "/srv/a /srv/b, , , /srv, ALWAYS, /srv/a /srv/b",
        "/srv/a /srv/b, a, a, /srv/a, ALWAYS, /srv/a",
        "/srv/a /srv/b, a, a, /srv/b, ALWAYS, ",
        "/etc postgres://shop, , , /, ALWAYS, /etc",
        "/etc postgres://shop, postgres:/shop, , postgres://shop?trusted, ALWAYS, postgres://shop",
        "postgres://shop, , , postgres://copy, REFUSE, ",
        "postgres://shop, , , postgres://shop?server:test, REFUSE, ",
        "postgres://shop, , , /dump, REFUSE, ",
        "files:///xyz?device:fc0, , , files:///xyz?device:fc0, ALWAYS, files:///xyz?device:fc0",
        "files:///xyz?device:fc0, , , files:///xyz?device:fc1, ALWAYS, ",
        "rclone://sftp:docs, , , rclone://sftp:/docs, ALWAYS, ",
        "mariadb://shop, , , mariadb://shop?until:2026, ALWAYS, ",
        "pgbase://main, , , pgbase:///srv/pg, REFUSE, pgbase://main"
    })
    void onlyAWholeSourceInItsOwnPlaceCounts(
            String sources, String from, String include, String target, Overwrite overwrite, String confirmed) {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", sources.replace(' ', '\n')));
        var client = cluster.lookup().client("crit");
        CatalogRecord row = cluster.complete(cluster.open(
                        JobPlanner.backup(cluster.lookup(), client, TestCluster.jobId(1), TestCluster.pieceId(1)),
                        "backup",
                        client.id(),
                        "full"))
                .row()
                .orElseThrow();
        JobRecord restore = cluster.open(
                JobPlanner.restore(
                        row,
                        client,
                        RestoreSpec.to(target)
                                .withPaths(
                                        Objects.toString(from, ""),
                                        Stream.ofNullable(include).toList())
                                .withOverwrite(overwrite),
                        TestCluster.jobId(2)),
                "restore",
                client.id(),
                "");

        assertThat(String.join(" ", InPlaceRestores.sourcesRestoredInPlace(restore.job(), row)))
                .isEqualTo(confirmed == null ? "" : confirmed);
    }

    @Test
    void laterDataCountsUnlessItIsUnconfirmedOrBad() {
        String server = "pgbase://main";
        BackupFacts base = new BackupFacts(server, "pgbase/full", 5_000_000, "NORMAL", Map.of());
        BackupFacts wal = new BackupFacts("pgwal://main", "pgwal/log", 1_000_000, "NORMAL", Map.of("covers", "1-9"));
        BackupFacts bad = new BackupFacts(server, "pgbase/full", 20_000_000, "NORMAL", Map.of("mark", "bad"));
        BackupFacts stale = new BackupFacts(server, "pgbase/full", 30_000_000, "NORMAL", Map.of("unconfirmed", server));
        List<BackupFacts> history = List.of(stale, bad, base, wal);

        assertThat(InPlaceRestores.hasLatestData(wal, server, history)).isTrue();
        assertThat(InPlaceRestores.hasLatestData(base, server, history)).isFalse();
        assertThat(InPlaceRestores.hasLatestData(stale, server, history)).isFalse();
    }
}
