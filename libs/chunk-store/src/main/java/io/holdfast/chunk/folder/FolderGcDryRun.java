package io.holdfast.chunk.folder;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.ReachableFrames;
import io.holdfast.chunk.gc.FrameGcStates;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.PartPieceRetention;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Works out what garbage collection would do to a folder. It changes nothing. */
record FolderGcDryRun(FolderGcExecutor gc, ChunkIndex index, PackBackend backend, Path folder) {
    private static final GcPlan.Fate LOCKED = new GcPlan.Fate(true, "locked by the policy that it was made under");

    /** Bounds the node cache of {@link #plan}. Further nodes are read again on each use. */
    private static final int MAX_CACHED_CHILDREN = 4 << 20;

    /** The fixed memory cost of a cached node, in units of one child. */
    private static final int NODE_OVERHEAD = 20;

    /** Plans from a snapshot of the GC state, taken when {@code end} frames were durable. */
    GcPlan plan(
            FrameGcStates fossilsNow,
            GcState stateNow,
            int end,
            GcEvent.Order order,
            GcEvent.SyncState standing,
            GcPlan.Fates fates)
            throws IOException {
        BitSet removed = fossilsNow.deletedFrames();
        FolderSpaceUsage files = FolderSpaceUsage.scan(folder);
        List<GcPlan.Root> roots = new ArrayList<>();
        PartPieceRetention parts = new PartPieceRetention(order.leaderMicros());
        BitSet damaged = index.damagedFrames().get(0, end);
        BitSet pieces = index.pieces().get(0, end);
        pieces.andNot(damaged);
        for (int n = pieces.nextSetBit(0); n >= 0; n = pieces.nextSetBit(n + 1)) {
            ChunkIndex.Located at = index.get(n);
            PieceHeader piece = gc.readPieceHeader(n);
            if (piece.part() && !fates.isOrphanedPart(piece)) {
                parts.add(n, piece);
                continue;
            }
            GcPlan.Fate fate = piece.part() ? GcPlan.Fate.ORPHANED : fates.of(piece.job(), at.id());
            boolean backup = !fate.equals(GcPlan.Fate.ORPHANED);
            if (backup) {
                parts.add(n, piece);
            }
            if (gc.isLocked(piece, at.pack(), order.storeMicros())) {
                fate = LOCKED;
            }
            roots.add(new GcPlan.Root(piece.record().piece(), n, fate.stays(), fate.reason(), backup));
        }
        for (var part : parts.parts()) {
            boolean over = parts.isObsolete(part);
            String reason =
                    over ? "an interrupted backup's, and another has followed" : "what an interrupted backup had sent";
            roots.add(new GcPlan.Root(part.piece(), part.frame(), !over, reason, false));
        }
        Map<Integer, int[]> known = new HashMap<>();
        int[] cacheBudget = {MAX_CACHED_CHILDREN};
        ReachableFrames.Graph graph = n -> {
            fates.checkCancelled();
            int[] children = known.get(n);
            if (children == null) {
                children = damaged.get(n) ? new int[0] : gc.children(n);
                if (children.length > 0 && children.length <= cacheBudget[0]) {
                    cacheBudget[0] -= children.length + NODE_OVERHEAD;
                    known.put(n, children);
                }
            }
            return children;
        };
        BitSet keptDamage = (BitSet) damaged.clone();
        fossilsNow.fossils().values().forEach(keptDamage::andNot);
        SweepRequestEstimator costs = new SweepRequestEstimator(index, backend);
        GcPlan plan = GcPlan.of(
                roots,
                end,
                n -> removed.get(n) ? 0 : files.recordBytes(index.get(n)),
                graph,
                keptDamage,
                fossilsNow,
                stateNow,
                order,
                standing,
                fates,
                costs::addSweptFrame);
        return costs.addCostTo(plan.withOverhead(files.overheadGroups(index, end, removed, backend)));
    }
}
