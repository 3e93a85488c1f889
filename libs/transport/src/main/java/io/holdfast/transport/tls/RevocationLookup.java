package io.holdfast.transport.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/**
 * Looks up revocations. A revocation covers the certificates of a subject ({@code agent/ID}, {@code node/l1}, {@code
 * issuer/l1}) whose validity starts at or before a given time, so the subject can be enrolled again. Thread-safe; consulted on
 * every call.
 */
@FunctionalInterface
public interface RevocationLookup {
    /** Nothing is revoked. */
    RevocationLookup NONE = subject -> Optional.empty();

    /** Returns the subject's revocation time, if any. Certificates that start at or before it are revoked. */
    Optional<Instant> revokedUntil(String subject);

    /** Returns the earliest start time, from {@code wanted} on, at which a subject's new certificate is not revoked. */
    default Instant earliestNotBefore(String subject, Instant wanted) {
        return revokedUntil(subject)
                .map(until -> until.plusSeconds(1))
                .filter(next -> next.isAfter(wanted))
                .orElse(wanted);
    }

    /** Returns a counter that increases with each new revocation. */
    default long version() {
        return 0;
    }

    /**
     * Whether the revocations are up to date. False on a starting node, which serves no agent until it has read the cluster
     * state.
     */
    default boolean isCurrent() {
        return true;
    }

    /** @throws CertificateException if the subject's certificate with this start time is revoked */
    default void check(String subject, Instant notBefore) throws CertificateException {
        Optional<Instant> until = revokedUntil(subject);
        if (until.isPresent() && !notBefore.isAfter(until.get())) {
            throw new CertificateException(
                    "Refused %s: its certificate was revoked at %s. If that was a mistake, re-enrol it"
                            .formatted(subject, until.get()));
        }
    }

    /** @throws CertificateException when a peer's own certificate is revoked, or names no peer */
    default void check(X509Certificate peer) throws CertificateException {
        check(PeerIdentity.from(peer).subject(), peer.getNotBefore().toInstant());
    }
}
