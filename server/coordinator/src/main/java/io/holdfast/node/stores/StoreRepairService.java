package io.holdfast.node.stores;

import com.google.common.collect.Sets;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.pool.PoolRebalancer;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.ship.StoreScrubber;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs a {@link StoreScrubber} on this node's store, and repairs damage from the other site, also while a restore waits.
 */
public final class StoreRepairService implements AutoCloseable {
    private final StoreScrubber scrub;
    private final StoreVerifier verifier;
    private final FolderChunkStore store;
    private final PoolRebalancer rebalancer;

    /**
     * @param own where this store is served
     * @param folder where it is noted how far the scrub is
     */
    public StoreRepairService(
            FolderChunkStore store,
            Endpoint own,
            Site site,
            RaftClusterStateStore log,
            PoolMemberRunner member,
            Path folder,
            InstantSource clock) {
        this.store = store;
        this.rebalancer = member.leveller();
        FrameRepairer repairer =
                new FrameRepairer(
                        store, rebalancer.sources(), piece -> member.budget(member.payer(piece)));
        store.mendWith(repairer);
        this.scrub =
                new StoreScrubber(
                        store,
                        repairer,
                        // In a pool its rebalancer looks after them.
                        () ->
                                rebalancer.isPooled()
                                        ? Optional.of(Set.of())
                                        : proven(log.state(), own, site)
                                                .map(pieces ->
                                                        Sets.difference(
                                                                pieces, member.givenUp().keySet())),
                        member::unendable,
                        rebalancer::isPooled,
                        folder,
                        store.bucket()
                                .map(bucket ->
                                        StoreScrubber.Options.DEFAULT.onceIn(
                                                bucket.settings().scrub()))
                                .orElse(StoreScrubber.Options.DEFAULT),
                        clock);

        member.grid().scrubs(scrub);
        this.verifier =
                new StoreVerifier(
                        store,
                        repairer,
                        () ->
                                Sets.union(
                                        expected(log.state(), own, site, store.incarnation()),
                                        rebalancer.expected()));
    }

    /** The store's damage, and harmless notes, for the other nodes. */
    public ShipReport report() {
        return new ShipReport(
                ShipStatus.CatchUp.NONE,
                Stream.of(
                                store.failure().stream().map(StoreVerifier::failed),
                                sentences(scrub.report()).stream(),
                                rebalancer.sentences().stream())
                        .flatMap(some -> some)
                        .toList(),
                Stream.concat(rebalancer.notes().stream(), notes(scrub).stream()).toList());
    }

    public void start() {
        scrub.start();
    }

    /** Reads the store through when an operator asks for it. */
    public StoreVerifier verifier() {
        return verifier;
    }

    /** Nobody can end such a piece; as damage it would keep everybody's backups from being shown as protected. */
    static List<String> notes(StoreScrubber scrub) {
        return scrub.excusedNoRoom().stream()
                .map(why ->
                        why
                                + ". That client is revoked, and a lock or a hold keeps the backup. It may be shown DR_PROTECTED, and only the other site has all of it: free up space")
                .toList();
    }

    /** What is wrong with the store, in a sentence; empty when nothing is known to be. */
    static List<String> sentences(StoreScrubber.Report report) {
        if (!report.lost().isEmpty()) {
            Map.Entry<ChunkId, String> first = report.lost().entrySet().iterator().next();
            return List.of(
                    "damaged at both sites: %s%d chunks, for example %s (%s). The next backup"
                                    .formatted(
                                            report.lost().size() < StoreScrubber.MAX_TOLD
                                                    ? ""
                                                    : "at least ",
                                            report.lost().size(),
                                            first.getKey(),
                                            first.getValue())
                            + " of each client stores again what its sources still have");
        }
        if (report.noRoom().isPresent()) {
            return List.of(
                    report.noRoom().get()
                            + ". Free up space; or revoke the client, and expire such backups: holdfast expire --help");
        }
        return report.isHurt()
                ? List.of(
                        "%d chunks are damaged and %d backups are missing; they are being repaired from the other site"
                                .formatted(report.damaged(), report.gone()))
                : List.of();
    }

    /**
     * The PIECE frames that a store has, if the cluster state is right: of the pieces that both sites were seen to have and that no
     * site has let go since. Empty while there is no record.
     */
    public static Optional<Set<ChunkId>> proven(ClusterState state, Endpoint own, Site site) {
        if (!state.isSeeded()) {
            return Optional.empty();
        }
        return Optional.of(pieces(state, own, site, isProven(state, site)));
    }

    /** A store may have taken over without a revoked client's pieces: to fetch them could fill its disk. */
    private static Predicate<JobRecord> isProven(ClusterState state, Site site) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        return job ->
                job.isProtected()
                        && job.row().filter(row -> awaited.isLeftAtDr(row, site)).isEmpty();
    }

    /** As {@link #proven}, and the pieces that were made at this site: in a pool each member has a share of them. */
    static Set<ChunkId> stored(ClusterState state, Endpoint own, Site site) {
        if (!state.isSeeded()) {
            return Set.of();
        }
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        return pieces(
                state,
                own,
                site,
                isProven(state, site)
                        .or(job ->
                                job.isUnprotectedPiece()
                                        && job.epoch().site() == site
                                        && !awaited.isLeftElsewhere(
                                                job.row().orElseThrow(), site)));
    }

    /**
     * As {@link #proven}, and the pieces that were committed to this very store.
     *
     * @throws IllegalStateException while there is no record: an empty store would pass for whole
     */
    static Set<ChunkId> expected(ClusterState state, Endpoint own, Site site, UUID store) {
        if (!state.isSeeded()) {
            throw new IllegalStateException(
                    "cannot know what it should have: its node has not read the cluster state yet");
        }
        return pieces(
                state,
                own,
                site,
                isProven(state, site)
                        .or(job ->
                                job.stored()
                                        .filter(at -> at.incarnation().equals(store))
                                        .isPresent()));
    }

    private static Set<ChunkId> pieces(
            ClusterState state, Endpoint own, Site site, Predicate<JobRecord> stored) {
        StateQueries lookup = StateQueries.in(state);
        Set<UUID> lost = state.lostPieces();
        // A member that leaves gets no new piece, and the others answer for the old ones.
        Optional<Endpoint> name =
                PoolQueries.nameOf(state, own).filter(_ -> !PoolQueries.isLeaving(state, own));
        Set<ChunkId> pieces = new HashSet<>();
        for (JobRecord job : state.jobs()) {
            boolean here =
                    stored.test(job)
                            && !job.isExpired()
                            && !lost.contains(job.id())
                            && job.row()
                                    .map(row -> Identifier.parse(row.location()))
                                    .flatMap(at -> NodeRpcClients.storageAt(lookup, at, site))
                                    .filter(at -> name.equals(Optional.of(at)))
                                    .isPresent();
            if (here) {
                job.pieceHeader().ifPresent(pieces::add);
            }
        }
        state.expiries().stream().map(ExpiredPiece::header).forEach(pieces::remove);
        return pieces;
    }

    @Override
    public void close() {
        verifier.close();
        scrub.close();
    }
}
