package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.grid.ComputeGrid;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** When a member has a grid, and what it makes of the answers. */
class PoolGridMembershipTest {
    private static final PoolResource ALONE = PoolResource.of(members("l1").getFirst());

    private final Map<String, ComputeGrid.Answers> running = new HashMap<>();

    private static List<PoolMap.Member> members(String... nodes) {
        return Arrays.stream(nodes)
                .map(n -> new PoolMap.Member(n, Endpoint.of(n + ".example", 6543)))
                .toList();
    }

    private static PoolSyncStatus standing(String node) {
        return new PoolSyncStatus(node, true, false, true, node.charAt(1));
    }

    private PoolGridMembership member(String self) {
        return new PoolGridMembership(
                self,
                () -> standing(self),
                (_, answers) -> {
                    running.put(self, answers);
                    return new ComputeGrid() {
                        @Override
                        public void members(Map<String, String> hosts) {}

                        @Override
                        public CompletableFuture<byte[]> ask(
                                String member, byte[] question, Duration limit) {
                            try {
                                return running.containsKey(member)
                                        ? CompletableFuture.completedFuture(
                                                running.get(member).answer(question))
                                        : CompletableFuture.failedFuture(new IOException("silent"));
                            } catch (IOException e) {
                                return CompletableFuture.failedFuture(e);
                            }
                        }

                        @Override
                        public Set<String> present() {
                            return running.keySet();
                        }

                        @Override
                        public void close() {
                            running.remove(self);
                        }
                    };
                });
    }

    @Test
    void thereIsAGridOnlyWhileThePoolChangesAndOnlyOfThoseWhoStay() {
        List<PoolGridMembership> all = List.of(member("l1"), member("l2"), member("l4"));
        all.forEach(one -> one.follow(Optional.empty()));
        all.forEach(one -> one.follow(Optional.of(ALONE)));
        assertThat(running).isEmpty();

        PoolResource moving = ALONE.wish(members("l2", "l4", "l5"), PoolMap.RENDEZVOUS);
        all.forEach(one -> one.follow(Optional.of(moving)));
        assertThat(running).containsOnlyKeys("l2", "l4");
        assertThat(all.get(1).census())
                .isEqualTo(Map.of("l2", standing("l2"), "l4", standing("l4")));

        all.forEach(one -> one.follow(Optional.of(moving.switched().drained())));
        assertThat(running).isEmpty();
    }
}
