package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.epoch;
import static io.holdfast.replication.state.StateValueCodec.resource;
import static io.holdfast.replication.state.StateValueCodec.uuid;

import io.holdfast.modeswitch.AddressMap;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.replication.state.CommandReply.Refused;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The resource DB, indexed by id and name, with the resources' values before each forced failover. */
final class ResourceSection extends ClusterStateSection {
    PersistentMap<UUID, VersionedResource> byId = PersistentMap.empty();
    PersistentMap<String, UUID> names = PersistentMap.empty();

    /** See {@link ClusterState#replannedMicros}. */
    PersistentMap<UUID, Long> replanned = PersistentMap.empty();

    /** Forced changes of epoch, oldest first. */
    List<FailoverBaseline> forks = List.of();

    private Addresses addresses = new Addresses();

    /** A cache of the resources by type. States share it while no resource changes. */
    private Map<Resource.Type, StateList<VersionedResource>> lists = new ConcurrentHashMap<>();

    /** A lazily built address map, shared by all states with the same addresses. */
    private static final class Addresses {
        /** The types of resources that the table is made of. */
        static final Set<Resource.Type> TYPES =
                Set.of(Resource.Type.REPLICATION, Resource.Type.CLIENT);

        private volatile @Nullable AddressMap table;

        AddressMap of(ResourceSection resources) {
            AddressMap known = table;
            return known != null ? known : make(resources);
        }

        /** Synchronized because hundreds of threads may ask at once, and each would parse every client. */
        private synchronized AddressMap make(ResourceSection resources) {
            AddressMap known = table;
            if (known == null) {
                known =
                        AddressMap.of(
                                resources.ofType(Resource.Type.REPLICATION).stream()
                                        .map(row -> ReplicationResource.of(row.resource()))
                                        .toList(),
                                resources.ofType(Resource.Type.CLIENT).stream()
                                        .map(VersionedResource::asClient)
                                        .toList());
                table = known;
            }
            return known;
        }
    }

    ResourceSection(StateSections all) {
        super(all);
    }

    /** Initializes the section from deserialized resources. */
    void begin(
            PersistentMap<UUID, VersionedResource> resources, PersistentMap<String, UUID> named) {
        byId = resources;
        names = named;
        lists = new ConcurrentHashMap<>();
    }

    static String key(Resource.Type type, String name) {
        return type.name() + '\u0000' + name;
    }

    Optional<VersionedResource> named(Resource.Type type, String name) {
        return names.get(key(type, name)).flatMap(byId::get);
    }

    /** Returns the resources of a type, sorted by name. Cached until one of them changes. */
    StateList<VersionedResource> ofType(Resource.Type type) {
        return lists.computeIfAbsent(type, _ -> new StateList<>(find(type, "")));
    }

    /** Returns the resources of a type whose names start with a prefix, sorted by name. */
    List<VersionedResource> find(Resource.Type type, String start) {
        List<VersionedResource> found = new ArrayList<>();
        String prefix = key(type, start);
        var named = names.from(prefix);
        while (named.hasNext()) {
            var next = named.next();
            if (!next.getKey().startsWith(prefix)) {
                break;
            }
            byId.get(next.getValue()).ifPresent(found::add);
        }
        return List.copyOf(found);
    }

    AddressMap addresses() {
        return addresses.of(this);
    }

    /** Returns the resources as they were just before a forced failover. */
    Map<UUID, Resource> before(Epoch forced) {
        Map<UUID, Resource> then = new TreeMap<>();
        byId.values().forEach(r -> then.put(r.resource().id(), r.resource()));
        for (FailoverBaseline fork : forks.reversed()) {
            fork.base()
                    .forEach(e -> {
                        if (e.getValue().isPresent()) {
                            then.put(e.getKey(), e.getValue().get().resource());
                        } else {
                            then.remove(e.getKey());
                        }
                    });
            if (fork.epoch().equals(forced)) {
                return then;
            }
        }
        throw new IllegalArgumentException("Epoch " + forced + " did not begin by force");
    }

    /** Writes everything except the resources, which are numerous and written separately. */
    @Override
    void write(State.Builder b) {
        replanned.forEach(
                e -> b.addReplannedBuilder().setResource(uuid(e.getKey())).setMicros(e.getValue()));
        for (FailoverBaseline fork : forks) {
            var f = b.addForksBuilder().setEpoch(epoch(fork.epoch()));
            fork.base()
                    .forEach(e -> {
                        var base = f.addBaseBuilder().setId(uuid(e.getKey()));
                        e.getValue()
                                .ifPresent(r ->
                                        base.setResource(resource(r.resource()))
                                                .setVersion(r.version()));
                    });
        }
    }

    @Override
    void read(State p) {
        p.getReplannedList()
                .forEach(r -> replanned = replanned.with(uuid(r.getResource()), r.getMicros()));
        forks = p.getForksList().stream().map(StateValueCodec::fork).toList();
    }

