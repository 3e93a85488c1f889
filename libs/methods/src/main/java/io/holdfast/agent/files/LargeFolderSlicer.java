package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits a huge folder into slices that a backup reads like folders, so memory holds all names but only a few thousand entries.
 * Slice boundaries are derived from the names, so a new file changes one slice and the {@link FileCache} stays valid for the
 * others.
 */
final class LargeFolderSlicer {
    /** A folder with more names is cut. */
    static final int FOLDER_NAMES = 1 << 15;

    /** What a name in a list takes in memory beside its bytes. */
    static final int NAME_BYTES = 28;

    private LargeFolderSlicer() {}

    /**
     * Cuts sorted names.
     *
     * @param most names in a slice, a power of two; it has an eighth of that on average
     */
    static List<List<byte[]>> of(List<byte[]> names, int most) {
        List<List<byte[]>> slices = new ArrayList<>();
        int from = 0;
        for (int i = 1; i <= names.size(); i++) {
            if (i == names.size()
                    || i - from == most
                    || ((ManifestWriter.hash(names.get(i)) >>> 32) & (most / 8 - 1)) == 0) {
                slices.add(names.subList(from, i));
                from = i;
            }
        }
        return slices;
    }

    /** What a list of names takes in memory, in bytes. */
    static long memory(List<byte[]> names) {
        return names.stream().mapToLong(name -> NAME_BYTES + name.length).sum();
    }
}
