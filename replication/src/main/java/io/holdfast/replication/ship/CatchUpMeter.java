package io.holdfast.replication.ship;

import io.holdfast.chunk.LogPosition;

/**
 * Measures a catch-up: the backlog when the peer was reached, and how much of it was sent. Frames beyond the cursor that the
 * peer turns out to have are subtracted from the backlog. Thread-safe.
 */
final class CatchUpMeter {
    private LogPosition end = LogPosition.START;
    private LogPosition countedUpTo = LogPosition.START;
    private ShipStatus.CatchUp current = ShipStatus.CatchUp.NONE;

    /** Starts measuring when a peer is reached, unless a catch-up is already in progress. */
    synchronized void begin(LogPosition from, LogPosition upTo, long frames, long bytes) {
        if (!current.done() || frames == 0) {
            return;
        }
        end = upTo;
        countedUpTo = from;
        current = new ShipStatus.CatchUp(false, frames, bytes, 0, 0);
    }

    /** Called when the peer's store was replaced. */
    synchronized void reset() {
        current = ShipStatus.CatchUp.NONE;
    }

    /** Subtracts a frame that the peer already has, unless it was counted before a reconnect. */
    synchronized void recordAlreadyPresent(LogPosition after, long bytes) {
        if (isInCatchUp(after) && after.compareTo(countedUpTo) > 0) {
            countedUpTo = after;
            current = current.plus(new ShipStatus.CatchUp(false, -1, -bytes, 0, 0));
        }
    }

    synchronized void recordSent(LogPosition after, long bytes) {
        if (isInCatchUp(after)) {
            countedUpTo = after.compareTo(countedUpTo) > 0 ? after : countedUpTo;
            current = current.plus(new ShipStatus.CatchUp(false, 0, 0, 1, bytes));
        }
    }

    /** Counts a frame that was sent ahead of log order, at most once. */
    synchronized void recordSentAhead(LogPosition after, long bytes) {
        if (after.compareTo(countedUpTo) > 0) {
            recordSent(after, bytes);
        }
    }

    private boolean isInCatchUp(LogPosition after) {
        return !current.done() && after.compareTo(end) <= 0;
    }

    /** Records that all frames up to {@code position} are durable at the peer, or cannot be shipped. */
    synchronized void recordPosition(LogPosition position) {
        if (!current.done() && position.compareTo(end) >= 0) {
            current = new ShipStatus.CatchUp(
                    true, current.framesMissing(), current.bytesMissing(), current.framesMoved(), current.bytesMoved());
        }
    }

    synchronized ShipStatus.CatchUp current() {
        return current;
    }
}
