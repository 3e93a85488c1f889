package io.holdfast.transport.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/**
 * Looks up revoked certificates: those of a subject ({@code agent/ID}, {@code node/l1}, {@code issuer/l1}) that begin at or before a
 * given time. So the same subject can be enrolled anew. Thread-safe; asked on every call.
 */
@FunctionalInterface
public interface RevocationLookup {
    /** Nothing is revoked. */
    RevocationLookup NONE = subject -> Optional.empty();

    /** Certificates of this subject that begin until then are revoked; empty: none is. */
    Optional<Instant> until(String subject);

    /** When a new certificate of a subject has to begin, so that it is not revoked with the old ones. */
    default Instant begin(String subject, Instant wanted) {
        return until(subject)
                .map(until -> until.plusSeconds(1))
                .filter(next -> next.isAfter(wanted))
                .orElse(wanted);
    }

    /** Rises whenever more is revoked. */
    default long version() {
        return 0;
    }

    /**
     * Whether this process knows what the cluster has revoked. A node that has just started does not before it has read the cluster
     * state, and serves no agent until then.
     */
    default boolean isCurrent() {
        return true;
    }

    /** @throws CertificateException when a certificate of this subject that begins then is revoked */
    default void check(String subject, Instant begins) throws CertificateException {
        Optional<Instant> until = until(subject);
        if (until.isPresent() && !begins.isAfter(until.get())) {
            throw new CertificateException(
                    "Refused "
                            + subject
                            + ": its certificate was revoked at "
                            + until.get()
                            + ". If that was a mistake, re-enrol it");
        }
    }

    /** @throws CertificateException when a peer's own certificate is revoked, or names no peer */
    default void check(X509Certificate peer) throws CertificateException {
        check(PeerIdentity.from(peer).subject(), peer.getNotBefore().toInstant());
    }
}
