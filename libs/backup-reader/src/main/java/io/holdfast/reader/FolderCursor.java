package io.holdfast.reader;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * One reader's position in a mounted folder. Keeps the last page, because the kernel requests again the names that did not fit
 * its caller's buffer. Not thread-safe.
 */
final class FolderCursor {
    /** A page of names. */
    interface Page {
        /**
         * @param next the offset of the following name
         * @return false if the page is full
         */
        boolean add(String name, long next);
    }

    private final Iterator<String> remaining;
    private final List<String> buffered = new ArrayList<>();
    private long bufferOffset;

    FolderCursor(Iterator<String> names) {
        this.remaining = names;
    }

    /** Returns false if the cursor has already discarded the name at this offset. */
    boolean canSeekTo(long offset) {
        return offset >= bufferOffset;
    }

    /** Adds names from an offset until the page is full or the folder ends. Requires {@link #canSeekTo}. */
    void fill(long offset, Page page) {
        int passed = (int) Math.min(buffered.size(), offset - bufferOffset);
        buffered.subList(0, passed).clear();
        for (bufferOffset += passed; bufferOffset < offset && remaining.hasNext(); bufferOffset++) {
            remaining.next();
        }
        for (int i = 0; i < buffered.size() || remaining.hasNext(); i++) {
            if (i == buffered.size()) {
                buffered.add(remaining.next());
            }
            if (!page.add(buffered.get(i), offset + i + 1)) {
                return;
            }
        }
    }
}
