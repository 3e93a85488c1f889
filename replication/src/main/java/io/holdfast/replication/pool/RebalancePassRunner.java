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
    static final int RESTS = 4;

    private static final Duration LONG_TRY = Duration.ofSeconds(1);

    /** How often the cluster state is searched for pieces that no member has. */
    private static final Duration PROVE_EVERY = Duration.ofMinutes(1);

    /** Nodes below which this member has its share. */
    final FrameSet seen = new FrameSet();

    /** The members whose pieces could not be listed at the last try. Other threads read it. */
    final Set<String> unreached = ConcurrentHashMap.newKeySet();

    /** How many pieces this pass has walked, out of how many. Read by other threads. */
    volatile RunningTask progress = TaskKind.REBALANCE.at(0, 0);

    private final String self;
    private final CollectableStore store;
    private final StorageClusterStateView record;
    private final Function<PoolMap.Member, PoolMemberClient> dial;
    private final Function<PoolResource, Map<String, PoolSyncStatus>> listen;
    private final Predicate<String> isSilent;
    private final Map<String, PoolMemberClient.Cursor> cursors = new HashMap<>();

    /** The deferred pieces that the cursor has already passed, by member. */
    private final Map<String, List<ChunkId>> putOff = new HashMap<>();

    private final LongSupplier nanos;
    private @Nullable FailedFetches lastTry;
    private long nextTry;

    /** Whether this pass retries the failed pieces. */
    private boolean trying;

    /** The time that this pass has spent on retrying failed pieces. */
    private long tried;

    private long seenAt;
    private long provenAt = System.nanoTime() - PROVE_EVERY.toNanos();

    /** @param pollMembers queries the sync status of the other members */
    RebalancePassRunner(
            String self,
            CollectableStore store,
            StorageClusterStateView record,
            Function<PoolMap.Member, PoolMemberClient> dial,
            Function<PoolResource, Map<String, PoolSyncStatus>> listen,
            Predicate<String> isSilent,
            LongSupplier nanos) {
        this.nanos = nanos;
        this.self = self;
        this.store = store;
        this.record = record;
        this.dial = dial;
        this.listen = listen;
        this.isSilent = isSilent;
    }

    /** Makes the next pass a full scan. */
    void forget() {
        cursors.clear();
        seen.clear();
        putOff.clear();
        lastTry = null;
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
        FailedFetches last = lastTry;
        trying = last == null || !isSteady(pool) || nanos.getAsLong() - nextTry >= 0;
        tried = 0;
        progress = TaskKind.REBALANCE.at(0, 0);
        FailedFetches failed =
                last == null || trying ? new FailedFetches(self, record, pool, now) : last;
        lastTry = failed;
        return failed;
    }

    /**
     * Fetches the other members' pieces, and then this member's share of all its pieces.
     *
     * @param memberOnlyFetcher creates a fetcher that does not use the other site
     */
    RebalanceResult make(
            PoolResource pool,
            RebalanceResult before,
            RebalanceFetcher fetcher,
            FailedFetches failed,
            Function<Predicate<PieceHeader>, RebalanceFetcher> nearOnly)
            throws IOException {
        String mark = PoolSyncStatus.mark(pool);
        boolean first = before.pool().isEmpty();
        long damage = first ? store.damageFound() : before.damage();
        long generation = store.frames(UUID.randomUUID()).generation();
        if (generation != seenAt) {
            seen.clear(); // what was found may be a fossil by now, or damaged
            seenAt = generation;
        }

        // A leaving member may be unreachable, and the only one that has a piece.
        boolean parting = pool.members().size() > pool.goal().members().size();
        Set<ChunkId> proven = Set.of();
        if (first
                || !pool.leaving().isEmpty()
                || System.nanoTime() - provenAt > PROVE_EVERY.toNanos()) {
            provenAt = System.nanoTime();
            proven = required(parting);
        }
        // Poll before listing: all pieces of a member without writers then appear in the listing.
        Map<String, PoolSyncStatus> leavers =
                pool.leaving().isEmpty() ? Map.of() : listen.apply(pool);
        boolean quiet = PoolSyncStatus.areLeaversQuiet(pool, leavers);
        boolean everybody = true;
        Set<String> answering = new HashSet<>();
        boolean again = false;
        Set<ChunkId> listed = new HashSet<>();
        for (PoolMap.Member member : pool.members()) {
            if (member.node().equals(self) || pool.isJoining(member.node())) {
                continue;
            }
            boolean all = !cursors.containsKey(member.node());
            Set<ChunkId> held = heldPutOff();
            long fetched = fetcher.fetched;
            boolean answered =
                    pull(
                            member,
                            mark,
                            fetcher,
                            all,
                            first && pool.isJoining(self) ? listed::addAll : _ -> {});
            // New nodes may have arrived below a piece that was already walked.
            again |= all && fetcher.fetched > fetched || !heldPutOff().containsAll(held);
            everybody &= answered;
            if (answered) {
                answering.add(member.node());
            }
            quiet &=
                    answered
                            || !leavers.containsKey(member.node())
                                    && pool.leaving().contains(member);
        }
        if (pool.isJoining(self) && cursors.isEmpty()) {
            return RebalanceResult.failed(
                    mark,
                    "cannot fetch its share: none of "
                            + String.join(", ", pool.map().nodes())
                            + " answers. Start one of them, if need be with a new store");
        }
        if (again) {
            seen.clear();
        }
        RebalanceResult walked =
                walk(
                        pool,
                        again ? RebalanceResult.NONE : before,
                        fetcher,
                        failed,
                        first && everybody && pool.isJoining(self) ? listed::contains : _ -> true);
        if (trying) {
            nextTry = nanos.getAsLong() + (tried > LONG_TRY.toNanos() ? RESTS * tried : 0);
        }
        if (!walked.problem().isEmpty()) {
            return walked;
        }
        Set<ChunkId> gone = new HashSet<>();
        for (ChunkId piece : everybody || parting ? proven : Set.<ChunkId>of()) {
            if (!store.holds(piece) && !failed.explains(piece)) {
                gone.add(piece);
            }
        }
        if (!gone.isEmpty()) {
            // A backup that has expired since the pass began was not fetched, and is not lost.
            gone.retainAll(required(parting));
        }
        if (!gone.isEmpty()) {
            BrokenBackups backups = record.backupsOf(gone);
            return RebalanceResult.failed(
                    mark,
                    "lacks "
                            + gone.size()
                            + " of the backups that it should have"
                            + (backups.isEmpty() ? "" : " (" + backups.which() + ")")
                            + (everybody
                                    ? ", as do the others. The other site sends them to a pool of new stores"
                                    : ". Start the members that do not answer")
                            + (backups.isEmpty()
                                    ? "; else: holdfast verify --heal"
                                    : "; else: holdfast verify --heal. " + backups.remedy()));
        }
        everybody &= !fetcher.unheard;
        boolean leaverAnswers = !pool.goal().nodes().containsAll(answering);
        if (first && parting && !failed.told(everybody, leaverAnswers).barsChange()) {
            takeSpare(pool, nearOnly);
        }
        return new RebalanceResult(
                mark,
                walked.through(),
                walked.skipped(),
                quiet,
                damage,
                "",
                failed.told(everybody, leaverAnswers));
    }

    /** The pieces that the cluster state now requires this member to have. */
    private Set<ChunkId> required(boolean parting) {
        return Sets.difference(parting ? record.stored() : record.proven(), record.unendable());
    }

    /** Returns the deferred pieces that this member stores, and of which it may lack nodes. */
    private Set<ChunkId> heldPutOff() throws IOException {
        Set<ChunkId> held = new HashSet<>();
        for (ChunkId piece : Iterables.concat(putOff.values())) {
            if (store.holds(piece)) {
                held.add(piece);
            }
        }
        return held;
    }

    /** Fetches the share of {@link StorageClusterStateView#sparePieces}, as far as members supply it: they may be partly swept. */
    private void takeSpare(
            PoolResource pool, Function<Predicate<PieceHeader>, RebalanceFetcher> nearOnly)
            throws IOException {
        Set<ChunkId> spare = record.spare();
        if (spare.isEmpty()) {
            return;
        }
        try (RebalanceFetcher fetcher = nearOnly.apply(piece -> spare.contains(piece.id()))) {
            for (String node : cursors.keySet()) {
                PoolMemberClient client = dial.apply(pool.member(node).orElseThrow());
                var _ =
                        client.pages(
                                null,
                                page ->
                                        fetcher.pull(
                                                client,
                                                page.pieces().stream()
                                                        .filter(spare::contains)
                                                        .toList(),
                                                true));
            }
            for (ChunkId id : spare) {
                Optional<PieceHeader> piece = fetcher.wanted(id);
                if (piece.isPresent()) {
                    fetcher.gather(piece.get());
                }
            }
        }
    }

    /** @return whether the member has answered */
    private boolean pull(
            PoolMap.Member member,
            String mark,
            RebalanceFetcher fetcher,
            boolean all,
            Consumer<List<ChunkId>> listed)
            throws IOException {
        if (isSilent.test(member.node())) {
            return false;
        }
        PoolMemberClient client = dial.apply(member);
        List<ChunkId> before = all ? List.of() : putOff.getOrDefault(member.node(), List.of());
        List<ChunkId> left = new ArrayList<>(trying ? List.of() : before);
        try {
            if (trying) {
                long began = nanos.getAsLong();
                for (List<ChunkId> some : Lists.partition(before, PoolMemberClient.MAX_PIECES)) {
                    left.addAll(fetcher.pull(client, some, true));
                }
                tried += nanos.getAsLong() - began;
            }
            cursors.put(
                    member.node(),
                    client.pages(
                            cursors.get(member.node()),
                            page -> {
                                if (!page.standing().pool().equals(mark)
                                        && !page.pieces().isEmpty()) {
                                    stopIfEmpty();
                                }
                                listed.accept(page.pieces());
                                left.addAll(fetcher.pull(client, page.pieces(), all));
                            }));
            putOff.put(member.node(), left);
            unreached.remove(member.node());
            return true;
        } catch (RemoteException e) {
            LOG.debug("Could not pull from storage {}; will retry: {}", member.node(), e.getMessage());
            cursors.remove(member.node());
            unreached.add(member.node());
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
    private RebalanceResult walk(
            PoolResource pool,
            RebalanceResult before,
            RebalanceFetcher fetcher,
            FailedFetches failed,
            Predicate<ChunkId> isOfPool)
            throws IOException {
        String mark = PoolSyncStatus.mark(pool);
        List<ChunkStore.TailEntry> fresh = store.pieces(before.through(), Integer.MAX_VALUE);
        List<ChunkId> pieces = new ArrayList<>();
        fresh.forEach(piece -> pieces.add(piece.id()));
        boolean all = !fresh.isEmpty() || trying && !before.trouble().isEmpty();
        if (all) {
            pieces.addAll(before.skipped());
        }
        Set<ChunkId> skipped = new HashSet<>(all ? Set.of() : before.skipped());
        skipped.addAll(heldPutOff());

        int done = 0;
        for (ChunkId id : pieces) {
            progress = TaskKind.REBALANCE.at(done++, pieces.size());
            Optional<PieceHeader> piece = fetcher.wanted(id);
            if (piece.isEmpty()) {
                if (store.holds(id)) {
                    skipped.add(id);
                }
                continue;
            }
            if (!isOfPool.test(id)) {
                return RebalanceResult.failed(
                        mark,
                        "has backup "
                                + piece.get().record().piece()
                                + ", which the pool does not. A new member needs an empty store: move its folder away, then: holdfast storage give-up --help");
            }
            long began = nanos.getAsLong();
            if (failed.has(id) || !fetcher.complete(piece.get())) {
                skipped.add(id);
                tried += before.skipped().contains(id) ? nanos.getAsLong() - began : 0;
            }
        }
        if (fetcher.lackingNodes > 0) {
            return RebalanceResult.failed(mark, failed.ofLostNodes());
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
