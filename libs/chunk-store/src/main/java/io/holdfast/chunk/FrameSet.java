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
    private static final int PAGE = 1 << PAGE_BITS;

    /** The size at which a sorted list takes as much memory as a page's bitmap. */
    private static final int MOST_LISTED = PAGE / Character.SIZE;

    private @Nullable Page[] pages = {};

    private final BitSet used = new BitSet();

    private int pageBytes;

    /** A range of {@link #PAGE_SIZE} frame numbers: a sorted list while sparse, then a bitmap. */
    private static final class Page {
        private char[] listed = new char[4];
        private int count;
        private @Nullable BitSet bits;

        int bytes() {
            return 64 + (bits != null ? PAGE / Byte.SIZE : Character.BYTES * listed.length);
        }

        boolean contains(char at) {
            return bits != null ? bits.get(at) : Arrays.binarySearch(listed, 0, count, at) >= 0;
        }

        boolean add(char at) {
            if (bits == null && count == MOST_LISTED) {
                BitSet all = new BitSet(PAGE);
                forEach(0, all::set);
                bits = all;
                listed = new char[0];
            }
            if (bits != null) {
                boolean isNew = !bits.get(at);
                bits.set(at);
                return isNew;
            }
            int place = ~Arrays.binarySearch(listed, 0, count, at);
            if (place < 0) {
                return false;
            }
            if (count == listed.length) {
                listed = Arrays.copyOf(listed, 2 * count);
            }
            System.arraycopy(listed, place, listed, place + 1, count++ - place);
            listed[place] = at;
            return true;
        }

        int removeLast() {
            if (bits == null) {
                return listed[--count];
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
                bits.stream().forEach(at -> action.accept(first + at));
                return;
            }
            for (int i = 0; i < count; i++) {
                action.accept(first + listed[i]);
            }
        }
    }

    /** @return false if the frame was already present */
    public boolean add(int frame) {
        int number = frame >>> PAGE_BITS;
        if (number >= pages.length) {
            pages = Arrays.copyOf(pages, number + 1 + number / 8);
        }
        used.set(number);
        Page page = page(number);
        int before = page.bytes();
        boolean isNew = page.add((char) (frame & PAGE - 1));
        pageBytes += page.bytes() - before;
        return isNew;
    }

    /** An estimate. Any thread may call this, but may see a stale value. */
    public long bytes() {
        return pageBytes + (long) Integer.BYTES * pages.length;
    }

    private Page page(int number) {
        Page page = pages[number];
        if (page == null) {
            page = new Page();
            pages[number] = page;
            pageBytes += page.bytes();
        }
        return page;
    }

    public void addAll(FrameSet other) {
        other.forEach(this::add);
    }

    public boolean contains(int frame) {
        int number = frame >>> PAGE_BITS;
        return used.get(number) && page(number).contains((char) (frame & PAGE - 1));
    }

    public boolean isEmpty() {
        return used.isEmpty();
    }

    /** Removes and returns the highest frame number. The set must not be empty. */
    int removeLast() {
        int number = used.length() - 1;
        Page page = page(number);
        int last = number << PAGE_BITS | page.removeLast();
        if (page.isEmpty()) {
            used.clear(number);
            pages[number] = null;
            pageBytes -= page.bytes();
        }
        return last;
    }

    public void clear() {
        used.clear();
        pages = new Page[0];
        pageBytes = 0;
    }

    /** Visits the frames in ascending order. */
    public void forEach(IntConsumer action) {
        used.stream().forEach(number -> page(number).forEach(number << PAGE_BITS, action));
    }
}
