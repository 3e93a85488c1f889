package io.holdfast.agent.database;

import static io.holdfast.agent.database.PgClientRunner.quoteIdentifier;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The database properties that {@code pg_dump} cannot restore under another name: locale, tablespace, owner, privileges and
 * settings.
 */
final class PgDatabaseSettings {
    /** Run with {@code psql --set db=NAME} after the load. */
    private static final String SCRIPT_FILE = "database.sql";

    /** Holds the options of {@code CREATE DATABASE}. Backups of release 0.2 have only the {@link #LEGACY_NOTE_KEYS}. */
    private static final String DEFINITION_FILE = "database.json";

    private static final List<String> LEGACY_NOTE_KEYS = List.of("encoding", "collate", "ctype", "icu");
    private static final int MAX_DEFINITION_BYTES = 1 << 20;

    /** Reads the columns through JSON, because they differ by version. */
    private static final String DEFINITION_QUERY = """
            SELECT json_strip_nulls(json_build_object(
              'encoding', pg_encoding_to_char(encoding), 'collate', datcollate, 'ctype', datctype,
              'icu', CASE j->>'datlocprovider' WHEN 'i' THEN coalesce(j->>'daticulocale', j->>'datlocale') END,
              'icuRules', j->>'daticurules',
              'builtin', CASE j->>'datlocprovider' WHEN 'b' THEN j->>'datlocale' END,
              'owner', pg_get_userbyid(datdba),
              'tablespace', (SELECT spcname FROM pg_tablespace WHERE oid = dattablespace),
              'tablespaces', (SELECT json_agg(spcname ORDER BY spcname) FROM pg_tablespace
                WHERE oid = dattablespace OR oid IN (SELECT reltablespace FROM pg_class WHERE relpersistence <> 't'))))
            FROM pg_database d, to_jsonb(d) j WHERE datname = current_database()\
            """;

    /** The SQL for the {@code value} of a setting called {@code name}. */
    private static final String SETTING_VALUE = """
            CASE WHEN name !~ '^(search_path|temp_tablespaces|.*_preload_libraries)$' THEN quote_literal(value)
              ELSE (SELECT coalesce(string_agg(quote_literal(coalesce(replace(m[1], '""', '"'),
                  CASE WHEN name ~ 'libraries' THEN m[2] ELSE lower(m[2]) END)), ', '), quote_literal(''))
                FROM regexp_matches(value, '"((?:[^"]|"")*)"|([^",[:space:]]+)', 'g') m) END\
            """;

    /** Caps the size of other roles' settings: any role can store its own in any database, even without access to it. */
    private static final String SETTING_SIZE_FILTER =
            "(setrole IN (0, datdba) OR octet_length(setconfig::text) <= 65536)";

    private static final String SKIPPED_ROLES_QUERY = """
            SELECT quote_ident(pg_get_userbyid(setrole)) FROM pg_db_role_setting, pg_database d
            WHERE setdatabase = d.oid AND datname = $name AND NOT $kept\
            """;

    /**
     * Generates the script. The database's owner controls the settings, so every list element is quoted. A role's setting may
     * be impossible to apply again; {@code psql} then prints the error and continues.
     */
    private static final String PROPERTY_STATEMENTS = """
            SELECT statement FROM pg_database d, LATERAL (
              SELECT 1, format('ALTER DATABASE :"db" OWNER TO %I;', pg_get_userbyid(datdba))
              UNION ALL SELECT 2, format('ALTER DATABASE :"db" CONNECTION LIMIT %s IS_TEMPLATE %s;', datconnlimit, datistemplate::text)
              UNION ALL SELECT 3, format('COMMENT ON DATABASE :"db" IS %L;', shobj_description(d.oid, 'pg_database'))
              UNION ALL SELECT 4, 'REVOKE ALL ON DATABASE :"db" FROM PUBLIC;'
              UNION ALL SELECT 5, format('GRANT %s ON DATABASE :"db" TO %s%s;', privilege_type,
                  CASE grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(grantee)) END,
                  CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
                FROM aclexplode(coalesce(datacl, acldefault('d', datdba)))
              UNION ALL SELECT 7, E'\\\\set ON_ERROR_STOP off'
              UNION ALL SELECT CASE setrole WHEN 0 THEN 6 ELSE 8 END, format('ALTER %sDATABASE :"db" SET %I TO %s;',
                  CASE WHEN setrole <> 0 THEN format('ROLE %I IN ', pg_get_userbyid(setrole)) END, name,
                  $value)
                FROM pg_db_role_setting, unnest(setconfig) setting, split_part(setting, '=', 1) name,
                  substr(setting, length(name) + 2) value
                WHERE setdatabase = d.oid AND $kept) statements(step, statement)
            WHERE datname = $name ORDER BY step\
            """;

    private final StoredDump stored;
    private final JsonView definition;

    PgDatabaseSettings(StoredDump stored) throws IOException {
        this.stored = stored;
        if (stored.names().contains(DEFINITION_FILE)) {
            byte[] json = stored.readBytes(DEFINITION_FILE, MAX_DEFINITION_BYTES);
            definition = Json.parse(new String(json, UTF_8)).view();
        } else {
            var _ = RestoreUndoLog.requireSafeNote(stored, "encoding");
            Json.Builder notes = Json.object();
            LEGACY_NOTE_KEYS.forEach(key -> notes.put(key, stored.note(key)));
            definition = notes.build().view();
        }
    }

    /** Fills {@code $kept}, {@code $value} and {@code $name} into a query. */
    static String expandQuery(String template, String database) {
        return template.replace("$kept", SETTING_SIZE_FILTER)
                .replace("$value", SETTING_VALUE)
                .replace("$name", PgClientRunner.textExpression(database));
    }

