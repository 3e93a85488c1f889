package io.holdfast.agent.orders;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.GrantSlots;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.List;

/**
 * Creates and opens grants, which let one client read one piece of another. A grant is the piece's root key, encrypted for the
 * reader's certificate key and signed by the piece's client or an operator with the passphrase. Servers can relay grants but not
 * read or create them. Stateless.
 */
public final class ReadGrantCrypto {
    private static final String SIGNATURE_PURPOSE = "holdfast grant 2";
    private static final int MAX_READERS = 4;

    private ReadGrantCrypto() {}

    /**
     * Creates a signed grant.
     *
     * @param root the piece's root reference
     * @param readers the certificate keys of the agents that may read the piece; a client has one per site
     * @param signer the piece's client, or an operator
     */
    public static Grant create(PieceHeader piece, Reference root, List<PublicKey> readers, TlsMaterial signer) {
        SecureRandom random = new SecureRandom();
        GrantSlots.Builder all = GrantSlots.newBuilder();
        byte[] subject = piece.id().bytes();
        for (PublicKey reader : readers) {
            byte[] slot = KeySlot.sealFor(reader, KeySlot.Content.ROOT_KEY, subject, root.key(), random);
            all.addSlot(ByteString.copyFrom(slot));
        }
        ByteString slots = all.build().toByteString();
        SignedBytes signed = SignedBytes.sign(SIGNATURE_PURPOSE, slots, signer);
        return Grant.newBuilder()
                .setSlots(slots)
                .setSignature(signed.signature())
                .addAllChain(signed.chain())
                .build();
    }

    /** Returns a key that verifies the grant and decrypts it with this agent's private key. */
    public static PieceKey pieceKey(Grant grant, TlsMaterial tls) {
        return piece -> {
            try {
                PeerIdentity signer = new SignedBytes(grant.getSignature(), grant.getChainList())
                        .verify(SIGNATURE_PURPOSE, grant.getSlots(), tls);
                boolean authorized = signer.role().equals(PeerIdentity.OPERATOR_ROLE)
                        || signer.role().equals(PeerIdentity.AGENT_ROLE)
                                && signer.id().equals(piece.record().client().toString());
                if (!authorized) {
                    throw invalidGrant(piece, signer + " has signed it, without permission");
                }
                return Reference.of(piece.root(), decryptRootKey(piece, grant, tls));
            } catch (GeneralSecurityException | InvalidProtocolBufferException | FormatException e) {
                throw invalidGrant(piece, String.valueOf(e.getMessage()));
            }
        };
    }

    /** Like {@link #pieceKey}, but accepts only an operator's grant, so a compromised client cannot hand out forged settings. */
    public static PieceKey operatorGrantedKey(Grant grant, TlsMaterial tls) {
        return piece -> {
            try {
                new SignedBytes(grant.getSignature(), grant.getChainList())
                        .requireOperator(SIGNATURE_PURPOSE, grant.getSlots(), tls);
            } catch (GeneralSecurityException e) {
                throw invalidGrant(piece, String.valueOf(e.getMessage()));
            }
            return pieceKey(grant, tls).open(piece);
        };
    }

    private static byte[] decryptRootKey(PieceHeader piece, Grant grant, TlsMaterial tls)
            throws WrongKey, InvalidProtocolBufferException {
        List<ByteString> slots = GrantSlots.parseFrom(grant.getSlots()).getSlotList();
        for (ByteString slot : slots.subList(0, Math.min(slots.size(), MAX_READERS))) {
            try {
                return KeySlot.open(
                        slot.toByteArray(),
                        tls.key(),
                        KeySlot.Content.ROOT_KEY,
                        piece.id().bytes());
            } catch (WrongKey e) {
                // This slot is for the client's agent at the other site.
            }
        }
        throw invalidGrant(piece, "it is not for " + tls.identity());
    }

    private static WrongKey invalidGrant(PieceHeader piece, String reason) {
        return new WrongKey("backup %s of client %s with the grant that came: %s"
                .formatted(piece.record().piece(), piece.record().clientName(), reason));
    }
}
