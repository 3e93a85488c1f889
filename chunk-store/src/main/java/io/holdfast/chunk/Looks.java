package io.holdfast.chunk;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * How one question, or one walk of a manifest, looks for its frames, and what it lacks. A client can name a guess at another one's file,
 * as often as it likes, and a look that finds something is a little longer than one that does not. So what is lacking is
 * looked for once, and {@link #close} waits until each such look has taken a step of {@link Pace#ID_NANOS} and more, or a multiple.
 *
 * <p>Each look is rounded up by itself: a client could stretch the whole walk to the brink of any step. A walk that lacks
 * nothing does not wait. Not thread-safe.
 */
final class Looks implements AutoCloseable {
    private final ClientView.Frames frames;
    private final IntPredicate visible;
    private final Pace pace;
    private final Set<ChunkId> missing = new LinkedHashSet<>();
    private long owed;

    /** Far longer than a look takes: of those that end near a step, the longer ones would pass it more often. */
    private final long step;

    /** @param visible whether a frame of this number counts as held */
    Looks(ClientView.Frames frames, IntPredicate visible, Pace pace) {
        this.frames = frames;
        this.visible = visible;
        this.pace = pace;
        this.step = Pace.ID_NANOS + Pace.TABLE_NANOS * (frames.tables() - 1);
    }

    /** The number of a frame that must be here, not pinned; else -1, and it is missing. */
    int needed(ChunkId id) {
        if (!missing.isEmpty() && missing.contains(id)) {
            return -1;
        }
        long since = pace.clock().getAsLong();
        int number = find(id);
        if (number < 0) {
            missing.add(id);
            roundUp(since);
        }
        return number;
    }

    /**
     * Whether a frame is here; if so it is pinned. For a question, which waits for what is here, too: a client may have sent its guess, and a
     * frame that somebody had is found in another part of the index.
     */
    boolean pinned(ChunkId id) {
        long since = pace.clock().getAsLong();
        boolean found = find(id) >= 0;
        roundUp(since);
        if (!found) {
            return false;
        }
        // To pin is a second look, and a step has room for one.
        since = pace.clock().getAsLong();
        boolean held = visible.test(frames.number(id));
        roundUp(since);
        return held;
    }

    /**
     * The number of a frame that is another member's to have, if it is a NODE that is here; else -1. Most of an honest manifest
     * is such chunks, and there is no time to wait for each; so they are not looked for, as far as the store can tell them from nodes.
     */
    int ifNode(ChunkId id) {
        if (!frames.mayBeNode(id)) {
            return -1;
        }
        long since = pace.clock().getAsLong();
        int number = find(id);
        if (number >= 0 && frames.kind(number) == FrameKind.NODE) {
            return number;
        }
        roundUp(since);
        return -1;
    }

    private void roundUp(long since) {
        owed += step - (pace.clock().getAsLong() - since) % step;
    }

    private int find(ChunkId id) {
        int number = frames.find(id);
        return number >= 0 && visible.test(number) ? number : -1;
    }

    /** Notes a frame that was found, and is of no use after all. */
    void lost(ChunkId id) {
        missing.add(id);
    }

    /** Whether an answer has no room for more that is missing. */
    boolean isFull() {
        return missing.size() >= ClosureProof.MAX_MISSING;
    }

    /** What is missing, as much as an answer has room for. */
    List<ChunkId> missing() {
        return missing.stream().limit(ClosureProof.MAX_MISSING).toList();
    }

    /** Waits; also after a walk that has failed, which a client can bring about. */
    @Override
    public void close() {
        frames.blur();
        if (owed > 0) {
            pace.waitUntil().accept(pace.clock().getAsLong() + owed);
        }
    }
}
