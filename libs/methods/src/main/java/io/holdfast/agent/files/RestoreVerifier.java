package io.holdfast.agent.files;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Chunker;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/**
 * Reads a restored tree back and compares it with its manifest: every name, type and size, and every file's content, chunked and
 * encrypted again. One thread; nothing is changed.
 */
public final class RestoreVerifier {
    private static final String CONTENT_MISMATCH = "differs from the backup";

    /** The heap use of a {@link Part}, excluding its path. */
    private static final int PART_BYTES = 256;

    private static final int MAX_DEFERRED_BYTES = 2 << 20;

    /** Each tracked inode takes 50 bytes. Beyond this limit, a hard-linked file is compared under each name. */
    private static final int MAX_TRACKED_INODES = 500_000;

    private static final byte[] ROOT_PATH = {};

    private final ClientKeys keys;
    private final PieceKey key;
    private final FrameSource storage;
    private final JobMonitor monitor;
    private final Consumer<String> problems;
    private final Set<Integer> comparedInodes = new HashSet<>();
    private long verifiedChunks;

    /** @param problems receives each difference, with its path */
    public RestoreVerifier(ClientKeys keys, FrameSource storage, JobMonitor monitor, Consumer<String> problems) {
        this(keys, header -> header.open(keys), storage, monitor, problems);
    }

    /** Compares a piece that {@code key} opens, which may be another client's; each difference is an error in the job's log. */
    public static void logDifferences(
            ClientKeys keys, PieceKey key, ChunkId pieceHeader, Path target, FrameSource storage, JobMonitor monitor)
            throws IOException {
        var _ = new RestoreVerifier(keys, key, storage, monitor, message -> monitor.error(new byte[0], message))
                .run(pieceHeader, target);
    }

    private RestoreVerifier(
            ClientKeys keys, PieceKey key, FrameSource storage, JobMonitor monitor, Consumer<String> problems) {
        this.keys = keys;
        this.key = key;
        this.storage = storage;
        this.monitor = monitor;
        this.problems = problems;
    }

    /**
     * Compares the restored tree with the piece.
     *
     * @param target what {@link RestoreJob} restored the whole piece into
     * @return chunks whose bytes are those of the manifest
     * @throws CancellationException when the monitor was cancelled
     */
    public long run(ChunkId pieceHeader, Path target) throws IOException {
        byte[] path = PathBytes.of(target);
        int fd = Posix.openat(Posix.AT_FDCWD, path, Posix.O_DIRECTORY, 0);
        try (PieceReader piece = PieceReader.open(storage, key, pieceHeader, monitor::checkCancelled);
                ChunkSealer sealer = new ChunkSealer(keys);
                FolderHandles folders = new FolderHandles(fd)) {
            Chunker chunker = new Chunker(piece.header().chunking(), InputStream.nullInputStream());
            Tree tree = new Tree(piece, folders, path, chunker, sealer);
            ManifestEntry top = piece.root();
            if (top.type() == ManifestEntry.Type.DIRECTORY) {
                tree.compareFolder(top, ROOT_PATH);
            } else {
                String source = piece.header().record().root();
                tree.compare(top, ROOT_PATH, RestoreFolderManager.fileName(RestoreFolderManager.utf8(source)));
            }
            tree.compareDeferred();
            return verifiedChunks;
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        } finally {
            Posix.close(fd);
        }
    }

    private boolean wasCompared(int inode) {
        return comparedInodes.size() < MAX_TRACKED_INODES ? !comparedInodes.add(inode) : comparedInodes.contains(inode);
    }

    /** One comparison; paths are below the target. */
    private final class Tree {
        private final PieceReader piece;
        private final FolderHandles folders;
        private final byte[] target;
        private final Chunker chunker;
        private final ChunkSealer sealer;

        /** Files that may share a chunk, as in a bundle. Their chunks are fetched in batches to save round trips. */
        private final Map<Reference, List<Part>> deferred = new LinkedHashMap<>();

        private long deferredBytes;

        Tree(PieceReader piece, FolderHandles folders, byte[] target, Chunker chunker, ChunkSealer sealer) {
            this.piece = piece;
            this.folders = folders;
            this.target = target;
            this.chunker = chunker;
            this.sealer = sealer;
        }

        private void reportProblem(byte[] path, String message) {
            byte[] whole = path.length == 0 ? target : PathBytes.join(target, path);
            problems.accept(PathBytes.text(whole) + " " + message);
        }

        /** A folder that is being compared. */
        private static final class Open {
            final byte[] path;
            final ManifestReader.EntryIterator children;
            final long ancestorBytes;
            final long actualCount;
            long expectedCount;

            Open(byte[] path, ManifestReader.EntryIterator children, long ancestorBytes, long actualCount) {
                this.path = path;
                this.children = children;
                this.ancestorBytes = ancestorBytes;
                this.actualCount = actualCount;
            }
        }

        /** Uses an explicit stack, because a restored tree can be deep enough to overflow the thread's. */
        void compareFolder(ManifestEntry top, byte[] path) throws IOException {
            Deque<Open> open = new ArrayDeque<>();
            piece.expectWalk(top);
            enter(top, path, 0, open);
            while (!open.isEmpty()) {
                Open at = open.getFirst();
                if (!at.children.hasNext()) {
                    open.pop();
                    if (at.actualCount != at.expectedCount) {
                        reportProblem(
                                at.path, "holds %s entries, the backup %s".formatted(at.actualCount, at.expectedCount));
                    }
                    continue;
                }
                ManifestEntry child = at.children.next();
                if (isSpecial(child) && !exists(at.path, child.name())) {
                    continue; // the restore has already logged why it skipped this special file
                }
                at.expectedCount++;
                if (child.type() == ManifestEntry.Type.DIRECTORY) {
                    long held = at.ancestorBytes + at.path.length + at.children.memory() + child.memory();
                    enter(child, PathBytes.join(at.path, child.name()), held, open);
                } else {
                    compare(child, at.path, child.name());
                }
            }
        }

