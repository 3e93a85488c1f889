package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A user's permissions: roles, each global or scoped to the clients of one domain or group. As text:
 * {@code viewer,restore-operator:group=web,backup-operator:domain=North Africa}. In a name, a comma is written {@code %2C} and a
 * percent sign {@code %25}.
 *
 * @param roles sorted, each once; at most {@value #MOST_ROLES}
 */
public record Rights(List<Held> roles) {
    /** They have to fit into a certificate, as has their text. */
    public static final int MOST_ROLES = 16;

    private static final int MOST_BYTES = 600;
    private static final String NO_ROLE = "none";

    /** Everything: what an operator's certificate means that names no rights. */
    public static final Rights ADMINISTRATOR = of(Role.ADMINISTRATOR);

    /** Nothing at all. */
    public static final Rights NONE = new Rights(List.of());

    /** A user's role. Each but a data owner may {@link Permission#VIEW}. */
    public enum Role {
        /** Looks, and changes nothing. */
        VIEWER,
        /** Gets files back. */
        RESTORE_OPERATOR,
        /** Sees to it that everything is backed up. */
        BACKUP_OPERATOR,
        /** Takes over, restores, and finds the way home. */
        DR_OPERATOR,
        /** Watches the others, and can stop them; reads no file. */
        SECURITY_OFFICER,
        /** May do everything. */
        ADMINISTRATOR,
        /** Uses the portal. The cluster state says for which clients, so this role has no scope, and no other beside it. */
        DATA_OWNER;

        /** What it allows where it has no scope. */
        public Set<Permission> permissions() {
            return switch (this) {
                case VIEWER -> EnumSet.of(Permission.VIEW);
                case RESTORE_OPERATOR -> EnumSet.of(Permission.VIEW, Permission.RESTORE);
                case BACKUP_OPERATOR ->
                        EnumSet.of(
                                Permission.VIEW,
                                Permission.BACK_UP,
                                Permission.CLIENTS,
                                Permission.PLAN,
                                Permission.MAINTAIN);
                case DR_OPERATOR ->
                        EnumSet.of(
                                Permission.VIEW,
                                Permission.RESTORE,
                                Permission.BACK_UP,
                                Permission.MOVE,
                                Permission.MAINTAIN);
                case SECURITY_OFFICER ->
                        EnumSet.of(
                                Permission.VIEW,
                                Permission.HOLD,
                                Permission.AUDIT,
                                Permission.REVOKE,
                                Permission.APPROVE);
                case ADMINISTRATOR -> EnumSet.allOf(Permission.class);
                case DATA_OWNER -> EnumSet.of(Permission.OWN);
            };
        }

        /** As it is typed: {@code dr-operator}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** As it appears in a sentence: {@code DR operator}. */
        public String title() {
            return word().replace("dr-", "DR-").replace('-', ' ');
        }

        /** Reads {@link #word()}. */
        public static Role ofWord(String word) {
            List<String> words = Arrays.stream(values()).map(Role::word).toList();
            if (!words.contains(word)) {
                throw new FormatException("role", word, 0, "one of " + String.join(", ", words));
            }
            return values()[words.indexOf(word)];
        }
    }

    /** Which clients a role is for. */
    public enum Scope {
        /** All, and the cluster itself. */
        EVERYTHING,
        /** Those of one region or department: {@link Resource#domain}. */
        DOMAIN,
        /** Those of one group. */
        GROUP;

        private String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * One role with its scope.
     *
     * @param name of the domain or group; empty for everything
     */
    public record Held(Role role, Scope scope, String name) {
        /** Checks the name. */
        public Held {
            if ((scope == Scope.EVERYTHING) != name.isEmpty()
                    || !name.equals(name.strip())
                    || name.chars().anyMatch(Character::isISOControl)) {
                throw new FormatException("scope", name, 0, "the name of a domain or a group");
            }
        }

        private static Held parse(String text) {
            String[] parts = text.strip().split(":", 2);
            Role role = Role.ofWord(parts[0]);
            if (parts.length == 1) {
                return new Held(role, Scope.EVERYTHING, "");
            }
            for (Scope scope : List.of(Scope.DOMAIN, Scope.GROUP)) {
                if (parts[1].startsWith(scope.word() + "=")) {
                    String name = parts[1].substring(scope.word().length() + 1);
                    return new Held(role, scope, name.replace("%2C", ",").replace("%25", "%"));
                }
            }
            throw new FormatException(
                    "role",
                    text,
                    parts[0].length() + 1,
                    "ROLE, ROLE:domain=NAME or ROLE:group=NAME");
        }

        private boolean gives(Permission permission) {
            return role.permissions().contains(permission)
                    && (scope == Scope.EVERYTHING || permission.isAboutClients());
        }

        private boolean reaches(String domain, String group) {
            return switch (scope) {
                case EVERYTHING -> true;
                case DOMAIN -> name.equals(domain);
                case GROUP -> name.equals(group);
            };
        }

        private boolean reachesAllOf(Held other) {
            return scope == Scope.EVERYTHING || (scope == other.scope && name.equals(other.name));
        }

        /** As it appears in a sentence: {@code restore operator of group web}. */
        public String title() {
            return role.title() + (name.isEmpty() ? "" : " of " + scope.word() + " " + name);
        }

        @Override
        public String toString() {
            return name.isEmpty()
                    ? role.word()
                    : role.word()
                            + ":"
                            + scope.word()
                            + "="
                            + name.replace("%", "%25").replace(",", "%2C");
        }
    }

    /** Sorts the roles, and checks how many they are. */
    public Rights {
        roles =
                roles.stream()
                        .distinct()
                        .sorted(
                                Comparator.comparing(Held::role)
                                        .thenComparing(Held::scope)
                                        .thenComparing(Held::name))
                        .toList();
        if (roles.size() > MOST_ROLES
                || print(roles).getBytes(StandardCharsets.UTF_8).length > MOST_BYTES) {
            throw tooMany(print(roles));
        }
        if (roles.stream().anyMatch(h -> h.role() == Role.DATA_OWNER)
                && (roles.size() > 1 || roles.getFirst().scope() != Scope.EVERYTHING)) {
            throw new FormatException(
                    "list of roles", print(roles), 0, "data-owner alone, and without a scope");
        }
    }

    private static FormatException tooMany(String text) {
        return new FormatException(
                "list of roles",
                text,
                0,
                "at most " + MOST_ROLES + " roles, of " + MOST_BYTES + " bytes together");
    }

    /** One role, for everything. */
    public static Rights of(Role role) {
        return new Rights(List.of(new Held(role, Scope.EVERYTHING, "")));
    }

    /** Reads {@link #toString}. @throws FormatException also for an empty text */
    public static Rights parse(String text) {
        if (text.length() > MOST_BYTES) {
            throw tooMany(text);
        }
        return text.equals(NO_ROLE)
                ? NONE
                : new Rights(Arrays.stream(text.split(",", -1)).map(Held::parse).toList());
    }

    /** Whether this is allowed for everything. */
    public boolean may(Permission permission) {
        return roles.stream().anyMatch(h -> h.scope() == Scope.EVERYTHING && h.gives(permission));
    }

    /** Whether this is allowed for a client of that domain and group. */
    public boolean may(Permission permission, String domain, String group) {
        return roles.stream().anyMatch(h -> h.reaches(domain, group) && h.gives(permission));
    }

    /** Whether this is allowed for the client of that resource. */
    public boolean may(Permission permission, Resource client) {
        return may(permission, client.domain(), client.info().getOrDefault("group", ""));
    }

    /** Whether this is allowed for everything, or for some clients. */
    public boolean maySomewhere(Permission permission) {
        return roles.stream().anyMatch(h -> h.gives(permission));
    }

    /** Whether more than viewing and restoring is allowed. Only then does two-person approval apply. */
    public boolean mayChange() {
        return !of(Role.RESTORE_OPERATOR).covers(this);
    }

    /** Whether everything is allowed. */
    public boolean isAdministrator() {
        return may(Permission.ADMINISTER);
    }

    /** Whether these are a data owner's. */
    public boolean isOwner() {
        return roles.size() == 1 && roles.getFirst().role() == Role.DATA_OWNER;
    }

    /** Whether these allow all that the others do, whichever clients there are. */
    public boolean covers(Rights other) {
        return other.roles.stream().allMatch(this::covers);
    }

    private boolean covers(Held wanted) {
        return Arrays.stream(Permission.values())
                .filter(wanted::gives)
                .allMatch(p -> roles.stream().anyMatch(h -> h.gives(p) && h.reachesAllOf(wanted)));
    }

    /** As they stand in a sentence: {@code viewer, restore operator of group web}. */
    public String title() {
        return roles.isEmpty()
                ? "without a role"
                : roles.stream().map(Held::title).collect(Collectors.joining(", "));
    }

    private static String print(List<Held> roles) {
        return roles.isEmpty()
                ? NO_ROLE
                : roles.stream().map(Held::toString).collect(Collectors.joining(","));
    }

    @Override
    public String toString() {
        return print(roles);
    }
}
