package io.holdfast.node.rest;

import io.holdfast.node.client.Identity;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import javax.net.ssl.X509TrustManager;

/**
 * Verifies a signed request: a valid operator certificate of this cluster, a recent signature of this very request, and an
 * operation id that was not used for another. A replay within the validity period returns the first result, since the state machine
 * executes each operation once. Thread-safe.
 */
final class RequestSignatureCheck {
    /** How far the clocks of an operator and of a node may be apart. */
    static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

    /** More operations than can arrive while a signature is valid, at 22 ms per write. */
    private static final int MAX_TRACKED_OPERATIONS = 50_000;

    private final TlsMaterial tls;
    private final X509TrustManager operatorTrust;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();
    private final Map<UUID, String> contentByOperation = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<UUID, String> eldest) {
            return size() > MAX_TRACKED_OPERATIONS;
        }
    };

    RequestSignatureCheck(TlsMaterial tls, InstantSource clock) {
        this.tls = tls;
        this.operatorTrust = tls.trustManager(Set.of(PeerIdentity.OPERATOR_ROLE));
        this.clock = clock;
    }

    /**
     * Verifies the request, and returns its signer.
     *
     * @throws Forbidden with the reason
     */
    PeerIdentity verify(SignedRequest request) {
        PeerIdentity signer;
        try {
            operatorTrust.checkClientTrusted(request.chain().toArray(X509Certificate[]::new), "EC");
            signer = PeerIdentity.from(request.chain().getFirst());
        } catch (CertificateException e) {
            throw refusal(
                    request,
                    "its signer is not an operator of this cluster: " + e.getMessage(),
                    "Use the operator context that init wrote (--context).");
        }
        if (!request.isSignedFor(tls.identity().cluster())) {
            throw refusal(
                    request,
                    "it is not what operator " + signer.id() + " has signed",
                    "Somebody between operator and node %s has changed it, or signs wrongly; see docs/automation.md."
                            .formatted(tls.identity().id()));
        }
        requireRecent(request, signer);
        synchronized (contentByOperation) {
            String before = contentByOperation.putIfAbsent(request.operation(), request.content());
            if (before != null && !before.equals(request.content())) {
                throw refusal(
                        request, "its operation id was used for another request", "Use a new id for each operation.");
            }
        }
        return signer;
    }

    /** Signs a request with the key from a data owner's session. */
    SignedRequest sign(Identity owner, String method, String path, byte[] body) {
        return SignedRequest.sign(owner, method, path, body, clock.instant(), Uuid7.of(clock.millis(), random));
    }

    private void requireRecent(SignedRequest request, PeerIdentity signer) {
        Instant now = clock.instant();
        if (Duration.between(request.time(), now).abs().compareTo(MAX_CLOCK_SKEW) > 0) {
            throw refusal(
                    request,
                    "operator %s signed it at %s, and at node %s it is %s, more than %s minutes apart"
                            .formatted(
                                    signer.id(), request.time(), tls.identity().id(), now, MAX_CLOCK_SKEW.toMinutes()),
                    "Compare the clocks of both machines (timedatectl), then repeat it.");
        }
    }

    private static Forbidden refusal(SignedRequest request, String reason, String advice) {
        return new Forbidden(" " + request + ": " + reason + ".", advice);
    }
}
