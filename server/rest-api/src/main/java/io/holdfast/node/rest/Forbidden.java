package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ErrorView;

/** The caller lacks permission, in any cluster mode: HTTP 403. The request had no effect. */
final class Forbidden extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String next;

    /**
     * @param reason the text that follows "Refused" in the message
     * @param next advice on what to do
     */
    Forbidden(String reason, String next) {
        super("Refused" + reason);
        this.next = next;
    }

    ErrorView toErrorView() {
        return new ErrorView("forbidden", ApiException.Kind.REFUSED, String.valueOf(getMessage()), next, null, null);
    }
}
