package io.holdfast.node.init;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The slots that a change of passphrase adds to a domain key: the {@link Keyring}, which the default key holds, and the member CA's
 * signature. Only a passphrase opens that CA, so the signature shows that the writer knew one.
 */
public final class KeyringSlots {
    private static final String KEYRING_SLOT = "keyring";
    private static final String SIGNER_SLOT = "signer";
    private static final String SIGNATURE_SLOT = DomainKeyResource.SIGNATURE;
    private static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";

    private KeyringSlots() {}

    /** The keyring in this key, if it has one. @throws FormatException when that is damaged */
    public static Optional<Keyring> keyring(DomainKeyResource key) {
        return Optional.ofNullable(key.slots().get(KEYRING_SLOT)).map(Keyring::parse);
    }

    /** The keyring of the cluster with these keys; empty until its passphrase is first changed. */
    public static Optional<Keyring> keyring(Collection<DomainKeyResource> keys) {
        return keyringHolder(keys).flatMap(KeyringSlots::keyring);
    }

    /** Returns the default domain key, which holds the keyring if there is one. */
    public static Optional<DomainKeyResource> keyringHolder(Collection<DomainKeyResource> keys) {
        return keys.stream()
                .filter(key -> key.name().equals(ClusterFolderCreator.DEFAULT_DOMAIN_KEY))
                .findFirst();
    }

    /** Returns a copy with the keyring set. The caller must sign it. */
    public static DomainKeyResource withKeyring(DomainKeyResource key, Keyring keyring) {
        return key.withSlot(KEYRING_SLOT, keyring.bytes());
    }

    /** Whether a key's recovery key opens through the keyring, and not with a passphrase itself. */
    public static boolean isUnderMasterSecret(DomainKeyResource key) {
        byte[] slot = key.slots().get(UnlockedDomainKeys.RECOVERY_SLOT);
        return slot != null && KeySlot.isUnderMasterSecret(slot);
    }

    /** Whether a key's recovery key is under the keyring's current master secret, and not one from before a rotation. */
    public static boolean isUnderCurrentSecret(DomainKeyResource key, Keyring.Unlocked keyring) throws IOException {
        try {
            var _ = RecoveryKey.open(key.domain(), UnlockedDomainKeys.recoverySlot(key), keyring.secret());
            return true;
        } catch (WrongPassphrase e) {
            return false;
        }
    }

    /** Copies a key under another name, without the keyring. The caller must sign the copy. */
    public static DomainKeyResource copyAs(DomainKeyResource key, String name) {
        SortedMap<String, byte[]> slots = new TreeMap<>(key.slots());
        slots.remove(KEYRING_SLOT);
        return new DomainKeyResource(name, key.domain(), key.keyEpoch(), slots);
    }

    public static DomainKeyResource sign(DomainKeyResource key, CertificateAuthority memberCa) {
        DomainKeyResource named =
                key.withSlot(SIGNER_SLOT, Pem.text(memberCa.chain()).getBytes(UTF_8));
        try {
            Signature signature = Signature.getInstance(SIGNATURE_ALGORITHM);
            signature.initSign(memberCa.credentials().key());
            signature.update(signedBytes(named));
            return named.withSlot(SIGNATURE_SLOT, signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK cannot sign with " + SIGNATURE_ALGORITHM, e);
        }
    }

    /** The certificate that a key names as its signer, in PEM; not verified. */
    public static String signerPem(DomainKeyResource key) {
        return new String(key.slots().getOrDefault(SIGNER_SLOT, new byte[0]), UTF_8);
    }

    /** Whether a member CA of the cluster with this root has signed the key as it is. */
    public static boolean isSigned(DomainKeyResource key, X509Certificate root, RevocationLookup revocations) {
        try {
            X509Certificate signer = Pem.certificates(signerPem(key)).getFirst();
            signer.verify(root.getPublicKey());
            revocations.check(
                    IssuerIdentity.from(signer).subject(), signer.getNotBefore().toInstant());
            Signature signature = Signature.getInstance(SIGNATURE_ALGORITHM);
            signature.initVerify(signer.getPublicKey());
            signature.update(signedBytes(key));
            return signature.verify(key.slots().getOrDefault(SIGNATURE_SLOT, new byte[0]));
        } catch (GeneralSecurityException | FormatException e) {
            return false;
        }
    }

    private static byte[] signedBytes(DomainKeyResource key) {
        SortedMap<String, String> slots = new TreeMap<>();
        for (Map.Entry<String, byte[]> slot : key.slots().entrySet()) {
            slots.put(slot.getKey(), Base64.getEncoder().encodeToString(slot.getValue()));
        }
        slots.remove(SIGNATURE_SLOT);
        Json fields = Json.object()
                .put("name", key.name())
                .put("domain", key.domain())
                .put("keyEpoch", key.keyEpoch())
                .put("slots", Json.strings(slots))
                .build();
        return ("holdfast-domain-key-1\n" + fields.print()).getBytes(UTF_8);
    }
}
