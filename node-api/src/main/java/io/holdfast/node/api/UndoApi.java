package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} that takes restores back. */
public interface UndoApi {
    /**
     * Lists what can be undone, newest first.
     *
     * @param id as {@link UndoStart#id}; absent for all
     */
    @Route("GET /undo?id")
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    List<Undoable> undoables(@Nullable String id);

    /** Starts the restores that take one back, and returns at once. Repeating the request returns the same jobs. */
    @Route("POST /undo")
    @AllowOwners
    UndoJobs startUndo(UndoStart request);

    /**
     * One undo copy.
     *
     * @param id takes it back, together with the other copies that have this id
     * @param restore the job that it was made for
     * @param machine the site of the client's machine that it is of: {@code dr} for the stand-in
     * @param target the folder or named source
     * @param backup the copy's id as a backup
     * @param until when it expires
     */
    record Undoable(
            UUID id,
            UUID restore,
            UUID client,
            String clientName,
            String machine,
            String target,
            UUID backup,
            Moment saved,
            Moment until) {}

    /**
     * A request for an undo.
     *
     * @param id of a restore, a plan's run, a group restore or an undo: whole, or at least six characters of its end or start
     * @param noUndo whether what the undo replaces is given up
     * @param operation a UUID of version 7, which becomes the undo's own id; absent for a new one
     */
    record UndoStart(
            String id,
            boolean dryRun,
            boolean noUndo,
            @Nullable UUID operation,
            @Nullable String reason) {}

    /** @param jobs one restore for each undo copy */
    record UndoJobs(List<UUID> jobs) {}
}
