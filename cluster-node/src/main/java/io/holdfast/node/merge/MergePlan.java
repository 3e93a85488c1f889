package io.holdfast.node.merge;

import io.holdfast.replication.state.AuditRecord;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/** The writes of a merge. Each is tried on a copy of the cluster state, which later steps read. Not thread-safe. */
final class MergePlan {
    private static final String AUDIT_ACTOR = "return";

    private final UUID lineage;
    private final List<StateCommand> commands = new ArrayList<>();
    private final Set<String> existingNotes;
    private ClusterState state;

    /** @param lineage the lineage of the returned site */
    MergePlan(ClusterState state, UUID lineage) {
        this.state = state;
        this.lineage = lineage;
        this.existingNotes = new HashSet<>(notes(state, lineage));
    }

    /** Returns the notes of a lineage's merge, as far as the cluster state still has them. */
    static List<String> notes(ClusterState state, UUID lineage) {
        return state.audit().stream()
                .filter(note -> note.who().equals(AUDIT_ACTOR) && note.subject().equals(lineage.toString()))
                .map(AuditRecord::what)
                .toList();
    }

    ClusterState state() {
        return state;
    }

    List<StateCommand> commands() {
        return List.copyOf(commands);
    }

    Optional<Resource> resource(UUID id) {
        return state.resource(id).map(VersionedResource::resource);
    }

    /** Adds a write, unless the state machine refuses it. */
    CommandReply add(StateCommand command) {
        LogEntryResult result =
                state.apply(new CommandEntry(new UUID(0, commands.size()), state.epoch(), 0, command), 0);
        if (result.reply() instanceof CommandReply.Done) {
            state = result.state();
            commands.add(command);
        }
        return result.reply();
    }

    /** Adds a write after its note, so that an interrupted merge leaves no write unexplained. */
    CommandReply add(StateCommand command, String note) {
        CommandReply reply = add(command);
        if (reply instanceof CommandReply.Done && addNote(note)) {
            Collections.swap(commands, commands.size() - 2, commands.size() - 1);
        }
        return reply;
    }

    /** Returns a write that is refused if somebody else changes the resource first. */
    StateCommand putCommand(Resource resource) {
        return new StateCommand.PutResource(
                resource,
                state.resource(resource.id()).map(VersionedResource::version).orElse(StateCommand.MUST_NOT_EXIST));
    }

    /** Adds a sentence for the report. Returns false if the report has it already. */
    boolean addNote(String text) {
        return existingNotes.add(text)
                && commands.add(new StateCommand.AuditNote(AUDIT_ACTOR, text, lineage.toString()));
    }

    /** Keeps the writes of {@code steps} only if it returns true. */
    void allOrNone(BooleanSupplier steps) {
        ClusterState before = state;
        int size = commands.size();
        if (!steps.getAsBoolean()) {
            state = before;
            commands.subList(size, commands.size()).clear();
        }
    }
}
