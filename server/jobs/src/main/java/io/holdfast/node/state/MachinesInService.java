package io.holdfast.node.state;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.SourcePattern;
import io.holdfast.standard.WalSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which of a client's two machines was in service for each source, and when. A machine is named by its site: DR for the stand-in. The
 * original one is in service until a change says otherwise. Pure.
 *
 * <p>A backup is <i>unconfirmed</i> for a source if its machine was not in service when it began. This is derived and not stored with the
 * backup, because a site that is cut off goes on backing up a machine that has been replaced.
 *
 * @param changes oldest first
 * @param replicated the sources that their application replicates, so that the active site's machine always has their data
 * @param version the stored resource's version
 */
public record MachinesInService(
        UUID client, List<MachinesInService.Change> changes, Set<String> replicated, long version) {
    private static final String REPLICATED_KEY = "replicated";

    /** The resource's field with the changes, one per line. */
    public static final String CHANGES_KEY = "changes";

    /**
     * A machine's entry into service for a source and all below it. Times are epoch microseconds.
     *
     * @param knownMicros the time of the other machine's newest backup that the decision took into account
     */
    public record Change(long fromMicros, long knownMicros, Site machine, String source) {
        /** Reads {@code FROM[,KNOWN] MACHINE SOURCE}. */
        private static Change parse(String line) {
            String[] words = line.split(" ", 3);
            List<Long> times = Stream.of(words[0].split(",", 2)).map(Long::valueOf).toList();
            return new Change(times.getFirst(), times.getLast(), Site.valueOf(words[1]), words[2]);
        }

        private String serialize() {
            return fromMicros + "," + knownMicros + " " + machine.name() + " " + source;
        }
    }

    public MachinesInService {
        changes = changes.stream().sorted(Comparator.comparingLong(Change::fromMicros)).toList();
        replicated = Collections.unmodifiableSet(new TreeSet<>(replicated));
    }

    public static MachinesInService of(ClusterState state, UUID client) {
        return state.resource(Resource.Type.MACHINES_IN_SERVICE, client.toString())
                .map(stored -> of(stored.resource(), stored.version()))
                .orElseGet(() ->
                        new MachinesInService(
                                client, List.of(), Set.of(), StateCommand.MUST_NOT_EXIST));
    }

    /** Reads the result of {@link #toResource}. */
    public static MachinesInService of(Resource resource, long version) {
        Map<String, String> info = resource.info();
        return new MachinesInService(
                resource.recordedClient(),
                info.getOrDefault(CHANGES_KEY, "").lines().map(Change::parse).toList(),
                info.getOrDefault(REPLICATED_KEY, "").lines().collect(Collectors.toSet()),
                version);
    }

    /** The machine that a client's name refers to while a site is active. */
    public static Site addressedMachine(ClientResource client, Site active) {
        return client.drAddress().isPresent() ? active : Site.LOCAL;
    }

    /** Returns the command that stores this value. It is refused if the stored one has changed since it was read. */
    public StateCommand toCommand() {
        return new StateCommand.PutResource(toResource(), version);
    }

    public Resource toResource() {
        Map<String, String> info =
                Map.of(
                        CHANGES_KEY,
                        changes.stream().map(Change::serialize).collect(Collectors.joining("\n")),
                        REPLICATED_KEY,
                        String.join("\n", replicated));
        return StateResources.plain(
                StateQueries.idOf("machines " + client),
                client.toString(),
                Resource.Type.MACHINES_IN_SERVICE,
                info);
    }

    /** The machine that was in service for a source at a time. */
    public Site machineAt(String source, long micros) {
        return lastChange(source, micros).map(Change::machine).orElse(Site.LOCAL);
    }

    /** The change that was in force for a source at a time. */
    public Optional<Change> lastChange(String source, long micros) {
        return changes.reversed().stream()
                .filter(change -> change.fromMicros() <= micros && isIn(source, change.source()))
                .findFirst();
    }

    /** The sources, or folders in them, for which a machine was not in service at a time. */
    public List<String> unconfirmedSources(List<String> sources, Site machine, long micros) {
        return sources.stream()
                .filter(source -> !SourcePattern.isPattern(source)) // only its guests have data
                .flatMap(source ->
                        machineAt(source, micros) != machine
                                ? Stream.of(source)
                                : changes.stream()
                                        .map(Change::source)
                                        .filter(part ->
                                                isIn(part, source)
                                                        && machineAt(part, micros) != machine))
                .distinct()
                .toList();
    }

    /** The unconfirmed sources of a backup; none if it names no machine. */
    public List<String> unconfirmedSources(CatalogRecord backup) {
        BackupFacts facts = BackupFacts.of(backup);
        return backup.optional().containsKey(BackupFacts.MACHINE) && !facts.isUndoCopy()
                ? unconfirmedSources(
                        facts.sources(), facts.machine().orElseThrow(), facts.timeMicros())
                : List.of();
    }

    /** Whether the application replicates a source, so that a machine is confirmed for it without evidence. */
    public boolean isReplicated(String source) {
        return replicated.stream().anyMatch(parent -> isIn(source, parent));
    }

    /**
     * Puts a machine into service. Drops later changes of these sources, which can only come from a wrong clock.
     *
     * @param knownMicros gives {@link Change#knownMicros} for a source
     */
    public MachinesInService withMachineInService(
            List<String> sources,
            Site machine,
            long fromMicros,
            ToLongFunction<String> knownMicros) {
        List<Change> next = new ArrayList<>(changes);
        next.removeIf(change ->
                change.fromMicros() >= fromMicros
                        && sources.stream().anyMatch(source -> isIn(change.source(), source)));
        MachinesInService kept = new MachinesInService(client, next, replicated, version);
        for (String source : kept.unconfirmedSources(sources, machine, fromMicros)) {
            String server = serverOf(source);
            next.add(new Change(fromMicros, knownMicros.applyAsLong(server), machine, server));
        }
        return new MachinesInService(client, next, replicated, version);
    }

    /** Records whether the application replicates these sources. */
    public MachinesInService withReplicated(List<String> sources, boolean isReplicated) {
        Set<String> next = new TreeSet<>(replicated);
        sources.forEach(isReplicated ? next::add : next::remove);
        return new MachinesInService(client, changes, next, version);
    }

    /** Whether a source equals {@code parent} or is below it. A WAL source counts as its database server. */
    public static boolean isIn(String path, String parent) {
        return ClientResource.isIn(serverOf(path), serverOf(parent));
    }

    private static String serverOf(String source) {
        return WalSource.isWal(source) ? WalSource.baseOf(source) : source;
    }
}
