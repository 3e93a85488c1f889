package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class HardLinkIndexTest {
    private static byte[] name(int number) {
        return "%08d".formatted(number).getBytes(StandardCharsets.US_ASCII);
    }

    /** A piece of a megabyte had 1.6 million of them, and ended the agent that restored or listed it. */
    @Test
    void theIndexStaysWithinItsMemoryLimit() {
        HardLinkIndex names = new HardLinkIndex(1 << 20);
        TreePath first = TreePath.ROOT.child(name(0));
        assertThat(names.putIfAbsent(1, first)).isNull();
        int remembered = 1;
        for (int i = 2; i < 100_000; i++) {
            assertThat(names.putIfAbsent(i, TreePath.ROOT.child(name(i)))).isNull();
            remembered += names.firstName(i) == null ? 0 : 1;
        }
        assertThat(names.isFull()).isTrue();
        assertThat(remembered).isBetween(4_000, 10_000);
        assertThat(names.putIfAbsent(1, TreePath.ROOT.child(name(7)))).isSameAs(first);
        assertThat(names.putIfAbsent(99_999, TreePath.ROOT.child(name(8)))).isNull();
    }

    /** A name keeps the folders above it in memory. */
    @Test
    void foldersCountOnceWhereTheyAreShared() {
        TreePath one = TreePath.ROOT.child(name(1));
        TreePath deep = one;
        for (int i = 0; i < 100; i++) {
            deep = deep.child(name(i));
        }
        long whole = deep.unsharedHeapBytes(TreePath.ROOT);
        assertThat(whole).isGreaterThan(101 * 60L);
        assertThat(deep.child(name(5)).unsharedHeapBytes(deep.child(name(4)))).isLessThan(100);
        assertThat(one.child(name(5)).unsharedHeapBytes(deep)).isLessThan(100);
        assertThat(deep.unsharedHeapBytes(one)).isLessThan(whole).isGreaterThan(100 * 60L);
    }
}
