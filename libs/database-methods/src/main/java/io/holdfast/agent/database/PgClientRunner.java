package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.ProgramOutput;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs client programs against a PostgreSQL server; by default the local one, as user {@code postgres}.
 *
 * @param maintenance the database in which {@link #sql} runs
 */
record PgClientRunner(DatabaseConnectionConfig server, PgVersion version, String maintenance) {
    /** The databases that most servers let everybody connect to. */
    static final List<String> MAINTENANCE_DATABASES = List.of("postgres", "template1");

    /** The base name of the settings file. */
    static final String KIND = "postgres";

    private static final Map<String, String> ENV_BY_SETTING = Map.of(
            "host", "PGHOST",
            "port", "PGPORT",
            "user", "PGUSER",
            "password", "PGPASSWORD",
            "ca", "PGSSLROOTCERT");

    /** Connects through the first database that accepts this user; any of them may be dropped, closed or damaged. */
    static PgClientRunner connect(DatabaseConnectionConfig server, JobMonitor monitor, List<String> databases)
            throws IOException {
        server.requireVerified();
        List<JobFailed> failures = new ArrayList<>();
        for (String database : databases) {
            try {
                String version =
                        new PgClientRunner(server, new PgVersion(10, 0), database).sql(monitor, "SHOW server_version");
                return new PgClientRunner(server, PgVersion.parse(version), database);
            } catch (JobFailed e) {
                failures.add(e);
            }
        }
        throw failures.getFirst();
    }

    /** The installed versions of a client program, the best for this server first. */
    List<ExternalProgram> programs(String name) throws IOException {
        return PgProgramLocator.candidates(
                server, name, version, server.get("user").isPresent() ? "" : KIND);
    }

    ExternalProgram client(String name, String database) throws IOException {
        return withConnection(programs(name).getFirst(), database);
    }

    /**
     * Adds the connection settings. The database is passed in the environment, because an argument could be read as a
     * connection string.
     */
    ExternalProgram withConnection(ExternalProgram client, String database) {
        return withAddress(client, database).and("--no-password");
    }

    /** Whether the server accepts connections at all, whoever asks; also if that cannot be told. */
    boolean answers(JobMonitor monitor) throws IOException {
        ExternalProgram probe = withAddress(programs("pg_isready").getFirst(), maintenance);
        try {
            var _ = probe.executable();
        } catch (JobFailed notInstalled) {
            return true;
        }
        try {
            probe.runForText(monitor, "");
            return true;
        } catch (JobFailed silent) {
            return false;
        }
    }

    private ExternalProgram withAddress(ExternalProgram client, String database) {
        ExternalProgram program = client.withEnv("PGDATABASE", database)
                .withEnv("PGAPPNAME", "holdfast")
                .withEnv("PGCONNECT_TIMEOUT", "30")
                .withEnv("PGSSLMODE", server.get("ca").isPresent() ? "verify-full" : "prefer");
        if (server.get("socket").isPresent()) {
            program = program.withEnv("PGHOST", server.get("socket").get());
        }
        for (Map.Entry<String, String> variable : ENV_BY_SETTING.entrySet()) {
            if (server.get(variable.getKey()).isPresent()) {
                program = program.withEnv(
                        variable.getValue(), server.get(variable.getKey()).get());
            }
        }
        return program;
    }

    /** Returns a {@code psql} command that prints bare rows with '|' between columns. Never feed it SQL from another client. */
    ExternalProgram psql(String database) throws IOException {
        return client("psql", database)
                .withEnv("PGCLIENTENCODING", "UTF8")
                .and("--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1");
    }

    /** Runs statements in the maintenance database. */
    String sql(JobMonitor monitor, String statements) throws IOException {
        return psql(maintenance).runForText(monitor, script(statements));
    }

    /** Like {@link #sql}, for output of any size. The caller closes the stream. */
    InputStream streamSql(JobMonitor monitor, String statements) throws IOException {
        return psql(maintenance).openOutput(monitor, scriptStream(statements));
    }

    JsonView queryJson(JobMonitor monitor, String query) throws IOException {
        return Json.parse(sql(monitor, query)).view();
    }

    /**
     * Runs a script and returns its non-fatal errors.
     *
     * @param variables {@code psql} variables, such as {@code ON_ERROR_STOP=0}
     */
    List<String> runCollectingErrors(JobMonitor monitor, InputStream statements, String... variables)
            throws IOException {
        ExternalProgram psql = psql(maintenance)
                .mergingErrors()
                .and("--set=VERBOSITY=terse")
                .and(Stream.of(variables).map(variable -> "--set=" + variable).toList());
        List<String> errors = new ArrayList<>();
        ProgramOutput messages = new ProgramOutput(errors::add);
        InputStream quiet = scriptStream("SET client_min_messages = error");
        try (InputStream output = psql.openOutput(monitor, new SequenceInputStream(quiet, statements))) {
            messages.read(output);
        } catch (JobFailed e) {
            throw new JobFailed(e.getMessage() + ": " + messages.lastLine());
        }
        // Drop libpq's connection warnings, such as those after a C library upgrade.
        return errors.stream()
                .filter(line -> !line.matches("(WARNING|DETAIL|HINT):.*"))
                .toList();
    }

    boolean isSuperuser(JobMonitor monitor) throws IOException {
        return sql(monitor, "SHOW is_superuser").equals("on");
    }

    boolean isStandby(JobMonitor monitor) throws IOException {
        return sql(monitor, "SELECT pg_is_in_recovery()").equals("t");
    }

    private static String script(String statements) {
        return "SET search_path = pg_catalog; SET client_min_messages = warning; SET statement_timeout = 0;\n%s;\n"
                .formatted(statements);
    }

    /**
     * Returns all databases except the three built-in ones. Other templates are included, since any database can be marked as
     * one.
     */
    List<String> databases(JobMonitor monitor) throws IOException {
        return sql(
                        monitor,
                        "SELECT datname FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1')")
                .lines()
                .toList();
    }

    static String quoteIdentifier(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** Returns a string literal, for places where SQL allows no expression. */
    static String literal(String value) {
        return "E'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
    }

    /** Returns an SQL expression for a string with arbitrary characters. */
    static String textExpression(String value) {
        return "convert_from(decode('%s', 'hex'), 'UTF8')"
                .formatted(HexFormat.of().formatHex(value.getBytes(StandardCharsets.UTF_8)));
    }

    private static InputStream scriptStream(String statements) {
        return new ByteArrayInputStream(script(statements).getBytes(StandardCharsets.UTF_8));
    }
}
