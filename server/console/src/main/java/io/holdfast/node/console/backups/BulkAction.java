package io.holdfast.node.console.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.Permission;
import io.holdfast.web.page.PageFormat;
import java.util.stream.Stream;

/** What the client list can do with several clients at once. */
public enum BulkAction {
    BACK_UP(Permission.BACK_UP, "Back up"),
    MOVE(Permission.CLIENTS, "Move"),
    RETIRE(Permission.CLIENTS, "Retire"),
    RESUME(Permission.CLIENTS, "Resume");

    private final Permission permission;
    private final String verb;

    BulkAction(Permission permission, String verb) {
        this.permission = permission;
        this.verb = verb;
    }

    static BulkAction parse(String name) {
        return Stream.of(values())
                .filter(action -> action.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () -> ApiException.usage("No action is chosen.", "Go back, and press one of the buttons."));
    }

    Permission permission() {
        return permission;
    }

    boolean appliesTo(ResourceView client, String group) {
        boolean isRetired = "true".equals(client.info().get("retired"));
        return switch (this) {
            case BACK_UP, RETIRE -> !isRetired;
            case RESUME -> isRetired;
            case MOVE -> !group.equals(client.info().get("group"));
        };
    }

    /** Describes the clients that the action does not apply to. */
    public String skippedLabel() {
        return switch (this) {
            case BACK_UP, RETIRE -> "retired";
            case RESUME -> "not retired";
            case MOVE -> "in that group";
        };
    }

    /** Returns a title such as {@code Move 12 clients to group sales}. */
    String title(int clients, String group) {
        return verb + " " + PageFormat.count(clients, "client") + (this == MOVE ? " to group " + group : "");
    }
}
