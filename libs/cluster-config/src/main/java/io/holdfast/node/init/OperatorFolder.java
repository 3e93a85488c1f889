package io.holdfast.node.init;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.holdfast.common.DurableFile;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** The folder of an additional operator: context, identity with dedup domain enrolment keys, and the encrypted member CA. */
public final class OperatorFolder {
    private OperatorFolder() {}

    /**
     * Creates a new operator folder, and deletes it again on failure.
     *
     * @param source the context whose nodes and enrolment keys are copied
     * @param clusterFolder the folder whose encrypted member CA is copied
     * @return the context file
     * @throws IOException if the folder is not empty or cannot be written
     */
    public static Path create(
            Path home, OperatorContext source, String operator, MemberCredentials credentials, Path clusterFolder)
            throws IOException {
        if (ClusterFolderLayout.isOccupied(home)) {
            throw new IOException("Folder " + home + " is not empty. Name a new one with --folder");
        }
        try {
            return writeFiles(
                    home,
                    source.name(),
                    source.nodes(),
                    operator,
                    credentials,
                    EscrowedFiles.readMemberCa(clusterFolder).withEnrolmentKeys(source.identity()));
        } catch (IOException | RuntimeException e) {
            ClusterFolderLayout.deleteRecursively(home);
            throw e;
        }
    }

    /**
     * Writes an operator's files, replacing earlier ones of the same operator.
     *
     * @return the context file
     * @throws IOException if the folder has another operator's files
     */
    public static Path writeFiles(
            Path home,
            String clusterName,
            List<OperatorContext.Node> nodes,
            String operator,
            MemberCredentials credentials,
            EscrowedFiles escrowed)
            throws IOException {
        UUID cluster = CertificateAuthority.clusterOf(credentials.root());
        Path context = home.resolve("context.json");
        Path identity = home.resolve("identity");
        if (Files.exists(context)) {
            OperatorContext existing = OperatorContext.read(context);
            if (!existing.cluster().equals(cluster) || !existing.operator().equals(operator)) {
                throw new IOException(
                        "Folder %s has the context of operator %s of cluster %s. Move it away, and repeat this"
                                .formatted(home, existing.operator(), existing.name()));
            }
        } else if (Files.exists(identity) || Files.exists(ClusterFolderLayout.memberCaFolder(home))) {
            throw new IOException(
                    "Folder %s has somebody else's keys. Move them away, and repeat this".formatted(home));
        }
        ClusterFolderLayout.createPrivateFolder(home);
        DurableFile.write(
                context,
                OperatorContext.print(cluster, clusterName, operator, "identity", ".", nodes)
                        .getBytes(StandardCharsets.UTF_8));
        credentials.save(identity);
        escrowed.neededBy(credentials.chain().getFirst()).save(home);
        return context;
    }

    /** Creates an in-memory file system for an operator folder. The caller must close it. */
    public static FileSystem newInMemoryFileSystem(long maxBytes) {
        return Jimfs.newFileSystem(Configuration.unix().toBuilder()
                .setAttributeViews("basic", "owner", "posix")
                .setBlockSize(1024)
                .setMaxSize(maxBytes)
                .setMaxCacheSize(0)
                .build());
    }

    /**
     * Copies an operator's files into a new, self-contained folder.
     *
     * @return the context file
     */
    public static Path copy(OperatorContext source, Path home) throws IOException {
        copyFiles(source.identity(), home.resolve("identity"));
        if (Files.isDirectory(ClusterFolderLayout.memberCaFolder(source.clusterDir()))) {
            copyFiles(
                    ClusterFolderLayout.memberCaFolder(source.clusterDir()), ClusterFolderLayout.memberCaFolder(home));
        }
        Path context = home.resolve("context.json");
        ClusterFolderLayout.writeNewFile(
                context,
                OperatorContext.print(
                        source.cluster(), source.name(), source.operator(), "identity", ".", source.nodes()));
        return context;
    }

    private static void copyFiles(Path from, Path to) throws IOException {
        ClusterFolderLayout.createPrivateFolder(to);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(from, Files::isRegularFile)) {
            for (Path file : files) {
                DurableFile.writePrivate(to.resolve(file.getFileName().toString()), Files.readAllBytes(file));
            }
        }
    }

    public static void delete(Path home) throws IOException {
        ClusterFolderLayout.deleteRecursively(home);
    }
}
