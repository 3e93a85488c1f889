package io.holdfast.replication.pool;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.holdfast.agent.proto.v1.RunningTask;
import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link PoolRebalancer}'s passes, and keeps listing positions and failed fetches between them. Not thread-safe. */
final class RebalancePassRunner {
    private static final Logger LOG = LoggerFactory.getLogger(PoolRebalancer.class);

    /** A client can make a fetch fail forever, so a long attempt is followed by a pause this many times as long. */
    static final int BACKOFF_FACTOR = 4;

    private static final Duration LONG_ATTEMPT = Duration.ofSeconds(1);

    /** How often the cluster state is searched for pieces that no member has. */
    private static final Duration LOSS_CHECK_INTERVAL = Duration.ofMinutes(1);

    /** Nodes below which this member has its share. */
    final FrameSet completeNodes = new FrameSet();

    /** The members whose pieces could not be listed at the last try. Other threads read it. */
    final Set<String> unreachedMembers = ConcurrentHashMap.newKeySet();

    /** How many pieces this pass has walked, out of how many. Read by other threads. */
    volatile RunningTask progress = TaskKind.REBALANCE.toRunningTask(0, 0);

    private final String self;
    private final CollectableStore store;
    private final StorageClusterStateView stateView;
    private final Function<PoolMap.Member, PoolMemberClient> clientFactory;
    private final Function<PoolResource, Map<String, PoolSyncStatus>> pollMembers;
    private final Predicate<String> isUnreachable;
    private final Map<String, PoolMemberClient.Cursor> cursors = new HashMap<>();

    /** The deferred pieces that the cursor has already passed, by member. */
    private final Map<String, List<ChunkId>> deferredByMember = new HashMap<>();

    private final LongSupplier nanoClock;
    private @Nullable FailedFetches lastFailures;
    private long nextRetryNanos;

    /** Whether this pass retries the failed pieces. */
    private boolean retrying;

    /** The time that this pass has spent on retrying failed pieces. */
    private long retryElapsedNanos;

    private long storeGeneration;
    private long lastLossCheckNanos = System.nanoTime() - LOSS_CHECK_INTERVAL.toNanos();

    /** @param pollMembers queries the sync status of the other members */
    RebalancePassRunner(
            String self,
            CollectableStore store,
            StorageClusterStateView stateView,
            Function<PoolMap.Member, PoolMemberClient> clientFactory,
            Function<PoolResource, Map<String, PoolSyncStatus>> pollMembers,
            Predicate<String> isUnreachable,
            LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.self = self;
        this.store = store;
        this.stateView = stateView;
        this.clientFactory = clientFactory;
        this.pollMembers = pollMembers;
        this.isUnreachable = isUnreachable;
    }

    /** Makes the next pass a full scan. */
    void reset() {
        cursors.clear();
        completeNodes.clear();
        deferredByMember.clear();
        lastFailures = null;
    }

    static boolean isSteady(PoolResource pool) {
        return pool.state().equals("steady");
    }

    /**
     * Begins a pass.
     *
     * @return the collector of its failures, which keeps those of the last attempt unless a retry is due
     */
    FailedFetches begin(PoolResource pool, Instant now) {
        FailedFetches last = lastFailures;
        retrying = last == null || !isSteady(pool) || nanoClock.getAsLong() - nextRetryNanos >= 0;
        retryElapsedNanos = 0;
        progress = TaskKind.REBALANCE.toRunningTask(0, 0);
        FailedFetches failed = last == null || retrying ? new FailedFetches(self, stateView, pool, now) : last;
        lastFailures = failed;
        return failed;
    }

