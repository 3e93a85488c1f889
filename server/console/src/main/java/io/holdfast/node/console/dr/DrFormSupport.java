package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;

/** Shared code of the forms on the DR pages. */
final class DrFormSupport {
    static final String AUDIT_REASON = "in the console";

    private DrFormSupport() {}

    /**
     * Checks the permission early. The node would refuse too, but only after the request had replaced another user's {@link
     * BackgroundTask}.
     */
    static void requirePermission(ConsoleRequest request, Permission permission) {
        if (!request.rights().may(permission)) {
            throw ApiException.forbidden(
                    request.userName() + " may not " + permission.deed() + ".", "Ask an administrator.");
        }
    }

    /** Whether the user has typed the confirmation word. */
    static boolean isConfirmed(ConsoleRequest request, String word) {
        return request.field("word").strip().equalsIgnoreCase(word);
    }

    /** Whether the form was rendered in the current epoch. An older form is a duplicate, or was meant for an earlier outage. */
    static boolean isCurrentEpoch(ConsoleRequest request) {
        return request.field("epoch").equals(request.sites().view().epoch());
    }
}
