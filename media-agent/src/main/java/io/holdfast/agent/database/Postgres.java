package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Program;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** A PostgreSQL server, and its programs as they reach it. With no settings that is the local one, as user {@code postgres}. */
record Postgres(Server server) {
    /** The name of its file of settings. */
    static final String KIND = "postgres";

    private static final Map<String, String> VARIABLES =
            Map.of(
                    "host", "PGHOST",
                    "port", "PGPORT",
                    "user", "PGUSER",
                    "password", "PGPASSWORD",
                    "ca", "PGSSLROOTCERT");

    /** A program that connects. The database goes by the environment: as an argument, a name may be a connection string. */
    Program client(String name, String database) {
        Program program =
                server.program(name, server.get("user").isPresent() ? "" : KIND)
                        .with("PGDATABASE", database)
                        .with("PGAPPNAME", "holdfast")
                        .with("PGCONNECT_TIMEOUT", "30")
                        .with("PGSSLMODE", server.get("ca").isPresent() ? "verify-full" : "prefer")
                        .and("--no-password");
        if (server.get("socket").isPresent()) {
            program = program.with("PGHOST", server.get("socket").get());
        }
        for (Map.Entry<String, String> variable : VARIABLES.entrySet()) {
            if (server.get(variable.getKey()).isPresent()) {
                program = program.with(variable.getValue(), server.get(variable.getKey()).get());
            }
        }
        return program;
    }

    /** Reads statements, and answers bare rows whose columns are parted by '|'. Never for what another client has written. */
    Program psql(String database) {
        return client("psql", database)
                .with("PGCLIENTENCODING", "UTF8")
                .and(
                        "--no-psqlrc",
                        "--quiet",
                        "--no-align",
                        "--tuples-only",
                        "--set=ON_ERROR_STOP=1");
    }

    /** Runs statements in the database {@code postgres}. */
    String sql(JobMonitor monitor, String statements) throws IOException {
        return psql(KIND).text(monitor, script(statements));
    }

    /** The same for an answer of any size. The caller closes it. */
    InputStream answer(JobMonitor monitor, String statements) throws IOException {
        return psql(KIND)
                .output(
                        monitor,
                        new ByteArrayInputStream(
                                script(statements).getBytes(StandardCharsets.UTF_8)));
    }

    private static String script(String statements) {
        return "SET search_path = pg_catalog; SET client_min_messages = warning;\n"
                + statements
                + ";\n";
    }

    /** All but the three that every server has. Any database can be made a template, so that mark excuses none. */
    List<String> databases(JobMonitor monitor) throws IOException {
        return sql(
                        monitor,
                        "SELECT datname FROM pg_database WHERE datname NOT IN ('postgres', 'template0', 'template1')")
                .lines()
                .toList();
    }

    /** A name in a statement. */
    static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** A text in an expression, whatever signs it has. */
    static String text(String value) {
        return "convert_from(decode('%s', 'hex'), 'UTF8')"
                .formatted(HexFormat.of().formatHex(value.getBytes(StandardCharsets.UTF_8)));
    }
}
