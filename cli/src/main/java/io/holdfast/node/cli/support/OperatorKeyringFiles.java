package io.holdfast.node.cli.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.KeyringFolder;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.EncryptedKeyFile;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/** Keeps the passphrase-protected files of an administrator's folder up to date: {@code ca}, and {@code init}'s MBR and root CA. */
public final class OperatorKeyringFiles {
    private static final String MBR_FILE = "mbr.json";
    private static final String SEALED_KEY_FILE = "key.sealed";

    private OperatorKeyringFiles() {}

    /** Fetches the leader's keyring if it differs from the folder's. A failure only produces a notice. */
    static void syncWithLeader(OperatorContext context, ClusterClient.NodeHealth leader, Consumer<String> notes) {
        HealthView health = leader.health();
        KeyringFolder folder = new KeyringFolder(context.clusterDir());
        if (health == null || health.keyring() == null || !folder.hasMemberCa()) {
            return;
        }
        try {
            if (!folder.keyring().map(Keyring::fingerprint).equals(Optional.of(health.keyring()))) {
                Optional<DomainKeyResource> holder = KeyringSlots.keyringHolder(
                                DomainKeySupport.toDomainKeys(leader.api().resources(Resource.Type.DOMAIN_KEY.word())))
                        .filter(key -> !key.slots().isEmpty());
                if (holder.isPresent()) {
                    installKeyring(context, holder.get(), Epoch.parse(health.epoch()));
                }
            }
        } catch (IOException | FormatException | ApiException e) {
            notes.accept("The passphrases have changed, and the earlier ones still open %s: %s."
                    .formatted(folder.home(), ErrorText.of(e)));
        }
    }

    /** @param holder the key that holds the keyring, in a cluster state of this epoch */
    public static void installKeyring(OperatorContext context, DomainKeyResource holder, Epoch epoch)
            throws IOException {
        KeyringFolder folder = new KeyringFolder(context.clusterDir());
        Keyring next = KeyringSlots.keyring(holder).orElse(null);
        if (next == null
                || !folder.hasMemberCa()
                || folder.keyring().filter(own -> !next.supersedes(own, epoch)).isPresent()) {
            return;
        }
        Path root = ClusterFolderLayout.memberCaFolder(folder.home()).resolve("ca.pem");
        if (!KeyringSlots.isSigned(holder, Pem.readCertificates(root).getFirst(), RevocationLookup.NONE)) {
            throw new IOException("this cluster's CA has not signed the change");
        }
        // Write the ca folder last, so that an interrupted update is retried.
        updateRootKey(folder.home(), next);
        updateMbr(folder.home(), holder);
        folder.updateFrom(holder, epoch);
    }

    private static Path rootKeyFile(Path home) {
        return ClusterFolderLayout.rootCaFolder(home).resolve(SEALED_KEY_FILE);
    }

    private static Optional<Keyring> keyringIn(Path file) throws IOException {
        return textOf(file).flatMap(EncryptedKeyFile::keyring);
    }

    /** Empty for a file that is missing or garbled. Such a copy has no keys to keep up to date, and must not stop a command. */
    private static Optional<String> textOf(Path file) throws IOException {
        try {
            return Files.isRegularFile(file) ? Optional.of(InputFiles.readText(file)) : Optional.empty();
        } catch (InputFiles.Refused _) {
            return Optional.empty();
        }
    }

    private static void updateRootKey(Path home, Keyring next) throws IOException {
        Path file = rootKeyFile(home);
        if (keyringIn(file).filter(next::hasSecretsOf).isPresent()) {
            DurableFile.writePrivate(
                    file, EncryptedKeyFile.withKeyring(file, next).getBytes(UTF_8));
        }
    }

    private static void updateMbr(Path home, DomainKeyResource holder) throws IOException {
        Optional<MbrRecoveryKeys> next = mbrKeys(home).flatMap(old -> old.withKeyringOf(holder));
        if (next.isPresent()) {
            writeMbrKeys(home, next.get());
        }
    }

    private static Optional<MbrRecoveryKeys> mbrKeys(Path home) throws IOException {
        return textOf(home.resolve(MBR_FILE)).flatMap(MbrRecoveryKeys::fromMbrText);
    }

    private static void writeMbrKeys(Path home, MbrRecoveryKeys next) throws IOException {
        Path file = home.resolve(MBR_FILE);
        String text = InputFiles.readText(file);
        String line = MbrFormat.keysLine(
                MbrRecoveryKeys.fromMbrText(text).orElseThrow().toJson());
        DurableFile.writePrivate(
                file, text.replace(line, MbrFormat.keysLine(next.toJson())).getBytes(UTF_8));
    }

    /** The cluster key in the folder's MBR; empty when there is none for this CA. */
    public static Optional<KeyPair> clusterKey(Path home, CertificateAuthority memberCa) throws IOException {
        Optional<MbrRecoveryKeys> keys = mbrKeys(home);
        try {
            return keys.isEmpty()
                    ? Optional.empty()
                    : Optional.of(
                            keys.get().openClusterKey(memberCa.credentials().key(), memberCa.cluster()));
        } catch (WrongKey e) {
            return Optional.empty();
        }
    }

    /** Re-encrypts the keys in the folder's MBR for the folder's current CA. */
    public static void rekeyMbr(OperatorContext context, KeyPair clusterKey) throws IOException {
        Path home = context.clusterDir();
        writeMbrKeys(
                home,
                MbrRecoveryKeys.of(
                        EscrowedFiles.readMemberCa(home), context.cluster(), clusterKey, new SecureRandom()));
    }

    /**
     * Re-encrypts a root CA under the keyring's current master secret. A failure only produces a notice, since its disk may be
     * read-only.
     */
    public static void resealRoot(
            Path folder, CertificateAuthority root, Keyring.Unlocked keyring, Consumer<String> notes) {
        try {
            DurableFile.writePrivate(
                    folder.resolve(SEALED_KEY_FILE),
                    EncryptedKeyFile.of(root.credentials().key(), keyring, new SecureRandom())
                            .getBytes(UTF_8));
        } catch (IOException e) {
            notes.accept("The root CA in %s keeps its earlier passphrase: %s.".formatted(folder, ErrorText.of(e)));
        }
    }

    /** Re-encrypts under the keyring a root CA that was not taken offline and is still encrypted with this passphrase itself. */
    public static void migrateRootKey(Path home, char[] passphrase, Keyring.Unlocked keyring) throws IOException {
        Path file = rootKeyFile(home);
        if (!Files.isRegularFile(file) || keyringIn(file).isPresent()) {
            return;
        }
        SecureRandom random = new SecureRandom();
        try {
            CertificateAuthority root =
                    CertificateAuthority.open(file.resolveSibling(""), passphrase, InstantSource.system(), random);
            DurableFile.writePrivate(
                    file,
                    EncryptedKeyFile.of(root.credentials().key(), keyring, random)
                            .getBytes(UTF_8));
        } catch (WrongPassphrase e) {
            // The root CA keeps its original passphrase, as an offline one does.
        }
    }
}
