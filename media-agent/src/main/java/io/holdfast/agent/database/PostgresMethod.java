package io.holdfast.agent.database;

import static io.holdfast.agent.database.Postgres.quoted;
import static io.holdfast.agent.database.Postgres.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Dump;
import io.holdfast.agent.stream.Program;
import io.holdfast.agent.stream.Said;
import io.holdfast.agent.stream.Stored;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.wire.Errors;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The method {@code postgres://DATABASE}: one database, by {@code pg_dump}. The archive is not compressed, so what has not
 * changed is stored once. {@code pg_restore} sends it to the server itself: no {@code psql} reads it, and so no {@code \!}.
 *
 * @param home the agent's folder
 */
record PostgresMethod(String version, Path home) implements StreamMethod {
    private static final String DUMP = "dump.pgdump";
    private static final String ROLES = "roles.json";

    /** What the archive has of a database only under its own name. For {@code psql --set db=NAME}. */
    private static final String PROPERTIES = "database.sql";

    private static final int MOST_BYTES = 4 << 20;

    private static final String LOCALE =
            """
            SELECT pg_encoding_to_char(encoding), datcollate, datctype,
              CASE WHEN j->>'datlocprovider' = 'i' THEN coalesce(j->>'daticulocale', j->>'datlocale') END
            FROM pg_database d, to_jsonb(d) j WHERE datname = $name\
            """;

    /**
     * Every role may set things for itself in every database, also in one that it cannot enter. So a backup has no endless
     * settings of such a role.
     */
    private static final String KEPT_SETTING =
            "(setrole IN (0, datdba) OR octet_length(setconfig::text) <= 65536)";

    private static final String ROLES_LEFT_OUT =
            """
            SELECT quote_ident(pg_get_userbyid(setrole)) FROM pg_db_role_setting, pg_database d
            WHERE setdatabase = d.oid AND datname = $name AND NOT $kept\
            """;

    /** The server notes no dependency on its first user, whose oid is 10. */
    private static final String USED_ROLES =
            """
            SELECT json_agg(rolname ORDER BY rolname) FROM pg_roles r, pg_database d
            WHERE datname = $name AND (r.oid IN (10, datdba)
              OR r.oid IN (SELECT setrole FROM pg_db_role_setting WHERE setdatabase = d.oid AND $kept)
              OR r.oid IN (SELECT refobjid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass
                AND (dbid = d.oid OR classid = 'pg_database'::regclass AND objid = d.oid)))\
            """;

    /**
     * A database's owner chooses its settings, and {@code psql} will read them: each element of a list is quoted, too.
     * A role can have one that nobody can set again. That ends no restore: {@code psql} prints why, and goes on.
     */
    private static final String PROPERTY_STATEMENTS =
            """
            SELECT statement FROM pg_database d, LATERAL (
              SELECT 1, format('ALTER DATABASE :"db" OWNER TO %I;', pg_get_userbyid(datdba))
              UNION ALL SELECT 2, format('ALTER DATABASE :"db" CONNECTION LIMIT %s;', datconnlimit)
              UNION ALL SELECT 3, format('COMMENT ON DATABASE :"db" IS %L;', shobj_description(d.oid, 'pg_database'))
              UNION ALL SELECT 4, 'REVOKE ALL ON DATABASE :"db" FROM PUBLIC;'
              UNION ALL SELECT 5, format('GRANT %s ON DATABASE :"db" TO %s%s;', privilege_type,
                  CASE grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(grantee)) END,
                  CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
                FROM aclexplode(coalesce(datacl, acldefault('d', datdba)))
              UNION ALL SELECT 7, E'\\\\set ON_ERROR_STOP off'
              UNION ALL SELECT CASE setrole WHEN 0 THEN 6 ELSE 8 END, format('ALTER %sDATABASE :"db" SET %I TO %s;',
                  CASE WHEN setrole <> 0 THEN format('ROLE %I IN ', pg_get_userbyid(setrole)) END, name,
                  CASE WHEN name !~ '^(search_path|temp_tablespaces|.*_preload_libraries)$' THEN quote_literal(value)
                    ELSE (SELECT coalesce(string_agg(quote_literal(coalesce(replace(m[1], '""', '"'),
                        CASE WHEN name ~ 'libraries' THEN m[2] ELSE lower(m[2]) END)), ', '), quote_literal(''))
                      FROM regexp_matches(value, '"((?:[^"]|"")*)"|([^",[:space:]]+)', 'g') m) END)
                  || E'\\n\\\\if :ERROR\\n\\\\echo :LAST_ERROR_MESSAGE\\n\\\\endif'
                FROM pg_db_role_setting, unnest(setconfig) setting, split_part(setting, '=', 1) name,
                  substr(setting, length(name) + 2) value
                WHERE setdatabase = d.oid AND $kept) statements(step, statement)
            WHERE datname = $name ORDER BY step\
            """;

    /** One transaction. A rename bars new sessions while it waits for the old ones; one may slip in just before. */
    private static final String SWAP =
            """
            SET lock_timeout = '60s';
            DO $$ BEGIN
              FOR try IN 1..5 LOOP
                PERFORM pg_stat_clear_snapshot();
                PERFORM pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $name;
                BEGIN
                  EXECUTE format('ALTER DATABASE %I RENAME TO $old', $name);
                  EXIT;
                EXCEPTION WHEN object_in_use THEN
                  IF try = 5 THEN RAISE; END IF;
                END;
              END LOOP;
              EXECUTE format('ALTER DATABASE $new RENAME TO %I', $name);
            END $$\
            """;

    @Override
    public String name() {
        return Postgres.KIND;
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), Server.CHOOSING);
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoring(List.of(Neighbours.SHARED), Server.CHOOSING)
                .and(List.of(), List.of(Logs.UNTIL));
    }

    @Override
    public Dumping dump(Identifier input) {
        String database = database(input);
        return dump -> dump(new Postgres(Server.of(home, name(), input)), database, dump);
    }

    @Override
    public Loading load(Identifier output) {
        var _ = database(output);
        if (output.param(Logs.UNTIL).isPresent()) {
            throw Errors.refused(
                    "Refused output "
                            + output
                            + ": PostgreSQL keeps logs of a whole server, not of one database",
                    "Choose a backup with --at. For any moment, back up the source pgbase://main");
        }
        return stored -> {
            stored.requireTrusted(Restoring.RUNS_AS_CODE);
            Postgres postgres = new Postgres(Server.of(home, name(), output));
            Neighbours.requireNone(stored, output, postgres::databases);
            return load(postgres, output, stored);
        };
    }

    private static String database(Identifier identifier) {
        String name = identifier.location();
        if (!name.matches("[^\\p{Cntrl}]+") || name.getBytes(UTF_8).length > 63) {
            throw Errors.refused(
                    "Refused " + identifier + ": its location is no name of a database",
                    "Write postgres://NAME, of at most 63 bytes");
        }
        return name;
    }

    private static void dump(Postgres postgres, String database, Dump dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        UnaryOperator<String> named =
                query -> query.replace("$kept", KEPT_SETTING).replace("$name", text(database));
        String[] locale = postgres.sql(monitor, named.apply(LOCALE)).split("\\|", -1);
        if (locale.length != 4) {
            throw new JobFailed("There is no database " + database + " on this PostgreSQL server");
        }
        dump.note("encoding", locale[0]);
        dump.note("collate", locale[1]);
        dump.note("ctype", locale[2]);
        if (!locale[3].isEmpty()) {
            dump.note("icu", locale[3]);
        }
        dump.add(DUMP, postgres.client("pg_dump", database).and("--format=custom", "--compress=0"));
        for (String role : postgres.sql(monitor, named.apply(ROLES_LEFT_OUT)).lines().toList()) {
            monitor.warn(
                    "The settings of role %s are left out: they have more than 64 KiB. To remove them: ALTER ROLE %s IN DATABASE %s RESET ALL"
                            .formatted(role, role, quoted(database)));
        }
        dump.add(ROLES, postgres.sql(monitor, named.apply(USED_ROLES)).getBytes(UTF_8));
        // Its owner chooses how long these are.
        try (InputStream properties = postgres.answer(monitor, named.apply(PROPERTY_STATEMENTS))) {
            dump.add(PROPERTIES, properties);
        }
    }

    private static String load(Postgres postgres, Identifier output, Stored stored)
            throws IOException {
        String database = database(output);
        JobMonitor monitor = stored.monitor();
        String what = "Database " + database;
        String locale = locale(stored);
        boolean exists =
                !postgres.sql(
                                monitor,
                                "SELECT 1 FROM pg_database WHERE datname = " + text(database))
                        .isEmpty();
        Restoring.requireFree(stored, exists, what);
        if (stored.dryRun()) {
            return Restoring.told(stored, exists, what)
                    + (exists ? ", and its sessions ended" : "");
        }
        try (Restoring restoring = new Restoring(stored)) {
            String fresh = restoring.name("new");
            createMissingRoles(postgres, stored, restoring);
            restoring.unlessDone("Database " + fresh, lasting -> drop(postgres, fresh, lasting));
            postgres.sql(
                    restoring.lasting(),
                    "CREATE DATABASE %s TEMPLATE template0 %s; REVOKE ALL ON DATABASE %s FROM PUBLIC"
                            .formatted(fresh, locale, fresh));
            Neighbours.requireNone(stored, output, postgres::databases, fresh);
            fill(postgres, fresh, stored);
            monitor.checkCancelled();
            String old = restoring.name("old");
            postgres.sql(
                    restoring.lasting(),
                    exists
                            ? SWAP.replace("$old", old)
                                    .replace("$new", fresh)
                                    .replace("$name", text(database))
                            : "ALTER DATABASE " + fresh + " RENAME TO " + quoted(database));
            restoring.done();
            if (exists) {
                restoring.atEnd(
                        "The replaced database, now " + old + ",",
                        lasting -> drop(postgres, old, lasting));
            }
            return Restoring.told(stored, exists, what);
        }
    }

    private static String locale(Stored stored) throws JobFailed {
        return "ENCODING '%s' LC_COLLATE '%s' LC_CTYPE '%s'"
                        .formatted(
                                Restoring.word(stored, "encoding"),
                                Restoring.word(stored, "collate"),
                                Restoring.word(stored, "ctype"))
                + (stored.note("icu").isPresent()
                        ? " LOCALE_PROVIDER icu ICU_LOCALE '" + Restoring.word(stored, "icu") + "'"
                        : "");
    }

    private static void drop(Postgres postgres, String database, JobMonitor monitor)
            throws IOException {
        // Nobody can drop a template.
        postgres.sql(
                monitor,
                """
                SELECT 'ALTER DATABASE %1$s IS_TEMPLATE false' FROM pg_database WHERE datname = '%1$s' AND datistemplate \\gexec
                DROP DATABASE IF EXISTS %1$s WITH (FORCE)\
                """
                        .formatted(database));
    }

    private static void createRole(Postgres postgres, String role, Restoring restoring)
            throws IOException {
        postgres.sql(restoring.lasting(), "CREATE ROLE " + role + " NOLOGIN");
        restoring.unlessDone("Role " + role, lasting -> postgres.sql(lasting, "DROP ROLE " + role));
    }

    private static String roles(Stored stored) throws IOException {
        return new String(stored.bytes(ROLES, MOST_BYTES), UTF_8);
    }

    /** A new machine has none of the owners. */
    private static void createMissingRoles(Postgres postgres, Stored stored, Restoring restoring)
            throws IOException {

        String query =
                "SELECT quote_ident(r) FROM json_array_elements_text(%s::json) r WHERE r NOT IN (SELECT rolname FROM pg_roles)"
                        .formatted(text(roles(stored)));
        for (String role : postgres.sql(stored.monitor(), query).lines().toList()) {
            createRole(postgres, role, restoring);
            stored.monitor()
                    .warn(
                            "Role %s is not on this server, and is made without a login. To give it one: ALTER ROLE %s LOGIN PASSWORD ..."
                                    .formatted(role, role));
        }
    }

    private static void fill(Postgres postgres, String database, Stored stored) throws IOException {
        stored.feed(
                DUMP,
                postgres.client("pg_restore", database)
                        .and("--exit-on-error", "--dbname=" + database));
        postgres.psql(database).text(stored.monitor(), "ANALYZE;");
        Program properties = postgres.psql(Postgres.KIND).and("--set=db=" + database);
        try (InputStream refusals = properties.output(stored.monitor(), stored.open(PROPERTIES))) {
            new Said(why -> stored.monitor().warn("A role's setting is not restored: " + why))
                    .read(refusals);
        }
    }
}
