package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.RealSites;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.TestCluster;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TaskLookupTest {
    @Test
    void aBackupThatIsNoLongerAwaitedIsFound(@TempDir Path folder) throws Exception {
        try (RealSites sites = new RealSites(folder)) {
            RealSites.Piece piece = sites.completed(1);
            sites.local.stores(piece);
            var task = new PlanRun.Task(
                    0,
                    PlanRun.Kind.RESTORE,
                    TestCluster.CRIT,
                    "crit",
                    "local",
                    "/data",
                    0,
                    false,
                    0,
                    PlanRun.Progress.NONE);
            PlanRun run = TestRuns.of(sites.cluster, RunMode.RECOVER, PlanRun.State.RUNNING, List.of(task));
            Function<Client, List<ClientView.Wal>> listsAndAnswers = _ -> {
                assertThatCode(() -> sites.local.lists(piece)).doesNotThrowAnyException();
                return List.of(new ClientView.Wal("/data", null, null, null, false));
            };
            var context = new PlanContext(
                    sites.lead(),
                    sites.peers(),
                    null,
                    null,
                    null,
                    listsAndAnswers,
                    null,
                    null,
                    _ -> List.of(),
                    null,
                    null,
                    null,
                    null,
                    InstantSource.system());

            TaskLookup.Answer answer = new TaskLookup(context, run, task)
                    .resolve(sites.cluster.lookup().client("crit"));

            assertThat(answer.resolution().backup()).isEqualTo(piece.id());
        }
    }
}
