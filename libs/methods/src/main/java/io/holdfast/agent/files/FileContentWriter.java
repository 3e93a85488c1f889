package io.holdfast.agent.files;

import com.google.common.primitives.Bytes;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.FrameDecoder.Plain;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the chunks of files, verifies them, and writes the files into a restore's target. A file gets its final name only when it
 * is complete and has its attributes. One for each thread; not thread-safe.
 */
final class FileContentWriter implements AutoCloseable {
    static final String DAMAGED_SUFFIX = ".holdfast-damaged";
    private static final int MAX_CHUNKS_PER_FETCH = 1024;
    private static final int MIN_HOLE_BYTES = 64 << 10;
    private static final byte[] ZEROS = new byte[1 << 20];

    private final SharedRestoreContext context;
    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final AttributeWriter attributeWriter;
    private final FileFlagWriter flagWriter;
    private final ChunkFetcher fetcher;
    private final LongConsumer onWritten;
    private final RestoreFolderManager folders;
    private final DirectWriter direct = new DirectWriter();
    private @Nullable Open currentFile;

    /**
     * @param fetcher closed with this writer
     * @param onWritten receives the size of each write
     */
    FileContentWriter(
            SharedRestoreContext context,
            ChunkFetcher fetcher,
            LongConsumer onWritten,
            int targetFd,
            AttributeWriter attributeWriter,
            FileFlagWriter flagWriter) {
        this.context = context;
        this.spec = context.spec();
        this.monitor = context.monitor();
        this.attributeWriter = attributeWriter;
        this.flagWriter = flagWriter;
        this.fetcher = fetcher;
        this.onWritten = onWritten;
        this.folders = new RestoreFolderManager(targetFd, context::temporaryName);
    }

    /**
     * A chunk to fetch, with its first file's position in the batch, its index in that file, and how many files in a row
     * share it.
     */
    private record PendingChunk(Reference chunk, int file, int index, int files) {
        PendingChunk withOneMoreFile() {
            return new PendingChunk(chunk, file, index, files + 1);
        }
    }

    /** A file being written. */
    private static final class Open {
        final FileToRestore task;
        final int fd;
        final RestoreFolderManager.Place place;
        boolean isDirect;
        boolean closed;
        long position;
        long dataBytes;
        int nextHole;
        boolean endsInHole;

        Open(FileToRestore task, int fd, RestoreFolderManager.Place place) {
            this.task = task;
            this.fd = fd;
            this.place = place;
        }

        /** Skips a hole at the current position, and returns the number of data bytes before the next one. */
        long bytesUntilHole() {
            List<ManifestEntry.Hole> all = task.entry().holes();
            if (nextHole < all.size() && all.get(nextHole).offset() == position) {
                position += all.get(nextHole).length();
                nextHole++;
            }
            return nextHole < all.size() ? all.get(nextHole).offset() - position : Long.MAX_VALUE;
        }
    }

    /** Writes the files. A failure that affects only one file is logged, and the rest continue. */
    void writeBatch(List<FileToRestore> files) throws IOException {
        List<FileToRestore> withContent = new ArrayList<>();
        for (FileToRestore file : files) {
            if (file.entry().content().isEmpty()) {
                if (beginFile(file)) {
                    finishFile();
                }
            } else {
                withContent.add(file);
            }
        }
        int fileAt = 0;
        int chunkAt = 0;
        while (fileAt < withContent.size()) {
            List<PendingChunk> wanted = new ArrayList<>();
            int f = fileAt;
            int c = chunkAt;
            while (f < withContent.size() && wanted.size() < MAX_CHUNKS_PER_FETCH) {
                List<Reference> content = withContent.get(f).entry().content();
                try {
                    if (!wanted.isEmpty() && sharesChunk(withContent.get(f), withContent.get(Math.max(0, f - 1)))) {
                        wanted.add(wanted.removeLast().withOneMoreFile());
                        f++;
                        continue;
                    }
                    wanted.add(new PendingChunk(content.get(c), f, c, 1));
                } catch (UncheckedIOException e) {
                    if (wanted.isEmpty()) {
                        handleDamagedList(withContent.get(f), c, Objects.requireNonNull(e.getCause()));
                        f++;
                        c = 0;
                        continue;
                    }
                    break; // fetch the preceding chunks first
                }
                c++;
                if (c == content.size()) {
                    f++;
                    c = 0;
                }
            }
            int[] done = {0};
            try {
                List<Reference> chunks =
                        wanted.stream().map(PendingChunk::chunk).toList();
                boolean inParallel = withContent.size() == 1
                        && wanted.size() > 1
                        && hasLargeChunks(withContent.getFirst().entry());
                ChunkFetcher.Sink sink = chunk -> {
                    PendingChunk one = wanted.get(done[0]++);
                    for (int i = 0; i < one.files(); i++) {
                        writeChunk(withContent.get(one.file() + i), one.index(), chunk);
                    }
                };
                // An optimistic fetch decodes even the chunks of a file that has failed.
                if (monitor.errors() == 0) {
                    fetcher.fetchOptimistically(chunks, inParallel, sink);
                } else {
                    fetcher.fetch(chunks, inParallel, sink);
                }
                // Skip the rest of a failed file: those reads would not count against any limit.
                boolean failed = c > 0 && currentFile == null;
                fileAt = failed ? f + 1 : f;
                chunkAt = failed ? 0 : c;
            } catch (IOException e) {
                monitor.checkCancelled();
                String damage = PieceReader.damage(e);
                if (damage == null || done[0] >= wanted.size()) {
                    throw e;
                }
                PendingChunk lost = wanted.get(done[0]);
                FileToRestore file = withContent.get(lost.file());
                if (lost.index() == 0) {
                    beginFile(file);
                }
                handleDamage(file, damage);
                fileAt = lost.file() + 1;
                chunkAt = 0;
            }
        }
    }

