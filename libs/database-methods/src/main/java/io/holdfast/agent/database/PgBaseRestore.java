package io.holdfast.agent.database;

import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec.Flag;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One restore of a base backup, with its shipped or archived WAL, into a new data folder. {@link PgInPlaceRestore} uses its steps. */
final class PgBaseRestore {
    /** The parameter that names the tablespace folder; also that folder's default name. */
    static final String TABLESPACES_PARAM = "tablespaces";

    /** The parameter that names the library of an extension which replays WAL records of its own. */
    static final String PRELOAD_PARAM = "preload";

    private final Identifier output;
    private final StoredDump stored;
    private final StoredDump base;
    private final Optional<Instant> until;
    private final boolean hasShippedWal;
    private final PgDataFolder folder;
    private final Path tablespaces;
    private final String archiveName;
    private final boolean staysWarm;
    private boolean hasTablespaces;
    private long backupStart;
    private Optional<PgWalScan> logs = Optional.empty();
    private @Nullable PgRecovery recovery;

    PgBaseRestore(DatabaseConnectionConfig server, Identifier output, StoredDump stored, Path path) throws IOException {
        this.staysWarm = Flag.WARM.isIn(output);
        this.output = output;
        this.stored = stored;
        this.until = PitrLogs.targetTime(output);
        this.base = PitrLogs.baseDump(stored, until);
        this.hasShippedWal = stored.folder(PgWalShipper.BASE_FOLDER).isPresent();
        this.folder = new PgDataFolder(server, path, stored.monitor());
        this.tablespaces = folder.path().resolve(output.param(TABLESPACES_PARAM).orElse(TABLESPACES_PARAM));
        this.hasTablespaces = base.names().contains(PgBaseBackup.BASE_WITH_TABLESPACES);
        this.archiveName = hasTablespaces ? PgBaseBackup.BASE_WITH_TABLESPACES : PgBaseBackup.BASE_ARCHIVE;
    }

    /** @return the outcome message */
    String run() throws IOException {
        checkFolders();
        checkPrograms();
        checkWal();
        checkSpaceWithWal(0);
        return stored.dryRun() ? summary("The server", lastTransaction()) : write();
    }

    /** The part of {@link #run} after its checks. */
    String write() throws IOException {
        try (RestoreUndoLog undo = new RestoreUndoLog(stored)) {
            PgReplayGoal goal = unpack(stored.job().toString(), undo);
            replay(goal);
            openDatabases(goal);
            syncAll();
            String next = unloggedTablesNote() + configure(goal, Optional.empty());
            undo.commit();
            return summary("The server", lastTransaction()) + ", and stopped" + next;
        }
    }

    /** Reads the WAL that is to be replayed, and fails unless it continues the base backup. Writes nothing. */
    void checkWal() throws IOException {
        backupStart = PgWalScan.backupStart(base.peek(archiveName).readNBytes(PgWalScan.LABEL_BYTES));
        logs = hasShippedWal || until.isPresent() ? Optional.of(scanLogs()) : Optional.empty();
        Optional<PgWalFingerprint> notedEnd =
                PgWalFingerprint.backupEndsOf(base).stream().findFirst();
        if (notedEnd.isPresent()) {
            requireSameHistory(notedEnd);
        } else if (logs.isPresent() && stored.dryRun()) {
            // A real restore checks this after unpacking, so as to read the archive only once.
            PgWalScan baseWal = new PgWalScan(backupStart, Instant.MAX);
            baseWal.read(tar().and("--to-stdout", "--wildcards", "pg_wal/" + "[0-9A-F]".repeat(24))
                    .openOutput(stored.monitor(), base.peek(archiveName)));
            requireSameHistory(baseWal.backupEnd());
        }
    }

    /** The last transaction that {@link #checkWal} has found. */
    Optional<Instant> lastTransaction() {
        return logs.flatMap(PgWalScan::lastTransaction);
    }

    String summary(String subject, Optional<Instant> lastTransaction) throws JobFailed {
        return RestoreUndoLog.outcomeMessage(stored, false, subject + " in " + folder.path())
                + until.map(moment -> " as it was before " + moment)
                        .orElse(
                                hasShippedWal
                                        ? " with all of its stored WAL, which reaches at least to "
                                                + PitrLogs.endTime(stored)
                                        : "")
                + lastTransaction
                        .map(time -> " (last transaction: " + time + ")")
                        .orElse("")
                + (hasTablespaces ? ", with its tablespaces in " + tablespaces : "");
    }

