package io.holdfast.replication.site;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A node's description of itself. Times are in epoch microseconds.
 *
 * @param incarnation the incarnation of its Raft storage
 * @param state the state of its site, such as STANDBY or ACTIVE
 * @param epoch the epoch of its applied state; empty before the first
 * @param promise the highest epoch it has promised; empty if it knows none
 * @param admitted false if its promise is unreadable or its storage is new
 * @param lineage its current lineage; empty if none is open
 * @param appliedIndex the last applied index of that lineage; -1 for none
 * @param lastTerm the term of the last entry in its log; 0 for none
 * @param lastIndex the index of that entry; -1 for none
 * @param lastContactMicros when it last heard from the other site; 0 for never
 * @param replMode the replication mode in its state, such as SYNC
 * @param replSinceMicros when that mode began
 * @param version its Holdfast release
 * @param mbrRevision the MBR revision on its disk and in its site state machine; 0 if not reported
 */
public record NodeDescription(
        String node,
        UUID incarnation,
        Site site,
        String state,
        Optional<Epoch> epoch,
        Optional<Epoch> promise,
        boolean admitted,
        Optional<UUID> lineage,
        long appliedIndex,
        long lastTerm,
        long lastIndex,
        long lastContactMicros,
        boolean leader,
        String replMode,
        long replSinceMicros,
        String version,
        ShipReport shipping,
        HostHealthReport machine,
        long mbrRevision) {
    /** Empty if the node runs a newer release, whose role this one does not know. */
    public Optional<SiteRole> role() {
        return Stream.of(SiteRole.values())
                .filter(role -> role.name().equals(state))
                .findFirst();
    }

    public boolean hasRole(SiteRole... anyOf) {
        return role().filter(List.of(anyOf)::contains).isPresent();
    }
}
