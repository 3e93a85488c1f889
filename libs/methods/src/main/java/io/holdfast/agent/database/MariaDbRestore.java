package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoted;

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
    private final RestoreUndoLog restore;
    private final JobMonitor monitor;
    private final String target;
    private final String staging;
    private final MariaDbFailedObjects failures;

    MariaDbRestore(
            MariaDbClientRunner server,
            Identifier output,
            StoredDump dump,
            RestoreUndoLog restore) {
        this.server = server;
        this.output = output;
        this.dump = dump;
        this.restore = restore;
        this.monitor = dump.monitor();
        this.target = output.location();
        this.staging = restore.name("new");
        this.failures = new MariaDbFailedObjects(target, output.has(RestoreUndoLog.SKIP_FAILED));
    }

    /** Returns the outcome's message. */
    String run(Optional<Instant> until) throws IOException {
        String what = "Database " + target;
        boolean exists = server.databases(monitor).contains(target);
        RestoreUndoLog.requireFree(dump, exists, what);
        if (exists) {
            MariaDbStagingSwap.requireReplaceable(server, target, monitor);
        }
        StoredDump base = PitrLogs.base(dump, until);
        if (!base.names().contains(MariaDbMethod.DUMP) && base.note(PitrLogs.TAKEN).isPresent()) {
            throw JobFailed.refusal(
                    "This backup has only logs; nothing was restored. Name a time with --until, or an earlier backup");
        }
        String collation = RestoreUndoLog.word(base, "collation");
        String original =
                base.note("name")
                        .filter(DatabaseNames::isMariaDb)
                        .orElseThrow(
                                () -> new JobFailed("This backup is not a dump of this method"));
        MariaDbPacketLimit.prepare(
                server, base, base.size(MariaDbMethod.DUMP), until.isPresent(), restore);
        List<String> hidden = MariaDbVisibilityCheck.hiddenFrom(base);
        NameListFormat.warn(
                monitor, "This backup may lack what its user could not see: %s", hidden);
        String told =
                RestoreUndoLog.told(dump, exists, what)
                        + until.map(moment -> " as it was before " + moment).orElse("");
        if (dump.dryRun()) {
            return told;
        }
        create(staging, collation);
        SharedServerGuard.requireNone(dump, output, server::databases, staging);
        List<MariaDbCodeDefinition> views = load(base, original);
        if (until.isPresent()) {
            views = play(base, original, until.get(), views);
        }
        boolean renamed = !target.equals(original);
        List<MariaDbCodeDefinition> code = code(views, renamed ? Change.DISABLE : Change.WAKE);
        MariaDbRestoreWarnings caveats = new MariaDbRestoreWarnings(server, staging, monitor);
        String more =
                (renamed ? caveats.disabledEvents() + caveats.codeThatNames(original) : "")
                        + caveats.missingDefiners();
        if (!exists) {
            create(target, collation);
        } else if (!hidden.isEmpty()) {
            code.addAll(liveObjectsToKeep(hidden, code));
        }
        new MariaDbStagingSwap(server, restore, target, staging, monitor).replace(code, failures);
        return told
                + leftOut()
                + more
                + new MariaDbRestoreWarnings(server, target, restore.lasting())
                        .viewsThatNeedGrants();
    }

    private void create(String database, String collation) throws IOException {
        server.sql(
                restore.lasting(),
                "",
                "CREATE DATABASE " + quoted(database) + " COLLATE '" + collation + "'");
        restore.unlessDone(
                "Database " + database,
                lasting -> {
                    try {
                        // DROP DATABASE would leave the grants that creating a routine has made.
                        MariaDbStoredCodeDao code =
                                new MariaDbStoredCodeDao(server, database, lasting);
                        code.drop(code.list());
                    } finally {
                        server.sql(lasting, "", "DROP DATABASE " + quoted(database));
                    }
                });
    }

    /** Loads the dump into the staging database, and returns its views. */
    private List<MariaDbCodeDefinition> load(StoredDump base, String original) throws IOException {
        MariaDbDumpLoadFilter outline = new MariaDbDumpLoadFilter();
        InputStream script =
                MariaDbDumpRewriter.of(
                        MariaDbEventDisabler.inDump(base.open(MariaDbMethod.DUMP), Change.PARK),
                        original);
        new MariaDbScriptRunner(server, staging, monitor)
                .run(
                        new LineFilterStream(script, outline),
                        failures.skips(),
                        failure -> failed(outline.at(failure.line()), failure),
                        _ -> {});

        MariaDbStoredCodeDao code = new MariaDbStoredCodeDao(server, staging, monitor);
        Set<String> tables = new HashSet<>(server.tables(monitor, staging));
        List<MariaDbObject> incomplete =
                failures.objects().stream().filter(object -> object.kind() == Kind.TABLE).toList();
        code.drop(incomplete);
        if (!incomplete.isEmpty() && server.tables(monitor, staging).isEmpty()) {
            throw new JobFailed(
                    "Nothing was restored, because no table can be created: "
                            + NameListFormat.some(failures.described()));
        }
        incomplete.forEach(table -> tables.add(table.name()));
        outline.views().forEach(view -> tables.add(view.object().name()));
        List<MariaDbCodeDefinition> views =
                outline.views().stream()
                        .map(view ->
                                view.edited(sql ->
                                        MariaDbViewRewriter.moved(sql, original, staging, tables)))
                        .toList();
        code.create(views, failures);
        return views;
    }

    private void failed(Optional<MariaDbObject> object, Failure failure) throws JobFailed {
        if (object.isEmpty() || !failure.isOfStatement()) {
            throw new JobFailed(
                    "Nothing was restored: loading %s failed with %s%s"
                            .formatted(
                                    object.map(MariaDbObject::toString).orElse("the dump"),
                                    failure,
                                    PACKET_ERRORS.contains(failure.code())
                                            ? ". If the server still runs, a row may be too long for it. Run: "
                                                    + MariaDbPacketLimit.RAISE
                                            : ""));
        }
        failures.add(Map.of(object.get(), failure));
    }

    /** Replays the binary logs and returns the resulting views. */
    private List<MariaDbCodeDefinition> play(
            StoredDump base, String original, Instant until, List<MariaDbCodeDefinition> dumped)
            throws IOException {
        try (RestoreUndoLog playing = new RestoreUndoLog(dump)) {
            MariaDbClientRunner guest = server.as(playing.name("guest"));
            playing.atEnd(
                    "User " + guest.account(),
                    lasting -> server.sql(lasting, "", "DROP USER IF EXISTS " + guest.account()));
            server.admit(guest, staging, playing.lasting());
            // The logs can create a view on another view only if the latter's definer can read the
            // staging database.
            for (String reader : server.readers(monitor, original)) {
                String privilege =
                        "SELECT, EXECUTE ON " + MariaDbClientRunner.inGrant(staging) + ".*";
                server.sql(playing.lasting(), "", "GRANT " + privilege + " TO " + reader);
                playing.atEnd(
                        "A grant to " + reader,
                        lasting ->
                                server.sql(lasting, "", "REVOKE " + privilege + " FROM " + reader));
            }
            List<MariaDbCodeDefinition> before = stagedViews();
            MariaDbBinlogs.play(server, guest, base, original, staging, until);
            new MariaDbRestoreWarnings(server, staging, monitor).warnOfEventsAlteredInLogs();
            return viewsAfterLogs(dumped, before);
        }
    }

    private List<MariaDbCodeDefinition> stagedViews() throws IOException {
        MariaDbStoredCodeDao staged = new MariaDbStoredCodeDao(server, staging, monitor);
        return staged.read(staged.list().stream().filter(one -> one.kind() == Kind.VIEW).toList())
                .definitions();
    }

    /** MariaDB prints a view that it cannot open inexactly ({@code ORDER BY 1} is lost), so an unchanged view keeps the dump's text. */
    private List<MariaDbCodeDefinition> viewsAfterLogs(
            List<MariaDbCodeDefinition> dumped, List<MariaDbCodeDefinition> before)
            throws IOException {
        List<String> invalid = new MariaDbRestoreWarnings(server, staging, monitor).invalidViews();
        List<MariaDbCodeDefinition> views = new ArrayList<>();
        for (MariaDbCodeDefinition view : stagedViews()) {
            Optional<MariaDbCodeDefinition> unchanged =
                    dumped.stream()
                            .filter(one ->
                                    one.object().equals(view.object()) && before.contains(view))
                            .findAny();
            if (unchanged.isEmpty() && invalid.contains(view.object().name())) {
                monitor.warn(
                        "Check the GROUP BY and ORDER BY of "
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
    private List<MariaDbCodeDefinition> code(List<MariaDbCodeDefinition> known, Change events)
            throws IOException {
        MariaDbStoredCodeDao staged = new MariaDbStoredCodeDao(server, staging, monitor);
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
        code.replaceAll(one ->
                one.edited(sql ->
                        one.kind() == Kind.EVENT
                                ? MariaDbEventDisabler.changed(sql, events)
                                : sql.replace(
                                        quoted(staging), LineFilterStream.raw(quoted(target)))));
        return code;
    }

    /** Returns the target's objects that may have been hidden from the backup user, which a restore must not remove. */
    private List<MariaDbCodeDefinition> liveObjectsToKeep(
            List<String> hidden, List<MariaDbCodeDefinition> restored) throws IOException {
        List<String> tables = new ArrayList<>(server.tables(monitor, target));
        tables.removeAll(server.tables(monitor, staging));
        if (hidden.contains(MariaDbVisibilityCheck.TABLES) && !tables.isEmpty()) {
            throw new JobFailed(
                    "Database %s is unchanged: the backup's user could not see all tables, and replacing it would remove %s. Restore under another name, or drop these first"
                            .formatted(target, NameListFormat.some(tables)));
        }
        MariaDbStoredCodeDao live = new MariaDbStoredCodeDao(server, target, monitor);
        List<MariaDbObject> kept = new ArrayList<>(live.list());
        restored.forEach(one -> kept.remove(one.object()));
        kept.removeIf(object ->
                !switch (object.kind()) {
                    case TABLE, VIEW -> hidden.contains(MariaDbVisibilityCheck.TABLES);
                    case TRIGGER -> hidden.contains(MariaDbVisibilityCheck.TRIGGERS);
                    case FUNCTION, PROCEDURE, PACKAGE, PACKAGE_BODY ->
                            hidden.contains(MariaDbVisibilityCheck.ROUTINES);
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

    private String leftOut() {
        failures.described()
                .forEach(one -> monitor.warn("Skipped, because it cannot be created: " + one));
        List<String> names = failures.objects().stream().map(MariaDbObject::toString).toList();
        return names.isEmpty() ? "" : ", without " + NameListFormat.some(names);
    }
}
