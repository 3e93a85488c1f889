package io.holdfast.node.stores;

import com.google.common.collect.Sets;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Mender;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.Verifier;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.Pools;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.pool.Leveller;
import io.holdfast.replication.ship.Scrub;
import io.holdfast.replication.state.Awaited;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Expiry;
import io.holdfast.replication.state.JobRecord;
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
 * Keeps this node's store sound: a {@link Scrub} reads it through, and what is damaged or gone is put back
 * from the other site's store, also while a restore waits for it.
 */
public final class StoreCare implements AutoCloseable {
    private final Scrub scrub;
    private final Verifier verifier;

    /**
     * @param own where this store is served
     * @param shipping knows the other site's store, and tells others of damage in this one
     * @param folder where it is noted how far the scrub is
     */
    public StoreCare(
            FolderChunkStore store,
            Endpoint own,
            Site site,
            ClusterLog log,
            Shipping shipping,
            PoolMember member,
            Path folder,
            InstantSource clock) {
        Leveller leveller = member.leveller();
        Mender mender =
                new Mender(store, leveller.sources(), piece -> member.budget(member.payer(piece)));
        store.mendWith(mender);
        this.scrub =
                new Scrub(
                        store,
                        mender,
                        // In a pool its leveller looks after them.
                        () ->
                                leveller.isPooled()
                                        ? Optional.of(Set.of())
                                        : proven(log.state(), own, site)
                                                .map(pieces ->
                                                        Sets.difference(
                                                                pieces, member.givenUp().keySet())),
                        folder,
                        store.bucket()
                                .map(bucket ->
                                        Scrub.Options.DEFAULT.onceIn(bucket.settings().scrub()))
                                .orElse(Scrub.Options.DEFAULT),
                        clock);
        scrub.excuses(member::unendable);
        this.verifier =
                new Verifier(
                        store,
                        mender,
                        () ->
                                Sets.union(
                                        expected(log.state(), own, site, store.incarnation()),
                                        leveller.expected()));
        shipping.tells(
                () ->
                        Stream.of(
                                        store.failure().stream().map(Verifier::failed),
                                        sentences(scrub.report()).stream(),
                                        leveller.sentences().stream())
                                .flatMap(some -> some)
                                .toList(),
                () -> Stream.concat(leveller.notes().stream(), notes(scrub).stream()).toList());
    }

    public void start() {
        scrub.start();
    }

    /** Reads the store through when an operator asks for it. */
    public Verifier verifier() {
        return verifier;
    }

    /** Nobody can end such a piece; as damage it would keep everybody's backups from being shown as protected. */
    static List<String> notes(Scrub scrub) {
        return scrub.excusedNoRoom().stream()
                .map(why ->
                        why
                                + ". That client is revoked, and a lock or a hold keeps the piece. It may be shown DR_PROTECTED, and only the other site has it whole: make room")
                .toList();
    }

    /** What is wrong with the store, in a sentence; empty when nothing is known to be. */
    static List<String> sentences(Scrub.Report report) {
        if (!report.lost().isEmpty()) {
            Map.Entry<ChunkId, String> first = report.lost().entrySet().iterator().next();
            return List.of(
                    "whole at neither site: %s%d chunks, for example %s (%s). The next backup"
                                    .formatted(
                                            report.lost().size() < Scrub.MAX_TOLD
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
                            + ". Make room; or revoke the client, and end such pieces: holdfast expire --help");
        }
        return report.isHurt()
                ? List.of(
                        "%d chunks are damaged and %d pieces are gone; they are put back from the other site"
                                .formatted(report.damaged(), report.gone()))
                : List.of();
    }

    /**
     * The PIECE frames that a store has, if the record is right: of the pieces that both sites were seen to
     * have and that no site has let go since. Empty while there is no record.
     */
    public static Optional<Set<ChunkId>> proven(ClusterState state, Endpoint own, Site site) {
        if (!state.isSeeded()) {
            return Optional.empty();
        }
        return Optional.of(pieces(state, own, site, isProven(state, site)));
    }

    /** A store may have taken over without a revoked client's pieces: to fetch them could fill its disk. */
    private static Predicate<JobRecord> isProven(ClusterState state, Site site) {
        Awaited awaited = new Awaited(state);
        return job ->
                job.isProtected()
                        && job.row().filter(row -> awaited.isLeftAtDr(row, site)).isEmpty();
    }

    /** As {@link #proven}, and the pieces that were made at this site: in a pool each member has a share of them. */
    static Set<ChunkId> stored(ClusterState state, Endpoint own, Site site) {
        if (!state.isSeeded()) {
            return Set.of();
        }
        Awaited awaited = new Awaited(state);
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
                    "cannot know what it should have: its node has not read the record yet");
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
        RecordView lookup = RecordView.in(state);
        Set<UUID> lost = state.lostPieces();
        // A member that leaves gets no new piece, and the others answer for the old ones.
        Optional<Endpoint> name =
                Pools.nameOf(state, own).filter(_ -> !Pools.isLeaving(state, own));
        Set<ChunkId> pieces = new HashSet<>();
        for (JobRecord job : state.jobs()) {
            boolean here =
                    stored.test(job)
                            && !job.isExpired()
                            && !lost.contains(job.id())
                            && job.row()
                                    .map(row -> Identifier.parse(row.location()))
                                    .flatMap(at -> Peers.storageAt(lookup, at, site))
                                    .filter(at -> name.equals(Optional.of(at)))
                                    .isPresent();
            if (here) {
                job.pieceHeader().ifPresent(pieces::add);
            }
        }
        state.expiries().stream().map(Expiry::header).forEach(pieces::remove);
        return pieces;
    }

    @Override
    public void close() {
        verifier.close();
        scrub.close();
    }
}
