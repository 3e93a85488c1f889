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
 * @param queries the cluster state from before the stores were queried
 * @param responses the stores' responses about the PIECE frames of {@code queriedPieces}
 * @param queriedPieces the expired pieces that one site still keeps, in request order
 */
record SurvivingCopyProof(StateQueries lookup, List<Response> seen, List<ExpiredPiece> asked) {
    SurvivingCopyProof {
        seen = List.copyOf(seen);
        asked = List.copyOf(asked);
    }

    /** Returns the pieces that have expired at both sites, up to the limit of one request. */
    static List<ExpiredPiece> ending(ClusterState state) {
        return state.expiries().stream()
                .filter(ExpiredPiece::isEverywhere)
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /**
     * Returns the pieces that one site still keeps, up to the limit of one request. Newest first: older ones are already
     * deleted.
     */
    static List<ExpiredPiece> kept(ClusterState state) {
        return state.expiries().stream()
                .filter(e -> !e.isEverywhere())
                .sorted(Comparator.comparingLong(ExpiredPiece::timeMicros).reversed())
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /** Whether a site deletes pieces that the other site keeps, which requires proof of those copies. */
    static boolean concern(ClusterState state, Site site) {
        return state.expiries().stream().anyMatch(e -> !e.isEverywhere() && e.isAt(site));
    }

    /** Returns the pieces that a store's counterparts at the other site hold completely; empty if that site is abandoned. */
    Set<UUID> ofCounterpart(StoreGcClients.Store store) {
        Site keeper = store.site().peer();
        if (lookup.state().isAbandoned(keeper)) {
            return Set.of();
        }
        Set<Endpoint> counterparts =
                lookup.devices().stream()
                        .filter(d ->
                                lookup.at(d.storage(), store.site())
                                        .filter(store.name()::equals)
                                        .isPresent())
                        .flatMap(d -> lookup.at(d.storage(), keeper).stream())
                        .filter(e -> !e.equals(store.name()))
                        .collect(Collectors.toSet());
        Set<UUID> held = new HashSet<>();
        for (Endpoint name : counterparts) {
            StoreGcClients.proven(seen, name).stream().forEach(i -> held.add(asked.get(i).piece()));
        }
        return held;
    }

    /**
     * Returns the expired pieces that are no longer GC roots at a store.
     *
     * @param hasTombstone whether the catalog of the store's site has a piece's tombstone
     */
    List<ExpiredPiece> letGo(StoreGcClients.Store store, Predicate<UUID> buried) {
        Set<UUID> elsewhere = ofCounterpart(store);
        return Stream.concat(ending(lookup.state()).stream(), asked.stream())
                .filter(e -> e.isAt(store.site()))
                .filter(e -> !fate(store, e, elsewhere, buried, true).stays())
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /** Builds the inputs of a GC order for a store; see {@link #deletablePieces}. */
    StoreGcDriver.Known known(
            StoreGcClients.Store store,
            Predicate<UUID> buried,
            long skewMillis,
            GcStanding standing) {
        List<ExpiredPiece> letGo = letGo(store, buried);
        return new StoreGcDriver.Known(
                letGo.stream().map(ExpiredPiece::header).collect(Collectors.toSet()),
                new StoreGcDriver.Proof(
                        concern(lookup.state(), store.site()),
                        letGo.stream()
                                .filter(e -> !e.isEverywhere())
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
    ExpiredPieceRules fate(
            StoreGcClients.Store store,
            ExpiredPiece expiry,
            Set<UUID> elsewhere,
            Predicate<UUID> buried,
            boolean lasting) {
        return ExpiredPieceRules.of(
                expiry,
                store.site(),
                new ExpiredPieceRules.Known(
                        lasting,
                        buried.test(expiry.piece()),
                        elsewhere.contains(expiry.piece()),
                        lookup.state().holdOn(expiry.piece(), expiry.client()).isPresent()));
    }

    /** Counts the queried pieces that no store holds; 0 while a store of a site that is not abandoned is unreachable. */
    int nowhere() {
        boolean known =
                seen.stream()
                        .filter(s -> !lookup.state().isAbandoned(s.store().site()))
                        .allMatch(Response::reachable);
        if (!known) {
            return 0;
        }
        java.util.BitSet held = new java.util.BitSet();
        seen.stream().filter(Response::reachable).forEach(s -> held.or(s.held()));
        return asked.size() - held.cardinality();
    }
}
