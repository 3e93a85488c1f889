package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Cuts the names of a huge folder into slices, which a backup reads as if each were a folder. Then only the names of all
 * its files are in memory at once, and the entries of a few thousand. The names themselves say where a slice begins: a new
 * file changes one slice, and the {@link FileCache} still knows all others.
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
