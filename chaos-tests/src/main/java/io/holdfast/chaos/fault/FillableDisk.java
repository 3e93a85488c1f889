package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A small file system of its own (tmpfs), which can be filled up and freed again. Root only. */
public final class FillableDisk implements AutoCloseable {
    private final Path folder;

    private FillableDisk(Path folder) {
        this.folder = folder;
    }

    /**
     * Mounts an empty file system.
     *
     * @param folder an empty folder, the mount point
     * @param bytes its size
     * @throws FaultUnavailable without root or without tmpfs
     */
    public static FillableDisk mount(Path folder, long bytes) throws IOException, FaultUnavailable {
        HostCapabilities.requireRoot("a mount");
        Files.createDirectories(folder);
        SystemCommand.Result result =
                SystemCommand.run("mount", "-t", "tmpfs", "-o", "size=" + bytes, "tmpfs", folder.toString());
        if (!result.succeeded()) {
            throw new FaultUnavailable("tmpfs cannot be mounted: " + result.output());
        }
        return new FillableDisk(folder);
    }

    /** The mount point. */
    public Path folder() {
        return folder;
    }

    /** Fills the disk with a file of zeros until only {@code freeBytes} remain. */
    public void fill(long freeBytes) throws IOException {
        byte[] block = new byte[4096];
        try (OutputStream out = Files.newOutputStream(fillerFile())) {
            while (Files.getFileStore(folder).getUsableSpace() > freeBytes + block.length) {
                out.write(block);
            }
        }
    }

    /** Deletes the file that {@link #fill} wrote. */
    public void free() throws IOException {
        Files.deleteIfExists(fillerFile());
    }

    private Path fillerFile() {
        return folder.resolve("ballast");
    }

    @Override
    public void close() throws IOException {
        SystemCommand.runChecked("umount", "-l", folder.toString());
    }
}
