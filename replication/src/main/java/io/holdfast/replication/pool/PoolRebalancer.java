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
    private static final Duration MOST_REST = Duration.ofMinutes(1);

    private final String self;
    private final CollectableStore store;
    private final StorageClusterStateView record;
    private final Function<PoolMap.Member, PoolMemberClient> dial;
    private final FrameRepairer.RemoteStore far;
    private final FallbackStoreChain near;
    private final IntSupplier writers;
    private final InstantSource clock;
    private final RebalancePassRunner passes;
    private final Context.CancellableContext calls = Context.ROOT.withCancellation();
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Held during a round. */
    private final ReentrantLock working = new ReentrantLock();

    /** The members that were neither in the grid nor reached directly when they were last asked. */
    private volatile Set<String> silent = Set.of();

    private volatile Map<String, PoolSyncStatus> heard = Map.of();
    private volatile RebalanceResult result = RebalanceResult.NONE;
    private volatile boolean healing;

    /** Set when a mark fetched or missed manifest nodes, which may refer to chunks not seen before. */
    private volatile boolean lookAgain;

    /** The member's sync status, and a test for whether it has its share of a piece. */
    record Progress(PoolSyncStatus standing, Predicate<ChunkStore.TailEntry> whole) {}

    /**
     * @param self the id in this storage's certificate
     * @param otherSite the other site's store or pool
     * @param writers supplies the number of sessions that may commit here
     */
    public PoolRebalancer(
            String self,
            CollectableStore store,
            StorageClusterStateView record,
            Function<PoolMap.Member, PoolMemberClient> dial,
            FrameRepairer.RemoteStore far,
            IntSupplier writers,
            InstantSource clock) {
        this(self, store, record, dial, far, writers, clock, System::nanoTime);
    }

    PoolRebalancer(
            String self,
            CollectableStore store,
            StorageClusterStateView record,
            Function<PoolMap.Member, PoolMemberClient> dial,
            FrameRepairer.RemoteStore far,
            IntSupplier writers,
            InstantSource clock,
            LongSupplier nanos) {
        this.near = new FallbackStoreChain(this::others, nanos);
        this.passes =
                new RebalancePassRunner(
                        self, store, record, dial, this::listen, this::isSilent, nanos);
        this.self = self;
        this.store = store;
        this.record = record;
        this.dial = dial;
        this.far = far;
        this.writers = writers;
        this.clock = clock;
    }

    /** Returns the pool; empty if this storage is its only member, or not a member. */
    Optional<PoolResource> pool() {
        return record.pool()
                .filter(pool ->
                        pool.member(self).isPresent()
                                && (pool.members().size() > 1 || pool.next().isPresent()));
    }

    private List<PoolMap.Member> others(PoolResource pool) {
        return pool.members().stream().filter(member -> !member.node().equals(self)).toList();
    }

    private Map<String, FrameRepairer.RemoteStore> others() {
        Map<String, FrameRepairer.RemoteStore> stores = new LinkedHashMap<>();
        for (PoolMap.Member member : pool().map(this::others).orElse(List.of())) {
            stores.put(
                    "storage " + member.node(),
                    new RemoteRepairSource(dial.apply(member).storage(), ShipOptions.DEFAULT));
        }
        return stores;
    }

    /** Where the repairer finds frames: at the other members, then at the other site. */
    public FrameRepairer.RemoteStore sources() {
        return FallbackStoreChain.forMending(this::others, far, this::isPooled);
    }

    @Override
    public boolean isPooled() {
        return pool().isPresent();
    }

    @Override
    public Optional<byte[]> fromOthers(ChunkId id) throws IOException {
        List<byte[]> found = new ArrayList<>();
        near.read(List.of(id), found::add);
        return found.stream().findFirst();
    }

    // Status

    public PoolSyncStatus standing() {
        return now().standing();
    }

    Progress now() {
        String mark = record.pool().map(PoolSyncStatus::mark).orElse("");
        RebalanceResult last = result;
        boolean looked = last.pool().equals(mark) && !mark.isEmpty();
        boolean stuck =
                healing
                        || looked && !last.problem().isEmpty()
                        || hasNewDamage(last)
                        || store.failure().isPresent();
        boolean level = looked && !stuck && !last.arrears().barsChange();
        boolean hurt = stuck || looked && !last.hurts().isEmpty();
        return new Progress(
                // Read the writers last: a session that starts later sees the same pool, or a newer
                // one.
                new PoolSyncStatus(mark, level, level && last.drained(), hurt, writers.getAsInt()),
                piece ->
                        level
                                && piece.after().compareTo(last.through()) <= 0
                                && piece.damage().isEmpty()
                                && !last.skipped().contains(piece.id()));
    }

    /** New damage requires a full scan, to learn whether any piece needs a damaged frame. */
    private boolean hasNewDamage(RebalanceResult since) {
        return store.damagedFrames() > 0 && store.damageFound() != since.damage();
    }

    /** Describes the problems with the pool's backups. Only the first reachable member reports unreachable ones. */
    public List<String> sentences() {
        Optional<PoolResource> pool = pool();
        if (pool.isEmpty()) {
            return List.of();
        }
        List<String> sentences = new ArrayList<>();
        for (String node : PoolSyncStatus.toldBy(self, pool.get(), this::isSilent)) {
            sentences.add(
                    new PoolFinding(node, true)
                            .text(
                                    "The others take new backups; its chunks are read from the other site. Start it, or take it out of the device's storages"));
        }
        List<String> hurts = result.hurts();
        if (!hurts.isEmpty()) {
            sentences.addAll(ofSelf(hurts));
        } else if (healing) {
            sentences.add(
                    new PoolFinding(self, false)
                            .text("lacks chunks; they are being repaired from the other site"));
        }
        return sentences;
    }

    /** Describes what this member lacks of pieces that are no longer needed. */
    public List<String> notes() {
        return isPooled() ? ofSelf(result.arrears().notes()) : List.of();
    }

    private List<String> ofSelf(List<String> said) {
        return said.stream().map(new PoolFinding(self, false)::text).toList();
    }

    private boolean isSilent(String node) {
        return silent.contains(node);
    }

    /** Returns the reasons why no sweep may run, according to the last poll. */
    public List<String> pins() {
        RebalanceResult last = result;
        List<String> pins = new ArrayList<>();
        pool().ifPresent(pool -> pins.addAll(PoolSyncStatus.unsettled(pool, withOwn(heard))));
        if (!pins.isEmpty() && last.isToRepeat()) {
            last.trouble().forEach(why -> pins.add("this storage, which " + why));
        }
        return pins;
    }

    private Map<String, PoolSyncStatus> withOwn(Map<String, PoolSyncStatus> others) {
        Map<String, PoolSyncStatus> all = new HashMap<>(others);
        all.put(self, standing());
        return all;
    }

    @Override
    public boolean isSound() {
        return pool().map(pool -> PoolSyncStatus.doubts(pool, withOwn(heard)).isEmpty())
                .orElse(true);
    }

    @Override
    public boolean lacksShareOf(ChunkId piece) {
        return result.skipped().contains(piece);
    }

    @Override
    public boolean isElsewhere(ChunkId id) {
        return pool().filter(pool -> !pool.map().isOwner(self, id.prefix())).isPresent();
    }

    /**
     * Refuses an expired or unlisted piece: the session would pin it here, while the other members sweep their shares. This
     * member's share of a piece is verified later, when the backup refers to it.
     */
    @Override
    public boolean mayBuildOn(PieceHeader piece) {
        return record.pool().isEmpty()
                || piece.part()
                || record.ended().wants(piece, clock.instant())
                        && record.wordOn(piece) == StorageClusterStateView.PieceStatus.VOUCHED;
    }

    /**
     * Returns the PIECE frames of which this member should have a share: those in the cluster state, and older ones in its
     * store.
     */
    public Set<ChunkId> expected() {
        if (pool().filter(pool -> pool.map().nodes().contains(self)).isEmpty()) {
            return Set.of();
        }
        Set<ChunkId> pieces = record.ended().wantedIn(store, clock.instant());
        pieces.addAll(record.stored());
        return pieces;
    }

    // Garbage collection

    /** Polls all members again, and fetches from them the roots and nodes that this store lacks. */
    @Override
    public Marking beforeMark(Set<ChunkId> expired, EndedJobPieces ended) throws IOException {
        if (!record.isRead()) {
            return new Later(List.of("its node, which has not read the cluster state yet"));
        }
        StorageClusterStateView.Ended over = new StorageClusterStateView.Ended(expired, ended);
        Optional<PoolResource> known = pool();
        if (known.isEmpty()) {
            return record.pool().filter(pool -> pool.member(self).isEmpty()).isPresent()
                    ? new Later(List.of("this storage has left its pool"))
                    : new Alone(
                            piece -> record.pool().isPresent() && mayLack(piece, over),
                            piece -> record.kind(piece, clock.instant()));
        }
        PoolResource pool = known.get();
        List<String> reasons = PoolSyncStatus.unsettled(pool, withOwn(listen(pool)));
        if (!reasons.isEmpty()) {
            return new Later(reasons);
        }
        Map<ChunkId, Integer> confirmed = new HashMap<>();
        FrameSet kept = new FrameSet();
        String mark = PoolSyncStatus.mark(pool);
        FailedFetches failed = new FailedFetches(self, record, pool, clock.instant());
        try (RebalanceFetcher fetcher =
                fetching(
                        pool,
                        piece -> over.wants(piece, clock.instant()),
                        new FrameSet(),
                        failed)) {
            for (PoolMap.Member member : others(pool)) {
                PoolMemberClient client = dial.apply(member);
                Set<ChunkId> whole = new HashSet<>();
                var _ =
                        client.pages(
                                null,
                                page -> {
                                    fetcher.keep(
                                            client,
                                            fetcher.pull(client, page.pieces(), true),
                                            kept);
                                    if (page.standing().pool().equals(mark)) {
                                        page.whole().get(0, page.pieces().size()).stream()
                                                .forEach(i -> whole.add(page.pieces().get(i)));
                                    }
                                });
                whole.forEach(piece -> confirmed.merge(piece, 1, Integer::sum));
            }
            if (fetcher.fetched > 0 || fetcher.lackingNodes > 0) {
                lookAgain = true;
            }
            if (fetcher.lackingNodes > 0) {
                return new Later(ofSelf(List.of(failed.ofLostNodes())));
            }
        } catch (RemoteException e) {
            return new Later(
                    List.of(
                            "a member of the pool, which has stopped answering: "
                                    + e.getMessage()));
        }
        confirmed.values().removeIf(count -> count < others(pool).size());
        return new Shared(share(pool), confirmed.keySet(), kept);
    }

    /** Whether a member may have left without handing over its share of the piece. */
    private boolean mayLack(PieceHeader piece, StorageClusterStateView.Ended over) {
        return !over.wants(piece, clock.instant())
                || record.isRevoked(piece)
                || !record.counts(piece);
    }

    /** Creates a fetcher that tries other members, then the other site. A piece that failed before does not count as new damage. */
    private RebalanceFetcher fetching(
            PoolResource pool, Predicate<PieceHeader> wanted, FrameSet seen, FailedFetches failed) {
        Consumer<PieceHeader> onLack =
                piece -> {
                    if (!healing
                            && !result.skipped().contains(piece.id())
                            && record.counts(piece)) {
                        healing = true;
                    }
                };
        return new RebalanceFetcher(
                store, supply(pool, far, onLack), wanted, share(pool), seen, failed);
    }

    private ThrottledFrameSource supply(
            PoolResource pool, FrameRepairer.RemoteStore beyond, Consumer<PieceHeader> onLack) {
        return new ThrottledFrameSource(
                record,
                pool,
                near,
                beyond,
                onLack,
                this::rest,
                new UploadRateLimiter(System::nanoTime));
    }

    private Predicate<ChunkId> share(PoolResource pool) {
        return id -> pool.goal().isOwner(self, id.prefix());
    }

    // Rounds

    /**
     * Runs one pass.
     *
     * @return the delay before the next one, at least {@code interval}
     */
    Duration round(Duration usual) {
        long began = System.nanoTime();
        working.lock();
        Context before = calls.attach();
        try {
            if (calls.isCancelled()
                    || pass()
                    || !result.isToRepeat()
                            && pool().filter(RebalancePassRunner::isSteady).isPresent()) {
                return usual;
            }
            return usual.plusNanos(
                    Math.min(
                            MOST_REST.toNanos(),
                            RebalancePassRunner.RESTS * (System.nanoTime() - began)));
        } finally {
            calls.detach(before);
            working.unlock();
        }
    }

    /** Returns the progress of the current round, if one is running. */
    Optional<RunningTask> running() {
        return working.isLocked() && isPooled() ? Optional.of(passes.progress) : Optional.empty();
    }

    /** @return false once this is closed */
    private boolean rest(long nanos) {
        try {
            return !closed.await(nanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Polls the other members directly, where, unlike in the grid, no member can answer for another. */
    Map<String, PoolSyncStatus> listen(PoolResource pool) {
        return statuses(listen(pool, Map.of()));
    }

    /**
     * Polls the members that have not just answered through the grid.
     *
     * @return all replies, including those from the grid
     */
    Map<String, StandingReply> listen(PoolResource pool, Map<String, StandingReply> inGrid) {
        // Ignore the grid reply of a member whose storage port is unreachable.
        Map<String, StandingReply> answers =
                ask(
                        pool.members(),
                        Maps.filterKeys(inGrid, node -> !passes.unreached.contains(node)),
                        PoolResponses.PROMPT);
        silent =
                others(pool).stream()
                        .map(PoolMap.Member::node)
                        .filter(node -> !answers.containsKey(node))
                        .collect(Collectors.toUnmodifiableSet());
        heard = statuses(answers);
        return answers;
    }

    /** Returns the {@code known} replies plus those of the remaining members, excluding this one. */
    Map<String, StandingReply> ask(
            List<PoolMap.Member> members, Map<String, StandingReply> known, Duration deadline) {
        Map<String, StandingReply> answers = new HashMap<>(known);
        Map<String, PoolMap.Member> asked = new LinkedHashMap<>();
        members.forEach(member -> asked.putIfAbsent(member.node(), member));
        try {
            answers.putAll(
                    PoolResponses.of(
                                    asked.keySet().stream()
                                            .filter(node ->
                                                    !node.equals(self) && !known.containsKey(node))
                                            .toList(),
                                    deadline,
                                    node ->
                                            dial.apply(Objects.requireNonNull(asked.get(node)))
                                                    .report(deadline))
                            .given());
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
    boolean pass() {
        Optional<PoolResource> known = pool().filter(pool -> pool.goal().nodes().contains(self));
        if (known.isEmpty()) {
            result = RebalanceResult.NONE;
            healing = false;
            return true;
        }
        PoolResource pool = known.get();
        String mark = PoolSyncStatus.mark(pool);
        RebalanceResult before = result;
        if (!before.pool().equals(mark)
                || before.isToRepeat()
                || lookAgain
                || hasNewDamage(before)) {
            lookAgain = false;
            before = RebalanceResult.NONE;
            passes.forget();
        }

        RebalanceResult now;
        FailedFetches failed = passes.begin(pool, clock.instant());
        try (RebalanceFetcher fetcher =
                fetching(
                        pool,
                        piece -> record.ended().wants(piece, clock.instant()),
                        passes.seen,
                        failed)) {
            now =
                    passes.make(
                            pool,
                            before,
                            fetcher,
                            failed,
                            spare ->
                                    new RebalanceFetcher(
                                            store,
                                            supply(pool, (_, _) -> {}, _ -> {}),
                                            spare,
                                            share(pool),
                                            new FrameSet(),
                                            failed));
            if (fetcher.fetched > 0) {
                LOG.info(
                        "Storage {} has fetched {} frames of its share of {}",
                        self,
                        fetcher.fetched,
                        pool.goal());
            }
        } catch (InterruptedIOException e) {
            result = RebalanceResult.NONE;
            return true;
        } catch (IOException | RuntimeException e) {
            now = RebalanceResult.failed(mark, "cannot fetch its share: " + e.getMessage());
        }
        if (!now.trouble().isEmpty()
                && !now.trouble().equals(result.trouble())
                && closed.getCount() > 0) {
            now.trouble().forEach(one -> LOG.warn("Storage {} {}", self, one));
        }
        result = now;
        healing = false;
        return now.trouble().isEmpty();
    }

    @Override
    public void close() {
        closed.countDown();
        calls.cancel(null);
        try {
            if (working.tryLock(10, TimeUnit.SECONDS)) {
                working.unlock();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
