package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.DurableFile;
import io.holdfast.agent.join.Token;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Knows the databases of MariaDB into which a stranger's dump was loaded, so that this client's own dumps of them count as a
 * stranger's, too. What a thief has put there would else run as a superuser in their restore. A guest can remove all that is in
 * its database, so the mark is a file of the agent.
 *
 * @param home the agent's folder
 */
record Guests(Path home, MariaDb server, String database) {
    /** What a guest has made runs as that guest, also in a copy under another name. */
    private static final String CODE_OF_GUESTS =
            """
            SELECT count(*) FROM (SELECT definer FROM information_schema.views WHERE table_schema = DATABASE()
            UNION ALL SELECT definer FROM information_schema.triggers WHERE trigger_schema = DATABASE()
            UNION ALL SELECT definer FROM information_schema.events WHERE event_schema = DATABASE()
            UNION ALL SELECT definer FROM information_schema.routines WHERE routine_schema = DATABASE()) code
            WHERE LOCATE('holdfast_guest_', definer) = 1\
            """;

    private static final String VIEWS_OF_INVOKERS =
            "SELECT HEX(table_name) FROM information_schema.views WHERE table_schema = DATABASE() AND security_type <> 'DEFINER'";

    private static final String TABLES =
            "SELECT HEX(table_name) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type <> 'VIEW'";

    /** In a line of {@code SHOW CREATE TABLE}, which begins with the table's name. */
    private static final Pattern DIRECTORY = Pattern.compile("(?:DATA|INDEX) DIRECTORY ?=");

    /** Two files of settings may reach one server, and a server may take no notice of case: the mark of any counts. */
    boolean isMarked(JobMonitor monitor) throws IOException {
        // The database first: one that a restore makes meanwhile has its file by then.
        if (!server.sql(monitor, database, CODE_OF_GUESTS).equals("0")) {
            return true;
        }
        if (!Files.isDirectory(folder())) {
            return false;
        }
        try (DirectoryStream<Path> marks = Files.newDirectoryStream(folder(), anyCase() + "*")) {
            return marks.iterator().hasNext();
        }
    }

    /**
     * For a guest that is locked out. Such a view would run its functions as root when any tool asks the server for its columns.
     * {@link MariaDbScript} has changed those of an honest dump.
     */
    void requireNoViewsOfInvokers(JobMonitor monitor) throws IOException {
        List<String> views = server.names(monitor, database, VIEWS_OF_INVOKERS);
        if (!views.isEmpty()) {
            throw new JobFailed(
                    "Nothing was restored: this dump makes views, in words that no dump program uses, that run with the rights of whoever looks at them: "
                            + Names.some(views)
                            + ". Restore it as files, and read it");
        }
    }

    /**
     * For a guest that is locked out. Any user may put a table's files wherever the server can write. In another server's folder,
     * they are those of a table that this one makes later under that name.
     */
    void requireNoFilesElsewhere(Restoring restoring, JobMonitor monitor) throws IOException {
        // Should a name lead to a view, that runs its functions as who asks.
        MariaDb reader = server.as(restoring.name("reader"));
        restoring.atEnd(
                "User " + reader.account(),
                lasting -> server.sql(lasting, "", "DROP USER IF EXISTS " + reader.account()));
        server.admit(reader, "SELECT", database, monitor);
        StringBuilder shows = new StringBuilder("SET sql_mode = ''");
        reader.names(monitor, database, TABLES)
                .forEach(table ->
                        shows.append("; SHOW CREATE TABLE ").append(MariaDb.quoted(table)));
        List<String> tables =
                reader.sql(monitor, database, shows.toString())
                        .lines()
                        .filter(DIRECTORY.asPredicate())
                        .map(line -> line.substring(0, Math.max(0, line.indexOf('\t'))))
                        .toList();
        if (!tables.isEmpty()) {
            throw new JobFailed(
                    "Nothing was restored: this dump puts tables outside of its database's folder, by DATA DIRECTORY or INDEX DIRECTORY: "
                            + Names.some(tables)
                            + ". Restore it as files, and read it; or vouch for it with ?trusted");
        }
    }

    /** Before the database is made. The mark of a restore that fails goes when its database has. */
    void mark(Restoring restoring) throws IOException {
        DurableFile.syncParent(Files.createDirectories(folder()));
        DurableFile.write(file(), (database + "\n").getBytes(UTF_8));
        restoring.unlessDone(
                "The mark " + file(),
                lasting -> {
                    if (!server.has(lasting, database)) {
                        unmark();
                    }
                });
    }

    /** Of this very name on this server alone. */
    void unmark() throws IOException {
        Files.deleteIfExists(file());
    }

    private Path folder() {
        return home.resolve("guests");
    }

    private String anyCase() {
        return Token.digest("mariadb://" + Letters.lower(database));
    }

    private Path file() {
        String settings = String.valueOf(server.server().file().getFileName());
        return folder().resolve(anyCase() + "." + Token.digest(settings + "/" + database));
    }
}
