package io.holdfast.agent.service;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.transport.auth.CertificateAuthority;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.util.UUID;

/** Keys of clients that share one dedup domain. */
public final class TestKeys {
    public static final UUID DOMAIN = new UUID(1, 2);
    public static final KeyPair RECOVERY = CertificateAuthority.generateKeyPair(new SecureRandom());
    private static final byte[] DOMAIN_SECRET = ClientKeys.newSecret(new SecureRandom());

    private TestKeys() {}

    public static ClientKeys of(UUID client) {
        return ClientKeys.create(DOMAIN, client, DOMAIN_SECRET, RECOVERY.getPublic(), new SecureRandom());
    }
}
