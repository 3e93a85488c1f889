package io.holdfast.agent.stream;

import java.util.Optional;

/**
 * The size of a disk stored by {@link DumpWriter#addImage}.
 *
 * @param bytes the virtual size
 * @param dataBytes the size without all-zero blocks
 */
public record ImageSize(long bytes, long dataBytes) {
    /** Returns the size of a stored disk image; empty if the backup has no such stream. */
    public static Optional<ImageSize> of(StoredDump stored, String stream) {
        return Optional.ofNullable(stored.files().get(stream))
                .map(image -> new ImageSize(image.size(), image.dataBytes()));
    }
}
