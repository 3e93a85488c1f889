package io.holdfast.node.retention;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What the policy "last 1" keeps of a host whose guest b is gone. */
class VanishedGuestsTest {
    private static final String A = "libvirt://a";
    private static final String B = "libvirt://b";

    private final TestCluster cluster = TestCluster.create();
    private final List<CatalogRecord> rows = new ArrayList<>();

    private void backUp(List<String> sources, String failed) {
        CatalogRecord row =
                cluster.complete(cluster.backup(CRIT, rows.size() + 1)).row().orElseThrow();
        Map<String, String> fields = new HashMap<>(row.optional());
        fields.put(CatalogRecord.SOURCES, String.join("\n", sources));
        fields.put(
                "sourceFiles",
                String.join(
                        "\n",
                        sources.stream().map(s -> s.equals(failed) ? "-1" : "1").toList()));
        if (!failed.isEmpty()) {
            fields.put(JobRecord.MISSING_SOURCES_KEY, failed);
        }
        rows.add(row.with(0, fields));
        cluster.pass(Duration.ofDays(1));
    }

    private List<Integer> keptIf(GuestState state) {
        cluster.set(CRIT, Map.of("sourcePath", "libvirt://*"));
        cluster.apply(
                FoundGuests.of(cluster.state(), cluster.lookup().client(CRIT).orElseThrow())
                        .orElseThrow()
                        .with(List.of("b"), state)
                        .toCommand());
        RetentionGrouping grouping = new RetentionGrouping(cluster.lookup(), rows);
        Retention policy = Retention.parse("last 1");
        List<UUID> ids = rows.stream().map(CatalogRecord::piece).toList();
        var pieces = rows.stream()
                .map(row -> new SiteRetentionPlan.Piece(
                        row.piece(),
                        grouping.seriesKey(row),
                        row.backupTimeMicros(),
                        policy,
                        policy,
                        false,
                        false,
                        true,
                        true,
                        Set.of(),
                        grouping.countingOf(row)))
                .toList();
        return SiteRetentionPlan.of(pieces, cluster.now(), true, Site.LOCAL).verdicts().stream()
                .map(grouping::keepLastOfGoneGuest)
                .filter(verdict -> !verdict.keepingSites().isEmpty())
                .map(verdict -> ids.indexOf(verdict.piece().id()))
                .sorted()
                .toList();
    }

    @Test
    void itsLastBackupStaysUntilItIsReleased() {
        backUp(List.of(A, B), "");
        backUp(List.of(A, B), "");
        backUp(List.of(A), "");
        backUp(List.of(A), "");

        assertThat(keptIf(GuestState.VANISHED)).containsExactly(1, 3);
        assertThat(keptIf(GuestState.ACKNOWLEDGED)).containsExactly(1, 3);
        assertThat(keptIf(GuestState.RELEASED)).containsExactly(3);
    }

    @Test
    void aBackupInWhichItFailedIsNotItsLast() {
        backUp(List.of(A, B), A);
        backUp(List.of(A, B), B);
        backUp(List.of(A), "");

        assertThat(keptIf(GuestState.VANISHED)).contains(0);
        assertThat(keptIf(GuestState.RELEASED)).doesNotContain(0);
    }
}
