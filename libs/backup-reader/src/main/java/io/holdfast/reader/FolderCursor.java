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

    private final Iterator<String> rest;
    private final List<String> kept = new ArrayList<>();
    private long firstKept;

    FolderCursor(Iterator<String> names) {
        this.rest = names;
    }

    /** Returns false if the cursor has already discarded the name at this offset. */
    boolean reaches(long offset) {
        return offset >= firstKept;
    }

    /** Adds names from an offset until the page is full or the folder ends. Requires {@link #canSeekTo}. */
    void fill(long offset, Page page) {
        int passed = (int) Math.min(kept.size(), offset - firstKept);
        kept.subList(0, passed).clear();
        for (firstKept += passed; firstKept < offset && rest.hasNext(); firstKept++) {
            rest.next();
        }
        for (int i = 0; i < kept.size() || rest.hasNext(); i++) {
            if (i == kept.size()) {
                kept.add(rest.next());
            }
            if (!page.add(kept.get(i), offset + i + 1)) {
                return;
            }
        }
    }
}
