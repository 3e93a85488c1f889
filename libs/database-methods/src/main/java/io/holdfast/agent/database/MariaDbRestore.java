package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;

import io.holdfast.agent.database.MariaDbEventDisabler.Change;
import io.holdfast.agent.database.MariaDbObject.Kind;
import io.holdfast.agent.database.MariaDbScriptRunner.Failure;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** One restore of a MariaDB or MySQL database. It is built in a staging database, which then {@linkplain MariaDbStagingSwap replaces} the target. */
final class MariaDbRestore {
    /** "Packet too large", and the lost-connection errors that it often causes. */
    private static final Set<Integer> PACKET_ERRORS = Set.of(1153, 2006, 2013);

    private final MariaDbClientRunner server;
    private final Identifier output;
    private final StoredDump dump;
    private final RestoreUndoLog undoLog;
    private final JobMonitor monitor;
    private final String target;
    private final String stagingDatabase;
    private final MariaDbStoredCodeDao staged;
    private final MariaDbRestoreWarnings caveats;
    private final MariaDbFailedObjects failures;

    MariaDbRestore(MariaDbClientRunner server, Identifier output, StoredDump dump, RestoreUndoLog undoLog) {
        this.server = server;
        this.output = output;
        this.dump = dump;
        this.undoLog = undoLog;
        this.monitor = dump.monitor();
        this.target = output.location();
        this.stagingDatabase = undoLog.temporaryName("new");
        this.staged = new MariaDbStoredCodeDao(server, stagingDatabase, monitor);
        this.caveats = new MariaDbRestoreWarnings(server, stagingDatabase, monitor);
        this.failures = new MariaDbFailedObjects(target, output.has(RestoreUndoLog.SKIP_FAILED));
    }

    /** The dump from which a restore starts. Refuses a backup that has none. */
    static StoredDump baseDump(StoredDump dump, Optional<Instant> until) throws IOException {
        StoredDump base = PitrLogs.baseDump(dump, until);
        if (!base.names().contains(MariaDbMethod.DUMP_FILE)
                && base.note(PitrLogs.END_TIME_KEY).isPresent()) {
            throw JobFailed.refusal(
                    "This backup has only logs; nothing was restored. Name a time with --until, or an earlier backup");
        }
        return base;
    }