    static void backUp(PgClientRunner postgres, String database, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        JsonView definition = new PgClientRunner(postgres.server(), postgres.version(), database)
                .queryJson(monitor, DEFINITION_QUERY);
        dump.add(DEFINITION_FILE, definition.value().print().getBytes(UTF_8));
        for (String role : postgres.sql(monitor, expandQuery(SKIPPED_ROLES_QUERY, database))
                .lines()
                .toList()) {
            monitor.lacks(
                    "The settings of role %s are skipped: they have more than 64 KiB. To remove them: ALTER ROLE %s IN DATABASE %s RESET ALL"
                            .formatted(role, role, quoteIdentifier(database)));
        }
        // Streamed: the database's owner chooses how long its settings are.
        try (InputStream script = postgres.streamSql(monitor, expandQuery(PROPERTY_STATEMENTS, database))) {
            dump.add(SCRIPT_FILE, script);
        }
    }

    private Optional<String> get(String key) {
        return definition.optional(key).map(JsonView::string);
    }

    /** Whether {@link #createOptions} knows, and so warns of, all tablespaces that the dump uses. */
    boolean listsTablespaces() {
        return definition.has("tablespaces");
    }

    boolean usesTablespaces() {
        return definition.optional("tablespaces").map(JsonView::list).orElse(List.of()).stream()
                .anyMatch(name -> !name.string().matches("pg_default|pg_global"));
    }

    /** Any user may set {@code lc_time}, and the server then looks for the locale as {@code CREATE DATABASE} would. */
    void requireLocales(PgClientRunner postgres) throws IOException {
        for (String locale : Stream.of(definition.string("collate"), definition.string("ctype"))
                .distinct()
                .toList()) {
            try {
                postgres.sql(stored.monitor(), "SET lc_time = " + PgClientRunner.literal(locale));
            } catch (JobFailed e) {
                throw JobFailed.refusal(
                        "Nothing was restored: the server lacks the database's locale %s. Install that and restart the server. %s"
                                .formatted(locale, e.getMessage()));
            }
        }
    }

    /** The options of {@code CREATE DATABASE} on this server. Warns of tablespaces that it lacks. */
    String createOptions(PgClientRunner postgres, String target) throws IOException {
        return "ENCODING %s LC_COLLATE %s LC_CTYPE %s"
                        .formatted(
                                PgClientRunner.literal(definition.string("encoding")),
                                PgClientRunner.literal(definition.string("collate")),
                                PgClientRunner.literal(definition.string("ctype")))
                + localeProviderClause(postgres.version())
                + get("owner").map(owner -> " OWNER " + quoteIdentifier(owner)).orElse("")
                + tablespace(postgres, target)
                        .map(name -> " TABLESPACE " + quoteIdentifier(name))
                        .orElse("");
    }

    /** Always stated where the server knows providers: else the database would take the template's, and sort differently. */
    private String localeProviderClause(PgVersion server) throws JobFailed {
        int needed = definition.has("builtin") ? 17 : definition.has("icuRules") ? 16 : definition.has("icu") ? 15 : 0;
        if (!server.atLeast(needed)) {
            throw new JobFailed(
                    "Nothing was restored: this server is PostgreSQL %s, and the database's collation needs %d or later. Restore it on such a server"
                            .formatted(server, needed));
        }
        return clause("builtin", " LOCALE_PROVIDER builtin BUILTIN_LOCALE ")
                        .or(() -> clause("icu", " LOCALE_PROVIDER icu ICU_LOCALE "))
                        .orElse(server.atLeast(15) ? " LOCALE_PROVIDER libc" : "")
                + clause("icuRules", " ICU_RULES ").orElse("");
    }

    private Optional<String> clause(String key, String keywords) {
        return get(key).map(value -> keywords + PgClientRunner.literal(value));
    }

    /** Returns the backup's tablespace or, if it is unknown or missing, that of the database being replaced. */
    private Optional<String> tablespace(PgClientRunner postgres, String target) throws IOException {
        JobMonitor monitor = stored.monitor();
        List<String> existing = postgres.sql(monitor, "SELECT spcname FROM pg_tablespace")
                .lines()
                .toList();
        for (JsonView used :
                definition.optional("tablespaces").map(JsonView::list).orElse(List.of())) {
            if (!existing.contains(used.string())) {
                monitor.warn(missingTablespaceWarning(used.string()));
            }
        }
        String replaced = postgres.sql(
                monitor,
                "SELECT spcname FROM pg_tablespace t, pg_database WHERE t.oid = dattablespace AND datname = "
                        + PgClientRunner.textExpression(target));
        // Naming the default tablespace requires a privilege that few users have.
        return get("tablespace")
                .filter(existing::contains)
                .or(() -> replaced.lines().findFirst())
                .filter(name -> !name.equals("pg_default"));
    }

    static String missingTablespaceWarning(String name) {
        return "Tablespace "
                + name
                + " is not on this server, so its data goes into another one. To keep it apart, run CREATE TABLESPACE and restore again";
    }

    /** Gives a loaded database its owner, rights and settings. */
    void apply(PgClientRunner postgres, String database, boolean skipFailed) throws IOException {
        try {
            postgres.runCollectingErrors(
                            stored.monitor(),
                            stored.open(SCRIPT_FILE),
                            "db=" + database,
                            "ON_ERROR_STOP=" + !skipFailed)
                    .forEach(why -> stored.monitor().warn("A privilege or setting is not restored: " + why));
        } catch (JobFailed e) {
            throw skipFailed
                    ? e
                    : PgDumpArchive.objectFailure(
                            "A privilege or setting of the database", String.valueOf(e.getMessage()));
        }
    }
}
