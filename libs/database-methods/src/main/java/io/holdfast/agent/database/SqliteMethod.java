package io.holdfast.agent.database;

import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The method {@code sqlite:///PATH}: the database's own pages, copied while {@code sqlite3} holds a read transaction. No
 * statement of a backup is ever run.
 *
 * <p>With a rollback journal, the transaction keeps the file as it is. With a write-ahead log, a checkpoint may copy frames into
 * the file, but none newer than the transaction; so the log is copied first, and has them all. The log can restart only
 * when the transaction needs none of it, and then the file cannot change: a log whose header has changed is left out.
 *
 * @param home the agent's folder
 */
record SqliteMethod(String version, Path home) implements StreamMethod {
    static final String DATABASE_STREAM = "database";
    private static final String WAL_SUFFIX = "-wal";
    private static final Pattern VERSION_PATTERN = Pattern.compile("3\\.(\\d{1,4})[.\\d]*");
    private static final int WAL_HEADER_BYTES = 32;
    private static final String BUSY_TIMEOUT_COMMAND = ".timeout 60000\n";

    /**
     * Must run first; prints one line. SQLite loads its statistics tables with the schema, and a forged one can have a
     * generated column that allocates unbounded memory.
     */
    private static final String HARDENING_SQL =
            "PRAGMA trusted_schema = OFF; PRAGMA hard_heap_limit = " + (256 << 20) + ";\n";

    @Override
    public String name() {
        return "sqlite";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(List.of(), List.of());
    }

    @Override
    public Dumper dump(Identifier input) {
        Path file = file(input);
        return dump -> {
            if (!Files.isRegularFile(file)) {
                throw new JobFailed("There is no database file " + file);
            }
            dump(locate(file), dump);
        };
    }

    @Override
    public Loader load(Identifier output) {
        Path file = file(output);
        return stored -> {
            if (!Files.isDirectory(file.resolveSibling(""))) {
                throw new JobFailed(
                        EndReason.NO_FOLDER,
                        "There is no folder %s; nothing was restored. Create it first".formatted(file.getParent()));
            }
            Place place = locate(file);
            for (UUID killed : stored.killedRestores(home, output)) {
                removeFresh(
                        place,
                        file.resolveSibling(RestoreUndoLog.temporaryName("new", killed))
                                .toString(),
                        stored.monitor());
            }
            return load(place, stored);
        };
    }

    private static Path file(Identifier identifier) {
        Optional<String> correction = DatabaseNames.correction("sqlite", identifier.location());
        if (correction.isPresent()) {
            throw RpcErrors.refused(
                    "Refused " + identifier + ": its location is not an absolute path of a file", correction.get());
        }
        return Path.of(identifier.location());
    }

    /** A database file and the user as whom all programs access it. */
    private record Place(DatabaseConnectionConfig server, Path file, String user) {
        ExternalProgram tool(String name, String... arguments) {
            return server.program(name, user).and(arguments);
        }

        void run(JobMonitor monitor, String name, String... arguments) throws IOException {
            tool(name, arguments).runForText(monitor, "");
        }

        ExternalProgram sqlite() {
            return tool("sqlite3", "-batch", "-bail", "-init", "/dev/null");
        }

        /**
         * Adds {@code -safe} if supported. The actual protection against a malicious schema is {@code HARDENING_SQL}, which
         * needs 3.31.
         */
        ExternalProgram safeSqlite(JobMonitor monitor) throws IOException {
            Matcher version =
                    VERSION_PATTERN.matcher(tool("sqlite3", "-version").runForText(monitor, ""));
            int minor = version.lookingAt() ? Integer.parseInt(version.group(1)) : Integer.MAX_VALUE;
            if (minor < 31) {
                throw new JobFailed(
                        "sqlite3 is version %s, and 3.31 or later is needed. Install one, and name its folder as 'programs' in %s"
                                .formatted(version.group(), server.file()));
            }
            return minor < 37 ? sqlite() : sqlite().and("-safe");
        }
    }

    /** Uses the first non-root owner along the path instead of root, because that user could redirect the path anywhere. */
    private Place locate(Path named) throws IOException {
        SqliteFileCheck.requireSelfContained(named);
        return new Place(
                DatabaseConnectionConfig.forServer(home, name(), DatabaseConnectionConfig.DEFAULT_SERVER),
                named,
                firstNonRootOwner(named));
    }

    private static String firstNonRootOwner(Path path) throws IOException {
        Path at = path.getRoot();
        for (Path name : path) {
            at = at.resolve(name);
            if (Files.exists(at, LinkOption.NOFOLLOW_LINKS)
                    && Files.getAttribute(at, "unix:uid", LinkOption.NOFOLLOW_LINKS) instanceof Integer uid
                    && uid != 0) {
                return Integer.toUnsignedString(uid);
            }
        }
        return "";
    }

    private static void dump(Place place, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        String file = place.file().toString();
        try (RunningProgram reader = place.safeSqlite(monitor).and(file).start(monitor)) {
            reader.send(HARDENING_SQL);
            var _ = reader.readLine();
            reader.send(BUSY_TIMEOUT_COMMAND + "BEGIN; SELECT count(*) FROM sqlite_master;\n");
            var _ = reader.readLine();
            reader.send("PRAGMA journal_mode;\n");
            if (reader.readLine().equals("wal")) {
                ExternalProgram header = place.tool("head", "-c", "" + WAL_HEADER_BYTES, file + WAL_SUFFIX);
                byte[] before = header.runForBytes(monitor, "");
                dump.add(DATABASE_STREAM + WAL_SUFFIX, place.tool("cat", file + WAL_SUFFIX));
                if (before.length < WAL_HEADER_BYTES || !Arrays.equals(before, header.runForBytes(monitor, ""))) {
                    dump.remove(DATABASE_STREAM + WAL_SUFFIX);
                }
            } else {
                monitor.say(file, "writers wait for the backup; with PRAGMA journal_mode = WAL they would not");
            }
            dump.addNote("mode", Integer.toOctalString((int) Files.getAttribute(place.file(), "unix:mode") & 0666));
            SqliteFileOwner.recordOwner(place.file(), dump);
            dump.add(DATABASE_STREAM, place.tool("cat", file));
            reader.send("COMMIT;\n");
            reader.finish();
        }
    }

    private static String load(Place place, StoredDump stored) throws IOException {
        JobMonitor monitor = stored.monitor();
        String file = place.file().toString();
        String what = "Database " + file;
        boolean exists = Files.exists(place.file());
        RestoreUndoLog.checkOverwrite(stored, exists, what);
        for (String log : List.of(WAL_SUFFIX, "-journal")) {
            if (!exists && Files.exists(Path.of(file + log))) {
                throw new JobFailed(file
                        + log
                        + " is left over from another database, and would be replayed into this one. Move it away");
            }
        }
        ExternalProgram sqlite = place.safeSqlite(monitor);
        Path folder = Objects.requireNonNull(place.file().getParent());
        for (Path written : exists ? List.of(folder, place.file()) : List.of(folder)) {
            String user = place.tool("sh", "-c", "test -w \"$1\" || id -u", "sh", written.toString())
                    .runForText(monitor, "");
            if (!user.isEmpty()) {
                throw JobFailed.refusal(
                        "The user with id %s may not write to %s; nothing was restored. Allow that, or name another as 'run-as' in %s"
                                .formatted(user, written, place.server().file()));
            }
        }
        FreeSpaceCheck.require(folder, stored.size(DATABASE_STREAM), monitor);
        if (stored.dryRun()) {
            return RestoreUndoLog.outcomeMessage(stored, exists, what);
        }
        try (RestoreUndoLog undoLog = new RestoreUndoLog(stored)) {
            String fresh = folder.resolve(undoLog.temporaryName("new")).toString();
            undoLog.onClose(fresh, uncancellable -> removeFresh(place, fresh, uncancellable));
            for (String suffix : List.of("", WAL_SUFFIX)) {
                if (stored.names().contains(DATABASE_STREAM + suffix)) {
                    place.run(monitor, "install", "-m", "600", "/dev/null", fresh + suffix);
                    stored.pipeTo(
                            DATABASE_STREAM + suffix, place.tool("dd", "of=" + fresh + suffix, "bs=1M", "status=none"));
                }
            }
            ExternalProgram opened = sqlite.and(fresh);
            opened.runForText(monitor, HARDENING_SQL + "PRAGMA wal_checkpoint(TRUNCATE);\n");
            if (stored.isUntrusted()) {
                monitor.say(file, "is not checked: a check would run code from its untrusted schema");
            } else {
                quickCheck(opened, monitor);
            }
            if (exists) {
                replace(place, folder, undoLog, monitor);
            } else {
                String mode = stored.note("mode")
                        .filter(bits -> !stored.isUntrusted() && bits.matches("[0246]{3}"))
                        .orElse("600");
                place.run(monitor, "chmod", mode, fresh);
                if (!stored.isUntrusted()) {
                    SqliteFileOwner.restore(stored, place.tool("chown"), fresh);
                }
                place.run(monitor, "sync", fresh);
                place.run(monitor, "ln", "-T", fresh, file);
                place.run(undoLog.uncancellableMonitor(), "sync", folder.toString());
            }
            return RestoreUndoLog.outcomeMessage(stored, exists, what);
        }
    }

    private static void removeFresh(Place place, String fresh, JobMonitor monitor) throws IOException {
        place.run(monitor, "rm", "-f", fresh, fresh + WAL_SUFFIX, fresh + "-shm");
    }

    private static void replace(Place place, Path folder, RestoreUndoLog undoLog, JobMonitor monitor)
            throws IOException {
        try {
            // SQLite's .restore is one transaction, so programs that have the file open keep
            // working.
            String restore = ".restore " + undoLog.temporaryName("new") + "\n";
            place.sqlite()
                    .and(place.file().toString())
                    .inFolder(folder)
                    .runForText(monitor, HARDENING_SQL + BUSY_TIMEOUT_COMMAND + restore);
        } catch (JobFailed e) {
            if (!String.valueOf(e.getMessage()).matches("(?s).*(not a database|malformed|unsupported file format).*")) {
                throw e;
            }
            replaceFile(place, folder, undoLog);
            monitor.warn(place.file()
                    + " was too damaged to be opened, so it is a new file now. Restart the programs that use it");
        }
    }

    private static void replaceFile(Place place, Path folder, RestoreUndoLog undoLog) throws IOException {
        JobMonitor uncancellable = undoLog.uncancellableMonitor();
        String file = place.file().toString();
        String fresh = folder.resolve(undoLog.temporaryName("new")).toString();
        String old = folder.resolve(undoLog.temporaryName("old")).toString();
        place.run(uncancellable, "chown", "--reference=" + file, fresh);
        place.run(uncancellable, "chmod", "--reference=" + file, fresh);
        place.run(uncancellable, "sync", fresh);
        // The old file's logs would be replayed into the new one.
        List<String> logs = Stream.of(WAL_SUFFIX, "-shm", "-journal")
                .filter(log -> Files.exists(Path.of(file + log)))
                .toList();
        for (String log : logs) {
            place.run(uncancellable, "mv", "-T", file + log, old + log);
            undoLog.onFailure(old + log, _ -> place.run(uncancellable, "mv", "-T", old + log, file + log));
        }
        place.run(uncancellable, "mv", "-T", fresh, file);
        undoLog.commit();
        logs.forEach(log -> undoLog.onClose(old + log, _ -> place.run(uncancellable, "rm", "-f", old + log)));
        place.run(uncancellable, "sync", folder.toString());
    }

    /**
     * A warning only: the backup of a damaged database may be all that is left, and the check lacks the application's functions.
     * Constraints are left out: in spite of {@code -safe}, one can call the shell's {@code edit} and {@code writefile}.
     */
    private static void quickCheck(ExternalProgram opened, JobMonitor monitor) throws IOException {
        String result;
        try {
            result = opened.runForText(
                            monitor, HARDENING_SQL + "PRAGMA ignore_check_constraints = ON; PRAGMA quick_check(1);\n")
                    .replaceFirst("^\\d+\n", "");
        } catch (JobFailed e) {
            result = String.valueOf(e.getMessage());
        }
        if (!result.equals("ok")) {
            monitor.warn("The database is as it was backed up, but does not pass quick_check: " + result);
        }
    }
}