    /** The size of the base backup. */
    long bytes() throws JobFailed {
        long bytes = base.size(archiveName);
        for (String oid : tablespaceOids()) {
            bytes += base.size(oid + ".tar");
        }
        return bytes;
    }

    /** Refuses unless the folders are new, and have the space. */
    void checkFolders() throws IOException {
        Path dataDisk = requireNewFolder(folder.path());
        Path tablespaceDisk = requireNewFolder(tablespaces);
        long tablespaceBytes = bytes() - base.size(archiveName);
        boolean isOneDisk =
                Files.getAttribute(dataDisk, "unix:dev").equals(Files.getAttribute(tablespaceDisk, "unix:dev"));
        FreeSpaceCheck.require(dataDisk, base.size(archiveName) + (isOneDisk ? tablespaceBytes : 0), stored.monitor());
        FreeSpaceCheck.require(tablespaceDisk, isOneDisk ? 0 : tablespaceBytes, stored.monitor());
    }

    /**
     * Refuses unless the WAL that {@link #checkWal} has found fits too.
     *
     * @param freedBytes what the folder has now, and loses first
     */
    void checkSpaceWithWal(long freedBytes) throws IOException {
        long walBytes = logs.flatMap(PgWalScan::target)
                .map(target -> target.end() - backupStart)
                .orElse(0L);
        if (walBytes > 0) {
            FreeSpaceCheck.require(
                    nearestExisting(folder.path()), base.size(archiveName) + walBytes - freedBytes, stored.monitor());
        }
    }

    /** Refuses unless the WAL of {@link #scanAfter} fits. */
    void checkSpaceToAppend(PgWalScan scan) throws IOException {
        FreeSpaceCheck.require(
                folder.path(),
                scan.target().orElseThrow().end()
                        - scan.backupEnd().orElseThrow().to(),
                stored.monitor());
    }

    Optional<PgVersion> notedVersion() {
        return base.note(PgDumpArchive.SERVER_VERSION_KEY).flatMap(PgVersion::find);
    }

    /** Refuses if this machine lacks the programs or a locale. */
    void checkPrograms() throws IOException {
        Optional<PgVersion> noted = notedVersion();
        if (noted.isPresent()) {
            var _ = PgRecovery.serverProgram(folder.server(), noted.get(), stored.monitor());
            for (String name : List.of("pg_ctl", "pg_controldata", "pg_isready")) {
                var _ = PgProgramLocator.best(folder.server(), name, noted.get())
                        .executable();
            }
        }
        var _ = tar().executable();
        refuseUnlessSkipped(
                PgDatabaseCheck.missingLocales(folder, base).stream()
                        .map(locale -> "A database needs the locale %s, which this machine lacks".formatted(locale))
                        .toList(),
                "Install the locale");
    }

    private static Path nearestExisting(Path path) {
        return Files.exists(path) ? path : nearestExisting(Objects.requireNonNull(path.getParent()));
    }

    /** @return the folder, or the nearest one above it that exists */
    private Path requireNewFolder(Path path) throws IOException {
        Path existing = nearestExisting(path);
        if (!Files.isDirectory(existing)) {
            throw JobFailed.refusal(existing + " is not a folder; nothing was restored. Name a new one");
        }
        PgServerFolder.refuseNewFileSystem(path);
        try (Stream<Path> entries = existing.equals(path) ? Files.list(path) : Stream.empty()) {
            if (entries.findAny().isPresent()) {
                throw JobFailed.refusal(
                        path
                                + " is not empty, and a data folder is never overwritten; nothing was restored. Name a new one");
            }
        }
        for (Path above = existing.toRealPath(); above != null; above = above.getParent()) {
            if (Files.exists(above.resolve("postmaster.pid"))) {
                throw JobFailed.refusal(
                        "%s is within the data folder %s, which is in use; nothing was restored. Name a folder outside it"
                                .formatted(path, above));
            }
        }
        requireOwner(path);
        return existing;
    }

