package io.holdfast.node.state;

import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.modeswitch.TopologyChangeSteps;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.TextFiles;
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
    private static final Duration RETRY = Duration.ofSeconds(5);

    private final Path file;
    private final PrivateKey key;
    private final Duration retry;
    private volatile Mbr current;
    private Mbr written;
    private final Path identity;
    private Optional<MbrRecoveryKeys> keys = Optional.empty();
    private boolean keysAreNew;
    private Consumer<Mbr> onDisk = _ -> {};
    private @Nullable Thread retrying;
    private boolean closed;

    private MasterBackupRecordFile(
            Path file, Path identity, PrivateKey key, Duration retry, Mbr current) {
        this.identity = identity;
        this.file = file;
        this.key = key;
        this.retry = retry;
        this.current = current;
        this.written = current;
    }

    /**
     * Reads and verifies an MBR file.
     *
     * @param identityDir folder with the cluster's key pair, {@code cluster-key.pem} and {@code cluster-pub.pem}
     * @param cluster the cluster named in this node's certificate
     * @throws IOException if the file is missing, damaged, or not signed by this cluster
     */
    public static MasterBackupRecordFile open(Path file, Path identity, UUID cluster)
            throws IOException {
        return open(file, identity, cluster, RETRY);
    }

    /** Like {@link #open(Path, Path, UUID)}, with a custom delay between write attempts. */
    public static MasterBackupRecordFile open(
            Path file, Path identity, UUID cluster, Duration retry) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new IOException(
                    "There is no MBR at "
                            + file
                            + ". Copy it from another node, or name the right file with --mbr");
        }
        try {
            String text = TextFiles.decode(InputFiles.read(file));
            Mbr claimed = MbrFormat.parseUnverified(text);
            if (!claimed.cluster().equals(cluster)) {
                throw new IOException(
                        "The MBR "
                                + file
                                + " is of cluster "
                                + claimed.name()
                                + " ("
                                + claimed.cluster()
                                + "), this node's certificate of cluster "
                                + cluster
                                + ". Copy the file from another node of the same cluster");
            }
            Mbr mbr =
                    MbrFormat.parse(
                            text,
                            ClusterFolderLayout.publicKey(identity.resolve("cluster-pub.pem")));
            MasterBackupRecordFile opened =
                    new MasterBackupRecordFile(
                            file,
                            identity,
                            ClusterFolderLayout.readClusterKey(identity),
                            retry,
                            mbr);
            opened.carryKeys(MbrRecoveryKeys.in(text));
            return opened;
        } catch (FormatException e) {
            throw new IOException(
                    "The MBR "
                            + file
                            + " is not usable: "
                            + e.getMessage()
                            + ". Copy it from another node of the same cluster",
                    e);
        }
    }

    /** Keeps the file's recovery keys, unless the node's folder has a different sealed issuer to derive them from. */
    private synchronized void carryKeys(Optional<MbrRecoveryKeys> had) {
        keys = had;
        Path home = identity.resolveSibling("");
        if (!Files.isDirectory(ClusterFolderLayout.members(home))) {
            return;
        }
        try {
            takeKeysOf(home);
        } catch (IOException | FormatException e) {
            LOG.error("The MBR {} could not be updated with the issuer's keys from {}: {}", file, home, e.toString());
        }
    }

    /** Rewrites the file's recovery keys if the sealed issuer in {@code home} has changed. */
    synchronized void takeKeysOf(Path home) throws IOException {
        EscrowedFiles issuer = EscrowedFiles.issuer(home);
        if (keys.filter(own -> own.issuer().equals(issuer)).isEmpty()) {
            KeyPair pair =
                    new KeyPair(
                            ClusterFolderLayout.readPublicKey(identity.resolve("cluster-pub.pem")),
                            key);
            keys =
                    Optional.of(
                            MbrRecoveryKeys.of(
                                    issuer, current.cluster(), pair, new SecureRandom()));
            keysAreNew = true;
            update(current, current.epoch());
        }
    }

    public Mbr current() {
        return current;
    }

    /** Sets the listener for the MBR on disk, which is called now and after each change. */
    public synchronized void whenWritten(Consumer<Mbr> told) {
        onDisk = told;
        told.accept(written);
    }

    /**
     * Adopts a new MBR and writes it, retrying in the background on failure. Ignores an older MBR, so that replaying the log
     * cannot bring back old sites.
     *
     * @param promise the highest epoch that this node has accepted; see {@link TopologyChangeSteps#hasLost}
     */
    public synchronized void update(Mbr next, Epoch promise) {
        if (next.isOlderThan(current)
                && !TopologyChangeSteps.hasLost(
                        current.epoch(),
                        next.epoch(),
                        next.revision() > current.revision(),
                        promise)) {
            return;
        }
        current = next;
        if (!write() && retrying == null) {
            retrying = Thread.ofVirtual().name("mbr-retry").start(this::retry);
        }
    }

    /** Whether the file holds the newest MBR and recovery keys. */
    synchronized boolean isWritten() {
        return !keysAreNew && Objects.equals(written, current); // usually the same instance
    }

    private synchronized boolean write() {
        if (isWritten()) {
            return true;
        }
        String keysLine = keys.map(own -> MbrFormat.keysLine(own.toJson())).orElse("");
        try {
            DurableFile.writePrivate(
                    file,
                    (MbrFormat.print(current, key) + keysLine).getBytes(StandardCharsets.UTF_8));
            keysAreNew = false;
        } catch (IOException e) {
            LOG.error(
                    "The MBR file {} was not rewritten and is older than"
                            + " the cluster state; it is tried again every {} s: {}",
                    file,
                    retry.toSeconds(),
                    e.toString());
            return false;
        }
        written = current;
        onDisk.accept(written);
        return true;
    }

    private void retry() {
        try {
            while (true) {
                Thread.sleep(retry);
                synchronized (this) {
                    if (closed) {
                        return;
                    }
                    if (write()) {
                        LOG.info("The MBR file {} is up to date again", file);
                        retrying = null;
                        return;
                    }
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("no further attempt to write {}", file);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (retrying != null) {
            retrying.interrupt();
        }
    }
}
