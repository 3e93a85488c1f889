package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.console.Visit;
import io.holdfast.standard.Permission;

/** What the forms of these pages have in common. */
final class Forms {
    /** For the audit. */
    static final String REASON = "in the console";

    private Forms() {}

    /** The gate would refuse it, too; but by then it would have taken the place of somebody else's {@link Errand}. */
    static void require(Visit visit, Permission permission) {
        if (!visit.rights().may(permission)) {
            throw ApiException.forbidden(
                    visit.name() + " may not " + permission.deed() + ".", "Ask an administrator.");
        }
    }

    /** Whether the person has typed the word that the form asks for. */
    static boolean confirms(Visit visit, String word) {
        return visit.field("word").strip().equalsIgnoreCase(word);
    }

    /** Whether the form was shown in this epoch. An older one was sent twice, or meant another disaster. */
    static boolean isOfNow(Visit visit) {
        return visit.field("epoch").equals(visit.sites().view().epoch());
    }
}
