package io.holdfast.agent.files;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A file with several names: one of them reads it, the others wait for that. */
final class Inode {
    final int number;
    private @Nullable FileContent content;
    private boolean claimed;
    private final List<UnreadFile> waiting = new ArrayList<>();

    Inode(int number) {
        this.number = number;
    }

    /** Takes what was read or known; false when it was there already. */
    synchronized boolean offer(FileContent found) {
        boolean first = content == null;
        content = found;
        return first;
    }

    /** What is known; else null, and {@code task} either waits or has become the reader. */
    synchronized @Nullable FileContent claim(UnreadFile task, Runnable waits) {
        if (content == null && claimed) {
            waiting.add(task);
            waits.run();
        }
        claimed = true;
        return content;
    }

    /** Ends a claim; the tasks that waited for it. */
    synchronized List<UnreadFile> release() {
        claimed = false;
        List<UnreadFile> released = List.copyOf(waiting);
        waiting.clear();
        return released;
    }

    /** The files with several names that one backup has met. Thread-safe. */
    static final class Table {
        private final Map<InodeKey, Inode> inodes = new ConcurrentHashMap<>();
        private final Map<Integer, InodeKey> inodeNumbers = new HashMap<>();

        private record InodeKey(long device, long inode) {}

        /** The one object for this file, with a number that no other file of the piece has. */
        Inode of(FileScanner.Stat stat) {
            return inodes.computeIfAbsent(
                    new InodeKey(stat.device(), stat.inode()),
                    wanted -> {
                        synchronized (inodeNumbers) {
                            // From the inode, so that unchanged folders keep their nodes.
                            int number = (int) (wanted.inode() & Integer.MAX_VALUE);
                            while (number == 0
                                    || inodeNumbers.putIfAbsent(number, wanted) != null) {
                                number = number + 1 & Integer.MAX_VALUE;
                            }
                            return new Inode(number);
                        }
                    });
        }
    }
}
