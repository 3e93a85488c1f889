package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.common.PathBytes;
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
    private static final long CTIME_GRANULARITY_NANOS = 2_000_000_000L;

    /** Longer than the kernel's default lease-break-time of 45 s. */
    private static final Duration LEASE_BREAK_TIMEOUT = Duration.ofSeconds(60);

    private static final long LEASE_POLL_NANOS = 20_000_000;

    private final Path source;
    private final Set<ChunkId> lostChunks;
    private final JobMonitor monitor;
    private final InstantSource clock;
    private final BackupJob.Hook hook;
    private final FileScanner scanner;
    private final FolderHandles folders;
    private final PieceWriter.Lane lane;
    private final PartPieces parts;
    private final byte[] smallBuffer;
    private final byte[] bundleBuffer = new byte[SmallFileBundler.MAX_FILES * SmallFileBundler.MAX_FILE_BYTES];

    FileContentReader(
            BackupJob.Pass pass, FileScanner scanner, FolderHandles folders, PieceWriter.Lane lane, PartPieces parts) {
        this.source = pass.source();
        this.lostChunks = pass.lostChunks();
        this.monitor = pass.monitor();
        this.clock = pass.clock();
        this.hook = pass.hook();
        this.scanner = scanner;
        this.folders = folders;
        this.lane = lane;
        this.parts = parts;
        this.smallBuffer = new byte[pass.spec().chunking().minBytes() + 1];
    }

    /** Reads a file; logs and returns empty if it vanished or is unreadable. */
    Optional<FileReadResult> read(
            FolderInProgress folder, byte[] name, byte[] relative, FileCache.@Nullable CachedFile known)
            throws IOException {
        return read(folder, name, relative, EarlierChunks.of(known, lostChunks), false);
    }

    /** Reads a bundle's files into one chunk. A file that has grown too large gets its own chunks. */
    List<Optional<FileReadResult>> read(List<FileToRead> files) throws IOException {
        List<Optional<FileReadResult>> read = new ArrayList<>(files.size());
        Map<ByteBuffer, Reference> earlierChunks = new HashMap<>();
        int total = 0;
        for (FileToRead file : files) {
            FileCache.CachedFile before = file.before();
            if (before != null && before.content().size() == 1) {
                earlierChunks.putAll(FileCache.byFingerprint(before, lostChunks));
            }
            Optional<FileReadResult> content = read(file.folder(), file.name(), file.path(), earlierChunks::get, true);
            read.add(content);
            int size = content.map(FileContentReader::pendingBytes).orElse(0);
            System.arraycopy(smallBuffer, 0, bundleBuffer, total, size);
            total += size;
        }
        if (total > 0) {
            KnownChunk chunk = lane.small(bundleBuffer, total, earlierChunks);
            for (int i = 0, offset = 0; i < read.size(); i++) {
                int size = read.get(i).map(FileContentReader::pendingBytes).orElse(0);
                if (size > 0) {
                    var place = new SmallFileBundler.Place(offset, total);
                    read.set(i, Optional.of(read.get(i).orElseThrow().inBundle(chunk, place)));
                    offset += size;
                }
            }
        }
        return read;
    }

    /** Returns the bytes of a file that still have to be added to its bundle's chunk. */
    private static int pendingBytes(FileReadResult file) {
        return file.chunks().isEmpty() && file.holes().isEmpty() ? (int) file.size() : 0;
    }

    /** @param bundled whether the bytes of a tiny file are left in {@link #smallBuffer}, and get no chunk */
    private Optional<FileReadResult> read(
            FolderInProgress folder, byte[] name, byte[] relative, PieceWriter.Earlier earlierChunks, boolean bundled)
            throws IOException {
        Path path = PathBytes.child(source, relative);
        for (int attempt = 1; ; attempt++) {
            long nowNanos = clock.millis() * 1_000_000L;
            try {
                hook.beforeRead(path);
                try (OpenFile file = open(folder, name)) {
                    FileScanner.Stat before = file.stat();
                    List<KnownChunk> chunks = lane.newList();
                    if (before.size() > smallBuffer.length) {
                        parts.reading(chunks);
                    }
                    OpenFile.Data read = readContent(file, relative, earlierChunks, chunks, bundled);
                    hook.afterRead(path);
                    int flags = file.flags();
                    boolean noXattrs = file.hasNoXattrs();
                    FileScanner.Stat after = file.statNow();
                    boolean unchanged = before.isUnchanged(after) && read.position() == after.size();
                    if (unchanged || attempt == 2) {
                        if (!unchanged) {
                            monitor.lacks(relative, "changed while it was read, twice; kept as it was read");
                        }
                        boolean settled = unchanged && before.ctimeNanos() < nowNanos - CTIME_GRANULARITY_NANOS;
                        return Optional.of(new FileReadResult(
                                after,
                                flags,
                                noXattrs,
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
                if (e.errno() != Posix.EAGAIN || System.nanoTime() - start > LEASE_BREAK_TIMEOUT.toNanos()) {
                    throw e;
                }
                monitor.checkCancelled();
                LockSupport.parkNanos(LEASE_POLL_NANOS);
            }
        }
    }

    /** The digest of a tiny file that was just read into {@link #smallBuffer}; 0 for others. */
    private long digest(FileScanner.Stat stat, OpenFile.Data read) {
        long size = stat.size();
        boolean tiny = size > 0 && size <= SmallFileBundler.MAX_FILE_BYTES && size < smallBuffer.length;
        return tiny && read.position() == size && read.holes().isEmpty()
                ? ManifestEntry.digestOf(smallBuffer, (int) size)
                : 0;
    }

    /** Reads the file's data, skipping holes. */
    private OpenFile.Data readContent(
            OpenFile file, byte[] path, PieceWriter.Earlier before, List<KnownChunk> chunks, boolean bundled)
            throws IOException {
        OpenFile.Data in = file.data();
        lane.requireSize(in.expectedBytes());
        boolean inspects = monitor.encryptedPaths().isEnabled();
        if (inspects || file.stat().size() < smallBuffer.length || in.expectedBytes() < smallBuffer.length) {
            int size = in.readNBytes(smallBuffer, 0, smallBuffer.length);
            if (inspects) {
                monitor.encryptedPaths().inspect(path, smallBuffer, size);
            }
            if (size < smallBuffer.length) {
                boolean waits = bundled
                        && size <= SmallFileBundler.MAX_FILE_BYTES
                        && in.holes().isEmpty();
                if (size > 0 && !waits) {
                    chunks.add(lane.small(smallBuffer, size, before));
                }
                return in;
            }
            in = file.data(); // starts over; also needed for kernel files, which report no size
        }
        lane.stream(in, before, chunks);
        return in;
    }
}
