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

    private final StateSections all;
    private final Mbr old;
    private final Mbr next;

    MbrRevisionRules(StateSections all, Mbr old, Mbr next) {
        this.all = all;
        this.old = old;
        this.next = next;
    }

    /** Returns the refusal, if the change is not allowed. */
    Optional<CommandReply> refusal() {
        if (next.revision() != old.revision() + 1 || !next.epoch().equals(old.epoch())) {
            return refuse(
                    "the sites, or the active one, have changed meanwhile", "See: holdfast status");
        }
        if (next.has(Site.WITNESS)
                && !old.has(Site.WITNESS)
                && all.site.repl.mode() != ReplicationStatus.Mode.SYNC) {
            return refuse(
                    "a witness needs two sites in SYNC",
                    old.has(Site.DR)
                            ? "Wait for that; see: holdfast status"
                            : "First: holdfast site add dr --host HOST");
        }
        return all.site
                .whileDraining("a change of the sites")
                .or(this::poolNeedsNode)
                .or(() -> next.leaving().filter(Site.DR::equals).flatMap(_ -> drIsNeeded()));
    }

    /** Refuses to remove a storage node that is in a pool, or that a device lists. */
    private Optional<CommandReply> poolNeedsNode() {
        Set<String> needed = new TreeSet<>();
        for (Resource pool : resources(Resource.Type.POOL)) {
            PoolResource.of(pool).members().forEach(member -> needed.add(member.node()));
        }
        for (Resource device : resources(Resource.Type.DEVICE)) {
            needed.addAll(List.of(device.info().getOrDefault("storages", "").split(",")));
        }
        return needed.stream()
                .filter(node ->
                        next.node(node).isEmpty() && old.siteOf(node).filter(next::has).isPresent())
                .findFirst()
                .flatMap(node ->
                        refuse(
                                "a pool has node " + node,
                                "Leave it out of its device's storages, and wait until the pool is steady; see: holdfast storage pool"));
    }

    private Optional<CommandReply> drIsNeeded() {
        ClusterState state = all.view();
        if (old.has(Site.WITNESS)) {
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
        if (state.storageMoves().stream().anyMatch(FailedOverStorage::isActive)) {
            return refuse(
                    "the store of site dr stands in for a lost one", "See: holdfast storage list");
        }
        if (state.isAbandoned(Site.DR)) {
            return Optional.empty();
        }
        if (state.forcedMicros() != 0) {
            return refuse(
                    "the sites have not been level since a failover, and site dr may have backups alone",
                    "Wait for SYNC; see: holdfast reconcile");
        }
        long alone = keptByDr().size();
        return alone == 0
                ? Optional.empty()
                : refuse(
                        "site dr alone keeps "
                                + alone
                                + (alone == 1 ? " data piece" : " data pieces"),
                        "Let them expire first; see: holdfast retention show --pieces");
    }

    private Optional<CommandReply> refuse(String why, String advice) {
        return Optional.of(
                all.site.refused(
                        Code.CONFLICT, "Refused to change the sites: " + why + ".", advice));
    }

    /**
     * Applies the change to the rest of the cluster state.
     *
     * @return the refusal, if the resource DB rejects a resulting write
     */
    Optional<CommandReply> apply(long now) {
        if (old.has(Site.DR) == next.has(Site.DR)) {
            return Optional.empty();
        }
        all.site.drIsNew = true;
        all.site.abandoned = null;
        all.site.forcedMicros = 0;
        all.site.changeReplication(
                new StateCommand.ReplStateChange(
                        new ReplicationStatus(ReplicationStatus.Mode.ASYNC, now, 0)),
                now);
        if (next.has(Site.DR)) {
            return rowsOfDr().stream()
                    .map(row -> put(row, now))
                    .filter(CommandReply.Refused.class::isInstance)
                    .findFirst();
        }
        forgetDr(now);
        return Optional.empty();
    }

    /** The first node at DR serves every storage and catalog of the local site, each at the same port. */
    private List<Function<UUID, Resource>> rowsOfDr() {
        String host = next.nodes(Site.DR).getFirst().host();
        List<Function<UUID, Resource>> rows = new ArrayList<>();
        for (Resource resource : resources(Resource.Type.DEVICE)) {
            DeviceResource device = DeviceResource.of(resource);
            rows.add(
                    new ReplicationResource(
                                    device.storage(),
                                    Endpoint.of(host, device.storage().requirePort()))
                            ::toResource);
            rows.add(
                    new ReplicationResource(Endpoint.ofHost(device.ip()), Endpoint.ofHost(host))
                            ::toResource);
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
    private CommandReply put(Function<UUID, Resource> row, long now) {
        Resource named = row.apply(next.cluster());
        String seed = next.epoch() + "/" + next.revision() + "/" + named.name();
        UUID id =
                all.resources
                        .named(named.type(), named.name())
                        .map(r -> r.resource().id())
                        .orElseGet(() ->
                                UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8)));
        return all.resources.put(
                new StateCommand.PutResource(row.apply(id), StateCommand.ANY_VERSION), now);
    }

    /** Removes DR's addresses, catalog and pools, and marks all pieces as unprotected. */
    private void forgetDr(long now) {
        Stream.concat(
                        resources(Resource.Type.REPLICATION).stream(),
                        resources(Resource.Type.CATALOG).stream()
                                .filter(r -> CatalogResource.of(r).combined()))
                .forEach(r ->
                        all.resources.delete(
                                new StateCommand.DeleteResource(r.id(), StateCommand.ANY_VERSION)));
        for (Resource pool : resources(Resource.Type.POOL)) {
            if (PoolResource.of(pool).members().stream()
                    .allMatch(member -> next.node(member.node()).isEmpty())) {
                all.resources.delete(
                        new StateCommand.DeleteResource(pool.id(), StateCommand.ANY_VERSION));
            }
        }
        for (JobRecord job : all.view().jobs()) {
            if (job.isProtected()) {
                all.jobs.keep(job.protectedAt(0));
            }
        }
        for (ExpiredPiece e : keptByDr()) { // DR was declared lost, and these pieces with it
            var piece =
                    new StateCommand.Expiring(
                            e.piece(), e.header(), e.client(), e.job(), "only site dr had it");
            all.lifetime.expire(
                    new StateCommand.Expire(List.of(piece), "site remove", Optional.empty()), now);
        }
    }

    private List<Resource> resources(Resource.Type type) {
        return all.resources.ofType(type).stream().map(VersionedResource::resource).toList();
    }

    private List<ExpiredPiece> keptByDr() {
        return all.view().expiries().stream()
                .filter(e -> e.keeper().equals(Optional.of(Site.DR)))
                .toList();
    }
}
