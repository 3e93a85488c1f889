package io.holdfast.agent.files;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A hard-linked file during a backup: it is read under one name while the others wait. */
final class HardLinkedFile {
    final int number;

    /** See {@link HardLinkTracker#weigh}, for which alone it is. */
    long moreBytes;

    private @Nullable FileReadResult content;
    private boolean claimed;
    private boolean counted;
    private final List<FileToRead> waiting = new ArrayList<>();

    /** @param counted whether the backup has met the file before, and forgotten its content */
    HardLinkedFile(int number, boolean counted) {
        this.number = number;
        this.counted = counted;
    }

    /** Takes what was read or known; false when its bytes have been counted already. */
    synchronized boolean offer(FileReadResult found) {
        boolean first = !counted;
        counted = true;
        content = found;
        return first;
    }

    /** What is known; else null, and {@code task} either waits or has become the reader. */
    synchronized @Nullable FileReadResult claim(FileToRead task, Runnable waits) {
        if (content == null && claimed) {
            waiting.add(task);
            waits.run();
        }
        claimed = true;
        return content;
    }

    /** Ends a claim; the tasks that waited for it. */
    synchronized List<FileToRead> release() {
        claimed = false;
        List<FileToRead> released = List.copyOf(waiting);
        waiting.clear();
        return released;
    }
}
