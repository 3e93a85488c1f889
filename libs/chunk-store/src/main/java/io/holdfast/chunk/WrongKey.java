package io.holdfast.chunk;

/** Decryption failed: the secret is encrypted for another key, or was modified. */
public final class WrongKey extends Exception {
    private static final long serialVersionUID = 2;

    public WrongKey(String message) {
        super(message);
    }
}
