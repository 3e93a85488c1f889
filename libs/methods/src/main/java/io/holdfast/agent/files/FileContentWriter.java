package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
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
    private static final String DAMAGED = ".holdfast-damaged";
    private static final int SLICE_CHUNKS = 1024;
    private static final int HOLE_BYTES = 64 << 10;
    private static final byte[] ZEROS = new byte[1 << 20];

    private final SharedRestoreContext state;
    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final AttributeWriter attributes;
    private final FileFlagWriter flags;
    private final ChunkFetcher chunks;
    private final LongConsumer written;
    private final RestoreFolderManager folders;
    private @Nullable Open open;

    /**
     * @param fetcher closed with this writer
     * @param onWritten receives the size of each write
     */
    FileContentWriter(
            SharedRestoreContext state,
            ChunkFetcher chunks,
            LongConsumer written,
            int target,
            AttributeWriter attributes,
            FileFlagWriter flags) {
        this.state = state;
        this.spec = state.spec();
        this.monitor = state.monitor();
        this.attributes = attributes;
        this.flags = flags;
        this.chunks = chunks;
        this.written = written;
        this.folders = new RestoreFolderManager(target, state::temporaryName);
    }

    /**
     * A chunk to fetch: number {@code index} of the batch's file number {@code file}, shared by {@code files} consecutive
     * files.
     */
    private record Wanted(Reference chunk, int file, int index, int files) {
        Wanted forOneMore() {
            return new Wanted(chunk, file, index, files + 1);
        }
    }

    /** A file being written. */
    private static final class Open {
        final FileToRestore task;
        final int fd;
        final RestoreFolderManager.Place place;
        boolean closed;
        long position;
        long dataBytes;
        int holes;
        boolean endsInHole;

        Open(FileToRestore task, int fd, RestoreFolderManager.Place place) {
            this.task = task;
            this.fd = fd;
            this.place = place;
        }

        /** Skips a hole at the current position, and returns the number of data bytes before the next one. */
        long untilHole() {
            List<ManifestEntry.Hole> all = task.entry().holes();
            if (holes < all.size() && all.get(holes).offset() == position) {
                position += all.get(holes).length();
                holes++;
            }
            return holes < all.size() ? all.get(holes).offset() - position : Long.MAX_VALUE;
        }
    }

    /** Writes the files. A failure that affects only one file is logged, and the rest continue. */
    void batch(List<FileToRestore> files) throws IOException {
        List<FileToRestore> withContent = new ArrayList<>();
        for (FileToRestore file : files) {
            if (file.entry().content().isEmpty()) {
                if (begin(file)) {
                    finish();
                }
            } else {
                withContent.add(file);
            }
        }
        int fileAt = 0;
        int chunkAt = 0;
        while (fileAt < withContent.size()) {
            List<Wanted> wanted = new ArrayList<>();
            int f = fileAt;
            int c = chunkAt;
            while (f < withContent.size() && wanted.size() < SLICE_CHUNKS) {
                List<Reference> content = withContent.get(f).entry().content();
                try {
                    if (!wanted.isEmpty()
                            && sharesChunk(
                                    withContent.get(f), withContent.get(Math.max(0, f - 1)))) {
                        wanted.add(wanted.removeLast().forOneMore());
                        f++;
                        continue;
                    }
                    wanted.add(new Wanted(content.get(c), f, c, 1));
                } catch (UncheckedIOException e) {
                    if (wanted.isEmpty()) {
                        throughDamagedList(
                                withContent.get(f), c, Objects.requireNonNull(e.getCause()));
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
                chunks.fetch(
                        wanted.stream().map(Wanted::chunk).toList(),
                        withContent.size() == 1
                                && wanted.size() > 1
                                && hasLargeChunks(withContent.getFirst().entry()),
                        chunk -> {
                            Wanted one = wanted.get(done[0]++);
                            for (int i = 0; i < one.files(); i++) {
                                chunk(withContent.get(one.file() + i), one.index(), chunk);
                            }
                        });
                // Skip the rest of a failed file: those reads would not count against any limit.
                boolean failed = c > 0 && open == null;
                fileAt = failed ? f + 1 : f;
                chunkAt = failed ? 0 : c;
            } catch (IOException e) {
                monitor.checkCancelled();
                String damage = PieceReader.damage(e);
                if (damage == null || done[0] >= wanted.size()) {
                    throw e;
                }
                Wanted lost = wanted.get(done[0]);
                FileToRestore file = withContent.get(lost.file());
                if (lost.index() == 0) {
                    begin(file);
                }
                damaged(file, damage);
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
    private void throughDamagedList(FileToRestore file, int chunk, IOException e)
            throws IOException {
        String damage = PieceReader.damage(e);
        if (damage == null) {
            throw e;
        }
        if (chunk == 0) {
            begin(file);
        }
        damaged(file, damage);
    }

    /** A failure that affects only this file is logged, not thrown. */
    private void chunk(FileToRestore file, int index, ChunkFetcher.Chunk chunk) throws IOException {
        monitor.checkCancelled();
        monitor.checkBytes();
        if (index == 0 && !begin(file)) {
            return;
        }
        Open at = open;
        if (at == null || at.task != file) {
            return; // the file has already failed and was reported
        }
        byte[] plain;
        try {
            plain = chunk.plain();
        } catch (StoreException.Corrupt e) {
            damaged(file, String.valueOf(e.getMessage()));
            return;
        }
        append(at, index, plain);
    }

    private void append(Open at, int index, byte[] plain) throws IOException {
        FileToRestore file = at.task;
        if (plain.length == 0 && file.entry().content().size() > 1) {
            damaged(file, "one of its chunks is empty");
            return;
        }
        try {
            write(at, plain);
            if (index == file.entry().content().size() - 1) {
                finish();
            }
        } catch (IOException e) {
            if (e instanceof Posix.Failure failure && failure.errno() == Posix.ENOSPC) {
                throw new JobFailed(
                        "The target is full at "
                                + PathBytes.text(file.path())
                                + "; what was restored stays, and no other file was changed. Free space, then restore again with --overwrite changed");
            }
            drop(file, "not restored: " + FileScanner.reason(e));
        }
    }

    private boolean begin(FileToRestore file) throws IOException {
        abandon();
        byte[] path = file.path();
        try {
            RestoreFolderManager.Place place = folders.place(path, true);
            int fd =
                    Posix.openat(
                            place.folder(),
                            place.name(),
                            Posix.O_WRONLY | Posix.O_CREAT | Posix.O_EXCL | Posix.O_NOFOLLOW,
                            0600);
            try {
                // Some flags can be set on empty files alone.
                flags.setFirst(fd, path, file.entry());
                monitor.holes(file.entry().holes().size());
                if (!file.entry().holes().isEmpty()) {
                    // XFS preallocates space after a growing file, and would leave it allocated in
                    // the next hole.
                    Posix.ftruncate(fd, file.entry().size(), path);
                }
                open = new Open(file, fd, place);
                return true;
            } catch (IOException e) {
                Posix.close(fd);
                RestoreFolderManager.discard(place, false);
                throw e;
            }
        } catch (IOException e) {
            state.failed(file.entry());
            monitor.error(file.path(), "not restored: " + FileScanner.reason(e));
            return false;
        }
    }

    /** Writes a chunk, or the part of it that is the file's, between the holes. */
    private void write(Open at, byte[] plain) throws IOException {
        ManifestEntry entry = at.task.entry();
        boolean alone = entry.content().size() > 1;
        int from = alone ? 0 : Math.min(entry.offset(), plain.length);
        int to = alone ? plain.length : (int) Math.min(plain.length, from + entry.dataBytes());
        boolean hole = to - from >= HOLE_BYTES && isZero(plain, from, to);
        at.endsInHole = hole;
        at.dataBytes += to - from;
        monitor.countRead(to - from);
        written.accept(hole ? 0 : to - from);
        while (from < to) {
            int length = (int) Math.min(to - from, at.untilHole());
            if (!hole) {
                length = Posix.pwrite(at.fd, plain, from, length, at.position, entry.name());
            }
            at.position += length;
            from += length;
        }
        state.wrote();
    }

    /** Gives the completed file its attributes and final name. */
    private void finish() throws IOException {
        Open at = open;
        if (at == null) {
            return;
        }
        FileToRestore file = at.task;
        ManifestEntry entry = file.entry();
        byte[] path = file.path();
        if (at.dataBytes != entry.dataBytes()) {
            damaged(
                    file,
                    "its chunks hold " + at.dataBytes + " bytes instead of " + entry.dataBytes());
            return;
        }
        try {
            if (at.endsInHole || at.position < entry.size()) {
                Posix.ftruncate(at.fd, entry.size(), path);
            }
            attributes.set(at.fd, path, entry, false);
            if (FileFlagWriter.hasLast(entry)) {
                flags.setLater(file.at(), entry, Posix.fstat(at.fd, path));
            }
            if (spec.overwrite().replaces() && OverwriteCheck.at(folders, path) != null) {
                // Otherwise a power loss or a late write error could cost both the old and the new
                // file.
                Posix.fsync(at.fd, path);
            }
            if (spec.overwrite() == Overwrite.OLDER) {
                FileScanner.Stat now = OverwriteCheck.at(folders, path);
                if (now != null && OverwriteCheck.stays(Overwrite.OLDER, entry, now)) {
                    state.failed(entry); // nothing may become a link to it
                    monitor.countUnchanged();
                    abandon();
                    return;
                }
            }
            at.closed = true;
            Posix.closeWritten(at.fd, path);
            folders.publish(at.place, path, spec.overwrite().replaces(), false);
            open = null;
            monitor.countFile();
        } catch (IOException e) {
            drop(file, "not restored: " + FileScanner.reason(e));
        }
    }

    /** Reports the damage, and keeps the data before it in a file with {@link #DAMAGED_SUFFIX}. */
    private void damaged(FileToRestore file, String why) {
        state.failed(file.entry());
        Open at = open;
        String kept = "nothing of it is kept";
        if (at != null && at.task == file) {
            byte[] aside =
                    concat(
                            RestoreFolderManager.last(file.path()),
                            RestoreFolderManager.utf8(DAMAGED));
            try {
                int folder = folders.open(RestoreFolderManager.parent(file.path()));
                if (at.position > 0 && PathBytes.isSafeName(aside)) {
                    Posix.ftruncate(at.fd, at.position, aside);
                    Posix.renameat(at.place.folder(), at.place.name(), folder, aside);
                    kept = "its first " + at.position + " bytes are in " + PathBytes.text(aside);
                } else {
                    Posix.unlinkat(at.place.folder(), at.place.name(), false);
                }
            } catch (Posix.Failure e) {
                kept = "its rest could not be set aside: " + e.getMessage();
            }
            close(at);
        }
        monitor.error(file.path(), "damaged: " + why + "; " + kept);
    }

    private void drop(FileToRestore file, String why) {
        state.failed(file.entry());
        monitor.error(file.path(), why);
        abandon();
    }

    private void abandon() {
        Open at = open;
        if (at != null) {
            try {
                Posix.unlinkat(at.place.folder(), at.place.name(), false);
            } catch (Posix.Failure e) {
                monitor.warning(at.task.path(), "an incomplete file stays: " + e.getMessage());
            }
            close(at);
        }
    }

    private void close(Open at) {
        if (!at.closed) {
            Posix.close(at.fd);
        }
        open = null;
    }

    @Override
    public void close() {
        abandon();
        folders.close();
        chunks.close();
    }

    private static byte[] concat(byte[] a, byte[] b) {
        byte[] both = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, both, a.length, b.length);
        return both;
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
