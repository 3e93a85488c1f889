package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Starts an empty server in a {@link ScratchSandbox}, for a dump of one of the built-in methods. It ends with the sandbox. */
final class ScratchServerLauncher {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final int MAX_START_POLLS = 1200;

    /** The parameters of a tested target that say what to load, and not where. */
    private static final Parameters LOAD_PARAMS = new Parameters(
            List.of(RestoreUndoLog.SKIP_FAILED), List.of(PitrLogs.UNTIL_PARAM, PgBaseRestore.PRELOAD_PARAM));

    private ScratchServerLauncher() {}

    /** Loads the dump as a restore does. */
    interface Loader {
        void load(boolean skipFailed) throws IOException;
    }

    /** @throws IOException when this machine cannot start such a server, which says nothing about the dump */
    static Loader start(ScratchSandbox sandbox, Source source, StoredDump dump) throws IOException {
        return switch (source.method()) {
            case "postgres" -> startPostgres(sandbox, source, dump);
            case "pgbase", "pgwal" -> pgBaseLoader(sandbox, source, dump);
            case "sqlite" -> sqliteLoader(sandbox, dump);
            default -> startMariaDb(sandbox, source, dump);
        };
    }

    private static Identifier target(Source source, String location, boolean skipFailed) {
        List<Identifier.Param> params = new ArrayList<>();
        for (Identifier.Param param : source.params()) {
            if (LOAD_PARAMS.takes(param)) {
                params.add(param);
            }
        }
        if (skipFailed) {
            params.add(Identifier.positional(RestoreUndoLog.SKIP_FAILED));
        }
        return new Identifier(Endpoint.of("localhost", 1), "WRITE", params, location);
    }

    private static PgVersion dumpedVersion(StoredDump dump) throws JobFailed {
        return PgVersion.parse(dump.note(PgDumpArchive.SERVER_VERSION_KEY)
                .orElseThrow(
                        () -> new JobFailed("The backup does not say its version of PostgreSQL; the next one will")));
    }

    private static Loader startPostgres(ScratchSandbox sandbox, Source source, StoredDump dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        DatabaseConnectionConfig server =
                sandbox.server().with("socket", "/tmp").with("user", PgClientRunner.KIND);
        PgVersion version = dumpedVersion(dump);
        ExternalProgram postgres = PgProgramLocator.best(server, "postgres", version);
        if (PgVersion.of(postgres, monitor).compareTo(version) < 0) {
            throw new JobFailed("PostgreSQL " + version + " is not installed on this client");
        }
        String data = sandbox.workFolder().resolve("data").toString();
        PgProgramLocator.best(server, "initdb", version)
                .and("-N", "-A", "trust", "-U", PgClientRunner.KIND, "-E", "UTF8", "--locale=C", "-D", data)
                .runForText(monitor, "");
        startAndAwait(
                postgres.and("-D", data, "-F", "-h", "", "-k", "/tmp", "--autovacuum=off")
                        // Its log goes to the job's, and a statement's error may quote rows.
                        .and(
                                "--log_min_messages=log",
                                "--log_error_verbosity=terse",
                                "--log_min_error_statement=panic"),
                monitor,
                _ -> PgClientRunner.connect(server, monitor, List.of(PgClientRunner.KIND)));
        return skipFailed -> PostgresMethod.load(server, target(source, source.what(), skipFailed), dump);
    }

    private static Loader pgBaseLoader(ScratchSandbox sandbox, Source source, StoredDump dump) throws IOException {
        var _ = PgRecovery.serverProgram(sandbox.server(), dumpedVersion(dump), dump.monitor());
        Path data = sandbox.workFolder().resolve("data");
        PgBaseRestore restore = new PgBaseRestore(sandbox.server(), target(source, data.toString(), false), dump, data);
        // A missing prerequisite is not the backup's fault.
        restore.checkFolders();
        restore.checkPrograms();
        return _ -> {
            restore.checkWal();
            restore.write();
        };
    }

    private static Loader startMariaDb(ScratchSandbox sandbox, Source source, StoredDump dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        String socket = "/tmp/scratch.sock";
        DatabaseConnectionConfig server =
                sandbox.server().with("socket", socket).with("user", "root");
        boolean isMySql = source.method().equals("mysql");
        ExternalProgram daemon = server.program(isMySql ? "mysqld" : "mariadbd", "");
        List<String> options = List.of(
                "--no-defaults",
                "--datadir=" + sandbox.workFolder().resolve("data"),
                "--innodb-flush-log-at-trx-commit=0");
        // On Debian, the programs with MySQL's names are MariaDB's.
        ExternalProgram install =
                daemon.and("--version").runForText(monitor, "").contains("MariaDB")
                        ? server.program("mariadb-install-db", "")
                                .and(options)
                                .and("--auth-root-authentication-method=normal", "--skip-test-db", "--force")
                        : daemon.and(options).and("--initialize-insecure", "--secure-file-priv=/tmp");
        install.runForText(monitor, "");
        MariaDbClientRunner client = new MariaDbClientRunner(server, isMySql, "", "");
        startAndAwait(
                daemon.and(options)
                        .and(
                                "--socket=" + socket,
                                "--skip-networking",
                                "--skip-log-bin",
                                "--loose-mysqlx=0",
                                "--event-scheduler=OFF",
                                "--secure-file-priv=/tmp",
                                "--max-allowed-packet=1G"),
                monitor,
                _ -> client.sql(monitor, "DO 1"));
        String database = MariaDbClientRunner.SYSTEM_DATABASES.contains(source.what()) ? "copy" : source.what();
        return skipFailed -> {
            try (RestoreUndoLog restore = new RestoreUndoLog(dump)) {
                Identifier target = target(source, database, skipFailed);
                new MariaDbRestore(client, target, dump, restore).run(PitrLogs.targetTime(target), Optional.empty());
            }
        };
    }

    private static Loader sqliteLoader(ScratchSandbox sandbox, StoredDump dump) throws IOException {
        Path file = sandbox.workFolder().resolve("data");
        ExternalProgram sqlite = sandbox.server().program("sqlite3", "");
        sqlite.and("-version").runForText(dump.monitor(), "");
        return _ -> {
            dump.pipeTo(
                    SqliteMethod.DATABASE_STREAM,
                    sandbox.server().program("dd", "").and("of=" + file, "bs=1M", "status=none"));
            String found =
                    sqlite.and("-batch", "-bail", file.toString()).runForText(dump.monitor(), "PRAGMA quick_check(5);");
            if (!found.equals("ok")) {
                throw new JobFailed("SQLite finds the file damaged: " + found);
            }
        };
    }

    /** Starts a server, and waits until a query succeeds. */
    private static void startAndAwait(ExternalProgram daemon, JobMonitor monitor, RestoreUndoLog.Step query)
            throws IOException {
        RunningProgram server = daemon.start(monitor);
        for (int poll = 0; ; poll++) {
            PitrLogs.sleep(POLL_INTERVAL, monitor);
            try {
                query.run(monitor);
                return;
            } catch (JobFailed notYet) {
                if (!server.isAlive()) {
                    server.finish(); // throws with the server's last output
                }
                if (poll == MAX_START_POLLS || !server.isAlive()) {
                    throw notYet;
                }
            }
        }
    }
}