    /**
     * Restores the database, to the point in time {@code until} if given, and returns the job's result message.
     *
     * @param home the agent's folder; empty for a scratch server, which gets no accounts
     */
    String run(Optional<Instant> until, Optional<Path> home) throws IOException {
        String what = "Database " + target;
        boolean exists = server.userDatabases(monitor).contains(target);
        RestoreUndoLog.checkDumpProgram(dump, exists, server.dumpCommand());
        RestoreUndoLog.checkOverwrite(dump, exists, what);
        if (exists) {
            MariaDbStagingSwap.requireReplaceable(server, target, monitor);
        }
        StoredDump base = baseDump(dump, until);
        String collation = RestoreUndoLog.requireSafeNote(base, "collation");
        String original = base.note("name")
                .filter(DatabaseNames::isMariaDb)
                .orElseThrow(() -> new JobFailed("This backup is not a dump of this method"));
        boolean renamed = !target.equals(original);
        MariaDbVisibilityCheck session = MariaDbVisibilityCheck.of(server, target, monitor);
        MariaDbPreflight preflight = new MariaDbPreflight(server, monitor);
        Optional<ShippedBinlog> shipped = ShippedBinlog.of(dump);
        boolean replaysLogs = shipped.map(log -> log.bytes() > 0).orElse(until.isPresent());
        if (replaysLogs && shipped.isPresent()) {
            shipped.get().requireReplayableOn(session, server);
        }
        preflight.requirePrivileges(session, List.of(stagingDatabase, target), replaysLogs);
        preflight.requireCollation(collation);
        if (replaysLogs && shipped.isEmpty()) {
            MariaDbBinlogs.requireReplayable(base);
        }
        if (renamed && output.has(MariaDbAccountRestore.TAKE_OVER_FLAG)) {
            throw JobFailed.refusal("A copy under another name gets no accounts; nothing was restored. Omit '%s'"
                    .formatted(MariaDbAccountRestore.TAKE_OVER_FLAG));
        }
        Optional<MariaDbAccountRestore> accounts = renamed || home.isEmpty()
                ? Optional.empty()
                : MariaDbAccountRestore.plan(
                        server,
                        session,
                        output,
                        base,
                        home.get(),
                        exists && !server.tables(monitor, target).isEmpty());
        String accountSummary = accounts.map(MariaDbAccountRestore::summary).orElse("");
        MariaDbPacketLimit.raiseIfNeeded(server, base, base.size(MariaDbMethod.DUMP_FILE), replaysLogs, undoLog);
        List<String> hidden = MariaDbVisibilityCheck.hiddenKinds(base);
        NameListFormat.warn(monitor, "This backup may lack what its user could not see: %s", hidden);
        String summary = RestoreUndoLog.outcomeMessage(dump, exists, what)
                + until.map(moment -> " as it was before " + moment)
                        .orElse(shipped.isPresent() ? " with all of its binary log" : "");
        if (dump.dryRun()) {
            return summary + accountSummary;
        }
        createDatabase(stagingDatabase, collation);
        SharedServerGuard.requireNoOtherDatabases(dump, output, server::userDatabases, stagingDatabase);
        if (accounts.isPresent()) {
            accounts.get().create(undoLog);
        }
        List<MariaDbCodeDefinition> views = load(base, original);
        if (replaysLogs) {
            views = replayLogs(base, original, until, views);
        }
        List<MariaDbCodeDefinition> code = codeForTarget(views, renamed ? Change.DISABLE : Change.WAKE);
        String more = (renamed ? caveats.disabledEvents() + caveats.omitReferencesTo(original, code) : "")
                + caveats.warnOfMissingDefiners();
        if (!exists) {
            createDatabase(target, collation);
        } else if (!hidden.isEmpty()) {
            code.addAll(liveObjectsToKeep(hidden, code));
        }
        new MariaDbStagingSwap(server, undoLog, target, stagingDatabase, monitor).replace(code, failures);
        accounts.ifPresent(restore -> restore.finish(undoLog.uncancellableMonitor()));
        return summary
                + reportSkipped()
                + accountSummary
                + more
                + new MariaDbRestoreWarnings(server, target, undoLog.uncancellableMonitor()).viewsThatNeedGrants();
    }

    private void createDatabase(String database, String collation) throws IOException {
        server.sql(
                undoLog.uncancellableMonitor(),
                "CREATE DATABASE " + quoteIdentifier(database) + " COLLATE '" + collation + "'");
        undoLog.onFailure("Database " + database, uncancellable -> {
            try {
                // DROP DATABASE would leave the grants that creating a routine has made.
                MariaDbStoredCodeDao code = new MariaDbStoredCodeDao(server, database, uncancellable);
                code.drop(code.list());
            } finally {
                server.sql(uncancellable, "DROP DATABASE " + quoteIdentifier(database));
            }
        });
    }

