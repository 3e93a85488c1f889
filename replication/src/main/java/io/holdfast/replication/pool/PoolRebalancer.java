package io.holdfast.replication.pool;

import com.google.common.collect.Maps;
import io.grpc.Context;
import io.holdfast.agent.piece.UploadRateLimiter;
import io.holdfast.agent.proto.v1.RunningTask;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.PoolMembership;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.replication.ship.RemoteRepairSource;
import io.holdfast.replication.ship.ShipOptions;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.PoolResponses;
import io.holdfast.transport.wire.PoolFinding;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one pool member in sync: it gets every piece of the others, with all nodes, and the chunks that the newest map assigns to
 * it. Missing frames are fetched at a limited rate from other members, or else from the other site. This one mechanism handles
 * joining, rejoining, and taking over from a leaving or lost member.
 *
 * <p>It only pulls. Chunks it no longer owns are garbage-collected once their owners have them ({@link #beforeMark}). It does a
 * full scan after a start and for each new map.
 *
 * <p>Thread-safe. It has no thread: its rounds are jobs of the pool's grid ({@link PoolGridMembership}).
 */
public final class PoolRebalancer implements PoolMembership, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PoolRebalancer.class);

    /**
     * Caps the backoff after a pass that must be repeated, which is {@link RebalancePassRunner#BACKOFF_FACTOR} times its
     * duration.
     */
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

    private final String self;
    private final CollectableStore store;
    private final StorageClusterStateView stateView;
    private final Function<PoolMap.Member, PoolMemberClient> clientFactory;
    private final FrameRepairer.RemoteStore otherSite;
    private final FallbackStoreChain otherMembers;
    private final IntSupplier writers;
    private final InstantSource clock;
    private final RebalancePassRunner passRunner;
    private final Context.CancellableContext rpcContext = Context.ROOT.withCancellation();
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Held during a round. */
    private final ReentrantLock roundLock = new ReentrantLock();

    /** The members that were neither in the grid nor reached directly when they were last asked. */
    private volatile Set<String> unreachableMembers = Set.of();

    private volatile Map<String, PoolSyncStatus> memberStatuses = Map.of();
    private volatile RebalanceResult lastResult = RebalanceResult.NONE;
    private volatile boolean repairing;

    /** Set when a mark fetched or missed manifest nodes, which may refer to chunks not seen before. */
    private volatile boolean rescanNeeded;

    /** The member's sync status, and a test for whether it has its share of a piece. */
    record Progress(PoolSyncStatus syncStatus, Predicate<ChunkStore.TailEntry> complete) {}

    /**
     * @param self the id in this storage's certificate
     * @param otherSite the other site's store or pool
     * @param writers supplies the number of sessions that may commit here
     */
    public PoolRebalancer(
            String self,
            CollectableStore store,
            StorageClusterStateView stateView,
            Function<PoolMap.Member, PoolMemberClient> clientFactory,
            FrameRepairer.RemoteStore otherSite,
            IntSupplier writers,
            InstantSource clock) {
        this(self, store, stateView, clientFactory, otherSite, writers, clock, System::nanoTime);
    }

    PoolRebalancer(
            String self,
            CollectableStore store,
            StorageClusterStateView stateView,
            Function<PoolMap.Member, PoolMemberClient> clientFactory,
            FrameRepairer.RemoteStore otherSite,
            IntSupplier writers,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.otherMembers = new FallbackStoreChain(this::otherMemberStores, nanoClock);
        this.passRunner = new RebalancePassRunner(
                self, store, stateView, clientFactory, this::pollMembers, this::isUnreachable, nanoClock);
        this.self = self;
        this.store = store;
        this.stateView = stateView;
        this.clientFactory = clientFactory;
        this.otherSite = otherSite;
        this.writers = writers;
        this.clock = clock;
    }

    /** Returns the pool; empty if this storage is its only member, or not a member. */
    Optional<PoolResource> pool() {
        return stateView
                .pool()
                .filter(pool -> pool.member(self).isPresent()
                        && (pool.members().size() > 1 || pool.next().isPresent()));
    }

    private List<PoolMap.Member> otherMembers(PoolResource pool) {
        return pool.members().stream()
                .filter(member -> !member.node().equals(self))
                .toList();
    }

    private Map<String, FrameRepairer.RemoteStore> otherMemberStores() {
        Map<String, FrameRepairer.RemoteStore> stores = new LinkedHashMap<>();
        for (PoolMap.Member member : pool().map(this::otherMembers).orElse(List.of())) {
            stores.put(
                    "storage " + member.node(),
                    new RemoteRepairSource(clientFactory.apply(member).storage(), ShipOptions.DEFAULT));
        }
        return stores;
    }

    /** Where the repairer finds frames: at the other members, then at the other site. */
    public FrameRepairer.RemoteStore repairSource() {
        return FallbackStoreChain.forRepair(this::otherMemberStores, otherSite, this::isPooled);
    }

    @Override
    public boolean isPooled() {
        return pool().isPresent();
    }

    @Override
    public Optional<byte[]> fetchFromPeers(ChunkId id) throws IOException {
        List<byte[]> found = new ArrayList<>();
        otherMembers.read(List.of(id), found::add);
        return found.stream().findFirst();
    }

    // Status

    public PoolSyncStatus syncStatus() {
        return progress().syncStatus();
    }

    Progress progress() {
        String mark = stateView.pool().map(PoolSyncStatus::mark).orElse("");
        RebalanceResult last = lastResult;
        boolean scanned = last.pool().equals(mark) && !mark.isEmpty();
        boolean stuck = repairing
                || scanned && !last.problem().isEmpty()
                || hasNewDamage(last)
                || store.failure().isPresent();
        boolean inSync = scanned && !stuck && !last.failures().blocksChange();
        boolean damaged = stuck || scanned && !last.damageMessages().isEmpty();
        return new Progress(
                // Read the writers last: a session that starts later sees the same pool, or a newer
                // one.
                new PoolSyncStatus(mark, inSync, inSync && last.drained(), damaged, writers.getAsInt()),
                piece -> inSync
                        && piece.after().compareTo(last.through()) <= 0
                        && piece.damage().isEmpty()
                        && !last.skipped().contains(piece.id()));
    }

    /** New damage requires a full scan, to learn whether any piece needs a damaged frame. */
    private boolean hasNewDamage(RebalanceResult since) {
        return store.damagedFrames() > 0 && store.totalDamagedFrames() != since.damage();
    }

    /** Describes the problems with the pool's backups. Only the first reachable member reports unreachable ones. */
    public List<String> problems() {
        Optional<PoolResource> pool = pool();
        if (pool.isEmpty()) {
            return List.of();
        }
        List<String> problems = new ArrayList<>();
        for (String node : PoolSyncStatus.unreachableReportedBy(self, pool.get(), this::isUnreachable)) {
            problems.add(
                    new PoolFinding(node, true)
                            .text(
                                    "The others take new backups; its chunks are read from the other site. Start it, or take it out of the device's storages"));
        }
        List<String> damage = lastResult.damageMessages();
        if (!damage.isEmpty()) {
            problems.addAll(asOwnFindings(damage));
        } else if (repairing) {
            problems.add(
                    new PoolFinding(self, false).text("lacks chunks; they are being repaired from the other site"));
        }
        return List.copyOf(problems);
    }

    /** Describes what this member lacks of pieces that are no longer needed. */
    public List<String> notes() {
        return isPooled() ? asOwnFindings(lastResult.failures().notes()) : List.of();
    }

    private List<String> asOwnFindings(List<String> messages) {
        return messages.stream().map(new PoolFinding(self, false)::text).toList();
    }

    private boolean isUnreachable(String node) {
        return unreachableMembers.contains(node);
    }

    /** Returns the reasons why no sweep may run, according to the last poll. */
    public List<String> sweepBlockers() {
        RebalanceResult last = lastResult;
        List<String> pins = new ArrayList<>();
        pool().ifPresent(pool -> pins.addAll(PoolSyncStatus.gcBlockers(pool, withOwnStatus(memberStatuses))));
        if (!pins.isEmpty() && last.needsFullScan()) {
            last.messages().forEach(why -> pins.add("this storage, which " + why));
        }
        return pins;
    }

    private Map<String, PoolSyncStatus> withOwnStatus(Map<String, PoolSyncStatus> others) {
        Map<String, PoolSyncStatus> all = new HashMap<>(others);
        all.put(self, syncStatus());
        return all;
    }

    @Override
    public boolean isHealthy() {
        return pool().map(pool -> PoolSyncStatus.integrityDoubts(pool, withOwnStatus(memberStatuses))
                        .isEmpty())
                .orElse(true);
    }

    @Override
    public boolean lacksShareOf(ChunkId piece) {
        return lastResult.skipped().contains(piece);
    }

    @Override
    public boolean isOwnedByPeer(ChunkId id) {
        return pool().filter(pool -> !pool.map().isOwner(self, id.prefix())).isPresent();
    }

    /**
     * Refuses an expired or unlisted piece: the session would pin it here, while the other members sweep their shares. This
     * member's share of a piece is verified later, when the backup refers to it.
     */
    @Override
    public boolean mayBuildOn(PieceHeader piece) {
        return stateView.pool().isEmpty()
                || piece.part()
                || stateView.endedPieces().isWanted(piece, clock.instant())
                        && stateView.statusOf(piece) == StorageClusterStateView.PieceStatus.LISTED;
    }

    /**
     * Returns the PIECE frames of which this member should have a share: those in the cluster state, and older ones in its
     * store.
     */
    public Set<ChunkId> expectedPieces() {
        if (pool().filter(pool -> pool.map().nodes().contains(self)).isEmpty()) {
            return Set.of();
        }
        Set<ChunkId> pieces = stateView.endedPieces().wantedIn(store, clock.instant());
        pieces.addAll(stateView.storedPieces());
        return pieces;
    }

    // Garbage collection

    /** Polls all members again, and fetches from them the roots and nodes that this store lacks. */
    @Override
    public Marking beforeMark(Set<ChunkId> expired, EndedJobPieces ended) throws IOException {
        if (!stateView.isLoaded()) {
            return new Later(List.of("its node, which has not read the cluster state yet"));
        }
        StorageClusterStateView.Ended endedPieces = new StorageClusterStateView.Ended(expired, ended);
        Optional<PoolResource> known = pool();
        if (known.isEmpty()) {
            return stateView.pool().filter(pool -> pool.member(self).isEmpty()).isPresent()
                    ? new Later(List.of("this storage has left its pool"))
                    : new Alone(
                            piece -> stateView.pool().isPresent() && mayLack(piece, endedPieces),
                            piece -> stateView.kind(piece, clock.instant()));
        }
        PoolResource pool = known.get();
        List<String> reasons = PoolSyncStatus.gcBlockers(pool, withOwnStatus(pollMembers(pool)));
        if (!reasons.isEmpty()) {
            return new Later(reasons);
        }
        Map<ChunkId, Integer> confirmed = new HashMap<>();
        FrameSet kept = new FrameSet();
        String mark = PoolSyncStatus.mark(pool);
        FailedFetches failed = new FailedFetches(self, stateView, pool, clock.instant());
        try (RebalanceFetcher fetcher =
                newFetcher(pool, piece -> endedPieces.isWanted(piece, clock.instant()), new FrameSet(), failed)) {
            for (PoolMap.Member member : otherMembers(pool)) {
                PoolMemberClient client = clientFactory.apply(member);
                Set<ChunkId> complete = new HashSet<>();
                var _ = client.forEachPage(null, page -> {
                    fetcher.collectFramesToKeep(client, fetcher.pull(client, page.pieces(), true), kept);
                    if (page.syncStatus().pool().equals(mark)) {
                        page.complete().get(0, page.pieces().size()).stream()
                                .forEach(i -> complete.add(page.pieces().get(i)));
                    }
                });
                complete.forEach(piece -> confirmed.merge(piece, 1, Integer::sum));
            }
            if (fetcher.fetchedFrames > 0 || fetcher.missingNodes > 0) {
                rescanNeeded = true;
            }
            if (fetcher.missingNodes > 0) {
                return new Later(asOwnFindings(List.of(failed.lostNodesMessage())));
            }
        } catch (RemoteException e) {
            return new Later(List.of("a member of the pool, which has stopped answering: " + e.getMessage()));
        }
        confirmed.values().removeIf(count -> count < otherMembers(pool).size());
        return new Shared(ownShare(pool), confirmed.keySet(), kept);
    }

    /** Whether a member may have left without handing over its share of the piece. */
    private boolean mayLack(PieceHeader piece, StorageClusterStateView.Ended endedPieces) {
        return !endedPieces.isWanted(piece, clock.instant())
                || stateView.isRevoked(piece)
                || !stateView.countsAsBackup(piece);
    }

    /** Creates a fetcher that tries other members, then the other site. A piece that failed before does not count as new damage. */
    private RebalanceFetcher newFetcher(
            PoolResource pool, Predicate<PieceHeader> wanted, FrameSet seen, FailedFetches failed) {
        Consumer<PieceHeader> onMissing = piece -> {
            if (!repairing && !lastResult.skipped().contains(piece.id()) && stateView.countsAsBackup(piece)) {
                repairing = true;
            }
        };
        return new RebalanceFetcher(
                store, newFrameSource(pool, otherSite, onMissing), wanted, ownShare(pool), seen, failed);
    }

    private ThrottledFrameSource newFrameSource(
            PoolResource pool, FrameRepairer.RemoteStore fallback, Consumer<PieceHeader> onMissing) {
        return new ThrottledFrameSource(
                stateView,
                pool,
                otherMembers,
                fallback,
                onMissing,
                this::sleepUnlessClosed,
                new UploadRateLimiter(System::nanoTime));
    }

    private Predicate<ChunkId> ownShare(PoolResource pool) {
        return id -> pool.goal().isOwner(self, id.prefix());
    }

    // Rounds

    /**
     * Runs one pass.
     *
     * @return the delay before the next one, at least {@code interval}
     */
    Duration runRound(Duration interval) {
        long began = System.nanoTime();
        roundLock.lock();
        Context before = rpcContext.attach();
        try {
            if (rpcContext.isCancelled()
                    || runPass()
                    || !lastResult.needsFullScan()
                            && pool().filter(RebalancePassRunner::isSteady).isPresent()) {
                return interval;
            }
            return interval.plusNanos(
                    Math.min(MAX_BACKOFF.toNanos(), RebalancePassRunner.BACKOFF_FACTOR * (System.nanoTime() - began)));
        } finally {
            rpcContext.detach(before);
            roundLock.unlock();
        }
    }

    /** Returns the progress of the current round, if one is running. */
    Optional<RunningTask> runningTask() {
        return roundLock.isLocked() && isPooled() ? Optional.of(passRunner.progress) : Optional.empty();
    }

    /** @return false once this is closed */
    private boolean sleepUnlessClosed(long nanos) {
        try {
            return !closed.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Polls the other members directly, where, unlike in the grid, no member can answer for another. */
    Map<String, PoolSyncStatus> pollMembers(PoolResource pool) {
        return statuses(pollMembers(pool, Map.of()));
    }

    /**
     * Polls the members that have not just answered through the grid.
     *
     * @return all replies, including those from the grid
     */
    Map<String, StandingReply> pollMembers(PoolResource pool, Map<String, StandingReply> gridReplies) {
        // Ignore the grid reply of a member whose storage port is unreachable.
        Map<String, StandingReply> answers = queryMembers(
                pool.members(),
                Maps.filterKeys(gridReplies, node -> !passRunner.unreachedMembers.contains(node)),
                PoolResponses.SHORT_GRACE);
        unreachableMembers = otherMembers(pool).stream()
                .map(PoolMap.Member::node)
                .filter(node -> !answers.containsKey(node))
                .collect(Collectors.toUnmodifiableSet());
        memberStatuses = statuses(answers);
        return answers;
    }

    /** Returns the {@code known} replies plus those of the remaining members, excluding this one. */
    Map<String, StandingReply> queryMembers(
            List<PoolMap.Member> members, Map<String, StandingReply> known, Duration deadline) {
        Map<String, StandingReply> answers = new HashMap<>(known);
        Map<String, PoolMap.Member> asked = new LinkedHashMap<>();
        members.forEach(member -> asked.putIfAbsent(member.node(), member));
        List<String> unknown = asked.keySet().stream()
                .filter(node -> !node.equals(self) && !known.containsKey(node))
                .toList();
        try {
            answers.putAll(PoolResponses.of(
                            unknown,
                            deadline,
                            node -> clientFactory
                                    .apply(Objects.requireNonNull(asked.get(node)))
                                    .report(deadline))
                    .successes());
        } catch (RemoteException e) {
            LOG.debug("Could not query the other members", e);
        }
        return answers;
    }

    private static Map<String, PoolSyncStatus> statuses(Map<String, StandingReply> answers) {
        return Map.copyOf(Maps.transformValues(answers, PoolSyncStatus::of));
    }

    /**
     * Fetches all that this member lacks. Call from one thread at a time.
     *
     * @return whether nothing is missing now
     */
    boolean runPass() {
        Optional<PoolResource> known = pool().filter(pool -> pool.goal().nodes().contains(self));
        if (known.isEmpty()) {
            lastResult = RebalanceResult.NONE;
            repairing = false;
            return true;
        }
        PoolResource pool = known.get();
        String mark = PoolSyncStatus.mark(pool);
        RebalanceResult before = lastResult;
        if (!before.pool().equals(mark) || before.needsFullScan() || rescanNeeded || hasNewDamage(before)) {
            rescanNeeded = false;
            before = RebalanceResult.NONE;
            passRunner.reset();
        }

        RebalanceResult now;
        FailedFetches failed = passRunner.begin(pool, clock.instant());
        try (RebalanceFetcher fetcher = newFetcher(
                pool,
                piece -> stateView.endedPieces().isWanted(piece, clock.instant()),
                passRunner.completeNodes,
                failed)) {
            now = passRunner.run(
                    pool,
                    before,
                    fetcher,
                    failed,
                    spare -> new RebalanceFetcher(
                            store,
                            newFrameSource(pool, (_, _) -> {}, _ -> {}),
                            spare,
                            ownShare(pool),
                            new FrameSet(),
                            failed));
            if (fetcher.fetchedFrames > 0) {
                LOG.info(
                        "Storage {} has fetched {} frames of its share of {}",
                        self,
                        fetcher.fetchedFrames,
                        pool.goal());
            }
        } catch (InterruptedIOException e) {
            lastResult = RebalanceResult.NONE;
            return true;
        } catch (IOException | RuntimeException e) {
            now = RebalanceResult.failed(mark, "cannot fetch its share: " + e.getMessage());
        }
        if (!now.messages().isEmpty() && !now.messages().equals(lastResult.messages()) && closed.getCount() > 0) {
            now.messages().forEach(one -> LOG.warn("Storage {} {}", self, one));
        }
        lastResult = now;
        repairing = false;
        return now.messages().isEmpty();
    }

    @Override
    public void close() {
        closed.countDown();
        rpcContext.cancel(null);
        try {
            if (roundLock.tryLock(10, TimeUnit.SECONDS)) {
                roundLock.unlock();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
