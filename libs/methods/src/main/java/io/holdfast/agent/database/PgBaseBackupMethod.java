package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * The method {@code pgbase://SERVER}: a whole PostgreSQL server, by {@code pg_basebackup}, with the WAL that it has archived
 * since the backup before. A restore to {@code pgbase:///FOLDER} makes a data folder, lets a private server recover it, and
 * stops that again: what is reported as restored has come up once.
 *
 * @param home the agent's folder
 */
record PgBaseBackupMethod(String version, Path home) implements StreamMethod {
    /** The parameter that names a folder for the tablespaces, and that folder in the target by default. */
    private static final String TABLESPACES = "tablespaces";

    /** Where a restored data folder has the files of {@link PgExternalConfigFiles}. No server reads them there. */
    private static final String ORIGINAL_CONFIG = "original-config";

    /** Of a copy that has no settings: not the usual one, on which clients look for the original. */
    private static final int SPARE_PORT = 15432;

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
        return StreamMethod.restoring(List.of(), List.of("server", PitrLogs.UNTIL, TABLESPACES));
    }

    @Override
    public Dumper dump(Identifier input) {
        return dump ->
                PgBaseBackup.add(
                        DatabaseConnectionConfig.named(home, PgClientRunner.KIND, input.location()),
                        dump);
    }

    @Override
    public Loader load(Identifier output) {
        var _ = PitrLogs.until(output);
        if (!output.location().matches("/[^\\p{Cntrl}]+")) {
            throw RpcErrors.refused(
                    "Refused output " + output + ": a whole server is restored into a new folder",
                    "Name one, as in: --target pgbase:///var/lib/postgresql/restored");
        }
        return stored -> {
            stored.requireTrusted("A data folder holds commands that its server runs");
            return load(
                    DatabaseConnectionConfig.of(home, PgClientRunner.KIND, output), output, stored);
        };
    }

    static String load(DatabaseConnectionConfig server, Identifier output, StoredDump stored)
            throws IOException {
        JobMonitor monitor = stored.monitor();
        Optional<Instant> until = PitrLogs.until(output);
        StoredDump base = PitrLogs.base(stored, until);
        boolean isShipped = stored.folder(PgWalShipper.BASE).isPresent();
        Path folder = Path.of(output.location());
        Path spaces = folder.resolve(output.param(TABLESPACES).orElse(TABLESPACES));
        boolean hasSpaces = base.names().contains(PgBaseBackup.BASE_WITH_TABLESPACES);
        requireEmpty(folder);
        requireEmpty(spaces);
        Optional<PgVersion> noted =
                base.note(PgDumpArchive.SERVER_VERSION).flatMap(PgVersion::find);
        if (noted.isPresent()) {
            var _ = PgRecovery.serverProgram(server, noted.get(), monitor);
        }
        String told =
                RestoreUndoLog.told(stored, false, "The server in " + folder)
                        + until.map(moment -> " as it was before " + moment)
                                .orElse(
                                        isShipped
                                                ? " with all of its stored WAL, which reaches at least to "
                                                        + PitrLogs.taken(stored)
                                                : "")
                        + (hasSpaces ? ", with its tablespaces in " + spaces : "");
        if (stored.dryRun()) {
            return told;
        }
        try (RestoreUndoLog restore = new RestoreUndoLog(stored)) {
            create(server, folder, restore);
            base.feed(
                    hasSpaces ? PgBaseBackup.BASE_WITH_TABLESPACES : PgBaseBackup.BASE,
                    extractor(server, folder));
            if (hasSpaces) {
                create(server, spaces, restore);
                extractTablespaces(server, base, folder, spaces);
            }
            Optional<PgWalRange> shipped = Optional.empty();
            if (isShipped) {
                try (PgWalExtractor wal =
                        new PgWalExtractor(server, folder.resolve("pg_wal"), stored)) {
                    shipped = Optional.of(wal.extract());
                }
            } else if (until.isPresent()) {
                StoredDump logs = PitrLogs.after(base);
                for (String name : logs.names()) {
                    logs.feed(name, writer(server, folder.resolve("pg_wal").resolve(name)));
                }
            }
            String configured = configure(server, folder, base);
            PgVersion version =
                    PgVersion.parse(
                            run(server, monitor, "cat", folder.resolve("PG_VERSION").toString()));
            new PgRecovery(server, folder, version, monitor).run(until, shipped, restore);
            run(
                    server,
                    monitor,
                    "sync",
                    "--file-system",
                    folder.toString(),
                    (hasSpaces ? spaces : folder).toString());
            restore.done();
            return told
                    + ", and stopped"
                    + configured
                    + ". As its owner, start it with: "
                    + PgProgramLocator.best(server, "pg_ctl", version).file()
                    + " start -D "
                    + folder;
        }
    }

    private static void requireEmpty(Path folder) throws IOException {
        try (Stream<Path> entries = Files.exists(folder) ? Files.list(folder) : Stream.empty()) {
            if (entries.findAny().isPresent()) {
                throw new JobFailed(
                        folder
                                + " is not empty, and a data folder is never overwritten; nothing was restored. Name a new one");
            }
        }
    }

    private static void create(DatabaseConnectionConfig server, Path folder, RestoreUndoLog restore)
            throws IOException {
        String depth = Files.exists(folder) ? "1" : "0";
        run(server, restore.lasting(), "install", "--directory", "--mode=700", folder.toString());
        restore.unlessDone(
                "Folder " + folder,
                lasting ->
                        run(server, lasting, "find", folder + "/", "-mindepth", depth, "-delete"));
    }

    private static ExternalProgram extractor(DatabaseConnectionConfig server, Path folder) {
        return tool(server, "tar")
                .and("--extract", "--ignore-zeros", "--file=-", "--directory=" + folder);
    }

    /** Links the tablespaces itself: with its {@code tablespace_map}, the server would use the original's folders. */
    private static void extractTablespaces(
            DatabaseConnectionConfig server, StoredDump base, Path folder, Path spaces)
            throws IOException {
        JobMonitor monitor = base.monitor();
        run(server, monitor, "rm", "--force", folder.resolve("tablespace_map").toString());
        for (String name : base.names()) {
            Matcher oid = PgBaseBackup.TABLESPACE.matcher(name);
            if (oid.matches()) {
                Path space = spaces.resolve(oid.group(1));
                run(server, monitor, "install", "--directory", "--mode=700", space.toString());
                base.feed(name, extractor(server, space));
                run(
                        server,
                        monitor,
                        "ln",
                        "-sfT",
                        space.toString(),
                        folder.resolve("pg_tblspc").resolve(oid.group(1)).toString());
            }
        }
    }

    /**
     * Gives a folder the files without which no server starts. Those of the original are put aside: they name its data folder,
     * its port and its archive.
     *
     * @return what the outcome says of it
     */
    private static String configure(DatabaseConnectionConfig server, Path folder, StoredDump base)
            throws IOException {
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
        List<String> names = PgExternalConfigFiles.names(base);
        if (names.isEmpty()) {
            if (!told.isEmpty()) {
                monitor.warn(
                        "This backup lacks the configuration that was outside the data folder. Restore it from a backup of its own folder, as /etc/postgresql");
            }
            return told;
        }
        Path aside = folder.resolve(ORIGINAL_CONFIG);
        run(server, monitor, "install", "--directory", "--mode=700", aside.toString());
        for (String name : names) {
            base.feed(PgExternalConfigFiles.PREFIX + name, writer(server, aside.resolve(name)));
        }
        return told
                + ". The original's %s are in %s, and not in use: copy what you need, but not data_directory or other paths of the original"
                        .formatted(String.join(", ", names), aside);
    }

    private static ExternalProgram tool(DatabaseConnectionConfig server, String name) {
        return server.program(name, PgClientRunner.KIND);
    }

    /** All that touches the folder runs as the server's user, who may have put links on the way. */
    static String run(
            DatabaseConnectionConfig server, JobMonitor monitor, String name, String... arguments)
            throws IOException {
        return tool(server, name).and(arguments).text(monitor, "");
    }

    static ExternalProgram writer(DatabaseConnectionConfig server, Path file) {
        return tool(server, "dd").and("of=" + file, "bs=1M", "status=none");
    }

    /** Answers whether the file was missing. */
    private static boolean addMissing(
            DatabaseConnectionConfig server, Path file, String content, JobMonitor monitor)
            throws IOException {
        boolean missing = !Files.exists(file);
        if (missing) {
            writer(server, file).text(monitor, content);
        }
        return missing;
    }
}
