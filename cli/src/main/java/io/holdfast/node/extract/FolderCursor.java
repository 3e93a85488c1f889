package io.holdfast.node.extract;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The place of one reader in a folder of a mount. The kernel asks for a page of names at an offset, and asks again for those that
 * its caller had no room for, so the last page is kept. Not thread-safe.
 */
final class FolderCursor {
    /** A page of names. */
    interface Page {
        /**
         * @param next the offset of the name after this one
         * @return false when it has no room for it
         */
        boolean add(String name, long next);
    }

    private final Iterator<String> rest;
    private final List<String> kept = new ArrayList<>();
    private long firstKept;

    FolderCursor(Iterator<String> names) {
        this.rest = names;
    }

    /** False when it has moved past this offset. */
    boolean reaches(long offset) {
        return offset >= firstKept;
    }

    /** Gives the names from an offset that it {@link #reaches}, until the page is full or the folder ends. */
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
