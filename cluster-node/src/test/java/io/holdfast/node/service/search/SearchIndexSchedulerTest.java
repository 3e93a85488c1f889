package io.holdfast.node.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SearchIndexSchedulerTest {
    private TestCluster cluster = TestCluster.create();
    private final List<UUID> told = new ArrayList<>();
    private SearchIndexScheduler care = started();

    private SearchIndexScheduler started() {
        return new SearchIndexScheduler(
                () -> cluster.state(),
                client -> told.add(client.id()),
                () -> Instant.EPOCH.plus(cluster.now(), ChronoUnit.MICROS));
    }

    private void later() {
        cluster.pass(SearchIndexScheduler.QUIET_PERIOD);
        care.run();
    }

    @Test
    void anAgentIsToldOnceAndNotWhileItHasAJob() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        care.run();
        JobRecord running = cluster.backup(TestCluster.CRIT, 2);
        later();
        assertThat(told).isEmpty();

        cluster.complete(running);
        later();
        later();

        assertThat(told).containsExactly(TestCluster.CRIT);
    }

    @Test
    void aNodeThatStartsCallsOnlyThoseWhoseTurnWasToCome() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.pass(SearchIndexScheduler.QUIET_PERIOD.multipliedBy(3));
        care = started();
        later();
        assertThat(told).isEmpty();

        cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        cluster.pass(SearchIndexScheduler.QUIET_PERIOD);
        care = started();
        later();
        assertThat(told).containsExactly(TestCluster.CRIT);
    }

    @Test
    void aFailoverSetsNoStandInToWork() {
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster = cluster.failover(new Epoch(2, Site.DR));

        later();

        assertThat(told).isEmpty();
    }
}
