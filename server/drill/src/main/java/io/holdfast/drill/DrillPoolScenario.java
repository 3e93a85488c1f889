package io.holdfast.drill;

import static io.holdfast.drill.DrillTopology.OTHER_CLIENT;

import io.holdfast.drill.DrillJobRunner.KnownBackup;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.StatusView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** The drill's optional storage pool at the local site: creates it, fails a member during a backup, and repairs it. */
final class DrillPoolScenario {
    private static final double TIMEOUT_SECONDS = 300;
    private static final long LARGE_FILE_BYTES = 128L << 20;
    private static final int MAX_ATTEMPTS = 3;

    private final DrillTopology topology;
    private final DrillWorkspace workspace;
    private final ClusterProcesses processes;
    private final ProgramLauncher launcher;
    private final CliDriver cli;
    private final DrillProgressPrinter progress;
    private final Poller poller;
    private final DrillJobRunner jobs;

    /** The storage nodes that should currently be running. */
    private final List<String> storageNodes = new ArrayList<>();

    DrillPoolScenario(
            DrillTopology topology,
            DrillWorkspace workspace,
            ClusterProcesses processes,
            ProgramLauncher launcher,
            CliDriver cli,
            DrillProgressPrinter progress,
            DrillJobRunner jobs) {
        this.topology = topology;
        this.workspace = workspace;
        this.processes = processes;
        this.launcher = launcher;
        this.cli = cli;
        this.progress = progress;
        this.poller = new Poller(processes, cli);
        this.jobs = jobs;
    }

    List<String> withStorageNodes(List<String> others) {
        List<String> all = new ArrayList<>(others);
        all.addAll(storageNodes);
        return all;
    }

    private List<String> members() {
        return withStorageNodes(List.of(topology.local().getFirst()));
    }

    /** The folders of all stores of the local site. */
    List<Path> storeFolders() {
        return members().stream().map(launcher::storeFolder).toList();
    }

    /** Creates the pool, if the drill has one. Both sites must be in SYNC. */
    void create(String passphrase) throws DrillFailed, CommandFailed, IOException, InterruptedException {
        if (topology.storages() > 1) {
            progress.beginPhase("a pool of " + topology.storages() + " storages at the local site");
            for (int n = 1; n < topology.storages(); n++) {
                addStorageNode(n, passphrase);
            }
            rebalance();
        }
    }

    private void addStorageNode(int n, String passphrase) throws CommandFailed, IOException {
        String node = DrillTopology.storageNode(n);
        Path file = Files.writeString(workspace.resolve("passphrase.txt"), passphrase + "\n");
        try {
            cli.addStorageNode(node, DrillTopology.storageHost(n), file);
        } finally {
            Files.delete(file);
        }
        progress.printCommand(launcher.startServer(node));
        storageNodes.add(node);
    }

    /** Sets the pool's members, and waits until it is rebalanced. */
    private void rebalance() throws DrillFailed, CommandFailed, InterruptedException {
        cli.setStorages(members());
        List<CliDriver.Pool> pools = poller.await(
                "a steady pool of " + members(),
                TIMEOUT_SECONDS,
                cli::pools,
                all -> {
                    poller.requireAlive(members());
                    return all.stream().anyMatch(pool -> pool.isSteadyWith(Set.copyOf(members())));
                },
                Object::toString);
        progress.printDetail(pools.getFirst().members().stream()
                .map(m ->
                        "%s has %s partitions and %s".formatted(m.node(), m.partitions(), UnitFormat.bytes(m.bytes())))
                .collect(Collectors.joining(", ")));
    }

    /**
     * Kills a member permanently during a backup, and replaces it.
     *
     * @param older a backup of the non-critical client that has reached DR
     * @param tree that client's files, unchanged since that backup
     */
    void killAndReplaceMember(UUID older, Path tree, String passphrase)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        if (storageNodes.isEmpty()) {
            return;
        }
        String lost = storageNodes.removeLast();
        TreeDigest before = jobs.digest("checksum the other client's files", tree);
        FileTime modified = Files.getLastModifiedTime(tree);
        Path videos = Files.createDirectory(tree.resolve("videos-of-the-drill"));
        UUID job = startBackup(videos);
        progress.beginPhase("storage " + lost + " is killed in the middle of it");
        progress.printCommand("kill -KILL " + processes.get(lost).process().pid());
        processes.kill(List.of(lost));
        workspace.discard(launcher.storeFolder(lost));
        JobView ended = jobs.awaitJob(job);
        TreeDigest after = jobs.digest("checksum its files", tree);
        restoreAndCompare("older backup, a storage lost", new KnownBackup(OTHER_CLIENT, older, before), tree);

        progress.beginPhase("a new storage takes its place");
        addStorageNode(topology.storages(), passphrase);
        rebalance();
        cli.runEchoed("node", "remove", lost, "--yes");
        poller.awaitStatus(
                "a healthy pool",
                members(),
                TIMEOUT_SECONDS,
                s -> s.unprotectedPieces() == 0 && s.stores().stream().allMatch(StatusView.Store::reachable));
        poller.await(
                "every backup DR_PROTECTED again",
                TIMEOUT_SECONDS,
                cli::pieces,
                all -> all.stream().allMatch(p -> p.protection() == Protection.DR_PROTECTED),
                Object::toString);
        requireInSyncWithDr();
        restoreAndCompare("backup that lost a storage", KnownBackup.of(ended, after), tree);
        // Later steps compare the tree with a digest from before the videos, also with --keep.
        workspace.discard(Files.move(videos, tree.resolveSibling(videos.getFileName())));
        Files.setLastModifiedTime(tree, modified);
        progress.endPhase();
    }

    /** Starts a large backup, and returns once it has a durable chunk but is still running. */
    private UUID startBackup(Path videos) throws DrillFailed, CommandFailed, IOException, InterruptedException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            progress.beginPhase("a large backup of " + OTHER_CLIENT);
            long bytes = LARGE_FILE_BYTES << attempt;
            TreeMutator.writeRandom(videos.resolve(attempt + ".bin"), bytes, 300 + attempt);
            UUID id = cli.startBackup(OTHER_CLIENT).id();
            JobView job = poller.await(
                    "a durable chunk",
                    TIMEOUT_SECONDS,
                    () -> cli.job(id),
                    j -> j.state() != JobView.State.OPEN || j.progress().chunksDurable() > 0,
                    j -> j.progress().phase());
            if (job.state() == JobView.State.OPEN) {
                return id;
            }
            progress.printDetail("it finished too quickly (" + job.state() + "); retrying with more data");
        }
        throw new DrillFailed("no backup was seen with a durable chunk before its end");
    }

    /** Checks that the pool has all of DR's frames; otherwise the next restore could succeed from DR's store. */
    private void requireInSyncWithDr() throws DrillFailed, IOException {
        long lacking = StoreDifference.between(
                        storeFolders(), launcher.storeFolder(topology.dr().getFirst()))
                .missingAtFirst();
        if (lacking > 0) {
            throw new DrillFailed("the pool is said to be steady and lacks " + lacking + " bytes of DR's frames");
        }
        progress.printDetail("by the stores' own indexes, the pool lacks nothing that DR has");
    }

    private void restoreAndCompare(String label, KnownBackup backup, Path beside)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        Path target = beside.resolveSibling("restored-" + backup.piece());
        jobs.verifyRestore("restore: " + label, label, backup, target);
    }
}