    /** Small chunks decode faster than they can be handed to another thread. */
    private static boolean hasLargeChunks(ManifestEntry file) {
        return file.dataBytes() / file.content().size() > 4096;
    }

    /** Whether two files consist of the same single chunk, as in a bundle, so that it is fetched and decoded once. */
    private static boolean sharesChunk(FileToRestore file, FileToRestore before) {
        List<Reference> content = file.entry().content();
        return content.size() == 1
                && before.entry().content().size() == 1
                && content.getFirst().equals(before.entry().content().getFirst());
    }

    /** Handles a chunk list that is damaged from index {@code chunk} on. */
    private void handleDamagedList(FileToRestore file, int chunk, IOException e) throws IOException {
        String damage = PieceReader.damage(e);
        if (damage == null) {
            throw e;
        }
        if (chunk == 0) {
            beginFile(file);
        }
        handleDamage(file, damage);
    }

    /** A failure that affects only this file is logged, not thrown. */
    private void writeChunk(FileToRestore file, int index, ChunkFetcher.Chunk chunk) throws IOException {
        monitor.checkCancelled();
        monitor.checkBytes();
        if (index == 0 && !beginFile(file)) {
            return;
        }
        Open output = currentFile;
        if (output == null || output.task != file) {
            return; // the file has already failed and was reported
        }
        Plain plain;
        try {
            plain = chunk.decoded();
        } catch (StoreException.Corrupt e) {
            handleDamage(file, String.valueOf(e.getMessage()));
            return;
        }
        append(output, index, plain);
    }

    private void append(Open output, int index, Plain plain) throws IOException {
        FileToRestore file = output.task;
        if (plain.length() == 0 && file.entry().content().size() > 1) {
            handleDamage(file, "one of its chunks is empty");
            return;
        }
        try {
            write(output, plain);
            if (index == file.entry().content().size() - 1) {
                flush(output);
                finishFile();
            }
        } catch (IOException e) {
            if (e instanceof Posix.Failure failure && failure.errno() == Posix.ENOSPC) {
                throw new JobFailed(
                        "The target is full at "
                                + PathBytes.text(file.path())
                                + "; what was restored stays, and no other file was changed. Free space, then restore again with --overwrite changed");
            }
            failFile(file, "not restored: " + FileScanner.reason(e));
        }
    }

    private void flush(Open output) throws Posix.Failure {
        if (output.isDirect) {
            direct.flush();
        }
    }

    private boolean beginFile(FileToRestore file) throws IOException {
        discardIncomplete();
        byte[] path = file.path();
        try {
            RestoreFolderManager.Place place = folders.stage(path, true);
            int fd = Posix.openat(
                    place.folder(),
                    place.name(),
                    Posix.O_WRONLY | Posix.O_CREAT | Posix.O_EXCL | Posix.O_NOFOLLOW,
                    0600);
            try {
                // Some flags can be set on empty files alone.
                flagWriter.applyImmediate(fd, path, file.entry());
                monitor.holes(file.entry().holes().size());
                if (!file.entry().holes().isEmpty()) {
                    // XFS preallocates space after a growing file, and would leave it allocated in
                    // the next hole.
                    Posix.ftruncate(fd, file.entry().size(), path);
                }
                currentFile = new Open(file, fd, place);
                currentFile.isDirect =
                        direct.begin(fd, file.entry().name(), file.entry().dataBytes());
                return true;
            } catch (IOException e) {
                Posix.close(fd);
                RestoreFolderManager.discard(place, false);
                throw e;
            }
        } catch (IOException e) {
            context.markFailed(file.entry());
            monitor.error(file.path(), "not restored: " + FileScanner.reason(e));
            return false;
        }
    }

