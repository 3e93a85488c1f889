package io.holdfast.node.init;

import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.DomainKeyResource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Opens and creates dedup domains' keys with a passphrase: through the {@link Keyring}, or directly where the cluster has never
 * changed its passphrase. Decrypts the keyring once. Not thread-safe.
 */
public final class DomainKeyOpener {
    private final Optional<Keyring> keyring;
    private final char[] passphrase;
    private Keyring.@Nullable Unlocked unlockedKeyring;

    /** The passphrase is not copied; the caller must wipe it when done with this opener. */
    public DomainKeyOpener(Optional<Keyring> keyring, char[] passphrase) {
        this.keyring = keyring;
        this.passphrase = passphrase;
    }

    /** Creates an opener without a passphrase, for keys that are all protected by this keyring. */
    public static DomainKeyOpener of(Keyring.Unlocked keyring) {
        DomainKeyOpener opener = new DomainKeyOpener(Optional.of(keyring.keyring()), new char[0]);
        opener.unlockedKeyring = keyring;
        return opener;
    }

    public static DomainKeyOpener of(Collection<DomainKeyResource> domainKeys, char[] passphrase) {
        return new DomainKeyOpener(KeyringSlots.keyring(domainKeys), passphrase);
    }

    /** The decrypted keyring; empty when there is none. */
    public Optional<Keyring.Unlocked> unlockKeyring() throws WrongPassphrase {
        if (unlockedKeyring == null && keyring.isPresent()) {
            unlockedKeyring = keyring.get().unlock(passphrase);
        }
        return Optional.ofNullable(unlockedKeyring);
    }

    public RecoveryKey openRecoveryKey(UUID domain, byte[] slot) throws WrongPassphrase {
        if (!KeySlot.isUnderMasterSecret(slot)) {
            return RecoveryKey.open(domain, slot, passphrase);
        }
        return unlockKeyring()
                .orElseThrow(() -> new WrongPassphrase("The key needs a keyring from after the passphrase was changed"))
                .open(secret -> RecoveryKey.open(domain, slot, secret));
    }

    /** Opens a domain. @throws IOException when the resource lacks a slot, or they do not fit together */
    public UnlockedDomainKeys open(DomainKeyResource key) throws IOException, WrongPassphrase {
        return UnlockedDomainKeys.of(key, openRecoveryKey(key.domain(), UnlockedDomainKeys.recoverySlot(key)));
    }

    /** Re-encrypts a key for this opener's passphrase. Without a keyring, the caller must have verified the passphrase. */
    public DomainKeyResource reseal(DomainKeyResource key, UnlockedDomainKeys opened, SecureRandom random)
            throws WrongPassphrase {
        return unlockKeyring()
                .map(ring -> opened.resealed(key, ring, random))
                .orElseGet(() -> key.withSlot(
                        UnlockedDomainKeys.RECOVERY_SLOT, opened.recoveryKey().seal(key.domain(), passphrase, random)));
    }

    /** The resource of a new domain. Without a keyring, the caller must have checked the passphrase. */
    public DomainKeyResource createDomainKey(String name, UUID domain, SecureRandom random) throws WrongPassphrase {
        return unlockKeyring()
                .map(ring -> UnlockedDomainKeys.create(name, domain, ring, random))
                .orElseGet(() -> UnlockedDomainKeys.create(name, domain, passphrase, random));
    }
}
