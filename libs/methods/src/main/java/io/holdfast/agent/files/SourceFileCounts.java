package io.holdfast.agent.files;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Counts the files that a backup has found in each of a client's sources. Thread-safe. */
final class SourceFileCounts {
    private final IncludeFilter sources;
    private final List<LongAdder> files;
    private final Set<Integer> empty = ConcurrentHashMap.newKeySet();
    private final Set<Integer> withoutData = ConcurrentHashMap.newKeySet();

    /** @param count the number of sources; 0 for a backup of one whole folder */
    SourceFileCounts(IncludeFilter sources, int count) {
        this.sources = sources;
        this.files = Stream.generate(LongAdder::new).limit(count).toList();
    }

    /** Returns the index of the source that is or contains the entry; -1 for an ancestor of the sources. */
    int sourceOf(FolderInProgress folder, byte[] name) {
        return folder.source >= 0 || files.isEmpty()
                ? folder.source
                : sources.indexOf(PathBytes.join(folder.path(), name));
    }

    void file(FolderInProgress folder, byte[] name) {
        int source = sourceOf(folder, name);
        if (source >= 0) {
            files.get(source).increment();
        }
    }

    void empty(byte[] path) {
        empty.add(sources.indexOf(path));
    }

    /** Marks a source as a symlink, device, pipe or socket, whose data is not backed up. */
    void withoutData(byte[] path) {
        withoutData.add(sources.indexOf(path));
    }

    /** See {@link BackupJob.Result#sourceFiles}. */
    List<Long> files() {
        return IntStream.range(0, files.size()).mapToObj(this::filesOf).toList();
    }

    private long filesOf(int source) {
        if (!sources.isFound(source) || withoutData.contains(source)) {
            return -1;
        }
        return empty.contains(source) ? -2 : files.get(source).sum();
    }
}
