package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Explains why each byte of each store is kept or deleted.
 *
 * @param stores every store of every site
 */
public record GcPlanView(List<Store> stores) {
    /** Copies the list. */
    public GcPlanView {
        stores = List.copyOf(stores);
    }

    /**
     * A store.
     *
     * @param site the store's site
     * @param storage its logical address
     * @param problem why it could not be asked; empty when it was
     * @param frames that it has
     * @param bytes of all files in its folder; a hole of a file counts, in a group of its own
     * @param groups every byte in exactly one of them
     * @param pieces every data piece that it has
     * @param bucket what deleting all that waits or goes asks of its bucket; absent for a store on disk
     */
    public record Store(
            String site,
            String storage,
            String problem,
            long frames,
            long bytes,
            List<Group> groups,
            List<Piece> pieces,
            @Nullable Cost bucket) {
        /** Copies the lists. */
        public Store {
            groups = List.copyOf(groups);
            pieces = List.copyOf(pieces);
        }
    }

    /**
     * The estimated bucket requests and traffic.
     *
     * @param requests of all kinds
     * @param bytesRead from the bucket: what stays of an object is written into a smaller one
     * @param bytesWritten to the bucket
     * @param bytesFreed in the bucket, once no lock keeps the old objects
     */
    public record Cost(long requests, long bytesRead, long bytesWritten, long bytesFreed) {}

    /**
     * Bytes with the same garbage collection outcome.
     *
     * @param outcome STAYS, WAITS (unneeded, but blocked), GOES (with the next sweep) or DELETED
     * @param reason why
     * @param frames how many they are; 0 for what the store holds beside frames
     * @param bytes of them
     */
    public record Group(String outcome, String reason, long frames, long bytes) {}

    /**
     * A data piece.
     *
     * @param piece its identity
     * @param stays whether it holds what it refers to
     * @param reason why
     * @param bytes of all that it refers to
     * @param ownBytes of what no piece listed before it refers to
     */
    public record Piece(UUID piece, boolean stays, String reason, long bytes, long ownBytes) {}
}
