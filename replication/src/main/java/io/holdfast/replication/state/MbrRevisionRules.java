package io.holdfast.replication.state;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** The rules for the next revision of the MBR, and its effects on the rest of the cluster state. */
final class MbrRevisionRules {
    private static final String COMBINED_CATALOG = "dr-combined";

    private final StateSections sections;
    private final Mbr oldMbr;
    private final Mbr newMbr;

    MbrRevisionRules(StateSections sections, Mbr oldMbr, Mbr newMbr) {
        this.sections = sections;
        this.oldMbr = oldMbr;
        this.newMbr = newMbr;
    }

    /** Returns the refusal, if the change is not allowed. */
    Optional<CommandReply> refusal() {
        if (newMbr.revision() != oldMbr.revision() + 1 || !newMbr.epoch().equals(oldMbr.epoch())) {
            return refuse("the sites, or the active one, have changed meanwhile", "See: holdfast status");
        }
        if (newMbr.has(Site.WITNESS)
                && !oldMbr.has(Site.WITNESS)
                && sections.site.replicationStatus.mode() != ReplicationStatus.Mode.SYNC) {
            return refuse(
                    "a witness needs two sites in SYNC",
                    oldMbr.has(Site.DR)
                            ? "Wait for that; see: holdfast status"
                            : "First: holdfast site add dr --host HOST");
        }
        return sections.site
                .refuseIfDraining("a change of the sites")
                .or(this::checkPoolNodes)
                .or(() -> newMbr.leaving().filter(Site.DR::equals).flatMap(_ -> checkDrRemoval()));
    }

    /** Refuses to remove a storage node that is in a pool, or that a device lists. */
    private Optional<CommandReply> checkPoolNodes() {
        Set<String> needed = new TreeSet<>();
        for (Resource pool : resources(Resource.Type.POOL)) {
            PoolResource.of(pool).members().forEach(member -> needed.add(member.node()));
        }
        for (Resource device : resources(Resource.Type.DEVICE)) {
            needed.addAll(List.of(device.info().getOrDefault("storages", "").split(",")));
        }
        return needed.stream()
                .filter(node -> newMbr.node(node).isEmpty()
                        && oldMbr.siteOf(node).filter(newMbr::has).isPresent())
                .findFirst()
                .flatMap(
                        node -> refuse(
                                "a pool has node " + node,
                                "Leave it out of its device's storages, and wait until the pool is steady; see: holdfast storage pool"));
    }

    private Optional<CommandReply> checkDrRemoval() {
        ClusterState state = sections.view();
        if (oldMbr.has(Site.WITNESS)) {
            return refuse("a witness needs two sites", "First: holdfast site remove witness");
        }
        if (state.epoch().site() == Site.DR) {
            return refuse("site dr is the active one", "First: holdfast switchover --to local");
        }
        if (state.ackPolicy() == AckPolicy.PROTECTION) {
            return refuse(
                    "under ack policy protection one site would refuse every write",
                    "First: holdfast ack-policy availability");
        }
        if (state.failedOverStorages().stream().anyMatch(FailedOverStorage::isActive)) {
            return refuse("the store of site dr stands in for a lost one", "See: holdfast storage list");
        }
        if (state.isAbandoned(Site.DR)) {
            return Optional.empty();
        }
        if (state.forcedFailoverMicros() != 0) {
            return refuse(
                    "the sites have not been level since a failover, and site dr may have backups alone",
                    "Wait for SYNC; see: holdfast reconcile");
        }
        long alone = piecesOnlyAtDr().size();
        return alone == 0
                ? Optional.empty()
                : refuse(
                        "site dr alone keeps %s%s".formatted(alone, alone == 1 ? " data piece" : " data pieces"),
                        "Let them expire first; see: holdfast retention show --pieces");
    }

    private Optional<CommandReply> refuse(String why, String advice) {
        return Optional.of(sections.site.refused(Code.CONFLICT, "Refused to change the sites: " + why + ".", advice));
    }

