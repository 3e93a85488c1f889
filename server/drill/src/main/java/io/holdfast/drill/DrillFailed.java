package io.holdfast.drill;

/** A step of the drill did not do what it must; the message says what was expected and seen. */
public final class DrillFailed extends Exception {
    DrillFailed(String message) {
        super(message);
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