    /**
     * Fetches the other members' pieces, and then this member's share of all its pieces.
     *
     * @param memberOnlyFetcher creates a fetcher that does not use the other site
     */
    RebalanceResult run(
            PoolResource pool,
            RebalanceResult before,
            RebalanceFetcher fetcher,
            FailedFetches failed,
            Function<Predicate<PieceHeader>, RebalanceFetcher> memberOnlyFetcher)
            throws IOException {
        String mark = PoolSyncStatus.mark(pool);
        boolean first = before.pool().isEmpty();
        long damage = first ? store.totalDamagedFrames() : before.damage();
        long generation = store.frames(UUID.randomUUID()).generation();
        if (generation != storeGeneration) {
            completeNodes.clear(); // what was found may be a fossil by now, or damaged
            storeGeneration = generation;
        }

        // A leaving member may be unreachable, and the only one that has a piece.
        boolean shrinking = pool.members().size() > pool.goal().members().size();
        Set<ChunkId> proven = Set.of();
        if (first
                || !pool.leaving().isEmpty()
                || System.nanoTime() - lastLossCheckNanos > LOSS_CHECK_INTERVAL.toNanos()) {
            lastLossCheckNanos = System.nanoTime();
            proven = requiredPieces(shrinking);
        }
        // Poll before listing: all pieces of a member without writers then appear in the listing.
        Map<String, PoolSyncStatus> leavers = pool.leaving().isEmpty() ? Map.of() : pollMembers.apply(pool);
        boolean quiet = PoolSyncStatus.areLeaversQuiet(pool, leavers);
        boolean allAnswered = true;
        Set<String> answering = new HashSet<>();
        boolean rescan = false;
        Set<ChunkId> listed = new HashSet<>();
        for (PoolMap.Member member : pool.members()) {
            if (member.node().equals(self) || pool.isJoining(member.node())) {
                continue;
            }
            boolean all = !cursors.containsKey(member.node());
            Set<ChunkId> held = storedDeferredPieces();
            long fetched = fetcher.fetchedFrames;
            boolean answered =
                    pull(member, mark, fetcher, all, first && pool.isJoining(self) ? listed::addAll : _ -> {});
            // New nodes may have arrived below a piece that was already walked.
            rescan |= all && fetcher.fetchedFrames > fetched
                    || !storedDeferredPieces().containsAll(held);
            allAnswered &= answered;
            if (answered) {
                answering.add(member.node());
            }
            quiet &= answered
                    || !leavers.containsKey(member.node()) && pool.leaving().contains(member);
        }
        if (pool.isJoining(self) && cursors.isEmpty()) {
            return RebalanceResult.failed(
                    mark,
                    "cannot fetch its share: none of %s answers. Start one of them, if need be with a new store"
                            .formatted(String.join(", ", pool.map().nodes())));
        }
        if (rescan) {
            completeNodes.clear();
        }
        RebalanceResult walked = fetchShares(
                pool,
                rescan ? RebalanceResult.NONE : before,
                fetcher,
                failed,
                first && allAnswered && pool.isJoining(self) ? listed::contains : _ -> true);
        if (retrying) {
            nextRetryNanos = nanoClock.getAsLong()
                    + (retryElapsedNanos > LONG_ATTEMPT.toNanos() ? BACKOFF_FACTOR * retryElapsedNanos : 0);
        }
        if (!walked.problem().isEmpty()) {
            return walked;
        }
        Set<ChunkId> gone = new HashSet<>();
        for (ChunkId piece : allAnswered || shrinking ? proven : Set.<ChunkId>of()) {
            if (!store.holds(piece) && !failed.explainsAbsence(piece)) {
                gone.add(piece);
            }
        }
        if (!gone.isEmpty()) {
            // A backup that has expired since the pass began was not fetched, and is not lost.
            gone.retainAll(requiredPieces(shrinking));
        }
        if (!gone.isEmpty()) {
            BrokenBackups backups = stateView.backupsOf(gone);
            return RebalanceResult.failed(
                    mark,
                    "lacks "
                            + gone.size()
                            + " of the backups that it should have"
                            + (backups.isEmpty() ? "" : " (" + backups.summary() + ")")
                            + (allAnswered
                                    ? ", as do the others. The other site sends them to a pool of new stores"
                                    : ". Start the members that do not answer")
                            + (backups.isEmpty()
                                    ? "; else: holdfast verify --heal"
                                    : "; else: holdfast verify --heal. " + backups.remedy()));
        }
        allAnswered &= !fetcher.memberUnreachable;
        boolean leaverAnswers = !pool.goal().nodes().containsAll(answering);
        if (first && shrinking && !failed.summarize(allAnswered, leaverAnswers).blocksChange()) {
            fetchSparePieces(pool, memberOnlyFetcher);
        }
        return new RebalanceResult(
                mark,
                walked.through(),
                walked.skipped(),
                quiet,
                damage,
                "",
                failed.summarize(allAnswered, leaverAnswers));
    }

    /** The pieces that the cluster state now requires this member to have. */
    private Set<ChunkId> requiredPieces(boolean shrinking) {
        return Sets.difference(
                shrinking ? stateView.storedPieces() : stateView.confirmedPieces(), stateView.unexpirablePieces());
    }

    /** Returns the deferred pieces that this member stores, and of which it may lack nodes. */
    private Set<ChunkId> storedDeferredPieces() throws IOException {
        Set<ChunkId> held = new HashSet<>();
        for (ChunkId piece : Iterables.concat(deferredByMember.values())) {
            if (store.holds(piece)) {
                held.add(piece);
            }
        }
        return held;
    }

