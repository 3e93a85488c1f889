package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Letters;
import io.holdfast.transport.wire.RpcErrors;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The methods {@code mariadb://DATABASE} and {@code mysql://DATABASE}: an SQL dump of one database, its {@linkplain MariaDbAccountCatalog accounts} and, for MariaDB, its
 * {@link MariaDbBinlogs}. A {@link BinlogShipper} protects either continuously.
 *
 * @param home the agent's folder
 */
record MariaDbMethod(String name, String version, Path home) implements StreamMethod {
    static final String DUMP_FILE = "dump.sql";
    private static final String BROKEN_VIEWS_FILE = "broken-views.sql";
    private static final int HEAD_BYTES = 1 << 14;

    private static final String NON_TRANSACTIONAL_QUERY = """
            SELECT HEX(table_name) FROM information_schema.tables t JOIN information_schema.engines e ON t.engine = e.engine
            WHERE table_schema = DATABASE() AND e.transactions <> 'YES' LIMIT 1\
            """;

    private static final String SIZE_QUERY =
            "SELECT SUM(data_length + index_length) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE'";

    /** The server lists no columns of a view that it cannot open. */
    private static final String BROKEN_VIEWS_QUERY = """
            SELECT HEX(table_name), HEX(view_definition) FROM information_schema.views WHERE table_schema = DATABASE()
            AND BINARY table_name NOT IN (SELECT table_name FROM information_schema.columns WHERE table_schema = DATABASE())\
            """;

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), DatabaseConnectionConfig.SERVER_PARAMS);
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(
                        List.of(
                                SharedServerGuard.SHARED_FLAG,
                                RestoreUndoLog.SKIP_FAILED,
                                MariaDbAccountRestore.TAKE_OVER_FLAG,
                                MariaDbAccountRestore.SKIP_FLAG),
                        DatabaseConnectionConfig.SERVER_PARAMS)
                .and(List.of(), List.of(PitrLogs.UNTIL_PARAM));
    }

    @Override
    public Transfer source(Backup backup) {
        MariaDbLogsOnlyBackup fallback = new MariaDbLogsOnlyBackup();
        return fallback.wrap(StreamMethod.transfer(backup, dumper(backup.input(), Optional.of(fallback))));
    }

    @Override
    public Transfer follow(Backup backup) {
        String database = database(backup.input());
        return StreamMethod.transfer(backup, dump -> BinlogShipper.ship(server(backup.input()), database, dump));
    }

    @Override
    public Dumper dump(Identifier input) {
        return dumper(input, Optional.empty());
    }

    /** @param fallback present if this is the job's only source */
    private Dumper dumper(Identifier input, Optional<MariaDbLogsOnlyBackup> fallback) {
        String database = database(input);
        return dump -> {
            MariaDbClientRunner server = server(input);
            MariaDbVisibilityCheck visibility = MariaDbVisibilityCheck.of(server, database, dump.monitor());
            try {
                visibility.check(server, dump);
                dump(server, database, dump);
                MariaDbAccountCatalog.backUp(server, visibility, dump);
            } catch (JobFailed e) {
                JobFailed failure = withAdvice(e, visibility);
                if (!isBrokenView(e) || server.isMySql()) {
                    throw failure;
                }
                fallback.orElseThrow(() -> new JobFailed(failure.getMessage()
                                + ". To fetch its logs for --until, back it up alone, with --source"))
                        .storeLogs(server, database, dump, failure);
            }
        };
    }

    private static boolean isBrokenView(JobFailed failure) {
        String message = String.valueOf(failure.getMessage());
        return message.contains("references invalid table") || message.contains("as a definer");
    }

    private static JobFailed withAdvice(JobFailed failure, MariaDbVisibilityCheck visibility) {
        String message = String.valueOf(failure.getMessage());
        if (isBrokenView(failure)) {
            return new JobFailed(
                    message
                            + ". No dump can be made while a view is broken: create its definer, repair it with CREATE OR REPLACE VIEW, or drop it, and back up again");
        }
        if (message.matches("(?s).*(Access denied|command denied|insuffici?ent privileges).*")) {
            return new JobFailed(message + ". " + visibility.grantAdvice());
        }
        if (message.matches("(?s).*Error (2013|2026):.*when dumping table.*")) {
            return new JobFailed(
                    message
                            + ". Unless the server or the session was stopped, the dump has waited too long for the backup storage or the network."
                            + " To let it wait, run: SET GLOBAL net_write_timeout = 3600, and add that to the server's configuration");
        }
        return failure;
    }

    @Override
    public Loader load(Identifier output) {
        String database = database(output);
        if (MariaDbClientRunner.SYSTEM_DATABASES.contains(Letters.lower(database))) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": that database is a system database",
                    "Restore it under another name, and copy what you need");
        }
        if (output.has(MariaDbAccountRestore.TAKE_OVER_FLAG) && output.has(MariaDbAccountRestore.SKIP_FLAG)) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": it asks both for accounts and for none", "Omit one of the two");
        }
        Optional<Instant> until = PitrLogs.targetTime(output);
        return stored -> {
            stored.requireTrusted(RestoreUndoLog.UNTRUSTED_DUMP_MESSAGE);
            MariaDbClientRunner server = server(output);
            StoredDump base = MariaDbRestore.baseDump(stored, until);
            if (until.isPresent()) {
                var _ = MariaDbBinlogs.decoder(server).executable();
            }
            new MariaDbPreflight(server, stored.monitor()).requireAnswer();
            ServerIdentity.requireOtherServer(
                    stored, server.server(), () -> ServerIdentity.of(server, stored.monitor()));
            for (UUID killed : stored.killedRestores(home, output)) {
                server.sql(stored.monitor(), "DROP DATABASE IF EXISTS " + RestoreUndoLog.temporaryName("new", killed));
                server.sql(
                        stored.monitor(),
                        "DROP USER IF EXISTS "
                                + server.asUser(RestoreUndoLog.temporaryName("guest", killed))
                                        .tempAccount());
            }
            SharedServerGuard.requireNoOtherDatabases(stored, output, server::userDatabases);
            DatabaseSpaceCheck.require(
                    server.server(),
                    server.queryNames(stored.monitor(), "", "SELECT HEX(@@datadir)")
                            .getFirst(),
                    base,
                    DUMP_FILE);
            try (RestoreUndoLog restore = new RestoreUndoLog(stored)) {
                return new MariaDbRestore(server, output, stored, restore).run(until, Optional.of(home));
            }
        };
    }

    private MariaDbClientRunner server(Identifier identifier) throws IOException {
        DatabaseConnectionConfig server = DatabaseConnectionConfig.of(home, name, identifier);
        server.requireVerified();
        return new MariaDbClientRunner(server.withUnquotedPassword(), name.equals("mysql"), "", "");
    }

    private String database(Identifier identifier) {
        Optional<String> correction = DatabaseNames.correction(name, identifier.location());
        if (correction.isPresent()) {
            throw RpcErrors.refused(
                    "Refused " + identifier + ": its location is not a database name", correction.get());
        }
        return identifier.location();
    }

    private static void dump(MariaDbClientRunner server, String database, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        dump.addNote("name", database);
        ServerIdentity.of(server, monitor).noteIn(dump);
        dump.addNote("collation", server.collation(monitor, database));
        DatabaseSpaceCheck.note(dump, server.sql(monitor, database, SIZE_QUERY));
        Optional<MariaDbBinlogs> logs =
                server.isMySql() ? Optional.empty() : MariaDbBinlogs.of(server, database, monitor);
        Optional<String> problem = dump.sharesMoments()
                ? BinlogCoverageCheck.findProblemToFollow(server, database, monitor)
                : Optional.empty();
        problem.ifPresent(why -> monitor.say("logs", "continuous protection cannot begin with this dump: " + why));
        boolean isStreamed = dump.sharesMoments() && problem.isEmpty();
        if ((logs.isPresent() || isStreamed) && !server.isMySql()) {
            BinlogCoverageCheck.recordReplicaPosition(server, dump);
        }
        List<String> unsafe = server.queryNames(monitor, database, NON_TRANSACTIONAL_QUERY);
        if (!unsafe.isEmpty()) {
            monitor.say(
                    database, "writers wait for the dump: table %s has no transactions".formatted(unsafe.getFirst()));
        }
        ExternalProgram program =
                server.dumpCommand().and(dump.isUndoCopy() ? setBrokenViewsAside(server, database, dump) : List.of());
        Optional<BinlogPosition> inFiles;
        Optional<BinlogPosition> position;
        try (BinlogDumpPosition finder = new BinlogDumpPosition(server, logs, isStreamed, dump)) {
            inFiles = storeDump(openDump(server, program, database, !unsafe.isEmpty(), finder, monitor), finder, dump);
            position = finder.stream().or(() -> inFiles);
        }
        if (position.isEmpty()) {
            return;
        }
        position.get().noteIn(dump);
        if (inFiles.isEmpty()) {
            // The continuous job's moments are those of this machine's clock.
            PitrLogs.recordEndTime(dump, () -> Long.toString(Instant.now().getEpochSecond()));
            return;
        }
        PitrLogs.add(
                dump,
                inFiles.get().withoutDigest(),
                () -> server.sql(monitor, "SELECT UNIX_TIMESTAMP()"),
                (from, into) -> logs.orElseThrow().addLogsSince(database, from, into));
    }

    /**
     * A dropped table is the usual reason for a restore, and breaks its views. No server would load those, so the undo copy has only
     * their text. Returns the dump program's options that omit them.
     */
    private static List<String> setBrokenViewsAside(MariaDbClientRunner server, String database, DumpWriter dump)
            throws IOException {
        List<String> options = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        for (List<String> view : server.queryRows(dump.monitor(), database, BROKEN_VIEWS_QUERY)) {
            options.add("--ignore-table=" + database + "." + view.getFirst());
            text.append("CREATE VIEW %s AS %s;\n"
                    .formatted(MariaDbClientRunner.quoteIdentifier(view.getFirst()), view.getLast()));
            dump.monitor()
                    .say(
                            database,
                            "view %s is broken, so an undo does not create it; its text is in %s"
                                    .formatted(view.getFirst(), BROKEN_VIEWS_FILE));
        }
        if (!options.isEmpty()) {
            dump.add(BROKEN_VIEWS_FILE, text.toString().getBytes(StandardCharsets.UTF_8));
        }
        return options;
    }

    /**
     * Stores and closes the stream.
     *
     * @return the dump's position in the files of the binary log
     */
    private static Optional<BinlogPosition> storeDump(
            InputStream statements, BinlogDumpPosition finder, DumpWriter dump) throws IOException {
        try (InputStream in = new BufferedInputStream(statements)) {
            in.mark(HEAD_BYTES);
            Optional<BinlogPosition> position = finder.read(in.readNBytes(HEAD_BYTES));
            in.reset();
            dump.add(DUMP_FILE, MariaDbPacketLimit.measure(in, dump));
            return position;
        }
    }

    private static InputStream openDump(
            MariaDbClientRunner server,
            ExternalProgram program,
            String database,
            boolean lockTables,
            BinlogDumpPosition position,
            JobMonitor monitor)
            throws IOException {
        // Without --single-transaction, --master-data locks all databases for the whole dump.
        boolean wouldLockServer = lockTables && position.isWanted();
        if (wouldLockServer || MariaDbTable.mayBeInexact(server, database, monitor)) {
            List<MariaDbTable> tables = MariaDbTable.listAll(server, database, monitor);
            if (wouldLockServer || tables.stream().anyMatch(MariaDbTable::isInexact)) {
                return MariaDbRowDumper.open(server, program, database, tables, lockTables, position, monitor);
            }
        }
        position.beforeSnapshot(lockTables);
        return program.and(
                        "--routines",
                        "--events",
                        "--triggers",
                        "--hex-blob",
                        "--skip-extended-insert",
                        "--skip-add-locks",
                        "--no-autocommit",
                        lockTables ? "--lock-tables" : "--single-transaction")
                .and(position.isWanted() && !server.isMySql() ? List.of("--master-data=2") : List.of())
                .and("--", database)
                .openOutput(monitor, InputStream.nullInputStream());
    }
}
