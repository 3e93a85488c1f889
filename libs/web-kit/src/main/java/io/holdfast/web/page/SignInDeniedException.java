package io.holdfast.web.page;

/** A refused sign-in. The message is shown to the user and reveals nothing about accounts. */
public final class SignInDeniedException extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean early;

    public SignInDeniedException(String message) {
        this(message, false);
    }

    public SignInDeniedException(String message, boolean early) {
        super(message, null, false, false);
        this.early = early;
    }

    /** Whether the credentials were not even checked, because there were too many attempts. */
    public boolean isRateLimited() {
        return early;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
