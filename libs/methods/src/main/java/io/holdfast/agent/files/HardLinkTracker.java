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
    private static final int KEPT_BYTES = 700;

    // Field indexes within a table slot.
    private static final int NUMBER = 0;
    private static final int DEVICE = 1;
    private static final int INODE = 2;
    private static final int FIELDS = 3;

    private final long mostKept;
    private final SequencedMap<Integer, HardLinkedFile> kept = new LinkedHashMap<>();

    // An open-addressing hash table from number to file; 0 marks an empty slot.
    private final TempFileFolder scratchFolder;
    private MemorySegment table;
    private long slots = 64;
    private long size;
    private long moreBytes;

    /** Keeps content in a fifth of the heap. */
    HardLinkTracker(Path scratchFolder) {
        this(scratchFolder, Runtime.getRuntime().maxMemory() / 5 / KEPT_BYTES);
    }

    HardLinkTracker(Path folder, long mostKept) {
        this.scratchFolder = new TempFileFolder(folder);
        this.table = ScratchFile.allocate(scratchFolder, FIELDS * slots);
        this.mostKept = mostKept;
    }

    /** Returns the tracked file, whose number is unique within the piece. */
    HardLinkedFile of(FileScanner.Stat stat) {
        return of(stat.device(), stat.inode());
    }

    synchronized HardLinkedFile of(long device, long inode) {
        // Derived from the inode, so that unchanged folders keep their manifest nodes.
        int number = (int) (inode & Integer.MAX_VALUE);
        long slot = slotOf(number);
        while (number == 0
                || get(table, slot, NUMBER) != 0
                        && (get(table, slot, DEVICE) != device
                                || get(table, slot, INODE) != inode)) {
            // Jump far: file systems number inodes alike, so the next number is probably taken,
            // too.
            number = number * 1_103_515_245 + 12_345 & Integer.MAX_VALUE;
            slot = slotOf(number);
        }
        boolean met = get(table, slot, NUMBER) != 0;
        if (!met) {
            put(number, device, inode);
        }
        HardLinkedFile found = kept.computeIfAbsent(number, n -> new HardLinkedFile(n, met));
        forgetOldest();
        return found;
    }

    /** Records a file's heap use beyond that of a small file. */
    synchronized void weigh(HardLinkedFile inode, long bytes) {
        if (inode.equals(kept.get(inode.number))) {
            moreBytes += bytes - inode.moreBytes;
            inode.moreBytes = bytes;
            forgetOldest();
        }
    }

    private void forgetOldest() {
        while (kept.size() > 1 && kept.size() + moreBytes / KEPT_BYTES > mostKept) {
            moreBytes -= kept.pollFirstEntry().getValue().moreBytes;
        }
    }

    private long slotOf(long number) {
        long slot = (number * 0x9E3779B97F4A7C15L) >>> Long.numberOfLeadingZeros(slots - 1);
        while (get(table, slot, NUMBER) != 0 && get(table, slot, NUMBER) != number) {
            slot = slot + 1 & slots - 1;
        }
        return slot;
    }

    private static long get(MemorySegment from, long slot, int field) {
        return from.getAtIndex(ValueLayout.JAVA_LONG, FIELDS * slot + field);
    }

    private void put(long number, long device, long inode) {
        long at = FIELDS * slotOf(number);
        table.setAtIndex(ValueLayout.JAVA_LONG, at + NUMBER, number);
        table.setAtIndex(ValueLayout.JAVA_LONG, at + DEVICE, device);
        table.setAtIndex(ValueLayout.JAVA_LONG, at + INODE, inode);
        if (++size > slots / 4 * 3) {
            grow();
        }
    }

    private void grow() {
        MemorySegment old = table;
        table = ScratchFile.allocate(scratchFolder, 2 * FIELDS * slots);
        slots *= 2;
        size = 0;
        for (long slot = 0; slot < slots / 2; slot++) {
            if (get(old, slot, NUMBER) != 0) {
                put(get(old, slot, NUMBER), get(old, slot, DEVICE), get(old, slot, INODE));
            }
        }
    }
}
