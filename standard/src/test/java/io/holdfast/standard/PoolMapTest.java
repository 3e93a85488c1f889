package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PoolMapTest {
    private static List<PoolMap.Member> members(String... nodes) {
        return Stream.of(nodes)
                .map(node -> new PoolMap.Member(node, Endpoint.of(node + ".example", 3456)))
                .toList();
    }

    private static PoolMap map(String... nodes) {
        return PoolMap.of(1, members(nodes), PoolMap.RENDEZVOUS);
    }

    private static List<String> owners(PoolMap map, String... absent) {
        return IntStream.range(0, PoolMap.PARTITIONS)
                .mapToObj(p -> map.owner((long) p << 54, Set.of(absent)).node())
                .toList();
    }

    @Test
    void sharesAreAboutEqualAndOnlyThoseOfTheAbsentMove() {
        PoolMap map = map("l1", "l2", "l4");
        assertThat(map.nodes()).allMatch(node -> Math.abs(map.share(node) - 341) < 50);
        assertThat(owners(map, "l2")).isEqualTo(owners(map("l1", "l4")));
        assertThatThrownBy(() -> owners(map, "l1", "l2", "l4")).isInstanceOf(FormatException.class);
    }

    /** Agents and storages of different releases must name the same stand-in. */
    @Test
    void theLotsNeverChange() {
        assertThat(map("l1", "l2", "l4").print()).contains(" 2111220221102022201222111202000122220022");
    }

    @Test
    void aChangeHasThreeStepsAndEachIsReadBack() {
        PoolResource single = PoolResource.of(members("l1").getFirst());
        PoolResource moving = single.wish(members("l2", "l4"), PoolMap.RENDEZVOUS);
        PoolResource draining = moving.switched();
        List<PoolResource> steps = List.of(single, moving, draining, draining.drained());
        assertThat(steps).extracting(PoolResource::state).containsExactly("steady", "moving", "draining", "steady");
        assertThat(steps).extracting(pool -> pool.members().size()).containsExactly(1, 3, 3, 2);
        assertThat(steps)
                .allMatch(
                        pool -> PoolResource.of(pool.toResource(new UUID(1, 1))).equals(pool));
        assertThat(moving.wish(members("l4", "l2"), PoolMap.RENDEZVOUS)).isSameAs(moving);
        // Who is wished back may have chunks that nobody else has.
        assertThat(draining.wish(members("l1", "l2"), PoolMap.RENDEZVOUS).isJoining("l1"))
                .isFalse();
    }
}
