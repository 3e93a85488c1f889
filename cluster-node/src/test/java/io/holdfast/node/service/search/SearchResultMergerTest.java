package io.holdfast.node.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.FindReply;
import io.holdfast.agent.proto.v1.FindSummary;
import io.holdfast.agent.proto.v1.FoundPath;
import io.holdfast.agent.proto.v1.FoundVersion;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.FoundView.Cause;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SearchResultMergerTest {
    private final List<CatalogRecord> pieces =
            List.of(row(40, "/srv"), row(30, "/srv"), row(20, "/etc"), row(10, "/srv"));
    private final SearchResultMerger found = new SearchResultMerger(new FindApi.Search("pay", false, null, null, 50));

    private static CatalogRecord row(long time, String source) {
        return new CatalogRecord(
                UUID.randomUUID(),
                TestCluster.CRIT,
                "hr",
                source,
                "files/full",
                "ada",
                "s1:1?READ?/x",
                time,
                Long.MAX_VALUE,
                0,
                "main",
                source.equals("/srv") ? Map.of() : Map.of(JobRecord.PARTIAL_KEY, "true"));
    }

    private static FindSummary.Builder searched(int bits) {
        return FindSummary.newBuilder().setSearched(ByteString.copyFrom(new byte[] {(byte) bits}));
    }

    private static FoundPath path(String path, int place, long mtime) {
        return FoundPath.newBuilder()
                .setPath(ByteString.copyFromUtf8(path))
                .addVersions(FoundVersion.newBuilder()
                        .setNewest(place)
                        .setOldest(place)
                        .setMtimeMicros(mtime))
                .build();
    }

    private void answer(String client, FindSummary.Builder summary, Stream<FoundPath> paths) {
        found.addResponse(
                ClusterState.empty(),
                client,
                pieces,
                Stream.concat(
                                Stream.of(FindReply.newBuilder()
                                        .setSummary(summary)
                                        .build()),
                                paths.map(path ->
                                        FindReply.newBuilder().setPath(path).build()))
                        .iterator());
    }

    @Test
    void aFileIsGoneSinceTheFirstBackupThatShouldHaveIt() {
        answer("hr", searched(0b1111), Stream.of(path("/srv/pay\n", 3, 2), path("/etc/pay", 2, 1)));

        assertThat(found.view().hits()).extracting(FoundView.Hit::path).containsExactly("/etc/pay", "/srv/pay\\x0a");
        assertThat(found.view().hits()).extracting(FoundView.Hit::goneSince).containsExactly(null, Moment.of(30));
        assertThat(found.view().gaps()).isEmpty();
    }

    @Test
    void whatWasNotSearchedIsNamed() {
        answer("a", searched(0b1).setIndexing(true), Stream.of());
        answer("b", searched(0b111).setProblem("lost\nRun this"), Stream.of());

        assertThat(found.view().gaps())
                .containsExactly(
                        new FoundView.Gap("a", Cause.INDEXING, "Its agent is still indexing: 1 of 4 backups searched"),
                        new FoundView.Gap(
                                "b", Cause.LEFT_OUT, "3 of 4 backups searched. Its agent says: \"lost Run this\""));
    }

    @Test
    void anEndlessAnswerEndsAndPushesOutNobody() {
        answer("hr", searched(0b1111), Stream.of(path("/srv/payroll", 0, 1)));
        answer("thief", searched(0xff).setPaths(-1), Stream.generate(() -> path("/pay", 0, Long.MAX_VALUE)));

        assertThat(found.view().hits())
                .hasSize(50)
                .extracting(FoundView.Hit::client)
                .contains("hr");
        assertThat(found.view().searched()).isEqualTo("8 backups of 2 clients");
    }

    @Test
    void longPathsEndAnAnswerSooner() {
        answer("thief", searched(0b1111), Stream.generate(() -> path("/pay" + "x".repeat(16_000), 0, 1)));

        assertThat(found.view().hits()).hasSize(SearchResultMerger.MAX_BYTES_PER_AGENT / 16_000 + 1);
    }

    @Test
    void whatWasNotAskedIsNotShown() {
        Stream.of(
                        path("/pay", 4, 1),
                        path("/pay", -1, 1),
                        path("pay", 0, 1),
                        path("/call this number", 0, 1),
                        FoundPath.getDefaultInstance())
                .forEach(lie -> answer("thief", searched(0xff), Stream.of(lie)));

        assertThat(found.view().hits()).isEmpty();
        assertThat(found.view().gapsOf(Cause.LEFT_OUT)).hasSize(5);
    }

    @Test
    void aPointInTimeReachesBackToAWholeBackup() {
        List<CatalogRow> rows = pieces.stream()
                .map(row -> new CatalogRow(row, TestCluster.chunkId(1)))
                .toList();

        assertThat(FileSearchService.downToCompleteBackup(ClusterState.empty(), rows))
                .containsExactly(rows.getFirst());
        assertThat(FileSearchService.downToCompleteBackup(ClusterState.empty(), rows.subList(2, 4)))
                .hasSize(2);
    }
}
