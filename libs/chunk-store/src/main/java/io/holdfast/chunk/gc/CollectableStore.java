package io.holdfast.chunk.gc;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** A chunk store that runs garbage collection on request; see GC.md. Thread-safe; one order at a time. */
public interface CollectableStore extends ChunkStore {
    /**
     * Runs a mark if the state machine allows it. Reads every reachable node, concurrently with other operations. Every PIECE
     * frame is a root unless it is expired or orphaned.
     *
     * @param expired the PIECE frames that the leader's lineage has permanently expired
     * @param ended identifies orphaned pieces
     * @return the effects, of which the last is the outcome
     * @throws StoreException.Corrupt if a node cannot be read; nothing was marked
     * @throws IllegalStateException while another mark or sweep is in progress
     */
    List<GcEffect> runMarkPhase(GcEvent.Order order, Set<ChunkId> expired, EndedJobPieces ended) throws IOException;

    /**
     * Sweeps, when the collector allows it: removes the fossils that are ready, and frees their space where much of a pack
     * is garbage. After a failure what was removed stays removed, and the next sweep goes on.
     *
     * @throws IllegalStateException while another mark or sweep is in progress
     */
    List<GcEffect> sweep(GcEvent.Order order, GcEvent.SyncState standing) throws IOException;

    /** Counts the damaged frames that are not repaired yet, in time proportional to the damage. */
    long damagedFrames();

    /** Counts the frames found damaged, including repaired ones, so that new damage always increases it. */
    long totalDamagedFrames();

    /**
     * Checks that the pack files still exist, which reads through open handles cannot show. Frames of a deleted or truncated
     * pack become damaged, and a replaced pack is reopened. If an unsealed pack is affected, the store has a {@link #failure}.
     * Costs one stat call per pack.
     */
    void checkPacks() throws IOException;

    /** Takes time proportional to the frames that await deletion. */
    GcStatus gcStatus();

    /** Returns the progress of the running mark or sweep, without blocking. */
    GcProgress gcProgress();

    /**
     * The progress of a mark or sweep. A mark counts the frames it has reached, and ends early where there is garbage; a
     * sweep counts the packs it has rewritten.
     *
     * @param total 0 while it is not known
     */
    record GcProgress(long done, long total) {}

    /**
     * Explains why each byte of the store's files is kept or deleted. Reads every node; changes nothing. What is written, deleted
     * or replaced meanwhile may be counted as it was before or after.
     *
     * @param order the GC order that a sweep would be given now
     * @param fates tells whether each piece is kept, and why
     */
    GcPlan explain(GcEvent.Order order, GcEvent.SyncState standing, GcPlan.Fates fates) throws IOException;

    /**
     * A snapshot of the garbage collector.
     *
     * @param fossils by run
     * @param deletedFrames since the store was opened
     * @param deletedBytes since the store was opened
     * @param damagedFrames see {@link CollectableStore#damagedFrames}
     */
    record GcStatus(
            GcState state, SortedMap<Long, Count> fossils, long deletedFrames, long deletedBytes, long damagedFrames) {
        public GcStatus {
            fossils = Collections.unmodifiableSortedMap(new TreeMap<>(fossils));
        }
    }

    record Count(long frames, long bytes) {}
}
