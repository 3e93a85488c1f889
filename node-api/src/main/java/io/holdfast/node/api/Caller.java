package io.holdfast.node.api;

import io.holdfast.standard.Rights;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The caller of a request, for auditing and for detecting forwarding loops. Bound by the REST layer for the duration of a call;
 * unbound for internal calls, such as the scheduler's.
 *
 * @param role {@code operator} or {@code node}: of the certificate that the caller has proved to own
 * @param id the operator's or the node's name
 * @param forwardedBy the node that forwarded the request, which must not be forwarded again; otherwise absent
 * @param signed what the operator has signed; absent where an operator asked without a signature, or a
 *     node on its own behalf
 * @param rights what an operator's certificate allows; a node has none
 * @param from the request's source address, which is a node's if it was forwarded; absent if unknown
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

    /** An operator-signed request, opaque outside the REST layer. */
    public interface Signed {
        /** The UUIDv7 idempotency key that the operator chose for this request. */
        UUID operation();
    }

    /** A caller without a signature or permissions. */
    public Caller(String role, String id, @Nullable String forwardedBy) {
        this(role, id, forwardedBy, null, Rights.NONE, null);
    }

    /** An operator who calls this node directly, without a signature. */
    public static Caller operator(String id, Rights rights, @Nullable String from) {
        return new Caller("operator", id, null, null, rights, from);
    }

    /** Returns a copy with the caller's signed request. */
    public Caller with(Signed request) {
        return new Caller(role, id, forwardedBy, request, rights, from);
    }

    public static Optional<Caller> current() {
        return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
    }

    /** Returns the idempotency key of the current caller's signed request, if any. */
    public static Optional<UUID> operation() {
        return current().map(Caller::signed).map(Signed::operation);
    }

    /** Whether the caller is a node acting on its own behalf. */
    public boolean isNode() {
        return role.equals("node");
    }

    /** Formats the caller as in {@code operator admin}, followed by the forwarding node, if any. */
    @Override
    public String toString() {
        return role + " " + id + (forwardedBy == null ? "" : " by way of node " + forwardedBy);
    }
}
