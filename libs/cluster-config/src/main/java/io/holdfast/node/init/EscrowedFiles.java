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
    static final String CA_CERTIFICATE_PATH = "ca/cert.pem";
    static final String CA_KEY_PATH = "ca/key.sealed";
    private static final List<String> MEMBER_CA_PATHS = List.of("ca/ca.pem", CA_CERTIFICATE_PATH, CA_KEY_PATH);

    /** Accepts only the paths of the member CA and of enrolment keys. */
    public EscrowedFiles {
        files = Map.copyOf(files);
        for (String path : files.keySet()) {
            if (!MEMBER_CA_PATHS.contains(path) && !path.matches("identity/domain-[\\w-]+\\.json")) {
                throw new FormatException("file for a newcomer", path, "the issuer's, or a share");
            }
        }
    }

    /** Reads the encrypted member CA from the folder of a cluster, an operator or a node. */
    public static EscrowedFiles readMemberCa(Path folder) throws IOException {
        Map<String, String> files = new HashMap<>();
        for (String path : MEMBER_CA_PATHS) {
            files.put(path, Files.readString(folder.resolve(path)));
        }
        return new EscrowedFiles(files);
    }

    /** The keyring in the issuer's key file; empty when the passphrase had never been changed. */
    public Optional<Keyring> keyring() {
        return EncryptedKeyFile.keyring(files.getOrDefault(CA_KEY_PATH, ""));
    }

    /** Returns a copy that includes the enrolment keys in an operator's identity folder. */
    public EscrowedFiles withEnrolmentKeys(Path identity) throws IOException {
        Map<String, String> more = new HashMap<>(files);
        try (DirectoryStream<Path> shares = Files.newDirectoryStream(identity, "domain-*.json")) {
            for (Path share : shares) {
                more.put("identity/" + share.getFileName(), Files.readString(share));
            }
        }
        return new EscrowedFiles(more);
    }

    /** Keeps only what the operator's rights call for: the member CA to administer, enrolment keys to add clients. */
    public EscrowedFiles neededBy(X509Certificate operator) {
        Rights rights = CertifiedRights.ofOrNone(operator);
        Map<String, String> needed = new HashMap<>(files);
        needed.keySet()
                .removeIf(path -> !rights.maySomewhere(
                        MEMBER_CA_PATHS.contains(path) ? Permission.ADMINISTER : Permission.CLIENTS));
        return new EscrowedFiles(needed);
    }

    /** Returns the files for a node of this site. A witness is less trusted and gets none. */
    public EscrowedFiles forSite(Site site) {
        return site == Site.WITNESS ? new EscrowedFiles(Map.of()) : this;
    }

    /** Writes the files durably, readable only by their owner. */
    public void save(Path home) throws IOException {
        for (Map.Entry<String, String> file : files.entrySet()) {
            Path path = home.resolve(file.getKey());
            ClusterFolderLayout.createPrivateFolder(path.resolveSibling(""));
            DurableFile.writePrivate(path, file.getValue().getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Lists only the paths, because the contents are secret. */
    @Override
    public String toString() {
        return "EscrowedFiles" + files.keySet();
    }
}
