package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A shuffled manifest on a disk with a page cache, whose clock goes only when it seeks. */
class ManifestNodeReadAheadTest {
    private static final int PAGE = 4096;
    private static final int NODES = 2000;
    private static final int PACK_BYTES = NODES * 3 * PAGE;

    private final BitSet cached = new BitSet();
    private long seeks;

    private void read(int pack, long offset, byte[] target) throws IOException {
        int first = (int) offset / PAGE;
        int end = Math.ceilDiv(Math.min((int) offset + target.length, PACK_BYTES), PAGE);
        seeks += cached.nextClearBit(first) < end ? 1 : 0;
        cached.set(first, end);
        if (offset + target.length > PACK_BYTES) {
            throw new EOFException("pack " + pack);
        }
    }

    private void walk(long seekNanos) throws IOException {
        ManifestNodeReadAhead nodes = new ManifestNodeReadAhead(this::read, () -> seeks * seekNanos);
        for (int node : new Random(1).ints(0, NODES).distinct().limit(NODES).toArray()) {
            nodes.read(1, 3L * PAGE * node, new byte[100]);
        }
    }

    @Test
    void aSpinningDiskIsAskedTwiceForAMegabyteUpToThePacksEnd() throws IOException {
        walk(8_000_000);

        assertThat(seeks).isEqualTo(2L * Math.ceilDiv(PACK_BYTES, ManifestNodeReadAhead.WINDOW_BYTES));
    }

    @Test
    void ofFlashOnlyTheNodesAreRead() throws IOException {
        walk(200_000);

        assertThat(cached.cardinality()).isEqualTo(NODES);
    }
}
