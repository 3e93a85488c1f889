package io.holdfast.node.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A user or an API token, without its secrets.
 *
 * @param id immutable identity
 * @param name as in its certificate and in the audit log; that of a token begins with {@code token.}
 * @param rights what its certificate allows, as in {@code restore-operator:group=web}
 * @param way the authentication method
 * @param signOn the user's identity at the single sign-on provider
 * @param until when its certificate expires; for an account without a password yet, when its link expires
 * @param problem why it cannot be used; absent while it can
 * @param by the operator who created it
 * @param chain its certificate and its issuer's, in PEM
 */
public record AccountView(
        UUID id,
        String name,
        String rights,
        Way way,
        @Nullable String signOn,
        Moment until,
        @Nullable String problem,
        String by,
        String chain) {

    /** The minimum password length, in characters. */
    public static final int SHORTEST_PASSWORD = 12;

    /** How an account authenticates. */
    public enum Way {
        /** A single-use link for choosing a password. */
        LINK("link, not used yet"),
        PASSWORD("password"),
        /** A password and a one-time code. */
        PASSWORD_AND_CODE("password and second factor"),
        /** Single sign-on; any node can decrypt the account once the provider confirms the user. */
        SIGN_ON("single sign-on, key with the nodes"),
        /** Single sign-on, with a key that the provider stores for the user. */
        SIGN_ON_WITH_KEY("single sign-on, key with the provider"),
        /** An API token. */
        TOKEN("token");

        private final String displayText;

        Way(String displayText) {
            this.displayText = displayText;
        }

        /** The display text. */
        public String words() {
            return displayText;
        }

        public boolean hasPassword() {
            return this == PASSWORD || this == PASSWORD_AND_CODE;
        }

        public boolean needsProvider() {
            return this == SIGN_ON || this == SIGN_ON_WITH_KEY;
        }
    }
}
