package io.holdfast.node.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.KeyringFolder;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.Resource;
import io.holdfast.standard.TextFiles;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.EncryptedKeyFile;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/** Keeps the passphrase-protected files of an administrator's folder up to date: {@code ca}, and {@code init}'s MBR and root CA. */
final class OperatorKeyringFiles {
    private OperatorKeyringFiles() {}

    /** Fetches the keyring if the leader has another one than the folder. A failure is only reported. */
    static void follow(
            OperatorContext context, ClusterClient.NodeHealth leader, Consumer<String> notes) {
        HealthView health = leader.health();
        KeyringFolder folder = new KeyringFolder(context.clusterDir());
        if (health == null || health.keyring() == null || !folder.hasIssuer()) {
            return;
        }
        try {
            if (!folder.keyring().map(Keyring::fingerprint).equals(Optional.of(health.keyring()))) {
                Optional<DomainKeyResource> holder =
                        KeyringSlots.holder(
                                        KeyCommand.keys(
                                                leader.api()
                                                        .resources(
                                                                Resource.Type.DOMAIN_KEY.word())))
                                .filter(key -> !key.slots().isEmpty());
                if (holder.isPresent()) {
                    adopt(context, holder.get(), Epoch.parse(health.epoch()));
                }
            }
        } catch (IOException | FormatException | ApiException e) {
            notes.accept(
                    "The passphrases have changed, and the earlier ones still open "
                            + folder.home()
                            + ": "
                            + ErrorText.of(e)
                            + ".");
        }
    }

    /** @param holder the key that holds the keyring, in a cluster state of this epoch */
    static void adopt(OperatorContext context, DomainKeyResource holder, Epoch epoch)
            throws IOException {
        KeyringFolder folder = new KeyringFolder(context.clusterDir());
        Keyring next = KeyringSlots.keyring(holder).orElse(null);
        if (next == null
                || !folder.hasIssuer()
                || folder.keyring().filter(own -> !next.supersedes(own, epoch)).isPresent()) {
            return;
        }
        Path root = ClusterFolderLayout.members(folder.home()).resolve("ca.pem");
        if (!KeyringSlots.isSigned(
                holder, Pem.readCertificates(root).getFirst(), RevocationLookup.NONE)) {
            throw new IOException("this cluster's CA has not signed the change");
        }
        // The folder ca last: until it is written, this is repeated.
        reviseRoot(folder.home(), next);
        reviseMbr(folder.home(), holder);
        folder.adopt(holder, epoch);
    }

    private static Path rootKey(Path home) {
        return ClusterFolderLayout.rootAuthority(home).resolve("key.sealed");
    }

    private static Optional<Keyring> keyringIn(Path file) throws IOException {
        return Files.isRegularFile(file)
                ? EncryptedKeyFile.keyring(TextFiles.decode(Files.readAllBytes(file)))
                : Optional.empty();
    }

    private static void reviseRoot(Path home, Keyring next) throws IOException {
        Path file = rootKey(home);
        if (keyringIn(file).filter(next::hasSecretsOf).isPresent()) {
            DurableFile.writePrivate(file, EncryptedKeyFile.revised(file, next).getBytes(UTF_8));
        }
    }

    private static void reviseMbr(Path home, DomainKeyResource holder) throws IOException {
        Path file = home.resolve("mbr.json");
        if (!Files.isRegularFile(file)) {
            return;
        }
        String text = TextFiles.decode(Files.readAllBytes(file));
        Optional<MbrRecoveryKeys> keys = MbrRecoveryKeys.in(text);
        Optional<MbrRecoveryKeys> next = keys.flatMap(old -> old.revised(holder));
        if (next.isPresent()) {
            String revised =
                    text.replace(
                            MbrFormat.keysLine(keys.orElseThrow().toJson()),
                            MbrFormat.keysLine(next.get().toJson()));
            DurableFile.writePrivate(file, revised.getBytes(UTF_8));
        }
    }

    /** Puts a root CA that was not taken offline under the keyring, if this passphrase itself opens it. */
    static void convertRoot(Path home, char[] passphrase, Keyring.Unlocked keyring)
            throws IOException {
        Path file = rootKey(home);
        if (!Files.isRegularFile(file) || keyringIn(file).isPresent()) {
            return;
        }
        SecureRandom random = new SecureRandom();
        try {
            CertificateAuthority root =
                    CertificateAuthority.open(
                            file.resolveSibling(""), passphrase, InstantSource.system(), random);
            DurableFile.writePrivate(
                    file,
                    EncryptedKeyFile.of(root.credentials().key(), keyring, random).getBytes(UTF_8));
        } catch (WrongPassphrase e) {
            // It keeps the passphrase of init, like one that is offline.
        }
    }
}
