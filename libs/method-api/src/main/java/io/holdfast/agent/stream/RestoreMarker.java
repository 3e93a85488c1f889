package io.holdfast.agent.stream;

import com.google.common.primitives.Longs;
import io.holdfast.common.DurableFile;
import io.holdfast.common.Uuids;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Marks one restore as running, so that the next one to the same target finds it if it is killed, and can remove its temporary
 * files and databases. The marker is a file that names the restore's process.
 *
 * @param killed the earlier jobs whose processes have ended without removing their markers
 */
record RestoreMarker(Path file, List<UUID> killed) {
    /** @param target names the target among all of this agent */
    static RestoreMarker place(Path home, String target, UUID job) throws IOException {
        Path folder = Files.createDirectories(home.resolve("restoring"));
        String prefix = Sha256.hex(target) + ".";
        List<UUID> killed = new ArrayList<>();
        try (DirectoryStream<Path> others = Files.newDirectoryStream(folder, prefix + "*")) {
            for (Path other : others) {
                String name = String.valueOf(other.getFileName()).substring(prefix.length());
                if (isKilled(other)) {
                    Uuids.parse(name).ifPresent(killed::add);
                }
            }
        }
        Path file = folder.resolve(prefix + job);
        DurableFile.write(file, identityOf(ProcessHandle.current()).getBytes(StandardCharsets.UTF_8));
        return new RestoreMarker(file, killed);
    }

    private static boolean isKilled(Path marker) throws IOException {
        try {
            String identity = Files.readString(marker);
            return Optional.ofNullable(Longs.tryParse(identity.split(" ", 2)[0]))
                    .flatMap(ProcessHandle::of)
                    .filter(process -> identityOf(process).equals(identity))
                    .isEmpty();
        } catch (NoSuchFileException ended) {
            return false;
        }
    }

    /** A process id alone is reused, as by every agent in a container. */
    private static String identityOf(ProcessHandle process) {
        return process.pid() + " " + process.info().startInstant().orElse(Instant.EPOCH);
    }

    /** @param isComplete whether the restore has got as far as to clean up after the killed ones */
    void remove(boolean isComplete) throws IOException {
        String name = String.valueOf(file.getFileName());
        for (UUID job : isComplete ? killed : List.<UUID>of()) {
            Files.deleteIfExists(file.resolveSibling(name.substring(0, name.indexOf('.') + 1) + job));
        }
        Files.deleteIfExists(file);
    }
}
