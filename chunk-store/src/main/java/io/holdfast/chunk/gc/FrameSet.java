package io.holdfast.chunk.gc;

import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Some frames of a store, by number. A set takes memory for what is in it, and hardly any for the size of the store:
 * two to four bytes for a frame that stands alone, and a bit for one among many. A {@link BitSet} would take 12 MB for
 * the newest of a hundred million frames, and every session has several sets. Not thread-safe.
 */
public final class FrameSet {
    private static final int PAGE_BITS = 14;
    private static final int PAGE = 1 << PAGE_BITS;

    /** A list of so many takes as much as the bits of a page. */
    private static final int MOST_LISTED = PAGE / Character.SIZE;

    /** A page with its shortest list. */
    private static final int PAGE_BYTES = 72;

    private @Nullable Page[] pages = {};

    /** The pages that have a frame. */
    private final BitSet used = new BitSet();

    private int size;

    /** The set's part of {@link #PAGE} numbers: a sorted list while it is small, then a bit for each number. */
    private static final class Page {
        private char[] listed = new char[4];
        private int count;
        private @Nullable BitSet bits;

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

    /** Adds a frame. @return false when it was there */
    public boolean add(int frame) {
        int number = frame >>> PAGE_BITS;
        if (number >= pages.length) {
            pages = Arrays.copyOf(pages, number + 1 + number / 8);
        }
        used.set(number);
        boolean isNew = page(number).add((char) (frame & PAGE - 1));
        size += isNew ? 1 : 0;
        return isNew;
    }

    /** How many frames it has. Any thread may ask, and may be told an older number. */
    public int size() {
        return size;
    }

    /**
     * The most memory that a set of so many frames takes, however they are spread. What it really takes must decide nothing that a
     * client sees: a guess that somebody had has an old number, and so a page of its own.
     *
     * @param numbers more than the highest number
     */
    public static long mostBytes(int frames, int numbers) {
        long all = frames == 0 ? 0 : Math.ceilDiv(numbers, PAGE);
        return 5 * all
                + PAGE_BYTES * Math.min(frames, all)
                + Math.min(2L * Character.BYTES * frames, PAGE / Byte.SIZE * all);
    }

    private Page page(int number) {
        Page page = pages[number];
        if (page == null) {
            page = new Page();
            pages[number] = page;
        }
        return page;
    }

    /** Adds all frames of another set. */
    public void addAll(FrameSet other) {
        other.forEach(this::add);
    }

    /** Whether the frame is in this set. */
    public boolean contains(int frame) {
        int number = frame >>> PAGE_BITS;
        return used.get(number) && page(number).contains((char) (frame & PAGE - 1));
    }

    /** Whether no frame is in this set. */
    public boolean isEmpty() {
        return used.isEmpty();
    }

    /** Takes the frame with the highest number out of a set that is not empty. */
    int removeLast() {
        int number = used.length() - 1;
        Page page = page(number);
        int last = number << PAGE_BITS | page.removeLast();
        if (page.isEmpty()) {
            used.clear(number);
            pages[number] = null;
        }
        size--;
        return last;
    }

    /** Takes all frames out. */
    public void clear() {
        used.clear();
        pages = new Page[0];
        size = 0;
    }

    /** Tells of every frame, by rising number. */
    public void forEach(IntConsumer action) {
        used.stream().forEach(number -> page(number).forEach(number << PAGE_BITS, action));
    }
}
