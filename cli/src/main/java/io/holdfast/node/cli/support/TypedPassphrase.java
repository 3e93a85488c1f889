package io.holdfast.node.cli.support;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;

/** The strength rules for a new passphrase that is typed. One from a file only needs the minimum length of earlier releases. */
public final class TypedPassphrase {
    private static final int MIN_DISTINCT_CHARS = 5;

    private TypedPassphrase() {}

    /** @throws ApiException USAGE when the two entries differ, or the passphrase is weak */
    public static void check(String first, String repeated) {
        if (!first.equals(repeated)) {
            throw ApiException.usage("The two passphrases differ; nothing was changed.", "Try again.");
        }
        String visible = first.lines().findFirst().orElse("").strip();
        if (visible.codePoints().count() < AccountView.SHORTEST_PASSWORD
                || visible.codePoints().distinct().count() < MIN_DISTINCT_CHARS) {
            throw ApiException.usage(
                    "The new passphrase is too weak; nothing was changed.",
                    "It opens every backup: use at least %d characters, %d of them different."
                            .formatted(AccountView.SHORTEST_PASSWORD, MIN_DISTINCT_CHARS));
        }
    }
}
