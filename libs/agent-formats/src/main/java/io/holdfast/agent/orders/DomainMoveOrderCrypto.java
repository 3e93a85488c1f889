package io.holdfast.agent.orders;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.agent.proto.v1.DomainMoveTerms;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Creates and decrypts the order that moves a client to another dedup domain. It holds the domain's secret, encrypted for each of
 * the client's agents, and its recovery key. Only an administrator may sign one, because choosing the recovery key gives access to
 * the client's backups. Stateless.
 */
public final class DomainMoveOrderCrypto {
    private static final String SIGNATURE_PURPOSE = "holdfast domain move 1";

    private DomainMoveOrderCrypto() {}

    /** A new client secret: its key epoch, and the salt for {@link ClientKeys#movedTo}. */
    @SuppressWarnings("ArrayRecordComponent")
    public record NewSecret(int epoch, byte[] salt) {}

    /**
     * Creates a signed move order.
     *
     * @param previous the client's last move, whose salts are carried over for an agent that missed it
     * @param agentKeys the certificate keys of the client's agents
     */
    public static DomainMove create(
            UUID client,
            Optional<DomainMove> previous,
            UUID domain,
            byte[] domainSecret,
            PublicKey recoveryKey,
            List<PublicKey> agentKeys,
            Optional<NewSecret> secret,
            TlsMaterial administrator) {
        DomainMoveTerms before =
                previous.map(DomainMoveOrderCrypto::terms).orElse(DomainMoveTerms.getDefaultInstance());
        DomainMoveTerms.Builder terms = DomainMoveTerms.newBuilder()
                .setClient(WireCodec.bytes(client))
                .setNumber(before.getNumber() + 1)
                .setLeastKeyEpoch(secret.map(NewSecret::epoch).orElse(before.getLeastKeyEpoch()))
                .setDomain(WireCodec.bytes(domain))
                .setRecoveryKey(ByteString.copyFrom(recoveryKey.getEncoded()));
        for (PublicKey agent : agentKeys) {
            ByteString slot = seal(agent, KeySlot.Content.DOMAIN_SECRET, domain, domainSecret);
            DomainMoveTerms.Recipient.Builder recipient = terms.addRecipientsBuilder()
                    .setKey(ByteString.copyFrom(agent.getEncoded()))
                    .setSlot(slot);
            recipient(before, agent).ifPresent(was -> recipient.putAllSalts(was.getSaltsMap()));
            secret.ifPresent(next ->
                    recipient.putSalts(next.epoch(), seal(agent, KeySlot.Content.SECRET_SALT, client, next.salt())));
        }
        ByteString bytes = terms.build().toByteString();
        SignedBytes signed = SignedBytes.sign(SIGNATURE_PURPOSE, bytes, administrator);
        return DomainMove.newBuilder()
                .setTerms(bytes)
                .setSignature(signed.signature())
                .addAllChain(signed.chain())
                .build();
    }

    /**
     * Parses a move's terms without verifying its signature.
     *
     * @throws FormatException if they are malformed
     */
    public static DomainMoveTerms terms(DomainMove move) {
        try {
            return DomainMoveTerms.parseFrom(move.getTerms());
        } catch (InvalidProtocolBufferException e) {
            throw new FormatException("domain move", move.getTerms().size() + " bytes", "its terms");
        }
    }

    /** The sealed secret for the agent with this key; empty when that agent was enrolled after the move. */
    public static Optional<ByteString> slotFor(DomainMove move, PublicKey agent) {
        return recipient(terms(move), agent).map(DomainMoveTerms.Recipient::getSlot);
    }

    private static Optional<DomainMoveTerms.Recipient> recipient(DomainMoveTerms terms, PublicKey agent) {
        ByteString key = ByteString.copyFrom(agent.getEncoded());
        return terms.getRecipientsList().stream()
                .filter(recipient -> recipient.getKey().equals(key))
                .findFirst();
    }

    /**
     * An agent's keys after a move.
     *
     * @throws GeneralSecurityException unless an administrator has signed the move for this agent
     */
    public static ClientKeys apply(DomainMove move, ClientKeys keys, TlsMaterial agent)
            throws GeneralSecurityException {
        new SignedBytes(move.getSignature(), move.getChainList())
                .requireAdministrator(SIGNATURE_PURPOSE, move.getTerms(), agent);
        DomainMoveTerms terms = terms(move);
        if (!terms.getClient().equals(WireCodec.bytes(keys.client()))) {
            throw new GeneralSecurityException("the move is another client's");
        }
        DomainMoveTerms.Recipient own = recipient(
                        terms, agent.chain().getFirst().getPublicKey())
                .orElseThrow(
                        () -> new GeneralSecurityException("it joined after the move, with an older join command"));
        UUID domain = WireCodec.uuid(terms.getDomain(), "dedup domain");
        PublicKey recoveryKey =
                DerValidator.publicKey("EC", terms.getRecoveryKey().toByteArray());
        List<byte[]> salts = new ArrayList<>();
        byte[] secret;
        try {
            for (int epoch = keys.epoch() + 1; epoch <= terms.getLeastKeyEpoch(); epoch++) {
                if (!own.containsSalts(epoch)) {
                    throw new GeneralSecurityException("it has the client's secret from before the keys were rotated");
                }
                salts.add(KeySlot.open(
                        own.getSaltsOrThrow(epoch).toByteArray(),
                        agent.key(),
                        KeySlot.Content.SECRET_SALT,
                        KeySlot.subject(keys.client())));
            }
            secret = KeySlot.open(
                    own.getSlot().toByteArray(), agent.key(), KeySlot.Content.DOMAIN_SECRET, KeySlot.subject(domain));
        } catch (WrongKey e) {
            throw new GeneralSecurityException(e.getMessage(), e);
        }
        try {
            return keys.movedTo(domain, secret, recoveryKey, salts, new SecureRandom());
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }

    private static ByteString seal(PublicKey agent, KeySlot.Content content, UUID subject, byte[] secret) {
        return ByteString.copyFrom(
                KeySlot.sealFor(agent, content, KeySlot.subject(subject), secret, new SecureRandom()));
    }
}
