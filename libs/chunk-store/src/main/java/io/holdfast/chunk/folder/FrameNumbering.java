package io.holdfast.chunk.folder;

import java.util.BitSet;

/**
 * Maps the rows of a table to frame numbers. A frame keeps its number while its store is open, and a table that is
 * written after a sweep has no rows for what the sweep removed: those numbers are gaps. Immutable.
 */
final class FrameNumbering {
    private final int first;

    /** A bit for each gap, from {@link #first} up to the last gap. */
    private final long[] gaps;

    /** The number of rows before each word of {@link #gaps}; the last element is the total. */
    private final int[] rowsBefore;

    /** @param gaps counted from {@code first} */
    FrameNumbering(int first, BitSet gaps) {
        this.first = first;
        this.gaps = gaps.toLongArray();
        this.rowsBefore = new int[this.gaps.length + 1];
        for (int word = 0; word < this.gaps.length; word++) {
            rowsBefore[word + 1] = rowsBefore[word] + Long.bitCount(~this.gaps[word]);
        }
    }

    /** The first number, which may be a gap. */
    int first() {
        return first;
    }

    boolean isGap(int number) {
        int at = number - first;
        return at >>> 6 < gaps.length && (gaps[at >>> 6] >>> at & 1) != 0;
    }

    /** For a gap, returns the index of the next row. */
    int toRowIndex(int number) {
        int at = number - first;
        int word = at >>> 6;
        return word >= gaps.length
                ? rowsBefore[gaps.length] + at - Long.SIZE * gaps.length
                : rowsBefore[word] + Long.bitCount(~gaps[word] & (1L << at) - 1);
    }

    int toFrameNumber(int rowIndex) {
        if (rowIndex >= rowsBefore[gaps.length]) {
            return first + Long.SIZE * gaps.length + rowIndex - rowsBefore[gaps.length];
        }
        int word = BinarySearch.firstMatch(0, gaps.length, w -> rowsBefore[w + 1] > rowIndex);
        long bit = Long.expand(1L << rowIndex - rowsBefore[word], ~gaps[word]);
        return first + Long.SIZE * word + Long.numberOfTrailingZeros(bit);
    }
}
