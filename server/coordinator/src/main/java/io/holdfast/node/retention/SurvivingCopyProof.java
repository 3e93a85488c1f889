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
 * @param lookup the cluster state as it was before the stores were asked
 * @param seen their answers about the PIECE frames of {@code asked}
 * @param asked expiries that one site keeps, in the order they were asked for
 */
record SurvivingCopyProof(StateQueries lookup, List<Response> seen, List<ExpiredPiece> asked) {
    /** Copies the lists. */
    SurvivingCopyProof {
        seen = List.copyOf(seen);
        asked = List.copyOf(asked);
    }

    /** The expiries that no site keeps, as many as one request takes: what they wait for is to be gone. */
    static List<ExpiredPiece> ending(ClusterState state) {
        return state.expiries().stream()
                .filter(ExpiredPiece::isEverywhere)
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /**
     * The expiries that one site keeps, as many as one request takes: the newest, because older ones have gone
     * where they were to go.
     */
    static List<ExpiredPiece> kept(ClusterState state) {
        return state.expiries().stream()
                .filter(e -> !e.isEverywhere())
                .sorted(Comparator.comparingLong(ExpiredPiece::timeMicros).reversed())
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /** Whether a site's stores let something go that the other site keeps, so that they need proof of it. */
    static boolean concern(ClusterState state, Site site) {
        return state.expiries().stream().anyMatch(e -> !e.isEverywhere() && e.isAt(site));
    }

    /**
     * The pieces that the counterparts of a store, at the other site, were seen to hold whole: those of every
     * device that is served there. A site that was declared lost proves nothing.
     */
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
     * The expired pieces that are no roots at a store.
     *
     * @param buried whether the catalog of the store's site has a piece's tombstone
     */
    List<ExpiredPiece> letGo(StoreGcClients.Store store, Predicate<UUID> buried) {
        Set<UUID> elsewhere = ofCounterpart(store);
        return Stream.concat(ending(lookup.state()).stream(), asked.stream())
                .filter(e -> e.isAt(store.site()))
                .filter(e -> !fate(store, e, elsewhere, buried, true).stays())
                .limit(GcService.MAX_IDS)
                .toList();
    }

    /** What is known of a store when it is given an order; {@code buried} as in {@link #letGo}. */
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
     * What becomes of a piece that has expired at a store.
     *
     * @param elsewhere as {@link #ofCounterpart} says
     * @param lasting whether no forced move can take the expiry back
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

    /** How many of them no store holds; none while a store that matters does not answer. */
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
