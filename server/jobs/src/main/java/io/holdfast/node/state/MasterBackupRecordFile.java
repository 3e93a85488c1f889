package io.holdfast.node.state;

import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.common.Retry;
import io.holdfast.modeswitch.TopologyChangeSteps;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's copy of the MBR: read and verified at the start, rewritten (temporary file, fsync, rename,
 * fsync of the folder) after each change that was applied. A write that failed is tried again until it
 * succeeds. Thread-safe.
 */
public final class MasterBackupRecordFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MasterBackupRecordFile.class);
    private static final Duration DEFAULT_RETRY_DELAY = Duration.ofSeconds(5);

    private final Path file;
    private final PrivateKey signingKey;
    private final Duration retryDelay;
    private volatile Mbr current;
    private Mbr lastWritten;
    private final Path identityDir;
    private Optional<MbrRecoveryKeys> recoveryKeys = Optional.empty();
    private boolean keysChanged;
    private Consumer<Mbr> writeListener = _ -> {};
    private @Nullable Thread retryThread;
    private boolean closed;

    private MasterBackupRecordFile(
            Path file, Path identityDir, PrivateKey signingKey, Duration retryDelay, Mbr current) {
        this.identityDir = identityDir;
        this.file = file;
        this.signingKey = signingKey;
        this.retryDelay = retryDelay;
        this.current = current;
        this.lastWritten = current;
    }

    /**
     * Reads and verifies an MBR file.
     *
     * @param identityDir folder with the cluster's key pair, {@code cluster-key.pem} and {@code cluster-pub.pem}
     * @param cluster the cluster named in this node's certificate
     * @throws IOException if the file is missing, damaged, or not signed by this cluster
     */
    public static MasterBackupRecordFile open(Path file, Path identityDir, UUID cluster) throws IOException {
        return open(file, identityDir, cluster, DEFAULT_RETRY_DELAY);
    }

    /** Like {@link #open(Path, Path, UUID)}, with a custom delay between write attempts. */
    public static MasterBackupRecordFile open(Path file, Path identityDir, UUID cluster, Duration retryDelay)
            throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new IOException("There is no MBR at %s. Copy it from another node, or name the right file with --mbr"
                    .formatted(file));
        }
        try {
            String text = InputFiles.readText(file);
            Mbr claimed = MbrFormat.parseUnverified(text);
            if (!claimed.cluster().equals(cluster)) {
                throw new IOException(
                        "The MBR %s is of cluster %s (%s), this node's certificate of cluster %s. Copy the file from another node of the same cluster"
                                .formatted(file, claimed.name(), claimed.cluster(), cluster));
            }
            Mbr mbr = MbrFormat.parse(
                    text, ClusterFolderLayout.readEdOrEcPublicKey(identityDir.resolve("cluster-pub.pem")));
            MasterBackupRecordFile opened = new MasterBackupRecordFile(
                    file, identityDir, ClusterFolderLayout.readClusterKey(identityDir), retryDelay, mbr);
            opened.initRecoveryKeys(MbrRecoveryKeys.fromMbrText(text));
            return opened;
        } catch (InputFiles.Refused e) {
            throw new IOException(
                    "The MBR %s is not usable: it is not UTF-8 text. Copy it from another node of the same cluster"
                            .formatted(file),
                    e);
        } catch (FormatException e) {
            throw new IOException(
                    "The MBR %s is not usable: %s. Copy it from another node of the same cluster"
                            .formatted(file, e.getMessage()),
                    e);
        }
    }

    /** Keeps the file's recovery keys, unless the node's folder has a different sealed issuer to derive them from. */
    private synchronized void initRecoveryKeys(Optional<MbrRecoveryKeys> existing) {
        recoveryKeys = existing;
        Path home = identityDir.resolveSibling("");
        if (!Files.isDirectory(ClusterFolderLayout.memberCaFolder(home))) {
            return;
        }
        try {
            refreshRecoveryKeys(home);
        } catch (IOException | FormatException e) {
            LOG.error("The MBR {} could not be updated with the issuer's keys from {}: {}", file, home, e.toString());
        }
    }

    /** Rewrites the file's recovery keys if the sealed issuer in {@code home} has changed. */
    synchronized void refreshRecoveryKeys(Path home) throws IOException {
        EscrowedFiles issuer = EscrowedFiles.readMemberCa(home);
        if (recoveryKeys.filter(own -> own.issuer().equals(issuer)).isEmpty()) {
            KeyPair pair =
                    new KeyPair(ClusterFolderLayout.readPublicKey(identityDir.resolve("cluster-pub.pem")), signingKey);
            recoveryKeys = Optional.of(MbrRecoveryKeys.of(issuer, current.cluster(), pair, new SecureRandom()));
            keysChanged = true;
            update(current, current.epoch());
        }
    }

    public Mbr current() {
        return current;
    }

    /** Sets the listener for the MBR on disk, which is called now and after each change. */
    public synchronized void setWriteListener(Consumer<Mbr> listener) {
        writeListener = listener;
        listener.accept(lastWritten);
    }

    /**
     * Adopts a new MBR and writes it, retrying in the background on failure. Ignores an older MBR, so that replaying the log
     * cannot bring back old sites.
     *
     * @param promise the highest epoch that this node has accepted; see {@link TopologyChangeSteps#isMbrFileSuperseded}
     */
    public synchronized void update(Mbr next, Epoch promise) {
        if (next.isOlderThan(current)
                && !TopologyChangeSteps.isMbrFileSuperseded(
                        current.epoch(), next.epoch(), next.revision() > current.revision(), promise)) {
            return;
        }
        current = next;
        if (!write() && retryThread == null) {
            retryThread = Thread.ofVirtual().name("mbr-retry").start(this::retryUntilWritten);
        }
    }

    /** Whether the file holds the newest MBR and recovery keys. */
    synchronized boolean isWritten() {
        return !keysChanged && Objects.equals(lastWritten, current); // usually the same instance
    }

    private synchronized boolean write() {
        if (isWritten()) {
            return true;
        }
        String keysLine =
                recoveryKeys.map(own -> MbrFormat.keysLine(own.toJson())).orElse("");
        try {
            DurableFile.writePrivate(
                    file, (MbrFormat.print(current, signingKey) + keysLine).getBytes(StandardCharsets.UTF_8));
            keysChanged = false;
        } catch (IOException e) {
            LOG.error(
                    "The MBR file {} was not rewritten and is older than the cluster state; it is tried again every {} s: {}",
                    file,
                    retryDelay.toSeconds(),
                    e.toString());
            return false;
        }
        lastWritten = current;
        writeListener.accept(lastWritten);
        return true;
    }

    private void retryUntilWritten() {
        while (Retry.trySleep(retryDelay)) {
            synchronized (this) {
                if (closed) {
                    return;
                }
                if (write()) {
                    LOG.info("The MBR file {} is up to date again", file);
                    retryThread = null;
                    return;
                }
            }
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (retryThread != null) {
            retryThread.interrupt();
        }
    }
}
