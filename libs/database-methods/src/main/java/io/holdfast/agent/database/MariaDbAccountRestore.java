package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.database.MariaDbAccount.Right;
import io.holdfast.agent.database.MariaDbAccountPlan.Mode;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Carries out a {@link MariaDbAccountPlan}. New accounts come before the load, which needs them as definers, and go if it fails.
 * Existing ones change only after the database has.
 */
final class MariaDbAccountRestore {
    /** The target flag for {@link Mode#TAKE_OVER}, which a plan implies, and so does the undo of a restore that has set a password. */
    static final String TAKE_OVER_FLAG = "accounts";

    /** The target flag that leaves all accounts alone. */
    static final String SKIP_FLAG = "no-accounts";

    private static final String FORMER_LOGINS_FILE = "former-logins.sql";

    /** The server keeps a grant on a table or column that is dropped, but accepts no new one. */
    private static final List<Integer> NO_SUCH_OBJECT_ERRORS = List.of(1054, 1146, 1305);

    private static final String SKIP_ADVICE =
            "or restore without accounts: add '%s' to the target".formatted(SKIP_FLAG);

    private final MariaDbClientRunner server;
    private final MariaDbVisibilityCheck session;
    private final StoredDump dump;
    private final UndoFolder undoFolder;
    private final String database;
    private final List<MariaDbAccount> present;
    private final MariaDbAccountPlan plan;
    private final Mode mode;

    private MariaDbAccountRestore(
            MariaDbClientRunner server,
            MariaDbVisibilityCheck session,
            StoredDump dump,
            Path home,
            List<MariaDbAccount> stored,
            Mode mode)
            throws IOException {
        this.server = server;
        this.session = session;
        this.dump = dump;
        this.undoFolder = UndoFolder.of(home, dump.job());
        this.database = session.database();
        this.mode = mode;
        this.present = catalog(dump.monitor()).namesakesOf(stored);
        Set<String> routines = mode != Mode.KEEP
                ? Set.of()
                : new MariaDbStoredCodeDao(server, database, dump.monitor())
                        .list().stream()
                                .map(object -> MariaDbAccountPlan.routineKey(database, object))
                                .collect(Collectors.toSet());
        this.plan = MariaDbAccountPlan.of(
                database, stored, present, mode, routines, name -> name.equals(database) || dump.isOwnSource(name));
    }

    /**
     * Plans, and refuses what the server would. Changes nothing.
     *
     * @param dump trusted, and of a database with the target's name
     * @param isInUse whether the target has tables
     * @return empty if no account is to be restored
     */
    static Optional<MariaDbAccountRestore> plan(
            MariaDbClientRunner server,
            MariaDbVisibilityCheck session,
            Identifier output,
            StoredDump dump,
            Path home,
            boolean isInUse)
            throws IOException {
        if (output.has(SKIP_FLAG)) {
            return Optional.empty();
        }
        Optional<UndoFolder> undone = dump.undoneRestore(home);
        boolean takesOver = output.has(TAKE_OVER_FLAG)
                || dump.isByPlan()
                || undone.filter(folder -> Files.exists(folder.path().resolve(FORMER_LOGINS_FILE)))
                        .isPresent();
        Mode mode = takesOver ? Mode.TAKE_OVER : isInUse ? Mode.KEEP : Mode.ADD;
        Optional<List<MariaDbAccount>> stored = MariaDbAccountCatalog.storedIn(dump);
        if (stored.isEmpty()) {
            // On its own server, the database finds its accounts as it has left them.
            boolean isMissed = output.has(TAKE_OVER_FLAG)
                    || mode != Mode.KEEP && dump.hasForeignOrigin() && MariaDbAccountCatalog.wereUnreadable(dump);
            report(
                    dump.monitor(),
                    isMissed,
                    "This backup has no accounts, so the application can log in only if this server has them. A backup has them if its user has SELECT on mysql.*");
            return Optional.empty();
        }
        if (stored.get().isEmpty()) {
            return Optional.empty();
        }
        if (!MariaDbAccountCatalog.isReadable(session)) {
            if (mode != Mode.KEEP) {
                throw lackingPrivileges(session);
            }
            dump.monitor()
                    .say("accounts", "are not compared with the backup's: " + session.account() + " may not read them");
            return Optional.empty();
        }
        MariaDbAccountRestore restore = new MariaDbAccountRestore(server, session, dump, home, stored.get(), mode);
        restore.check();
        return Optional.of(restore);
    }

