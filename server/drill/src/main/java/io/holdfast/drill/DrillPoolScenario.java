package io.holdfast.drill;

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
    private static final double SECONDS = 300;
    private static final long BIG_BYTES = 128L << 20;
    private static final int ATTEMPTS = 3;

    private final DrillTopology topology;
    private final DrillWorkspace workspace;
    private final ClusterProcesses processes;
    private final ProgramLauncher launch;
    private final CliDriver holdfast;
    private final DrillProgressPrinter screen;
    private final Poller waits;
    private final DrillJobRunner jobs;

    /** The storage nodes that should currently be running. */
    private final List<String> nodes = new ArrayList<>();

    DrillPoolScenario(
            DrillTopology topology,
            DrillWorkspace workspace,
            ClusterProcesses processes,
            ProgramLauncher launch,
            CliDriver holdfast,
            DrillProgressPrinter screen,
            DrillJobRunner jobs) {
        this.topology = topology;
        this.workspace = workspace;
        this.processes = processes;
        this.launch = launch;
        this.holdfast = holdfast;
        this.screen = screen;
        this.waits = new Poller(processes, holdfast);
        this.jobs = jobs;
    }

    List<String> and(List<String> others) {
        List<String> all = new ArrayList<>(others);
        all.addAll(nodes);
        return all;
    }

    private List<String> members() {
        return and(List.of(topology.local().getFirst()));
    }

    /** The folders of all stores of the local site. */
    List<Path> stores() {
        return members().stream().map(launch::store).toList();
    }

    /** Creates the pool, if the drill has one. Both sites must be in SYNC. */
    void create(String passphrase)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        if (topology.storages() > 1) {
            screen.phase("a pool of " + topology.storages() + " storages at the local site");
            for (int n = 1; n < topology.storages(); n++) {
                add(n, passphrase);
            }
            settle();
        }
    }

    private void add(int n, String passphrase) throws CommandFailed, IOException {
        String node = DrillTopology.storageNode(n);
        Path file = Files.writeString(workspace.resolve("passphrase.txt"), passphrase + "\n");
        try {
            holdfast.addStorageNode(node, DrillTopology.storageHost(n), file);
        } finally {
            Files.delete(file);
        }
        screen.command(launch.server(node));
        nodes.add(node);
    }

    /** Sets the pool's members, and waits until it is rebalanced. */
    private void settle() throws DrillFailed, CommandFailed, InterruptedException {
        holdfast.setStorages(members());
        List<CliDriver.Pool> pools =
                waits.await(
                        "a steady pool of " + members(),
                        SECONDS,
                        holdfast::pools,
                        all -> {
                            waits.mustLive(members());
                            return all.stream()
                                    .anyMatch(pool -> pool.isSteadyWith(Set.copyOf(members())));
                        },
                        Object::toString);
        screen.fact(
                pools.getFirst().members().stream()
                        .map(m ->
                                m.node()
                                        + " has "
                                        + m.partitions()
                                        + " partitions and "
                                        + UnitFormat.bytes(m.bytes()))
                        .collect(Collectors.joining(", ")));
    }

    /**
     * Kills a member permanently during a backup, and replaces it.
     *
     * @param older a backup of the non-critical client that has reached DR
     * @param tree that client's files, unchanged since that backup
     */
    void loseOne(UUID older, Path tree, String passphrase)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        if (nodes.isEmpty()) {
            return;
        }
        String lost = nodes.removeLast();
        TreeDigest before = jobs.digest("checksum the other client's files", tree);
        FileTime modified = Files.getLastModifiedTime(tree);
        Path videos = Files.createDirectory(tree.resolve("videos-of-the-drill"));
        UUID job = startBackup(videos);
        screen.phase("storage " + lost + " is killed in the middle of it");
        screen.command("kill -KILL " + processes.get(lost).process().pid());
        processes.kill(List.of(lost));
        workspace.discard(launch.store(lost));
        UUID piece = DrillJobRunner.piece(jobs.awaitJob(job));
        TreeDigest after = jobs.digest("checksum its files", tree);
        restore("older backup, a storage lost", older, before, tree);

        screen.phase("a new storage takes its place");
        add(topology.storages(), passphrase);
        settle();
        holdfast.shown("node", "remove", lost, "--yes");
        waits.awaitStatus(
                "a healthy pool",
                members(),
                SECONDS,
                s ->
                        s.unprotectedPieces() == 0
                                && s.stores().stream().allMatch(StatusView.Store::reachable));
        waits.await(
                "every backup DR_PROTECTED again",
                SECONDS,
                holdfast::pieces,
                all -> all.stream().allMatch(p -> p.protection() == Protection.DR_PROTECTED),
                Object::toString);
        requireAllOfDr();
        restore("backup that lost a storage", piece, after, tree);
        // Later steps compare the tree with a digest from before the videos, also with --keep.
        workspace.discard(Files.move(videos, tree.resolveSibling(videos.getFileName())));
        Files.setLastModifiedTime(tree, modified);
        screen.end();
    }

    /** Starts a large backup, and returns once it has a durable chunk but is still running. */
    private UUID startBackup(Path videos)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            screen.phase("a large backup of " + DrillTopology.OTHER);
            long bytes = BIG_BYTES << attempt;
            TreeMutator.writeRandom(videos.resolve(attempt + ".bin"), bytes, 300 + attempt);
            UUID id = holdfast.startBackup(DrillTopology.OTHER).id();
            JobView job =
                    waits.await(
                            "a durable chunk",
                            SECONDS,
                            () -> holdfast.job(id),
                            j ->
                                    j.state() != JobView.State.OPEN
                                            || j.progress().chunksDurable() > 0,
                            j -> j.progress().phase());
            if (job.state() == JobView.State.OPEN) {
                return id;
            }
            screen.fact("it finished too quickly (" + job.state() + "); retrying with more data");
        }
        throw new DrillFailed("no backup was seen with a durable chunk before its end");
    }

    /** Checks that the pool has all of DR's frames; otherwise the next restore could succeed from DR's store. */
    private void requireAllOfDr() throws DrillFailed, IOException {
        long lacking =
                StoreDifference.between(stores(), launch.store(topology.dr().getFirst()))
                        .missingAtFirst();
        if (lacking > 0) {
            throw new DrillFailed(
                    "the pool is said to be steady and lacks " + lacking + " bytes of DR's frames");
        }
        screen.fact("by the stores' own indexes, the pool lacks nothing that DR has");
    }

    private void restore(String what, UUID piece, TreeDigest expected, Path beside)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        Path target = beside.resolveSibling("restored-" + piece);
        jobs.restore("restore: " + what, piece, DrillTopology.OTHER, target);
        if (jobs.compare(what, expected, target)) {
            workspace.discard(target);
        }
    }
}
