package io.holdfast.node.init;

import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Moves a client from a retired dedup domain to its successor, with a new secret of its own.
 *
 * @param domains the decrypted keys of all dedup domains
 * @param administrator who signs the moves
 */
public record ClientRotation(Map<UUID, UnlockedDomainKeys> domains, TlsMaterial administrator, SecureRandom random) {
    /** Whether a client was moved or enrolled into this domain. */
    public static boolean isInDomain(Resource client, UUID domain, UnlockedDomainKeys domainKeys) {
        return wasLastMovedTo(client, domain)
                .orElseGet(() -> EscrowedClientSecrets.isSealedFor(client, domainKeys.recoveryKey()));
    }

    /**
     * The client's resource with the move and the new secret.
     *
     * @param retired the domains that its key has had before
     * @param agentKeys the keys of its agents
     */
    public Resource rotate(Resource client, List<UUID> retired, UUID domain, List<PublicKey> agentKeys)
            throws IOException {
        Resource left = DedupDomainMoveFields.withFormerDomains(client, retired);
        UnlockedDomainKeys next = Objects.requireNonNull(domains.get(domain));
        List<RecoveryKey> former = DedupDomainMoveFields.formerDomains(left).stream()
                .map(id -> domains.get(UUID.fromString(id)))
                .filter(Objects::nonNull)
                .map(UnlockedDomainKeys::recoveryKey)
                .toList();
        byte[] salt = ClientKeys.newSecret(random);
        ClientKeys keys = EscrowedClientSecrets.recoverKeys(left, domain, next, former, false, random)
                .movedTo(domain, next.secret(), next.recoveryKey().publicKey(), List.of(salt), random);
        return DedupDomainMoveFields.withMove(
                EscrowedClientSecrets.withCurrentSecret(left, keys),
                DomainEnrolmentKey.of(domain, next)
                        .createMoveOrder(
                                client,
                                agentKeys,
                                Optional.of(new DomainMoveOrderCrypto.NewSecret(keys.epoch(), salt)),
                                administrator));
    }

    /** Like {@link #isInDomain} without the keys: a client that was never moved is, unless an agent was enrolled before the domain began. */
    public static boolean seemsInDomain(Resource client, UUID domain, Instant began) {
        return wasLastMovedTo(client, domain)
                .orElseGet(() -> Stream.of(Site.values())
                        .flatMap(site -> AgentPublicKey.of(client, site).stream())
                        .noneMatch(key -> key.since().plusSeconds(1).isBefore(began)));
    }

    /** Empty for a client that was never moved. */
    private static Optional<Boolean> wasLastMovedTo(Resource client, UUID domain) {
        return DedupDomainMoveFields.latestMove(client)
                .map(move -> DomainMoveOrderCrypto.terms(move).getDomain().equals(WireCodec.bytes(domain)));
    }
}
