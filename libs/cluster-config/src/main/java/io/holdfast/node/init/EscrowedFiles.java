package io.holdfast.node.init;

import io.holdfast.chunk.Keyring;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.EncryptedKeyFile;
import io.holdfast.transport.tls.CertifiedRights;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The small files that must survive a site loss and are copied to each new member: the encrypted member CA and, for operators, the
 * enrolment keys of dedup domains.
 *
 * @param files their texts, by path below the folder of an operator or a node
 */
public record EscrowedFiles(Map<String, String> files) {
    static final String CERTIFICATE = "ca/cert.pem";
    static final String SEALED_KEY = "ca/key.sealed";
    private static final List<String> ISSUER = List.of("ca/ca.pem", CERTIFICATE, SEALED_KEY);

    /** Refuses every other path. */
    public EscrowedFiles {
        files = Map.copyOf(files);
        for (String path : files.keySet()) {
            if (!ISSUER.contains(path) && !path.matches("identity/domain-[\\w-]+\\.json")) {
                throw new FormatException(
                        "file for a newcomer", path, 0, "the issuer's, or a share");
            }
        }
    }

    /** The sealed issuer in the folder of a cluster, an operator or a node. */
    public static EscrowedFiles issuer(Path folder) throws IOException {
        Map<String, String> files = new HashMap<>();
        for (String path : ISSUER) {
            files.put(path, Files.readString(folder.resolve(path)));
        }
        return new EscrowedFiles(files);
    }

    /** The keyring in the issuer's key file; empty when the passphrase had never been changed. */
    public Optional<Keyring> keyring() {
        return EncryptedKeyFile.keyring(files.getOrDefault(SEALED_KEY, ""));
    }

    /** These, and the shares in an operator's identity folder. */
    public EscrowedFiles withShares(Path identity) throws IOException {
        Map<String, String> more = new HashMap<>(files);
        try (DirectoryStream<Path> shares = Files.newDirectoryStream(identity, "domain-*.json")) {
            for (Path share : shares) {
                more.put("identity/" + share.getFileName(), Files.readString(share));
            }
        }
        return new EscrowedFiles(more);
    }

    /** Those that the owner of an operator's certificate needs: the issuer to administer, the shares to add clients. */
    public EscrowedFiles neededBy(X509Certificate operator) {
        Rights rights = CertifiedRights.orNone(operator);
        Map<String, String> needed = new HashMap<>(files);
        needed.keySet()
                .removeIf(path ->
                        !rights.maySomewhere(
                                ISSUER.contains(path)
                                        ? Permission.ADMINISTER
                                        : Permission.CLIENTS));
        return new EscrowedFiles(needed);
    }

    /** Those that a node of this site gets: a witness stands in a place that is trusted less. */
    public EscrowedFiles at(Site site) {
        return site == Site.WITNESS ? new EscrowedFiles(Map.of()) : this;
    }

    /** Writes them durably, for their owner alone. */
    public void save(Path home) throws IOException {
        for (Map.Entry<String, String> file : files.entrySet()) {
            Path path = home.resolve(file.getKey());
            ClusterFolderLayout.folder(path.resolveSibling(""));
            DurableFile.writePrivate(path, file.getValue().getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Never their texts. */
    @Override
    public String toString() {
        return "Keepsakes" + files.keySet();
    }
}
