package io.holdfast.transport.epoch;

import io.holdfast.common.Checksums;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Persists the highest epoch that this process has accepted or promised, for fencing. It never falls, also across crashes and power
 * loss: a higher epoch is durable before {@link #observe} returns. Thread-safe; an epoch equal to the present one costs one
 * volatile read.
 *
 * <p>The file is text, three lines, each ended by a line feed:
 *
 * <pre>
 * holdfast-epoch 1
 * max 3.dr
 * crc32c 0f1e2d3c          of the bytes of the first two lines
 * </pre>
 *
 * It is replaced by writing {@code NAME.tmp}, fsync, rename, fsync of the folder. One process owns
 * the file.
 */
public final class EpochGuard {
    private static final Pattern FILE_PATTERN =
            Pattern.compile("holdfast-epoch 1\nmax ([^\n]{1,40})\ncrc32c ([0-9a-f]{8})\n");
    private static final int MAX_BYTES = 128;

    private final Path file;
    private final Object writeLock = new Object();
    private volatile Epoch max;

    private EpochGuard(Path file, Epoch max) {
        this.file = file;
        this.max = max;
    }

    /**
     * Reads an existing file.
     *
     * @throws MissingEpochException when it is missing, truncated, damaged or of an unknown version
     * @throws IOException when it cannot be read
     */
    public static EpochGuard open(Path file) throws IOException {
        return new EpochGuard(file, read(file));
    }

    /**
     * Durably creates the epoch file. For {@code init} and enrolment, which know the cluster's current epoch.
     *
     * @throws MissingEpochException if the file already exists
     */
    public static EpochGuard create(Path file, Epoch epoch) throws IOException {
        if (Files.exists(file)) {
            throw new MissingEpochException("Epoch file " + file + " already exists; open it instead of creating it");
        }
        Path folder = folderOf(file);
        Files.createDirectories(folder);
        write(file, epoch);
        return new EpochGuard(file, epoch);
    }

    /**
     * {@link #open}, or {@link #create} when there is no file: for the first start of a process whose
     * data folder is new. Only a missing file is created; an unreadable one is refused.
     */
    public static EpochGuard openOrCreate(Path file, Epoch first) throws IOException {
        return Files.notExists(file) ? create(file, first) : open(file);
    }

    /** The highest epoch accepted. */
    public Epoch max() {
        return max;
    }

    /**
     * Accepts an epoch, returning once it is durably recorded as the highest.
     *
     * @throws StaleEpochException if a higher one was already accepted; nothing changed
     * @throws ImpossibleEpochException see {@link #requirePossible}; nothing changed
     * @throws IOException if it could not be made durable; it is not accepted, and the caller may retry
     */
    public void observe(Epoch epoch) throws StaleEpochException, IOException {
        Epoch now = max;
        if (epoch.equals(now)) {
            return;
        }
        if (epoch.compareTo(now) < 0) {
            throw new StaleEpochException(epoch, now);
        }
        requirePossible(epoch);
        synchronized (writeLock) {
            int order = epoch.compareTo(max);
            if (order < 0) {
                throw new StaleEpochException(epoch, max);
            }
            if (order > 0) {
                write(file, epoch);
                max = epoch;
            }
        }
    }

    /**
     * Checks that an epoch is plausible.
     *
     * @throws ImpossibleEpochException when it is too far beyond the highest that was accepted, see {@link Epoch#mayFollow}
     */
    public void requirePossible(Epoch epoch) {
        Epoch now = max;
        if (!epoch.mayFollow(now)) {
            throw new ImpossibleEpochException(epoch, now);
        }
    }

    /** Promises never to accept a lower epoch. The site protocol's name for {@link #observe}. Idempotent. */
    public void promise(Epoch epoch) throws StaleEpochException, IOException {
        observe(epoch);
    }

    public Path file() {
        return file;
    }

    private static Epoch read(Path file) throws IOException {
        byte[] bytes;
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw unusableFile(file, "is longer than " + MAX_BYTES + " bytes");
            }
            bytes = Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            throw unusableFile(file, "is missing");
        }
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        Matcher matcher = FILE_PATTERN.matcher(text);
        if (!matcher.matches()) {
            throw unusableFile(
                    file,
                    text.startsWith("holdfast-epoch ") && !text.startsWith("holdfast-epoch 1\n")
                            ? "has a version that this program does not know"
                            : "is truncated or damaged (" + bytes.length + " bytes)");
        }
        String body = text.substring(0, text.indexOf("crc32c "));
        if (!Checksums.crc32cHex(body).equals(matcher.group(2))) {
            throw unusableFile(file, "is damaged: its checksum does not match");
        }
        try {
            return Epoch.parse(matcher.group(1));
        } catch (FormatException e) {
            throw unusableFile(file, "holds no epoch: " + e.getMessage());
        }
    }

    private static MissingEpochException unusableFile(Path file, String problem) {
        return new MissingEpochException(
                ("Epoch file %s %s. This process cannot serve, because it does not know which failovers it has seen. Admit it again: a node with holdfast readmit --config node.yml,"
                                + " a media agent by moving the file away while a server of the active site can reach it. Never copy the file of another process")
                        .formatted(file, problem));
    }

    private static void write(Path file, Epoch epoch) throws IOException {
        String body = "holdfast-epoch 1\nmax " + epoch + "\n";
        byte[] bytes = (body + "crc32c " + Checksums.crc32cHex(body) + "\n").getBytes(StandardCharsets.ISO_8859_1);
        DurableFile.write(file, bytes);
    }

    private static Path folderOf(Path file) {
        Path parent = file.toAbsolutePath().getParent();
        if (parent == null) {
            throw new IllegalArgumentException("Epoch file " + file + " has no folder");
        }
        return parent;
    }
}
