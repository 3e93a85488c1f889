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
     * Marks, when the collector allows it. Every PIECE frame but {@code expired} is a
     * root. Reads every reachable node; runs beside everything else.
     *
     * @param expired ids of PIECE frames that the leader's lineage has expired for good
     * @param ended jobs whose other whole pieces are no roots either
     * @return what was decided, the last effect telling it
     * @throws StoreException.Corrupt when a node cannot be read; nothing was marked
     * @throws IllegalStateException while another mark or sweep is in progress
     */
    List<GcEffect> mark(GcEvent.Order order, Set<ChunkId> expired, EndedJobPieces ended)
            throws IOException;

    /**
     * Sweeps, when the collector allows it: removes the fossils that are ready, and gives their bytes
     * back where much of a pack is garbage. After a failure what was removed stays removed, and the
     * next sweep goes on.
     *
     * @throws IllegalStateException while another mark or sweep is in progress
     */
    List<GcEffect> sweep(GcEvent.Order order, GcEvent.Standing standing) throws IOException;

    /** Frames known to be damaged, and not sent again since. Costs no more than there are damaged ones. */
    long damagedFrames();

    /** Frames that were found damaged, also those that were put back since: it grows with each new one. */
    long damageFound();

    /**
     * Looks whether the packs are still there, which reading through files that are open does not show.
     * Frames of a pack that was removed or cut count as damaged from then on; one that was replaced is
     * read anew. Where that befell a pack that is being written, the store has a {@link #failure}. Asks
     * the file system once for each pack, and reads none.
     */
    void checkPacks() throws IOException;

    /** What the collector knows now. Goes through all that waits for deletion. */
    GcStatus collected();

    /** How far the mark or sweep is that runs. Waits for nothing. */
    GcProgress collecting();

    /**
     * How far a mark or sweep is. A mark counts the frames it has reached, and ends early where there is garbage; a sweep counts the
     * packs it has rewritten.
     *
     * @param total 0 while it is not known
     */
    record GcProgress(long done, long total) {}

    /**
     * Explains why each byte of the store's files is kept or deleted. Reads every node; changes nothing. What is written, deleted
     * or replaced meanwhile may be counted as it was before or after.
     *
     * @param order the order that a sweep would be given now
     * @param fates of a PIECE frame, whether it stays, and why in a few words
     */
    GcPlan explain(GcEvent.Order order, GcEvent.Standing standing, GcPlan.Fates fates)
            throws IOException;

    /**
     * What a collector knows.
     *
     * @param state what it decides by
     * @param fossils of each run that has some
     * @param deletedFrames since the store was opened
     * @param deletedBytes of them
     * @param damagedFrames as {@link CollectableStore#damagedFrames}
     */
    record GcStatus(
            GcState state,
            SortedMap<Long, Count> fossils,
            long deletedFrames,
            long deletedBytes,
            long damagedFrames) {
        /** Copies the map. */
        public GcStatus {
            fossils = Collections.unmodifiableSortedMap(new TreeMap<>(fossils));
        }
    }

    /** Frames and their bytes. */
    record Count(long frames, long bytes) {}
}
