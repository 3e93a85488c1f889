package io.holdfast.chaos.cluster;

import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.fault.FillableDisk;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The data folder of a test machine, with fault injection. Thread-safe. */
public final class FaultInjectingDisk implements AutoCloseable {
    private final Path folder;
    private volatile @Nullable FillableDisk limitedDisk;

    public FaultInjectingDisk(Path folder) {
        this.folder = folder;
    }

    /** Moves the folder, with its content, to a file system of this size. */
    public synchronized void limitSize(long bytes) throws IOException, FaultUnavailable {
        Path before = folder.resolveSibling(folder.getFileName() + ".before");
        Files.createDirectories(folder);
        Files.move(folder, before);
        limitedDisk = FillableDisk.mount(folder, bytes);
        List<String> copy = List.of("cp", "-a", before + "/.", folder.toString());
        try {
            if (new ProcessBuilder(copy).inheritIO().start().waitFor() != 0) {
                throw new IOException("cannot copy " + before + " to " + folder);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new java.io.InterruptedIOException("copying " + before);
        }
    }

    /** The file system that {@link #limitSize} has made. */
    public FillableDisk limitedDisk() {
        if (limitedDisk == null) {
            throw new IllegalStateException("the disk " + folder + " has no limit");
        }
        return limitedDisk;
    }

    /** Deletes everything in the folder. */
    public synchronized void wipe() throws IOException {
        Files.walkFileTree(folder, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path below, @Nullable IOException e) throws IOException {
                if (!below.equals(folder)) {
                    Files.deleteIfExists(below);
                }
                return FileVisitResult.CONTINUE;
            }
        });
    }

    @Override
    public void close() throws IOException {
        if (limitedDisk != null) {
            limitedDisk.close();
        }
    }
}
