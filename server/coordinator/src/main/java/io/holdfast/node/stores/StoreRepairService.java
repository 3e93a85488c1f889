package io.holdfast.node.stores;

import com.google.common.collect.Sets;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.StoreVerifier;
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
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs a {@link StoreScrubber} on this node's store, and repairs damage from the other site, also while a restore waits.
 */
public final class StoreRepairService implements AutoCloseable {
    private final StoreScrubber scrubber;
    private final StoreVerifier verifier;
    private final FolderChunkStore store;
    private final PoolRebalancer rebalancer;

    /**
     * @param endpoint this store's address
     * @param folder stores the scrub's progress
     */
    public StoreRepairService(
            FolderChunkStore store,
            Endpoint endpoint,
            Site site,
            RaftClusterStateStore stateStore,
            PoolMemberRunner member,
            Path folder,
            InstantSource clock) {
        this.store = store;
        this.rebalancer = member.rebalancer();
        FrameRepairer repairer =
                new FrameRepairer(store, rebalancer.repairSource(), piece -> member.budget(member.payer(piece)));
        store.setRepairer(repairer);
        this.scrubber = new StoreScrubber(
                store,
                repairer,
                // In a pool, the rebalancer checks for missing pieces.
                () -> rebalancer.isPooled()
                        ? Optional.of(Set.of())
                        : protectedPieces(stateStore.state(), endpoint, site)
                                .map(pieces -> Sets.difference(
                                        pieces, member.givenUpPieces().keySet())),
                member::unexpirablePieces,
                rebalancer::isPooled,
                folder,
                store.bucketUploader()
                        .map(bucket -> StoreScrubber.Options.DEFAULT.withFixedPeriod(
                                bucket.settings().scrub()))
                        .orElse(StoreScrubber.Options.DEFAULT),
                clock);

        member.grid().registerScrubber(scrubber);
        Supplier<Set<ChunkId>> recorded = () -> expectedPieces(stateStore.state(), endpoint, site, store.incarnation());
        this.verifier =
                new StoreVerifier(store, repairer, () -> Sets.union(recorded.get(), rebalancer.expectedPieces()));
    }

    /** Returns the store's damage and informational notes, which are sent to the other nodes. */
    public ShipReport report() {
        return new ShipReport(
                ShipStatus.CatchUp.NONE,
                Stream.of(
                                store.failure().stream().map(StoreVerifier::failureMessage),
                                describeDamage(scrubber.report()).stream(),
                                rebalancer.problems().stream())
                        .flatMap(some -> some)
                        .toList(),
                Stream.concat(rebalancer.notes().stream(), noSpaceNotes(scrubber).stream())
                        .toList());
    }

    public void start() {
        scrubber.start();
    }

    /** Returns the verifier that reads the whole store on an operator's request. */
    public StoreVerifier verifier() {
        return verifier;
    }

    /**
     * Describes revoked clients' locked or held backups that do not fit. They cannot be expired, so reporting them as damage
     * would keep all backups from being shown as protected.
     */
    static List<String> noSpaceNotes(StoreScrubber scrubber) {
        return scrubber.optionalNoSpace().stream()
                .map(
                        why -> why
                                + ". That client is revoked, and a lock or a hold keeps the backup. It may be shown DR_PROTECTED, and only the other site has all of it: free up space")
                .toList();
    }

    /** Returns a description of the store's damage; empty if none is known. */
    static List<String> describeDamage(StoreScrubber.Report report) {
        if (!report.lost().isEmpty()) {
            Map.Entry<ChunkId, String> first =
                    report.lost().entrySet().iterator().next();
            return List.of("damaged at both sites: %s%d chunks, for example %s (%s). The next backup"
                            .formatted(
                                    report.lost().size() < StoreScrubber.MAX_REPORTED ? "" : "at least ",
                                    report.lost().size(),
                                    first.getKey(),
                                    first.getValue())
                    + " of each client stores again what its sources still have");
        }
        if (report.noSpace().isPresent()) {
            return List.of(report.noSpace().get()
                    + ". Free up space; or revoke the client, and expire such backups: holdfast expire --help");
        }
        return report.hasDamage()
                ? List.of(
                        "%d chunks are damaged and %d backups are missing; they are being repaired from the other site"
                                .formatted(report.damaged(), report.missingPieces()))
                : List.of();
    }

    /**
     * Returns the PIECE frames that a store must have: those of protected backups that have expired at neither site. Empty
     * until the node has a cluster state.
     */
    public static Optional<Set<ChunkId>> protectedPieces(ClusterState state, Endpoint endpoint, Site site) {
        if (!state.isSeeded()) {
            return Optional.empty();
        }
        return Optional.of(pieces(state, endpoint, site, protectedFilter(state, site)));
    }

    /** Excludes a revoked client's pieces that a store took over without, because fetching them could fill its disk. */
    private static Predicate<JobRecord> protectedFilter(ClusterState state, Site site) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        return job -> job.isProtected()
                && job.row().filter(row -> awaited.isLeftAtDr(row, site)).isEmpty();
    }

    /** Returns {@link #protectedPieces} plus the pieces made at this site, of which each pool member has a share. */
    static Set<ChunkId> sitePieces(ClusterState state, Endpoint endpoint, Site site) {
        if (!state.isSeeded()) {
            return Set.of();
        }
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        Predicate<JobRecord> madeHere = job -> job.isUnprotectedPiece()
                && job.epoch().site() == site
                && !awaited.isLeftElsewhere(job.row().orElseThrow(), site);
        return pieces(state, endpoint, site, protectedFilter(state, site).or(madeHere));
    }

    /**
     * Returns {@link #protectedPieces} plus the pieces committed to this very store.
     *
     * @throws IllegalStateException until the node has a cluster state, since an empty store would appear complete
     */
    static Set<ChunkId> expectedPieces(ClusterState state, Endpoint endpoint, Site site, UUID store) {
        if (!state.isSeeded()) {
            throw new IllegalStateException(
                    "cannot know what it should have: its node has not read the cluster state yet");
        }
        Predicate<JobRecord> storedHere =
                job -> job.stored().filter(at -> at.incarnation().equals(store)).isPresent();
        return pieces(state, endpoint, site, protectedFilter(state, site).or(storedHere));
    }

    private static Set<ChunkId> pieces(ClusterState state, Endpoint endpoint, Site site, Predicate<JobRecord> filter) {
        StateQueries queries = StateQueries.of(state);
        Set<UUID> lost = state.lostPieces();
        // A leaving member gets no new pieces, and the others are responsible for the old ones.
        Optional<Endpoint> name =
                PoolQueries.storageAddressOf(state, endpoint).filter(_ -> !PoolQueries.isLeaving(state, endpoint));
        Set<ChunkId> pieces = new HashSet<>();
        for (JobRecord job : state.jobs()) {
            boolean here = filter.test(job)
                    && !job.isExpired()
                    && !lost.contains(job.id())
                    && job.row()
                            .flatMap(row -> queries.storageAt(row, site))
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
        scrubber.close();
    }
}
