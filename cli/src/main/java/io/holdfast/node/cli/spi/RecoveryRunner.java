package io.holdfast.node.cli.spi;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.cli.support.StoreFolder;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Implements the commands that work on a node's local files. Found by {@link java.util.ServiceLoader}. Methods block, write
 * progress to a {@link RecoveryReport}, and fail with an {@link io.holdfast.node.api.ApiException}.
 */
public interface RecoveryRunner {
    /**
     * The arguments of {@code holdfast recover}.
     *
     * @param folder where the node's and the operator's folders are created
     * @param store a surviving store or a vault; empty to use the node's default location
     * @param bucket present if {@code store} is a temporary folder with the indexes of this bucket
     * @param node the node to recover; empty for the one with this machine's address
     * @param operator the name of the operator to create
     * @param reason for the audit log; may be empty
     * @param lostNodes other nodes of the site that have lost their disks too
     * @param aboveEpoch an epoch known to have been accepted, which the new one must exceed
     * @param host the node's new host; empty to keep the old one
     */
    record Request(
            Path folder,
            Optional<Path> store,
            Optional<StoreFolder.BucketSource> bucket,
            Optional<String> node,
            String operator,
            String reason,
            Set<String> lostNodes,
            Optional<Epoch> aboveEpoch,
            Optional<String> host) {}

    /**
     * Recovers a lost node on this machine.
     *
     * @param confirm called with a description of an irreversible step before it runs; throws to abort
     */
    void recover(UnlockedMbr mbr, Request request, Consumer<String> confirm, RecoveryReport report)
            throws IOException, ConfigException, InterruptedException;

    /** Moves a stopped node, whose folder is on this machine, to another host. Can be repeated. */
    void moveNode(UnlockedMbr mbr, NodeConfig node, String host, RecoveryReport report)
            throws IOException, ConfigException;

    /**
     * Dry-runs a recovery in a sandbox, changing nothing else.
     *
     * @param store the store to recover from; empty to use the running nodes
     * @param samples how many of that store's backups to read in full
     */
    void verify(UnlockedMbr mbr, Optional<Path> store, int samples, RecoveryReport report)
            throws IOException, InterruptedException;

    /**
     * Returns the encrypted domain keys in a store's copy of the cluster state; empty if it has no copy.
     *
     * @param warnings receives a message for each unreadable copy
     */
    default List<DomainKeyResource> domainKeys(UnlockedMbr mbr, Path store, Consumer<String> warnings) {
        return List.of();
    }

    /** Returns a lookup of backup facts in the newest cluster state in these stores; empty if none is readable. */
    default Optional<Function<CatalogRecord, StoredFacts>> backupFacts(
            UnlockedMbr mbr, List<Path> stores, Consumer<String> warnings) {
        return Optional.empty();
    }

    /**
     * The facts of a backup, with its client's present name.
     *
     * @param lastGoodMicros when that client's newest good backup began; 0 if unknown
     */
    record StoredFacts(String clientName, BackupFacts facts, long lastGoodMicros) {}

    /**
     * Adds the missing rows for a store's backups to a stopped node's catalog.
     *
     * @param recreate whether to set the embedded database aside first
     */
    void rebuildCatalog(NodeConfig node, Path store, boolean recreate, RecoveryReport report) throws IOException;

    /** Moves a stopped node's catalog to MariaDB or, if {@code to} is empty, to the embedded database. */
    void moveCatalog(NodeConfig node, Optional<NodeConfig.MariaDb> to, RecoveryReport report)
            throws IOException, ConfigException;
}
