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
    private static final String KEYRING = "keyring";
    private static final String SIGNER = "signer";
    private static final String SIGNATURE = DomainKeyResource.SIGNATURE;
    private static final String ALGORITHM = "SHA256withECDSA";

    private KeyringSlots() {}

    /** The keyring in this key, if it has one. @throws FormatException when that is damaged */
    public static Optional<Keyring> keyring(DomainKeyResource key) {
        return Optional.ofNullable(key.slots().get(KEYRING)).map(Keyring::parse);
    }

    /** The keyring of the cluster with these keys; empty until its passphrase is first changed. */
    public static Optional<Keyring> keyring(Collection<DomainKeyResource> all) {
        return holder(all).flatMap(KeyringSlots::keyring);
    }

    /** Returns the default domain key, which holds the keyring if there is one. */
    public static Optional<DomainKeyResource> holder(Collection<DomainKeyResource> all) {
        return all.stream()
                .filter(key -> key.name().equals(ClusterFolderCreator.DOMAIN_KEY))
                .findFirst();
    }

    /** Returns a copy with the keyring set. The caller must sign it. */
    public static DomainKeyResource with(DomainKeyResource key, Keyring keyring) {
        return key.withSlot(KEYRING, keyring.bytes());
    }

    /** Whether a key's recovery key opens through the keyring, and not with a passphrase itself. */
    public static boolean isUnderMasterSecret(DomainKeyResource key) {
        byte[] slot = key.slots().get(UnlockedDomainKeys.RECOVERY);
        return slot != null && KeySlot.isUnderMasterSecret(slot);
    }

    /** Whether a key's recovery key is under the keyring's current master secret, and not one from before a rotation. */
    public static boolean isUnderCurrentSecret(DomainKeyResource key, Keyring.Unlocked keyring)
            throws IOException {
        try {
            var _ =
                    RecoveryKey.open(
                            key.domain(), UnlockedDomainKeys.recoverySlot(key), keyring.secret());
            return true;
        } catch (WrongPassphrase e) {
            return false;
        }
    }

    /** Copies a key under another name, without the keyring. The caller must sign the copy. */
    public static DomainKeyResource copy(DomainKeyResource key, String name) {
        SortedMap<String, byte[]> slots = new TreeMap<>(key.slots());
        slots.remove(KEYRING);
        return new DomainKeyResource(name, key.domain(), key.keyEpoch(), slots);
    }

    public static DomainKeyResource signed(DomainKeyResource key, CertificateAuthority members) {
        DomainKeyResource named = key.withSlot(SIGNER, Pem.text(members.chain()).getBytes(UTF_8));
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initSign(members.credentials().key());
            signature.update(signedBytes(named));
            return named.withSlot(SIGNATURE, signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK cannot sign with " + ALGORITHM, e);
        }
    }

    /** The certificate that a key names as its signer, in PEM; not verified. */
    static String signer(DomainKeyResource key) {
        return new String(key.slots().getOrDefault(SIGNER, new byte[0]), UTF_8);
    }

    /** Whether a member CA of the cluster with this root has signed the key as it is. */
    public static boolean isSigned(
            DomainKeyResource key, X509Certificate root, RevocationLookup revocations) {
        try {
            X509Certificate signer = Pem.certificates(signer(key)).getFirst();
            signer.verify(root.getPublicKey());
            revocations.check(
                    IssuerIdentity.from(signer).subject(), signer.getNotBefore().toInstant());
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initVerify(signer.getPublicKey());
            signature.update(signedBytes(key));
            return signature.verify(key.slots().getOrDefault(SIGNATURE, new byte[0]));
        } catch (GeneralSecurityException | FormatException e) {
            return false;
        }
    }

    private static byte[] signedBytes(DomainKeyResource key) {
        SortedMap<String, String> slots = new TreeMap<>();
        for (Map.Entry<String, byte[]> slot : key.slots().entrySet()) {
            slots.put(slot.getKey(), Base64.getEncoder().encodeToString(slot.getValue()));
        }
        slots.remove(SIGNATURE);
        Json fields =
                Json.object()
                        .put("name", key.name())
                        .put("domain", key.domain())
                        .put("keyEpoch", key.keyEpoch())
                        .put("slots", Json.strings(slots))
                        .build();
        return ("holdfast-domain-key-1\n" + fields.print()).getBytes(UTF_8);
    }
}
