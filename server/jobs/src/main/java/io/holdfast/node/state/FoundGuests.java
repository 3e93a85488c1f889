package io.holdfast.node.state;

import com.google.common.collect.Maps;
import io.holdfast.common.TerminalEscaper;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.SourcePattern;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The guests that a client's {@link SourcePattern} has found, and what has become of each. Whoever needs a client's sources one
 * by one, without asking its agent, gets them from {@link #expand}. Pure.
 *
 * @param statesByName also of guests that the pattern now leaves out
 * @param idsByName the UUIDs with which they were last found, where known
 * @param version the stored resource's version
 */
public record FoundGuests(
        Client client,
        SourcePattern pattern,
        SortedMap<String, GuestState> statesByName,
        Map<String, UUID> idsByName,
        long version) {
    private static final int MAX_NAMED_IN_MESSAGE = 5;

    public FoundGuests {
        statesByName = Collections.unmodifiableSortedMap(new TreeMap<>(statesByName));
        idsByName = Map.copyOf(idsByName);
    }

    /** Returns empty if the client has no pattern. */
    public static Optional<FoundGuests> of(ClusterState state, Client client) {
        return SourcePattern.in(client.view().sources()).map(pattern -> of(state, client, pattern));
    }

    public static FoundGuests of(ClusterState state, Client client, SourcePattern pattern) {
        NavigableMap<String, GuestState> states = new TreeMap<>();
        backupsThatMayBeUnrecorded(state, client)
                .flatMap(job -> BackupFacts.of(job.row().orElseThrow()).sources().stream())
                .flatMap(source -> pattern.nameIn(source).stream())
                .forEach(name -> states.put(name, GuestState.PRESENT));
        Optional<VersionedResource> stored =
                state.resource(Resource.Type.FOUND_GUESTS, client.id().toString());
        Map<String, UUID> ids = new TreeMap<>();
        stored.map(VersionedResource::resource).ifPresent(found -> {
            found.info().forEach((name, word) -> states.put(name, GuestState.valueOf(word)));
            found.optional().forEach((name, id) -> Uuids.parse(id).ifPresent(known -> ids.put(name, known)));
        });
        return new FoundGuests(
                client,
                pattern,
                states,
                ids,
                stored.map(VersionedResource::version).orElse(StateCommand.MUST_NOT_EXIST));
    }

    /** The newest backup may be from before the client had a pattern. Others are recovered, from a returned site or a bare store. */
    private static Stream<JobRecord> backupsThatMayBeUnrecorded(ClusterState state, Client client) {
        List<JobRecord> backups = state.jobsOf(client.id()).stream()
                .filter(job -> job.isLiveBackup() && !job.isExpired())
                .filter(job -> job.row()
                        .filter(row -> !BackupFacts.of(row).isPartial())
                        .isPresent())
                .toList();
        return Stream.concat(backups.stream().limit(1), backups.stream().filter(JobRecord::recovered));
    }

    /** Replaces the pattern in some of a client's sources with the guests that are present. */
    public static List<String> expand(ClusterState state, Client client, List<String> sources) {
        return SourcePattern.in(sources)
                .map(pattern -> of(state, client, pattern))
                .map(guests -> guests.replacePattern(sources, guests.names(GuestState.PRESENT)))
                .orElse(sources);
    }

    /** Returns the sources with those of these guests in place of the pattern, each once. */
    public List<String> replacePattern(List<String> sources, Collection<String> names) {
        return Stream.concat(
                        sources.stream().filter(source -> !SourcePattern.isPattern(source)),
                        names.stream().sorted().map(this::sourceOf))
                .distinct()
                .toList();
    }

    /** A guest that the client also lists by name has the parameters given there. */
    public String sourceOf(String name) {
        return listedSource(name).orElseGet(() -> pattern.sourceOf(name));
    }

    private Optional<String> listedSource(String name) {
        return client.view().sources().stream()
                .filter(source -> pattern.nameIn(source).equals(Optional.of(name)))
                .findFirst();
    }

    /** Returns empty for an unknown guest, and for one that the pattern leaves out. A guest that is listed by name never vanishes. */
    public Optional<GuestState> stateOf(String name) {
        return Optional.ofNullable(statesByName.get(name))
                .filter(_ -> pattern.includes(name))
                .map(state -> listedSource(name).isPresent() ? GuestState.PRESENT : state);
    }

    /** Returns the guests that are in one of these states, sorted. */
    public List<String> names(GuestState... states) {
        return statesByName.keySet().stream()
                .filter(name -> stateOf(name).filter(List.of(states)::contains).isPresent())
                .toList();
    }

    public FoundGuests with(Collection<String> names, GuestState state) {
        NavigableMap<String, GuestState> next = new TreeMap<>(statesByName);
        names.forEach(name -> next.put(name, state));
        return new FoundGuests(client, pattern, next, idsByName, version);
    }

    /** Records the UUIDs that an agent has reported. */
    public FoundGuests withIds(Map<String, String> reported) {
        Map<String, UUID> next = new TreeMap<>(idsByName);
        statesByName
                .keySet()
                .forEach(name -> Uuids.parse(reported.getOrDefault(name, "")).ifPresent(id -> next.put(name, id)));
        return new FoundGuests(client, pattern, statesByName, next, version);
    }

    /** Returns the vanished guests whose backups are kept, and whose names other guests may have in {@code next}. */
    public List<String> displacedIn(FoundGuests next) {
        return names(GuestState.VANISHED, GuestState.ACKNOWLEDGED).stream()
                .filter(name -> next.statesByName.get(name) == GuestState.PRESENT)
                .filter(name ->
                        !idsByName.containsKey(name) || !idsByName.get(name).equals(next.idsByName.get(name)))
                .toList();
    }

    public FoundGuests without(Collection<String> names) {
        NavigableMap<String, GuestState> next = new TreeMap<>(statesByName);
        names.forEach(next::remove);
        return new FoundGuests(client, pattern, next, idsByName, version);
    }

    /** Whether the cluster state has exactly this value. */
    public boolean isStoredIn(ClusterState state) {
        return state.resource(Resource.Type.FOUND_GUESTS, client.id().toString())
                .map(stored -> stored.resource().equals(toResource()))
                .orElse(statesByName.isEmpty());
    }

    /** Returns the command that stores this value. It is refused if the stored one has changed since it was read. */
    public StateCommand toCommand() {
        return new StateCommand.PutResource(toResource(), version);
    }

    /** A node of 0.4 reads each info field as a state. It ignores the free fields, and drops them when it writes. */
    private Resource toResource() {
        return StateResources.plain(
                        StateQueries.idOf("guests " + client.id()),
                        client.id().toString(),
                        Resource.Type.FOUND_GUESTS,
                        Maps.transformValues(statesByName, GuestState::name))
                .withOptional(Maps.transformValues(
                        Maps.filterKeys(idsByName, statesByName.keySet()::contains), UUID::toString));
    }

    /** Names the guests that have vanished, for jobs and the status. */
    public Optional<String> vanishedMessage() {
        List<String> names = names(GuestState.VANISHED);
        if (names.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("%s of client %s vanished: %s%s. The last backup of each is kept"
                .formatted(
                        Counts.of(names.size(), "guest"),
                        client.name(),
                        String.join(
                                ", ", names.stream().limit(MAX_NAMED_IN_MESSAGE).toList()),
                        names.size() > MAX_NAMED_IN_MESSAGE ? " and more" : ""));
    }

    /** The command that lists the guests, and says how to acknowledge them. */
    public String listCommand() {
        return "holdfast client guests " + TerminalEscaper.shellQuote(client.name());
    }
}