    private static void report(JobMonitor monitor, boolean isWarning, String message) {
        if (isWarning) {
            monitor.warn(message);
        } else {
            monitor.say("accounts", message);
        }
    }

    private static JobFailed lackingPrivileges(MariaDbVisibilityCheck session) {
        return JobFailed.refusal(
                "Nothing was restored: %1$s may not restore the database's accounts. Run: GRANT ALL ON *.* TO %1$s WITH GRANT OPTION; %2$s"
                        .formatted(session.account(), SKIP_ADVICE));
    }

    private MariaDbAccountCatalog catalog(JobMonitor monitor) {
        return new MariaDbAccountCatalog(server, session.onMariaDb(), monitor);
    }

    private void check() throws IOException {
        List<MariaDbAccount> logins = new ArrayList<>(plan.created());
        logins.addAll(plan.altered());
        if ((!logins.isEmpty()
                        || !grantStatements(present, _ -> true, _ -> true).isEmpty())
                && !session.grants().managesAccounts(database)) {
            throw lackingPrivileges(session);
        }
        List<String> plugins = logins.isEmpty()
                ? List.of()
                : server.queryNames(
                        dump.monitor(),
                        "",
                        "SELECT HEX(LOWER(plugin_name)) FROM information_schema.plugins WHERE plugin_status = 'ACTIVE'");
        for (MariaDbAccount account : logins) {
            for (String plugin : account.plugins()) {
                if (!plugins.contains(Letters.lower(plugin))) {
                    throw JobFailed.refusal(
                            "Nothing was restored: the account %s logs in with the plugin %s, which this server lacks. Install it, %s"
                                    .formatted(account, plugin, SKIP_ADVICE));
                }
            }
        }
        plan.conflicts().forEach(conflict -> dump.monitor().warn("The account " + conflict));
        if (mode == Mode.ADD) {
            NameListFormat.warn(
                    dump.monitor(),
                    "The account %s. To set the backup's, add '" + TAKE_OVER_FLAG + "' to the target",
                    plan.withheld());
        }
    }

    /** Returns a suffix for the outcome message. */
    String summary() {
        String verb = dump.dryRun() ? "would be" : "are";
        return sentence("These accounts " + verb + " created: %s", plan.created())
                + sentence(
                        "Privileges on all databases, or on a pattern, " + verb + " limited to this database for: %s",
                        plan.created().stream()
                                .filter(MariaDbAccount::hasWideGrants)
                                .toList())
                + sentence("These " + verb + " given the backup's password: %s", plan.altered())
                + sentence("These administrators keep this server's password: %s", plan.administrators())
                + sentence(
                        "Its accounts stay as they are, although %s; '" + TAKE_OVER_FLAG
                                + "' in the target restores them",
                        mode == Mode.KEEP ? plan.withheld() : List.of());
    }

    private static String sentence(String format, List<?> items) {
        return items.isEmpty()
                ? ""
                : ". "
                        + format.formatted(NameListFormat.abbreviate(
                                items.stream().map(Object::toString).toList()));
    }

    /** Creates the missing accounts, with the rights that need no table. */
    void create(RestoreUndoLog undoLog) throws IOException {
        JobMonitor uncancellable = undoLog.uncancellableMonitor();
        for (MariaDbAccount account : plan.created()) {
            List<String> statements = account.createStatements();
            try {
                run(uncancellable, statements.subList(0, 1));
                undoLog.onFailure("Account " + account, _ -> run(uncancellable, List.of(account.dropStatement())));
                run(uncancellable, statements.subList(1, statements.size()));
            } catch (JobFailed e) {
                throw new JobFailed("Nothing was restored: the account %s cannot be created. Create it yourself, %s. %s"
                        .formatted(account, SKIP_ADVICE, e.getMessage()));
            }
        }
        run(uncancellable, grantStatements(present, plan.created()::contains, Right.OnDatabase.class::isInstance));
    }

