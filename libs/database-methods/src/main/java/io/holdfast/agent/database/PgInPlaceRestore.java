package io.holdfast.agent.database;

import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec.Flag;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * One restore into a server's own data folder. With {@link Flag#WARM} it leaves a copy that stays in recovery; without, it
 * promotes that copy, or a new one.
 *
 * <p>A folder is the copy as long as its {@link PgStartGuard} has the record's token. The record's {@link PgReplayGoal} is saved after
 * its WAL is on disk, and before the replay. So no replay has ever passed it, and an interrupted one is simply run again.
 */
final class PgInPlaceRestore {
    private static final int OLDEST_WARM_VERSION = 13;

    /** With less free space, a failed update is no reason to give up the copy. */
    private static final long FULL_DISK_BYTES = 16 << 20;

    private static final String TOKEN_NOTE = "token";

    /** The backup and moment for which the goal was set. */
    private static final String ORDER_NOTE = "order";

    /** Present while no update writes to the folder: since when. */
    private static final String IDLE_NOTE = "idle-since";

    /** Present once a restore may have ended the recovery. */
    private static final String PROMOTING_NOTE = "promoting";

    /** Begins the settings of this machine that were in the folder, before the copy took its place. */
    private static final String SETTING_NOTE = "setting.";

    private final DatabaseConnectionConfig server;
    private final Identifier output;
    private final StoredDump stored;
    private final UUID piece;
    private final WarmCopy record;
    private final boolean staysWarm;
    private final String order;
    private final PgServerFolder folder;
    private final PgServerFolder staging;
    private final PgServerFolder replaced;
    private final PgFormerFolder former;
    private final Map<String, String> notes;
    private final String token;
    private final PgServerConfig config;
    private final Map<String, String> formerSettings = new HashMap<>();

    PgInPlaceRestore(Path home, Identifier output, UUID piece, StoredDump stored, WarmCopy record) throws IOException {
        Optional<Instant> until = PitrLogs.targetTime(output);
        this.server = DatabaseConnectionConfig.forServer(home, PgClientRunner.KIND, output.location());
        this.output = output;
        this.stored = stored;
        this.piece = piece;
        this.record = record;
        this.staysWarm = Flag.WARM.isIn(output);
        this.order = piece + until.map(moment -> "@" + moment).orElse("");
        this.folder = PgServerFolder.locate(output.location(), server, PitrLogs.baseDump(stored, until));
        this.staging = folder.sibling(".holdfast-new");
        this.replaced = folder.sibling(".holdfast-replaced");
        this.former = new PgFormerFolder(home, output.location());
        this.notes = new HashMap<>(record.state().map(WarmCopy.State::notes).orElse(Map.of()));
        this.token = notes.getOrDefault(TOKEN_NOTE, stored.job().toString());
        this.config = new PgServerConfig(
                PgConfigFolder.locate(folder.data()),
                PitrLogs.baseDump(stored, until),
                output.endpoint().host().replaceAll("[\\[\\]]", ""));
        notes.forEach((key, value) -> {
            if (key.startsWith(SETTING_NOTE)) {
                formerSettings.put(key.substring(SETTING_NOTE.length()), value);
            }
        });
    }

    /** @return the outcome message */
    String run() throws IOException {
        stored.monitor().checkTarget(folder.path().toAbsolutePath().toString());
        boolean isInService = folder.isInService();
        if (isInService && staysWarm) {
            throw WarmCopy.inUse("A server runs in " + folder.path());
        }
        if (isInService && !stored.dryRun()) {
            throw folder.serverRuns();
        }
        String outcome = restore();
        if (isInService) {
            throw folder.serverRuns(); // last, so that a plan knows that its hook removes the only obstacle
        }
        return outcome + (stored.dryRun() && !staysWarm ? config.summary() : "");
    }

    private String restore() throws IOException {
        PgServerFolder.refuseNewFileSystem(folder.path());
        Optional<String> foreign = folder.hasData() ? foreignUse() : Optional.empty();
        if (foreign.isPresent() && !stored.overwrite()) {
            throw staysWarm
                    ? WarmCopy.inUse(foreign.get())
                    : JobFailed.refusal(
                            foreign.get() + "; nothing was restored. Add --overwrite to move that folder aside");
        }
        PgBaseRestore restore = restoreInto(folder);
        if (staysWarm
                && !restore.notedVersion()
                        .filter(v -> v.atLeast(OLDEST_WARM_VERSION))
                        .isPresent()) {
            throw JobFailed.refusal(
                    "A warm copy needs a backup of PostgreSQL %d or later; nothing was restored. Restore it without '%s' when it is needed"
                            .formatted(OLDEST_WARM_VERSION, Flag.WARM.word()));
        }
        restore.checkPrograms();
        if (foreign.isPresent() && !notes.containsKey(TOKEN_NOTE)) {
            formerSettings.putAll(config.settingsInDataFolder());
        }
        if (!staysWarm) {
            config.prepare(formerSettings, restore.notedVersion());
        }
        staging.requireNoServer();
        replaced.requireNoServer();
        if (foreign.isEmpty()) {
            former.reserveConfig(config, stored);
        }
        if (!stored.dryRun()) {
            folder.stopPrivateServer();
            staging.discard();
            replaced.discard();
        }
        if (foreign.isPresent()) {
            return replaceForeignData(foreign.get());
        }
        return folder.hasData() ? updateOrRebuild(restore) : build(folder, Optional.empty());
    }

