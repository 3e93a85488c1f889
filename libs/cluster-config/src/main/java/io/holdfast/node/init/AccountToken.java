package io.holdfast.node.init;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A secret that names its {@link UserAccount}: an API token, or the token in a link. It is written {@code
 * holdfast_ACCOUNT_SECRET}, so that a scanner for leaked secrets can recognize it.
 */
public record AccountToken(UUID account, SealingKey secret) {
    private static final Pattern TOKEN_PATTERN =
            Pattern.compile("holdfast_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})_([\\w-]{43})");

    public static Optional<AccountToken> parse(String text) {
        Matcher parts = TOKEN_PATTERN.matcher(text);
        return parts.matches()
                ? SealingKey.parse(parts.group(2)).map(s -> new AccountToken(UUID.fromString(parts.group(1)), s))
                : Optional.empty();
    }

    /** Returns the URL of a node's console, which listens one port above its REST API. */
    public static String consoleUrl(Endpoint rest) {
        return "https://" + NodeAddress.console(rest);
    }

    /** Returns the full token text, including the secret. */
    public String print() {
        return "holdfast_" + account + "_" + secret.print();
    }

    /** Returns the link for choosing a first password at a node's console. */
    public String invitationLink(Endpoint rest) {
        return invitationLink(consoleUrl(rest));
    }

    /** Returns the link for choosing a first password at the given console or portal. */
    public String invitationLink(String baseUrl) {
        return baseUrl + "/login/first?pass=" + print();
    }
}
