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
    /** The maximum number of roles, limited so that they fit into a certificate. */
    public static final int MOST_ROLES = 16;

    private static final int MAX_TEXT_BYTES = 600;
    private static final String NO_ROLE = "none";

    /** All permissions. Also applies to an operator certificate that lists no rights. */
    public static final Rights ADMINISTRATOR = of(Role.ADMINISTRATOR);

    public static final Rights NONE = new Rights(List.of());

    /** A user's role. Each but a data owner may {@link Permission#VIEW}. */
    public enum Role {
        /** Has read-only access. */
        VIEWER,
        /** Browses and restores files. */
        RESTORE_OPERATOR,
        /** Runs backups and maintenance, and manages clients, policies and schedules. */
        BACKUP_OPERATOR,
        /** Runs failovers and failbacks, as well as backups, restores and maintenance. */
        DR_OPERATOR,
        /** Audits, approves, revokes access and places holds, but cannot read files. */
        SECURITY_OFFICER,
        /** May do everything. */
        ADMINISTRATOR,
        /** Uses the portal, for the clients assigned in the cluster state. Cannot be scoped or combined with other roles. */
        DATA_OWNER;

        /** Returns the permissions that the role grants when it is unscoped. */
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
                            Permission.VIEW, Permission.HOLD, Permission.AUDIT, Permission.REVOKE, Permission.APPROVE);
                case ADMINISTRATOR -> EnumSet.allOf(Permission.class);
                case DATA_OWNER -> EnumSet.of(Permission.OWN);
            };
        }

        /** Returns the name used in commands, such as {@code dr-operator}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns the display name, such as {@code DR operator}. */
        public String title() {
            return word().replace("dr-", "DR-").replace('-', ' ');
        }

        public static Role ofWord(String word) {
            List<String> words = Arrays.stream(values()).map(Role::word).toList();
            if (!words.contains(word)) {
                throw new FormatException("role", word, "one of " + String.join(", ", words));
            }
            return values()[words.indexOf(word)];
        }
    }

    /** Which clients a role is for. */
    public enum Scope {
        /** All clients, and the cluster itself. */
        EVERYTHING,
        /** The clients of one region or department: {@link Resource#domain}. */
        DOMAIN,
        /** The clients of one group. */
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
        public Held {
            if ((scope == Scope.EVERYTHING) != name.isEmpty()
                    || !name.equals(name.strip())
                    || name.chars().anyMatch(Character::isISOControl)) {
                throw new FormatException("scope", name, "the name of a domain or a group");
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
            throw new FormatException("role", text, parts[0].length() + 1, "ROLE, ROLE:domain=NAME or ROLE:group=NAME");
        }

        private boolean grants(Permission permission) {
            return role.permissions().contains(permission)
                    && (scope == Scope.EVERYTHING || permission.isAboutClients());
        }

        private boolean appliesTo(String domain, String group) {
            return switch (scope) {
                case EVERYTHING -> true;
                case DOMAIN -> name.equals(domain);
                case GROUP -> name.equals(group);
            };
        }

        private boolean includesScopeOf(Held other) {
            return scope == Scope.EVERYTHING || (scope == other.scope && name.equals(other.name));
        }

        /** Returns the display name, such as {@code restore operator of group web}. */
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

    public Rights {
        roles = roles.stream()
                .distinct()
                .sorted(Comparator.comparing(Held::role)
                        .thenComparing(Held::scope)
                        .thenComparing(Held::name))
                .toList();
        if (roles.size() > MOST_ROLES || print(roles).getBytes(StandardCharsets.UTF_8).length > MAX_TEXT_BYTES) {
            throw tooManyRoles(print(roles));
        }
        if (roles.stream().anyMatch(h -> h.role() == Role.DATA_OWNER)
                && (roles.size() > 1 || roles.getFirst().scope() != Scope.EVERYTHING)) {
            throw new FormatException("list of roles", print(roles), "data-owner alone, and without a scope");
        }
    }

    private static FormatException tooManyRoles(String text) {
        return new FormatException(
                "list of roles", text, "at most " + MOST_ROLES + " roles, of " + MAX_TEXT_BYTES + " bytes together");
    }

    /** Returns rights that consist of one unscoped role. */
    public static Rights of(Role role) {
        return new Rights(List.of(new Held(role, Scope.EVERYTHING, "")));
    }

    /** Reads {@link #toString}. @throws FormatException also for an empty text */
    public static Rights parse(String text) {
        if (text.length() > MAX_TEXT_BYTES) {
            throw tooManyRoles(text);
        }
        return text.equals(NO_ROLE)
                ? NONE
                : new Rights(Arrays.stream(text.split(",", -1)).map(Held::parse).toList());
    }

    /** Whether the permission is granted cluster-wide. */
    public boolean may(Permission permission) {
        return roles.stream().anyMatch(h -> h.scope() == Scope.EVERYTHING && h.grants(permission));
    }

    /** Whether the permission is granted for clients of this domain and group. */
    public boolean may(Permission permission, String domain, String group) {
        return roles.stream().anyMatch(h -> h.appliesTo(domain, group) && h.grants(permission));
    }

    public boolean may(Permission permission, Resource client) {
        return may(permission, client.domain(), client.info().getOrDefault("group", ""));
    }

    /** Whether the permission is granted in any scope. */
    public boolean maySomewhere(Permission permission) {
        return roles.stream().anyMatch(h -> h.grants(permission));
    }

    /** Whether more than viewing and restoring is allowed. Only then does two-person approval apply. */
    public boolean mayChange() {
        return !of(Role.RESTORE_OPERATOR).covers(this);
    }

    public boolean isAdministrator() {
        return may(Permission.ADMINISTER);
    }

    /** Whether the only role is {@link Role#DATA_OWNER}. */
    public boolean isOwner() {
        return roles.size() == 1 && roles.getFirst().role() == Role.DATA_OWNER;
    }

    /** Whether these rights include all of {@code other}, regardless of which clients exist. */
    public boolean covers(Rights other) {
        return other.roles.stream().allMatch(this::covers);
    }

    private boolean covers(Held wanted) {
        return Arrays.stream(Permission.values())
                .filter(wanted::grants)
                .allMatch(p -> roles.stream().anyMatch(h -> h.grants(p) && h.includesScopeOf(wanted)));
    }

    /** Returns the roles for display, such as {@code viewer, restore operator of group web}. */
    public String title() {
        return roles.isEmpty()
                ? "without a role"
                : roles.stream().map(Held::title).collect(Collectors.joining(", "));
    }

    private static String print(List<Held> roles) {
        return roles.isEmpty() ? NO_ROLE : roles.stream().map(Held::toString).collect(Collectors.joining(","));
    }

    @Override
    public String toString() {
        return print(roles);
    }
}
