package io.holdfast.node.api;

import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Who asks, for audit and for stopping a request that goes in circles. Bound for the duration of a
 * call by the REST layer; unbound when the node asks itself (the scheduler).
 *
 * @param role {@code operator} or {@code node}: of the certificate that the caller has proved to own
 * @param id the operator's or the node's name
 * @param forwardedBy the node that sent the request on, so it must not be sent on again; else absent
 * @param signed what the operator has signed; absent where an operator asked without a signature, or a
 *     node on its own behalf
 */
public record Caller(
        String role, String id, @Nullable String forwardedBy, @Nullable Signed signed) {
    /** Bound while {@link NodeApi} is called on behalf of a peer. */
    public static final ScopedValue<Caller> CURRENT = ScopedValue.newInstance();

    /** A request with its operator's signature. What it holds is the business of the REST layer. */
    public interface Signed {
        /** Of version 7, and the operator's own for this wish: it is carried out once. */
        UUID operation();
    }

    /** Somebody who has signed nothing. */
    public Caller(String role, String id, @Nullable String forwardedBy) {
        this(role, id, forwardedBy, null);
    }

    /** The current caller. */
    public static Optional<Caller> current() {
        return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
    }

    /** The id of what the current caller has signed. */
    public static Optional<UUID> operation() {
        return current().map(Caller::signed).map(Signed::operation);
    }

    /** Whether a node asks for itself. */
    public boolean isNode() {
        return role.equals("node");
    }

    /** {@code operator admin}, with the node that sent it on. */
    @Override
    public String toString() {
        return role + " " + id + (forwardedBy == null ? "" : " by way of node " + forwardedBy);
    }
}
