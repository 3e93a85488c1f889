package io.holdfast.agent.orders;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.LendOrder;
import io.holdfast.agent.proto.v1.Permit;
import io.holdfast.agent.proto.v1.PermitClient;
import io.holdfast.agent.proto.v1.PermitClients;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Signs and verifies permits, which list one data owner's clients and their agent keys. Listed clients grant their pieces to each
 * other on a node's request. The signing key is certified for this purpose only, which needs the passphrase, so no node can create
 * a permit or add a reader. Stateless.
 */
public final class OwnerPermitCrypto {
    public static final String SIGNER_ID_PREFIX = "permit.";

    private static final String SIGNATURE_PURPOSE = "holdfast permit 1";

    private OwnerPermitCrypto() {}

    /** Signs a permit for these clients and their agents' keys. */
    public static Permit sign(Map<UUID, List<PublicKey>> clients, TlsMaterial signer) {
        PermitClients.Builder all = PermitClients.newBuilder();
        new TreeMap<>(clients)
                .forEach((id, keys) ->
                        all.addClientBuilder().setId(WireCodec.bytes(id)).addAllKey(encodeKeys(keys)));
        ByteString bytes = all.build().toByteString();
        SignedBytes signed = SignedBytes.sign(SIGNATURE_PURPOSE, bytes, signer);
        return Permit.newBuilder()
                .setClients(bytes)
                .setSignature(signed.signature())
                .addAllChain(signed.chain())
                .build();
    }

    /** Returns the permit stored in an owner's resource; an empty permit if it is missing or malformed. */
    public static Permit of(Resource owner) {
        try {
            return Permit.parseFrom(
                    Base64.getDecoder().decode(owner.optional().getOrDefault(OwnerResource.PERMIT, "")));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            return Permit.getDefaultInstance();
        }
    }

    /** Whether the permit names a client or key that is not in {@code allowed}. */
    public static boolean exceeds(Permit permit, Map<UUID, List<PublicKey>> allowed) {
        return clients(permit).entrySet().stream().anyMatch(named -> {
            List<PublicKey> keys = allowed.get(named.getKey());
            return keys == null || !encodeKeys(keys).containsAll(named.getValue());
        });
    }

    public static List<ByteString> encodeKeys(List<PublicKey> keys) {
        return keys.stream().map(key -> ByteString.copyFrom(key.getEncoded())).toList();
    }

    /** Returns the permit's clients and their encoded agent keys, unverified; empty if it is malformed. */
    public static Map<UUID, List<ByteString>> clients(Permit permit) {
        try {
            Map<UUID, List<ByteString>> all = new HashMap<>();
            for (PermitClient client :
                    PermitClients.parseFrom(permit.getClients()).getClientList()) {
                all.put(WireCodec.uuid(client.getId(), "client id"), client.getKeyList());
            }
            return Collections.unmodifiableMap(all);
        } catch (InvalidProtocolBufferException | FormatException e) {
            return Map.of();
        }
    }

    /**
     * Verifies the permit, and grants one of this client's pieces to another client that it lists.
     *
     * @throws RuntimeException that tells the caller why the grant is refused
     */
    public static Grant issueGrant(LendOrder order, ClientKeys keys, TlsMaterial tls) throws IOException {
        try {
            Permit permit = order.getPermit();
            PeerIdentity signer = new SignedBytes(permit.getSignature(), permit.getChainList())
                    .verify(SIGNATURE_PURPOSE, permit.getClients(), tls);
            if (!signer.role().equals(PeerIdentity.OPERATOR_ROLE)
                    || !signer.id().startsWith(SIGNER_ID_PREFIX)) {
                throw refusal(signer + " has signed its permit, without permission");
            }
            Map<UUID, List<ByteString>> clients = clients(permit);
            PieceHeader piece = PieceHeader.parse(order.getFrame().toByteArray());
            List<ByteString> named = clients.get(WireCodec.uuid(order.getReader(), "client id"));
            if (named == null
                    || !clients.containsKey(piece.record().client())
                    || !piece.record().client().toString().equals(tls.identity().id())) {
                throw refusal("it is another client's, or the permit does not name both clients");
            }
            List<PublicKey> readers = new ArrayList<>();
            for (ByteString key : named) {
                readers.add(DerValidator.publicKey("EC", key.toByteArray()));
            }
            return ReadGrantCrypto.create(piece, piece.open(keys), readers, tls);
        } catch (GeneralSecurityException | WrongKey e) {
            throw refusal(String.valueOf(e.getMessage()));
        }
    }

    private static RuntimeException refusal(String reason) {
        return RpcErrors.refused(
                "Refused to lend a backup: " + reason, "Let an administrator renew the owner's permit");
    }
}