    private void run(JobMonitor monitor, List<String> statements) throws IOException {
        if (!statements.isEmpty()) {
            server.sql(monitor, "SET sql_mode = '';\n" + String.join(";\n", statements));
        }
    }

    /** Sets passwords and grants the rest. A failure is a warning, because the database is already replaced. */
    void finish(JobMonitor uncancellable) {
        try {
            List<String> statements = new ArrayList<>();
            if (!plan.altered().isEmpty()) {
                keepFormerLogins();
                plan.altered().forEach(account -> statements.addAll(account.alterStatements()));
            }
            statements.addAll(grantStatements(
                    catalog(uncancellable).namesakesOf(List.copyOf(plan.rights().keySet())), _ -> true, _ -> true));
            new MariaDbScriptRunner(server, database, uncancellable)
                    .runEach(statements, statement -> "SET sql_mode = ''; " + LineFilterStream.toRaw(statement) + ";")
                    .failures()
                    .forEach((statement, failure) -> report(
                            dump.monitor(),
                            !NO_SUCH_OBJECT_ERRORS.contains(failure.code()),
                            "%s has failed with %s"
                                    .formatted(statement.replaceFirst("(?s) IDENTIFIED .*", ""), failure)));
        } catch (IOException e) {
            dump.monitor()
                    .warn(
                            "The database is restored, but not all of its accounts. Restore it again with '%s' in the target. %s"
                                    .formatted(TAKE_OVER_FLAG, e.getMessage()));
        }
    }

    /** An undo copy has an account only if that had rights in the replaced database. */
    private void keepFormerLogins() throws IOException {
        List<String> names = plan.altered().stream().map(MariaDbAccount::name).toList();
        Path file = undoFolder.file(FORMER_LOGINS_FILE);
        DurableFile.write(
                file,
                present.stream()
                        .filter(account -> names.contains(account.name()))
                        .flatMap(account -> account.alterStatements().stream())
                        .collect(Collectors.joining(";\n", "", ";\n"))
                        .getBytes(UTF_8));
        dump.monitor().say("accounts", "the statements that set the former passwords are kept for a week in " + file);
    }

    /** What gives the chosen accounts the chosen rights, as far as they lack them. A default role comes after all memberships. */
    private List<String> grantStatements(
            List<MariaDbAccount> now, Predicate<MariaDbAccount> accounts, Predicate<Right> chosen) {
        Map<String, MariaDbAccount> byName =
                now.stream().collect(Collectors.toMap(MariaDbAccount::name, account -> account, (first, _) -> first));
        List<String> statements = new ArrayList<>();
        plan.rights().forEach((account, rights) -> {
            Optional<MariaDbAccount> here = Optional.ofNullable(byName.get(account.name()));
            // A second spelling of the database's name would hide the grants of the first.
            String pattern = here.flatMap(one -> one.privileges().spellingOf(database))
                    .or(() -> account.privileges().spellingOf(database))
                    .orElse(MariaDbClientRunner.grantPattern(database).replace("%", "\\%"));
            rights.stream()
                    .filter(right -> accounts.test(account) && chosen.test(right))
                    .filter(right ->
                            here.filter(one -> one.has(right, database)).isEmpty())
                    .forEach(right -> statements.add(statement(right, account.name(), pattern)));
        });
        statements.sort(Comparator.comparing(statement -> statement.startsWith("SET ")));
        return statements;
    }

    private String statement(Right right, String account, String pattern) {
        return switch (right) {
            case Right.OnDatabase(String privilege) -> "GRANT %s ON %s.* TO %s".formatted(privilege, pattern, account);
            case Right.OnObject(String privilege, String object) ->
                "GRANT %s ON %s TO %s".formatted(privilege, object, account);
            case Right.Member(String role, boolean isAdmin) ->
                "GRANT %s TO %s%s".formatted(role, account, isAdmin ? " WITH ADMIN OPTION" : "");
            case Right.DefaultRoles(List<String> roles) ->
                "SET DEFAULT ROLE %s %s %s"
                        .formatted(String.join(", ", roles), session.onMariaDb() ? "FOR" : "TO", account);
        };
    }
}
