package io.holdfast.agent.files;

import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.common.TempFileFolder;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Tracks the hard-linked files that one backup has seen. Each keeps its number for the whole backup, in a table that spills to
 * disk. Read results are cached only for recent files; an evicted file is read again under its next name. Thread-safe.
 */
final class HardLinkTracker {
    /** The heap use of a small file's {@link HardLinkedFile}. */
    private static final int ENTRY_BYTES = 700;

    // Field indexes within a table slot.
    private static final int NUMBER_FIELD = 0;
    private static final int DEVICE_FIELD = 1;
    private static final int INODE_FIELD = 2;
    private static final int FIELDS_PER_SLOT = 3;

    private final long maxCached;
    private final SequencedMap<Integer, HardLinkedFile> cached = new LinkedHashMap<>();

    // An open-addressing hash table from number to file; 0 marks an empty slot.
    private final TempFileFolder scratchFolder;
    private MemorySegment table;
    private long slots = 64;
    private long size;
    private long extraBytes;

    /** Keeps content in a fifth of the heap. */
    HardLinkTracker(Path scratchFolder) {
        this(scratchFolder, Runtime.getRuntime().maxMemory() / 5 / ENTRY_BYTES);
    }

    HardLinkTracker(Path folder, long maxCached) {
        this.scratchFolder = new TempFileFolder(folder);
        this.table = ScratchFile.allocate(scratchFolder, FIELDS_PER_SLOT * slots);
        this.maxCached = maxCached;
    }

    /** Returns the tracked file, whose number is unique within the piece. */
    HardLinkedFile track(FileScanner.Stat stat) {
        return track(stat.device(), stat.inode());
    }

    synchronized HardLinkedFile track(long device, long inode) {
        // Derived from the inode, so that unchanged folders keep their manifest nodes.
        int number = (int) (inode & Integer.MAX_VALUE);
        long slot = slotOf(number);
        while (number == 0
                || get(table, slot, NUMBER_FIELD) != 0
                        && (get(table, slot, DEVICE_FIELD) != device || get(table, slot, INODE_FIELD) != inode)) {
            // Jump far: file systems number inodes alike, so the next number is probably taken,
            // too.
            number = number * 1_103_515_245 + 12_345 & Integer.MAX_VALUE;
            slot = slotOf(number);
        }
        boolean seen = get(table, slot, NUMBER_FIELD) != 0;
        if (!seen) {
            put(number, device, inode);
        }
        HardLinkedFile found = cached.computeIfAbsent(number, n -> new HardLinkedFile(n, seen));
        evictOldest();
        return found;
    }

    /** Records a file's heap use beyond that of a small file. */
    synchronized void setExtraBytes(HardLinkedFile inode, long bytes) {
        if (inode.equals(cached.get(inode.number))) {
            extraBytes += bytes - inode.extraBytes;
            inode.extraBytes = bytes;
            evictOldest();
        }
    }

    private void evictOldest() {
        while (cached.size() > 1 && cached.size() + extraBytes / ENTRY_BYTES > maxCached) {
            extraBytes -= cached.pollFirstEntry().getValue().extraBytes;
        }
    }

    private long slotOf(long number) {
        long slot = (number * 0x9E3779B97F4A7C15L) >>> Long.numberOfLeadingZeros(slots - 1);
        while (get(table, slot, NUMBER_FIELD) != 0 && get(table, slot, NUMBER_FIELD) != number) {
            slot = slot + 1 & slots - 1;
        }
        return slot;
    }

    private static long get(MemorySegment from, long slot, int field) {
        return from.getAtIndex(ValueLayout.JAVA_LONG, FIELDS_PER_SLOT * slot + field);
    }

    private void put(long number, long device, long inode) {
        long at = FIELDS_PER_SLOT * slotOf(number);
        table.setAtIndex(ValueLayout.JAVA_LONG, at + NUMBER_FIELD, number);
        table.setAtIndex(ValueLayout.JAVA_LONG, at + DEVICE_FIELD, device);
        table.setAtIndex(ValueLayout.JAVA_LONG, at + INODE_FIELD, inode);
        if (++size > slots / 4 * 3) {
            grow();
        }
    }

    private void grow() {
        MemorySegment old = table;
        table = ScratchFile.allocate(scratchFolder, 2 * FIELDS_PER_SLOT * slots);
        slots *= 2;
        size = 0;
        for (long slot = 0; slot < slots / 2; slot++) {
            if (get(old, slot, NUMBER_FIELD) != 0) {
                put(get(old, slot, NUMBER_FIELD), get(old, slot, DEVICE_FIELD), get(old, slot, INODE_FIELD));
            }
        }
    }
}
