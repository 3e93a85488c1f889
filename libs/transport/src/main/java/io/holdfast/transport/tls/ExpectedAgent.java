package io.holdfast.transport.tls;

import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/**
 * Tells the agent that is meant from others with valid certificates of the same client.
 *
 * @param key the one that was enrolled last for this site
 * @param since no certificate that was issued after that enrolment begins earlier
 * @param twin the key of the client's agent at the other site
 */
public record ExpectedAgent(PublicKey key, Instant since, Optional<PublicKey> twin) {
    /** Says which other agent a certificate is of. A later key passes, since its enrolment may not have reached this site. */
    Optional<String> mismatch(X509Certificate peer) {
        if (peer.getPublicKey().equals(key)) {
            return Optional.empty();
        }
        if (twin.equals(Optional.of(peer.getPublicKey()))) {
            return Optional.of(" of the other site");
        }

        return Optional.of(" with the key from before its last enrolment")
                .filter(_ -> peer.getNotBefore().toInstant().isBefore(since));
    }
}