    /** Fetches the share of {@link StorageClusterStateView#sparePieces}, as far as members supply it: they may be partly swept. */
    private void fetchSparePieces(
            PoolResource pool, Function<Predicate<PieceHeader>, RebalanceFetcher> memberOnlyFetcher)
            throws IOException {
        Set<ChunkId> spare = stateView.sparePieces();
        if (spare.isEmpty()) {
            return;
        }
        try (RebalanceFetcher fetcher = memberOnlyFetcher.apply(piece -> spare.contains(piece.id()))) {
            for (String node : cursors.keySet()) {
                PoolMemberClient client = clientFactory.apply(pool.member(node).orElseThrow());
                var _ = client.forEachPage(
                        null,
                        page -> fetcher.pull(
                                client,
                                page.pieces().stream().filter(spare::contains).toList(),
                                true));
            }
            for (ChunkId id : spare) {
                Optional<PieceHeader> piece = fetcher.readIfWanted(id);
                if (piece.isPresent()) {
                    fetcher.fetchAvailable(piece.get());
                }
            }
        }
    }

    /** @return whether the member has answered */
    private boolean pull(
            PoolMap.Member member, String mark, RebalanceFetcher fetcher, boolean all, Consumer<List<ChunkId>> listed)
            throws IOException {
        if (isUnreachable.test(member.node())) {
            return false;
        }
        PoolMemberClient client = clientFactory.apply(member);
        List<ChunkId> before = all ? List.of() : deferredByMember.getOrDefault(member.node(), List.of());
        List<ChunkId> left = new ArrayList<>(retrying ? List.of() : before);
        try {
            if (retrying) {
                long began = nanoClock.getAsLong();
                for (List<ChunkId> some : Lists.partition(before, PoolMemberClient.MAX_PIECES)) {
                    left.addAll(fetcher.pull(client, some, true));
                }
                retryElapsedNanos += nanoClock.getAsLong() - began;
            }
            cursors.put(member.node(), client.forEachPage(cursors.get(member.node()), page -> {
                if (!page.syncStatus().pool().equals(mark) && !page.pieces().isEmpty()) {
                    stopIfEmpty();
                }
                listed.accept(page.pieces());
                left.addAll(fetcher.pull(client, page.pieces(), all));
            }));
            deferredByMember.put(member.node(), left);
            unreachedMembers.remove(member.node());
            return true;
        } catch (RemoteException e) {
            LOG.debug("Could not pull from storage {}; will retry: {}", member.node(), e.getMessage());
            cursors.remove(member.node());
            unreachedMembers.add(member.node());
            return false;
        }
    }

    /**
     * Ends the pass of an empty store whose map another member does not share. Its node may not have read of its eviction yet, and only an
     * empty store rejoins ({@link PoolRebuildRules}).
     */
    private void stopIfEmpty() throws InterruptedIOException {
        if (store.usage().frames() == 0) {
            throw new InterruptedIOException("another member has a different map");
        }
    }

    /** Fetches the share of new pieces, of pieces skipped earlier, and, if a retry is due, of failed pieces. */
    private RebalanceResult fetchShares(
            PoolResource pool,
            RebalanceResult before,
            RebalanceFetcher fetcher,
            FailedFetches failed,
            Predicate<ChunkId> belongsToPool)
            throws IOException {
        String mark = PoolSyncStatus.mark(pool);
        List<ChunkStore.TailEntry> fresh = store.pieces(before.through(), Integer.MAX_VALUE);
        List<ChunkId> pieces = new ArrayList<>();
        fresh.forEach(piece -> pieces.add(piece.id()));
        boolean all = !fresh.isEmpty() || retrying && !before.messages().isEmpty();
        if (all) {
            pieces.addAll(before.skipped());
        }
        Set<ChunkId> skipped = new HashSet<>(all ? Set.of() : before.skipped());
        skipped.addAll(storedDeferredPieces());

        int done = 0;
        for (ChunkId id : pieces) {
            progress = TaskKind.REBALANCE.toRunningTask(done++, pieces.size());
            Optional<PieceHeader> piece = fetcher.readIfWanted(id);
            if (piece.isEmpty()) {
                if (store.holds(id)) {
                    skipped.add(id);
                }
                continue;
            }
            if (!belongsToPool.test(id)) {
                return RebalanceResult.failed(
                        mark,
                        "has backup "
                                + piece.get().record().piece()
                                + ", which the pool does not. A new member needs an empty store: move its folder away, then: holdfast storage give-up --help");
            }
            long began = nanoClock.getAsLong();
            if (failed.contains(id) || !fetcher.fetchShare(piece.get())) {
                skipped.add(id);
                retryElapsedNanos += before.skipped().contains(id) ? nanoClock.getAsLong() - began : 0;
            }
        }
        if (fetcher.missingNodes > 0) {
            return RebalanceResult.failed(mark, failed.lostNodesMessage());
        }
        return new RebalanceResult(
                mark,
                fresh.isEmpty() ? before.through() : fresh.getLast().after(),
                skipped,
                false,
                0,
                "",
                FailedFetches.Summary.NONE);
    }
}
