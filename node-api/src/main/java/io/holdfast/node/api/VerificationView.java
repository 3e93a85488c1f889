package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The progress and findings of the stores' verification.
 *
 * @param stores those that were asked
 */
public record VerificationView(List<Store> stores) {
    /** Copies the list. */
    public VerificationView {
        stores = List.copyOf(stores);
    }

    /**
     * One store.
     *
     * @param site the store's site
     * @param endpoint where it is served
     * @param ended whether it has read all
     * @param chunks read so far
     * @param bytes of them
     * @param allBytes that there are to read; 0 when that is not known
     * @param found damaged or missing chunks that it met
     * @param left of them, those that are not intact there now
     * @param pieces data pieces that are not intact there, at most 1,000
     * @param problem why it does not answer, or ended early; absent when neither is the case
     */
    public record Store(
            String site,
            String endpoint,
            boolean ended,
            long chunks,
            long bytes,
            long allBytes,
            long found,
            long left,
            List<Piece> pieces,
            @Nullable String problem) {
        /** Copies the list. */
        public Store {
            pieces = List.copyOf(pieces);
        }

        /** Whether it has read all that it was asked to, and everything is intact there now. */
        public boolean whole() {
            return ended && problem == null && left == 0;
        }
    }

    /**
     * A data piece that is not intact.
     *
     * @param piece its id
     * @param client whose it is
     */
    public record Piece(UUID piece, String client) {}
}