        private void enter(ManifestEntry entry, byte[] path, long ancestorBytes, Deque<Open> open) throws IOException {
            monitor.checkCancelled();
            if (ancestorBytes > PieceListingJob.MAX_HELD_BYTES) {
                reportProblem(path, "is not compared: the folders above it take too much memory");
                return;
            }
            try {
                long actualCount = Posix.countEntries(folders.open(path), path);
                open.push(new Open(path, piece.iterator(entry), ancestorBytes, actualCount));
            } catch (Posix.Failure e) {
                reportProblem(path, "is not a folder");
            }
        }

        private boolean exists(byte[] folder, byte[] name) throws Posix.Failure {
            try {
                Posix.stat(folders.open(folder), name);
                return true;
            } catch (Posix.Failure e) {
                if (e.isGone()) {
                    return false;
                }
                throw e;
            }
        }

        void compare(ManifestEntry entry, byte[] folder, byte[] name) throws IOException {
            byte[] path = PathBytes.join(folder, name);
            if (!exists(folder, name)) {
                reportProblem(path, "was not restored");
                return;
            }
            int at = folders.open(folder);
            FileScanner.Stat stat = Posix.stat(at, name);
            if (stat.type() != entry.type()) {
                reportProblem(path, "is a " + stat.type() + ", not a " + entry.type());
                return;
            }
            if (entry.type() == ManifestEntry.Type.SYMLINK
                    && !Arrays.equals(Posix.readlinkat(at, name), entry.linkTarget())) {
                reportProblem(path, "has a different link target");
            }
            if (entry.type() != ManifestEntry.Type.FILE || entry.hardlink() != 0 && wasCompared(entry.hardlink())) {
                return;
            }
            if (stat.size() != entry.size()) {
                reportProblem(path, "is not a file of " + entry.size() + " bytes");
                return;
            }
            try (OpenFile file = OpenFile.open(at, name)) {
                if (!sameContent(entry, file, path)) {
                    reportProblem(path, CONTENT_MISMATCH);
                }
            }
        }

        /** @return true also if the comparison is deferred */
        private boolean sameContent(ManifestEntry entry, OpenFile file, byte[] path) throws IOException {
            if (entry.dataBytes() == 0) {
                return entry.content().isEmpty();
            }
            chunker.reset(file.data(entry.holes()));
            for (Reference wanted : entry.content()) {
                monitor.checkCancelled();
                if (!chunker.next(wanted.length())) {
                    return false;
                }
                if (!sealer.data(chunker.buffer(), chunker.offset(), chunker.length())
                        .reference()
                        .equals(wanted)) {
                    if (entry.content().size() == 1) {
                        compareLater(entry, file, path);
                        return true;
                    }
                    // Another zstd version may have compressed the chunk, so compare the plain
                    // bytes.
                    byte[] plain = piece.chunk(wanted);
                    if (!Arrays.equals(
                            plain,
                            0,
                            plain.length,
                            chunker.buffer(),
                            chunker.offset(),
                            chunker.offset() + chunker.length())) {
                        return false;
                    }
                }
                verifiedChunks++;
            }
            return !chunker.next();
        }

        private void compareLater(ManifestEntry entry, OpenFile file, byte[] path) throws IOException {
            byte[] bytes = file.data(entry.holes()).readNBytes(Frame.MAX_PLAIN_BYTES + 1);
            deferred.computeIfAbsent(entry.content().getFirst(), _ -> new ArrayList<>())
                    .add(new Part(path, entry.offset(), bytes.length, Frame.id(bytes)));
            deferredBytes += PART_BYTES + path.length;
            if (deferredBytes > MAX_DEFERRED_BYTES) {
                compareDeferred();
            }
        }

        void compareDeferred() throws IOException {
            if (deferred.isEmpty()) {
                return;
            }
            Iterator<Reference> each = List.copyOf(deferred.keySet()).iterator();
            try (FrameDecoder decoder = new FrameDecoder()) {
                storage.read(deferred.keySet().stream().map(Reference::id).toList(), (_, frame) -> {
                    monitor.checkCancelled();
                    Reference chunk = each.next();
                    byte[] plain = decoder.data(chunk, frame);
                    for (Part part : Objects.requireNonNull(deferred.remove(chunk))) {
                        if (part.isIn(plain)) {
                            verifiedChunks++;
                        } else {
                            reportProblem(part.path(), CONTENT_MISMATCH);
                        }
                    }
                });
            }
            if (each.hasNext()) {
                throw new StoreException.Missing(
                        "the storage answered no chunk " + each.next().id());
            }
            deferredBytes = 0;
        }
    }

    /** A restored file whose content must match a range of a chunk. */
    @SuppressWarnings("ArrayRecordComponent") // paths are bytes
    private record Part(byte[] path, int offset, int length, ChunkId hash) {
        boolean isIn(byte[] chunk) {
            return length <= chunk.length - offset
                    && Frame.id(chunk, offset, length).equals(hash);
        }
    }

    private static boolean isSpecial(ManifestEntry entry) {
        return switch (entry.type()) {
            case FILE, DIRECTORY, SYMLINK -> false;
            case FIFO, SOCKET, CHARACTER_DEVICE, BLOCK_DEVICE -> true;
        };
    }
}
