package io.holdfast.node.console.actions;

import io.holdfast.standard.Rights.Role;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The form field for a user's roles: a checkbox for each, and a text input for scoped roles. Pure. */
public record RolesField(List<String> roles) {
    /** Parses a field's value, or the submitted values of its checkboxes and text input. */
    public static RolesField of(List<String> values) {
        return new RolesField(values.stream()
                .flatMap(value -> Stream.of(value.split("[,\\r\\n]")))
                .map(String::strip)
                .filter(one -> !one.isEmpty())
                .toList());
    }

    /** Returns the roles comma-separated, as a command takes them. */
    String toArgument() {
        return String.join(",", roles);
    }

    public boolean isChecked(Role role) {
        return roles.contains(role.word());
    }

    /** Returns the scoped roles, which have no checkbox, comma-separated. */
    public String scopedRoles() {
        return roles.stream()
                .filter(one ->
                        Stream.of(Role.values()).noneMatch(role -> role.word().equals(one)))
                .collect(Collectors.joining(","));
    }

    public static String label(Role role) {
        return Character.toUpperCase(role.title().charAt(0)) + role.title().substring(1);
    }

    public static String description(Role role) {
        return switch (role) {
            case VIEWER -> "Read-only access.";
            case RESTORE_OPERATOR -> "Finds and restores files.";
            case BACKUP_OPERATOR -> "Starts backups; manages clients, schedules and policies.";
            case DR_OPERATOR -> "Runs failovers, restores and failbacks.";
            case SECURITY_OFFICER -> "Reads the audit log, approves and revokes; reads no file.";
            case ADMINISTRATOR -> "May do everything.";
            case DATA_OWNER -> "Uses the portal, and not this console. Cannot be combined with other roles.";
        };
    }
}
