package io.holdfast.node.init;

import io.holdfast.agent.DurableFile;
import io.holdfast.agent.pki.CertificateAuthority;
import io.holdfast.agent.pki.Credentials;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** The folder of a further operator: context, identity with the shares of dedup domains, and the sealed issuer of members. */
public final class OperatorFolder {
    private OperatorFolder() {}

    /**
     * Writes a new folder; after an exception it is gone again.
     *
     * @param of whose nodes it names
     * @param issuer the cluster's folder whose sealed issuer is copied
     * @return the context's file
     * @throws IOException when the folder is not empty or cannot be written
     */
    public static Path write(
            Path home, OperatorContext of, String operator, Credentials credentials, Path issuer)
            throws IOException {
        if (ClusterFiles.isOccupied(home)) {
            throw new IOException("Folder " + home + " is not empty. Name a new one with --folder");
        }
        try {
            return fill(
                    home,
                    of.name(),
                    of.nodes(),
                    operator,
                    credentials,
                    Keepsakes.issuer(issuer).withShares(of.identity()));
        } catch (IOException | RuntimeException e) {
            ClusterFiles.delete(home);
            throw e;
        }
    }

    /**
     * Writes an operator's files, in the place of those that the same operator had there.
     *
     * @return the context's file
     * @throws IOException when they are somebody else's
     */
    public static Path fill(
            Path home,
            String clusterName,
            List<OperatorContext.Node> nodes,
            String operator,
            Credentials credentials,
            Keepsakes keepsakes)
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
        } else if (Files.exists(identity) || Files.exists(ClusterFiles.members(home))) {
            throw new IOException(
                    "Folder "
                            + home
                            + " has somebody else's keys. Move them away, and repeat this");
        }
        ClusterFiles.folder(home);
        DurableFile.write(
                context,
                OperatorContext.print(cluster, clusterName, operator, "identity", ".", nodes)
                        .getBytes(StandardCharsets.UTF_8));
        credentials.save(identity);
        keepsakes.save(home);
        return context;
    }

    /** Removes the folder: the operator was refused. */
    public static void delete(Path home) throws IOException {
        ClusterFiles.delete(home);
    }
}
