package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;

/** Shared code of the forms on the DR pages. */
final class DrFormSupport {
    static final String REASON = "in the console";

    private DrFormSupport() {}

    /**
     * Checks the permission early. The node would refuse too, but only after the request had replaced another user's {@link
     * BackgroundTask}.
     */
    static void require(ConsoleRequest visit, Permission permission) {
        if (!visit.rights().may(permission)) {
            throw ApiException.forbidden(
                    visit.name() + " may not " + permission.deed() + ".", "Ask an administrator.");
        }
    }

    /** Whether the user has typed the confirmation word. */
    static boolean confirms(ConsoleRequest visit, String word) {
        return visit.field("word").strip().equalsIgnoreCase(word);
    }

    /** Whether the form was rendered in the current epoch. An older form is a duplicate, or was meant for an earlier outage. */
    static boolean isOfNow(ConsoleRequest visit) {
        return visit.field("epoch").equals(visit.sites().view().epoch());
    }
}
