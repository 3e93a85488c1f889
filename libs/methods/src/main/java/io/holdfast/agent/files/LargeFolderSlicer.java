package io.holdfast.agent.files;

import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.chunk.ManifestWriter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Splits a huge folder into slices that a backup reads like folders, so memory holds only a few thousand names and entries. Slice
 * boundaries are derived from the names, so a new file changes one slice and the {@link FileCache} stays valid for the others.
 */
final class LargeFolderSlicer {
    /** A folder with more names is sliced. */
    static final int SLICE_THRESHOLD = 1 << 15;

    /** A folder with more names is refused: its slices would take more than a tenth of the default heap. */
    static final int MAX_NAMES = 100_000_000;

    /** Heap use per slice until its folder is written. */
    static final int SLICE_BYTES = 1000;

    /** After this many slices, the rest are filled completely. Only crafted names reach this limit. */
    static final int MAX_SHORT_SLICES = 1 << 15;

    private LargeFolderSlicer() {}

    /** A non-empty run of a folder's sorted names. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Slice(byte[] firstName, StoredStrings names) {}

    /**
     * Splits sorted names into slices stored in a file.
     *
     * @param maxSliceNames a power of two; the average slice has an eighth of it
     */
    static List<Slice> split(Iterator<byte[]> names, int maxSliceNames, ScratchFile file) {
        List<Slice> slices = new ArrayList<>();
        List<byte[]> slice = new ArrayList<>();
        while (names.hasNext()) {
            byte[] name = names.next();
            boolean begins = slices.size() < MAX_SHORT_SLICES
                    && ((ManifestWriter.hash(name) >>> 32) & (maxSliceNames / 8 - 1)) == 0;
            if (slice.size() == maxSliceNames || begins && !slice.isEmpty()) {
                slices.add(new Slice(slice.getFirst(), StoredStrings.append(file, slice)));
                slice.clear();
            }
            slice.add(name);
        }
        if (!slice.isEmpty()) {
            slices.add(new Slice(slice.getFirst(), StoredStrings.append(file, slice)));
        }
        return slices;
    }
}
