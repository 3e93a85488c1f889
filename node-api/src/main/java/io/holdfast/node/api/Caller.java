package io.holdfast.node.api;

import io.holdfast.standard.Rights;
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
 * @param rights what an operator's certificate allows; a node has none
 * @param from the address that the request came from, of a node where that sent it on; absent where it is not known
 */
public record Caller(
        String role,
        String id,
        @Nullable String forwardedBy,
        @Nullable Signed signed,
        Rights rights,
        @Nullable String from) {
    /** Bound while {@link NodeApi} is called on behalf of a peer. */
    public static final ScopedValue<Caller> CURRENT = ScopedValue.newInstance();

    /** A request with its operator's signature. What it holds is the business of the REST layer. */
    public interface Signed {
        /** Of version 7, and the operator's own for this wish: it is carried out once. */
        UUID operation();
    }

    /** Somebody who has signed nothing, and has no rights. */
    public Caller(String role, String id, @Nullable String forwardedBy) {
        this(role, id, forwardedBy, null, Rights.NONE, null);
    }

    /** An operator who asks this node itself, and has signed nothing. */
    public static Caller operator(String id, Rights rights, @Nullable String from) {
        return new Caller("operator", id, null, null, rights, from);
    }

    /** The same, with a request that he has signed. */
    public Caller with(Signed request) {
        return new Caller(role, id, forwardedBy, request, rights, from);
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
