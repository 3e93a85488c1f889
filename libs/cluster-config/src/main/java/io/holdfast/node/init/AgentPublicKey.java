package io.holdfast.node.init;

import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The public key of a client's agent at one site, from the optional field {@code agentKey.local} or {@code agentKey.dr} of the
 * client resource. This key identifies the agent; no other is ever certified for it.
 *
 * @param since when it was enrolled; a revocation at or after that time invalidates it
 * @param key EC P-256
 */
public record AgentPublicKey(Instant since, PublicKey key) {
    public static String fieldName(Site site) {
        return "agentKey." + site.word();
    }

    /**
     * Reads the agent's key from a client resource.
     *
     * @throws FormatException if the field is malformed
     */
    public static Optional<AgentPublicKey> of(Resource client, Site site) {
        String text = client.optional().get(fieldName(site));
        if (text == null) {
            return Optional.empty();
        }
        try {
            int blank = text.indexOf(' ');
            return Optional.of(new AgentPublicKey(
                    Instant.parse(text.substring(0, Math.max(0, blank))),
                    DerValidator.publicKey("EC", Base64.getDecoder().decode(text.substring(blank + 1)))));
        } catch (GeneralSecurityException | DateTimeException | IllegalArgumentException e) {
            throw new FormatException(
                    fieldName(site) + " of client " + client.name(),
                    text,
                    "a time and a public key; enrol the client again: holdfast client enrol " + client.name());
        }
    }

    /** The key of a client's agent at a site, unless the client was revoked since its enrolment. */
    public static Optional<AgentPublicKey> findUnrevoked(Resource client, Site site, RevocationLookup revocations) {
        Instant revoked = revocations
                .revokedUntil(PeerIdentity.AGENT_ROLE + "/" + client.id())
                .orElse(Instant.MIN);
        return of(client, site).filter(key -> key.since().isAfter(revoked));
    }

    /** The keys of a client's agents at all sites. */
    public static List<PublicKey> all(Resource client) {
        return Stream.of(Site.values())
                .flatMap(site -> of(client, site).stream())
                .map(AgentPublicKey::key)
                .toList();
    }

    /** Whether none of the client's agents was enrolled after the revocation. */
    public static boolean areAllRevoked(Resource client, Instant revokedUntil) {
        return Stream.of(Site.values())
                .flatMap(site -> of(client, site).stream())
                .noneMatch(key -> key.since().isAfter(revokedUntil));
    }

    public String toFieldValue() {
        return since + " " + Base64.getEncoder().encodeToString(key.getEncoded());
    }
}