    /** Loads the dump into the staging database, and returns its views. */
    private List<MariaDbCodeDefinition> load(StoredDump base, String original) throws IOException {
        MariaDbDumpLoadFilter loadFilter = new MariaDbDumpLoadFilter();
        InputStream script = MariaDbDumpRewriter.of(
                MariaDbEventDisabler.filterDump(base.open(MariaDbMethod.DUMP_FILE), Change.PARK), original);
        new MariaDbScriptRunner(server, stagingDatabase, monitor)
                .run(
                        new LineFilterStream(script, loadFilter),
                        failures.shouldSkip(),
                        failure -> handleFailure(loadFilter.objectAtLine(failure.line()), failure),
                        _ -> {});

        Set<String> tables = new HashSet<>(server.tables(monitor, stagingDatabase));
        List<MariaDbObject> incomplete = failures.objects().stream()
                .filter(object -> object.kind() == Kind.TABLE)
                .toList();
        staged.drop(incomplete);
        if (!incomplete.isEmpty() && server.tables(monitor, stagingDatabase).isEmpty()) {
            throw new JobFailed("Nothing was restored, because no table can be created: "
                    + NameListFormat.abbreviate(failures.descriptions()));
        }
        incomplete.forEach(table -> tables.add(table.name()));
        loadFilter.views().forEach(view -> tables.add(view.object().name()));
        List<MariaDbCodeDefinition> views = loadFilter.views().stream()
                .map(view -> view.mapStatement(
                        sql -> MariaDbViewRewriter.renameDatabase(sql, original, stagingDatabase, tables)))
                .toList();
        staged.create(views, failures);
        return views;
    }

    private void handleFailure(Optional<MariaDbObject> object, Failure failure) throws JobFailed {
        if (object.isEmpty() || !failure.isStatementError()) {
            throw new JobFailed("Nothing was restored: loading %s failed with %s%s"
                    .formatted(
                            object.map(MariaDbObject::toString).orElse("the dump"),
                            failure,
                            PACKET_ERRORS.contains(failure.code())
                                    ? ". If the server still runs, a row may be too long for it. Run: "
                                            + MariaDbPacketLimit.RAISE_LIMIT_SQL
                                    : ""));
        }
        failures.add(Map.of(object.get(), failure));
    }

    /** Replays the binary logs and returns the resulting views. */
    private List<MariaDbCodeDefinition> replayLogs(
            StoredDump base, String original, Optional<Instant> until, List<MariaDbCodeDefinition> dumped)
            throws IOException {
        try (RestoreUndoLog replayUndo = new RestoreUndoLog(dump)) {
            MariaDbClientRunner loader = server.asUser(replayUndo.temporaryName("guest"));
            replayUndo.onClose(
                    "User " + loader.tempAccount(),
                    uncancellable -> server.sql(uncancellable, "DROP USER IF EXISTS " + loader.tempAccount()));
            server.createUser(loader, stagingDatabase, replayUndo.uncancellableMonitor());
            // The logs can create a view on another view only if the latter's definer can read the
            // staging database.
            for (String reader : server.readerAccounts(monitor, original)) {
                String privilege =
                        "SELECT, EXECUTE ON %s.*".formatted(MariaDbClientRunner.grantPattern(stagingDatabase));
                server.sql(replayUndo.uncancellableMonitor(), "GRANT " + privilege + " TO " + reader);
                replayUndo.onClose(
                        "A grant to " + reader,
                        uncancellable -> server.sql(uncancellable, "REVOKE " + privilege + " FROM " + reader));
            }
            List<MariaDbCodeDefinition> before = stagedViews();
            server.sql(
                    monitor,
                    "GRANT %s ON *.* TO %s".formatted(MariaDbBinlogs.replayPrivileges(server), loader.tempAccount()));
            Optional<ShippedBinlog> shipped = ShippedBinlog.of(dump);
            if (shipped.isPresent()) {
                MariaDbBinlogs.replayShipped(
                        loader, shipped.get().open(dump, until), original, stagingDatabase, monitor);
            } else {
                MariaDbBinlogs.replay(loader, base, original, stagingDatabase, until.orElseThrow());
            }
            caveats.warnOfEventsAlteredInLogs();
            return viewsAfterLogs(dumped, before);
        }
    }

    private List<MariaDbCodeDefinition> stagedViews() throws IOException {
        return staged.read(staged.list().stream()
                        .filter(one -> one.kind() == Kind.VIEW)
                        .toList())
                .definitions();
    }

