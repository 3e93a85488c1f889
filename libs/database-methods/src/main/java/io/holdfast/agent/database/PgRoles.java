package io.holdfast.agent.database;

import static io.holdfast.agent.database.PgClientRunner.quoteIdentifier;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The roles that a database needs: those that it mentions, their members, and the groups of both. They belong to the server, so
 * {@code pg_dump} has none. A restore creates the missing ones, without passwords, and alters none that exists.
 */
final class PgRoles {
    /** Backups of release 0.2 have only this file, with the roles' names. */
    private static final String NAMES_FILE = "roles.json";

    private static final String DETAILS_FILE = "role-details.json";

    /**
     * The server records no dependency on its first user, whose oid is 10. Each attribute has a statement of its own, since an
     * administrator may be allowed to set only some.
     */
    private static final String ROLES_QUERY = """
            WITH RECURSIVE users(oid) AS (
              SELECT r.oid FROM pg_roles r, pg_database d
              WHERE datname = $name AND (r.oid IN (10, datdba) OR rolname IN ('pg_read_all_data', 'pg_write_all_data')
                OR r.oid IN (SELECT setrole FROM pg_db_role_setting WHERE setdatabase = d.oid AND $kept)
                OR r.oid IN (SELECT refobjid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass
                  AND (dbid = d.oid OR classid = 'pg_database'::regclass AND objid = d.oid)))
              UNION SELECT member FROM memberships, users WHERE roleid = users.oid),
            needed(oid) AS (SELECT oid FROM users UNION SELECT roleid FROM memberships, needed WHERE member = needed.oid),
            memberships AS (
              SELECT roleid, member, bool_or(admin_option) AS admin,
                bool_or((j->>'inherit_option')::bool) AS inherit, bool_or((j->>'set_option')::bool) AS may_set
              FROM pg_auth_members m, to_jsonb(m) j GROUP BY 1, 2
              HAVING bool_or((j->>'inherit_option')::bool OR (j->>'set_option')::bool) IS NOT false)
            SELECT json_strip_nulls(json_agg(json_build_object('name', rolname, 'login', rolcanlogin,
              'settingsLeftOut', EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = r.oid AND setdatabase = 0 AND octet_length(setconfig::text) > 65536),
              'statements', ARRAY(SELECT format('ALTER ROLE %I %s', rolname, attribute) FROM unnest(ARRAY[
                    CASE WHEN rolcanlogin THEN 'LOGIN' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
                    CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
                    CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, CASE WHEN rolreplication THEN 'REPLICATION' END,
                    CASE WHEN rolsuper THEN 'SUPERUSER' END, 'CONNECTION LIMIT ' || nullif(rolconnlimit, -1),
                    'VALID UNTIL ' || quote_literal(to_jsonb(rolvaliduntil) #>> '{}')]) attribute WHERE attribute IS NOT NULL
                UNION ALL SELECT format('COMMENT ON ROLE %I IS %L', rolname, c) FROM shobj_description(r.oid, 'pg_authid') c WHERE c IS NOT NULL
                UNION ALL SELECT format('ALTER ROLE %I SET %I TO %s', rolname, name, $value)
                  FROM pg_db_role_setting, unnest(setconfig) setting, split_part(setting, '=', 1) name, substr(setting, length(name) + 2) value
                  WHERE setrole = r.oid AND setdatabase = 0 AND octet_length(setconfig::text) <= 65536),
              'groups', ARRAY(SELECT json_build_object('name', pg_get_userbyid(roleid), 'admin', admin, 'inherit', inherit, 'set', may_set)
                FROM memberships WHERE member = r.oid ORDER BY roleid)) ORDER BY rolname))
            FROM pg_roles r WHERE oid IN (SELECT oid FROM needed) AND (oid >= 16384 OR rolname !~ '^pg_')\
            """;

    private static final String EXISTING_ROLES_QUERY = """
            SELECT json_object_agg(rolname, ARRAY(SELECT pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid)) FROM pg_roles r\
            """;

