package io.holdfast.node.signin;

import java.time.Instant;

/** An authenticator app. */
public final class FakeAuthenticator {
    private FakeAuthenticator() {}

    /** What it shows for a key that was typed in. */
    public static String code(String secret, Instant now) {
        return TotpFactor.computeCode(
                com.google.common.io.BaseEncoding.base32().decode(secret), now.getEpochSecond() / 30);
    }
}
