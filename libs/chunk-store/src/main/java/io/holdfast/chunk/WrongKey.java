package io.holdfast.chunk;

/** A secret is sealed for another key, or was changed. Nothing was opened. */
public final class WrongKey extends Exception {
    private static final long serialVersionUID = 2;

    /** With a message that says what could not be opened. */
    public WrongKey(String message) {
        super(message);
    }
}