    private final PgClientRunner postgres;
    private final JobMonitor monitor;
    private final List<String> missingRoles = new ArrayList<>();
    private final List<String> statements = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    /** Compares a backup's roles with the server's. Changes nothing. */
    PgRoles(PgClientRunner postgres, StoredDump stored) throws IOException {
        this.postgres = postgres;
        this.monitor = stored.monitor();
        JsonView existing = postgres.queryJson(monitor, EXISTING_ROLES_QUERY);
        boolean detailed = stored.names().contains(DETAILS_FILE);
        byte[] json = stored.readBytes(detailed ? DETAILS_FILE : NAMES_FILE, Json.MAX_CHARS);
        for (JsonView role : Json.parse(new String(json, UTF_8)).view().list()) {
            if (detailed) {
                planRole(role, existing);
            } else if (!existing.has(role.string())) {
                missingRoles.add(quoteIdentifier(role.string()));
                warnings.add(
                        "Role "
                                + quoteIfNeeded(role.string())
                                + " is created without login, password, memberships and settings: this backup has only its name. Add them with ALTER ROLE and GRANT");
            }
        }
    }

    static void backUp(PgClientRunner postgres, String database, DumpWriter dump) throws IOException {
        JsonView roles = postgres.queryJson(dump.monitor(), PgDatabaseSettings.expandQuery(ROLES_QUERY, database));
        dump.add(DETAILS_FILE, roles.value().print().getBytes(UTF_8));
        NameListFormat.warnMissing(
                dump.monitor(),
                "The server-wide settings of these roles are skipped, as they have more than 64 KiB: %s",
                roles.list().stream()
                        .filter(role -> role.bool("settingsLeftOut"))
                        .map(role -> role.string("name"))
                        .toList());
    }

    private void planRole(JsonView role, JsonView existing) {
        String name = role.string("name");
        if (!existing.has(name)) {
            missingRoles.add(quoteIdentifier(name));
            role.list("statements").forEach(statement -> statements.add(statement.string()));
            String passwordHint =
                    ", but without a password. To set one: ALTER ROLE %s PASSWORD '...'".formatted(quoteIfNeeded(name));
            warnings.add(
                    "Role %s is missing on this server: the restore creates it with its attributes, memberships and settings%s"
                            .formatted(quoteIfNeeded(name), role.bool("login") ? passwordHint : ""));
        }
        for (JsonView membership : role.list("groups")) {
            String group = membership.string("name");
            if (!existing.has(name) || !existing.has(group)) {
                statements.add("GRANT %s TO %s%s"
                        .formatted(quoteIdentifier(group), quoteIdentifier(name), grantOptions(membership)));
            } else if (existing.list(name).stream()
                    .noneMatch(held -> held.string().equals(group))) {
                // It may have been revoked on purpose.
                warnings.add(
                        "Role %1$s was a member of %2$s, and is not on this server. If it should be: GRANT %2$s TO %1$s"
                                .formatted(quoteIfNeeded(name), quoteIfNeeded(group)));
            }
        }
    }

    private String grantOptions(JsonView membership) {
        if (membership.has("inherit") && postgres.version().atLeast(16)) {
            return " WITH ADMIN %s, INHERIT %s, SET %s"
                    .formatted(membership.bool("admin"), membership.bool("inherit"), membership.bool("set"));
        }
        return membership.bool("admin") ? " WITH ADMIN OPTION" : "";
    }

    private static String quoteIfNeeded(String name) {
        return name.matches("[a-z_][a-z0-9_]*") ? name : quoteIdentifier(name);
    }

    boolean hasMissingRoles() {
        return !missingRoles.isEmpty();
    }

    void logWarnings() {
        warnings.forEach(monitor::warn);
    }

    /** Creates the missing roles. They are dropped again unless the restore succeeds. */
    void create(RestoreUndoLog undoLog) throws IOException {
        if (hasMissingRoles()) {
            String all = String.join(", ", missingRoles);
            // Only a superuser, or a member of a role, can make it the owner of an object.
            postgres.sql(
                    undoLog.uncancellableMonitor(),
                    "BEGIN; CREATE ROLE "
                            + String.join("; CREATE ROLE ", missingRoles)
                            + (postgres.isSuperuser(monitor) ? "" : "; GRANT " + all + " TO CURRENT_USER")
                            + "; COMMIT");
            undoLog.onFailure(
                    "Role " + NameListFormat.abbreviate(missingRoles),
                    uncancellable -> postgres.sql(uncancellable, "DROP ROLE " + all));
        }
        if (!statements.isEmpty()) {
            byte[] script = (String.join(";\n", statements) + ";\n").getBytes(UTF_8);
            List<String> errors = postgres.runCollectingErrors(
                    monitor, new ByteArrayInputStream(script), "ON_ERROR_STOP=0", "ECHO=errors");
            if (!errors.isEmpty()) {
                warnings.add(
                        "Some attributes, memberships or settings of roles are not restored. Run these statements as a superuser: "
                                + String.join(" ", errors));
            }
        }
    }
}