    CommandReply put(StateCommand.PutResource c, long now) {
        Resource resource = c.resource();
        Optional<VersionedResource> old = byId.get(resource.id());
        long version = old.map(VersionedResource::version).orElse(0L);
        if (c.expectedVersion() != StateCommand.ANY_VERSION && c.expectedVersion() != version) {
            return versionMismatch(resource.id(), c.expectedVersion(), version);
        }
        if (isRevocation(old)) {
            return revocationStays(old.get());
        }
        if (old.isPresent() && old.get().resource().type() != resource.type()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: resource "
                            + resource.id()
                            + " is a "
                            + old.get().resource().type().word()
                            + ", not a "
                            + resource.type().word()
                            + ".",
                    "Give the new resource an id of its own.");
        }
        String named = key(resource.type(), resource.name());
        Optional<UUID> holder = names.get(named);
        if (holder.isPresent() && !holder.get().equals(resource.id())) {
            return refused(
                    Code.NAME_TAKEN,
                    "Refused: another "
                            + resource.type().word()
                            + " is named '"
                            + resource.name()
                            + "' ("
                            + holder.get()
                            + ").",
                    "Choose another name, or change that one.");
        }
        Optional<String> missing = ReferentialIntegrity.missing(all.view(), resource);
        if (missing.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: "
                            + resource.type().word()
                            + " '"
                            + resource.name()
                            + "' names "
                            + missing.get()
                            + ", which does not exist.",
                    "Make that first, or name another one.");
        }
        Optional<String> locked =
                old.flatMap(o -> ReferentialIntegrity.unlocks(o.resource(), resource));
        if (locked.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused to change policy '" + resource.name() + "': " + locked.get() + ".",
                    "Nobody can make a lock shorter; make another policy for what comes.");
        }
        Optional<Resource> renamed =
                old.map(VersionedResource::resource).filter(o -> !o.name().equals(resource.name()));
        Optional<CommandReply> stays =
                renamed.flatMap(o -> needed(o, "cannot be renamed", false))
                        .or(() ->
                                old.map(VersionedResource::resource)
                                        .filter(o -> ReferentialIntegrity.replacesKey(o, resource))
                                        .flatMap(o -> needed(o, "cannot be changed", false)));
        if (stays.isPresent()) {
            return stays.get();
        }
        renamed.ifPresent(o -> names = names.without(key(o.type(), o.name())));
        names = names.with(named, resource.id());
        changes(resource.type());
        keepBase(resource.id(), old);
        long ruled =
                old.filter(o -> ReferentialIntegrity.rulesOtherwise(o.resource(), resource))
                                .isPresent()
                        ? now
                        : old.map(VersionedResource::ruledMicros).orElse(0L);
        byId = byId.with(resource.id(), new VersionedResource(resource, version + 1, ruled));
        if (old.filter(o -> plansOtherwise(o.resource(), resource)).isPresent()) {
            replanned = replanned.with(resource.id(), now);
        }
        all.alerts.written(resource);
        all.tell(
                new StateChangeEvent.ResourceWritten(
                        old.map(VersionedResource::resource), resource));
        if (resource.type() == Resource.Type.REVOCATION) {
            all.jobs.revoked();
        }
        return new Done(version + 1);
    }

    private static boolean plansOtherwise(Resource before, Resource now) {
        return Stream.of("group", "retired", "schedule", "cron", "zone", "level", "window")
                .anyMatch(key -> !Objects.equals(before.info().get(key), now.info().get(key)));
    }

    CommandReply delete(StateCommand.DeleteResource c) {
        Optional<VersionedResource> old = byId.get(c.id());
        if (old.isEmpty()) {
            return refused(Code.NOT_FOUND, "There is no resource " + c.id() + ".", "Check the id.");
        }
        if (c.expectedVersion() != StateCommand.ANY_VERSION
                && c.expectedVersion() != old.get().version()) {
            return versionMismatch(c.id(), c.expectedVersion(), old.get().version());
        }
        if (isRevocation(old)) {
            return revocationStays(old.get());
        }
        Resource resource = old.get().resource();
        Optional<CommandReply> stays = needed(resource, "cannot go", true);
        if (stays.isPresent()) {
            return stays.get();
        }
        names = names.without(key(resource.type(), resource.name()));
        changes(resource.type());
        keepBase(c.id(), old);
        byId = byId.without(c.id());
        replanned = replanned.without(c.id());
        all.alerts.removed(c.id());
        all.tell(new StateChangeEvent.ResourceRemoved(resource));
        return new Done(old.get().version());
    }

    private Optional<CommandReply> needed(Resource resource, String what, boolean goes) {
        return ReferentialIntegrity.needed(all.view(), resource, goes)
                .map(why ->
                        refused(
                                Code.CONFLICT,
                                "Refused: "
                                        + resource.type().word()
                                        + " '"
                                        + resource.name()
                                        + "' "
                                        + what
                                        + ": "
                                        + why
                                        + ".",
                                resource.type() == Resource.Type.CLIENT
                                        ? "Retire it: holdfast client retire "
                                                + resource.name()
                                                + "."
                                        : "Change first what needs it."));
    }

    private static boolean isRevocation(Optional<VersionedResource> old) {
        return old.isPresent() && old.get().resource().type() == Resource.Type.REVOCATION;
    }

    private Refused revocationStays(VersionedResource revocation) {
        return refused(
                Code.CONFLICT,
                "Refused: the revocation of "
                        + revocation.resource().name()
                        + " is never changed or taken back.",
                "Enrol anew whom it names; see: holdfast client enrol --help.");
    }

    private void changes(Resource.Type written) {
        lists = new ConcurrentHashMap<>(lists);
        lists.remove(written);
        if (Addresses.TYPES.contains(written)) {
            addresses = new Addresses();
        }
    }

    /** Saves a resource's value before its first write since the newest fork, as the base for divergence reports. */
    private void keepBase(UUID id, Optional<VersionedResource> now) {
        if (!forks.isEmpty()) {
            List<FailoverBaseline> next = new ArrayList<>(forks);
            next.add(next.removeLast().before(id, now));
            forks = List.copyOf(next);
        }
    }

    private CommandReply versionMismatch(UUID id, long expected, long actual) {
        return refused(
                Code.VERSION_MISMATCH,
                "Refused: resource "
                        + id
                        + (actual == 0
                                ? " does not exist, version " + expected + " was expected."
                                : " is at version "
                                        + actual
                                        + ", not "
                                        + (expected == 0 ? "new." : expected + ".")),
                "Read it again and repeat the change.");
    }
}
