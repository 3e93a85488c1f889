package io.holdfast.node.cli;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.BackupFacts;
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
     * What {@code holdfast recover} is asked for.
     *
     * @param folder below which the folders of the node and of the operator are made
     * @param store that has survived; empty: one is looked for where the node keeps its own
     * @param node which one this machine is; empty: the one whose address it has
     * @param operator name of the operator who is made
     * @param reason why, for the audit; maybe empty
     * @param lost other nodes of the site whose disks are lost, too
     * @param above an epoch that somebody is known to have accepted
     * @param host that the node moves to; empty: it keeps its own
     */
    record Request(
            Path folder,
            Optional<Path> store,
            Optional<String> node,
            String operator,
            String reason,
            Set<String> lost,
            Optional<Epoch> above,
            Optional<String> host) {}

    /**
     * Recovers a lost node on this machine.
     *
     * @param confirm called with a description of an irreversible step before it runs; throws to abort
     */
    void recover(UnlockedMbr mbr, Request wish, Consumer<String> confirm, RecoveryReport findings)
            throws IOException, ConfigException, InterruptedException;

    /** Moves a stopped node, whose folder is on this machine, to another host. Can be repeated. */
    void moveNode(UnlockedMbr mbr, NodeConfig node, String host, RecoveryReport findings)
            throws IOException, ConfigException;

    /**
     * Dry-runs a recovery in a sandbox, changing nothing else.
     *
     * @param store to recover from; empty: from the nodes that run
     * @param samples how many backups of that store are read to their last byte
     */
    void verify(UnlockedMbr mbr, Optional<Path> store, int samples, RecoveryReport findings)
            throws IOException, InterruptedException;

    /**
     * The sealed keys of the dedup domains in a store's copy of the cluster state; none without such a copy.
     *
     * @param unread told of each copy that cannot be read, in a sentence
     */
    default List<DomainKeyResource> domainKeys(
            UnlockedMbr mbr, Path store, Consumer<String> unread) {
        return List.of();
    }

    /** What the newest cluster state in these stores knows of a backup; empty if none can be read. */
    default Optional<Function<CatalogRecord, StoredFacts>> backupFacts(
            UnlockedMbr mbr, List<Path> stores, Consumer<String> unread) {
        return Optional.empty();
    }

    /** The facts of a backup, with its client's present name. */
    record StoredFacts(String clientName, BackupFacts facts) {}

    /**
     * Gives the catalog of a stopped node the rows that it lacks of a store's backups.
     *
     * @param anew whether an embedded database is set aside first
     */
    void rebuildCatalog(NodeConfig node, Path store, boolean anew, RecoveryReport findings)
            throws IOException;

    /** Moves the catalog of a stopped node into a MariaDB database; with none, into the embedded one. */
    void moveCatalog(NodeConfig node, Optional<NodeConfig.MariaDb> to, RecoveryReport findings)
            throws IOException, ConfigException;
}
