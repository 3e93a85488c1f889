package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.gc.RetentionPlan;
import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.chunk.gc.SiteRetentionPlan.Piece;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What retention lets go at one site, against what the other one was found to hold. */
class RetentionServiceTest {
    private static final long DAY = 86_400_000_000L;
    private static final long NOW = 1_000 * DAY;

    private final Set<UUID> atDr = new HashSet<>();
    private final List<String> asked = new ArrayList<>();

    private static UUID id(int days) {
        return new UUID(1, days);
    }

    /** Pieces of so many days each, which are DR_PROTECTED. */
    private static List<Piece> pieces(String local, String dr, int... days) {
        List<Piece> pieces = new ArrayList<>();
        for (int day : days) {
            pieces.add(new Piece(
                    id(day),
                    "crit",
                    NOW - day * DAY,
                    Retention.parse(local),
                    Retention.parse(dr),
                    false,
                    false,
                    true,
                    true,
                    Set.of(),
                    RetentionPlan.Counting.PLAIN));
        }
        return pieces;
    }

    private Map<UUID, Set<Site>> expires(List<Piece> pieces) throws InterruptedException {
        SiteRetentionPlan plan = RetentionService.plan(pieces, NOW, true, Site.LOCAL, (site, some) -> {
            asked.add(site.word()
                    + some.stream().map(UUID::getLeastSignificantBits).toList());
            Set<UUID> held = new HashSet<>(some);
            held.retainAll(atDr);
            return held;
        });
        Map<UUID, Set<Site>> expires = new HashMap<>();
        plan.expiring().forEach(v -> expires.put(v.piece().id(), v.expiringSites()));
        return expires;
    }

    @Test
    void nobodyIsAskedWhereOneRetentionRulesOverBoth() throws Exception {
        assertThat(expires(pieces("last 1", "last 1", 1, 2))).isEqualTo(Map.of(id(2), Set.of(Site.LOCAL, Site.DR)));
        assertThat(asked).isEmpty();
    }

    @Test
    void whatDrKeepsAloneGoesAtLocalOnceDrWasFoundToHoldIt() throws Exception {
        List<Piece> pieces = pieces("P3D", "P30D", 1, 10, 11);
        atDr.add(id(10));
        assertThat(expires(pieces)).isEqualTo(Map.of(id(10), Set.of(Site.LOCAL)));
        assertThat(asked).containsExactly("dr[10, 11]");
    }

    @Test
    void whatIsKeptInThePlaceOfALackingOneIsAskedForToo() throws Exception {
        List<Piece> pieces = pieces("last 1", "last 2", 1, 2, 3, 4);
        atDr.add(id(4));
        assertThat(expires(pieces)).isEqualTo(Map.of(id(4), Set.of(Site.LOCAL)));
        assertThat(asked).containsExactly("dr[2]", "dr[3]", "dr[4]");
        asked.clear();
        atDr.add(id(3));
        assertThat(expires(pieces)).isEqualTo(Map.of(id(3), Set.of(Site.LOCAL), id(4), Set.of(Site.LOCAL, Site.DR)));
        assertThat(asked).containsExactly("dr[2]", "dr[3]");
    }

    /** "last 7" would let the good ones go, or these at once. */
    @Test
    void whatLacksASourceIsCountedByItself() {
        TestCluster cluster = TestCluster.create();
        var whole = cluster.complete(cluster.backup(TestCluster.CRIT, 1)).row().orElseThrow();
        var next = cluster.complete(cluster.backup(TestCluster.CRIT, 2)).row().orElseThrow();
        var lacks = cluster.complete(
                        cluster.backup(TestCluster.CRIT, 3), 7, Map.of(JobRecord.MISSING_SOURCES_KEY, "/data/b"))
                .row()
                .orElseThrow();
        assertThat(RetentionService.seriesKey(next)).isEqualTo(RetentionService.seriesKey(whole));
        assertThat(RetentionService.seriesKey(lacks)).isNotEqualTo(RetentionService.seriesKey(whole));
        var unread = cluster.complete(cluster.backup(TestCluster.CRIT, 4), 7, Map.of(JobRecord.LEFT_OUT_KEY, "1"))
                .row()
                .orElseThrow();
        assertThat(RetentionService.seriesKey(unread)).isNotEqualTo(RetentionService.seriesKey(whole));
        var other = cluster.complete(cluster.backup(TestCluster.CRIT, 5), 7, Map.of("sources", "/data/a\n/data/b"))
                .row()
                .orElseThrow();
        assertThat(RetentionService.seriesKey(other)).isNotEqualTo(RetentionService.seriesKey(whole));
    }

    @Test
    void whatIsEndedByNameDoesNotStayAsLongAsItsPolicySays() {
        PendingExpiry ending =
                new PendingExpiry(id(1), Optional.empty(), 0, 7 * DAY, "alice", "expired manually: wrong");
        assertThat(RetentionService.reason(Optional.of(ending), "kept for P35D"))
                .isEqualTo("expired manually: wrong; it expires at"
                        + " 1970-01-08T00:00:00.000000Z, unless that is undone");
        assertThat(RetentionService.reason(Optional.empty(), "kept for P35D")).isEqualTo("kept for P35D");
    }

