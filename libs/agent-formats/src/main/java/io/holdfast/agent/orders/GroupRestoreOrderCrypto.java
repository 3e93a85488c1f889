package io.holdfast.agent.orders;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.GroupOrderBody;
import io.holdfast.agent.proto.v1.GroupReference;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Creates and opens group restore orders, which grant a few pieces to thousands of devices. An operator decrypts the pieces with
 * the passphrase and signs the mapping of tags to pieces. A relaying server cannot read a piece, change a rule or add a device.
 * Stateless.
 *
 * <pre>
 * K          the job's key, 16 random bytes
 * reference  AES-128-GCM(K, nonce = its place as 12 bytes, the root's content key; the root's id as associated data)
 * pad        K xor HKDF-SHA-256(salt PURPOSE, x of ECDH(ephemeral, device), info = job || client, 16 bytes)
 * </pre>
 *
 * <p>The ephemeral key is signed, and its private half is forgotten. So whoever learns K from a stolen device still
 * cannot make the pad of another one, and the list of devices need not travel to each of them.
 */
public final class GroupRestoreOrderCrypto {
    /** An order's validity period. It must outlast a two-person approval and a failover. */
    public static final Duration ORDER_TTL = Duration.ofDays(7);

    public static final int PAD_BYTES = 16;

    /** One pad per site, since a client has a key at each. */
    public static final int MAX_PADS = 2;

    private static final String PURPOSE = "holdfast group restore 1";
    private static final int MAX_BODY_BYTES = 112 << 10;

    private GroupRestoreOrderCrypto() {}

    /** ECDH with a private P-256 key, wherever that key is stored. */
    public interface Agreement {
        /** Returns the x coordinate of the ECDH result. */
        byte[] sharedSecret(PublicKey other) throws GeneralSecurityException;

        /** Returns the agreement for an in-memory key. */
        static Agreement of(PrivateKey privateKey) {
            return other -> {
                KeyAgreement ecdh = KeyAgreement.getInstance("ECDH");
                ecdh.init(privateKey);
                ecdh.doPhase(other, true);
                return ecdh.generateSecret();
            };
        }
    }

    /** Creates one order and its devices' pads. Thread-safe. Holds secret keys, so discard it afterwards. */
    public static final class Maker {
        private final UUID job;
        private final PublicKey ephemeral;
        private final Agreement agreement;
        private final byte[] jobKey = new byte[PAD_BYTES];

        public Maker(UUID job, SecureRandom random) {
            this(job, random, Agreement::of);
        }

        /** Uses a custom key agreement, so that simulations can skip the cost of ECDH. */
        public Maker(UUID job, SecureRandom random, Function<PrivateKey, Agreement> agreementFactory) {
            KeyPair pair = EcKeys.generate(random);
            this.job = job;
            this.ephemeral = pair.getPublic();
            this.agreement = agreementFactory.apply(pair.getPrivate());
            random.nextBytes(jobKey);
        }

        /**
         * Signs the order. Call only once, since a second call would reuse GCM nonces.
         *
         * @param roots the roots of the reference pieces, in the order that the rules index them
         */
        public GroupOrder sign(List<Reference> roots, List<TagRule> rules, Instant now, TlsMaterial operator) {
            GroupOrderBody.Builder body = GroupOrderBody.newBuilder()
                    .setJob(WireCodec.bytes(job))
                    .setEndMicros(Micros.of(now.plus(ORDER_TTL)))
                    .setEphemeral(ByteString.copyFrom(ephemeral.getEncoded()));
            try {
                for (Reference root : roots) {
                    int index = body.getReferencesCount();
                    Cipher cipher = cipher(Cipher.ENCRYPT_MODE, jobKey, index, root.id());
                    body.addReferencesBuilder()
                            .setRoot(WireCodec.bytes(root.id()))
                            .setKey(ByteString.copyFrom(cipher.doFinal(root.key())));
                }
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("This JDK lacks AES-GCM", e);
            }
            rules.forEach(rule -> body.addRulesBuilder()
                    .setTag(rule.tag())
                    .setPattern(rule.pattern())
                    .setReference(rule.reference()));
            ByteString bytes = body.build().toByteString();
            SignedBytes signed = SignedBytes.sign(PURPOSE, bytes, operator);
            return GroupOrder.newBuilder()
                    .setBody(bytes)
                    .setSignature(signed.signature())
                    .addAllChain(signed.chain())
                    .build();
        }

        /**
         * Returns the job key, masked for one device key of a client.
         *
         * @throws FormatException if the device key is not P-256
         */
        public ByteString pad(UUID client, PublicKey device) {
            try {
                return ByteString.copyFrom(xor(jobKey, mask(agreement.sharedSecret(device), job, client)));
            } catch (GeneralSecurityException e) {
                throw new FormatException("key of client " + client, device.getAlgorithm(), "EC P-256");
            }
        }
    }

