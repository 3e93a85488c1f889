package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Dump;
import io.holdfast.agent.stream.Program;
import io.holdfast.agent.stream.Running;
import io.holdfast.agent.stream.Stored;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.wire.Errors;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The method {@code pgbase://SERVER}: a whole PostgreSQL server, by {@code pg_basebackup}, with the WAL that it has archived
 * since the backup before. A restore to {@code pgbase:///FOLDER} makes a data folder, lets a private server recover it, and
 * stops that again: what is reported as restored has come up once.
 *
 * @param home the agent's folder
 */
record PgBaseMethod(String version, Path home) implements StreamMethod {
    private static final String BASE = "base.tar";

    /** Where a restored data folder has the files of {@link PgConfig}. No server reads them there. */
    private static final String ORIGINAL_CONFIG = "original-config";

    /** Of a copy that has no settings: not the usual one, on which clients look for the original. */
    private static final int SPARE_PORT = 15432;

    private static final Duration POLL = Duration.ofMillis(200);

    /** For the server to archive its last segment: two minutes. */
    private static final int ARCHIVE_POLLS = 600;

    /** A commit in the log: recovery stops at a moment only when it finds one after it. */
    private static final String COMMIT = "DO $$ BEGIN PERFORM txid_current(); END $$; ";

    /** The private server talks to nobody, whatever the folder's own settings say. */
    private static final List<String> PRIVATE =
            List.of(
                    "config_file=/dev/null",
                    "listen_addresses=",
                    "port=5432",
                    "ssl=off",
                    "hot_standby=off",
                    "archive_mode=off",
                    "logging_collector=off",
                    "max_logical_replication_workers=0",
                    "max_prepared_transactions=1000",
                    "restore_command=false",
                    "recovery_target_timeline=current",
                    "recovery_target_inclusive=off",
                    "recovery_target_action=promote");

    @Override
    public String name() {
        return "pgbase";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoring(List.of(), List.of("server", Logs.UNTIL));
    }

    @Override
    public Dumping dump(Identifier input) {
        return dump ->
                dump(new Postgres(Server.named(home, Postgres.KIND, input.location())), dump);
    }

    private static void dump(Postgres postgres, Dump dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        Optional<Path> archive = postgres.server().get("logs").map(Path::of);
        String position =
                archive.isEmpty()
                        ? ""
                        : postgres.sql(
                                monitor,
                                COMMIT
                                        + "SELECT system_identifier || ',' || pg_walfile_name(pg_current_wal_lsn()) FROM pg_control_system()");
        // The WAL that makes the copy consistent is fetched at its end: a slot keeps it until then.
        try (Running slot = postgres.psql(Postgres.KIND).start(monitor)) {
            String name = "holdfast_" + dump.job().toString().substring(24);
            slot.tell(
                    "SELECT 1 FROM pg_create_physical_replication_slot('"
                            + name
                            + "', true, true);\n");
            var _ = slot.line();
            dump.add(
                    BASE,
                    postgres.client("pg_basebackup", Postgres.KIND)
                            .and(
                                    "--pgdata=-",
                                    "--format=tar",
                                    "--wal-method=fetch",
                                    "--checkpoint=fast",
                                    "--no-manifest"));
            slot.finish();
        }
        PgConfig.add(postgres, dump);
        if (archive.isEmpty()) {
            monitor.say(
                    "logs",
                    "none are kept: "
                            + postgres.server().file()
                            + " names no folder of archived WAL");
            return;
        }
        Logs.add(
                dump,
                position,
                () -> postgres.sql(monitor, "SELECT floor(extract(epoch FROM clock_timestamp()))"),
                (from, logs) -> addWal(postgres, archive.get(), from, logs));
    }

    private static void addWal(Postgres postgres, Path archive, String position, Dump logs)
            throws IOException {
        JobMonitor monitor = logs.monitor();
        String[] now =
                postgres.sql(
                                monitor,
                                COMMIT
                                        + "SELECT system_identifier, pg_walfile_name(pg_switch_wal()), bytes_per_wal_segment FROM pg_control_system(), pg_control_init()")
                        .split("\\|", -1);
        String last = now[1];
        long segmentBytes = Long.parseLong(now[2]);
        if (!position.matches(now[0] + "," + last.substring(0, 8) + "[0-9A-F]{16}")) {
            throw new JobFailed("that one was of another server, or of another timeline");
        }
        for (int i = 0; archive.resolve(last).toFile().length() != segmentBytes; i++) {
            if (i == ARCHIVE_POLLS) {
                throw new JobFailed(
                        "the server does not archive its WAL to " + archive + ", uncompressed");
            }
            Logs.pause(POLL, monitor);
        }
        long perId = (1L << 32) / segmentBytes;
        for (long n = number(position.split(",", -1)[1], perId); n <= number(last, perId); n++) {
            String name = "%s%08X%08X".formatted(last.substring(0, 8), n / perId, n % perId);
            if (archive.resolve(name).toFile().length() != segmentBytes) {
                throw new JobFailed(
                        archive
                                + " lacks the segment "
                                + name
                                + ". Keep WAL there until the next backup");
            }
            try (InputStream in =
                    Files.newInputStream(archive.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
                logs.add(name, in);
            }
        }
    }

    private static long number(String segment, long perId) {
        return Long.parseLong(segment, 8, 16, 16) * perId + Long.parseLong(segment, 16, 24, 16);
    }

    @Override
    public Loading load(Identifier output) {
        Optional<Instant> until = Logs.until(output);
        if (!output.location().matches("/[^\\p{Cntrl}]+")) {
            throw Errors.refused(
                    "Refused output " + output + ": a whole server is restored into a new folder",
                    "Name one, as in: --target pgbase:///var/lib/postgresql/restored");
        }
        return stored ->
                load(
                        Server.of(home, Postgres.KIND, output),
                        Path.of(output.location()),
                        until,
                        stored);
    }

    private static String load(Server server, Path folder, Optional<Instant> until, Stored stored)
            throws IOException {
        stored.requireTrusted("A data folder holds commands that its server runs");
        Stored base = Logs.base(stored, until);
        boolean exists = Files.exists(folder);
        try (Stream<Path> entries = exists ? Files.list(folder) : Stream.empty()) {
            if (entries.findAny().isPresent()) {
                throw new JobFailed(
                        folder
                                + " is not empty, and a data folder is never overwritten; nothing was restored. Name a new one");
            }
        }
        String told =
                Restoring.told(stored, false, "The server in " + folder)
                        + until.map(moment -> " as it was before " + moment).orElse("");
        if (stored.dryRun()) {
            return told;
        }
        JobMonitor monitor = stored.monitor();
        try (Restoring restoring = new Restoring(stored)) {
            run(server, monitor, "install", "--directory", "--mode=700", folder.toString());
            restoring.unlessDone(
                    "Folder " + folder,
                    lasting ->
                            run(
                                    server,
                                    lasting,
                                    "find",
                                    folder + "/",
                                    "-mindepth",
                                    exists ? "1" : "0",
                                    "-delete"));
            base.feed(
                    BASE,
                    tool(server, "tar")
                            .and(
                                    "--extract",
                                    "--ignore-zeros",
                                    "--file=-",
                                    "--directory=" + folder));
            if (until.isPresent()) {
                Stored logs = Logs.after(base);
                for (String name : logs.names()) {
                    logs.feed(name, writer(server, folder.resolve("pg_wal").resolve(name)));
                }
            }
            String configured = configure(server, folder, base);
            addMissing(server, folder.resolve("recovery.signal"), "", monitor);
            run(server, monitor, "rm", "--force", folder.resolve("standby.signal").toString());
            String programs =
                    programs(
                            server,
                            run(server, monitor, "cat", folder.resolve("PG_VERSION").toString()));
            recover(server, programs, folder, until, restoring, monitor);
            run(server, monitor, "sync", "--file-system", folder.toString());
            restoring.done();
            return told
                    + ", and stopped"
                    + configured
                    + ". As its owner, start it with: "
                    + programs
                    + "pg_ctl start -D "
                    + folder;
        }
    }

    /**
     * Gives a folder the files without which no server starts. Those of the original are put aside: they name its data folder,
     * its port and its archive.
     *
     * @return what the outcome says of it
     */
    private static String configure(Server server, Path folder, Stored base) throws IOException {
        JobMonitor monitor = base.monitor();
        String told = "";
        if (addMissing(
                server,
                folder.resolve("postgresql.conf"),
                "port = " + SPARE_PORT + "\n",
                monitor)) {
            told += ". Its postgresql.conf is new, and says only port = " + SPARE_PORT;
        }
        if (addMissing(server, folder.resolve("pg_hba.conf"), "local all all peer\n", monitor)) {
            told += ". Its pg_hba.conf is new, and lets in local users only";
        }
        addMissing(server, folder.resolve("pg_ident.conf"), "", monitor);
        List<String> names = PgConfig.names(base);
        if (names.isEmpty()) {
            if (!told.isEmpty()) {
                monitor.warn(
                        "This backup lacks the configuration that lay outside the data folder. Restore it from a backup of its own folder, as /etc/postgresql");
            }
            return told;
        }
        Path aside = folder.resolve(ORIGINAL_CONFIG);
        run(server, monitor, "install", "--directory", "--mode=700", aside.toString());
        for (String name : names) {
            base.feed(PgConfig.PREFIX + name, writer(server, aside.resolve(name)));
        }
        return told
                + ". The original's %s are in %s, and not in use: take over what you need, but not data_directory or other paths of the original"
                        .formatted(String.join(", ", names), aside);
    }

    private static Program tool(Server server, String name) {
        return server.program(name, Postgres.KIND);
    }

    /** All that touches the folder runs as the server's user, who may have put links on the way. */
    private static String run(Server server, JobMonitor monitor, String name, String... arguments)
            throws IOException {
        return tool(server, name).and(arguments).text(monitor, "");
    }

    private static Program writer(Server server, Path file) {
        return tool(server, "dd").and("of=" + file, "bs=1M", "status=none");
    }

    /** Answers whether the file was missing. */
    private static boolean addMissing(Server server, Path file, String content, JobMonitor monitor)
            throws IOException {
        boolean missing = !Files.exists(file);
        if (missing) {
            writer(server, file).text(monitor, content);
        }
        return missing;
    }

    /** The folder of the server's programs, with a slash; empty where they are found without. */
    private static String programs(Server server, String major) {
        return server.get("programs")
                .or(() ->
                        Stream.of(
                                        "/usr/lib/postgresql/" + major + "/bin",
                                        "/usr/pgsql-" + major + "/bin")
                                .filter(folder -> Files.isDirectory(Path.of(folder)))
                                .findFirst())
                .map(folder -> folder + "/")
                .orElse("");
    }

    private static void recover(
            Server server,
            String programs,
            Path folder,
            Optional<Instant> until,
            Restoring restoring,
            JobMonitor monitor)
            throws IOException {
        String sockets = run(server, monitor, "mktemp", "--directory");
        restoring.atEnd(
                "Folder " + sockets, lasting -> run(server, lasting, "rm", "--recursive", sockets));
        List<String> settings =
                Stream.concat(
                                PRIVATE.stream(),
                                Stream.of(
                                        "data_directory=" + folder,
                                        "hba_file=" + folder.resolve("pg_hba.conf"),
                                        "ident_file=" + folder.resolve("pg_ident.conf"),
                                        "unix_socket_directories=" + sockets,
                                        until.map(t ->
                                                        "recovery_target_time="
                                                                + t.toString().replace("Z", "+00"))
                                                .orElse("recovery_target=immediate")))
                        .map(setting -> "--" + setting)
                        .toList();
        try (Running postgres =
                tool(server, programs + "postgres")
                        .and("-D", folder.toString())
                        .and(settings)
                        .start(monitor)) {
            while (!isReady(folder)) {
                if (!postgres.isAlive()) {
                    postgres.finish();
                    throw new JobFailed(
                            "The server has stopped before it had recovered; the job's log says why");
                }
                Logs.pause(POLL, monitor);
            }
            run(
                    server,
                    monitor,
                    programs + "pg_ctl",
                    "stop",
                    "--mode=fast",
                    "--no-wait",
                    "-D",
                    folder.toString());
            postgres.finish();
        }
    }

    /** As {@code pg_ctl} asks it: the last line of the server's own file. */
    private static boolean isReady(Path folder) {
        try (InputStream in =
                Files.newInputStream(folder.resolve("postmaster.pid"), LinkOption.NOFOLLOW_LINKS)) {
            return new String(in.readNBytes(1 << 14), UTF_8).strip().endsWith("\nready");
        } catch (IOException e) {
            return false;
        }
    }
}
