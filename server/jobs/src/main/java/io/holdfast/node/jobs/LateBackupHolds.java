package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each {@link LateBackup} until an operator releases it. It gets an ordinary hold, and then a note. The note outlasts the backup's
 * job and the way home, and a note without its hold means that the backup was released.
 */
public final class LateBackupHolds {
    private static final Logger LOG = LoggerFactory.getLogger(LateBackupHolds.class);

    private LateBackupHolds() {}

    /** The late backups that nobody has released, of all clients. */
    public static List<LateBackup> unreleased(ClusterState state) {
        return unreleased(state, notes(state, ""), findAll(state));
    }

    /** A client's late backups that nobody has released: those of a lost site first, and each kind newest first. */
    public static List<LateBackup> unreleased(ClusterState state, UUID client) {
        return unreleased(
                state,
                notes(state, client.toString()),
                LateBackup.find(state, client).toList());
    }

    /** A release counts at once, although the hold stays for the time in which it can be undone. */
    private static List<LateBackup> unreleased(ClusterState state, List<LateBackup> noted, List<LateBackup> found) {
        Set<UUID> holds = noted.isEmpty() ? Set.of() : holdIds(state);
        return Stream.concat(noted.stream().filter(late -> holds.contains(late.hold())), except(found, noted))
                .filter(late -> state.pendingExpiry(late.hold()).isEmpty())
                .sorted(Comparator.comparing(LateBackup::isLeftBehind)
                        .thenComparing(Comparator.comparingLong(LateBackup::untilMicros)
                                .reversed()))
                .toList();
    }

    /** The ids of all holds in force. */
    public static Set<UUID> holdIds(ClusterState state) {
        return state.holds().stream().map(LegalHold::id).collect(Collectors.toSet());
    }

    /** One round of the leader. A hold that is refused, as at the limit of holds, gets no note and is tried again. */
    public static void placeHolds(ClusterStateStore stateStore) {
        try {
            plan(stateStore.state()).forEach(stateStore::submit);
        } catch (ApiException e) {
            LOG.debug("Late backups are not all held yet: {}", e.getMessage());
        }
    }

    /** Deletes the notes that are needless, and holds and notes what is new. Pure. */
    static List<StateCommand> plan(ClusterState state) {
        List<LateBackup> noted = notes(state, "");
        List<LateBackup> found = findAll(state);
        Set<UUID> holds = noted.isEmpty() ? Set.of() : holdIds(state);
        List<StateCommand> commands = new ArrayList<>();
        // A backup that is still listed may be found again once its machine has left service anew.
        noted.stream()
                .filter(late -> !holds.contains(late.hold()))
                .filter(late -> !isListed(state, late))
                .forEach(late -> commands.add(
                        new StateCommand.DeleteResource(toNote(late).id(), StateCommand.ANY_VERSION)));
        except(found, noted).forEach(late -> commands.addAll(List.of(toHold(late), toPut(late))));
        return commands;
    }

    /** Holds and notes a backup in which a move has found late writes, or adds the sources to its note. Pure. */
    public static List<StateCommand> add(ClusterState state, LateBackup late) {
        return notes(state, late.client() + " " + late.piece()).stream()
                .findFirst()
                .map(noted -> List.of(toPut(noted.withSources(late.sources()))))
                .orElseGet(() -> List.of(toHold(late), toPut(late)));
    }

    private static StateCommand toHold(LateBackup late) {
        return new StateCommand.HoldAdd(
                late.hold(),
                Optional.of(late.piece()),
                Optional.empty(),
                "system",
                "production lacks what it has; see: holdfast status");
    }

    private static StateCommand toPut(LateBackup late) {
        return new StateCommand.PutResource(toNote(late), StateCommand.ANY_VERSION);
    }

    private static boolean isListed(ClusterState state, LateBackup late) {
        return state.jobsOf(late.client()).stream()
                .filter(job -> !job.isExpired())
                .flatMap(job -> job.row().stream())
                .anyMatch(row -> row.piece().equals(late.piece()));
    }

    private static List<LateBackup> findAll(ClusterState state) {
        if (state.epochs().stream()
                .noneMatch(epoch -> epoch.change().epoch().site() == Site.DR
                        || epoch.change().kind().isFailover())) {
            return List.of();
        }
        return StateQueries.of(state).clients().stream()
                .filter(client -> client.view().drAddress().isPresent())
                .flatMap(client -> LateBackup.find(state, client.id()))
                .toList();
    }

    private static Stream<LateBackup> except(List<LateBackup> all, List<LateBackup> known) {
        Set<UUID> pieces = known.stream().map(LateBackup::piece).collect(Collectors.toSet());
        return all.stream().filter(late -> !pieces.contains(late.piece()));
    }

    private static List<LateBackup> notes(ClusterState state, String prefix) {
        return state.resources(Resource.Type.LATE_BACKUP, prefix).stream()
                .map(stored -> fromNote(stored.resource().info()))
                .toList();
    }

    private static Resource toNote(LateBackup late) {
        String name = late.client() + " " + late.piece();
        return StateResources.plain(
                StateQueries.idOf("late " + name),
                name,
                Resource.Type.LATE_BACKUP,
                Map.of(
                        "piece",
                        late.piece().toString(),
                        "client",
                        late.client().toString(),
                        "machine",
                        late.machine().word(),
                        "sources",
                        String.join("\n", late.sources()),
                        "from",
                        Long.toString(late.fromMicros()),
                        "until",
                        Long.toString(late.untilMicros()),
                        "leftBehind",
                        Boolean.toString(late.isLeftBehind())));
    }

    private static LateBackup fromNote(Map<String, String> note) {
        return new LateBackup(
                UUID.fromString(field(note, "piece")),
                UUID.fromString(field(note, "client")),
                Site.ofWord(field(note, "machine")),
                field(note, "sources").lines().toList(),
                Long.parseLong(field(note, "from")),
                Long.parseLong(field(note, "until")),
                Boolean.parseBoolean(note.get("leftBehind")));
    }

    private static String field(Map<String, String> note, String key) {
        return Objects.requireNonNull(note.get(key), key);
    }
}
