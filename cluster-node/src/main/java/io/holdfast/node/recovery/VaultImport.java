package io.holdfast.node.recovery;

import io.holdfast.chunk.folder.VaultCopy;
import io.holdfast.common.DurableFile;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.StoreKeysFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Gives a node that is recovered from a vault a store of its own, since no node may take a vault over. Single use. */
final class VaultImport {
    /** A store needs one part in so many beyond its packs, for its indexes and the catalog. */
    private static final int OVERHEAD_DIVISOR = 50;

    private static final int PROGRESS_STEP_BYTES = 8 << 20;

    private final Path vault;
    private final Path store;
    private final String nodeId;
    private final RecoveryReport report;
    private final VaultCopy copy;
    private long shownStep = -1;

    VaultImport(Path vault, Path store, String nodeId, RecoveryReport report) {
        this.vault = vault;
        this.store = store;
        this.nodeId = nodeId;
        this.report = report;
        this.copy = new VaultCopy(vault, store);
    }

    /** Requires that the store's folder is outside the vault, and empty or an unfinished copy of it. */
    void requireOwnFolder() throws IOException {
        if (existingParent().toRealPath().startsWith(vault.toRealPath())) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    "its store " + store + " would be in the vault, which no node may take over",
                    "Mount the vault elsewhere and name it with --store, or name another --dir.");
        }
        if (ClusterFolderLayout.isOccupied(store) && !copy.isBegun()) {
            throw RecoveryPlan.refusal(
                    nodeId, store + " is not empty, and --store names a vault", "Move it away, or omit --store.");
        }
    }

    /** For a node that gets its backups from running nodes. */
    void skip() throws IOException {
        if (copy.isBegun()) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    "other nodes answer now, and " + store + " is an unfinished copy of the vault",
                    "Empty that folder: the backups come from those nodes.");
        }
        report.addResult("The vault is not copied, since other nodes answer.", Map.of());
    }

    void requireSpace() throws IOException {
        long total = copy.totalBytes();
        long needed = total + total / OVERHEAD_DIVISOR - copy.copiedBytes();
        long free = Files.getFileStore(existingParent()).getUsableSpace();
        if (needed > free) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    "the copy of the vault needs %s at %s, and %s are free"
                            .formatted(Sizes.of(needed), store, Sizes.of(free)),
                    "Mount a larger disk there. To get only files: holdfast extract --help");
        }
    }

    private Path existingParent() {
        Path folder = store;
        while (!Files.exists(folder)) {
            folder = Objects.requireNonNull(folder.getParent());
        }
        return folder;
    }

    /** Copies the backups and the keys, and names the backups that damage has cost. */
    void run(VaultBackups backups) throws IOException {
        String total = Sizes.of(copy.totalBytes());
        VaultCopy.Result left = copy.run(backups::admit, done -> {
            if (shownStep != done / PROGRESS_STEP_BYTES) {
                shownStep = done / PROGRESS_STEP_BYTES;
                report.progress("Copying the vault: " + Sizes.of(done) + " of " + total);
            }
        });
        left.lostPacks().forEach(report::addProblem);
        left.incomplete().forEach(backups::reportIncomplete);
        left.damagedHeaders().forEach(backups::reportDamagedHeader);
        Optional<StoreKeysFile> keys = StoreKeysFile.read(vault, report::addProblem);
        if (keys.isPresent()) {
            for (Path file : StoreKeysFile.copyPaths(store)) {
                DurableFile.write(file, keys.get().bytes());
            }
        }
        for (Path file : StoreKeysFile.setAsidePaths(vault)) {
            Optional<StoreKeysFile> aside = StoreKeysFile.readCopy(file, _ -> {});
            if (aside.isPresent()) {
                DurableFile.write(
                        store.resolve(vault.relativize(file)), aside.get().bytes());
            }
        }
        report.addResult("The vault (%s) is copied to %s.".formatted(total, store), Map.of());
    }

    /** Ends the time in which a repeated recovery continues the copy. */
    void finish() throws IOException {
        copy.finish();
    }
}
