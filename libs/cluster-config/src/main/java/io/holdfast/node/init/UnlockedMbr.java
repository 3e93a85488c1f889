package io.holdfast.node.init;

import io.holdfast.chunk.LegacyFormatMessage;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.InputFiles;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.LegacyIdentityDetector;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** An MBR file whose {@link MbrRecoveryKeys} are decrypted and whose signature is verified. Closing it wipes the passphrase. */
public final class UnlockedMbr implements AutoCloseable {
    private static final Duration TEMPORARY_VALIDITY = Duration.ofHours(1);

    private final Mbr mbr;
    private final MbrRecoveryKeys keys;
    private final CertificateAuthority memberCa;
    private final KeyPair clusterKey;
    private final char[] passphrase;
    private final DomainKeyOpener domainKeyOpener;
    private final InstantSource clock;

    private UnlockedMbr(
            Mbr mbr,
            MbrRecoveryKeys keys,
            CertificateAuthority memberCa,
            KeyPair clusterKey,
            char[] passphrase,
            InstantSource clock) {
        this.mbr = mbr;
        this.keys = keys;
        this.memberCa = memberCa;
        this.clusterKey = clusterKey;
        this.passphrase = passphrase.clone();
        this.domainKeyOpener = new DomainKeyOpener(keys.issuer().keyring(), this.passphrase);
        this.clock = clock;
    }

    /**
     * Refuses a file that has no keys, so that nobody is asked for a passphrase in vain.
     *
     * @throws IOException also when the file is missing or damaged
     */
    public static void requireKeys(Path file) throws IOException {
        var _ = MbrNodeBootstrap.readUnverified(file);
        if (MbrFormat.keys(InputFiles.readText(file)).isEmpty()) {
            // Where format 1 kept the root certificate: in a node's folder, and in that of init.
            for (String identity : List.of("identity", "ca/root")) {
                LegacyIdentityDetector.requireNotLegacy(file.resolveSibling(identity), "The MBR " + file);
            }
            throw missingKeysError(file);
        }
    }

    /** The file alone cannot tell format 1 from a later MBR without keys. */
    private static IOException missingKeysError(Path file) {
        return new IOException(
                ("The MBR %s has no keys: it is a witness', or of version 0.1, or of format 1. Nothing was changed."
                                + " %s A cluster of format 1 has no such keys, and this version of Holdfast can only import it. %s")
                        .formatted(file, MbrRecoveryKeys.MISSING_KEYS_ADVICE, LegacyFormatMessage.MIGRATION_ADVICE));
    }

    /**
     * Opens a file.
     *
     * @param passphrase is copied; the caller wipes its own
     * @throws IOException when the file is missing, damaged, or has no keys
     */
    public static UnlockedMbr open(Path file, char[] passphrase, InstantSource clock, SecureRandom random)
            throws IOException, WrongPassphrase {
        var _ = MbrNodeBootstrap.readUnverified(file);
        return open(InputFiles.readText(file), file, passphrase, clock, random);
    }

    /** Opens the text of an MBR. {@code file} is only used in error messages. */
    public static UnlockedMbr open(String text, Path file, char[] passphrase, InstantSource clock, SecureRandom random)
            throws IOException, WrongPassphrase {
        UUID cluster = MbrFormat.parseUnverified(text).cluster();
        Path sealed = Files.createTempDirectory("holdfast-mbr-");
        try {
            MbrRecoveryKeys keys = MbrRecoveryKeys.fromMbrText(text).orElseThrow(() -> missingKeysError(file));
            keys.issuer().save(sealed);
            CertificateAuthority memberCa =
                    CertificateAuthority.open(ClusterFolderLayout.memberCaFolder(sealed), passphrase, clock, random);
            PrivateKey key =
                    keys.openClusterKey(memberCa.credentials().key(), cluster).getPrivate();
            Mbr mbr = MbrFormat.parse(text, keys.clusterPublicKey());
            var _ = MbrFormat.parse(
                    MbrFormat.print(mbr, key), keys.clusterPublicKey()); // checks that the keys are a pair
            if (!memberCa.cluster().equals(cluster)) {
                throw new IOException("The MBR %s has the issuer of another cluster, %s. Name another copy of it."
                        .formatted(file, memberCa.cluster()));
            }
            return new UnlockedMbr(mbr, keys, memberCa, new KeyPair(keys.clusterPublicKey(), key), passphrase, clock);
        } catch (WrongKey | IllegalArgumentException e) {
            throw new IOException(
                    "The MBR %s and its keys do not match: %s. Name another copy of it."
                            .formatted(file, e.getMessage()),
                    e);
        } finally {
            ClusterFolderLayout.deleteRecursively(sealed);
        }
    }

    public Mbr mbr() {
        return mbr;
    }

    public CertificateAuthority memberCa() {
        return memberCa;
    }

    public EscrowedFiles sealedMemberCa() {
        return keys.issuer();
    }

    /** Returns the key pair that signs the MBR and encrypts copies of the cluster state. */
    public KeyPair clusterKey() {
        return clusterKey;
    }

    /** Opens a dedup domain with the same passphrase, and this file's keyring. */
    public UnlockedDomainKeys openDomain(DomainKeyResource key) throws IOException, WrongPassphrase {
        return domainKeyOpener.open(key);
    }

    /** Issues an in-memory identity that is valid for one hour. */
    public TlsMaterial temporaryIdentity(String role, String id, Instant notBefore) throws IOException {
        return toTlsMaterial(memberCa.enrol(role, id, notBefore, TEMPORARY_VALIDITY, List.of()));
    }

    public TlsMaterial toTlsMaterial(MemberCredentials credentials) throws IOException {
        try {
            return TlsMaterial.of(credentials, clock);
        } catch (CertificateException e) {
            throw new IOException(
                    "The MBR's issuer cannot issue a valid certificate at %s: %s. Check this machine's clock."
                            .formatted(clock.instant(), e.getMessage()),
                    e);
        }
    }

    /**
     * Writes an operator's folder, with the member CA and the enrolment keys of these domains.
     *
     * @param newest the MBR whose nodes the context names
     * @return the context's file
     */
    public Path writeOperatorFolder(
            Path home, Mbr newest, String name, MemberCredentials credentials, Map<UUID, UnlockedDomainKeys> domains)
            throws IOException {
        Path context = OperatorFolder.writeFiles(
                home, newest.name(), OperatorContext.nodesOf(newest), name, credentials, keys.issuer());
        for (Map.Entry<UUID, UnlockedDomainKeys> domain : domains.entrySet()) {
            DomainEnrolmentKey.of(domain.getKey(), domain.getValue())
                    .save(OperatorContext.read(context).identity());
        }
        return context;
    }

    @Override
    public void close() {
        Arrays.fill(passphrase, '\0');
    }
}
