package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reads file content into a lane of the piece, and detects files that change while being read. One for each worker of a
 * {@link BackupTreeReader}; not thread-safe.
 */
final class FileContentReader {
    private static final long RACY_NANOS = 2_000_000_000L;

    /** Longer than the kernel's default lease-break-time of 45 s. */
    private static final Duration LEASE_BREAK = Duration.ofSeconds(60);

    private static final long LEASE_POLL_NANOS = 20_000_000;

    private final Path source;
    private final Set<ChunkId> lacking;
    private final JobMonitor monitor;
    private final InstantSource clock;
    private final BackupJob.Hook hook;
    private final FileScanner scanner;
    private final FolderHandles folders;
    private final PieceWriter.Lane lane;
    private final PartPieces parts;
    private final byte[] small;
    private final byte[] bundle =
            new byte[SmallFileBundler.MOST_FILES * SmallFileBundler.FILE_BYTES];

    FileContentReader(
            BackupJob.Pass pass,
            FileScanner scanner,
            FolderHandles folders,
            PieceWriter.Lane lane,
            PartPieces parts) {
        this.source = pass.source();
        this.lacking = pass.lacking();
        this.monitor = pass.monitor();
        this.clock = pass.clock();
        this.hook = pass.hook();
        this.scanner = scanner;
        this.folders = folders;
        this.lane = lane;
        this.parts = parts;
        this.small = new byte[pass.spec().chunking().minBytes() + 1];
    }

    /** Reads a file; logs and returns empty if it vanished or is unreadable. */
    Optional<FileReadResult> read(
            FolderInProgress folder, byte[] name, byte[] relative, FileCache.@Nullable Known known)
            throws IOException {
        return read(folder, name, relative, EarlierChunks.of(known, lacking), false);
    }

    /** Reads a bundle's files into one chunk. A file that has grown too large gets its own chunks. */
    List<Optional<FileReadResult>> read(List<FileToRead> files) throws IOException {
        List<Optional<FileReadResult>> read = new ArrayList<>(files.size());
        Map<ByteBuffer, Reference> had = new HashMap<>();
        int total = 0;
        for (FileToRead file : files) {
            FileCache.Known before = file.before();
            if (before != null && before.content().size() == 1) {
                had.putAll(FileCache.byFingerprint(before, lacking));
            }
            Optional<FileReadResult> content =
                    read(file.folder(), file.name(), file.path(), had::get, true);
            read.add(content);
            int size = content.map(FileContentReader::waitingBytes).orElse(0);
            System.arraycopy(small, 0, bundle, total, size);
            total += size;
        }
        if (total > 0) {
            KnownChunk chunk = lane.small(bundle, total, had);
            for (int i = 0, offset = 0; i < read.size(); i++) {
                int size = read.get(i).map(FileContentReader::waitingBytes).orElse(0);
                if (size > 0) {
                    read.set(
                            i,
                            Optional.of(
                                    read.get(i)
                                            .orElseThrow()
                                            .in(chunk, new SmallFileBundler.Place(offset, total))));
                    offset += size;
                }
            }
        }
        return read;
    }

    /** Returns the bytes of a file that still have to be added to its bundle's chunk. */
    private static int waitingBytes(FileReadResult file) {
        return file.chunks().isEmpty() && file.holes().isEmpty() ? (int) file.size() : 0;
    }

    /** @param bundled whether the bytes of a tiny file are left in {@link #small}, and get no chunk */
    private Optional<FileReadResult> read(
            FolderInProgress folder,
            byte[] name,
            byte[] relative,
            PieceWriter.Earlier had,
            boolean bundled)
            throws IOException {
        Path path = PathBytes.child(source, relative);
        for (int attempt = 1; ; attempt++) {
            long nowNanos = clock.millis() * 1_000_000L;
            try {
                hook.beforeRead(path);
                try (OpenFile file = open(folder, name)) {
                    FileScanner.Stat before = file.stat();
                    List<KnownChunk> chunks = lane.newList();
                    if (before.size() > small.length) {
                        parts.reading(chunks);
                    }
                    OpenFile.Data read = content(file, relative, had, chunks, bundled);
                    hook.afterRead(path);
                    int flags = file.flags();
                    boolean bare = file.isBare();
                    FileScanner.Stat after = file.statNow();
                    boolean still = before.same(after) && read.position() == after.size();
                    if (still || attempt == 2) {
                        if (!still) {
                            monitor.lacks(
                                    relative,
                                    "changed while it was read, twice; kept as it was" + " read");
                        }
                        boolean settled = still && before.ctimeNanos() < nowNanos - RACY_NANOS;
                        return Optional.of(
                                new FileReadResult(
                                        after,
                                        flags,
                                        bare,
                                        read.position(),
                                        read.holes(),
                                        chunks,
                                        SmallFileBundler.Place.NONE,
                                        digest(before, read),
                                        settled));
                    }
                }
            } catch (NoSuchFileException e) {
                monitor.warning(relative, "vanished before it was read");
                return Optional.empty();
            } catch (IOException e) {
                monitor.checkCancelled();
                monitor.leaveOut(relative, "cannot be read, skipped: " + FileScanner.reason(e));
                return Optional.empty();
            }
        }
    }

    /** Opens a file, waiting for an NFS or Samba client to give up its write lease. The first attempt asks it to. */
    private OpenFile open(FolderInProgress folder, byte[] name) throws IOException {
        long start = System.nanoTime();
        while (true) {
            try {
                return scanner.openFile(FileScanner.open(folders, folder.path()), name);
            } catch (Posix.Failure e) {
                if (e.errno() != Posix.EAGAIN
                        || System.nanoTime() - start > LEASE_BREAK.toNanos()) {
                    throw e;
                }
                monitor.checkCancelled();
                LockSupport.parkNanos(LEASE_POLL_NANOS);
            }
        }
    }

    /** The digest of a tiny file that was just read into {@link #small}; 0 for others. */
    private long digest(FileScanner.Stat stat, OpenFile.Data read) {
        long size = stat.size();
        boolean tiny = size > 0 && size <= SmallFileBundler.FILE_BYTES && size < small.length;
        return tiny && read.position() == size && read.holes().isEmpty()
                ? ManifestEntry.digestOf(small, (int) size)
                : 0;
    }

    /** Reads the file's data, skipping holes. */
    private OpenFile.Data content(
            OpenFile file,
            byte[] path,
            PieceWriter.Earlier before,
            List<KnownChunk> chunks,
            boolean bundled)
            throws IOException {
        OpenFile.Data in = file.data();
        lane.requireSize(in.expected());
        boolean inspects = monitor.encryptedPaths().isEnabled();
        if (inspects || file.stat().size() < small.length || in.expected() < small.length) {
            int size = in.readNBytes(small, 0, small.length);
            if (inspects) {
                monitor.encryptedPaths().inspect(path, small, size);
            }
            if (size < small.length) {
                boolean waits =
                        bundled && size <= SmallFileBundler.FILE_BYTES && in.holes().isEmpty();
                if (size > 0 && !waits) {
                    chunks.add(lane.small(small, size, before));
                }
                return in;
            }
            in = file.data(); // starts over; also needed for kernel files, which report no size
        }
        lane.stream(in, before, chunks);
        return in;
    }
}