    private PgBaseRestore restoreInto(PgServerFolder place) throws IOException {
        return new PgBaseRestore(server, output, stored, place.path());
    }

    /** Says why the folder's content is not this agent's copy; empty if it is. */
    private Optional<String> foreignUse() throws IOException {
        if (!notes.containsKey(TOKEN_NOTE)) {
            return Optional.of(folder.path() + " has data that is not a warm copy");
        }
        boolean wasPromoted =
                PgReplayGoal.of(notes).isPresent() && !notes.containsKey(PROMOTING_NOTE) && !isInRecovery();
        if (!new PgStartGuard(folder.data()).isPlaced(token) || wasPromoted) {
            return Optional.of("Somebody else has started or replaced the warm copy in " + folder.path());
        }
        String idleSince = notes.get(IDLE_NOTE);
        return idleSince == null
                ? Optional.empty()
                : folder.changedSince(Instant.parse(idleSince), staysWarm)
                        .map(file ->
                                "Somebody else has written to %s in the warm copy %s".formatted(file, folder.path()));
    }

    private boolean isInRecovery() {
        return Files.exists(folder.path().resolve(PgRecovery.SIGNAL_FILE));
    }

    private String replaceForeignData(String finding) throws IOException {
        Path wal = folder.data().walFolder();
        if (Files.isSymbolicLink(wal)) {
            stored.monitor()
                    .warn(
                            "%s is a link to %s, which a restore leaves alone. The restored server has its WAL in the data folder: move it before the start"
                                    .formatted(wal, Files.readSymbolicLink(wal)));
        }
        boolean fitsBeside =
                restoreInto(folder).bytes() < folder.path().toFile().getUsableSpace();
        if (stored.mayClearTarget() && !stored.isUndoable() && !(fitsBeside && folder.isMovable())) {
            return build(folder, Optional.empty())
                    + ". The folder's former content %s deleted".formatted(stored.dryRun() ? "would be" : "is");
        }
        if (!folder.isMovable()) {
            throw JobFailed.refusal(
                    finding
                            + ", and the server's user cannot move that folder aside: it is a mount point, or that user does not own it or may not write to its parent. Nothing was restored. Move its content away yourself, or give it up with --no-undo");
        }
        PgServerFolder aside = former.reserve(folder, config, stored);
        return build(staging, Optional.of(aside))
                + ". The folder's former content %s for a week in %s"
                        .formatted(stored.dryRun() ? "would be kept" : "is kept", aside.path());
    }

    private String updateOrRebuild(PgBaseRestore restore) throws IOException {
        PgReplayGoal goal;
        try {
            goal = update(restore);
        } catch (JobFailed e) {
            if (e.reason().isRefusal()) {
                throw e;
            }
            long freeBytes = folder.path().toFile().getUsableSpace();
            if (freeBytes < FULL_DISK_BYTES) {
                throw new JobFailed("The warm copy in %s was not updated, and its disk is full. Free up space. %s"
                        .formatted(folder.path(), e.getMessage()));
            }
            String whole = ". The whole backup %s read, because the warm copy could not be used. %s"
                    .formatted(stored.dryRun() ? "would be" : "was", e.getMessage());
            boolean keepsCopyMeanwhile =
                    PgReplayGoal.of(notes).isPresent() && folder.isMovable() && restore.bytes() < freeBytes;
            return (keepsCopyMeanwhile ? build(staging, Optional.of(replaced)) : build(folder, Optional.empty()))
                    + whole;
        }
        String reuse =
                ". Only the WAL that the warm copy lacked %s read".formatted(stored.dryRun() ? "would be" : "was");
        if (stored.dryRun()) {
            return summary(restore, goal.lastTransaction()) + reuse;
        }
        if (!staysWarm) {
            restore.openDatabases(goal);
        }
        return finish(restore, goal, ". Its unlogged tables, if it has any, are empty") + reuse;
    }

