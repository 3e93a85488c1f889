package io.holdfast.node.console;

import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import java.util.ArrayList;
import java.util.List;

/** The pages of the console, as its menu lists them. */
public final class ConsoleMenu {
    /**
     * A menu entry.
     *
     * @param heading the title of the menu section that begins with this entry; otherwise empty
     */
    public record Item(String heading, String path, String icon, String name) {
        /** Whether a path is this page's, or below it. */
        public boolean matchesPath(String other) {
            return other.equals(path) || other.startsWith(path + "/");
        }
    }

    public static final List<Item> ITEMS = List.of(
            new Item("", "/", "overview", "Overview"),
            new Item("", "/jobs", "jobs", "Jobs"),
            new Item("", "/clients", "client", "Clients"),
            new Item("", "/report", "file", "Report"),
            new Item("Recover", "/restore", "restore", "Restore"),
            new Item("", "/dr", "dr", "Disaster recovery"),
            new Item("", "/plans", "play", "Recovery plans"),
            new Item("Set up", "/start", "plus", "First steps"),
            new Item("", "/policies", "policy", "Policies"),
            new Item("", "/replication", "replication", "Replication table"),
            new Item("", "/access", "user", "Access"),
            new Item("", "/approvals", "check", "Approvals"),
            new Item("", "/keys", "seal", "Keys"),
            new Item("", "/settings", "gear", "Settings"),
            new Item("Inspect", "/storage", "chart", "Storage"),
            new Item("", "/catalogs", "folder", "Catalogs"),
            new Item("", "/cluster", "group", "Cluster"),
            new Item("", "/alerts", "mail", "Alerts"),
            new Item("", "/audit", "clock", "Audit log"),
            new Item("", "/do", "play", "All commands"));

    private ConsoleMenu() {}

    /** Returns the entries of the pages that these rights allow. A section's heading moves to its first such entry. */
    public static List<Item> itemsFor(Rights rights) {
        List<Item> items = new ArrayList<>();
        String heading = "";
        for (Item item : ITEMS) {
            heading = item.heading().isEmpty() ? heading : item.heading();
            if (mayOpen(rights, item.path())) {
                items.add(new Item(heading, item.path(), item.icon(), item.name()));
                heading = "";
            }
        }
        return items;
    }

    /** Whether a link leads these rights to a page, rather than to a refusal. */
    public static boolean mayOpen(Rights rights, String link) {
        String path = link.replaceFirst("[?#].*", "");
        if (path.startsWith("/do/")) {
            return CommandFormSpec.find(path.substring("/do/".length()).replace('/', ' '))
                    .filter(command -> command.isAvailableTo(rights))
                    .isPresent();
        }
        return switch (path) {
            case "/audit", "/access" -> rights.may(Permission.AUDIT);
            case "/start", "/replication", "/storage", "/catalogs", "/keys" -> rights.may(Permission.VIEW);
            case "/restore" -> rights.maySomewhere(Permission.RESTORE);
            case "/alerts/channel" -> rights.may(Permission.ADMINISTER);
            default -> true;
        };
    }
}
