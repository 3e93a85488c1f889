package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

/** A real PostgreSQL server of a chosen version, which the client's agent knows by its name. */
final class PgTestServer implements AutoCloseable {
    static final String OLDEST = "9.5";
    static final String OLDEST_SHIPPING = "13";
    static final String DEBIAN = "15";
    static final String NEWEST = "18";

    final String name;
    private final ClientMachine client;
    private final String version;

    private PgTestServer(ClientMachine client, String version, String name) {
        this.client = client;
        this.version = version;
        this.name = name;
    }

    static String programs(String version) {
        Path folder = version.equals(DEBIAN)
                ? Path.of("/usr/lib/postgresql", version, "bin")
                : Path.of(
                        System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test"),
                        "postgresql-" + version,
                        "bin");
        assertThat(folder).as("installed by ops/install-test-programs").isDirectory();
        return folder.toString();
    }

    /** Creates and starts an empty server. */
    static PgTestServer create(ClientMachine client, String version, String... initdb) throws IOException {
        String name = "pg" + UUID.randomUUID().toString().substring(0, 8);
        new PgTestServer(client, version, name)
                .run("initdb -N -A trust -E UTF8 --locale=C.UTF-8 -D " + name + " " + String.join(" ", initdb));
        client.sh("""
                install -d -o postgres %1$s.wal
                echo 'local replication all trust' >> %1$s/pg_hba.conf
                cat >> %1$s/postgresql.conf <<END
                fsync = off
                wal_level = logical
                max_wal_senders = 4
                max_replication_slots = 4
                hot_standby = on
                archive_mode = on
                archive_command = 'cp %%p $PWD/%1$s.wal/%%f'
                END
                """.formatted(name));
        return start(client, version, name);
    }

    /** Starts a server on an existing data folder. */
    static PgTestServer start(ClientMachine client, String version, String folder) throws IOException {
        PgTestServer server = new PgTestServer(client, version, folder);
        client.sh("install -d -o postgres " + folder + ".run");
        server.run("pg_ctl start -ws -D %1$s -l %1$s.log -o \"-k $PWD/%1$s.run -h ''\" || { cat %1$s.log; false; }"
                .formatted(folder));
        server.configure("");
        return server;
    }

    /** Writes the agent's settings for this server, with further lines. */
    void configure(String lines) throws IOException {
        client.sh("cat > agent/databases/postgres@%1$s.conf <<END\nsocket = $PWD/%1$s.run\nprograms = %2$s\n%3$s\nEND"
                .formatted(name, programs(version), lines));
    }

    String source(String database) {
        return "postgres://" + database + "?server:" + name;
    }

    /** Runs one of the server's own programs. */
    String run(String command) throws IOException {
        return client.sh(
                "runuser -u postgres -- env PGHOST=$PWD/" + name + ".run " + programs(version) + "/" + command);
    }

    String sql(String database, String sql) throws IOException {
        return run("psql -XqAt -v ON_ERROR_STOP=1 " + database + " <<'END'\n" + sql + "\nEND");
    }

    /** The vendor's dump of a database, with its properties. */
    String dump(String database) throws IOException {
        return withoutComments(run("pg_dump --create " + database));
    }

    String dumpRoles() throws IOException {
        return withoutComments(run("pg_dumpall --roles-only"));
    }

    private static String withoutComments(String dump) {
        return dump.replaceAll("(?m)^(--|\\\\(un)?restrict ).*\n?", "");
    }

    void createTablespace(String tablespace) throws IOException {
        Path folder = client.dir.resolve(name + "." + tablespace);
        client.sh("install -d -o postgres " + folder);
        sql("postgres", "CREATE TABLESPACE " + tablespace + " LOCATION '" + folder + "'");
    }

    /** Stops the server, runs a script in which {@code DATA} stands for its folder, and starts it again. */
    void restart(String mode, String script) throws IOException {
        run("pg_ctl stop -ws -m " + mode + " -D " + name);
        client.sh(script.replace("DATA", name));
        var _ = start(client, version, name);
    }

    @Override
    public void close() throws IOException {
        run("pg_ctl stop -ws -m immediate -D " + name);
    }
}