    @Test
    void aBackupCountsInItsSchedulesZoneAndForTheListsThatItHolds() {
        TestCluster cluster = TestCluster.create().set(TestCluster.NIGHTLY, Map.of("zone", "Europe/Berlin"));
        List<CatalogRecord> rows = new ArrayList<>();
        for (Map<String, String> fields : List.of(
                Map.of("sources", "/a"),
                Map.of("sources", "/a/in"),
                Map.of("sources", "/a\n/dropped"),
                Map.of("sources", "/b", JobRecord.PARTIAL_KEY, "true"),
                Map.of("sources", "/a\n/b", JobRecord.MISSING_SOURCES_KEY, "/a"),
                Map.of("sources", "/a\n/b"))) {
            rows.add(cluster.complete(cluster.backup(TestCluster.CRIT, rows.size() + 1), 7, fields)
                    .row()
                    .orElseThrow());
        }
        RetentionGrouping counting = new RetentionGrouping(cluster.lookup(), rows);
        assertThat(counting.countingOf(rows.getLast()).zone()).contains(ZoneId.of("Europe/Berlin"));
        assertThat(counting.countingOf(rows.getLast()).alsoFor())
                .containsExactlyInAnyOrder(
                        RetentionService.seriesKey(rows.get(0)),
                        RetentionService.seriesKey(rows.get(1)),
                        RetentionService.seriesKey(rows.get(3)),
                        RetentionService.seriesKey(rows.get(4)));
        assertThat(counting.countingOf(rows.get(4)).alsoFor()).isEmpty();

        for (UUID excluding : List.of(TestCluster.CRIT, TestCluster.GROUP)) {
            cluster.set(excluding, Map.of("exclude", "in"));
            assertThat(new RetentionGrouping(cluster.lookup(), rows)
                            .countingOf(rows.getLast())
                            .alsoFor())
                    .containsExactlyInAnyOrder(
                            RetentionService.seriesKey(rows.get(0)),
                            RetentionService.seriesKey(rows.get(3)),
                            RetentionService.seriesKey(rows.get(4)));
            cluster.set(excluding, Map.of("exclude", ""));
        }
    }

    @Test
    void nothingOutlivesItsPolicyOnceEverySourceHasANewerGoodBackup() {
        List<String> lists = List.of("/a", "/b", "/a/in", "/a\n/b");
        List<Map<String, String>> flaws = List.of(
                Map.of(),
                Map.of(JobRecord.PARTIAL_KEY, "true"),
                Map.of(JobRecord.LEFT_OUT_KEY, "1"),
                Map.of(JobRecord.MISSING_SOURCES_KEY, "/a"));
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            TestCluster cluster = TestCluster.create();
            List<CatalogRecord> rows = new ArrayList<>();
            int good = 1 + random.nextInt(6);
            for (int n = 0; n <= 6; n++) {
                Map<String, String> fields = new HashMap<>(
                        n == good ? Map.of() : flaws.get(n > good ? 2 + random.nextInt(2) : random.nextInt(4)));
                fields.put("sources", n == good ? lists.getLast() : lists.get(random.nextInt(4)));
                rows.add(cluster.complete(cluster.backup(TestCluster.CRIT, n + 1), 7, fields)
                        .row()
                        .orElseThrow());
            }
            RetentionGrouping grouping = new RetentionGrouping(cluster.lookup(), rows);
            List<RetentionPlan.Piece> pieces = rows.stream()
                    .map(row -> new RetentionPlan.Piece(
                            row.piece(),
                            grouping.seriesKey(row),
                            row.backupTimeMicros(),
                            Retention.parse("P1D"),
                            false,
                            true,
                            false,
                            grouping.countingOf(row)))
                    .toList();

            assertThat(RetentionPlan.of(pieces, cluster.now() + 2 * DAY, true).expiring())
                    .extracting(verdict -> verdict.piece().id())
                    .as("seed %d", seed)
                    .containsAll(rows.subList(0, good).stream()
                            .map(CatalogRecord::piece)
                            .toList())
                    .doesNotContain(rows.get(good).piece());
        }
    }

    private static String seriesOfImport(String field, String value) {
        return RetentionService.seriesKey(new CatalogRecord(
                UUID.randomUUID(),
                TestCluster.CRIT,
                "crit",
                "/",
                "files/import",
                "",
                "",
                1,
                2,
                0,
                "main",
                Map.of(CatalogRecord.IMPORTED, "borg/1", field, value)));
    }

    @Test
    void anImportDisplacesOnlyThoseKnownToBeOfItsJob() {
        assertThat(seriesOfImport("importSeries", "a"))
                .isEqualTo(seriesOfImport("importSeries", "a"))
                .isNotEqualTo(seriesOfImport("importSeries", "b"));
        assertThat(seriesOfImport("sources", "/a")).isEqualTo(seriesOfImport("sources", "/a"));
        assertThat(seriesOfImport("files", "1")).as("of unknown paths").isNotEqualTo(seriesOfImport("files", "1"));
    }
}
