package io.holdfast.agent.files;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.common.TempFileFolder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sorts more byte strings than memory holds: sorted runs go to a {@link ScratchFile}, and are merged. Not thread-safe. */
final class ExternalSorter implements AutoCloseable {
    /** The heap overhead of each string in a list. */
    static final int OBJECT_BYTES = 28;

    /** The memory of a run, and of the buffers that merge the runs. */
    static final int MEMORY_BYTES = 8 << 20;

    private final ScratchFile scratch;
    private final int memoryBytes;
    private final List<StoredStrings> runs = new ArrayList<>(0);
    private List<byte[]> currentRun = new ArrayList<>();
    private long runBytes;

    ExternalSorter(Path scratchFolder, int memoryBytes) {
        this.scratch = new ScratchFile(new TempFileFolder(scratchFolder));
        this.memoryBytes = memoryBytes;
    }

    /** @param string at most 65,535 bytes */
    void add(byte[] string) {
        currentRun.add(string);
        runBytes += OBJECT_BYTES + string.length;
        if (runBytes >= memoryBytes) {
            spillRun();
        }
    }

    private void spillRun() {
        currentRun.sort(Arrays::compareUnsigned);
        runs.add(StoredStrings.append(scratch, currentRun));
        currentRun = new ArrayList<>();
        runBytes = 0;
    }

    /** Returns the strings in unsigned order, without duplicates: a listing can repeat a file that is recreated meanwhile. */
    Iterator<byte[]> sorted() {
        if (runs.isEmpty()) {
            currentRun.sort(Arrays::compareUnsigned);
            return distinct(currentRun.iterator());
        }
        spillRun();
        int bufferBytes = memoryBytes / runs.size();
        return distinct(Iterators.mergeSorted(
                runs.stream().map(stored -> stored.iterator(bufferBytes)).toList(), Arrays::compareUnsigned));
    }

    private static Iterator<byte[]> distinct(Iterator<byte[]> sorted) {
        return new AbstractIterator<>() {
            private byte @Nullable [] last;

            @Override
            protected byte @Nullable [] computeNext() {
                while (sorted.hasNext()) {
                    byte[] next = sorted.next();
                    if (!Arrays.equals(next, last)) {
                        last = next;
                        return next;
                    }
                }
                return endOfData();
            }
        };
    }

    @Override
    public void close() {
        scratch.close();
    }
}
