package io.holdfast.grid;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.PoolMap;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Ignite's affinity function, with the members of the record. */
class PlacerTest {
    private final PoolMap.Placer placer = new IgniteGrids().placer();

    private List<String> owners(List<String> nodes) {
        return placer.owners(nodes).stream().map(nodes::get).toList();
    }

    @Test
    void aNewMemberTakesItsShareAndNothingElseMoves() {
        List<String> nodes =
                IntStream.rangeClosed(1, PoolMap.MAX_MEMBERS).mapToObj(n -> "l" + n).toList();
        for (int size = 2; size <= nodes.size(); size++) {
            List<String> before = owners(nodes.subList(0, size - 1));
            List<String> after = owners(nodes.subList(0, size));
            String added = nodes.get(size - 1);
            for (int partition = 0; partition < PoolMap.PARTITIONS; partition++) {
                assertThat(after.get(partition)).isIn(before.get(partition), added);
            }
            int fair = PoolMap.PARTITIONS / size;
            assertThat(Collections.frequency(after, added)).isBetween(fair * 2 / 3, fair * 4 / 3);
        }
    }

    @Test
    void theOrderOfTheNamesMeansNothing() {
        assertThat(owners(List.of("l4", "l1", "l2"))).isEqualTo(owners(List.of("l1", "l2", "l4")));
    }
}
