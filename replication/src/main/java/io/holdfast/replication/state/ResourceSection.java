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
    PersistentMap<String, UUID> idsByName = PersistentMap.empty();

    /** See {@link ClusterState#rescheduledMicros}. */
    PersistentMap<UUID, Long> rescheduledMicros = PersistentMap.empty();

    /** Forced changes of epoch, oldest first. */
    List<FailoverBaseline> baselines = List.of();

    private Addresses addresses = new Addresses();

    /** A cache of the resources by type. States share it while no resource changes. */
    private Map<Resource.Type, StateList<VersionedResource>> listsByType = new ConcurrentHashMap<>();

    /** A lazily built address map, shared by all states with the same addresses. */
    private static final class Addresses {
        /** The types of resources that the table is made of. */
        static final Set<Resource.Type> TYPES = Set.of(Resource.Type.REPLICATION, Resource.Type.CLIENT);

        private volatile @Nullable AddressMap table;

        AddressMap get(ResourceSection resources) {
            AddressMap known = table;
            return known != null ? known : build(resources);
        }

        /** Synchronized because hundreds of threads may ask at once, and each would parse every client. */
        private synchronized AddressMap build(ResourceSection resources) {
            AddressMap known = table;
            if (known == null) {
                known = AddressMap.of(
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

    ResourceSection(StateSections sections) {
        super(sections);
    }

    /** Initializes the section from deserialized resources. */
    void load(PersistentMap<UUID, VersionedResource> resources, PersistentMap<String, UUID> named) {
        byId = resources;
        idsByName = named;
        listsByType = new ConcurrentHashMap<>();
    }

    /** Raises every version by the same amount. */
    void raiseVersions(long amount) {
        TreeMap<UUID, VersionedResource> raised = new TreeMap<>();
        for (var entry : byId) {
            VersionedResource old = entry.getValue();
            raised.put(
                    entry.getKey(),
                    new VersionedResource(
                            old.resource(), old.version() + amount, old.retentionChangedMicros(), old.derived()));
        }
        load(PersistentMap.copyOf(raised), idsByName);
    }

    static String nameKey(Resource.Type type, String name) {
        return type.name() + '\u0000' + name;
    }

    Optional<VersionedResource> findByName(Resource.Type type, String name) {
        return idsByName.get(nameKey(type, name)).flatMap(byId::get);
    }

    /** Returns the resources of a type, sorted by name. Cached until one of them changes. */
    StateList<VersionedResource> ofType(Resource.Type type) {
        return listsByType.computeIfAbsent(type, _ -> new StateList<>(findByPrefix(type, "")));
    }

    /** Returns the resources of a type whose names start with a prefix, sorted by name. */
    List<VersionedResource> findByPrefix(Resource.Type type, String namePrefix) {
        List<VersionedResource> found = new ArrayList<>();
        String prefix = nameKey(type, namePrefix);
        var named = idsByName.iteratorFrom(prefix);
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
        return addresses.get(this);
    }

    /** Returns the resources as they were just before a forced failover. */
    Map<UUID, Resource> beforeFailover(Epoch forced) {
        Map<UUID, Resource> then = new TreeMap<>();
        byId.values().forEach(r -> then.put(r.resource().id(), r.resource()));
        for (FailoverBaseline fork : baselines.reversed()) {
            for (var e : fork.base()) {
                if (e.getValue().isPresent()) {
                    then.put(e.getKey(), e.getValue().get().resource());
                } else {
                    then.remove(e.getKey());
                }
            }
            if (fork.epoch().equals(forced)) {
                return then;
            }
        }
        throw new IllegalArgumentException("Epoch " + forced + " did not begin by force");
    }

    /** Writes everything except the resources, which are numerous and written separately. */
    @Override
    void write(State.Builder builder) {
        rescheduledMicros.forEach(
                e -> builder.addReplannedBuilder().setResource(uuid(e.getKey())).setMicros(e.getValue()));
        for (FailoverBaseline fork : baselines) {
            var f = builder.addForksBuilder().setEpoch(epoch(fork.epoch()));
            for (var e : fork.base()) {
                var base = f.addBaseBuilder().setId(uuid(e.getKey()));
                e.getValue()
                        .ifPresent(r -> base.setResource(resource(r.resource())).setVersion(r.version()));
            }
        }
    }

    @Override
    void read(State proto) {
        proto.getReplannedList()
                .forEach(r -> rescheduledMicros = rescheduledMicros.with(uuid(r.getResource()), r.getMicros()));
        baselines = proto.getForksList().stream().map(StateValueCodec::baseline).toList();
    }

    CommandReply put(StateCommand.PutResource command, long nowMicros) {
        Resource resource = command.resource();
        Optional<VersionedResource> old = byId.get(resource.id());
        long version = old.map(VersionedResource::version).orElse(0L);
        if (command.expectedVersion() != StateCommand.ANY_VERSION && command.expectedVersion() != version) {
            return versionMismatch(resource.id(), command.expectedVersion(), version);
        }
        if (isRevocation(old)) {
            return refuseRevocationChange(old.get());
        }
        if (old.isPresent() && old.get().resource().type() != resource.type()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: resource %s is a %s, not a %s."
                            .formatted(
                                    resource.id(),
                                    old.get().resource().type().word(),
                                    resource.type().word()),
                    "Give the new resource an id of its own.");
        }
        String named = nameKey(resource.type(), resource.name());
        Optional<UUID> holder = idsByName.get(named);
        if (holder.isPresent() && !holder.get().equals(resource.id())) {
            return refused(
                    Code.NAME_TAKEN,
                    "Refused: another %s is named '%s' (%s)."
                            .formatted(resource.type().word(), resource.name(), holder.get()),
                    "Choose another name, or change that one.");
        }
        Optional<String> missing = ReferentialIntegrity.danglingReference(sections.view(), resource);
        if (missing.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: %s '%s' names %s, which does not exist."
                            .formatted(resource.type().word(), resource.name(), missing.get()),
                    "Make that first, or name another one.");
        }
        Optional<String> neighbour = ReferentialIntegrity.overlappingVault(sections.view(), resource);
        if (neighbour.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: vault '%s' would share its place with vault '%s'."
                            .formatted(resource.name(), neighbour.get()),
                    "Give it a bucket, prefix or folder of its own.");
        }
        Optional<String> locked = old.flatMap(o -> ReferentialIntegrity.weakenedLock(o.resource(), resource));
        if (locked.isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused to change policy '" + resource.name() + "': " + locked.get() + ".",
                    "Nobody can make a lock shorter; make another policy for what comes.");
        }
        Optional<Resource> renamed =
                old.map(VersionedResource::resource).filter(o -> !o.name().equals(resource.name()));
        Optional<CommandReply> refusal = renamed.flatMap(o -> refuseIfInUse(o, "cannot be renamed", false))
                .or(() -> old.map(VersionedResource::resource)
                        .filter(o -> ReferentialIntegrity.dropsKeySlots(o, resource))
                        .flatMap(o -> refuseIfInUse(o, "cannot be changed", false)));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        renamed.ifPresent(o -> idsByName = idsByName.without(nameKey(o.type(), o.name())));
        idsByName = idsByName.with(named, resource.id());
        invalidateCaches(resource.type());
        saveBaseline(resource.id(), old);
        long retentionChanged = old.filter(o -> ReferentialIntegrity.differsInRetention(o.resource(), resource))
                        .isPresent()
                ? nowMicros
                : old.map(VersionedResource::retentionChangedMicros).orElse(0L);
        byId = byId.with(resource.id(), new VersionedResource(resource, version + 1, retentionChanged));
        if (old.filter(o -> differsInSchedule(o.resource(), resource)).isPresent()) {
            rescheduledMicros = rescheduledMicros.with(resource.id(), nowMicros);
        }
        sections.alerts.onResourceWritten(resource);
        sections.emit(new StateChangeEvent.ResourceWritten(old.map(VersionedResource::resource), resource));
        if (resource.type() == Resource.Type.REVOCATION) {
            sections.jobs.onClientRevoked();
        }
        return new Done(version + 1);
    }

    private static boolean differsInSchedule(Resource before, Resource after) {
        return Stream.of("group", "retired", "schedule", "cron", "zone", "level", "window")
                .anyMatch(key ->
                        !Objects.equals(before.info().get(key), after.info().get(key)));
    }

    CommandReply delete(StateCommand.DeleteResource command) {
        Optional<VersionedResource> old = byId.get(command.id());
        if (old.isEmpty()) {
            return refused(Code.NOT_FOUND, "There is no resource " + command.id() + ".", "Check the id.");
        }
        if (command.expectedVersion() != StateCommand.ANY_VERSION
                && command.expectedVersion() != old.get().version()) {
            return versionMismatch(
                    command.id(), command.expectedVersion(), old.get().version());
        }
        if (isRevocation(old)) {
            return refuseRevocationChange(old.get());
        }
        Resource resource = old.get().resource();
        Optional<CommandReply> refusal = refuseIfInUse(resource, "cannot go", true);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        idsByName = idsByName.without(nameKey(resource.type(), resource.name()));
        invalidateCaches(resource.type());
        saveBaseline(command.id(), old);
        byId = byId.without(command.id());
        rescheduledMicros = rescheduledMicros.without(command.id());
        sections.alerts.onResourceRemoved(command.id());
        sections.emit(new StateChangeEvent.ResourceRemoved(resource));
        return new Done(old.get().version());
    }

    private Optional<CommandReply> refuseIfInUse(Resource resource, String what, boolean deleting) {
        return ReferentialIntegrity.findUsage(sections.view(), resource, deleting)
                .map(why -> refused(
                        Code.CONFLICT,
                        "Refused: %s '%s' %s: %s.".formatted(resource.type().word(), resource.name(), what, why),
                        resource.type() == Resource.Type.CLIENT
                                ? "Retire it: holdfast client retire %s.".formatted(resource.name())
                                : "Change first what needs it."));
    }

    private static boolean isRevocation(Optional<VersionedResource> old) {
        return old.isPresent() && old.get().resource().type() == Resource.Type.REVOCATION;
    }

    private Refused refuseRevocationChange(VersionedResource revocation) {
        return refused(
                Code.CONFLICT,
                "Refused: the revocation of %s is never changed or taken back."
                        .formatted(revocation.resource().name()),
                "Enrol anew whom it names; see: holdfast client enrol --help.");
    }

    private void invalidateCaches(Resource.Type written) {
        listsByType = new ConcurrentHashMap<>(listsByType);
        listsByType.remove(written);
        if (Addresses.TYPES.contains(written)) {
            addresses = new Addresses();
        }
    }

    /** Saves a resource's value before its first write since the last failover; divergence reports compare against that value. */
    private void saveBaseline(UUID id, Optional<VersionedResource> current) {
        if (!baselines.isEmpty()) {
            List<FailoverBaseline> next = new ArrayList<>(baselines);
            next.add(next.removeLast().withBase(id, current));
            baselines = List.copyOf(next);
        }
    }

    private CommandReply versionMismatch(UUID id, long expected, long actual) {
        return refused(
                Code.VERSION_MISMATCH,
                "Refused: resource "
                        + id
                        + (actual == 0
                                ? " does not exist, version " + expected + " was expected."
                                : " is at version %s, not %s"
                                        .formatted(actual, expected == 0 ? "new." : expected + ".")),
                "Read it again and repeat the change.");
    }
}
