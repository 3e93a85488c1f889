package io.holdfast.replication.ship;

import io.holdfast.storage.client.StoreStatus;
import io.holdfast.storage.service.ClientBudget;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.storage.service.FreeSpace;
import io.holdfast.storage.service.StorageLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * Applies the {@link FreeSpace} rule to the other site's store, which may be smaller and cannot attribute frames to clients.
 * Shipping in log order has one {@link ClientBudget} for all clients, and uses the last tenth of the space only if the whole
 * backlog fits. While it waits, the {@link PriorityShipper} sends complete backups from per-client budgets.
 *
 * <p>A pool counts as its fullest member, since a client can choose chunks that all go to that one. The budgets reset on restart.
 * Confined to the shipper's thread, except for {@link #complaint}.
 */
final class PeerSpaceBudgets {
    /** The pseudo client id to which log-order shipping is charged. */
    static final UUID LOG = new UUID(0, 0);

    private static final String DISK_FULL =
            "No space left on the other storage's disk except for complete backups of clients that have sent little. Free up space there";
    private static final String INDEX_FULL =
            "No space left in the other storage's index except for complete backups of clients that have sent little. Give its server more memory (-Xmx)";

    private final ClientBudgets budgets;
    private final long freshNanos;
    private final LongSupplier nanos;
    private long heardAt;
    private boolean heard;
    private int members = 1;

    /** The bytes that log-order shipping has yet to offer. */
    private long backlog;

    // The free space that the peer last reported, less what was sent since.
    private FreeSpace disk = new FreeSpace(0, 0);
    private FreeSpace index = new FreeSpace(0, 0);

    private volatile String complaint = "";

    /** @param statusTtl how long the peer's reported status stays valid */
    PeerSpaceBudgets(Duration fresh, LongSupplier nanos) {
        this.freshNanos = fresh.toNanos();
        this.nanos = nanos;
        this.budgets =
                new ClientBudgets(
                        StorageLimits.DEFAULT,
                        resource -> resource == Kind.STORED_BYTES ? disk : index,
                        nanos,
                        Instant.EPOCH);
    }

    /** Whether the peer must be asked before {@link #take}. */
    boolean isStale() {
        return !heard || nanos.getAsLong() - heardAt >= freshNanos;
    }

    /** Records the peer's status, which must have been queried with no frames in flight. */
    void heard(StoreStatus peer) {
        heard = true;
        heardAt = nanos.getAsLong();
        members = peer.members();
        disk = new FreeSpace(peer.roomBytes() / members, peer.diskBytes() / members);
        index = FreeSpace.ofIndex(peer.frames() / members, peer.freeFrames() / members);
    }

    /** Reserves space for a frame of a client or of {@link #LOG_ORDER}. Returns false if the frame must wait. */
    boolean take(UUID sender, int bytes) {
        ClientBudget budget = budgets.of(sender.toString());
        boolean isLog = sender.equals(LOG);
        boolean fitsDisk =
                budget.allows(Kind.STORED_BYTES, bytes)
                        && (!isLog || disk.inLastTenth(bytes) == 0 || coversBacklog());
        boolean fits = fitsDisk && budget.tryStore(1, bytes);
        if (fits) {
            disk = new FreeSpace(disk.free() - bytes, disk.total());
            index = new FreeSpace(index.free() - 1, index.total());
        }
        if (isLog) {
            backlog = Math.max(0, backlog - (fits ? bytes : 0));
            complaint = fits ? "" : fitsDisk ? INDEX_FULL : DISK_FULL;
        }
        return fits;
    }

    /**
     * Records the size of the backlog.
     *
     * @return whether log-order shipping would run out of space before it has sent the backlog
     */
    boolean isShortOf(long bytes) {
        backlog = bytes;
        return !complaint.isEmpty() || !coversBacklog();
    }

    private boolean coversBacklog() {
        return budgets.of(LOG.toString()).allows(Kind.STORED_BYTES, backlog / members);
    }

    /** Notes that the peer has all of the log. */
    void caughtUp() {
        backlog = 0;
        complaint = "";
    }

    /** Returns why log-order shipping is waiting, for display; empty if it is not. */
    String complaint() {
        return complaint;
    }
}
