package io.holdfast.agent.stream;

import java.util.Optional;

/**
 * The size of a disk that {@link DumpWriter#addImage} has stored.
 *
 * @param bytes as its guest sees it
 * @param dataBytes without its blocks of zeros
 */
public record ImageSize(long bytes, long dataBytes) {
    /** Empty if the backup has no such stream. */
    public static Optional<ImageSize> of(StoredDump stored, String stream) {
        return Optional.ofNullable(stored.files().get(stream))
                .map(image -> new ImageSize(image.size(), image.dataBytes()));
    }
}
