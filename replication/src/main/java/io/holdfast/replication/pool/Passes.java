package io.holdfast.replication.pool;

import io.holdfast.agent.wire.RemoteException;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.CollectedStore;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.gc.FrameSet;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The passes of a {@link Leveller}, and what one remembers for the next: how far the others' pieces were listed. For one thread. */
final class Passes {
    private static final Logger LOG = LoggerFactory.getLogger(Leveller.class);

    /** So often the record is searched for pieces that no member has. */
    private static final Duration PROVE_EVERY = Duration.ofMinutes(1);

    /** Nodes below which this member has its share. */
    final FrameSet seen = new FrameSet();

    private final String self;
    private final CollectedStore store;
    private final PoolRecord record;
    private final Function<PoolMap.Member, MemberClient> dial;
    private final Arrivals arrivals;
    private final Function<PoolResource, Map<String, PoolStanding>> listen;
    private final Predicate<String> isSilent;
    private final Map<String, MemberClient.Cursor> cursors = new HashMap<>();
    private long seenAt;
    private long provenAt = System.nanoTime() - PROVE_EVERY.toNanos();

    /** @param listen asks the other members how far they are */
    Passes(
            String self,
            CollectedStore store,
            PoolRecord record,
            Function<PoolMap.Member, MemberClient> dial,
            Arrivals arrivals,
            Function<PoolResource, Map<String, PoolStanding>> listen,
            Predicate<String> isSilent) {
        this.self = self;
        this.store = store;
        this.record = record;
        this.dial = dial;
        this.arrivals = arrivals;
        this.listen = listen;
        this.isSilent = isSilent;
    }

    /** The next pass looks at everything. */
    void forget() {
        cursors.clear();
        seen.clear();
    }

    /**
     * Takes the pieces that the others have, and then its share of all that it has.
     *
     * @param nearOnly fetches some pieces from the members alone
     */
    Found make(
            PoolResource pool,
            Found before,
            Fetching fetching,
            Arrears arrears,
            Function<Predicate<PieceHeader>, Fetching> nearOnly)
            throws IOException {
        String mark = PoolStanding.mark(pool);
        boolean first = before.pool().isEmpty();
        long damage = first ? store.damageFound() : before.damage();
        long generation = store.frames(UUID.randomUUID()).generation();
        if (generation != seenAt) {
            seen.clear(); // what was found may be a fossil by now, or damaged
            seenAt = generation;
        }

        // Who is to go may be silent, and the only one that has a piece.
        boolean parting = pool.members().size() > pool.goal().members().size();
        Set<ChunkId> proven = Set.of();
        if (first
                || !pool.leaving().isEmpty()
                || System.nanoTime() - provenAt > PROVE_EVERY.toNanos()) {
            provenAt = System.nanoTime();
            proven = parting ? record.stored() : record.proven();
        }
        // In this order: who is quiet has part in no piece that is not listed afterwards.
        Map<String, PoolStanding> leavers =
                pool.leaving().isEmpty() ? Map.of() : listen.apply(pool);
        boolean quiet = PoolStanding.areLeaversQuiet(pool, leavers);
        boolean everybody = true;
        Set<String> answering = new HashSet<>();
        boolean again = false;
        Set<ChunkId> listed = new HashSet<>();
        for (PoolMap.Member member : pool.members()) {
            if (member.node().equals(self) || pool.isJoining(member.node())) {
                continue;
            }
            boolean all = !cursors.containsKey(member.node());
            long fetched = fetching.fetched;
            boolean answered =
                    pull(
                            member,
                            fetching,
                            all,
                            first && pool.isJoining(self) ? listed::addAll : _ -> {});
            again |= all && fetching.fetched > fetched;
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
            return Found.failed(
                    mark,
                    "cannot fetch its share: none of "
                            + String.join(", ", pool.map().nodes())
                            + " answers. Start one of them, if need be with a new store");
        }
        if (again) {
            seen.clear();
        }
        Found walked =
                walk(
                        pool,
                        again ? Found.NONE : before,
                        fetching,
                        first && everybody && pool.isJoining(self) ? listed::contains : _ -> true);
        if (!walked.problem().isEmpty()) {
            return walked;
        }
        long gone = 0;
        for (ChunkId piece : everybody || parting ? proven : Set.<ChunkId>of()) {
            gone += store.holds(piece) || arrears.explains(piece) ? 0 : 1;
        }
        if (gone > 0) {
            return Found.failed(
                    mark,
                    "lacks "
                            + gone
                            + " of the pieces that the record proves to be there"
                            + (everybody
                                    ? ", as do the others. The other site sends them to a pool of new stores"
                                    : ". Start the members that do not answer")
                            + "; else: holdfast verify --heal, and end those that it still names: holdfast expire --help");
        }
        everybody &= !fetching.unheard;
        boolean leaverAnswers = !pool.goal().nodes().containsAll(answering);
        if (first && parting && !arrears.told(everybody, leaverAnswers).barsChange()) {
            takeSpare(pool, nearOnly);
        }
        return new Found(
                mark,
                walked.through(),
                walked.skipped(),
                quiet,
                damage,
                "",
                arrears.told(everybody, leaverAnswers));
    }

