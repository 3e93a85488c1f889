package io.holdfast.agent.files;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Tracks the hard-linked files that one backup has met. Each keeps its number to the end, in 27 to 53 bytes. What was read
 * of it is kept for the newest only: an older one is read again under its next name. Thread-safe.
 */
final class HardLinkTracker {
    /** A {@link HardLinkedFile} with the content of a small file. */
    private static final int KEPT_BYTES = 700;

    private final long mostKept;
    private final SequencedMap<Integer, HardLinkedFile> kept = new LinkedHashMap<>();

    // A hash table from number to file, with open addressing; 0 is no number.
    private int[] numbers = new int[64];
    private long[] devices = new long[64];
    private long[] inodes = new long[64];
    private int size;
    private long moreBytes;

    /** Keeps content in a fifth of the heap. */
    HardLinkTracker() {
        this(Runtime.getRuntime().maxMemory() / 5 / KEPT_BYTES);
    }

    HardLinkTracker(long mostKept) {
        this.mostKept = mostKept;
    }

    /** This file, with a number that no other file of the piece has. */
    HardLinkedFile of(FileScanner.Stat stat) {
        return of(stat.device(), stat.inode());
    }

    synchronized HardLinkedFile of(long device, long inode) {
        // From the inode, so that unchanged folders keep their nodes.
        int number = (int) (inode & Integer.MAX_VALUE);
        int slot = slotOf(number);
        while (number == 0
                || numbers[slot] != 0 && (devices[slot] != device || inodes[slot] != inode)) {
            // Far away: file systems count their inodes alike, so the next number is taken, too.
            number = number * 1_103_515_245 + 12_345 & Integer.MAX_VALUE;
            slot = slotOf(number);
        }
        boolean met = numbers[slot] != 0;
        if (!met) {
            put(number, device, inode);
        }
        HardLinkedFile found = kept.computeIfAbsent(number, n -> new HardLinkedFile(n, met));
        forgetOldest();
        return found;
    }

    /** Says what the content of a file takes beyond that of a small one, in bytes. */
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

    private int slotOf(int number) {
        int mask = numbers.length - 1;
        int slot = (int) (number * 0x9E3779B97F4A7C15L >>> 32) & mask;
        while (numbers[slot] != 0 && numbers[slot] != number) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    private void put(int number, long device, long inode) {
        int slot = slotOf(number);
        numbers[slot] = number;
        devices[slot] = device;
        inodes[slot] = inode;
        if (++size > numbers.length / 4 * 3) {
            grow();
        }
    }

    private void grow() {
        int[] oldNumbers = numbers;
        long[] oldDevices = devices;
        long[] oldInodes = inodes;
        numbers = new int[2 * oldNumbers.length];
        devices = new long[numbers.length];
        inodes = new long[numbers.length];
        size = 0;
        for (int i = 0; i < oldNumbers.length; i++) {
            if (oldNumbers[i] != 0) {
                put(oldNumbers[i], oldDevices[i], oldInodes[i]);
            }
        }
    }
}
