package io.holdfast.common;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Writes small files atomically and durably: after a power loss, a file has either its old or its new content. */
public final class DurableFile {
    /** Bounds native memory: the JDK copies each write into a direct buffer, and each thread keeps its largest. */
    private static final int MAX_WRITE_BYTES = 256 << 10;

    private DurableFile() {}

    /** Replaces a file atomically: writes and fsyncs a temporary file, renames it, and fsyncs the folder. */
    public static void write(Path file, byte[] bytes) throws IOException {
        writeAtomically(file, bytes);
    }

    /** Like {@link #write}, but the file is readable only by its owner from the moment it is created. */
    public static void writePrivate(Path file, byte[] bytes) throws IOException {
        writeAtomically(
                file, bytes, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    private static void writeAtomically(Path file, byte[] bytes, FileAttribute<?>... attributes) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.deleteIfExists(temporary); // left by a crashed process
        try (FileChannel channel = FileChannel.open(
                temporary, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes)) {
            for (int done = 0; done < bytes.length; ) {
                done += channel.write(ByteBuffer.wrap(bytes, done, Math.min(MAX_WRITE_BYTES, bytes.length - done)));
            }
            channel.force(true);
        }
        try {
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (AtomicMoveNotSupportedException e) {
            throw new IOException("The file system of " + file + " cannot rename atomically", e);
        }
        syncParent(file);
    }

    /** Fsyncs the parent folder, so that the directory entry is durable. */
    public static void syncParent(Path file) throws IOException {
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            syncFolder(parent);
        }
    }

    /** Fsyncs a folder. Does nothing on an in-memory file system. */
    public static void syncFolder(Path folder) throws IOException {
        if (!folder.getFileSystem().equals(FileSystems.getDefault())) {
            return;
        }
        try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
