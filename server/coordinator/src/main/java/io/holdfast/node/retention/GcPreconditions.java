package io.holdfast.node.retention;

import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Response;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.AbandonedSite;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.FailedOverStorage;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * The leader's facts about each site that allow or freeze deletion there (GC.md, G4). Thread-safe.
 *
 * @param abandonDelay how long after an operator abandons a site it counts as lost
 */
record GcPreconditions(Site site, PeerMonitor peerMonitor, StoreGcClients gcClients, Duration abandonDelay) {

    /** What the leader knows of a store's site. */
    GcStanding standing(StateQueries queries, StoreGcClients.Store store) {
        ClusterState state = queries.state();
        boolean alone = abandonedSite(state).isPresent() || hasNoOtherSite(state);
        Optional<String> unsettled = whyUnsettled(state, store);
        Set<String> pins = new TreeSet<>();
        if (state.pendingSwitchover().isPresent()) {
            pins.add("a switchover in progress");
        }
        if (state.replicationStatus().mode() == ReplicationStatus.Mode.CATCHUP && !alone) {
            pins.add("the other site, which receives what it lacks");
        }
        state.failedOverStorages().stream()
                .filter(FailedOverStorage::isActive)
                .forEach(m -> pins.add("the repair of storage " + m.storage()));
        state.divergenceReports().stream()
                .filter(DivergenceReport::isOpen)
                .forEach(r -> pins.add("the unsigned reconciliation report of site "
                        + r.epoch().site().word()));
        return GcStanding.newBuilder()
                .setSettled(unsettled.isEmpty())
                .setRole(unsettled.orElse((store.site() == site ? SiteRole.ACTIVE : SiteRole.STANDBY).name()))
                .setOutOfSyncMillis(alone ? 0 : outOfSyncMillis(state))
                .setForced(state.forcedFailoverMicros() != 0
                        && abandonedSite(state).isEmpty())
                .addAllPins(pins)
                .build();
    }

    OptionalLong clockSkewMillis(ClusterState state, List<Response> responses) {
        return StoreGcClients.skewMillis(
                responses.stream()
                        .filter(one -> one.reachable() || !isLeavingPool(state, one.store()))
                        .toList(),
                abandonedSite(state).map(AbandonedSite::site));
    }

    /** Expiry must not wait for the clock of a member that is being removed: a lost one leaves only after its backups expire. */
    private static boolean isLeavingPool(ClusterState state, StoreGcClients.Store store) {
        return PoolQueries.poolAt(state, store.name())
                .filter(pool -> pool.goal().members().stream()
                        .noneMatch(member -> member.endpoint().equals(store.endpoint())))
                .isPresent();
    }

    /** Returns the abandoned site once the delay is over. Until then the site may reappear, which cancels the declaration. */
    Optional<AbandonedSite> abandonedSite(ClusterState state) {
        return state.abandonedSite().filter(a -> gcClients.nowMicros() - a.timeMicros() >= Micros.of(abandonDelay));
    }

    boolean hasNoOtherSite(ClusterState state) {
        return state.mbr().filter(m -> !m.nodes(site.peer()).isEmpty()).isEmpty();
    }

    /** Returns what a store's site is instead, unless it is active or a standby in this epoch. */
    private Optional<String> whyUnsettled(ClusterState state, StoreGcClients.Store store) {
        if (store.site() == site) {
            return state.pendingSwitchover().map(_ -> SiteRole.DRAINING.name());
        }
        List<PeerMonitor.PeerStatus> nodes = peerMonitor.membersAt(store.site()).stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .toList();
        if (nodes.isEmpty()) {
            return Optional.of("SILENT");
        }
        for (PeerMonitor.PeerStatus node : nodes) {
            NodeDescription seen = node.description().orElse(null);
            if (seen == null || !seen.hasRole(SiteRole.STANDBY)) {
                return Optional.of(seen == null ? "UNKNOWN" : seen.state());
            }
            if (!seen.epoch().equals(Optional.of(state.epoch()))) {
                return Optional.of("STANDBY, and behind the last failover");
            }
        }
        return Optional.empty();
    }

    /** Returns the recorded time out of sync, or the time since the last contact if that is longer. */
    private long outOfSyncMillis(ClusterState state) {
        long now = gcClients.nowMicros();
        long recorded = state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC
                ? 0
                : now - state.replicationStatus().sinceMicros();
        long silent = now - peerMonitor.lastContactMicros().orElse(0L);
        return Math.max(recorded, silent) / 1_000;
    }

    /** Why a sweep would be refused, as far as leader and store know now. */
    static List<String> freezeReasons(GcStanding standing, CollectorStatusReply status) {
        List<String> reasons = new ArrayList<>();
        if (!standing.getSettled()) {
            reasons.add("the site is %s and has not settled since the last failover".formatted(standing.getRole()));
        }
        if (standing.getOutOfSyncMillis() > status.getGraceMillis()) {
            reasons.add("replication has not been SYNC for %s s".formatted(standing.getOutOfSyncMillis() / 1_000));
        }
        if (standing.getForced()) {
            reasons.add("the failover was forced and the other site is not reconciled");
        }
        Set<String> pins = new TreeSet<>(standing.getPinsList());
        pins.addAll(status.getPinsList());
        if (!pins.isEmpty()) {
            reasons.add("pinned by " + String.join(", ", pins));
        }
        return reasons;
    }
}
