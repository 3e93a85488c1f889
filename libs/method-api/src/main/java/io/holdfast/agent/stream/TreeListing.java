package io.holdfast.agent.stream;

import com.google.common.primitives.Bytes;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.Timestamp;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The files and folders of a remote tree, in the order of a manifest: depth first, and by name as bytes. Not thread-safe. */
public final class TreeListing {
    /** The size of a file whose real size is known only once it is fetched. */
    public static final long UNKNOWN_SIZE = -1;

    private static final long FOLDER_SIZE_MARKER = -2;
    private static final long MAX_HEAP_BYTES = 100_000_000;
    private static final int ITEM_OVERHEAD_BYTES = 140;

    /** @param key the path in UTF-8, with NUL for each slash, which sorts a folder's contents before the next name */
    @SuppressWarnings("ArrayRecordComponent")
    record Item(byte[] key, long size, Timestamp modified) {
        boolean isFolder() {
            return size == FOLDER_SIZE_MARKER;
        }

        String path() {
            return new String(key, StandardCharsets.UTF_8).replace('\0', '/');
        }

        byte[] name() {
            return Arrays.copyOfRange(key, Bytes.lastIndexOf(key, (byte) 0) + 1, key.length);
        }

        /** Returns the nesting depth; 0 for an item in the top folder. */
        int depth() {
            return (int) IntStream.range(0, key.length).filter(i -> key[i] == 0).count();
        }
    }

    private final SortedMap<byte[], Item> items = new TreeMap<>(Arrays::compareUnsigned);
    private final JobMonitor monitor;
    private long heapBytes;

    /** @param monitor receives a warning for each name that cannot be backed up */
    public TreeListing(JobMonitor monitor) {
        this.monitor = monitor;
    }

    /** Adds a file, and any missing folder above it. */
    public void addFile(String path, long size, Instant modified) throws JobFailed {
        add(path, Math.max(UNKNOWN_SIZE, size), modified);
    }

    /** Adds a folder, and any missing one above it. */
    public void addFolder(String path, Instant modified) throws JobFailed {
        add(path, FOLDER_SIZE_MARKER, modified);
    }

    private void add(String path, long size, Instant modified) throws JobFailed {
        if (path.chars().anyMatch(c -> c == 0 || c == '\n')
                || Arrays.stream(path.split("/", -1)).anyMatch(name -> name.matches("\\.{0,2}"))) {
            skip(path, "no file can have this name");
            return;
        }
        Timestamp time = new Timestamp(modified.getEpochSecond(), modified.getNano());
        for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
            put(path.substring(0, slash), FOLDER_SIZE_MARKER, time);
        }
        put(path, size, time);
    }

    private void put(String path, long size, Timestamp time) throws JobFailed {
        byte[] key = path.replace('/', '\0').getBytes(StandardCharsets.UTF_8);
        Item item = new Item(key, size, time);
        Item first = items.putIfAbsent(key, item);
        if (first == null) {
            heapBytes += ITEM_OVERHEAD_BYTES + key.length;
        } else if (!first.isFolder() || !item.isFolder()) {
            skip(path, "another file or folder has the same name, and only one is backed up. Rename one of them");
            // A fetch may return either duplicate, so drop size and time: it must never count as
            // unchanged.
            Item either =
                    new Item(key, UNKNOWN_SIZE, new Timestamp(Instant.now().getEpochSecond(), 0));
            items.put(key, item.isFolder() ? item : first.isFolder() ? first : either);
        }
        if (heapBytes > MAX_HEAP_BYTES) {
            throw new JobFailed(
                    "It has more than %d files and folders, which is the limit for paths of this length. Name its subfolders as separate sources"
                            .formatted(items.size()));
        }
    }

    private void skip(String path, String reason) {
        monitor.leaveOut(path.getBytes(StandardCharsets.UTF_8), "skipped: " + reason);
    }

    Collection<Item> items() {
        return items.values();
    }
}
