package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The file {@code STORE} of a store's folder: two lines of text, {@code holdfastStore 1} and {@code
 * incarnation UUID}. It makes the folder a store; the incarnation is also stored in every pack.
 */
final class StoreIdentityFile {
    static final String FILE_NAME = "STORE";
    private static final String FIRST_LINE = "holdfastStore 1";
    private static final String INCARNATION_PREFIX = "incarnation ";

    private StoreIdentityFile() {}

    static Optional<UUID> read(Path folder) throws IOException {
        LegacyStoreDetector.requireNotLegacy(folder);
        Path file = folder.resolve(FILE_NAME);
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        String[] lines = Files.readString(file, StandardCharsets.ISO_8859_1).split("\n", -1);
        if (lines.length != 3 || !lines[0].equals(FIRST_LINE) || !lines[1].startsWith(INCARNATION_PREFIX)) {
            throw new StoreException.Corrupt(
                    "Refused store %s: its file STORE is not '%s' and '%sUUID'; if it is damaged, delete it: the packs name the incarnation"
                            .formatted(folder, FIRST_LINE, INCARNATION_PREFIX));
        }
        try {
            return Optional.of(UUID.fromString(lines[1].substring(INCARNATION_PREFIX.length())));
        } catch (IllegalArgumentException e) {
            throw new StoreException.Corrupt("Refused store " + folder + ": no UUID in its file STORE: " + lines[1]);
        }
    }

    static void write(DiskIo disk, Path folder, UUID incarnation) throws IOException {
        String text = FIRST_LINE + "\n" + INCARNATION_PREFIX + incarnation + "\n";
        disk.replace(folder.resolve(FILE_NAME), text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
