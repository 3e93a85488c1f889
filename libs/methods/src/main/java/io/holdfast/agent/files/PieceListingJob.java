package io.holdfast.agent.files;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.common.PathBytes;
import io.holdfast.common.PathEscaper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Lists a data piece in name order, each folder before its contents. Folders that are too deep to restore or have invalid names
 * are listed without contents; a final entry of type {@value #CLOSED_FOLDERS_TYPE} gives their number as its size.
 */
public final class PieceListingJob {
    /** The type of the final entry that counts the folders whose contents were not listed. */
    public static final String CLOSED_FOLDERS_TYPE = "closed";

    /** The heap limit for all nested folders that are open at once. */
    static final long MAX_HELD_BYTES = Runtime.getRuntime().maxMemory() / 4;

    /** Keyed for this process, so that a server cannot test guesses of a file's content. */
    private static final HashFunction CONTENT_IDS = keyedHash(new SecureRandom());

    private final PieceKey key;
    private final FrameSource storage;
    private final Consumer<ListEntry> entries;
    private final HardLinkIndex firstNames = new HardLinkIndex();

    /** Lists into {@code entries}, which may block. */
    public PieceListingJob(PieceKey key, FrameSource storage, Consumer<ListEntry> entries) {
        this.key = key;
        this.storage = storage;
        this.entries = entries;
    }

    /** No such path in the piece. */
    public static final class NotFound extends IOException {
        private static final long serialVersionUID = 1;

        public NotFound(String path) {
            super("The backup holds no path '" + path + "'; list its root to see what it holds");
        }
    }

    /** A folder whose entries are being listed. */
    private record Level(TreePath path, ManifestReader.EntryIterator entries, long ancestorBytes) {
        /** Returns the heap use of this folder and its ancestors. A large folder holds only its current slice. */
        long heapBytes() {
            return ancestorBytes + entries.memory();
        }
    }

    /**
     * Lists a folder's entries, or the one file that {@code path} names.
     *
     * @param path below the piece's root, see {@link PathEscaper#readings}; empty for the root
     * @param recursive whether what is in folders below is listed too
     * @throws NotFound when there is no such path
     * @throws JobFailed when the folders that are open take too much memory
     */
    public void run(ChunkId pieceHeader, String path, boolean recursive) throws IOException {
        try (PieceReader piece = PieceReader.open(storage, key, pieceHeader)) {
            ManifestEntry at = piece.root();
            TreePath name = TreePath.ROOT;
            for (ManifestEntry step : find(piece, at, path)) {
                at = step;
                name = name.child(at.name());
            }
            if (at.type() != ManifestEntry.Type.DIRECTORY) {
                if (name == TreePath.ROOT) {
                    String source = piece.header().record().root();
                    name = name.child(RestoreFolderManager.fileName(RestoreFolderManager.utf8(source)));
                }
                entries.accept(toListEntry(name, at).toBuilder()
                        .setContentId(CONTENT_IDS.hashLong(at.contentId()).asLong())
                        .build());
                return;
            }
            if (recursive) {
                piece.expectWalk(at);
            }
            long closed = 0;
            Deque<Level> levels = new ArrayDeque<>();
            levels.push(new Level(name, piece.iterator(at), 0));
            while (!levels.isEmpty()) {
                Level level = levels.element();
                if (!level.entries().hasNext()) {
                    levels.pop();
                    continue;
                }
                ManifestEntry next = level.entries().next();
                TreePath nextPath = level.path().child(next.name());
                entries.accept(toListEntry(nextPath, next));
                if (!recursive || next.type() != ManifestEntry.Type.DIRECTORY) {
                    continue;
                }
                if (nextPath.depth() > RestoreJob.MAX_DEPTH || !PathBytes.isSafeName(next.name())) {
                    closed++;
                } else {
                    if (level.heapBytes() > MAX_HELD_BYTES) {
                        throw new JobFailed(
                                "The listing ends %s folders deep: this agent has no memory for more. List the folder that came last on its own"
                                        .formatted(nextPath.depth()));
                    }
                    levels.push(new Level(nextPath, piece.iterator(next), level.heapBytes()));
                }
            }
            if (closed > 0) {
                entries.accept(ListEntry.newBuilder()
                        .setType(CLOSED_FOLDERS_TYPE)
                        .setSize(closed)
                        .build());
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private static List<ManifestEntry> find(PieceReader piece, ManifestEntry root, String path) throws IOException {
        for (byte[] reading : PathEscaper.readings(path)) {
            Optional<List<ManifestEntry>> found = piece.steps(root, reading);
            if (found.isPresent()) {
                return found.get();
            }
        }
        throw new NotFound(path);
    }

    private ListEntry toListEntry(TreePath path, ManifestEntry entry) {
        String type = switch (entry.type()) {
            case FILE -> "file";
            case DIRECTORY -> "directory";
            case SYMLINK -> "symlink";
            case FIFO -> "fifo";
            case SOCKET -> "socket";
            case CHARACTER_DEVICE, BLOCK_DEVICE -> "device";
        };
        byte[] target = entry.linkTarget();
        if (entry.hardlink() != 0) {
            TreePath first = firstNames.putIfAbsent(entry.hardlink(), path);
            if (first != null) {
                type = "hardlink";
                target = first.bytes();
            }
        }
        return ListEntry.newBuilder()
                .setPath(bytes(path.bytes()))
                .setType(type)
                .setBlockDevice(entry.type() == ManifestEntry.Type.BLOCK_DEVICE)
                .setMode(entry.attributes().mode())
                .setUid(entry.attributes().uid())
                .setGid(entry.attributes().gid())
                .setMtimeMicros(entry.attributes().modified().micros())
                .setMtimeExtraNanos(entry.attributes().modified().nanos() % 1_000)
                .setSize(entry.size())
                .setLinkTarget(bytes(target))
                .build();
    }

    private static ByteString bytes(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    private static HashFunction keyedHash(SecureRandom random) {
        return Hashing.sipHash24(random.nextLong(), random.nextLong());
    }
}
