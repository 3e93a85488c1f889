package io.holdfast.node.rehearsal;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.MarkQueue;
import io.holdfast.chunk.ReadOnlyStoreView;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;

/**
 * Verifies a backup without its key: every frame reachable from its PIECE frame through the plaintext headers must exist and
 * match its hash. Each frame is pinned before it is read.
 */
final class FrameIntegrityCheck {
    private static final int MAX_PROBLEMS = 20;
    private static final UUID NO_SESSION = new UUID(0, 0);

    private final RehearsalSandbox sandbox;
    private final ReadOnlyStoreView view;
    private final ClientVisibleFrames.Frames store;
    private final List<String> problems = new ArrayList<>();
    private long frames;
    private long bytes;

    private FrameIntegrityCheck(RehearsalSandbox sandbox) {
        this.sandbox = sandbox;
        this.view = sandbox.view();
        this.store = view.frames(NO_SESSION);
    }

    /**
     * The outcome of a check.
     *
     * @param frames the number of intact frames
     * @param whole false if time ran out before all frames were read
     * @param problems the missing or damaged frames, at most 20
     */
    record Result(long frames, long bytes, boolean whole, List<String> problems) {
        Result {
            problems = List.copyOf(problems);
        }
    }

    /** Checks a piece. @throws InterruptedException when the rehearsal is stopped */
    static Result run(RehearsalSandbox sandbox, ChunkId pieceHeader, long deadlineNanos)
            throws IOException, InterruptedException {
        FrameIntegrityCheck check = new FrameIntegrityCheck(sandbox);
        boolean whole = check.walk(pieceHeader, deadlineNanos);
        return new Result(check.frames, check.bytes, whole, check.problems);
    }

    /** Visits all frames, using two bits of memory per frame in the store. Returns false if the deadline passes. */
    private boolean walk(ChunkId pieceHeader, long deadlineNanos) throws IOException, InterruptedException {
        BitSet seen = new BitSet();
        MarkQueue waiting = new MarkQueue();
        enqueue(pieceHeader, seen, waiting);
        while (!waiting.isEmpty() && problems.size() < MAX_PROBLEMS) {
            sandbox.requireNotStopped();
            if (System.nanoTime() - deadlineNanos > 0) {
                return false;
            }
            List<ChunkId> elsewhere = new ArrayList<>();
            for (ChunkId child : read(store.id(waiting.next()))) {
                if (view.poolMembership().isPooled() && store.find(child) < 0) {
                    elsewhere.add(child);
                } else {
                    enqueue(child, seen, waiting);
                }
            }
            // Chunks on other pool members are read once per reference, without deduplication.
            for (int i = 0; i < elsewhere.size() && problems.size() < MAX_PROBLEMS; i++) {
                sandbox.requireNotStopped();
                if (System.nanoTime() - deadlineNanos > 0) {
                    return false;
                }
                if (!read(elsewhere.get(i)).isEmpty()) {
                    problems.add("Node " + elsewhere.get(i) + " is missing at this member of the pool");
                }
            }
        }
        return true;
    }

    /** Verifies a frame and returns its children, or none if it is missing or corrupt. */
    private List<ChunkId> read(ChunkId id) throws IOException {
        try {
            byte[] frame = view.read(id);
            Frame.Header header = Frame.parse(frame, 0, frame.length);
            frames++;
            bytes += frame.length;
            return header.children();
        } catch (StoreException.Missing | StoreException.Corrupt e) {
            problems.add(String.valueOf(e.getMessage()));
            return List.of();
        }
    }

    private void enqueue(ChunkId id, BitSet seen, MarkQueue waiting) {
        int number = store.number(id);
        if (number < 0) {
            if (problems.size() < MAX_PROBLEMS) {
                problems.add("Frame " + id + " is missing");
            }
        } else if (!seen.get(number)) {
            seen.set(number);
            waiting.add(number);
        }
    }
}
