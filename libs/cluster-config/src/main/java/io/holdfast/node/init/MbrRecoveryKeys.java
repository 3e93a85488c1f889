package io.holdfast.node.init;

import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.MbrFormat;
import io.holdfast.transport.auth.EncryptedKeyFile;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.Pem;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The keys in an MBR file that let a bare machine recover with the passphrase alone: the member CA, encrypted as in every
 * {@code ca} folder, and the cluster key, encrypted for that CA. A node can produce them without the passphrase.
 *
 * @param clusterKey the private half, as a {@link KeySlot} in base64
 */
public record MbrRecoveryKeys(EscrowedFiles issuer, PublicKey clusterPublicKey, String clusterKey) {
    public static final String MISSING_KEYS_ADVICE =
            "A node writes them into its mbr.json when it starts with the folder ca, of any operator, beside its node.yml.";

    public static MbrRecoveryKeys of(EscrowedFiles issuer, UUID cluster, KeyPair clusterKey, SecureRandom random) {
        PublicKey holder = Pem.certificates(issuer.files().getOrDefault("ca/cert.pem", ""))
                .getFirst()
                .getPublicKey();
        return new MbrRecoveryKeys(
                issuer,
                clusterKey.getPublic(),
                Base64.getEncoder()
                        .encodeToString(KeySlot.sealFor(
                                holder,
                                KeySlot.Content.CLUSTER_KEY,
                                KeySlot.subject(cluster),
                                clusterKey.getPrivate().getEncoded(),
                                random)));
    }

    /**
     * Reads the keys from the text of an MBR file; empty if it has none.
     *
     * @throws FormatException if they are damaged
     */
    public static Optional<MbrRecoveryKeys> fromMbrText(String mbrText) {
        return MbrFormat.keys(mbrText).map(MbrRecoveryKeys::fromJson);
    }

    public static MbrRecoveryKeys fromJson(Json json) {
        JsonView view = json.view();
        return new MbrRecoveryKeys(
                new EscrowedFiles(view.get("issuer").strings()),
                EcKeys.publicKey(view.string("clusterPublicKey")),
                view.string("clusterKey"));
    }

    /** Returns a copy with the domain key's keyring; empty if that key was signed by a different member CA. */
    public Optional<MbrRecoveryKeys> withKeyringOf(DomainKeyResource holder) {
        Map<String, String> files = new HashMap<>(issuer.files());
        files.put(
                EscrowedFiles.CA_KEY_PATH,
                EncryptedKeyFile.ofIssuer(KeyringSlots.keyring(holder).orElseThrow()));
        return Pem.certificates(KeyringSlots.signerPem(holder))
                        .equals(Pem.certificates(files.getOrDefault(EscrowedFiles.CA_CERTIFICATE_PATH, "")))
                ? Optional.of(new MbrRecoveryKeys(new EscrowedFiles(files), clusterPublicKey, clusterKey))
                : Optional.empty();
    }

    /** Decrypts the cluster key with the member CA's private key. */
    public KeyPair openClusterKey(PrivateKey issuerKey, UUID cluster) throws WrongKey {
        byte[] pkcs8 = KeySlot.open(
                Base64.getDecoder().decode(clusterKey),
                issuerKey,
                KeySlot.Content.CLUSTER_KEY,
                KeySlot.subject(cluster));
        return new KeyPair(
                clusterPublicKey, EcKeys.privateKey(Base64.getEncoder().encodeToString(pkcs8)));
    }

    public Json toJson() {
        return Json.object()
                .put("issuer", Json.strings(issuer.files()))
                .put("clusterPublicKey", EcKeys.toBase64(clusterPublicKey))
                .put("clusterKey", clusterKey)
                .build();
    }
}
