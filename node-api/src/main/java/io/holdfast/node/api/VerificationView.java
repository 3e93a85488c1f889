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
    public VerificationView {
        stores = List.copyOf(stores);
    }

    /**
     * The verification progress of one store.
     *
     * @param site the store's site
     * @param endpoint its address
     * @param ended whether verification has finished
     * @param chunks the number of chunks read so far
     * @param bytes their total size
     * @param allBytes the total bytes to read; 0 if unknown
     * @param found the number of damaged or missing chunks found
     * @param left how many of those are still not repaired
     * @param pieces the damaged backups, at most 1,000
     * @param problem why the store is unreachable or stopped early; otherwise absent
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
        public Store {
            pieces = List.copyOf(pieces);
        }

        /** Whether verification has finished without errors or unrepaired chunks. */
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
