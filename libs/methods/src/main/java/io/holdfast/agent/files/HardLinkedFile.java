package io.holdfast.agent.files;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A hard-linked file during a backup: it is read under one name while the others wait. */
final class HardLinkedFile {
    final int number;

    /** Used only by {@link HardLinkTracker}, for heap accounting. */
    long extraBytes;

    private @Nullable FileReadResult content;
    private boolean claimed;
    private boolean counted;
    private final List<FileToRead> waiting = new ArrayList<>();

    /** @param counted whether the backup has already counted this file's bytes */
    HardLinkedFile(int number, boolean counted) {
        this.number = number;
        this.counted = counted;
    }

    /** Stores the file's content. Returns false if its bytes were already counted. */
    synchronized boolean offer(FileReadResult found) {
        boolean first = !counted;
        counted = true;
        content = found;
        return first;
    }

    /**
     * Returns the content if known. Otherwise returns null, and {@code task} either becomes the reader or is queued, which runs
     * {@code onQueued}.
     */
    synchronized @Nullable FileReadResult claim(FileToRead task, Runnable onQueued) {
        if (content == null && claimed) {
            waiting.add(task);
            onQueued.run();
        }
        claimed = true;
        return content;
    }

    /** Ends the claim and returns the tasks that were waiting. */
    synchronized List<FileToRead> release() {
        claimed = false;
        List<FileToRead> released = List.copyOf(waiting);
        waiting.clear();
        return released;
    }
}
