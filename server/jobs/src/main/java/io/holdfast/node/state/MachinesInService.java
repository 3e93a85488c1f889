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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
 * @param replacements when a site's machine gave way to another one, which is not in service until a later change
 * @param replicated the sources that their application replicates, so that the active site's machine always has their data
 * @param version the stored resource's version
 */
public record MachinesInService(
        UUID client,
        List<MachinesInService.Change> changes,
        Set<MachinesInService.Change> replacements,
        Set<String> replicated,
        long version) {
    private static final String REPLICATED_KEY = "replicated";
    private static final String REPLACEMENTS_KEY = "replacements";

    /** The source of a replacement that concerns all of a client's data. */
    private static final String ALL_SOURCES = "*";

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
            List<Long> times =
                    Stream.of(words[0].split(",", 2)).map(Long::valueOf).toList();
            return new Change(times.getFirst(), times.getLast(), Site.valueOf(words[1]), words[2]);
        }

        private String serialize() {
            return fromMicros + "," + knownMicros + " " + machine.name() + " " + source;
        }
    }

    public MachinesInService {
        changes = changes.stream()
                .sorted(Comparator.comparingLong(Change::fromMicros))
                .toList();
        replacements = Set.copyOf(replacements);
        replicated = Collections.unmodifiableSet(new TreeSet<>(replicated));
    }

    public static MachinesInService of(ClusterState state, UUID client) {
        return state.resource(Resource.Type.MACHINES_IN_SERVICE, client.toString())
                .map(stored -> of(stored.resource(), stored.version()))
                .orElseGet(() ->
                        new MachinesInService(client, List.of(), Set.of(), Set.of(), StateCommand.MUST_NOT_EXIST));
    }

    /** Reads the result of {@link #toResource}. */
    public static MachinesInService of(Resource resource, long version) {
        Map<String, String> info = resource.info();
        return new MachinesInService(
                resource.recordedClient(),
                info.getOrDefault(CHANGES_KEY, "").lines().map(Change::parse).toList(),
                info.getOrDefault(REPLACEMENTS_KEY, "")
                        .lines()
                        .map(Change::parse)
                        .collect(Collectors.toSet()),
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
        Map<String, String> info = new TreeMap<>();
        info.put(CHANGES_KEY, changes.stream().map(Change::serialize).collect(Collectors.joining("\n")));
        info.put(REPLICATED_KEY, String.join("\n", replicated));
        if (!replacements.isEmpty()) {
            info.put(
                    REPLACEMENTS_KEY,
                    replacements.stream().map(Change::serialize).sorted().collect(Collectors.joining("\n")));
        }
        return StateResources.plain(
                StateQueries.idOf("machines " + client), client.toString(), Resource.Type.MACHINES_IN_SERVICE, info);
    }

    /** The site whose machine had last entered service for a source at a time. */
    public Site machineAt(String source, long micros) {
        return lastChange(source, micros).map(Change::machine).orElse(Site.LOCAL);
    }

    /** Whether the machine that a site had at a time was in service for a source. */
    public boolean isInService(String source, Site machine, long micros) {
        return machineAt(source, micros) == machine
                && endOfService(source, micros) > Math.min(micros, Long.MAX_VALUE - 1);
    }

    /** When the machine that {@link #machineAt} names was replaced; {@link Long#MAX_VALUE} if it never was. */
    public long endOfService(String source, long micros) {
        long since = lastChange(source, micros).map(Change::fromMicros).orElse(0L);
        return firstReplacement(source, machineAt(source, micros), since);
    }

    /** The first replacement of a site's machine after a time; {@link Long#MAX_VALUE} if there is none. */
    public long firstReplacement(String source, Site machine, long afterMicros) {
        return replacements.stream()
                .filter(one -> one.machine() == machine && one.fromMicros() > afterMicros)
                .filter(one -> one.source().equals(ALL_SOURCES) || isIn(source, one.source()))
                .mapToLong(Change::fromMicros)
                .min()
                .orElse(Long.MAX_VALUE);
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
                .flatMap(source -> !isInService(source, machine, micros)
                        ? Stream.of(source)
                        : Stream.concat(changes.stream(), replacements.stream())
                                .map(Change::source)
                                .filter(part -> isIn(part, source) && !isInService(part, machine, micros)))
                .distinct()
                .toList();
    }

    /** Those of {@link #unconfirmedSources} for which the other site's machine had entered service, and not one that was replaced. */
    public List<String> sourcesAtOtherSite(List<String> sources, Site machine, long micros) {
        return unconfirmedSources(sources, machine, micros).stream()
                .filter(source -> machineAt(source, micros) != machine)
                .toList();
    }

    /** The unconfirmed sources of a backup; none if it names no machine. */
    public List<String> unconfirmedSources(CatalogRecord backup) {
        BackupFacts facts = BackupFacts.of(backup);
        return backup.optional().containsKey(BackupFacts.MACHINE) && !facts.isUndoCopy()
                ? unconfirmedSources(facts.sources(), facts.machine().orElseThrow(), facts.timeMicros())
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
            List<String> sources, Site machine, long fromMicros, ToLongFunction<String> knownMicros) {
        List<Change> next = new ArrayList<>(changes);
        next.removeIf(change -> change.fromMicros() >= fromMicros
                && sources.stream().anyMatch(source -> isIn(change.source(), source)));
        MachinesInService kept = new MachinesInService(client, next, replacements, replicated, version);
        for (String source : kept.unconfirmedSources(sources, machine, fromMicros)) {
            String server = serverOf(source);
            next.add(new Change(fromMicros, knownMicros.applyAsLong(server), machine, server));
        }
        return new MachinesInService(client, next, replacements, replicated, version);
    }

    /** Records that another machine has taken the place of a site's. */
    public MachinesInService withReplaced(Site machine, long micros) {
        return withReplacement(new Change(micros, micros, machine, ALL_SOURCES));
    }

    private MachinesInService withReplacement(Change replacement) {
        Set<Change> next = new HashSet<>(replacements);
        next.add(replacement);
        return new MachinesInService(client, changes, next, replicated, version);
    }

    /**
     * Takes a machine out of service, in favour of its predecessor. Where that was the machine that it has replaced, none is in service.
     *
     * @param knownMicros gives {@link Change#knownMicros} for a source
     */
    public MachinesInService withMachineOutOfService(
            List<String> sources, Site machine, long fromMicros, ToLongFunction<String> knownMicros) {
        MachinesInService next = this;
        for (String source : sources) {
            long before = isInService(source, machine, Long.MAX_VALUE)
                    ? lastChange(source, Long.MAX_VALUE)
                            .map(change -> change.fromMicros() - 1)
                            .orElse(0L)
                    : Long.MAX_VALUE;
            next = machineAt(source, before) == machine && !isInService(source, machine, before)
                    ? next.withReplacement(new Change(fromMicros, fromMicros, machine, serverOf(source)))
                    : next.withMachineInService(List.of(source), machine.peer(), fromMicros, knownMicros);
        }
        return next;
    }

    /** Records whether the application replicates these sources. */
    public MachinesInService withReplicated(List<String> sources, boolean isReplicated) {
        Set<String> next = new TreeSet<>(replicated);
        sources.forEach(isReplicated ? next::add : next::remove);
        return new MachinesInService(client, changes, replacements, next, version);
    }

    /** Whether a source equals {@code parent} or is below it. A WAL source counts as its database server. */
    public static boolean isIn(String path, String parent) {
        return ClientResource.isIn(serverOf(path), serverOf(parent));
    }

    private static String serverOf(String source) {
        return WalSource.baseOf(source);
    }
}
