package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.replication.ship.StoreScrubber;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real members in a grid that the test plays: who is let in, who begins tasks, and what happens without it. */
@Tag("slow")
@Tag("gate")
class PoolGridMembershipTest {
    @TempDir
    Path folder;

    private TestPool pool;
    private final AtomicLong nanos = new AtomicLong();
    private final Map<String, PoolGridMembership> members = new TreeMap<>();
    private final Map<String, StoreScrubber> scrubs = new TreeMap<>();
    private final Map<String, Node> nodes = new ConcurrentSkipListMap<>();

    /** Each of these is alone in its grid. */
    private final Set<String> apart = ConcurrentHashMap.newKeySet();

    /** As in {@code a>b scrub}. */
    private final Set<String> jobs = ConcurrentHashMap.newKeySet();

    private volatile boolean losesJobs;
    private volatile boolean installed = true;

    private final class Node implements ComputeGrid {
        final String self;
        final Worker worker;
        volatile Set<String> admitted;

        Node(String self, Map<String, String> hosts, Worker worker) {
            this.self = self;
            this.worker = worker;
            this.admitted = Set.copyOf(hosts.keySet());
        }

        @Override
        public void setMembers(Map<String, String> hosts) {
            admitted = Set.copyOf(hosts.keySet());
        }

        @Override
        public GridTask execute(TaskKind kind, byte[] order, Collection<String> at) {
            GridTask task = new GridTask(at);
            for (String member : at) {
                try {
                    Node there = nodes.get(member);
                    if (losesJobs || there == null) {
                        throw new IOException("lost");
                    }
                    task.result(member).complete(there.worker.work(kind, order, _ -> true));
                    jobs.add(self + ">" + member + " " + kind.displayName());
                } catch (IOException e) {
                    task.fail(member, e.getMessage());
                }
            }
            return task;
        }

        @Override
        public List<String> liveMembers() {
            return apart.contains(self)
                    ? List.of(self)
                    : nodes.keySet().stream()
                            .filter(one -> !apart.contains(one))
                            .toList();
        }

        @Override
        public void close() {
            nodes.remove(self);
        }
    }

    @BeforeEach
    void begin() throws IOException {
        pool = new TestPool(folder, "a", "b", "c");
    }

    @AfterEach
    void end() throws Exception {
        members.values().forEach(PoolGridMembership::close);
        scrubs.values().forEach(StoreScrubber::close);
        pool.close();
    }

    private void start(String... names) {
        for (String name : names) {
            TestPool.Member member = pool.at(name);
            PoolGridMembership membership = new PoolGridMembership(
                    name,
                    member.leveller,
                    (hosts, worker) -> {
                        if (!installed) {
                            throw new IOException("no jars");
                        }
                        return nodes.compute(name, (_, _) -> new Node(name, hosts, worker));
                    },
                    nanos::get);
            StoreScrubber scrub = new StoreScrubber(
                    member.store,
                    new FrameRepairer(member.store, (_, _) -> {}, _ -> FrameRepairer.Budget.unlimited(member.store)),
                    () -> Optional.of(Set.of()),
                    Set::of,
                    member.leveller::isPooled,
                    folder,
                    StoreScrubber.Options.DEFAULT,
                    InstantSource.system());
            membership.registerScrubber(scrub);
            member.grid = membership;
            members.put(name, membership);
            scrubs.put(name, scrub);
        }
    }

    /** A second of all members, and the leader's step by the census of the first that stays. */
    private void second() {
        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        members.values().forEach(member -> member.tick().join());
        PoolGridMembership first = members.get(pool.record.goal().nodes().getFirst());
        if (first != null) {
            pool.record = PoolSyncStatus.next(pool.record, first.census());
        }
    }

    private void until(BooleanSupplier wish) {
        for (int seconds = 0; !wish.getAsBoolean(); seconds++) {
            assertThat(seconds).as("seconds of the members' clock").isLessThan(300);
            second();
        }
    }

    private void change(String... names) {
        pool.wish(names);
        until(() -> pool.record.state().equals("steady")
                && List.of(names).stream()
                        .allMatch(name -> pool.at(name).leveller.isHealthy()));
    }

    private boolean allHaveScrubbed() {
        return scrubs.values().stream()
                .allMatch(one -> one.report().lastCompleted().isAfter(Instant.EPOCH));
    }

    @Test
    void everyMemberOfAPoolHasANodeAndNobodyElse() {
        start("a", "b", "c");
        second();
        assertThat(nodes).isEmpty();

        change("a", "b");
        second();
        assertThat(nodes).containsOnlyKeys("a", "b");
        assertThat(nodes.get("a").admitted).containsOnly("a", "b");

        change("b");
        second();
        assertThat(nodes).isEmpty();
    }

    @Test
    void theOldestMemberBeginsTheTasksAndTheNextOneTakesOver() throws IOException {
        start("a", "b", "c");
        change("a", "b", "c");
        until(this::allHaveScrubbed);
        jobs.clear();
        until(() -> jobs.containsAll(List.of("a>a scrub", "a>c scrub", "a>c rebalance", "c>a standing")));
        assertThat(jobs).allMatch(job -> job.startsWith("a>") || job.endsWith("standing"));

        members.remove("a").close();
        pool.at("a").kill();
        until(() -> jobs.containsAll(List.of("b>b rebalance", "b>c scrub")));
        assertThat(pool.at("b").leveller.problems())
                .anyMatch(said -> said.contains("storage a of its pool does not answer"));
    }

    @Test
    void aMemberOutsideTheGridIsNotTakenForLostAndLooksAfterItself() {
        start("a", "b", "c");
        apart.add("c");
        change("a", "b", "c");
        until(() -> jobs.containsAll(List.of("c>c rebalance", "c>c scrub")));
        assertThat(jobs).noneMatch(job -> job.matches("[ab]>c.*|c>[ab].*"));
        assertThat(pool.at("a").leveller.problems()).isEmpty();
        assertThat(PoolTopology.mainGrid(List.of(report("c"), report("a")))).containsOnly("a", "b");
    }

    private StandingReply report(String member) {
        GridStanding grid = members.get(member).gridStatus().orElseThrow();
        return StandingReply.newBuilder().setGrid(grid).build();
    }

    @Test
    void aGridThatLosesEveryJobStopsNothing() {
        start("a", "b", "c");
        change("a", "b");
        losesJobs = true;
        change("a", "b", "c");
        until(this::allHaveScrubbed);
    }

    @Test
    void aGridThatCannotStartStopsNothing() {
        installed = false;
        start("a", "b", "c");
        change("a", "b", "c");
        until(this::allHaveScrubbed);
        assertThat(jobs).isEmpty();
    }
}