    /** Refuses unless the server's user owns the folder, or can create it. */
    void requireOwner(Path path) throws IOException {
        Path existing = nearestExisting(path);
        String test = existing.equals(path) ? "-O" : "-w";
        String user = folder.run("sh", "-c", "test \"$@\" || id -un", "sh", test, existing);
        if (!user.isEmpty()) {
            throw JobFailed.refusal(
                    "User %1$s can neither create %2$s nor owns it; nothing was restored. Create it: install -d -o %1$s %2$s"
                            .formatted(user, path));
        }
    }

    private void refuseUnlessSkipped(List<String> failures, String advice) throws JobFailed {
        if (!failures.isEmpty() && !output.has(RestoreUndoLog.SKIP_FAILED)) {
            throw new JobFailed("%s; nothing was restored. %s, or add '?%s' to the target to get the other databases"
                    .formatted(String.join(". ", failures), advice, RestoreUndoLog.SKIP_FAILED));
        }
        failures.forEach(stored.monitor()::warn);
    }

    private PgWalScan begin(PgWalScan scan) {
        stored.monitor().phase("check WAL");
        if (staysWarm && until.isEmpty()) {
            scan.followCheckpoints();
        }
        return scan;
    }

    /**
     * Reads the WAL that a warm copy in the folder lacks. Writes nothing.
     *
     * @return empty if the copy is at the end of this base backup, and no WAL follows
     * @throws JobFailed unless this backup provably continues the copy
     */
    Optional<PgWalScan> scanAfter(PgReplayGoal held) throws IOException {
        if (until.isPresent() && until.get().isBefore(held.notBefore())) {
            throw new JobFailed("It was past " + until.get());
        }
        JobFailed unrelated = new JobFailed(
                "This backup does not continue it: it is older, of another history, or lacks WAL in between");
        PgWalPosition position = held.target().orElseThrow(() -> unrelated);
        PgWalFingerprint fingerprint = position.fingerprint();
        if (!hasShippedWal) {
            if (until.isEmpty() && PgWalFingerprint.backupEndsOf(base).contains(fingerprint)) {
                return Optional.empty();
            }
            throw unrelated;
        }
        PgWalScan scan = begin(new PgWalScan(position, until.orElse(Instant.MAX)));
        try (PgWalExtractor wal = new PgWalExtractor(stored)) {
            // Another timeline has other names. The parser must begin at the segment's start.
            Path segment = folder.walFolder().resolve(wal.range().segmentFileName(fingerprint.from()));
            if (!Files.exists(segment) || !wal.has(fingerprint.from())) {
                throw unrelated;
            }
            scan.read(folder.tool("head")
                    .and("--bytes=" + fingerprint.from() % wal.range().segmentBytes(), segment.toString())
                    .openOutput(stored.monitor(), InputStream.nullInputStream()));
            wal.scan(scan, fingerprint.from());
        }
        if (scan.origin().isEmpty() || scan.fault().isPresent()) {
            throw unrelated;
        }
        return Optional.of(scan);
    }

    /** Adds the WAL of {@link #scanAfter} to the warm copy, durably. */
    void appendWal(PgWalScan scan) throws IOException {
        stored.monitor().phase("restore");
        try (PgWalExtractor wal = new PgWalExtractor(stored)) {
            wal.extract(
                    folder,
                    scan.backupEnd().orElseThrow().to(),
                    scan.target().orElseThrow().end());
        }
        createTablespaces(scan.newTablespaces(scan.target()));
    }

    private PgWalScan scanLogs() throws IOException {
        PgWalScan scan = begin(new PgWalScan(backupStart, until.orElse(Instant.MAX)));
        if (hasShippedWal) {
            try (PgWalExtractor wal = new PgWalExtractor(stored)) {
                wal.scan(scan, wal.range().from());
            }
        } else {
            StoredDump archived = PitrLogs.logsAfter(base);
            for (String name : archived.names()) {
                scan.read(archived.peek(name));
            }
        }
        if (scan.backupEnd().isEmpty()) {
            throw divergedHistoryError();
        }
        if (scan.fault().isPresent()) {
            throw new JobFailed(
                    "The WAL of this backup breaks off, as when it joins two histories of a server that was reset: it has %s. Nothing was restored. %s"
                            .formatted(
                                    scan.fault().get(),
                                    scan.lastTransaction()
                                            .map(
                                                    time -> "It is whole until "
                                                            + time.truncatedTo(ChronoUnit.SECONDS)
                                                            + "; give that as --until, or omit --until for the newest base backup")
                                            .orElse("Omit --until for the newest base backup")));
        }
        requireExtension(scan.needsExtension());
        hasTablespaces |= !scan.newTablespaces(scan.target()).isEmpty();
        stored.monitor().phase("restore");
        return scan;
    }

