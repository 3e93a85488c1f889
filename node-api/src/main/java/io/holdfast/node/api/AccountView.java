package io.holdfast.node.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A user or an API token, without anything that is sealed.
 *
 * @param id immutable identity
 * @param name as in its certificate and in the audit log; that of a token begins with {@code token.}
 * @param rights what its certificate allows, as in {@code restore-operator:group=web}
 * @param way what opens it
 * @param signOn who the person is at the provider of single sign-on
 * @param until when its certificate ends; of an account that waits for a password, when its link does
 * @param problem why it cannot be used; absent while it can
 * @param by the operator who made it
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

    /** The fewest characters of a password. */
    public static final int SHORTEST_PASSWORD = 12;

    /** What opens an account. */
    public enum Way {
        /** A link, once, at which a password is chosen. */
        LINK("link, not used yet"),
        /** A password. */
        PASSWORD("password"),
        /** A password, and a code of the second factor. */
        PASSWORD_AND_CODE("password and second factor"),
        /** Any node, on the word of the provider. */
        SIGN_ON("single sign-on, key with the nodes"),
        /** A secret that the provider keeps for the person. */
        SIGN_ON_WITH_KEY("single sign-on, key with the provider"),
        /** An API token. */
        TOKEN("token");

        private final String words;

        Way(String words) {
            this.words = words;
        }

        /** For people. */
        public String words() {
            return words;
        }

        /** Whether a password is part of it. */
        public boolean hasPassword() {
            return this == PASSWORD || this == PASSWORD_AND_CODE;
        }

        /** Whether it works only while the provider does. */
        public boolean needsProvider() {
            return this == SIGN_ON || this == SIGN_ON_WITH_KEY;
        }
    }
}
