package io.holdfast.portal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.common.config.PortalConfig;
import io.holdfast.node.api.FeedApi;
import io.holdfast.standard.Endpoint;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower and its ledger behind a feed that is a list; the same for each database. */
abstract class JobStatsStoreContractTest {
    private static final long TODAY = 20_000;
    private static final long PAYROLL = -7;
    private static final long LAB = Long.MAX_VALUE;
    private static final int PAGE = 3;

    @TempDir
    Path folder;

    private final List<FeedApi.Run> told = new ArrayList<>();
    private final Map<Long, Integer> owned = new TreeMap<>(Map.of(PAYROLL, 366));
    private Instant now = Instant.EPOCH.plus(Duration.ofDays(TODAY));
    private JobStatsStore stats;
    private JobFeedConsumer follower;

    private final FeedApi feed = new FeedApi() {
        @Override
        public Roster roster() {
            return new Roster(
                    owned.toString(),
                    owned.entrySet().stream()
                            .map(one -> new Followed(one.getKey(), one.getValue()))
                            .toList());
        }

        @Override
        public Page runs(Ask ask) {
            int from = ask.cursor().isEmpty() ? 0 : Integer.parseInt(ask.cursor());
            int to = Math.min(told.size(), from + PAGE);
            return new Page(
                    told.subList(from, to).stream()
                            .filter(run ->
                                    owned.containsKey(run.system()) && run.day() >= TODAY - owned.get(run.system()))
                            .filter(run -> ask.system() == null || ask.system() == run.system())
                            .toList(),
                    Integer.toString(to),
                    to < told.size(),
                    owned.toString());
        }
    };

    /** An empty database for each folder. */
    abstract Optional<PortalConfig.MariaDb> database(Path folder) throws Exception;

    @BeforeEach
    void open() throws Exception {
        stats = JobStatsStore.open(new PortalConfig(
                Endpoint.parse("portal:8686"), folder, folder, List.of(), folder.resolve("data"), database(folder)));
        follower = new JobFeedConsumer(stats, feed, () -> now);
    }

    @AfterEach
    void close() {
        stats.close();
    }

    private void tell(long system, long job, int daysAgo, FeedApi.Outcome outcome) {
        told.add(new FeedApi.Run(
                system,
                job,
                TODAY - daysAgo,
                outcome,
                outcome == FeedApi.Outcome.MISSED ? 0 : 100 + job,
                1000 + job,
                10));
    }

    private JobStats level(long system) {
        for (int rounds = 0; follower.pollOnce(); rounds++) {
            assertThat(rounds).isLessThan(100);
        }
        return stats.totalsBySystem(List.of(system), 0).getOrDefault(system, JobStats.NONE);
    }

    @Test
    @SuppressWarnings("EnumOrdinal") // any distinct number serves
    void eachJobCountsOnceAsWhatIsKnownOfItLast() throws Exception {
        for (int twice = 0; twice < 2; twice++) {
            for (FeedApi.Outcome outcome : FeedApi.Outcome.values()) {
                tell(PAYROLL, outcome.ordinal(), 0, outcome);
            }
        }
        tell(PAYROLL, 9, 2, FeedApi.Outcome.CANCELLED);
        tell(PAYROLL, 9, 2, FeedApi.Outcome.GOOD);
        tell(PAYROLL, 9, 2, FeedApi.Outcome.MISSED);
        JobStats all = new JobStats(PAYROLL, 5, 2, 2, 1, 1, 1, 100, 1009, 5, 527, 1, 1, 1008, 108);
        assertThat(follower.isComplete(List.of(PAYROLL))).isFalse();
        assertThat(level(PAYROLL)).isEqualTo(all);
        assertThat(all.ratedOutcomes().percent())
                .as("without the cancelled one")
                .isEqualTo("71.4 %");
        assertThat(stats.dailyStatusLetters(PAYROLL, TODAY - 3, 4)).isEqualTo("nlnb");
        assertThat(stats.totalsByDay(List.of(PAYROLL, LAB), TODAY - 1))
                .extracting(JobStats::about, JobStats::good)
                .containsExactly(tuple(TODAY, 4L));
        assertThat(follower.isComplete(List.of(PAYROLL))).isTrue();

        // A day away.
        now = now.plus(Duration.ofDays(1));
        assertThat(follower.isComplete(List.of(PAYROLL))).isFalse();
        close();
        IntStream.range(10, 20).forEach(job -> tell(PAYROLL, job, -1, FeedApi.Outcome.GOOD));
        open();
        assertThat(level(PAYROLL).good()).isEqualTo(15);
    }

    @Test
    void aPageThatBreaksOffLeavesNeitherRowsNorItsCursor() {
        level(PAYROLL);
        tell(PAYROLL, 1, 0, FeedApi.Outcome.GOOD);
        told.add(new FeedApi.Run(PAYROLL, 2, TODAY, null, 0, 0, 0));
        assertThatThrownBy(follower::pollOnce).isInstanceOf(NullPointerException.class);
        assertThat(stats.cursor().place()).isEqualTo("0");
        told.removeLast();
        assertThat(level(PAYROLL).good()).isOne();
    }

    @Test
    void aSystemHasItsPastWhenItGetsAnOwnerAndForAsLongAsThatOneWants() {
        for (int job = 0; job < 8; job++) {
            tell(LAB, job, 100 * job, FeedApi.Outcome.GOOD);
        }
        assertThat(level(LAB).good()).isZero();
        owned.put(LAB, 732);
        follower.pollOnce();
        assertThat(follower.isComplete(List.of(PAYROLL, LAB))).isFalse();
        assertThat(level(LAB).good()).isEqualTo(8);
        owned.put(LAB, 366);
        now = now.plus(Duration.ofDays(1));
        assertThat(level(LAB).good()).isEqualTo(4);
        owned.put(LAB, 732);
        assertThat(level(LAB).good()).isEqualTo(8);

        owned.remove(LAB);
        tell(LAB, 8, 0, FeedApi.Outcome.GOOD);
        assertThat(level(LAB).good()).isEqualTo(8);
        owned.put(LAB, 732);
        assertThat(level(LAB).good()).isEqualTo(9);
        assertThat(follower.isComplete(List.of(PAYROLL, LAB))).isTrue();
    }

    @Test
    void whenMostSystemsAreNewTheFeedIsReadAgain() {
        tell(PAYROLL, 1, 0, FeedApi.Outcome.GOOD);
        tell(7, 2, 0, FeedApi.Outcome.GOOD);
        level(PAYROLL);
        LongStream.rangeClosed(0, JobStatsStore.FULL_REREAD_THRESHOLD).forEach(system -> owned.put(system, 366));
        follower.pollOnce();
        assertThat(stats.systemsToBackfill()).isEmpty();
        assertThat(follower.isComplete(List.of(7L))).isFalse();
        assertThat(List.of(level(7).good(), level(PAYROLL).good())).containsOnly(1L);
    }
}
