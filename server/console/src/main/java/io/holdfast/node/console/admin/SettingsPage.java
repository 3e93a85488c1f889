package io.holdfast.node.console.admin;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The model of the cluster settings page.
 *
 * @param contacts the emergency contacts
 * @param error why the submitted form was refused
 */
public record SettingsPage(
        boolean twoPersonApproval,
        List<ResourceView> contacts,
        @Nullable ApiException error) {

    /** Returns a sentence that says what happens when a site is lost. */
    public static String title(StatusView status) {
        return title(
                status.replication(),
                status.ackPolicy().equals("protection") && status.ackPolicyBinds(),
                autoFailoverMode(status));
    }

    static String title(String replication, boolean refusesChanges, String autoFailoverMode) {
        return replication.equals("NONE")
                ? "This cluster has one site, so failover is not possible"
                : "Without the other site, "
                        + (refusesChanges ? "changes are refused" : "work continues")
                        + "; a takeover "
                        + switch (autoFailoverMode) {
                            case "off" -> "is manual";
                            case "metadata" -> "is automatic";
                            default -> "is automatic if it loses no backup";
                        };
    }

    /** Returns {@code off}, or the condition that an automatic failover requires. */
    public static String autoFailoverMode(StatusView status) {
        return "on".equals(status.autoFailover()) ? String.valueOf(status.autoFailoverRequires()) : "off";
    }
}
