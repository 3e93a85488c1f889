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
    public GcPlanView {
        stores = List.copyOf(stores);
    }

    /**
     * The garbage collection plan of one store.
     *
     * @param site the store's site
     * @param storage its logical address
     * @param problem why it could not be queried; otherwise empty
     * @param frames the number of stored frames
     * @param bytes the size of all files in its folder, including holes, which form their own group
     * @param groups the bytes by outcome; every byte is in exactly one group
     * @param pieces all backups in the store
     * @param bucket the bucket cost of deleting all unneeded data; absent for a store on disk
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
     * @param frames the number of frames; 0 for other data in the store
     * @param bytes the group's size
     */
    public record Group(String outcome, String reason, long frames, long bytes) {}

    /**
     * The space that one backup uses.
     *
     * @param piece the backup's id
     * @param stays whether it keeps its data from being collected
     * @param reason why it does or does not
     * @param bytes the size of all data that it references
     * @param ownBytes of a kept backup, what expiring it alone would free; otherwise the part that none earlier in the list references
     */
    public record Piece(UUID piece, boolean stays, String reason, long bytes, long ownBytes) {}
}
