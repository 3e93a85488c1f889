package io.holdfast.node.init;

import io.holdfast.standard.Endpoint;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A secret that names its {@link UserAccount}: an API token, or the token in a link. It is written {@code
 * holdfast_ACCOUNT_SECRET}, so that a scanner for leaked secrets can know it.
 */
public record AccountToken(UUID account, SealingKey secret) {
    private static final Pattern FORM =
            Pattern.compile("holdfast_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})_([\\w-]{43})");

    /** Reads {@link #print}; empty for anything else. */
    public static Optional<AccountToken> parse(String text) {
        Matcher parts = FORM.matcher(text);
        return parts.matches()
                ? SealingKey.parse(parts.group(2))
                        .map(s -> new AccountToken(UUID.fromString(parts.group(1)), s))
                : Optional.empty();
    }

    /** The address of the console of the node whose REST API is there. */
    public static String console(Endpoint rest) {
        return "https://" + Endpoint.of(rest.host(), rest.requirePort() + 1);
    }

    /** With its secret. */
    public String print() {
        return "holdfast_" + account + "_" + secret.print();
    }

    /** Where its holder chooses a password, at the node whose REST API is there. */
    public String link(Endpoint rest) {
        return link(console(rest));
    }

    /** The same at the console or portal with this address. */
    public String link(String door) {
        return door + "/login/first?pass=" + print();
    }
}
