package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.MarkQueue;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes which packs a store's locked pieces need, and until when. Lock expiry is rounded up by at most an eighth of its duration
 * or a week, so consecutive backups share one expiry and their common data is walked and locked once. A walk tracks frames by
 * number, at any nesting depth.
 *
 * <p>Each node that is only in the bucket costs a request, and a compromised client controls their number. So one step of a walk
 * reads at most {@link #MAX_REMOTE_READS} of them and {@link #MAX_LOCAL_READS} others. Not thread-safe.
 */
final class ObjectLockPlanner {
    private static final Duration MAX_ROUNDING = Duration.ofDays(7);
    private static final int MAX_CACHED_EXPIRIES = 4;
    private static final int MAX_REMOTE_READS = 32;

    /** A few seconds of work for small nodes on disk. */
    private static final int MAX_LOCAL_READS = 1 << 17;

    /** Receives each pack that must be locked, with the expiry in epoch seconds. */
    interface LockListener {
        void lockUntil(int pack, long seconds) throws IOException;
    }

    private final ChunkIndex index;
    private final FolderGcExecutor.Reader reader;
    private final PackBackend backend;

    /** The manifest nodes whose subtrees need no further object lock, by lock expiry. Only the last few expiries are kept. */
    private final Map<Long, FrameSet> coveredByExpiry = new LinkedHashMap<>();

    ObjectLockPlanner(ChunkIndex index, FolderGcExecutor.Reader reader, PackBackend backend) {
        this.index = index;
        this.reader = reader;
        this.backend = backend;
    }

    /** Returns the rounded-up expiry of an object lock, in epoch seconds. */
    static long lockExpiry(long beganMicros, Duration lock) {
        long step = Math.clamp(lock.toSeconds() / 8, 1, MAX_ROUNDING.toSeconds());
        return Math.ceilDiv(Math.ceilDiv(beganMicros, 1_000_000) + lock.toSeconds(), step) * step;
    }

    /**
     * Reports the locks that the pieces in a sealed pack need. As in garbage collection, a lock runs from the pack's last
     * write.
     *
     * @return false if unfinished; use {@link #newWalks} to complete it
     */
    boolean plan(int pack, LockListener listener) throws IOException {
        boolean all = true;
        for (Walk walk : newWalks(pack)) {
            all &= walk.advance(listener);
        }
        return all;
    }

    /** Creates a walk for each locked piece in a sealed pack. */
    List<Walk> newWalks(int pack) throws IOException {
        List<Walk> walks = new ArrayList<>();
        List<PackIndexFile.Entry> entries = PackIndexFile.parse(backend.index(pack), backend.indexName(pack))
                .map(PackIndexFile.Content::entries)
                .orElse(List.of());
        for (PackIndexFile.Entry entry : entries) {
            if (entry.kind() != FrameKind.PIECE) {
                continue;
            }
            PieceHeader piece;
            try {
                piece = PieceHeader.parse(reader.read(entry.id()));
            } catch (StoreException.Missing | StoreException.Corrupt e) {
                continue; // swept, or repaired into a later pack and handled there
            }
            Duration lock = FolderGcExecutor.lockDuration(piece);
            if (!piece.part() && !lock.isZero()) {
                walks.add(new Walk(pack, piece.root(), lockExpiry(backend.writtenMicros(pack), lock)));
            }
        }
        return walks;
    }

    /** A resumable walk through one piece's manifest. */
    final class Walk {
        private final int pack;
        private final ChunkId root;
        private final long expirySeconds;
        private final FrameSet seen = new FrameSet();
        private final MarkQueue queue = new MarkQueue();
        private final BitSet packs = new BitSet();
        private final BitSet reportedPacks = new BitSet();

        private Walk(int pack, ChunkId root, long expirySeconds) {
            this.pack = pack;
            this.root = root;
            this.expirySeconds = expirySeconds;
            packs.set(pack);
        }

        boolean isLockedAt(Instant time) {
            return expirySeconds > time.getEpochSecond();
        }

        /**
         * Runs one bounded step and reports the new packs. Can resume after a failure.
         *
         * @return whether the walk is complete
         */
        boolean advance(LockListener listener) throws IOException {
            FrameSet known = coveredByExpiry.getOrDefault(expirySeconds, new FrameSet());
            visit(root, known);
            for (int steps = 0; steps < MAX_LOCAL_READS && !queue.isEmpty(); ) {
                int number = queue.next();
                try {
                    ChunkIndex.Located at = index.get(number);
                    steps += backend.isRemote(at) ? MAX_LOCAL_READS / MAX_REMOTE_READS : 1 + at.frameBytes() / 512;
                    byte[] node = reader.read(at.id());
                    Frame.parse(node, 0, node.length).children().forEach(id -> visit(id, known));
                } catch (StoreException.Missing | StoreException.Corrupt e) {
                    // The children of a damaged node are unknown, so lock all earlier packs.
                    backend.packs().headSet(pack).forEach(packs::set);
                } catch (IOException | RuntimeException e) {
                    queue.add(number);
                    throw e;
                }
            }
            packs.andNot(reportedPacks);
            for (int one = packs.nextSetBit(0); one >= 0; one = packs.nextSetBit(one + 1)) {
                listener.lockUntil(one, expirySeconds);
                reportedPacks.set(one);
            }
            if (!queue.isEmpty()) {
                return false;
            }
            known.addAll(seen);
            seen.clear();
            coveredByExpiry.remove(expirySeconds);
            coveredByExpiry.put(expirySeconds, known);
            if (coveredByExpiry.size() > MAX_CACHED_EXPIRIES) {
                coveredByExpiry.remove(coveredByExpiry.keySet().iterator().next());
            }
            return true;
        }

        private void visit(ChunkId id, FrameSet known) {
            ChunkIndex.Located at = index.locate(id);
            if (at != null && !known.contains(at.number()) && !seen.contains(at.number())) {
                packs.set(at.pack());
                if (at.kind() == FrameKind.NODE && seen.add(at.number())) {
                    queue.add(at.number());
                }
            }
        }
    }
}
