package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A dump in the layout of release 0.2, which has notes and role names in place of the later JSON streams. */
class PostgresOldDumpIT {
    /** Writes that layout, of the database {@code shop} on the server whose socket folder is its location. */
    private record OldLayout(String name, String version) implements StreamMethod {
        @Override
        public Parameters sourceParameters() {
            return new Parameters(List.of(), List.of());
        }

        @Override
        public Parameters targetParameters() {
            return sourceParameters();
        }

        @Override
        public Dumper dump(Identifier input) {
            return dump -> {
                dump.addNote("encoding", "UTF8");
                dump.addNote("collate", "C.UTF-8");
                dump.addNote("ctype", "C.UTF-8");
                dump.add(
                        "dump.pgdump",
                        ExternalProgram.of(
                                PgTestServer.programs(PgTestServer.DEBIAN) + "/pg_dump",
                                "-Fc",
                                "-Z0",
                                "-Upostgres",
                                "-h",
                                input.location(),
                                "shop"));
                dump.add("roles.json", "[\"keeper\", \"postgres\"]".getBytes(UTF_8));
                dump.add("database.sql", """
                        ALTER DATABASE :"db" OWNER TO keeper;
                        GRANT CONNECT, TEMPORARY ON DATABASE :"db" TO PUBLIC;
                        ALTER DATABASE :"db" SET work_mem TO '7MB';
                        \\if :ERROR
                        \\echo :LAST_ERROR_MESSAGE
                        \\endif
                        """.getBytes(UTF_8));
            };
        }

        @Override
        public Loader load(Identifier output) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void itRestoresInItsTablespaceAndOnANewServer() throws Exception {
        try (ClientMachine client = new ClientMachine(new OldLayout("old", "0.2"));
                var old = PgTestServer.create(client, PgTestServer.DEBIAN);
                var fresh = PgTestServer.create(client, PgTestServer.DEBIAN)) {
            old.createTablespace("big");
            old.createTablespace("fast");
            old.sql(
                    "postgres",
                    "CREATE ROLE keeper; CREATE DATABASE shop OWNER keeper TABLESPACE big; ALTER DATABASE shop SET work_mem = '7MB'");
            old.sql("shop", "CREATE TABLE t TABLESPACE fast AS SELECT 7 AS n");
            String original = old.dump("shop");
            ClientMachine.Backup backup = client.backup("old://" + client.dir + "/" + old.name + ".run")
                    .complete();

            ClientMachine.complete(client.restore(backup, old.source("shop"), ClientMachine::overwrite));
            assertThat(old.dump("shop")).isEqualTo(original);
            assertThat(PostgresVersionsIT.warnings(client.restore(backup, fresh.source("shop"))))
                    .contains("Role keeper", "Tablespace fast");
            assertThat(fresh.sql("shop", "TABLE t")).isEqualTo("7");
        }
    }
}