    /**
     * Applies the change to the rest of the cluster state.
     *
     * @return the refusal, if the resource DB rejects a resulting write
     */
    Optional<CommandReply> apply(long nowMicros) {
        if (oldMbr.has(Site.DR) == newMbr.has(Site.DR)) {
            return Optional.empty();
        }
        sections.site.drNeverSynced = true;
        sections.site.abandonedSite = null;
        sections.site.forcedFailoverMicros = 0;
        sections.site.changeReplication(
                new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.ASYNC, nowMicros, 0)),
                nowMicros);
        if (newMbr.has(Site.DR)) {
            return drResources().stream()
                    .map(row -> put(row, nowMicros))
                    .filter(CommandReply.Refused.class::isInstance)
                    .findFirst();
        }
        removeDr(nowMicros);
        return Optional.empty();
    }

    /** The first node at DR serves every storage and catalog of the local site, each at the same port. */
    private List<Function<UUID, Resource>> drResources() {
        String host = newMbr.nodes(Site.DR).getFirst().host();
        List<Function<UUID, Resource>> rows = new ArrayList<>();
        for (Resource resource : resources(Resource.Type.DEVICE)) {
            DeviceResource device = DeviceResource.of(resource);
            rows.add(new ReplicationResource(
                    device.storage(), Endpoint.of(host, device.storage().requirePort()))::toResource);
            rows.add(new ReplicationResource(Endpoint.ofHost(device.ip()), Endpoint.ofHost(host))::toResource);
        }
        for (Resource resource : resources(Resource.Type.CATALOG)) {
            CatalogResource catalog = CatalogResource.of(resource);
            if (!catalog.combined()) {
                Endpoint there = Endpoint.of(host, catalog.address().requirePort());
                rows.add(new ReplicationResource(catalog.address(), there)::toResource);
                rows.add(new CatalogResource(COMBINED_CATALOG, there, true)::toResource);
            }
        }
        return rows;
    }

    /** Writes a resource, replacing any of the same name. A new one gets a deterministic id, equal on every node. */
    private CommandReply put(Function<UUID, Resource> row, long nowMicros) {
        Resource named = row.apply(newMbr.cluster());
        String seed = newMbr.epoch() + "/" + newMbr.revision() + "/" + named.name();
        UUID id = sections.resources
                .findByName(named.type(), named.name())
                .map(r -> r.resource().id())
                .orElseGet(() -> UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8)));
        return sections.resources.put(new StateCommand.PutResource(row.apply(id), StateCommand.ANY_VERSION), nowMicros);
    }

    /** Removes DR's addresses, catalog and pools, and marks all pieces as unprotected. */
    private void removeDr(long nowMicros) {
        Stream.concat(
                        resources(Resource.Type.REPLICATION).stream(),
                        resources(Resource.Type.CATALOG).stream()
                                .filter(r -> CatalogResource.of(r).combined()))
                .forEach(r ->
                        sections.resources.delete(new StateCommand.DeleteResource(r.id(), StateCommand.ANY_VERSION)));
        for (Resource pool : resources(Resource.Type.POOL)) {
            if (PoolResource.of(pool).members().stream()
                    .allMatch(member -> newMbr.node(member.node()).isEmpty())) {
                sections.resources.delete(new StateCommand.DeleteResource(pool.id(), StateCommand.ANY_VERSION));
            }
        }
        for (JobRecord job : sections.view().jobs()) {
            if (job.isProtected()) {
                sections.jobs.store(job.withProtectedTime(0));
            }
        }
        for (ExpiredPiece e : piecesOnlyAtDr()) { // DR was declared lost, and these pieces with it
            var piece = new StateCommand.Expiring(e.piece(), e.header(), e.client(), e.job(), "only site dr had it");
            sections.retention.expire(
                    new StateCommand.Expire(List.of(piece), "site remove", Optional.empty()), nowMicros);
        }
    }

    private List<Resource> resources(Resource.Type type) {
        return sections.resources.ofType(type).stream()
                .map(VersionedResource::resource)
                .toList();
    }

    private List<ExpiredPiece> piecesOnlyAtDr() {
        return sections.view().expiries().stream()
                .filter(e -> e.soleKeepingSite().equals(Optional.of(Site.DR)))
                .toList();
    }
}
