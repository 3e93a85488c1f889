package io.holdfast.transport.tls;

import java.security.PublicKey;
import java.time.Instant;
import java.util.Optional;

/**
 * The keys by which a server admits peers whose certificates have expired, or whose issuers are revoked. Only for a server that
 * grants its peers nothing but the means to renew.
 */
@FunctionalInterface
public interface EnrolledKeys {
    /** Every peer needs a valid certificate. */
    EnrolledKeys NONE = (_, _) -> Optional.empty();

    /** When this key was enrolled for this peer; empty if it is not the peer's recorded key. */
    Optional<Instant> since(PeerIdentity peer, PublicKey key);
}
