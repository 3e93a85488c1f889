package io.holdfast.node.service.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.grid.TaskKind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PoolGridStatusTest {
    private static Endpoint at(String node) {
        return Endpoint.of(node + ".example", 6543);
    }

    private static CompletableFuture<Optional<StandingReply>> sees(String... members) {
        GridStanding.Builder grid =
                GridStanding.newBuilder().addAllMembers(List.of(members)).addTasks(TaskKind.SCRUB.toRunningTask(1, 4));
        return CompletableFuture.completedFuture(
                Optional.of(StandingReply.newBuilder().setGrid(grid).build()));
    }

    @Test
    void thoseOutsideTheLargestGridAreNamedIfTheyAnswer() {
        List<PoolMap.Member> members = Stream.of("apart", "b", "c", "dead")
                .map(node -> new PoolMap.Member(node, at(node)))
                .toList();
        List<PoolResource> pools = List.of(PoolResource.of(members.getFirst())
                .wish(members, PoolMap.RENDEZVOUS)
                .switched());
        PoolGridStatus status = new PoolGridStatus(
                pools,
                Map.of(
                        at("apart"), sees("apart"),
                        at("b"), sees("b", "c"),
                        at("c"), sees("b", "c")));
        List<StatusView.Store> stores = Stream.of("apart", "b", "c", "dead", "lone")
                .map(node -> new StatusView.Store(
                        "local", at(node).toString(), !node.equals("dead"), 0, 0, 0, -1, null, null, null))
                .map(status::withGridStatus)
                .toList();

        assertThat(stores).extracting(StatusView.Store::inGrid).containsExactly(false, true, true, false, null);
        assertThat(stores.getFirst().tasks()).containsExactly(new StatusView.Task("scrub", 1, 4));
        assertThat(PoolGridStatus.notes(pools, stores))
                .satisfiesExactly(note -> assertThat(note).contains("Storage apart is not in", "9874 and 9875"));
    }
}
