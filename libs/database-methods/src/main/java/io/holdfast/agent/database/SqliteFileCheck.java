package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Validates a database's files before {@code sqlite3} opens them. They may be root-owned files restored from a compromised client,
 * so none may refer to another file on this machine.
 */
final class SqliteFileCheck {
    private static final String JOURNAL_SUFFIX = "-journal";

    /** A journal that names a super-journal ends with that name, its length, a checksum and this value (SQLite's pager.c). */
    private static final long MAGIC = 0xd9d505f920a163d7L;

    private static final int TRAILER_BYTES = 16;
    private static final int TAIL_BYTES = 8 << 10;

    private SqliteFileCheck() {}

    /**
     * @param database an absolute path in an existing folder
     * @throws JobFailed if the database or one of its logs refers to another file
     */
    static void requireSelfContained(Path database) throws IOException {
        Path folder = database.resolveSibling("");
        Path real = folder.toRealPath().resolve(database.getFileName());
        if (Stream.iterate(folder, Objects::nonNull, Path::getParent).anyMatch(Files::isSymbolicLink)) {
            throw new JobFailed(
                    "%s leads through a symlink to %s. Use that path if it is intended".formatted(database, real));
        }
        for (String suffix : List.of("", "-wal", "-shm", JOURNAL_SUFFIX)) {
            Path file = Path.of(database + suffix);
            try {
                if (!Files.readAttributes(file, BasicFileAttributes.class, NOFOLLOW_LINKS)
                        .isRegularFile()) {
                    throw new JobFailed(
                            file + " is a symlink, or not a regular file. Name the real database, or move that away");
                }
                // A journal that is hard-linked to its database would change during playback.
                if (!suffix.isEmpty() && (int) Files.getAttribute(file, "unix:nlink", NOFOLLOW_LINKS) > 1) {
                    throw new JobFailed(
                            file + " has a hard link, which SQLite logs never have. Replace it with a copy");
                }
                if (suffix.equals(JOURNAL_SUFFIX) && namesAnotherFile(file)) {
                    throw new JobFailed(file + " is forged: SQLite would delete the file that it names. Move it away");
                }
            } catch (NoSuchFileException e) {
                // These files need not exist.
            }
        }
    }

    /** Whether the journal refers to a super-journal by a name that SQLite would not generate. */
    private static boolean namesAnotherFile(Path journal) throws IOException {
        ByteBuffer tail = ByteBuffer.allocate(TAIL_BYTES);
        try (FileChannel in = FileChannel.open(journal, NOFOLLOW_LINKS)) {
            in.read(tail, Math.max(0, in.size() - TAIL_BYTES));
        }
        int end = tail.position() - TRAILER_BYTES;
        if (end < 0 || tail.getLong(end + Long.BYTES) != MAGIC) {
            return false;
        }
        int length = tail.getInt(end);
        return length < 0
                || length > end
                || !new String(tail.array(), end - length, length, ISO_8859_1).matches("[^\\x00]+-mj[0-9A-F]{9}");
    }
}
