package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.jobs.MissingSourceDetector.Kind;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MissingSourceDetectorTest {
    private static final List<String> SOURCES = List.of("/srv/a", "/srv/b");

    private final TestCluster cluster = TestCluster.create();

    private List<MissingSourceDetector> next(int number, String level, long files) {
        JobRecord job = cluster.backup(TestCluster.CRIT, number, level);
        return MissingSourceDetector.detect(
                cluster.state(), job, Outcome.newBuilder().setFilesTotal(files).build());
    }

    @Test
    void aSourceThatLostMostOfItsFilesIsToldOf() {
        assertThat(next(1, "incremental", 0)).isEmpty();
        cluster.complete(cluster.backup(TestCluster.CRIT, 2), 200);
        assertThat(next(3, "incremental", 0)).containsExactly(new MissingSourceDetector("/data", Kind.FILES, 200, 0));
        assertThat(next(4, "incremental", 99)).containsExactly(new MissingSourceDetector("/data", Kind.FILES, 200, 99));
        assertThat(next(5, "incremental", 100)).isEmpty();
        assertThat(next(6, "full", 0)).as("reading everything accepts nothing").hasSize(1);
        assertThat(detectNone(accepting(7, "/data", List.of()))).isEmpty();
    }

    private List<MissingSourceDetector> detectNone(JobRecord job) {
        return MissingSourceDetector.detect(cluster.state(), job, Outcome.getDefaultInstance());
    }

    private JobRecord accepting(int number, String root, List<String> parts) {
        StateQueries queries = cluster.lookup();
        return cluster.open(
                JobPlanner.acceptingMissing(JobPlanner.backup(
                        queries,
                        queries.client("crit"),
                        root,
                        parts,
                        TestCluster.jobId(number),
                        TestCluster.pieceId(number))),
                "backup",
                TestCluster.CRIT,
                "incremental");
    }

    @Test
    void anotherClientsFilesAreNoMeasure() {
        cluster.complete(cluster.backup(TestCluster.NONCRIT, 1), 200);
        assertThat(next(2, "incremental", 0)).isEmpty();
    }

    @Test
    void theAdviceIsOfTheSourceThatWasBackedUp() {
        JobRecord job = cluster.backup(TestCluster.CRIT, 1, "incremental");
        MissingSourceDetector shrunk = new MissingSourceDetector("/data", Kind.FILES, 200, 0);
        assertThat(shrunk.warningMessage(job, crit()))
                .endsWith("accept it with: holdfast backup crit --accept-missing");
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "/srv"));
        assertThat(shrunk.warningMessage(job, crit()))
                .endsWith("accept it with: holdfast backup crit --source /data --accept-missing");
    }

    private ClientResource crit() {
        return cluster.lookup().client(TestCluster.CRIT).orElseThrow().view();
    }

    @Test
    void aLargeFileThatIsGoneIsMissedAmongManySmallOnes() {
        JobRecord first = cluster.backup(TestCluster.CRIT, 1);
        cluster.apply(new StateCommand.JobEnded(
                first.id(),
                JobState.COMPLETE,
                Optional.of(JobPlanner.catalogRow(cluster.lookup(), first, 1L << 30, Map.of())),
                Optional.of(ChunkId.of(new byte[32])),
                new JobTotals(70, 0, 1L << 30, 0, 0, 0, 0),
                "",
                Optional.empty()));
        JobRecord next = cluster.backup(TestCluster.CRIT, 2, "incremental");
        Outcome.Builder now = Outcome.newBuilder().setFilesTotal(69);
        assertThat(MissingSourceDetector.detect(
                        cluster.state(), next, now.setSourceBytes(1L << 29).build()))
                .isEmpty();
        assertThat(MissingSourceDetector.detect(
                        cluster.state(), next, now.setSourceBytes(5_000).build()))
                .singleElement()
                .satisfies(s -> assertThat(s.warningMessage(next, crit()))
                        .startsWith("Only 5.0 kB where the last good backup had 1.1 GB"));
    }

    @Test
    void aBackupOfNothingIsMissedHoweverSmallTheSourceWas() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1), 3);
        assertThat(next(2, "incremental", 1)).isEmpty();
        assertThat(next(3, "incremental", 0)).containsExactly(new MissingSourceDetector("/data", Kind.FILES, 3, 0));
        assertThat(detectNone(accepting(4, "/data", List.of()))).isEmpty();
    }

    @Test
    void aSourceThatIsBeingRestoredIsNotWhole() {
        JobRecord job = cluster.backup(TestCluster.CRIT, 1, "incremental");
        Outcome outcome = Outcome.newBuilder()
                .setFilesTotal(7)
                .addHalfRestored("/data/a")
                .addHalfRestored("/elsewhere")
                .build();
        assertThat(MissingSourceDetector.detect(cluster.state(), job, outcome))
                .containsExactly(new MissingSourceDetector("/data/a", Kind.HALF_RESTORED, 0, 0));
    }

    // ---------------------------------------------------------------- disks below a source

    private static Outcome mounts(List<String> mounted, List<String> unmounted) {
        return Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setFilesTotal(7)
                .addAllMounted(mounted)
                .addAllUnmounted(unmounted)
                .build();
    }

    private JobRecord endWith(JobRecord job, Outcome outcome) {
        return cluster.complete(
                job,
                7,
                MissingSourceDetector.catalogFields(
                        MissingSourceDetector.detect(cluster.state(), job, outcome), outcome));
    }

    @Test
    void aDiskThatIsNotMountedAnyMoreIsMissedUntilSomebodySaysThatItIsRight() {
        List<String> disk = List.of("/data/db");
        JobRecord first = cluster.backup(TestCluster.CRIT, 1);
        assertThat(MissingSourceDetector.expectedMountPoints(cluster.state(), first))
                .isEmpty();
        assertThat(endWith(first, mounts(disk, List.of())).isGoodBackup()).isTrue();
        for (int night = 2; night < 4; night++) {
            JobRecord next = cluster.backup(TestCluster.CRIT, night, "incremental");
            assertThat(MissingSourceDetector.expectedMountPoints(cluster.state(), next))
                    .isEqualTo(disk);
            JobRecord ended = endWith(next, mounts(List.of(), disk));
            assertThat(ended.isGoodBackup()).isFalse();
            assertThat(ended.row().orElseThrow().optional()).containsEntry("lacks", "/data/db");
        }
        JobRecord meant = accepting(4, "/data", List.of());
        assertThat(endWith(meant, mounts(List.of(), disk)).isGoodBackup()).isTrue();
        assertThat(MissingSourceDetector.expectedMountPoints(
                        cluster.state(), cluster.backup(TestCluster.CRIT, 5, "incremental")))
                .isEmpty();
    }

    /** Its words would stand in the record for years. */
    @Test
    void whatAnAgentSaysOfItsDisksIsBounded() {
        List<String> many = IntStream.range(0, 5_000)
                .mapToObj(i -> "/data/" + "x".repeat(900) + i)
                .toList();
        JobRecord first = endWith(cluster.backup(TestCluster.CRIT, 1), mounts(many, many));
        assertThat(first.isGoodBackup()).as("nobody had asked for these").isTrue();
        assertThat(first.row().orElseThrow().optional().get("mounted").length()).isLessThan(5_000);
    }

    // ---------------------------------------------------------------- several sources

    private JobRecord ofBoth(int number, String level) {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", String.join("\n", SOURCES)));
        return cluster.open(
                JobPlanner.backup(
                        cluster.lookup(),
                        cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                        "/srv",
                        SOURCES,
                        TestCluster.jobId(number),
                        TestCluster.pieceId(number)),
                "backup",
                TestCluster.CRIT,
                level);
    }

    private static Outcome outcome(Long... files) {
        return Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setFilesTotal(
                        Arrays.stream(files).mapToLong(f -> Math.max(0, f)).sum())
                .addAllSourceFiles(List.of(files))
                .build();
    }

    /** Ends a backup as a server does. */
    private JobRecord end(JobRecord job, Long... files) {
        Outcome outcome = outcome(files);
        Map<String, String> fields = MissingSourceDetector.catalogFields(
                MissingSourceDetector.detect(cluster.state(), job, outcome), outcome);
        return cluster.complete(job, outcome.getFilesTotal(), fields);
    }

    @Test
    void severalSourcesAreMeasuredByTheirBytesToo() {
        JobRecord first = ofBoth(1, "incremental");
        cluster.apply(new StateCommand.JobEnded(
                first.id(),
                JobState.COMPLETE,
                Optional.of(JobPlanner.catalogRow(cluster.lookup(), first, 1L << 30, Map.of())),
                Optional.of(ChunkId.of(new byte[32])),
                new JobTotals(70, 0, 1L << 30, 0, 0, 0, 0),
                "",
                Optional.empty()));
        JobRecord next = ofBoth(2, "incremental");
        Outcome.Builder now = outcome(50L, 20L).toBuilder();
        assertThat(MissingSourceDetector.detect(
                        cluster.state(), next, now.setSourceBytes(1L << 29).build()))
                .isEmpty();
        assertThat(MissingSourceDetector.detect(
                        cluster.state(), next, now.setSourceBytes(5_000).build()))
                .containsExactly(new MissingSourceDetector("/srv", Kind.BYTES, 1L << 30, 5_000));
    }

    @Test
    void eachOfSeveralSourcesIsMeasuredByItself() {
        assertThat(end(ofBoth(1, "incremental"), 1000L, 20L).isGoodBackup()).isTrue();
        JobRecord next = ofBoth(2, "incremental");
        assertThat(MissingSourceDetector.detect(cluster.state(), next, outcome(1000L, 9L)))
                .containsExactly(new MissingSourceDetector("/srv/b", Kind.FILES, 20, 9));
        assertThat(MissingSourceDetector.detect(cluster.state(), next, outcome(600L, 10L)))
                .isEmpty();
        assertThat(end(next, 1000L, 0L).isGoodBackup()).isFalse();
        assertThat(end(ofBoth(3, "incremental"), 1000L, 0L).isGoodBackup())
                .as("what is lost stays lost")
                .isFalse();
        assertThat(end(accepting(4, "/srv", SOURCES), 1000L, 0L).isGoodBackup()).isTrue();
        assertThat(end(ofBoth(5, "incremental"), 1000L, 3L).isGoodBackup()).isTrue();
        assertThat(end(ofBoth(6, "incremental"), 1000L, 0L).isGoodBackup())
                .as("few files come and go")
                .isTrue();
        assertThat(end(ofBoth(7, "incremental"), 1000L, 3L).isGoodBackup()).isTrue();
        assertThat(end(ofBoth(8, "incremental"), 1000L, -2L).isGoodBackup())
                .as("the folder itself is empty")
                .isFalse();
    }

    @Test
    void aSourceThatIsNotThereIsMissedHoweverTheBackupWasOrdered() {
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", String.join("\n", SOURCES)));
        JobRecord first = end(accepting(1, "/srv", SOURCES), 5L, -1L);
        assertThat(first.isGoodBackup()).isFalse();
        assertThat(first.row().orElseThrow().optional()).containsEntry("lacks", "/srv/b");
        assertThat(new MissingSourceDetector("/srv/b", Kind.GONE, 0, 0).warningMessage(first, crit()))
                .contains("/srv/b is missing, or a symlink")
                .as("the others stay")
                .endsWith("holdfast client set crit --source /srv/a");
    }

    @Test
    void aRestoreFromAPieceWithAMissingSourceNamesOneThatHasIt() {
        JobRecord whole = end(ofBoth(1, "incremental"), 50L, 50L);
        JobRecord lacks = end(ofBoth(2, "incremental"), 50L, -1L);
        assertThat(MissingSourceDetector.missingSources(lacks.row().orElseThrow(), List.of("a")))
                .isEmpty();
        assertThat(MissingSourceDetector.missingSources(lacks.row().orElseThrow(), List.of("a", "b/c")))
                .containsExactly("/srv/b");
        JobRecord restore = cluster.open(
                JobPlanner.restore(
                        lacks.row().orElseThrow(),
                        cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                        RestoreSpec.to("/restore"),
                        TestCluster.jobId(3)),
                "restore",
                TestCluster.CRIT,
                "");
        assertThat(RestoreSpec.of(restore.job()).without()).containsExactly("/srv/b");
        assertThat(MissingSourceDetector.restoreWarning(cluster.state(), restore, List.of("/srv/b")))
                .contains("lacks /srv/b", "backup " + TestCluster.pieceId(1));
        cluster.markProtected(whole);
        cluster.expire(whole);
        assertThat(MissingSourceDetector.restoreWarning(cluster.state(), restore, List.of("/srv/b")))
                .contains("no other backup");
        assertThat(cluster.state().epoch().site()).isEqualTo(Site.LOCAL);
    }

    @Test
    void thePolicySaysHowManyFilesMayGo() {
        UUID policy = new UUID(0x70, 1);
        cluster.set(policy, Map.of("maxShrink", "10"));
        cluster.complete(cluster.backup(TestCluster.CRIT, 1), 200);
        assertThat(next(2, "incremental", 180)).isEmpty();
        assertThat(next(3, "incremental", 179)).hasSize(1);
        cluster.set(policy, Map.of("maxShrink", "100"));
        assertThat(next(4, "incremental", 1)).isEmpty();
        assertThat(next(5, "incremental", 0)).as("an empty one always warns").hasSize(1);
    }

    @Test
    void theCatalogStandsInForJobsThatWereDropped() {
        CatalogRecord before = end(ofBoth(1, "incremental"), 1000L, 20L).row().orElseThrow();
        JobRecord next = ofBoth(2, "incremental");
        assertThat(MissingSourceDetector.needsCatalog(cluster.state(), next)).isFalse();
        assertThat(MissingSourceDetector.detectFromCatalog(
                        cluster.state(), next, outcome(1000L, 9L), Stream.of(before)))
                .containsExactly(new MissingSourceDetector("/srv/b", Kind.FILES, 20, 9));
        assertThat(MissingSourceDetector.detectFromCatalog(
                        cluster.state(), next, outcome(900L, 19L), Stream.of(before)))
                .isEmpty();
    }
}