    /** Writes a chunk, or the part of it that is the file's, between the holes. */
    private void write(Open output, Plain chunk) throws IOException {
        byte[] plain = chunk.array();
        ManifestEntry entry = output.task.entry();
        boolean alone = entry.content().size() > 1;
        int from = chunk.offset() + (alone ? 0 : Math.min(entry.offset(), chunk.length()));
        int end = chunk.offset() + chunk.length();
        int to = alone ? end : (int) Math.min(end, from + entry.dataBytes());
        boolean hole = to - from >= MIN_HOLE_BYTES && isZero(plain, from, to);
        output.endsInHole = hole;
        output.dataBytes += to - from;
        monitor.countRead(to - from);
        onWritten.accept(hole ? 0 : to - from);
        while (from < to) {
            int length = (int) Math.min(to - from, output.bytesUntilHole());
            if (!hole) {
                length = output.isDirect
                        ? direct.write(plain, from, length, output.position)
                        : Posix.pwrite(output.fd, plain, from, length, output.position, entry.name());
            }
            output.position += length;
            from += length;
        }
        context.recordFirstWrite();
    }

    /** Gives the completed file its attributes and final name. */
    private void finishFile() throws IOException {
        Open output = currentFile;
        if (output == null) {
            return;
        }
        FileToRestore file = output.task;
        ManifestEntry entry = file.entry();
        byte[] path = file.path();
        if (output.dataBytes != entry.dataBytes()) {
            handleDamage(file, "its chunks hold %s bytes instead of %s".formatted(output.dataBytes, entry.dataBytes()));
            return;
        }
        try {
            if (output.isDirect || output.endsInHole || output.position < entry.size()) {
                Posix.ftruncate(output.fd, entry.size(), path);
            }
            attributeWriter.apply(output.fd, path, entry, false);
            if (FileFlagWriter.hasDeferredFlags(entry)) {
                flagWriter.defer(file.treePath(), entry, Posix.fstat(output.fd, path));
            }
            if (spec.overwrite().replaces() && OverwriteCheck.statOrNull(folders, path) != null) {
                // Otherwise a power loss or a late write error could cost both the old and the new
                // file.
                Posix.fsync(output.fd, path);
            }
            if (spec.overwrite() == Overwrite.OLDER) {
                FileScanner.Stat now = OverwriteCheck.statOrNull(folders, path);
                if (now != null && OverwriteCheck.shouldKeep(Overwrite.OLDER, entry, now)) {
                    context.markFailed(entry); // nothing may become a link to it
                    monitor.countUnchanged();
                    discardIncomplete();
                    return;
                }
            }
            output.closed = true;
            Posix.closeChecked(output.fd, path);
            folders.publish(output.place, path, spec.overwrite().replaces(), false);
            currentFile = null;
            monitor.countFile();
        } catch (IOException e) {
            failFile(file, "not restored: " + FileScanner.reason(e));
        }
    }

    /** Reports the damage, and keeps the data before it in a file with {@link #DAMAGED_SUFFIX}. */
    private void handleDamage(FileToRestore file, String reason) {
        context.markFailed(file.entry());
        Open output = currentFile;
        String kept = "nothing of it is kept";
        if (output != null && output.task == file) {
            byte[] aside =
                    Bytes.concat(RestoreFolderManager.fileName(file.path()), RestoreFolderManager.utf8(DAMAGED_SUFFIX));
            try {
                int folder = folders.open(RestoreFolderManager.parent(file.path()));
                if (output.position > 0 && PathBytes.isSafeName(aside)) {
                    flush(output);
                    Posix.ftruncate(output.fd, output.position, aside);
                    Posix.renameat(output.place.folder(), output.place.name(), folder, aside);
                    kept = "its first %s bytes are in %s".formatted(output.position, PathBytes.text(aside));
                } else {
                    Posix.unlinkat(output.place.folder(), output.place.name(), false);
                }
            } catch (Posix.Failure e) {
                kept = "its rest could not be set aside: " + e.getMessage();
            }
            close(output);
        }
        monitor.error(file.path(), "damaged: " + reason + "; " + kept);
    }

    private void failFile(FileToRestore file, String reason) {
        context.markFailed(file.entry());
        monitor.error(file.path(), reason);
        discardIncomplete();
    }

    private void discardIncomplete() {
        Open output = currentFile;
        if (output != null) {
            try {
                Posix.unlinkat(output.place.folder(), output.place.name(), false);
            } catch (Posix.Failure e) {
                monitor.warning(output.task.path(), "an incomplete file stays: " + e.getMessage());
            }
            close(output);
        }
    }

    private void close(Open output) {
        if (!output.closed) {
            Posix.close(output.fd);
        }
        currentFile = null;
    }

    @Override
    public void close() {
        discardIncomplete();
        folders.close();
        fetcher.close();
    }

    static boolean isZero(byte[] bytes, int from, int to) {
        for (int at = from; at < to; at += ZEROS.length) {
            int length = Math.min(ZEROS.length, to - at);
            if (!Arrays.equals(bytes, at, at + length, ZEROS, 0, length)) {
                return false;
            }
        }
        return true;
    }
}
