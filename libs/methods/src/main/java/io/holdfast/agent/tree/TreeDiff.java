package io.holdfast.agent.tree;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Compares two backup trees in name order. Skips any folder, or part of a large one, with the same manifest node in both. */
public final class TreeDiff {
    private static final byte[] ROOT_PATH = {};

    /** The largest file that may share a chunk. */
    private static final int MAX_SHARED_FILE_BYTES = 1024;

    private static final int COMPARE_BYTES = 256 << 10;

    /** How an entry differs. */
    public enum Kind {
        ADDED,
        REMOVED,
        /** The type, content or link target differs. */
        CHANGED,
        /** Only the mode, owner, time, flags or extended attributes differ. */
        METADATA
    }

    /**
     * One entry that differs.
     *
     * @param path relative to the compared folders; empty for the folders themselves
     * @param before null if the entry was added
     * @param after null if the entry was removed
     */
    @SuppressWarnings("ArrayRecordComponent") // paths are bytes
    public record Change(
            Kind kind,
            byte[] path,
            @Nullable ManifestEntry before,
            @Nullable ManifestEntry after) {
        /** Returns the newer entry, or the older one if it was removed. */
        public ManifestEntry entry() {
            return Objects.requireNonNull(after == null ? before : after);
        }
    }

    /** Receives the changes, each folder before its contents. */
    public interface Sink {
        /** May throw to end the comparison. */
        void accept(Change change) throws IOException;

        /** Called for a file assumed unchanged from its size and time, because its chunks cannot be compared. */
        default void onAssumedSame(byte[] path) throws IOException {}

        /** Called for a folder whose listing is damaged. The comparison continues after that folder. */
        void onDamaged(byte[] path, String reason) throws IOException;
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Level(
            byte[] path,
            PeekingIterator<ManifestEntry> before,
            PeekingIterator<ManifestEntry> after,
            Runnable skipShared) {
        static Level of(byte[] path, Iterator<ManifestEntry> before, Iterator<ManifestEntry> after) {
            return new Level(path, Iterators.peekingIterator(before), Iterators.peekingIterator(after), () -> {
                if (before instanceof ManifestReader.EntryIterator oldEntry
                        && after instanceof ManifestReader.EntryIterator newEntry) {
                    oldEntry.skipSharedParts(newEntry);
                }
            });
        }
    }

    private final PieceReader older;
    private final PieceReader newer;
    private final Sink sink;
    private final boolean readsContent;
    private final Deque<Level> levels = new ArrayDeque<>();

    private TreeDiff(PieceReader older, PieceReader newer, Sink sink, boolean readsContent) {
        this.readsContent = readsContent;
        this.older = older;
        this.newer = newer;
        this.sink = sink;
    }

    /** Recursively compares an entry of each piece. A null entry means that the path does not exist in that piece. */
    public static void compare(
            PieceReader older,
            @Nullable ManifestEntry before,
            PieceReader newer,
            @Nullable ManifestEntry after,
            Sink sink)
            throws IOException {
        PieceReader.expectComparison(older, before, newer, after);
        new TreeDiff(older, newer, sink, true).run(before, after);
    }

    /** Compares two whole pieces without reading content. Where the manifests are inconclusive, file attributes decide. */
    static void compareManifests(PieceReader older, PieceReader newer, Sink sink) throws IOException {
        compareManifests(older, older.root(), newer, newer.root(), sink);
    }

    /** Recursively compares an entry of each piece without reading content. */
    public static void compareManifests(
            PieceReader older, ManifestEntry before, PieceReader newer, ManifestEntry after, Sink sink)
            throws IOException {
        PieceReader.expectComparison(older, before, newer, after);
        new TreeDiff(older, newer, sink, false).run(before, after);
    }

    /** Whether both pieces use the same key and chunking, so that equal files have equal chunks. */
    public static boolean haveComparableChunks(PieceReader older, PieceReader newer) {
        return haveComparableChunks(older.header(), newer.header());
    }

    /** As for two open pieces. */
    public static boolean haveComparableChunks(PieceHeader older, PieceHeader newer) {
        return older.domain().equals(newer.domain()) && older.chunking().equals(newer.chunking());
    }

    /** Reports an entry and all below it as added. The sink may read the files. */
    public static void walk(PieceReader piece, ManifestEntry top, Sink sink) throws IOException {
        piece.expectWalkWithContent(top);
        new TreeDiff(piece, piece, sink, true).run(null, top);
    }

    private void run(@Nullable ManifestEntry before, @Nullable ManifestEntry after) throws IOException {
        try {
            visitAll(before, after);
        } finally {
            older.endWalk();
            newer.endWalk();
        }
    }

