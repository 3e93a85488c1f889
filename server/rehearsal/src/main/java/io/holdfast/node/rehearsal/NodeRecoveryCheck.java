package io.holdfast.node.rehearsal;

import io.holdfast.catalog.CatalogException;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.util.Optional;

/**
 * The rehearsal step that checks whether a bare machine could recover this node: its MBR file, the state backup in its store, and
 * the catalog rebuilt from the store. Servers lack the passphrase; {@code holdfast verify-mbr} checks that.
 */
final class NodeRecoveryCheck {
    private NodeRecoveryCheck() {}

    /** Runs the check, and adds its findings and one step to the run. */
    static void check(NodeConfig node, RehearsalSandbox sandbox, RehearsalRun run)
            throws IOException, CatalogException, InterruptedException {
        try {
            String text = InputFiles.readText(node.mbr());
            var _ = MbrFormat.parse(
                    text, ClusterFolderLayout.readPublicKey(node.identity().resolve("cluster-pub.pem")));
            if (MbrRecoveryKeys.fromMbrText(text).isEmpty()) {
                run.addGap("The MBR %s has no keys, so no recovery can begin with it. %s"
                        .formatted(node.mbr(), MbrRecoveryKeys.MISSING_KEYS_ADVICE));
            }
        } catch (IOException | FormatException e) {
            run.addProblem("The MBR " + node.mbr() + " is not usable: " + ErrorText.of(e));
        }
        Optional<StateBackupFile> copy = StateBackupFile.read(
                new NodeStoreBinding(node).storeFolder(),
                ClusterFolderLayout.readClusterKey(node.identity()),
                run::addProblem);
        if (copy.isEmpty()) {
            run.addProblem(
                    "The store of node %s has no copy of the cluster state: nothing could be recovered from it alone"
                            .formatted(node.node()));
            return;
        }
        String rows = checkCatalogRebuild(copy.get().tail().materialize(), node.site(), sandbox, run);
        run.recordStep(
                "recovery", "MBR, the store's cluster state of " + copy.get().written() + ", " + rows);
    }

    /**
     * Reports a problem if a rebuild from the store and this state copy would list fewer backups than the catalog.
     *
     * @return a summary for display
     */
    static String checkCatalogRebuild(ClusterState copy, Site site, RehearsalSandbox sandbox, RehearsalRun run)
            throws IOException, CatalogException, InterruptedException {
        CatalogRowBuilder rows = new CatalogRowBuilder(copy);
        long same = 0;
        for (ChunkStore.TailEntry frame : sandbox.pieces()) {
            sandbox.requireNotStopped();
            try {
                CatalogRowBuilder.Found found =
                        rows.next(PieceHeader.parse(sandbox.view().read(frame.id())));
                boolean listed = sandbox.catalog()
                        .get(found.row().piece())
                        .filter(p -> p.row().header().equals(frame.id()))
                        .isPresent();
                same += listed && found.kind() != CatalogRowBuilder.Kind.LEFT_BEHIND ? 1 : 0;
            } catch (StoreException.Missing | StoreException.Corrupt e) {
                run.addProblem("A recovery could not read the header of a backup: " + e.getMessage());
            }
        }
        ClusterState state = sandbox.tail().materialize();
        long listed = sandbox.catalog().status().pieces();
        long elsewhere = state.expiries().stream()
                        .filter(e -> !e.isExpiredEverywhere() && e.isExpiredAt(site))
                        .count()
                + state.lostPieces().size();
        if (same + elsewhere < listed) {
            run.addProblem("A recovery from this store would list %s of the catalog's %s backups. See: holdfast verify"
                    .formatted(same, listed));
        }
        return "%s of %s rows from the store%s"
                .formatted(
                        same,
                        listed,
                        rows.duplicatesWarning().map(note -> ". " + note).orElse(""));
    }
}
