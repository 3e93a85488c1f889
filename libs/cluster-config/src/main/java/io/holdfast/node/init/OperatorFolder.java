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
    public static Path write(
            Path home,
            OperatorContext of,
            String operator,
            MemberCredentials credentials,
            Path issuer)
            throws IOException {
        if (ClusterFolderLayout.isOccupied(home)) {
            throw new IOException("Folder " + home + " is not empty. Name a new one with --folder");
        }
        try {
            return fill(
                    home,
                    of.name(),
                    of.nodes(),
                    operator,
                    credentials,
                    EscrowedFiles.issuer(issuer).withShares(of.identity()));
        } catch (IOException | RuntimeException e) {
            ClusterFolderLayout.delete(home);
            throw e;
        }
    }

    /**
     * Writes an operator's files, replacing earlier ones of the same operator.
     *
     * @return the context file
     * @throws IOException if the folder has another operator's files
     */
    public static Path fill(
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
            OperatorContext there = OperatorContext.read(context);
            if (!there.cluster().equals(cluster) || !there.operator().equals(operator)) {
                throw new IOException(
                        "Folder "
                                + home
                                + " has the context of operator "
                                + there.operator()
                                + " of cluster "
                                + there.name()
                                + ". Move it away, and repeat this");
            }
        } else if (Files.exists(identity) || Files.exists(ClusterFolderLayout.members(home))) {
            throw new IOException(
                    "Folder "
                            + home
                            + " has somebody else's keys. Move them away, and repeat this");
        }
        ClusterFolderLayout.folder(home);
        DurableFile.write(
                context,
                OperatorContext.print(cluster, clusterName, operator, "identity", ".", nodes)
                        .getBytes(StandardCharsets.UTF_8));
        credentials.save(identity);
        escrowed.neededBy(credentials.chain().getFirst()).save(home);
        return context;
    }

    /** Creates an in-memory file system for an operator folder. The caller must close it. */
    public static FileSystem inMemory(long maxBytes) {
        return Jimfs.newFileSystem(
                Configuration.unix().toBuilder()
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
    public static Path copy(OperatorContext of, Path home) throws IOException {
        copyFiles(of.identity(), home.resolve("identity"));
        if (Files.isDirectory(ClusterFolderLayout.members(of.clusterDir()))) {
            copyFiles(
                    ClusterFolderLayout.members(of.clusterDir()),
                    ClusterFolderLayout.members(home));
        }
        Path context = home.resolve("context.json");
        ClusterFolderLayout.write(
                context,
                OperatorContext.print(
                        of.cluster(), of.name(), of.operator(), "identity", ".", of.nodes()));
        return context;
    }

    private static void copyFiles(Path from, Path to) throws IOException {
        ClusterFolderLayout.folder(to);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(from, Files::isRegularFile)) {
            for (Path file : files) {
                DurableFile.writePrivate(
                        to.resolve(file.getFileName().toString()), Files.readAllBytes(file));
            }
        }
    }

    public static void delete(Path home) throws IOException {
        ClusterFolderLayout.delete(home);
    }
}
