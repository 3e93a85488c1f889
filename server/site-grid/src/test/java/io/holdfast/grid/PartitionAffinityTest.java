package io.holdfast.grid;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.PoolMap;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Ignite's affinity function, with the members of the record. */
class PartitionAffinityTest {
    private final PoolMap.Placer placer = new IgniteGridEngine().placer();

    private static List<String> nodes(int size) {
        return IntStream.range(0, size)
                .mapToObj(n -> "l" + (n == 0 ? 1 : n + 3))
                .toList();
    }

    private static int fullest(PoolMap.Placer placer, int size) {
        List<Integer> owners = placer.owners(nodes(size));
        return IntStream.range(0, size)
                .map(n -> Collections.frequency(owners, n))
                .max()
                .orElseThrow();
    }

    /** The partitions that get another owner when the last member comes. */
    private static long moved(PoolMap.Placer placer, int size) {
        List<Integer> before = placer.owners(nodes(size - 1));
        List<Integer> after = placer.owners(nodes(size));
        return IntStream.range(0, PoolMap.PARTITIONS)
                .filter(p -> !before.get(p).equals(after.get(p)))
                .count();
    }

    @Test
    void sharesAreEvenAndLittleMoreMovesThanANewMemberTakes() {
        for (int size = 2; size <= PoolMap.MAX_MEMBERS; size++) {
            int even = Math.ceilDiv(PoolMap.PARTITIONS, size);
            assertThat(fullest(placer, size)).isEqualTo(even);
            assertThat(moved(placer, size)).isLessThan(even + PoolMap.PARTITIONS / 16);
        }
        print("Ignite's function, with even shares", placer);
        print(
                "the same without that bound",
                names -> IgniteGridEngine.rankings(names).stream()
                        .map(List::getFirst)
                        .toList());
        print(
                "in turn",
                names -> IntStream.range(0, PoolMap.PARTITIONS)
                        .mapToObj(p -> p % names.size())
                        .toList());
    }

    /** A line of the table that the decision rests on. */
    private static void print(String name, PoolMap.Placer placer) {
        StringBuilder line = new StringBuilder("| " + name + " |");
        for (int size : List.of(3, 8, 16)) {
            line.append(String.format(
                    Locale.ROOT,
                    " %.2f, %d %% |",
                    (double) fullest(placer, size) * size / PoolMap.PARTITIONS,
                    100 * moved(placer, size) / PoolMap.PARTITIONS));
        }
        System.out.println(line);
    }

    @Test
    void theOrderOfTheNamesMeansNothing() {
        assertThat(owners(List.of("l4", "l1", "l2"))).isEqualTo(owners(List.of("l1", "l2", "l4")));
    }

    private List<String> owners(List<String> nodes) {
        return placer.owners(nodes).stream().map(nodes::get).toList();
    }
}