    private void visitAll(@Nullable ManifestEntry before, @Nullable ManifestEntry after) throws IOException {
        visit(ROOT_PATH, before, after);
        while (!levels.isEmpty()) {
            Level level = levels.element();
            ManifestEntry oldEntry;
            ManifestEntry newEntry;
            try {
                int order = compareNextNames(level);
                oldEntry =
                        order <= 0 && level.before().hasNext() ? level.before().next() : null;
                newEntry = order >= 0 && level.after().hasNext() ? level.after().next() : null;
                if (oldEntry != null && newEntry != null) { // so neither holds an entry that it has peeked at
                    level.skipShared().run();
                }
            } catch (UncheckedIOException e) {
                reportDamage(levels.pop().path(), Objects.requireNonNull(e.getCause()));
                continue;
            }
            ManifestEntry either = newEntry != null ? newEntry : oldEntry;
            if (either == null) {
                levels.pop();
            } else {
                visit(PathBytes.join(level.path(), either.name()), oldEntry, newEntry);
            }
        }
    }

    private static int compareNextNames(Level level) {
        return level.before().hasNext() && level.after().hasNext()
                ? Arrays.compareUnsigned(
                        level.before().peek().name(), level.after().peek().name())
                : 0;
    }

    private void visit(byte[] path, @Nullable ManifestEntry oldEntry, @Nullable ManifestEntry newEntry)
            throws IOException {
        Kind kind = classify(path, oldEntry, newEntry);
        if (kind != null) {
            sink.accept(new Change(kind, path, oldEntry, newEntry));
        }
        if (!subtree(oldEntry).equals(subtree(newEntry))) {
            try {
                levels.push(Level.of(path, entries(older, oldEntry), entries(newer, newEntry)));
                levels.element().skipShared().run();
            } catch (IOException e) {
                reportDamage(path, e);
            }
        }
    }

    private void reportDamage(byte[] path, IOException e) throws IOException {
        String reason = PieceReader.damage(e);
        if (reason == null) {
            throw e;
        }
        sink.onDamaged(path, reason);
    }

    private @Nullable Kind classify(byte[] path, @Nullable ManifestEntry oldEntry, @Nullable ManifestEntry newEntry)
            throws IOException {
        if (oldEntry == null) {
            return newEntry == null ? null : Kind.ADDED;
        }
        if (newEntry == null) {
            return Kind.REMOVED;
        }
        if (oldEntry.type() != newEntry.type()
                || oldEntry.size() != newEntry.size()
                || !hasSameContent(path, oldEntry, newEntry)) {
            return Kind.CHANGED;
        }
        return oldEntry.attributes().equals(newEntry.attributes()) ? null : Kind.METADATA;
    }

    /**
     * Reads the files whose ids say nothing: those under different keys, and those of release 0.2 in a shared chunk, whose id
     * changes with its neighbours.
     */
    private boolean hasSameContent(byte[] path, ManifestEntry oldEntry, ManifestEntry newEntry) throws IOException {
        if (oldEntry.contentId() == newEntry.contentId()) {
            return true;
        }
        boolean hasOtherChunks = newEntry.type() == ManifestEntry.Type.FILE && !haveComparableChunks(older, newer);
        if (hasOtherChunks && readsContent) {
            return hasSameBytes(oldEntry, newEntry);
        }
        if (hasOtherChunks && (oldEntry.digest() == 0 || newEntry.digest() == 0)) {
            boolean same = oldEntry.attributes()
                    .modified()
                    .equals(newEntry.attributes().modified());
            if (same) {
                sink.onAssumedSame(path);
            }
            return same;
        }
        if (newEntry.content().size() > 1) {
            return hasSameChunks(oldEntry, newEntry);
        }
        if (newEntry.size() == 0
                || newEntry.size() > MAX_SHARED_FILE_BYTES
                || (oldEntry.digest() != 0 && newEntry.digest() != 0)) {
            return false;
        }
        return readsContent
                ? hasSameBytes(oldEntry, newEntry)
                : oldEntry.attributes().equals(newEntry.attributes());
    }

    private boolean hasSameBytes(ManifestEntry oldEntry, ManifestEntry newEntry) throws IOException {
        FileContent one = new FileContent(older, oldEntry);
        FileContent other = new FileContent(newer, newEntry);
        ByteBuffer was = ByteBuffer.allocate((int) Math.min(COMPARE_BYTES, newEntry.size()));
        ByteBuffer is = ByteBuffer.allocate(was.capacity());
        try {
            for (long position = 0; position < newEntry.size(); position += was.capacity()) {
                one.read(position, was.clear());
                other.read(position, is.clear());
                if (!was.flip().equals(is.flip())) {
                    return false;
                }
            }
            return true;
        } catch (StoreException e) {
            return false; // not known to be the same
        }
    }

    /** Compares chunk by chunk, since equal lists have different manifest nodes if only one records lengths. */
    private static boolean hasSameChunks(ManifestEntry oldEntry, ManifestEntry newEntry) {
        try {
            return oldEntry.holes().equals(newEntry.holes())
                    && oldEntry.content().equals(newEntry.content());
        } catch (UncheckedIOException e) {
            return false; // not known to be the same
        }
    }

    private static Optional<Reference> subtree(@Nullable ManifestEntry entry) {
        return entry == null ? Optional.empty() : entry.subtree();
    }

    private static Iterator<ManifestEntry> entries(PieceReader piece, @Nullable ManifestEntry folder)
            throws IOException {
        return folder == null || folder.subtree().isEmpty() ? Collections.emptyIterator() : piece.iterator(folder);
    }
}
