package io.holdfast.agent.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Merges the old index and new pieces into a new index, in a single pass in path order.
 *
 * <p>A manifest is a Merkle tree, so a folder whose node is already indexed at the same path is not fetched: its rows are taken
 * from the old index. A folder shared by several new pieces is read once. Only the open folders are held in memory.
 */
final class IndexMerge {
    /** The memory limit for open folders. Low, because a backup may run at the same time. */
    private static final long MAX_HELD_BYTES = 32 << 20;

    private static final int ROWS_BETWEEN_CHECKS = 4096;

    private final PriorityQueue<Cursor> cursors =
            new PriorityQueue<>((a, b) -> FileNameIndexFormat.compare(a.path, b.path));
    private final Deque<Known> knownSubtrees = new ArrayDeque<>();
    private final BitSet retainedSlots = new BitSet();
    private final SubfolderPrefetcher prefetcher;
    private long heldBytes;

    /** Called periodically with the number of paths so far; throws to abort the merge. */
    interface Check {
        void check(long paths) throws IOException;
    }

    /** A subtree that is identical in the new pieces in {@code slots} and the indexed piece in {@code oldSlot}. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Known(byte[] folder, int oldSlot, BitSet slots) {
        boolean contains(byte[] path) {
            return path.length > folder.length
                    && path[folder.length] == '/'
                    && Arrays.mismatch(folder, path) == folder.length;
        }
    }

    /** An open folder and its remaining entries. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Folder(byte[] path, ManifestReader.EntryIterator rest) {}

    /** The next entry of an open folder shared by the new pieces in {@code slots}. For a piece's root, {@code parent} is null. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Cursor(
            byte[] path,
            ManifestEntry entry,
            PieceReader piece,
            BitSet slots,
            @Nullable Folder parent,
            long bytes) {}

    private IndexMerge(SubfolderPrefetcher prefetcher) {
        this.prefetcher = prefetcher;
    }

    /**
     * Writes the merged index to {@code target}.
     *
     * @param retained the pieces of the old index to keep
     * @param added the new pieces, by the ids of their PIECE frames
     * @param prefetcher the frame source of the added readers
     */
    static void run(
            FileNameIndexFormat.Reader old,
            Set<ChunkId> retained,
            Map<ChunkId, PieceReader> added,
            SubfolderPrefetcher prefetcher,
            OutputStream target,
            Check check)
            throws IOException {
        IndexMerge merge = new IndexMerge(prefetcher);
        Map<ChunkId, Integer> slots = new HashMap<>(old.slots());
        slots.keySet().retainAll(retained);
        slots.values().forEach(merge.retainedSlots::set);
        int slot = -1;
        for (Map.Entry<ChunkId, PieceReader> piece : added.entrySet()) {
            slot = merge.retainedSlots.nextClearBit(slot + 1);
            slots.put(piece.getKey(), slot);
            merge.addRootCursor(piece.getValue(), slot);
        }
        try {
            merge.mergeRows(old, new FileNameIndexFormat.Writer(target, slots), check);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private void addRootCursor(PieceReader piece, int slot) throws IOException {
        BitSet slots = new BitSet();
        slots.set(slot);
        byte[] source = piece.header().record().root().replaceAll("/+$", "").getBytes(UTF_8);
        ManifestEntry root = piece.root();
        addCursor(new Cursor(source, root, piece, slots, null, root.memory()));
    }

    private void mergeRows(FileNameIndexFormat.Reader old, FileNameIndexFormat.Writer out, Check check)
            throws IOException {
        byte[] oldPath = old.next() ? old.path() : null;
        for (long paths = 0; oldPath != null || !cursors.isEmpty(); paths++) {
            if (paths % ROWS_BETWEEN_CHECKS == 0) {
                check.check(paths);
            }
            if (oldPath != null
                    && (cursors.isEmpty() || FileNameIndexFormat.compare(oldPath, cursors.element().path) <= 0)) {
                out.writeRow(oldPath, mergeVersions(oldPath, FileVersion.parse(old.versions())));
                oldPath = old.next() ? old.path() : null;
            } else {
                byte[] path = cursors.element().path;
                out.writeRow(path, mergeVersions(path, new ArrayList<>()));
            }
        }
        out.flush();
    }

    /** Updates a path's versions from the old index in place, and returns them. */
    private List<FileVersion> mergeVersions(byte[] path, List<FileVersion> versions) throws IOException {
        while (!knownSubtrees.isEmpty() && !knownSubtrees.element().contains(path)) {
            knownSubtrees.pop();
        }
        List<Cursor> cursorsAtPath = new ArrayList<>();
        while (!cursors.isEmpty() && Arrays.equals(cursors.element().path, path)) {
            cursorsAtPath.add(cursors.remove());
        }
        // Must precede the slot update, since a new piece may reuse a dropped piece's slot.
        List<Known> below = cursorsAtPath.isEmpty() ? List.of() : openFolders(path, cursorsAtPath, versions);
        versions.forEach(version -> updateSlots(version.slots()));
        below.forEach(knownSubtrees::push);
        for (Cursor cursor : cursorsAtPath) {
            findOrAdd(versions, FileVersion.of(cursor.entry)).slots().or(cursor.slots);
            heldBytes -= cursor.bytes;
            if (cursor.parent != null) {
                advance(cursor.parent, cursor.piece, cursor.slots);
            }
        }
        return versions;
    }

    private void updateSlots(BitSet slots) {
        BitSet gained = new BitSet();
        for (Known folder : knownSubtrees) {
            if (slots.get(folder.oldSlot)) {
                gained.or(folder.slots);
            }
        }
        slots.and(retainedSlots);
        slots.or(gained);
    }

    private static FileVersion findOrAdd(List<FileVersion> versions, FileVersion wanted) {
        for (FileVersion version : versions) {
            if (version.isSame(wanted)) {
                return version;
            }
        }
        versions.add(wanted);
        return wanted;
    }

    /** Opens each unindexed folder at this path once, and returns the folders that are already indexed. */
    private List<Known> openFolders(byte[] path, List<Cursor> cursorsAtPath, List<FileVersion> old) throws IOException {
        List<Known> same = new ArrayList<>();
        Map<ChunkId, BitSet> sharing = new HashMap<>();
        for (Cursor cursor : cursorsAtPath) {
            if (cursor.entry.subtree().isEmpty() || path.length > FileNameIndexFormat.MAX_FOLDER_PATH_BYTES) {
                continue;
            }
            ChunkId node = cursor.entry.subtree().get().id();
            BitSet slots = sharing.computeIfAbsent(node, _ -> new BitSet());
            if (slots.isEmpty()) {
                OptionalInt oldSlot = old.stream()
                        .filter(v -> Objects.equals(node, v.node()))
                        .flatMapToInt(v -> v.slots().stream())
                        .findFirst();
                if (oldSlot.isPresent()) {
                    same.add(new Known(path, oldSlot.getAsInt(), slots));
                } else {
                    prefetcher.enqueue(cursor.piece.iterator(cursor.entry));
                    advance(new Folder(path, cursor.piece.iterator(cursor.entry)), cursor.piece, slots);
                }
            }
            slots.or(cursor.slots);
        }
        prefetcher.fetch();
        return same;
    }

    private void advance(Folder folder, PieceReader piece, BitSet slots) throws IOException {
        if (folder.rest.hasNext()) {
            ManifestEntry entry = folder.rest.next();
            byte[] path = ByteBuffer.allocate(folder.path.length + 1 + entry.name().length)
                    .put(folder.path)
                    .put((byte) '/')
                    .put(entry.name())
                    .array();
            addCursor(new Cursor(
                    path, entry, piece, slots, folder, folder.rest.memory() + entry.memory() + 2L * path.length));
        }
    }

    private void addCursor(Cursor cursor) throws JobFailed {
        heldBytes += cursor.bytes;
        if (heldBytes > MAX_HELD_BYTES || cursor.path.length > FileNameIndexFormat.MAX_PATH_BYTES) {
            throw new JobFailed("A backup has too many large nested folders, or too long a name, to be indexed");
        }
        cursors.add(cursor);
    }
}
