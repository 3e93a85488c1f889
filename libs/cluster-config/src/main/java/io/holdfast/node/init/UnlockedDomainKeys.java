package io.holdfast.node.init;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.DomainKeyResource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The decrypted keys of a dedup domain: its recovery key and its clients' shared secret. The cluster state stores both encrypted,
 * in the slots {@code recovery} and {@code secret}.
 */
@SuppressWarnings("ArrayRecordComponent")
public record UnlockedDomainKeys(RecoveryKey recoveryKey, byte[] secret) {
    static final String RECOVERY_SLOT = "recovery";
    static final String SECRET_SLOT = "secret";

    /** Generates the keys of a new domain, encrypted with the passphrase, which the caller must wipe. */
    public static DomainKeyResource create(String name, UUID domain, char[] passphrase, SecureRandom random) {
        RecoveryKey recovery = RecoveryKey.create(random);
        return create(name, domain, recovery, recovery.seal(domain, passphrase, random), random);
    }

    /** Generates the keys of a new domain, encrypted with the keyring's master secret. */
    public static DomainKeyResource create(String name, UUID domain, Keyring.Unlocked keyring, SecureRandom random) {
        RecoveryKey recovery = RecoveryKey.create(random);
        return create(name, domain, recovery, recovery.seal(domain, keyring, random), random);
    }

    private static DomainKeyResource create(
            String name, UUID domain, RecoveryKey recovery, byte[] sealed, SecureRandom random) {
        return DomainKeyResource.of(
                name,
                domain,
                1,
                Map.of(
                        RECOVERY_SLOT,
                        sealed,
                        SECRET_SLOT,
                        KeySlot.sealFor(
                                recovery.publicKey(),
                                KeySlot.Content.DOMAIN_SECRET,
                                KeySlot.subject(domain),
                                ClientKeys.newSecret(random),
                                random)));
    }

    /**
     * Opens the resource of a domain whose passphrase was never changed. {@link DomainKeyOpener} opens any.
     *
     * @throws WrongPassphrase when the passphrase is wrong
     * @throws IOException when the resource lacks a slot, or they do not fit together
     */
    public static UnlockedDomainKeys open(DomainKeyResource key, char[] passphrase)
            throws IOException, WrongPassphrase {
        return new DomainKeyOpener(Optional.empty(), passphrase).open(key);
    }

    /** The resource of this domain, with its recovery key under the keyring's master secret. It must be signed afterwards. */
    public DomainKeyResource resealed(DomainKeyResource key, Keyring.Unlocked keyring, SecureRandom random) {
        return key.withSlot(RECOVERY_SLOT, recoveryKey.seal(key.domain(), keyring, random));
    }

    static byte[] recoverySlot(DomainKeyResource key) throws IOException {
        return requireSlot(key, RECOVERY_SLOT);
    }

    private static byte[] requireSlot(DomainKeyResource key, String name) throws IOException {
        byte[] slot = key.slots().get(name);
        if (slot == null) {
            throw new IOException("Domain key " + key.name() + " has no slots 'recovery' and 'secret'.");
        }
        return slot;
    }

    static UnlockedDomainKeys of(DomainKeyResource key, RecoveryKey opened) throws IOException {
        byte[] secret = requireSlot(key, SECRET_SLOT);
        try {
            return new UnlockedDomainKeys(
                    opened,
                    KeySlot.open(
                            secret, opened.privateKey(), KeySlot.Content.DOMAIN_SECRET, KeySlot.subject(key.domain())));
        } catch (WrongKey e) {
            throw new IOException("Domain key " + key.name() + ": " + e.getMessage(), e);
        }
    }
}
