package io.holdfast.agent.packages;

import io.holdfast.chunk.StoreException;
import io.holdfast.common.DurableFile;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.join.JoinToken;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A folder of packages, each under its SHA-256. Packages arrive in parts, and are renamed into place only when complete, verified
 * and durable. Thread-safe.
 */
public final class PackageFileStore {
    /** The size of one part, chosen so that its base64 form fits in a REST request. */
    public static final int PART_BYTES = 512 << 10;

    static final String DIGEST_PATTERN = "[0-9a-f]{64}";
    private static final String PARTIAL_SUFFIX = ".part";

    private final Path folder;

    /** A package or a hook, as a statement names it. */
    public interface Content {
        String sha256();

        long bytes();
    }

    /** @param folder created when the first part arrives */
    public PackageFileStore(Path folder) {
        this.folder = folder;
    }

    /**
     * Returns a package's path, whether or not it exists.
     *
     * @throws FormatException if the digest is malformed
     */
    public Path file(String sha256) {
        if (!sha256.matches(DIGEST_PATTERN)) {
            throw new FormatException("digest", LogSanitizer.of(sha256, 70), "64 hex digits");
        }
        return folder.resolve(sha256);
    }

    public boolean has(String sha256) {
        return Files.isRegularFile(file(sha256));
    }

    /**
     * Appends a part if it is the next one, and otherwise ignores it, so retries are safe.
     *
     * @param total the size of the whole package in bytes
     * @return the number of bytes stored, from which the sender continues; {@code total} when complete
     * @throws StoreException.Corrupt if the complete package has the wrong digest; the sender must start over
     */
    public synchronized long receive(String sha256, long total, long offset, byte[] part) throws IOException {
        if (total < 1 || total > PackageFile.MAX_BYTES || offset < 0 || offset > total - part.length) {
            throw new FormatException(
                    "part of a package",
                    part.length + " bytes at " + offset + " of " + total,
                    "a part within a package of at most " + (PackageFile.MAX_BYTES >> 20) + " MiB");
        }
        if (has(sha256)) {
            return total;
        }
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(folder);
            DurableFile.syncParent(folder);
        }
        Path unfinished = folder.resolve(sha256 + PARTIAL_SUFFIX);
        try (RandomAccessFile out = new RandomAccessFile(unfinished.toFile(), "rw")) {
            if (out.length() == offset) {
                out.seek(offset);
                out.write(part);
            }
            if (out.length() < total) {
                return out.length();
            }
            out.getFD().sync();
        }
        if (!JoinToken.digest(unfinished).equals(sha256)) {
            Files.delete(unfinished);
            throw new StoreException.Corrupt("The bytes received are not package " + sha256);
        }
        Files.move(unfinished, file(sha256), StandardCopyOption.ATOMIC_MOVE);
        DurableFile.syncFolder(folder);
        return total;
    }

    public static byte[] readPart(Path file, long offset) throws IOException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            long from = Math.clamp(offset, 0, in.length());
            byte[] part = new byte[(int) Math.min(PART_BYTES, in.length() - from)];
            in.seek(from);
            in.readFully(part);
            return part;
        }
    }

    /** Checks a package's digest, and deletes it on a mismatch. Returns whether an intact package is stored. */
    public boolean verifyOrDelete(String sha256) throws IOException {
        if (has(sha256) && !JoinToken.digest(file(sha256)).equals(sha256)) {
            Files.deleteIfExists(file(sha256));
        }
        return has(sha256);
    }

    /** Deletes the packages that have been neither wanted nor written within the grace period. */
    public synchronized void retain(Set<String> wanted, Instant now, Duration grace) throws IOException {
        if (!Files.isDirectory(folder)) {
            return;
        }
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                String sha256 = folder.relativize(file).toString().replace(PARTIAL_SUFFIX, "");
                if (wanted.contains(sha256)) {
                    Files.setLastModifiedTime(file, FileTime.from(now));
                } else if (sha256.matches(DIGEST_PATTERN)
                        && Files.getLastModifiedTime(file).toInstant().isBefore(now.minus(grace))) {
                    Files.delete(file);
                }
            }
        }
    }
}
