package io.holdfast.node.init;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.DomainKeyResource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Map;
import java.util.UUID;

/**
 * The decrypted keys of a dedup domain: its recovery key and its clients' shared secret. The cluster state stores both encrypted,
 * in the slots {@code recovery} and {@code secret}.
 */
@SuppressWarnings("ArrayRecordComponent")
public record UnlockedDomainKeys(RecoveryKey recoveryKey, byte[] secret) {
    static final String RECOVERY = "recovery";
    private static final String SECRET = "secret";

    /** The resource of a new domain. The caller wipes the passphrase. */
    public static DomainKeyResource create(
            String name, UUID domain, char[] passphrase, SecureRandom random) {
        RecoveryKey recovery = RecoveryKey.create(random);
        return DomainKeyResource.of(
                name,
                domain,
                1,
                Map.of(
                        RECOVERY,
                        recovery.sealed(domain, passphrase, random),
                        SECRET,
                        KeySlot.sealFor(
                                recovery.publicKey(),
                                KeySlot.Content.DOMAIN_SECRET,
                                KeySlot.subject(domain),
                                ClientKeys.newSecret(random),
                                random)));
    }

    /**
     * Opens a domain's resource.
     *
     * @throws WrongPassphrase when the passphrase does not
     * @throws IOException when the resource lacks a slot, or they do not fit together
     */
    public static UnlockedDomainKeys open(DomainKeyResource key, char[] passphrase)
            throws IOException, WrongPassphrase {
        byte[] recovery = key.slots().get(RECOVERY);
        byte[] secret = key.slots().get(SECRET);
        if (recovery == null || secret == null) {
            throw new IOException(
                    "Domain key " + key.name() + " has no slots 'recovery' and 'secret'.");
        }
        RecoveryKey opened = RecoveryKey.open(key.domain(), recovery, passphrase);
        try {
            return new UnlockedDomainKeys(
                    opened,
                    KeySlot.open(
                            secret,
                            opened.privateKey(),
                            KeySlot.Content.DOMAIN_SECRET,
                            KeySlot.subject(key.domain())));
        } catch (WrongKey e) {
            throw new IOException("Domain key " + key.name() + ": " + e.getMessage(), e);
        }
    }
}
