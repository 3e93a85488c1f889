package io.holdfast.chunk;

import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A compressed set of frame numbers. Memory depends on the content, not the store's size: two to four bytes per isolated frame, one
 * bit in dense ranges. A {@link BitSet} would take 12 MB for the newest of a hundred million frames, and every session has several
 * sets. Not thread-safe.
 */
public final class FrameSet {
    private static final int PAGE_BITS = 14;
    private static final int PAGE_SIZE = 1 << PAGE_BITS;

    /** The size at which a sorted list takes as much memory as a page's bitmap. */
    private static final int MAX_LIST_SIZE = PAGE_SIZE / Character.SIZE;

    private @Nullable Page[] pages = {};

    private final BitSet nonEmptyPages = new BitSet();

    private int pageBytes;

    /** A range of {@link #PAGE_SIZE} frame numbers: a sorted list while sparse, then a bitmap. */
    private static final class Page {
        private char[] sortedOffsets = new char[4];
        private int count;
        private @Nullable BitSet bits;

        int heapBytes() {
            return 64 + (bits != null ? PAGE_SIZE / Byte.SIZE : Character.BYTES * sortedOffsets.length);
        }

        boolean contains(char offset) {
            return bits != null ? bits.get(offset) : Arrays.binarySearch(sortedOffsets, 0, count, offset) >= 0;
        }

        boolean add(char offset) {
            if (bits == null && count == MAX_LIST_SIZE) {
                BitSet all = new BitSet(PAGE_SIZE);
                forEach(0, all::set);
                bits = all;
                sortedOffsets = new char[0];
            }
            if (bits != null) {
                boolean isNew = !bits.get(offset);
                bits.set(offset);
                return isNew;
            }
            int place = ~Arrays.binarySearch(sortedOffsets, 0, count, offset);
            if (place < 0) {
                return false;
            }
            if (count == sortedOffsets.length) {
                sortedOffsets = Arrays.copyOf(sortedOffsets, 2 * count);
            }
            System.arraycopy(sortedOffsets, place, sortedOffsets, place + 1, count++ - place);
            sortedOffsets[place] = offset;
            return true;
        }

        int removeLast() {
            if (bits == null) {
                return sortedOffsets[--count];
            }
            int last = bits.length() - 1;
            bits.clear(last);
            return last;
        }

        boolean isEmpty() {
            return bits == null ? count == 0 : bits.isEmpty();
        }

        void forEach(int first, IntConsumer action) {
            if (bits != null) {
                bits.stream().forEach(offset -> action.accept(first + offset));
                return;
            }
            for (int i = 0; i < count; i++) {
                action.accept(first + sortedOffsets[i]);
            }
        }
    }

    /** @return false if the frame was already present */
    public boolean add(int frame) {
        int number = frame >>> PAGE_BITS;
        if (number >= pages.length) {
            pages = Arrays.copyOf(pages, number + 1 + number / 8);
        }
        nonEmptyPages.set(number);
        Page page = getOrCreatePage(number);
        int before = page.heapBytes();
        boolean isNew = page.add((char) (frame & PAGE_SIZE - 1));
        pageBytes += page.heapBytes() - before;
        return isNew;
    }

    /** An estimate. Any thread may call this, but may see a stale value. */
    public long heapBytes() {
        return pageBytes + (long) Integer.BYTES * pages.length;
    }

    private Page getOrCreatePage(int number) {
        Page page = pages[number];
        if (page == null) {
            page = new Page();
            pages[number] = page;
            pageBytes += page.heapBytes();
        }
        return page;
    }

    public void addAll(FrameSet other) {
        other.forEach(this::add);
    }

    public boolean contains(int frame) {
        int number = frame >>> PAGE_BITS;
        return nonEmptyPages.get(number) && getOrCreatePage(number).contains((char) (frame & PAGE_SIZE - 1));
    }

    public boolean isEmpty() {
        return nonEmptyPages.isEmpty();
    }

    /** Removes and returns the highest frame number. The set must not be empty. */
    int removeLast() {
        int number = nonEmptyPages.length() - 1;
        Page page = getOrCreatePage(number);
        int last = number << PAGE_BITS | page.removeLast();
        if (page.isEmpty()) {
            nonEmptyPages.clear(number);
            pages[number] = null;
            pageBytes -= page.heapBytes();
        }
        return last;
    }

    public void clear() {
        nonEmptyPages.clear();
        pages = new Page[0];
        pageBytes = 0;
    }

    /** Visits the frames in ascending order. */
    public void forEach(IntConsumer action) {
        nonEmptyPages.stream().forEach(number -> getOrCreatePage(number).forEach(number << PAGE_BITS, action));
    }
}
