package io.holdfast.node.init;

import io.holdfast.transport.pki.DerValidator;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/** The locations of the files in a cluster's folder, and how they are written. */
public final class ClusterFolderLayout {
    private static final String PEM_HEADER = "-----BEGIN PUBLIC KEY-----";
    private static final String PEM_FOOTER = "-----END PUBLIC KEY-----";

    private ClusterFolderLayout() {}

    /** Returns the folder of the passphrase-protected root CA, which should be moved offline. */
    public static Path rootCaFolder(Path cluster) {
        return cluster.resolve("root");
    }

    /** Returns the folder of the passphrase-protected CA that certifies nodes and operators. */
    public static Path memberCaFolder(Path cluster) {
        return cluster.resolve("ca");
    }

    public static Path nodeFolder(Path cluster, String node) {
        return cluster.resolve("nodes").resolve(node);
    }

    /** The folder of an agent, for example {@code crit-local}. */
    public static Path agentFolder(Path cluster, String name) {
        return cluster.resolve("agents/" + name);
    }

    public static Path contextFile(Path cluster) {
        return cluster.resolve("operator/context.json");
    }

    /** Creates a folder that only its owner can access. */
    static void createPrivateFolder(Path folder) throws IOException {
        Files.createDirectories(
                folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /** Writes a new file durably. Fails when there is one already. */
    static void writeNewFile(Path file, String text) throws IOException {
        createPrivateFolder(file.toAbsolutePath().resolveSibling("").normalize());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            ByteBuffer buffer = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            channel.force(true);
        }
    }

    /** Whether the path is a file or a non-empty folder, ignoring the empty {@code lost+found} of a new disk. */
    public static boolean isOccupied(Path folder) throws IOException {
        if (!Files.exists(folder)) {
            return false;
        }
        if (!Files.isDirectory(folder)) {
            return true;
        }
        try (Stream<Path> entries = Files.list(folder)) {
            for (Path entry : entries.limit(2).toList()) {
                if (!entry.endsWith("lost+found") || isOccupied(entry)) {
                    return true;
                }
            }
            return false;
        }
    }

    public static void deleteRecursively(Path folder) throws IOException {
        if (!Files.exists(folder)) {
            return;
        }
        try (Stream<Path> tree = Files.walk(folder)) {
            for (Path path : tree.sorted(java.util.Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    /** Reads the cluster's private key, in a node's identity folder. */
    public static PrivateKey readClusterKey(Path identity) throws IOException {
        return Pem.readKey(identity.resolve("cluster-key.pem"));
    }

    static String publicKeyPem(PublicKey key) {
        return PEM_HEADER
                + "\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(key.getEncoded())
                + "\n"
                + PEM_FOOTER
                + "\n";
    }

    /**
     * Reads the cluster's public key ({@code cluster-pub.pem} in a node's identity folder), which
     * verifies the MBR's signature.
     */
    public static PublicKey readPublicKey(Path file) throws IOException {
        String text = Files.readString(file).strip();
        try {
            if (!text.startsWith(PEM_HEADER) || !text.endsWith(PEM_FOOTER)) {
                throw new IllegalArgumentException("expected " + PEM_HEADER);
            }
            byte[] der = Base64.getMimeDecoder()
                    .decode(text.substring(PEM_HEADER.length(), text.length() - PEM_FOOTER.length()));
            return DerValidator.publicKey("EC", der);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(file + " is not an EC public key in PEM: " + e.getMessage(), e);
        }
    }

    /** Reads an Ed25519 or EC public key from a PEM file. */
    public static PublicKey readEdOrEcPublicKey(Path file) throws IOException {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        String body = text.replaceAll("-----[A-Z ]+-----", "").replaceAll("\\s", "");
        for (String algorithm : List.of("Ed25519", "EC")) {
            try {
                return DerValidator.publicKey(algorithm, Base64.getDecoder().decode(body));
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                // Try the next algorithm.
            }
        }
        throw new IOException("The cluster's public key " + file + " is damaged; copy it from another node");
    }
}