    /** Takes its share of {@link PoolRecord#spare} pieces, as far as members give it: they may have been swept in part. */
    private void takeSpare(PoolResource pool, Function<Predicate<PieceHeader>, Fetching> nearOnly)
            throws IOException {
        Set<ChunkId> spare = record.spare();
        if (spare.isEmpty()) {
            return;
        }
        try (Fetching fetching = nearOnly.apply(piece -> spare.contains(piece.id()))) {
            for (String node : cursors.keySet()) {
                MemberClient client = dial.apply(pool.member(node).orElseThrow());
                var _ =
                        client.pages(
                                null,
                                page ->
                                        fetching.pull(
                                                client,
                                                page.pieces().stream()
                                                        .filter(spare::contains)
                                                        .toList(),
                                                true));
            }
            for (ChunkId id : spare) {
                Optional<PieceHeader> piece = fetching.wanted(id);
                if (piece.isPresent()) {
                    fetching.gather(piece.get());
                }
            }
        }
    }

    /** @return whether the member has answered */
    private boolean pull(
            PoolMap.Member member, Fetching fetching, boolean all, Consumer<List<ChunkId>> listed)
            throws IOException {
        if (isSilent.test(member.node())) {
            return false;
        }
        MemberClient client = dial.apply(member);
        try {
            cursors.put(
                    member.node(),
                    client.pages(
                            cursors.get(member.node()),
                            page -> {
                                listed.accept(page.pieces());
                                fetching.pull(client, page.pieces(), all);
                            }));
            return true;
        } catch (RemoteException e) {
            LOG.debug("Storage {} is asked again: {}", member.node(), e.getMessage());
            cursors.remove(member.node());
            return false;
        }
    }

    /** Completes the pieces that have come since, and those that were not wanted then. */
    private Found walk(
            PoolResource pool, Found before, Fetching fetching, Predicate<ChunkId> isOfPool)
            throws IOException {
        String mark = PoolStanding.mark(pool);
        List<ChunkStore.Tailed> fresh = store.pieces(before.through(), Integer.MAX_VALUE);
        List<ChunkId> pieces = new ArrayList<>();
        fresh.forEach(piece -> pieces.add(piece.id()));
        if (!fresh.isEmpty()) {
            pieces.addAll(before.skipped());
        }
        Set<ChunkId> skipped = new HashSet<>(fresh.isEmpty() ? before.skipped() : Set.of());

        for (ChunkId id : pieces) {
            Optional<PieceHeader> piece = fetching.wanted(id);
            if (piece.isEmpty()) {
                if (store.holds(id)) {
                    skipped.add(id);
                }
                continue;
            }
            if (!isOfPool.test(id)) {
                return Found.failed(
                        mark,
                        "has piece "
                                + piece.get().record().piece()
                                + ", which the pool has not. Who joins needs an empty store: move its folder away, then: holdfast storage give-up --help");
            }
            if (fetching.complete(piece.get())) {
                arrivals.levelled(id);
            } else {
                skipped.add(id);
            }
        }
        if (fetching.lackingNodes > 0) {
            return Found.failed(
                    mark,
                    "lacks nodes of manifests that neither the others nor the other site give, so it cannot tell what is garbage."
                            + " See: holdfast verify --heal; and end the pieces that it still names: holdfast expire --help");
        }
        return new Found(
                mark,
                fresh.isEmpty() ? before.through() : fresh.getLast().after(),
                skipped,
                false,
                0,
                "",
                Arrears.Told.NONE);
    }
}
