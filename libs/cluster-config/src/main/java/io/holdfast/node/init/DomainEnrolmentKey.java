package io.holdfast.node.init;

import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * An operator's key material for a dedup domain: enough to add clients without the passphrase, not to read them. Stored as
 * {@code domain-UUID.json} in the operator's identity folder, readable only by its owner. No server has it, so none can substitute
 * the recovery key.
 */
public final class DomainEnrolmentKey {
    private final UUID domain;
    private final byte[] secret;
    private final PublicKey recoveryKey;

    private DomainEnrolmentKey(UUID domain, byte[] secret, PublicKey recoveryKey) {
        this.domain = domain;
        this.secret = secret;
        this.recoveryKey = recoveryKey;
    }

    public static DomainEnrolmentKey of(UUID domain, UnlockedDomainKeys domainKeys) {
        return new DomainEnrolmentKey(
                domain, domainKeys.secret(), domainKeys.recoveryKey().publicKey());
    }

    private static Path file(Path identity, UUID domain) {
        return identity.resolve("domain-" + domain + ".json");
    }

    /** Reads the key from an operator's identity folder; empty if the operator has none for this domain. */
    public static Optional<DomainEnrolmentKey> load(Path identity, UUID domain) throws IOException {
        Path file = file(identity, domain);
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        JsonView root = Json.parse(Files.readString(file)).view();
        try {
            return Optional.of(new DomainEnrolmentKey(
                    domain,
                    Base64.getDecoder().decode(root.string("secret")),
                    DerValidator.publicKey("EC", Base64.getDecoder().decode(root.string("recoveryKey")))));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new FormatException("share of a dedup domain", "(hidden)", "what init wrote");
        }
    }

    public void save(Path identity) throws IOException {
        Base64.Encoder base64 = Base64.getEncoder();
        DurableFile.writePrivate(
                file(identity, domain),
                (Json.object()
                                        .put("domain", domain)
                                        .put("recoveryKey", base64.encodeToString(recoveryKey.getEncoded()))
                                        .put("secret", base64.encodeToString(secret))
                                        .build()
                                        .pretty()
                                + "\n")
                        .getBytes(StandardCharsets.UTF_8));
    }

    public ClientKeys createClientKeys(UUID client, SecureRandom random) {
        return ClientKeys.create(domain, client, secret, recoveryKey, random);
    }

    /** Creates keys with a new secret for an existing client. Its earlier secrets stay in escrow, and these keys lack them. */
    public ClientKeys createNextKeys(Resource client, SecureRandom random) {
        return ClientKeys.create(
                domain, client.id(), secret, recoveryKey, EscrowedClientSecrets.nextEpoch(client), random);
    }

    /** Creates the signed order that moves a client's agents into this domain. */
    public DomainMove createMoveOrder(
            Resource client,
            List<PublicKey> agentKeys,
            Optional<DomainMoveOrderCrypto.NewSecret> newSecret,
            TlsMaterial administrator) {
        return DomainMoveOrderCrypto.create(
                client.id(),
                DedupDomainMoveFields.latestMove(client),
                domain,
                secret,
                recoveryKey,
                agentKeys,
                newSecret,
                administrator);
    }
}
