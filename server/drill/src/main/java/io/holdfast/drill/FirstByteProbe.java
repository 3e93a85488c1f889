package io.holdfast.drill;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.stream.Stream;

/** Detects the first write below a folder. */
final class FirstByteProbe {
    private FirstByteProbe() {}

    /** Whether the folder tree contains a non-empty regular file. */
    static boolean hasContent(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return false;
        }
        try (Stream<Path> found = Files.find(folder, Integer.MAX_VALUE, (_, a) -> isNonEmptyFile(a))) {
            return found.findFirst().isPresent();
        } catch (java.io.UncheckedIOException changing) {
            // A file vanished during the walk, because the restore is running.
            return false;
        }
    }

    private static boolean isNonEmptyFile(BasicFileAttributes attributes) {
        return attributes.isRegularFile() && attributes.size() > 0;
    }
}
