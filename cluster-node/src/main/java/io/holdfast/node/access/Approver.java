package io.holdfast.node.access;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A signer of an approval request. Identified by key, since the passphrase can issue a certificate for any name.
 *
 * @param key the public key, in base64
 * @param since the start of the certificate's validity, which is compared with revocation times
 */
record Approver(String name, String key, Instant since) {
    /** @throws ApiException when the request is not signed */
    static Approver of(Caller caller) {
        if (!(caller.signed() instanceof SignedRequest request)) {
            throw ApiException.forbidden(
                    "Refused: two-person approval needs signatures, and this request of %s has none"
                            .formatted(caller.id()),
                    "Use the command or the console, which sign; see docs/automation.md");
        }
        X509Certificate own = request.chain().getFirst();
        return new Approver(
                caller.id(),
                Base64.getEncoder().encodeToString(own.getPublicKey().getEncoded()),
                own.getNotBefore().toInstant());
    }

    static List<Approver> parse(String text) {
        return text.lines()
                .map(line -> line.split(" ", 3))
                .map(words -> new Approver(words[0], words[1], Instant.parse(words[2])))
                .toList();
    }

    static String format(List<Approver> signers) {
        return signers.stream().map(s -> s.name + " " + s.key + " " + s.since).collect(Collectors.joining("\n"));
    }

    boolean mayBeSamePerson(Approver other) {
        return name.equals(other.name) || key.equals(other.key);
    }

    /** Whether this is an API token. A token cannot approve, since that would give its creator a second vote. */
    boolean isToken() {
        return name.startsWith("token.");
    }

    boolean isRevoked(RevocationLookup revocations) {
        return revocations
                .revokedUntil(PeerIdentity.OPERATOR_ROLE + "/" + name)
                .filter(until -> !since.isAfter(until))
                .isPresent();
    }
}