    /** The contents of a group restore order. */
    public record Terms(
            UUID job, Instant expiry, PublicKey ephemeral, List<GroupReference> references, List<TagRule> rules) {
        public Terms {
            references = List.copyOf(references);
            rules = List.copyOf(rules);
        }

        /**
         * Decrypts the root reference of the one piece that the rules assign to a device's tag.
         *
         * @param deviceKey the key in the device's certificate
         * @throws WrongKey if no rule matches, or no pad is for this device
         */
        public Reference openRoot(String tag, UUID client, Agreement deviceKey, List<ByteString> pads) throws WrongKey {
            int index = TagRule.choose(rules, tag)
                    .orElseThrow(() -> new WrongKey("the order: none of its rules fits the tag '%s'".formatted(tag)))
                    .reference();
            ChunkId root = WireCodec.chunkId(references.get(index).getRoot());
            try {
                byte[] mask = mask(deviceKey.sharedSecret(ephemeral), job, client);
                for (ByteString pad : pads.stream()
                        .limit(MAX_PADS)
                        .filter(p -> p.size() == PAD_BYTES)
                        .toList()) {
                    Cipher cipher = cipher(Cipher.DECRYPT_MODE, xor(pad.toByteArray(), mask), index, root);
                    try {
                        return Reference.of(
                                root,
                                cipher.doFinal(references.get(index).getKey().toByteArray()));
                    } catch (AEADBadTagException e) {
                        // This pad is for the client's key at the other site.
                    }
                }
            } catch (GeneralSecurityException e) {
                throw new WrongKey("the order: " + e.getMessage());
            }
            throw new WrongKey("the order: it was not made for this device's key");
        }
    }

    /**
     * Parses an order without verifying its signature.
     *
     * @throws FormatException if it is malformed
     */
    public static Terms parseUnverified(GroupOrder order) {
        try {
            if (order.getSerializedSize() > MAX_BODY_BYTES) {
                throw new IOException("it has " + order.getSerializedSize() + " bytes");
            }
            GroupOrderBody body = GroupOrderBody.parseFrom(order.getBody());
            List<TagRule> rules = body.getRulesList().stream()
                    .map(rule -> new TagRule(rule.getTag(), rule.getPattern(), rule.getReference()))
                    .toList();
            if (body.getReferencesCount() > TagRule.MOST_REFERENCES
                    || rules.size() > TagRule.MOST
                    || rules.stream().anyMatch(rule -> rule.reference() >= body.getReferencesCount())) {
                throw new IOException("its rules do not fit its references");
            }
            return new Terms(
                    WireCodec.uuid(body.getJob(), "job id"),
                    Micros.toInstant(body.getEndMicros()),
                    DerValidator.publicKey("EC", body.getEphemeral().toByteArray()),
                    body.getReferencesList(),
                    rules);
        } catch (IOException | GeneralSecurityException e) {
            throw new FormatException("group order", String.valueOf(e.getMessage()), "a GroupOrder");
        }
    }

    /**
     * Parses an order and verifies that an operator of this cluster signed it.
     *
     * @throws WrongKey if the signer is not trusted, or not allowed to restore
     */
    public static Terms verify(GroupOrder order, TlsMaterial verifier) throws WrongKey {
        try {
            new SignedBytes(order.getSignature(), order.getChainList())
                    .requireOperator(PURPOSE, order.getBody(), verifier);
        } catch (GeneralSecurityException e) {
            throw new WrongKey("the order: " + e.getMessage());
        }
        return parseUnverified(order);
    }

    private static byte[] mask(byte[] shared, UUID job, UUID client) throws GeneralSecurityException {

        return KDF.getInstance("HKDF-SHA256")
                .deriveData(HKDFParameterSpec.ofExtract()
                        .addSalt(PURPOSE.getBytes(StandardCharsets.US_ASCII))
                        .addIKM(shared)
                        .thenExpand(WireCodec.uuids(List.of(job, client)).toByteArray(), PAD_BYTES));
    }

    private static byte[] xor(byte[] one, byte[] other) {
        byte[] both = new byte[PAD_BYTES];
        for (int i = 0; i < both.length; i++) {
            both[i] = (byte) (one[i] ^ other[i]);
        }
        return both;
    }

    private static Cipher cipher(int mode, byte[] jobKey, int index, ChunkId root) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        byte[] nonce = ByteBuffer.allocate(12).putInt(8, index).array();
        cipher.init(mode, new SecretKeySpec(jobKey, "AES"), new GCMParameterSpec(128, nonce));
        cipher.updateAAD(root.bytes());
        return cipher;
    }
}
