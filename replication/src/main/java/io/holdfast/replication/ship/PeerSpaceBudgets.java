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
 * Confined to the shipper's thread, except for {@link #waitReason}.
 */
final class PeerSpaceBudgets {
    /** The pseudo client id to which log-order shipping is charged. */
    static final UUID LOG_ORDER = new UUID(0, 0);

    private static final String DISK_FULL_MESSAGE =
            "No space left on the other storage's disk except for complete backups of clients that have sent little. Free up space there";
    private static final String INDEX_FULL_MESSAGE =
            "No space left in the other storage's index except for complete backups of clients that have sent little. Give its server more memory (-Xmx)";

    private final ClientBudgets budgets;
    private final long statusTtlNanos;
    private final LongSupplier nanoClock;
    private long statusAtNanos;
    private boolean hasStatus;
    private int memberCount = 1;

    /** The bytes that log-order shipping has yet to offer. */
    private long backlogBytes;

    // The free space that the peer last reported, less what was sent since.
    private FreeSpace diskSpace = new FreeSpace(0, 0);
    private FreeSpace indexSpace = new FreeSpace(0, 0);

    private volatile String waitReason = "";

    /** @param statusTtl how long the peer's reported status stays valid */
    PeerSpaceBudgets(Duration statusTtl, LongSupplier nanoClock) {
        this.statusTtlNanos = statusTtl.toNanos();
        this.nanoClock = nanoClock;
        this.budgets = new ClientBudgets(
                StorageLimits.DEFAULT,
                resource -> resource == Kind.STORED_BYTES ? diskSpace : indexSpace,
                nanoClock,
                Instant.EPOCH);
    }

    /** Whether the peer must be asked before {@link #tryReserve}. */
    boolean isStale() {
        return !hasStatus || nanoClock.getAsLong() - statusAtNanos >= statusTtlNanos;
    }

    /** Records the peer's status, which must have been queried with no frames in flight. */
    void update(StoreStatus peer) {
        update(peer, 0, 0);
    }

    /** Records the peer's status, less what was in flight when it was queried. Some of that may count twice, until the next one. */
    void update(StoreStatus peer, long framesInFlight, long bytesInFlight) {
        hasStatus = true;
        statusAtNanos = nanoClock.getAsLong();
        memberCount = peer.members();
        diskSpace = new FreeSpace(
                Math.max(0, peer.roomBytes() / memberCount - bytesInFlight), peer.diskBytes() / memberCount);
        indexSpace = FreeSpace.ofIndex(
                peer.frames() / memberCount + framesInFlight,
                Math.max(0, peer.freeFrames() / memberCount - framesInFlight));
    }

    /** Whether the backlog reaches into the last tenth of the peer's disk, or its index is that full. */
    boolean isScarce() {
        return diskSpace.inLastTenth(backlogBytes / memberCount + 1) > 0 || indexSpace.inLastTenth(1) > 0;
    }

    /** Reserves space for a frame of a client or of {@link #LOG_ORDER}. Returns false if the frame must wait. */
    boolean tryReserve(UUID sender, int bytes) {
        ClientBudget budget = budgets.of(sender.toString());
        boolean isLog = sender.equals(LOG_ORDER);
        boolean fitsDisk = budget.allows(Kind.STORED_BYTES, bytes)
                && (!isLog || diskSpace.inLastTenth(bytes) == 0 || coversBacklog());
        boolean fits = fitsDisk && budget.tryReserve(1, bytes);
        if (fits) {
            diskSpace = new FreeSpace(diskSpace.free() - bytes, diskSpace.total());
            indexSpace = new FreeSpace(indexSpace.free() - 1, indexSpace.total());
        }
        if (isLog) {
            backlogBytes = Math.max(0, backlogBytes - (fits ? bytes : 0));
            waitReason = fits ? "" : fitsDisk ? INDEX_FULL_MESSAGE : DISK_FULL_MESSAGE;
        }
        return fits;
    }

    /**
     * Records the size of the backlog.
     *
     * @return whether log-order shipping would run out of space before it has sent the backlog
     */
    boolean lacksSpaceFor(long bytes) {
        backlogBytes = bytes;
        return !waitReason.isEmpty() || !coversBacklog();
    }

    private boolean coversBacklog() {
        return budgets.of(LOG_ORDER.toString()).allows(Kind.STORED_BYTES, backlogBytes / memberCount);
    }

    /** Notes that the peer has all of the log. */
    void markCaughtUp() {
        backlogBytes = 0;
        waitReason = "";
    }

    /** Returns why log-order shipping is waiting, for display; empty if it is not. */
    String waitReason() {
        return waitReason;
    }
}
