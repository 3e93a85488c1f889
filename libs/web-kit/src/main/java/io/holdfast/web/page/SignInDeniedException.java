package io.holdfast.web.page;

/** A refused sign-in. The message is shown to the user and reveals nothing about accounts. */
public final class SignInDeniedException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean early;

    /** After what was typed has been judged. */
    public SignInDeniedException(String message) {
        this(message, false);
    }

    public SignInDeniedException(String message, boolean early) {
        super(message, null, false, false);
        this.early = early;
    }

    /** Whether nothing was judged, because there were too many tries. */
    public boolean isEarly() {
        return early;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
