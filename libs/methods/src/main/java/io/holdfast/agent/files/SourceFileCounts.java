package io.holdfast.agent.files;

import io.holdfast.common.PathBytes;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Counts the files that a backup has found in each of a client's sources. Thread-safe. */
final class SourceFileCounts {
    private final IncludeFilter sources;
    private final List<LongAdder> fileCounts;
    private final Set<Integer> emptySources = ConcurrentHashMap.newKeySet();
    private final Set<Integer> sourcesWithoutData = ConcurrentHashMap.newKeySet();

    /** @param count the number of sources; 0 for a backup of one whole folder */
    SourceFileCounts(IncludeFilter sources, int count) {
        this.sources = sources;
        this.fileCounts = Stream.generate(LongAdder::new).limit(count).toList();
    }

    /** Returns the index of the source that is or contains the entry; -1 for an ancestor of the sources. */
    int sourceOf(FolderInProgress folder, byte[] name) {
        return folder.sourceIndex >= 0 || fileCounts.isEmpty()
                ? folder.sourceIndex
                : sources.indexOf(PathBytes.join(folder.path(), name));
    }

    void countFile(FolderInProgress folder, byte[] name) {
        int source = sourceOf(folder, name);
        if (source >= 0) {
            fileCounts.get(source).increment();
        }
    }

    void markEmpty(byte[] path) {
        emptySources.add(sources.indexOf(path));
    }

    /** Marks a source as a symlink, device, pipe or socket, whose data is not backed up. */
    void markWithoutData(byte[] path) {
        sourcesWithoutData.add(sources.indexOf(path));
    }

    /** See {@link BackupJob.Result#sourceFiles}. */
    List<Long> fileCounts() {
        return IntStream.range(0, fileCounts.size()).mapToObj(this::filesOf).toList();
    }

    private long filesOf(int source) {
        if (!sources.isFound(source) || sourcesWithoutData.contains(source)) {
            return -1;
        }
        return emptySources.contains(source) ? -2 : fileCounts.get(source).sum();
    }
}
