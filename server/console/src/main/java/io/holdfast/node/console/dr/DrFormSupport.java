package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;

/** Shared code of the forms on the DR pages. */
final class DrFormSupport {
    /** For the audit. */
    static final String REASON = "in the console";

    private DrFormSupport() {}

    /** The gate would refuse it, too; but by then it would have taken the place of somebody else's {@link BackgroundTask}. */
    static void require(ConsoleRequest visit, Permission permission) {
        if (!visit.rights().may(permission)) {
            throw ApiException.forbidden(
                    visit.name() + " may not " + permission.deed() + ".", "Ask an administrator.");
        }
    }

    /** Whether the person has typed the word that the form asks for. */
    static boolean confirms(ConsoleRequest visit, String word) {
        return visit.field("word").strip().equalsIgnoreCase(word);
    }

    /** Whether the form was shown in this epoch. An older one was sent twice, or meant another disaster. */
    static boolean isOfNow(ConsoleRequest visit) {
        return visit.field("epoch").equals(visit.sites().view().epoch());
    }
}