    private void requireSameHistory(Optional<PgWalFingerprint> backupEnd) throws JobFailed {
        if (logs.isPresent() && !logs.get().backupEnd().equals(backupEnd)) {
            throw divergedHistoryError();
        }
    }

    private static JobFailed divergedHistoryError() {
        return new JobFailed(
                "The WAL of this backup does not continue its base backup: it is of another history of the server, which was restored or reset. Nothing was restored. Omit --until for the newest base backup");
    }

    void requireExtension(boolean isNeeded) throws JobFailed {
        if (isNeeded && output.param(PRELOAD_PARAM).isEmpty()) {
            throw new JobFailed(
                    "The WAL has records that only an extension can replay; nothing was restored. Add '?%s:LIBRARY' to the target, with its name from shared_preload_libraries"
                            .formatted(PRELOAD_PARAM));
        }
    }

    private List<String> tablespaceOids() {
        return base.names().stream()
                .map(PgBaseBackup.TABLESPACE_ARCHIVE::matcher)
                .filter(Matcher::matches)
                .map(name -> name.group(1))
                .toList();
    }

    private ExternalProgram tar() {
        return folder.tool("tar").and("--extract", "--ignore-zeros", "--file=-");
    }

    /**
     * Writes the base backup and the WAL of {@link #checkWal}, behind a {@link PgStartGuard}.
     *
     * @param token for the guard
     */
    PgReplayGoal unpack(String token, RestoreUndoLog undo) throws IOException {
        unpackBase(token, undo);
        PgWalScan baseWal = new PgWalScan(backupStart, Instant.MAX);
        baseWal.read(folder.readWal());
        requireSameHistory(baseWal.backupEnd());
        requireExtension(baseWal.needsExtension());
        PgReplayGoal goal = new PgReplayGoal(
                staysWarm ? baseWal.origin() : Optional.empty(),
                folder.readControlData(folder.version()).limits().max(baseWal.limits()),
                baseWal.needsExtension(),
                Optional.empty(),
                base.note(PitrLogs.END_TIME_KEY).isPresent() ? PitrLogs.endTime(base) : Instant.now());
        if (logs.isPresent()) {
            goal = goal.extendedBy(logs.get(), PitrLogs.endTime(stored));
            extractLogs(goal.target().orElseThrow().end());
        }
        createTablespaces(logs.orElse(baseWal).newTablespaces(goal.target()));
        return goal;
    }

    private void unpackBase(String token, RestoreUndoLog undo) throws IOException {
        createUndoably(folder.path(), undo);
        new PgStartGuard(folder).place(token);
        if (!tablespaces.normalize().startsWith(folder.path().normalize())) {
            createUndoably(tablespaces, undo);
        }
        base.pipeTo(archiveName, tar().and("--directory=" + folder.path(), PgStartGuard.TAR_OPTION));
        // With this file, the server would link the original's tablespaces.
        folder.run("rm", "--force", folder.path().resolve("tablespace_map"));
        for (String oid : tablespaceOids()) {
            base.pipeTo(oid + ".tar", tar().and("--directory=" + linkTablespace(oid)));
        }
    }

    /** Creates a folder, and reverts it if the restore fails. */
    private void createUndoably(Path path, RestoreUndoLog undo) throws IOException {
        String depth = Files.exists(path) ? "1" : "0";
        folder.withMonitor(undo.uncancellableMonitor()).createFolder(path);
        undo.onFailure(
                "Folder " + path,
                uncancellable ->
                        folder.withMonitor(uncancellable).run("find", path + "/", "-mindepth", depth, "-delete"));
    }

