package io.holdfast.common;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the small files that users name or edit. The wrong file, such as a disk image or a device, is refused before it fills the heap. */
public final class InputFiles {
    /** The size of the largest file that is read. */
    public static final int MAX_BYTES = 16 << 20;

    private InputFiles() {}

    /** The input has more than {@link #MAX_BYTES}. */
    public static final class TooLarge extends IOException {
        private TooLarge(String name) {
            super("%s has more than %s MiB. Check that it is the right file; if it is, split it."
                    .formatted(name, MAX_BYTES >> 20));
        }
    }

    /** All bytes of a file, which may be a pipe. */
    public static byte[] read(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new FileSystemException(file.toString(), null, "is a directory; name a file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return read(in, file.toString());
        }
    }

    /** As {@link #read(Path)}, but {@code -} is standard input. */
    public static byte[] readOrStandardInput(Path file) throws IOException {
        return file.toString().equals("-") ? read(System.in, "Standard input") : read(file);
    }

    private static byte[] read(InputStream in, String name) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw new TooLarge(name);
        }
        return bytes;
    }
}
