package io.holdfast.replication.ship;

import io.holdfast.chunk.LogPosition;

/**
 * Measures a catch-up: the backlog when the peer was reached, and how much of it was sent. Frames beyond the cursor that the
 * peer turns out to have are subtracted from the backlog. Thread-safe.
 */
final class CatchUpMeter {
    private LogPosition end = LogPosition.START;
    private LogPosition walked = LogPosition.START;
    private ShipStatus.CatchUp now = ShipStatus.CatchUp.NONE;

    /** Starts measuring when a peer is reached, unless a catch-up is already in progress. */
    synchronized void begin(LogPosition from, LogPosition upTo, long frames, long bytes) {
        if (!now.done() || frames == 0) {
            return;
        }
        end = upTo;
        walked = from;
        now = new ShipStatus.CatchUp(false, frames, bytes, 0, 0);
    }

    /** Called when the peer's store was replaced. */
    synchronized void forget() {
        now = ShipStatus.CatchUp.NONE;
    }

    /** Subtracts a frame that the peer already has, unless it was counted before a reconnect. */
    synchronized void had(LogPosition after, long bytes) {
        if (counts(after) && after.compareTo(walked) > 0) {
            walked = after;
            now =
                    new ShipStatus.CatchUp(
                            false,
                            now.framesMissing() - 1,
                            now.bytesMissing() - bytes,
                            now.framesMoved(),
                            now.bytesMoved());
        }
    }

    synchronized void moved(LogPosition after, long bytes) {
        if (counts(after)) {
            walked = after.compareTo(walked) > 0 ? after : walked;
            now =
                    new ShipStatus.CatchUp(
                            false,
                            now.framesMissing(),
                            now.bytesMissing(),
                            now.framesMoved() + 1,
                            now.bytesMoved() + bytes);
        }
    }

    /** Counts a frame that was sent ahead of log order, at most once. */
    synchronized void movedAhead(LogPosition after, long bytes) {
        if (after.compareTo(walked) > 0) {
            moved(after, bytes);
        }
    }

    private boolean counts(LogPosition after) {
        return !now.done() && after.compareTo(end) <= 0;
    }

    /** Records that all frames up to {@code position} are durable at the peer, or cannot be shipped. */
    synchronized void reached(LogPosition position) {
        if (!now.done() && position.compareTo(end) >= 0) {
            now =
                    new ShipStatus.CatchUp(
                            true,
                            now.framesMissing(),
                            now.bytesMissing(),
                            now.framesMoved(),
                            now.bytesMoved());
        }
    }

    synchronized ShipStatus.CatchUp now() {
        return now;
    }
}