    private Path linkTablespace(String oid) throws IOException {
        Path location = tablespaces.resolve(oid);
        folder.createFolder(location);
        folder.run("ln", "-sfT", location, folder.path().resolve("pg_tblspc").resolve(oid));
        hasTablespaces = true;
        return location;
    }

    /** CREATE TABLESPACE names the original's folder, so it is done here and not replayed. */
    private void createTablespaces(List<PgWalRecord> records) throws IOException {
        for (PgWalRecord record : records) {
            PgVersion version = folder.version();
            PgDataFolder.Control control = folder.readControlData(version);
            folder.disableRecord(record, control.segmentBytes());
            Path location = linkTablespace(record.tablespace());
            long catalog = control.number("Catalog version number");
            folder.createFolder(location.resolve("PG_" + version + "_" + catalog));
            folder.run("sync", location, tablespaces, folder.path().resolve("pg_tblspc"), folder.path());
        }
    }

    private PgRecovery recovery(PgReplayGoal goal) throws IOException {
        if (recovery == null) {
            recovery = new PgRecovery(folder, goal.limits(), output.param(PRELOAD_PARAM));
        }
        return recovery;
    }

    /** Replays the folder's WAL, and ends the recovery unless the folder stays warm. */
    void replay(PgReplayGoal goal) throws IOException {
        stored.monitor().phase("replay WAL");
        try (RestoreUndoLog undo = new RestoreUndoLog(stored)) {
            if (staysWarm) {
                recovery(goal).follow(goal.target(), undo);
            } else {
                recovery(goal).promote(goal.target(), undo);
            }
        }
    }

    void openDatabases(PgReplayGoal goal) throws IOException {
        stored.monitor().phase("open databases");
        refuseUnlessSkipped(
                recovery(goal).openDatabases(),
                hasShippedWal || until.isPresent()
                        ? "If it was being dropped, choose an earlier moment"
                        : "Choose another backup");
    }

    /** Makes all that {@link #unpack} has written durable. */
    void syncAll() throws IOException {
        folder.run("sync", "--file-system", folder.path(), hasTablespaces ? tablespaces : folder.path());
    }

    /** Says whether the folder has unlogged tables. That walks all of it. */
    String unloggedTablesNote() throws IOException {
        Path tables = folder.path().resolve("base");
        Path links = folder.path().resolve("pg_tblspc");
        return folder.run("find", "-L", tables, links, "-name", "*_init", "-print", "-quit")
                        .isEmpty()
                ? ""
                : ". Its unlogged tables are empty: no base backup has their rows";
    }

    /**
     * Makes the promoted folder ready to be started.
     *
     * @param inPlace empty for a copy in a new folder
     * @return the part of the outcome message about the configuration and how to start the server
     */
    String configure(PgReplayGoal goal, Optional<PgServerConfig> inPlace) throws IOException {
        PgConfigFolder files = inPlace.map(PgServerConfig::target).orElse(PgConfigFolder.within(folder));
        ExternalProgram postgres = PgProgramLocator.best(folder.server(), "postgres", folder.version())
                .and("--config-file=" + files.main());
        List<String> required = recovery(goal).requiredSettings();
        String configured = PgRestoredConfig.write(
                        folder, base, inPlace, required, recovery(goal).hasSubscriptions())
                + PgRestoredConfig.check(folder, postgres, required);
        hasTablespaces |= !folder.tablespaceLinks().isEmpty();
        return (hasTablespaces
                        ? ". If you move the tablespaces, also with the data folder, correct the links in pg_tblspc"
                        : "")
                + configured
                + ". As its owner, start it with: "
                + files.startCommand()
                // The folder's own configuration may name production's port.
                + (inPlace.isEmpty() ? " -o '-p " + PgRestoredConfig.SPARE_PORT + "'" : "");
    }

    private void extractLogs(long endLsn) throws IOException {
        if (hasShippedWal) {
            try (PgWalExtractor wal = new PgWalExtractor(stored)) {
                wal.extract(folder, wal.range().from(), endLsn);
            }
        } else {
            StoredDump archived = PitrLogs.logsAfter(base);
            for (String name : archived.names()) {
                archived.pipeTo(name, folder.writer(folder.walFolder().resolve(name)));
            }
        }
    }
}