    /** MariaDB prints a view that it cannot open inexactly ({@code ORDER BY 1} is lost), so an unchanged view keeps the dump's text. */
    private List<MariaDbCodeDefinition> viewsAfterLogs(
            List<MariaDbCodeDefinition> dumped, List<MariaDbCodeDefinition> before) throws IOException {
        List<String> invalid = caveats.invalidViews();
        List<MariaDbCodeDefinition> views = new ArrayList<>();
        for (MariaDbCodeDefinition view : stagedViews()) {
            Optional<MariaDbCodeDefinition> unchanged = dumped.stream()
                    .filter(one -> one.object().equals(view.object()) && before.contains(view))
                    .findAny();
            if (unchanged.isEmpty() && invalid.contains(view.object().name())) {
                monitor.warn("Check the GROUP BY and ORDER BY of "
                        + view.object()
                        + ": the logs changed it, and the server could not open it to print it exactly");
            }
            views.add(unchanged.orElse(view));
        }
        return views;
    }

    /**
     * Returns the staging database's stored code, rewritten for the target. {@code known} definitions are not read back from
     * the server.
     */
    private List<MariaDbCodeDefinition> codeForTarget(List<MariaDbCodeDefinition> known, Change events)
            throws IOException {
        List<MariaDbObject> unknown = new ArrayList<>(staged.list());
        List<MariaDbCodeDefinition> code = new ArrayList<>();
        for (MariaDbCodeDefinition one : known) {
            if (unknown.remove(one.object())) {
                code.add(one);
            }
        }
        MariaDbStoredCodeDao.Read read = staged.read(unknown);
        failures.add(read.failures());
        code.addAll(read.definitions());
        code.replaceAll(one -> one.mapStatement(sql -> one.kind() == Kind.EVENT
                ? MariaDbEventDisabler.rewriteStatus(sql, events)
                : sql.replace(quoteIdentifier(stagingDatabase), LineFilterStream.toRaw(quoteIdentifier(target)))));
        return code;
    }

    /** Returns the target's objects that may have been hidden from the backup user, which a restore must not remove. */
    private List<MariaDbCodeDefinition> liveObjectsToKeep(List<String> hidden, List<MariaDbCodeDefinition> restored)
            throws IOException {
        List<String> tables = new ArrayList<>(server.tables(monitor, target));
        tables.removeAll(server.tables(monitor, stagingDatabase));
        if (hidden.contains(MariaDbVisibilityCheck.TABLES) && !tables.isEmpty()) {
            throw new JobFailed(
                    "Database %s is unchanged: the backup's user could not see all tables, and replacing it would remove %s. Restore under another name, or drop these first"
                            .formatted(target, NameListFormat.abbreviate(tables)));
        }
        MariaDbStoredCodeDao live = new MariaDbStoredCodeDao(server, target, monitor);
        List<MariaDbObject> kept = new ArrayList<>(live.list());
        restored.forEach(one -> kept.remove(one.object()));
        kept.removeIf(object -> !switch (object.kind()) {
            case TABLE, VIEW -> hidden.contains(MariaDbVisibilityCheck.TABLES);
            case TRIGGER -> hidden.contains(MariaDbVisibilityCheck.TRIGGERS);
            case FUNCTION, PROCEDURE, PACKAGE, PACKAGE_BODY -> hidden.contains(MariaDbVisibilityCheck.ROUTINES);
            case EVENT -> false;
        });
        MariaDbStoredCodeDao.Read read = live.read(kept);
        failures.add(read.failures());
        NameListFormat.warn(
                monitor,
                "Not in the backup, and so kept from the replaced database: %s",
                read.definitions().stream().map(one -> one.object().toString()).toList());
        return read.definitions();
    }

    private String reportSkipped() {
        failures.descriptions().forEach(one -> monitor.warn("Skipped, because it cannot be created: " + one));
        List<String> names =
                failures.objects().stream().map(MariaDbObject::toString).toList();
        return names.isEmpty() ? "" : ", without " + NameListFormat.abbreviate(names);
    }
}
