package io.holdfast.common;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/** A folder for temporary files that must stay private, and must not outlive a killed process. */
public final class TempFileFolder {
    private final Path path;

    /** @param path must exist when a file is needed */
    public TempFileFolder(Path path) {
        this.path = path;
    }

    /** The system's temporary folder. */
    public static TempFileFolder ofSystem() {
        return new TempFileFolder(Path.of(System.getProperty("java.io.tmpdir")));
    }

    /** Opens a new file with mode 600 and unlinks it, so that it disappears when closed. */
    public RandomAccessFile newFile() throws IOException {
        Path file = Files.createTempFile(path, "scratch-", "");
        try {
            return new RandomAccessFile(file.toFile(), "rw");
        } finally {
            Files.delete(file);
        }
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
