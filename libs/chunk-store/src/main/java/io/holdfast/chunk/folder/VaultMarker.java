package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file or object {@code VAULT}. It says that this place was prepared as a vault, so that nothing is written to an empty mount point, and
 * no node takes the vault for its store.
 *
 * @param id the incarnation of the vault's packs, which also tells removable disks apart
 */
public record VaultMarker(UUID cluster, UUID id) {
    static final String FILE_NAME = "VAULT";
    static final int MAX_BYTES = 256;

    private static final Pattern TEXT_PATTERN = Pattern.compile("holdfastVault 1\ncluster (UUID)\nincarnation (UUID)\n"
            .replace("UUID", "\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"));

    /** Whether a folder is a vault, or has the fetched indexes of one. */
    public static boolean isIn(Path folder) {
        return Files.exists(folder.resolve(FILE_NAME));
    }

    byte[] bytes() {
        return "holdfastVault 1\ncluster %s\nincarnation %s\n"
                .formatted(cluster, id)
                .getBytes(StandardCharsets.US_ASCII);
    }

    static VaultMarker parse(byte[] bytes, String place) throws StoreException.Corrupt {
        Matcher text = TEXT_PATTERN.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
        if (!text.matches()) {
            throw new StoreException.Corrupt(place + "/" + FILE_NAME + " is damaged, or of a newer program");
        }
        return new VaultMarker(UUID.fromString(text.group(1)), UUID.fromString(text.group(2)));
    }
}
