package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;

import io.holdfast.agent.database.MariaDbAccount.Right;
import io.holdfast.standard.Letters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a restore does to a server's accounts. It drops and revokes nothing, grants only on its own database, and leaves the login of
 * an account alone that also serves anything else. Pure.
 *
 * @param created the accounts that the server lacks
 * @param altered the accounts that get the backup's login
 * @param administrators those that are meant to differ from server to server, and do
 * @param rights what each account of the backup is to have afterwards
 * @param withheld what a stronger {@link Mode} would do, for display
 * @param conflicts what no mode does, for display
 */
record MariaDbAccountPlan(
        List<MariaDbAccount> created,
        List<MariaDbAccount> altered,
        List<MariaDbAccount> administrators,
        Map<MariaDbAccount, List<Right>> rights,
        List<String> withheld,
        List<String> conflicts) {

    enum Mode {
        /** The database is in use here, so what has changed since the backup was meant. Only grants that go with a dropped routine come back. */
        KEEP,
        /** The database is new here: missing accounts and grants are added. */
        ADD,
        /** The server takes the original's place: passwords are set too. */
        TAKE_OVER
    }

    /**
     * @param present the server's accounts of the same user names, and their roles
     * @param routines the {@link #routineKey} of each that the target has now
     * @param isOwnDatabase accepts the restored database, and others of the same client
     */
    static MariaDbAccountPlan of(
            String database,
            List<MariaDbAccount> stored,
            List<MariaDbAccount> present,
            Mode mode,
            Set<String> routines,
            Predicate<String> isOwnDatabase) {
        Map<String, MariaDbAccount> byName = new HashMap<>();
        present.forEach(account -> byName.put(account.name(), account));
        Set<String> foreign = foreignAccounts(present, isOwnDatabase);
        Set<String> storedNames = new HashSet<>();
        stored.forEach(account -> storedNames.add(account.name()));
        MariaDbAccountPlan plan = new MariaDbAccountPlan(
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>(),
                new LinkedHashMap<>(),
                new ArrayList<>(),
                new ArrayList<>());
        Set<String> available = new HashSet<>(storedNames);
        for (MariaDbAccount account : stored) {
            MariaDbAccount here = byName.get(account.name());
            if (here != null) {
                plan.compareLogin(account, here, mode, foreign.contains(here.name()));
            } else if (mode == Mode.KEEP) {
                plan.withheld.add(account + " is missing");
                available.remove(account.name());
            } else if (present.stream()
                    .anyMatch(other -> other.user().equals(account.user())
                            && other.host().isEmpty() == account.host().isEmpty()
                            && foreign.contains(other.name())
                            && !storedNames.contains(other.name()))) {
                // The server picks an account by the host, so the new one could take the other's logins.
                plan.conflicts.add(account + " is not created, because that user name serves something else here");
                available.remove(account.name());
            } else {
                plan.created.add(account);
            }
        }
        for (MariaDbAccount account : stored) {
            if (available.contains(account.name())) {
                MariaDbAccount here = byName.getOrDefault(
                        account.name(), new MariaDbAccount(account.user(), account.host(), List.of(), List.of()));
                Set<String> barred = new HashSet<>(foreign);
                here.roles().forEach(barred::remove);
                account.roles().stream()
                        .filter(role -> mode != Mode.KEEP && available.contains(role) && barred.contains(role))
                        .forEach(role -> plan.conflicts.add(
                                "%s does not get the role %s, which has other rights here".formatted(account, role)));
                List<Right> rights = new ArrayList<>(account.rights(
                        database, role -> available.contains(role) && (mode == Mode.KEEP || !barred.contains(role))));
                if (mode == Mode.KEEP
                        && rights.removeIf(
                                right -> !here.has(right, database) && !isOnDroppedRoutine(right, routines))) {
                    plan.withheld.add(account + " has fewer grants");
                }
                plan.rights.put(account, rights);
            }
        }
        return plan;
    }

    static String routineKey(String database, MariaDbObject routine) {
        return Letters.lower("%s %s.%s"
                .formatted(
                        routine.kind().name().replace('_', ' '),
                        quoteIdentifier(database),
                        quoteIdentifier(routine.name())));
    }

    /** The server revokes the grants on a routine when that is dropped. */
    private static boolean isOnDroppedRoutine(Right right, Set<String> routines) {
        return right instanceof Right.OnObject(var _, String object)
                && !object.startsWith("`")
                && !routines.contains(Letters.lower(object));
    }

    private void compareLogin(MariaDbAccount stored, MariaDbAccount here, Mode mode, boolean isForeign) {
        if (stored.login().equals(here.login())) {
            return;
        }
        String differs = stored + " may have another password";
        if (isForeign && stored.reachesBeyond(_ -> true)) {
            administrators.add(stored);
        } else if (mode != Mode.TAKE_OVER) {
            withheld.add(differs);
        } else if (isForeign) {
            conflicts.add(differs + ", which stays because it administers this server or serves another database");
        } else if (!stored.isIdentified()) {
            conflicts.add(differs + ", which stays because the backup's has none");
        } else {
            altered.add(stored);
        }
    }

    /** The names of those with rights beyond the own databases, also by a role. */
    private static Set<String> foreignAccounts(List<MariaDbAccount> present, Predicate<String> isOwnDatabase) {
        Set<String> foreign = new HashSet<>();
        for (int known = -1; known < foreign.size(); ) {
            known = foreign.size();
            for (MariaDbAccount account : present) {
                if (account.reachesBeyond(isOwnDatabase)
                        || account.roles().stream().anyMatch(foreign::contains)) {
                    foreign.add(account.name());
                }
            }
        }
        return foreign;
    }
}
