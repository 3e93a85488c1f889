package io.holdfast.drill.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Creates temporary folders below {@code TMPDIR}, which Java ignores by default. */
public final class TempFolders {
    private TempFolders() {}

    /**
     * The folder that {@code TMPDIR} names, or else the system's; without symbolic links.
     *
     * @throws IOException when there is none
     */
    public static Path base() throws IOException {
        return base(System.getenv("TMPDIR"));
    }

    static Path base(@Nullable String configured) throws IOException {
        Path base =
                Path.of(configured == null || configured.isBlank() ? System.getProperty("java.io.tmpdir") : configured);
        if (!Files.isDirectory(base)) {
            throw new IOException(
                    "Temporary files belong in %s, which is no folder; set TMPDIR to one".formatted(base));
        }
        return base.toRealPath();
    }
}
