package io.holdfast.agent.database;

import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/** One restore of a base backup, with its shipped or archived WAL, into a new data folder. */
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
    private boolean hasTablespaces;

    PgBaseRestore(DatabaseConnectionConfig server, Identifier output, StoredDump stored)
            throws IOException {
        this.output = output;
        this.stored = stored;
        this.until = PitrLogs.targetTime(output);
        this.base = PitrLogs.baseDump(stored, until);
        this.hasShippedWal = stored.folder(PgWalShipper.BASE_FOLDER).isPresent();
        this.folder = new PgDataFolder(server, Path.of(output.location()), stored.monitor());
        this.tablespaces =
                folder.path().resolve(output.param(TABLESPACES_PARAM).orElse(TABLESPACES_PARAM));
        this.hasTablespaces = base.names().contains(PgBaseBackup.BASE_WITH_TABLESPACES);
        this.archiveName =
                hasTablespaces ? PgBaseBackup.BASE_WITH_TABLESPACES : PgBaseBackup.BASE_ARCHIVE;
    }

    /** @return the outcome message */
    String run() throws IOException {
        checkPrerequisites();
        long backupStart =
                PgWalScan.backupStart(base.peek(archiveName).readNBytes(PgWalScan.LABEL_BYTES));
        Optional<PgWalScan> logs =
                hasShippedWal || until.isPresent()
                        ? Optional.of(scanLogs(backupStart))
                        : Optional.empty();
        PgWalScan baseWal = new PgWalScan(backupStart, Instant.MAX);
        Optional<PgWalFingerprint> notedEnd =
                PgWalFingerprint.backupEndsOf(base).stream().findFirst();
        if (notedEnd.isPresent()) {
            requireSameHistory(logs, notedEnd);
        } else if (logs.isPresent() && stored.dryRun()) {
            // A real restore checks this after unpacking, so as to read the archive only once.
            baseWal.read(
                    tar().and("--to-stdout", "--wildcards", "pg_wal/" + "[0-9A-F]".repeat(24))
                            .openOutput(stored.monitor(), base.peek(archiveName)));
            requireSameHistory(logs, baseWal.backupEnd());
        }
        if (stored.dryRun()) {
            return summary(logs);
        }
        try (RestoreUndoLog undo = new RestoreUndoLog(stored)) {
            unpack(undo);
            baseWal.read(folder.readWal());
            requireSameHistory(logs, baseWal.backupEnd());
            requireExtension(baseWal);
            String next = recover(baseWal, logs, undo);
            folder.run(
                    "sync",
                    "--file-system",
                    folder.path(),
                    hasTablespaces ? tablespaces : folder.path());
            undo.commit();
            return summary(logs) + ", and stopped" + next;
        }
    }

    private String summary(Optional<PgWalScan> logs) throws JobFailed {
        return RestoreUndoLog.outcomeMessage(stored, false, "The server in " + folder.path())
                + until.map(moment -> " as it was before " + moment)
                        .orElse(
                                hasShippedWal
                                        ? " with all of its stored WAL, which reaches at least to "
                                                + PitrLogs.endTime(stored)
                                        : "")
                + logs.flatMap(PgWalScan::lastTransaction)
                        .map(time -> " (last transaction: " + time + ")")
                        .orElse("")
                + (hasTablespaces ? ", with its tablespaces in " + tablespaces : "");
    }

    /** Refuses if this machine lacks the folder, the space, the programs or a locale. */
    void checkPrerequisites() throws IOException {
        Path dataDisk = requireNewFolder(folder.path());
        Path tablespaceDisk = requireNewFolder(tablespaces);
        long tablespaceBytes = 0;
        for (String oid : tablespaceOids()) {
            tablespaceBytes += base.size(oid + ".tar");
        }
        boolean isOneDisk =
                Files.getAttribute(dataDisk, "unix:dev")
                        .equals(Files.getAttribute(tablespaceDisk, "unix:dev"));
        FreeSpaceCheck.require(
                dataDisk,
                base.size(archiveName) + (isOneDisk ? tablespaceBytes : 0),
                stored.monitor());
        FreeSpaceCheck.require(tablespaceDisk, isOneDisk ? 0 : tablespaceBytes, stored.monitor());
        Optional<PgVersion> noted =
                base.note(PgDumpArchive.SERVER_VERSION_KEY).flatMap(PgVersion::find);
        if (noted.isPresent()) {
            var _ = PgRecovery.serverProgram(folder.server(), noted.get(), stored.monitor());
        }
        refuseUnlessSkipped(
                PgDatabaseCheck.missingLocales(folder, base).stream()
                        .map(locale ->
                                "A database needs the locale %s, which this machine lacks"
                                        .formatted(locale))
                        .toList(),
                "Install the locale");
    }

    /** @return the folder, or the nearest one above it that exists */
    private Path requireNewFolder(Path path) throws IOException {
        Path existing = path;
        while (!Files.exists(existing)) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        if (!Files.isDirectory(existing)) {
            throw JobFailed.refusal(
                    existing + " is not a folder; nothing was restored. Name a new one");
        }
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
        String test = existing.equals(path) ? "-O" : "-w";
        String user = folder.run("sh", "-c", "test \"$@\" || id -un", "sh", test, existing);
        if (!user.isEmpty()) {
            throw JobFailed.refusal(
                    "User %1$s can neither create %2$s nor owns it; nothing was restored. Create it: install -d -o %1$s %2$s"
                            .formatted(user, path));
        }
        return existing;
    }

    private void refuseUnlessSkipped(List<String> failures, String advice) throws JobFailed {
        if (!failures.isEmpty() && !output.has(RestoreUndoLog.SKIP_FAILED)) {
            throw new JobFailed(
                    "%s; nothing was restored. %s, or add '?%s' to the target to get the other databases"
                            .formatted(
                                    String.join(". ", failures),
                                    advice,
                                    RestoreUndoLog.SKIP_FAILED));
        }
        failures.forEach(stored.monitor()::warn);
    }

    private PgWalScan scanLogs(long backupStart) throws IOException {
        stored.monitor().phase("check WAL");
        PgWalScan scan = new PgWalScan(backupStart, until.orElse(Instant.MAX));
        if (hasShippedWal) {
            try (PgWalExtractor wal = new PgWalExtractor(stored)) {
                wal.scan(scan);
            }
        } else {
            StoredDump logs = PitrLogs.logsAfter(base);
            for (String name : logs.names()) {
                scan.read(logs.peek(name));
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
                                            .map(time ->
                                                    "It is whole until "
                                                            + time.truncatedTo(ChronoUnit.SECONDS)
                                                            + "; give that as --until, or omit --until for the newest base backup")
                                            .orElse("Omit --until for the newest base backup")));
        }
        requireExtension(scan);
        hasTablespaces |= !recordsBefore(scan.newTablespaces(), scan.target()).isEmpty();
        stored.monitor().phase("restore");
        return scan;
    }

    private static void requireSameHistory(
            Optional<PgWalScan> logs, Optional<PgWalFingerprint> backupEnd) throws JobFailed {
        if (logs.isPresent() && !logs.get().backupEnd().equals(backupEnd)) {
            throw divergedHistoryError();
        }
    }

    private static JobFailed divergedHistoryError() {
        return new JobFailed(
                "The WAL of this backup does not continue its base backup: it is of another history of the server, which was restored or reset. Nothing was restored. Omit --until for the newest base backup");
    }

    private void requireExtension(PgWalScan scan) throws JobFailed {
        if (scan.needsExtension() && output.param(PRELOAD_PARAM).isEmpty()) {
            throw new JobFailed(
                    "The WAL has records that only an extension can replay; nothing was restored. Add '?%s:LIBRARY' to the target, with its name from shared_preload_libraries"
                            .formatted(PRELOAD_PARAM));
        }
    }

    private static List<PgWalRecord> recordsBefore(
            List<PgWalRecord> records, Optional<PgWalRecord> target) {
        return records.stream()
                .filter(record -> target.isEmpty() || record.start() < target.get().start())
                .toList();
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

    private void unpack(RestoreUndoLog undo) throws IOException {
        createUndoably(folder.path(), undo);
        if (!tablespaces.normalize().startsWith(folder.path().normalize())) {
            createUndoably(tablespaces, undo);
        }
        base.pipeTo(archiveName, tar().and("--directory=" + folder.path()));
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
                        folder.withMonitor(uncancellable)
                                .run("find", path + "/", "-mindepth", depth, "-delete"));
    }

    private Path linkTablespace(String oid) throws IOException {
        Path location = tablespaces.resolve(oid);
        folder.createFolder(location);
        folder.run("ln", "-sfT", location, folder.path().resolve("pg_tblspc").resolve(oid));
        hasTablespaces = true;
        return location;
    }

    /** @return the part of the outcome message about the configuration and how to start the server */
    private String recover(PgWalScan baseWal, Optional<PgWalScan> logs, RestoreUndoLog undo)
            throws IOException {
        Optional<PgWalRecord> target = logs.flatMap(PgWalScan::target);
        if (target.isPresent()) {
            extractLogs(target.get().end());
        }
        PgVersion version = folder.version();
        PgRecovery recovery = new PgRecovery(folder, version);
        PgDataFolder.Control control = folder.readControlData(version);
        PgServerLimits limits = control.limits();
        for (PgWalScan scan : Stream.concat(Stream.of(baseWal), logs.stream()).toList()) {
            limits = limits.max(scan.limits());
            // CREATE TABLESPACE names the original's folder, so it is done here and not replayed.
            for (PgWalRecord record : recordsBefore(scan.newTablespaces(), target)) {
                folder.disableRecord(record, control.segmentBytes());
                Path location = linkTablespace(record.tablespace());
                long catalog = control.number("Catalog version number");
                folder.createFolder(location.resolve("PG_" + version + "_" + catalog));
            }
        }
        List<String> required = PgRecovery.requiredSettings(limits, control.segmentBytes());
        stored.monitor().phase("replay WAL");
        refuseUnlessSkipped(
                recovery.run(target, required, output.param(PRELOAD_PARAM), undo),
                logs.isPresent()
                        ? "If it was being dropped, choose an earlier moment"
                        : "Choose another backup");
        String configured = PgRestoredConfig.write(folder, base, required);
        PgRestoredConfig.check(folder, PgProgramLocator.best(folder.server(), "postgres", version));
        Path tables = folder.path().resolve("base");
        Path links = folder.path().resolve("pg_tblspc");
        boolean hasUnlogged =
                !folder.run("find", "-L", tables, links, "-name", "*_init", "-print", "-quit")
                        .isEmpty();
        return (hasUnlogged ? ". Its unlogged tables are empty: no base backup has their rows" : "")
                + (hasTablespaces
                        ? ". If you move the tablespaces, also with the data folder, correct the links in pg_tblspc"
                        : "")
                + configured
                + ". As its owner, start it with: "
                + PgProgramLocator.best(folder.server(), "pg_ctl", version).executable()
                + " start -D "
                + folder.path();
    }

    private void extractLogs(long endLsn) throws IOException {
        if (hasShippedWal) {
            try (PgWalExtractor wal = new PgWalExtractor(stored)) {
                wal.extract(folder, endLsn);
            }
        } else {
            StoredDump logs = PitrLogs.logsAfter(base);
            for (String name : logs.names()) {
                logs.pipeTo(name, folder.writer(folder.walFolder().resolve(name)));
            }
        }
    }
}
