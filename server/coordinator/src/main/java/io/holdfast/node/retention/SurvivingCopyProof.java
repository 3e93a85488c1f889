package io.holdfast.node.retention;

import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Response;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcService;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Proof that the stores of one site hold the pieces that it keeps (G5), so that the other site's store may delete them. Pure.
 *
 * <p>The numbered G rules are defined in libs/chunk-store/GC.md.
 *
 * @param queries the cluster state from before the stores were queried
 * @param responses the stores' responses about the PIECE frames of {@code queriedPieces}
 * @param queriedPieces the expired pieces that one site still keeps, in request order
 */
record SurvivingCopyProof(StateQueries queries, List<Response> responses, List<ExpiredPiece> queriedPieces) {
    SurvivingCopyProof {
        responses = List.copyOf(responses);
        queriedPieces = List.copyOf(queriedPieces);
    }

    /** Returns the pieces that have expired at both sites, up to the limit of one request. */
    static List<ExpiredPiece> expiredEverywhere(ClusterState state) {
        return state.expiries().stream()
                .filter(ExpiredPiece::isExpiredEverywhere)
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /**
     * Returns the pieces that one site still keeps, up to the limit of one request. Newest first: older ones are already
     * deleted.
     */
    static List<ExpiredPiece> keptByOneSite(ClusterState state) {
        return state.expiries().stream()
                .filter(e -> !e.isExpiredEverywhere())
                .sorted(Comparator.comparingLong(ExpiredPiece::timeMicros).reversed())
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /** Whether a site deletes pieces that the other site keeps, which requires proof of those copies. */
    static boolean isNeededAt(ClusterState state, Site site) {
        return state.expiries().stream().anyMatch(e -> !e.isExpiredEverywhere() && e.isExpiredAt(site));
    }

    /** Returns the pieces that a store's counterparts at the other site hold completely; empty if that site is abandoned. */
    Set<UUID> heldByCounterparts(StoreGcClients.Store store) {
        Site keeper = store.site().peer();
        if (queries.state().isAbandoned(keeper)) {
            return Set.of();
        }
        Set<Endpoint> counterparts = queries.devices().stream()
                .filter(d -> queries.addressAt(d.storage(), store.site())
                        .filter(store.name()::equals)
                        .isPresent())
                .flatMap(d -> queries.addressAt(d.storage(), keeper).stream())
                .filter(e -> !e.equals(store.name()))
                .collect(Collectors.toSet());
        Set<UUID> held = new HashSet<>();
        for (Endpoint name : counterparts) {
            StoreGcClients.completeAtAll(responses, name).stream()
                    .forEach(i -> held.add(queriedPieces.get(i).piece()));
        }
        return Collections.unmodifiableSet(held);
    }

    /**
     * Returns the expired pieces that are no longer GC roots at a store.
     *
     * @param hasTombstone whether the catalog of the store's site has a piece's tombstone
     */
    List<ExpiredPiece> deletablePieces(StoreGcClients.Store store, Predicate<UUID> hasTombstone) {
        Set<UUID> heldElsewhere = heldByCounterparts(store);
        return Stream.concat(expiredEverywhere(queries.state()).stream(), queriedPieces.stream())
                .filter(e -> e.isExpiredAt(store.site()))
                .filter(e ->
                        !decide(store, e, heldElsewhere, hasTombstone, true).stays())
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /** Builds the inputs of a GC order for a store; see {@link #deletablePieces}. */
    StoreGcDriver.Known toInputs(
            StoreGcClients.Store store, Predicate<UUID> hasTombstone, long skewMillis, GcStanding standing) {
        List<ExpiredPiece> deletable = deletablePieces(store, hasTombstone);
        return new StoreGcDriver.Known(
                deletable.stream().map(ExpiredPiece::header).collect(Collectors.toSet()),
                new StoreGcDriver.Proof(
                        isNeededAt(queries.state(), store.site()),
                        deletable.stream()
                                .filter(e -> !e.isExpiredEverywhere())
                                .map(ExpiredPiece::header)
                                .collect(Collectors.toSet())),
                skewMillis,
                standing);
    }

    /**
     * Decides whether a store keeps an expired piece.
     *
     * @param heldElsewhere the result of {@link #heldByCounterparts}
     * @param irreversible whether the expiry would survive a forced failover
     */
    ExpiredPieceRules decide(
            StoreGcClients.Store store,
            ExpiredPiece expiry,
            Set<UUID> heldElsewhere,
            Predicate<UUID> hasTombstone,
            boolean irreversible) {
        return ExpiredPieceRules.of(
                expiry,
                store.site(),
                new ExpiredPieceRules.Known(
                        irreversible,
                        hasTombstone.test(expiry.piece()),
                        heldElsewhere.contains(expiry.piece()),
                        queries.state().holdOn(expiry.piece(), expiry.client()).isPresent()));
    }

    /** Counts the queried pieces that no store holds; 0 while a store of a site that is not abandoned is unreachable. */
    int countMissingEverywhere() {
        boolean known = responses.stream()
                .filter(s -> !queries.state().isAbandoned(s.store().site()))
                .allMatch(Response::reachable);
        if (!known) {
            return 0;
        }
        BitSet held = new BitSet();
        responses.stream().filter(Response::reachable).forEach(s -> held.or(s.heldPieces()));
        return queriedPieces.size() - held.cardinality();
    }
}
