package io.holdfast.node.cli.support;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.transport.auth.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of commands that need the encrypted CA for member certificates. */
public final class MemberCaOptions {
    @Option(
            names = "--cluster-dir",
            paramLabel = "DIR",
            description = "The folder with the issuer in ca. Default: from the context.")
    private @Nullable Path clusterDir;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "First line: the passphrase that opens the issuer. Default: ask.")
    private @Nullable Path passphraseFile;

    /** Returns {@code --cluster-dir} if given, or else the context's folder. */
    public Path clusterDir(Path contextDir) {
        return clusterDir == null ? contextDir : clusterDir;
    }

    /** Returns the member CA's files, still encrypted, for passing to a new member. */
    public EscrowedFiles encryptedFiles(Path contextDir) throws IOException {
        return EscrowedFiles.readMemberCa(clusterDir(contextDir));
    }

    /** Updates the operator's folder to the cluster's current passphrases, then unlocks the member CA. */
    public CertificateAuthority open(ClusterClient cluster) throws IOException {
        var _ = cluster.rankByHealth(cluster.context().nodes());
        return open(cluster.context().clusterDir());
    }

    /** Reads the passphrase and unlocks the member CA, without contacting the cluster. */
    CertificateAuthority open(Path contextDir) throws IOException {
        Path folder = ClusterFolderLayout.memberCaFolder(clusterDir(contextDir));
        UnreadableFileExplainer.requireReadable(folder);
        if (!Files.isDirectory(folder)) {
            throw CliException.failed(
                    "There is no issuing CA in " + folder + ".",
                    "Name the folder that init or operator add made with --cluster-dir.");
        }
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            return open(folder, passphrase.chars());
        }
    }

    /** Unlocks the CA stored in {@code folder}. The caller wipes the passphrase. */
    public static CertificateAuthority open(Path folder, char[] passphrase) throws IOException {
        try {
            return CertificateAuthority.open(folder, passphrase, InstantSource.system(), new SecureRandom());
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The passphrase does not open the issuer in " + folder + "; nothing was done.",
                    PassphraseReader.CURRENT_ADVICE);
        }
    }
}