    /**
     * Brings the copy to the wanted moment.
     *
     * @throws JobFailed if it cannot get there
     */
    private PgReplayGoal update(PgBaseRestore restore) throws IOException {
        PgReplayGoal held = PgReplayGoal.of(notes)
                .filter(_ -> isInRecovery())
                .orElseThrow(() -> new JobFailed("An interrupted restore had left it"));
        if (output.param(PgBaseRestore.TABLESPACES_PARAM).isPresent()) {
            throw new JobFailed("Its tablespaces are in its data folder");
        }
        Optional<PgWalScan> news = order.equals(notes.get(ORDER_NOTE)) ? Optional.empty() : restore.scanAfter(held);
        PgReplayGoal goal = news.isPresent() ? held.extendedBy(news.get(), PitrLogs.endTime(stored)) : held;
        restore.requireExtension(goal.needsExtension());
        if (news.isPresent()) {
            restore.checkSpaceToAppend(news.get());
        }
        if (stored.dryRun() || staysWarm && notes.containsKey(IDLE_NOTE) && goal.equals(held)) {
            return goal;
        }
        notes.remove(IDLE_NOTE);
        if (news.isPresent()) {
            notes.remove(ORDER_NOTE);
            save(false);
            restore.appendWal(news.get());
        }
        setGoal(goal);
        if (!staysWarm) {
            notes.put(PROMOTING_NOTE, "");
        }
        save(false);
        restore.replay(goal);
        return goal;
    }

    /**
     * Restores the whole backup.
     *
     * @param place the folder itself, which is empty or has the copy, or the staging folder
     * @param aside for the staging folder: where the folder's present content goes once the new one is good
     */
    private String build(PgServerFolder place, Optional<PgServerFolder> aside) throws IOException {
        PgBaseRestore restore = restoreInto(folder);
        PgBaseRestore builder = restoreInto(place);
        long freedBytes = place.hasData() ? place.bytes() : 0;
        if (place.hasData()) {
            builder.requireOwner(place.path());
            FreeSpaceCheck.require(place.path(), builder.bytes() - freedBytes, stored.monitor());
        } else {
            builder.checkFolders();
        }
        builder.checkWal();
        builder.checkSpaceWithWal(freedBytes);
        if (stored.dryRun()) {
            return summary(restore, builder.lastTransaction());
        }
        if (aside.isEmpty()) {
            forgetContent();
            if (place.hasData()) {
                place.clear();
                builder.checkFolders();
            }
        } else if (!notes.isEmpty()) {
            save(false);
        }
        PgReplayGoal goal;
        try (RestoreUndoLog undo = new RestoreUndoLog(stored)) {
            goal = builder.unpack(token, undo);
            builder.replay(goal);
            if (!staysWarm) {
                builder.openDatabases(goal);
            }
            builder.syncAll();
            if (aside.isPresent()) {
                requireStillUnused(aside.get());
            }
            undo.commit();
        }
        if (aside.isPresent()) {
            swapIn(aside.get());
        }
        return finish(restore, goal, staysWarm ? "" : restore.unloggedTablesNote());
    }

    /** Building takes long, and the folder may have been put to use meanwhile. */
    private void requireStillUnused(PgServerFolder aside) throws IOException {
        if (folder.isInService()
                || aside.equals(replaced) && folder.hasData() && foreignUse().isPresent()) {
            throw WarmCopy.inUse("Somebody else has begun to use " + folder.path());
        }
    }

    private void swapIn(PgServerFolder aside) throws IOException {
        forgetContent();
        if (!aside.equals(replaced)) {
            stored.monitor().say("pgbase", folder.path() + " is moved to " + aside.path());
        }
        folder.moveTo(aside);
        staging.moveTo(folder);
    }

    private String finish(PgBaseRestore restore, PgReplayGoal goal, String unloggedNote) throws IOException {
        String next = "";
        if (staysWarm) {
            setGoal(goal);
            notes.remove(PROMOTING_NOTE);
            notes.putIfAbsent(IDLE_NOTE, Instant.now().toString());
            save(true);
        } else {
            next = ", and stopped" + unloggedNote + restore.configure(goal, Optional.of(config));
            record.forget();
        }
        replaced.discard();
        return summary(restore, goal.lastTransaction()) + next;
    }

    private String summary(PgBaseRestore restore, Optional<Instant> lastTransaction) throws IOException {
        return restore.summary(staysWarm ? "The warm copy" : "The server", lastTransaction);
    }

    private void setGoal(PgReplayGoal goal) {
        notes.putAll(goal.notes());
        notes.put(ORDER_NOTE, order);
    }

    /** Records that the folder holds nothing to build on, and may be cleared if it has the guard. */
    private void forgetContent() throws IOException {
        notes.clear();
        notes.put(TOKEN_NOTE, token);
        formerSettings.forEach((name, value) -> notes.put(SETTING_NOTE + name, value));
        save(false);
    }

    private void save(boolean complete) throws IOException {
        record.save(new WarmCopy.State(piece, complete, notes));
    }
}
