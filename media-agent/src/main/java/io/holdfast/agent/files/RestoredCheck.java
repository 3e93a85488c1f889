package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Chunker;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Sealer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a restored tree back and compares it with its manifest: every name, type and size, and every
 * file's content, cut and sealed anew. One thread; nothing is changed.
 */
public final class RestoredCheck {
    private static final byte[] HERE = {};

    private final ClientKeys keys;
    private final PieceKey key;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final Consumer<String> problems;
    private final Set<Integer> inodes = new HashSet<>();
    private long chunks;

    /**
     * A check.
     *
     * @param problems told each difference, by path
     */
    public RestoredCheck(
            ClientKeys keys, JobStorage storage, JobMonitor monitor, Consumer<String> problems) {
        this(keys, header -> header.open(keys), storage, monitor, problems);
    }

    /** The same of a piece that {@code key} opens, which may be another client's. */
    public RestoredCheck(
            ClientKeys keys,
            PieceKey key,
            JobStorage storage,
            JobMonitor monitor,
            Consumer<String> problems) {
        this.keys = keys;
        this.key = key;
        this.storage = storage;
        this.monitor = monitor;
        this.problems = problems;
    }

    /**
     * Compares.
     *
     * @param target what {@link RestoreJob} restored the whole piece into
     * @return chunks whose bytes are those of the manifest
     * @throws CancellationException when the monitor was told to cancel
     */
    public long run(ChunkId pieceHeader, Path target) throws IOException {
        byte[] path = PathBytes.of(target);
        int fd = Posix.openat(Posix.AT_FDCWD, path, Posix.O_DIRECTORY, 0);
        try (PieceReader piece =
                        PieceReader.open(storage, key, pieceHeader, monitor::checkCancelled);
                Sealer sealer = new Sealer(keys);
                OpenFolders folders = new OpenFolders(fd)) {
            Chunker chunker = new Chunker(piece.header().chunking(), InputStream.nullInputStream());
            Tree tree = new Tree(piece, folders, path, chunker, sealer);
            ManifestEntry top = piece.root();
            if (top.type() == ManifestEntry.Type.DIRECTORY) {
                tree.folder(top, HERE, 0);
            } else {
                String source = piece.header().record().root();
                tree.compare(top, HERE, TargetFolders.last(TargetFolders.utf8(source)));
            }
            return chunks;
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        } finally {
            Posix.close(fd);
        }
    }

    /** One comparison; paths are below the target. */
    private final class Tree {
        private final PieceReader piece;
        private final OpenFolders folders;
        private final byte[] target;
        private final Chunker chunker;
        private final Sealer sealer;

        /** The chunk that was fetched last: the files of a {@link Bundle} follow each other. */
        private @Nullable Reference fetched;

        private byte[] plain = {};

        Tree(
                PieceReader piece,
                OpenFolders folders,
                byte[] target,
                Chunker chunker,
                Sealer sealer) {
            this.piece = piece;
            this.folders = folders;
            this.target = target;
            this.chunker = chunker;
            this.sealer = sealer;
        }

        private void problem(byte[] path, String what) {
            byte[] whole = path.length == 0 ? target : PathBytes.join(target, path);
            problems.accept(PathBytes.text(whole) + " " + what);
        }

        /** @param heldAbove bytes of memory that the folders above it take */
        void folder(ManifestEntry entry, byte[] path, long heldAbove) throws IOException {
            monitor.checkCancelled();
            if (heldAbove > ListJob.MAX_HELD_BYTES) {
                problem(path, "is not compared: the folders above it take too much memory");
                return;
            }
            int found;
            try {
                found = Posix.list(folders.open(path), path).size();
            } catch (Posix.Failure e) {
                problem(path, "is not a folder");
                return;
            }
            long expected = 0;
            ManifestReader.EntryIterator children = piece.iterator(entry);
            while (children.hasNext()) {
                ManifestEntry child = children.next();
                if (isSpecial(child) && !exists(path, child.name())) {
                    // Devices need root; the restore has told so.
                    continue;
                }
                if (child.type() == ManifestEntry.Type.DIRECTORY) {
                    long held = heldAbove + path.length + children.memory() + child.memory();
                    folder(child, PathBytes.join(path, child.name()), held);
                } else {
                    compare(child, path, child.name());
                }
                expected++;
            }
            if (found != expected) {
                problem(path, "holds " + found + " entries, the piece " + expected);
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
                problem(path, "was not restored");
                return;
            }
            int at = folders.open(folder);
            FileScanner.Stat stat = Posix.stat(at, name);
            if (stat.type() != entry.type()) {
                problem(path, "is a " + stat.type() + ", not a " + entry.type());
                return;
            }
            if (entry.type() == ManifestEntry.Type.SYMLINK
                    && !Arrays.equals(Posix.readlinkat(at, name), entry.linkTarget())) {
                problem(path, "leads elsewhere");
            }
            if (entry.type() != ManifestEntry.Type.FILE
                    || entry.hardlink() != 0 && !inodes.add(entry.hardlink())) {
                return;
            }
            if (stat.size() != entry.size()) {
                problem(path, "is not a file of " + entry.size() + " bytes");
                return;
            }
            try (OpenFile file = OpenFile.open(at, name)) {
                if (!sameContent(entry, file)) {
                    problem(path, "has other content than the piece");
                }
            }
        }

        private boolean sameContent(ManifestEntry entry, OpenFile file) throws IOException {
            if (entry.dataBytes() == 0) {
                return entry.content().isEmpty();
            }
            chunker.reset(file.data(entry.holes()));
            Iterator<Reference> expected = entry.content().iterator();
            while (chunker.next()) {
                monitor.checkCancelled();
                if (!expected.hasNext()) {
                    return false;
                }
                Reference wanted = expected.next();
                if (!isChunk(wanted)) {
                    return entry.content().size() == 1 && isPartOfChunk(entry, file);
                }
                chunks++;
            }
            return !expected.hasNext();
        }

        /** Whether the chunker holds the bytes of this chunk. */
        private boolean isChunk(Reference wanted) throws IOException {
            Reference found =
                    sealer.data(chunker.buffer(), chunker.offset(), chunker.length()).reference();
            // Another version of zstd may have sealed it: then only the bytes tell.
            return found.equals(wanted)
                    || Arrays.equals(
                            plain(wanted),
                            java.util.Arrays.copyOfRange(
                                    chunker.buffer(),
                                    chunker.offset(),
                                    chunker.offset() + chunker.length()));
        }

        private byte[] plain(Reference chunk) throws IOException {
            if (fetched == null || !chunk.equals(fetched)) {
                plain = piece.chunk(chunk);
                fetched = chunk;
            }
            return plain;
        }

        /** Whether it is the part of its chunk that the piece says: others share the chunk. */
        private boolean isPartOfChunk(ManifestEntry entry, OpenFile file) throws IOException {
            byte[] chunk = plain(entry.content().getFirst());
            byte[] bytes = file.data(entry.holes()).readNBytes(chunk.length + 1);
            int end = entry.offset() + bytes.length;
            boolean same =
                    end <= chunk.length
                            && Arrays.equals(chunk, entry.offset(), end, bytes, 0, bytes.length);
            chunks += same ? 1 : 0;
            return same;
        }
    }

    private static boolean isSpecial(ManifestEntry entry) {
        return switch (entry.type()) {
            case FILE, DIRECTORY, SYMLINK -> false;
            case FIFO, SOCKET, CHARACTER_DEVICE, BLOCK_DEVICE -> true;
        };
    }
}
