package io.holdfast.replication.ship;

import com.google.common.math.LongMath;
import io.holdfast.agent.storage.Share;
import io.holdfast.agent.storage.Shares;
import io.holdfast.agent.storage.StoreStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Shares out the last room on the peer's disk, as a storage does among its agents. That disk may be the smaller one, and one
 * client could fill it long before its own storage refuses it. The log's order knows no clients, so it has one {@link Share}, and
 * stops early: a backlog leaves as much as it is long, up to the room that all clients need until a flood can be deleted, however long it
 * waits. In the rest, complete backups go on ({@link Overtaker}), each client with a share of its own. What a client
 * has lately sent to the peer itself counts for that share, so a failover gives it no second one.
 *
 * <p>The last tenth of the peer's index is shared out in the same way: a pool here can take more frames than one store there.
 *
 * <p>A pool at the active site gets only what its fullest member can spare. A client there may send one member's chunks to
 * another; they come here, and would go back to their owner at nobody's cost, into the room that is kept for the other clients.
 *
 * <p>No agent is refused for the peer's free room: it would learn what others store, and could have them refused.
 *
 * <p>Only the shipper's thread comes here, but for {@link #complaint}, {@link #keepsFor} and {@link #sparesWhile}.
 */
final class PeerRoom {
    /** Stands for the log's order, where a client is asked for. */
    static final UUID LOG = new UUID(0, 0);

    private final Map<UUID, Share> shares = new HashMap<>();
    private final long freshNanos;
    private final LongSupplier nanos;
    private long heardAt;
    private boolean heard;

    /** As the peer has told it, less what was sent since. */
    private long roomBytes;

    private long spareBytes;
    private long spareFrames;
    private long freeFrames;
    private long allFrames;
    private long diskBytes;
    private long usualThere;
    private Map<String, Long> sentThere = Map.of();

    /** How much of that each share has counted. */
    private final Map<UUID, Long> counted = new HashMap<>();

    /** Bytes that the log's order has sent since the peer had all of it, and that it has still to offer. */
    private long logSent;

    private long logRest;
    private volatile Shares clients = new Shares(System::nanoTime, Instant.EPOCH);
    private volatile boolean logWaits;
    private volatile boolean logWaitsForIndex;
    private volatile BooleanSupplier isPeerActive = () -> false;

    /** @param fresh how long it counts what the peer has told */
    PeerRoom(Duration fresh, LongSupplier nanos) {
        this.freshNanos = fresh.toNanos();
        this.nanos = nanos;
    }

    /** Says when the peer's site takes backups. */
    void sparesWhile(BooleanSupplier peerIsActive) {
        isPeerActive = peerIsActive;
    }

    /** Says what clients send to this store; the peer tells what they send there. */
    void keepsFor(Shares own) {
        clients = own;
    }

    /** Whether the peer must be asked before {@link #take}. */
    boolean isStale() {
        return !heard || nanos.getAsLong() - heardAt >= freshNanos;
    }

    /** Notes what the peer says while nothing is on its way there. */
    void heard(StoreStatus peer) {
        heard = true;
        heardAt = nanos.getAsLong();
        roomBytes = peer.roomBytes();
        spareBytes = peer.spareBytes();
        spareFrames = peer.spareFrames();
        freeFrames = peer.freeFrames();
        allFrames = LongMath.saturatedAdd(peer.frames(), freeFrames);
        diskBytes = peer.diskBytes();
        usualThere = peer.usualDayBytes();
        sentThere = peer.sentLately();
        clients.peerHasBucket(peer.bucketDiskBytes());
    }

    /** Counts a frame that is about to be sent for a client or the {@link #LOG}; false when it must wait. */
    boolean take(UUID sender, int bytes) {
        long now = nanos.getAsLong();
        Share share = shares.computeIfAbsent(sender, _ -> new Share(now));
        share.at(now);
        boolean isLog = sender.equals(LOG);
        if (!isLog) {
            String client = sender.toString();
            share.beside(Math.max(usualThere, clients.usualDayWithout(client)));
            Long there = sentThere.get(client);
            if (there != null) {
                share.sent(0, Math.max(0, there - counted.getOrDefault(sender, 0L)));
                counted.put(sender, there);
            }
        }
        long leaves = Math.max(share.leavesBytes(diskBytes), isLog ? logLeaves() : 0);
        // An older program does not tell its disk.
        boolean fits = diskBytes == 0 || roomBytes - bytes >= leaves;
        fits &= spareBytes >= bytes && spareFrames > 0 || !isPeerActive.getAsBoolean();
        long leavesFrames = Math.min(share.leavesFrames(allFrames), allFrames / 10);
        boolean fitsIndex = leavesFrames == 0 || freeFrames > leavesFrames;
        fits &= fitsIndex;
        if (fits) {
            share.sent(1, bytes);
            roomBytes -= bytes;
            spareBytes -= bytes;
            spareFrames--;
            freeFrames--;
        }
        if (isLog) {
            logWaits = !fits;
            logWaitsForIndex = !fitsIndex;
            logSent += fits ? bytes : 0;
            logRest = Math.max(0, logRest - (fits ? bytes : 0));
        }
        return fits;
    }

    private long logLeaves() {
        long kept = Share.keptFor(Math.max(usualThere, clients.usualDay()), diskBytes);
        return Math.min(logSent + logRest, Math.max(diskBytes / 10, kept));
    }

    /** Notes how long the rest of the log is. @return whether the log's order would have to wait before it has sent that */
    boolean isShortOf(long bytes) {
        logRest = bytes;
        Share log = shares.get(LOG);
        long leaves = Math.max(logLeaves(), log == null ? 0 : log.leavesBytes(diskBytes));
        return logWaits || diskBytes > 0 && roomBytes - bytes < leaves;
    }

    /** Notes that the peer has all of the log. */
    void level() {
        logWaits = false;
        logSent = 0;
        logRest = 0;
    }

    /** Why the log's order waits, for people; empty while it does not. */
    String complaint() {
        if (logWaits && logWaitsForIndex) {
            return "No space left in the other storage's index but for complete backups of clients that have sent little. Give its server more memory (-Xmx)";
        }
        if (logWaits && isPeerActive.getAsBoolean()) {
            return "No space left at the active site but what is kept for its clients. Make room there";
        }
        return logWaits
                ? "No space left on the other storage's disk but for complete backups of clients that have sent little. Make room there"
                : "";
    }
}
