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
    /** A folder with more names is cut. */
    static final int FOLDER_NAMES = 1 << 15;

    /** A folder with more names is refused: its slices would take more than a tenth of the default heap. */
    static final int MOST_NAMES = 100_000_000;

    /** What a slice takes in memory until its folder is written. */
    static final int SLICE_BYTES = 1000;

    /** Later slices are all full. Only names that were chosen to end slices come so far. */
    static final int MOST_SHORT_SLICES = 1 << 15;

    private LargeFolderSlicer() {}

    /** Neighbouring names of a folder; at least one. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Slice(byte[] firstName, StoredStrings names) {}

    /**
     * Cuts sorted names, and moves them to a file.
     *
     * @param most names in a slice, a power of two; it has an eighth of that on average
     */
    static List<Slice> of(Iterator<byte[]> names, int most, ScratchFile file) {
        List<Slice> slices = new ArrayList<>();
        List<byte[]> slice = new ArrayList<>();
        while (names.hasNext()) {
            byte[] name = names.next();
            boolean begins =
                    slices.size() < MOST_SHORT_SLICES
                            && ((ManifestWriter.hash(name) >>> 32) & (most / 8 - 1)) == 0;
            if (slice.size() == most || begins && !slice.isEmpty()) {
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
