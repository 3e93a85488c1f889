package io.holdfast.drill;

import static io.holdfast.drill.DrillTopology.CRITICAL_CLIENT;
import static io.holdfast.drill.DrillTopology.OTHER_CLIENT;

import io.holdfast.drill.DrillJobRunner.KnownBackup;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SuspendedView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.standard.UndoCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The script of the site-loss drill. One machine simulates both sites and all clients: each process has its own loopback address,
 * and a client's data is in {@code systems/CLIENT}. The disks of a lost site are moved away.
 *
 * <pre>
 * 1 create      certificates, MBR, resource DB; both sites start
 * 2 back up     full, changes, incremental
 * 3 protect     until every data piece is shown DR_PROTECTED; a pool then loses a member
 * 4 lose        DR is paused; one more backup, UNPROTECTED; another one under way; SIGKILL
 * 5 fail over   RTO, loss ledger; with a witness nobody gives a command
 * 6 restore     onto the critical client's DR system; compare
 * 7 go on       change, back up at DR; the non-critical client is suspended until it answers
 * 8 come home   fenced, merged, caught up, switched over; restore at local; compare; undo a restore
 * 9 result
 * </pre>
 */
final class SiteLossDrill {
    private static final double START_TIMEOUT_SECONDS = 240;
    private static final double PROTECT_TIMEOUT_SECONDS = 180;
    private static final double RETURN_TIMEOUT_SECONDS = 180;

    private static final long LARGE_FILE_BYTES = 384L << 20;
    private static final int MAX_LARGE_BACKUP_ATTEMPTS = 3;
    private static final Set<String> FENCED_ROLES = Set.of("FENCED", "RECONCILING", "STANDBY");

    private final DrillSource source;
    private final DrillTopology topology;
    private final DrillWorkspace workspace;
    private final ClusterProcesses processes;
    private final ProgramLauncher launcher;
    private final CliDriver cli;
    private final DrillProgressPrinter progress;
    private final DrillReport report;
    private final Poller poller;
    private final DrillJobRunner jobs;
    private final DrillS3Server s3Server;
    private final DrillPoolScenario pool;
    private final DrillApplication application;
    private final String passphrase = UUID.randomUUID().toString();

    // State that is carried from one step to the next.
    private final List<UUID> protectedPieces = new ArrayList<>();
    private @Nullable KnownBackup firstFullBackup;
    private @Nullable KnownBackup newestProtectedBackup;
    private @Nullable KnownBackup otherClientBackup;
    private @Nullable KnownBackup unprotectedBackup;
    private @Nullable KnownBackup drBackup;
    private @Nullable UUID drRestoreJob;
    private long killedNanos;

    SiteLossDrill(
            DrillSource source,
            DrillTopology topology,
            DrillWorkspace workspace,
            ClusterProcesses processes,
            ProgramLauncher launcher,
            CliDriver cli,
            DrillProgressPrinter progress,
            DrillReport report,
            DrillS3Server s3Server)
            throws IOException {
        this.source = source;
        this.topology = topology;
        this.workspace = workspace;
        this.processes = processes;
        this.launcher = launcher;
        this.cli = cli;
        this.progress = progress;
        this.report = report;
        this.s3Server = s3Server;
        this.application = new DrillApplication(workspace, launcher, cli, progress);
        this.poller = new Poller(processes, cli);
        this.jobs = new DrillJobRunner(workspace, cli, poller, progress, report);
        this.pool = new DrillPoolScenario(topology, workspace, processes, launcher, cli, progress, jobs);
    }

    /** Runs steps 1 to 8. The caller prints the result. */
    void run() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        createCluster();
        backUp();
        awaitProtection();
        pool.killAndReplaceMember(Objects.requireNonNull(otherClientBackup).piece(), otherDataFolder(), passphrase);
        killLocalSite();
        failOver();
        restoreAtDr();
        continueAtDr();
        failBack();
        restoreAtLocal();
    }

    /**
     * Starts a portal for a cluster that is kept after the drill.
     *
     * @return the sign-in instructions
     */
    List<String> startPortal() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        return DrillPortalSetup.start(workspace, cli, launcher, poller, progress, passphrase);
    }

    private void createCluster() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(
                1,
                topology.hasAutomaticFailover()
                        ? "Create a cluster of two sites and a witness"
                        : "Create a cluster of two sites");
        progress.beginPhase("copy the files for two clients");
        Set<String> uncopied = new TreeSet<>(workspace.copy(source, criticalDataFolder()));
        uncopied.addAll(workspace.copy(source, otherDataFolder()));
        new TreeMutator(otherDataFolder(), "own", 11).apply(2000);
        workspace.syncToDisk();
        if (!uncopied.isEmpty()) {
            progress.printDetail(Counts.of(uncopied.size(), "path")
                    + " could not be read and are skipped, first: "
                    + uncopied.iterator().next());
        }
        progress.beginPhase("certificates, Master Backup Record, keys");
        Path file = Files.writeString(workspace.resolve("passphrase.txt"), passphrase + "\n");
        cli.init(topology.profile(), file);
        Files.delete(file);
        progress.printDetail("the passphrase file is deleted: no backup, failover or restore can ask for it");
        progress.printCommand("export HOLDFAST_CONTEXT=" + cli.contextFile());
        s3Server.startAndAttach();
        progress.beginPhase("start %s + %s%s servers, each a process"
                .formatted(
                        topology.local().size(), topology.dr().size(), topology.hasAutomaticFailover() ? " + 1" : ""));
        for (String node : allServers()) {
            progress.printCommand(launcher.startServer(node));
        }
        poller.awaitStatus(
                "an ACTIVE local site with all its servers",
                allServers(),
                START_TIMEOUT_SECONDS,
                s -> s.role().equals("ACTIVE") && s.leader() != null && allReachable(s));
        progress.beginPhase("two clients with three media agents");
        cli.addClient(
                CRITICAL_CLIENT,
                criticalDataFolder(),
                "--address",
                DrillTopology.CRITICAL_ADDRESS,
                "--dr-address",
                DrillTopology.CRITICAL_DR_ADDRESS,
                "--critical");
        cli.addClient(OTHER_CLIENT, otherDataFolder(), "--address", DrillTopology.OTHER_ADDRESS);
        for (String agent : agents()) {
            progress.printCommand(launcher.startAgent(agent));
        }
        StatusView status = poller.awaitStatus(
                "replication in SYNC with DR",
                allProcesses(),
                START_TIMEOUT_SECONDS,
                s -> s.role().equals("ACTIVE")
                        && s.replication().equals("SYNC")
                        && allReachable(s)
                        && s.stores().stream().allMatch(StatusView.Store::reachable));
        progress.printDetail("replication %s, %s: %s"
                .formatted(
                        status.replication(),
                        Counts.of(processes.aliveNames().size(), "process", "processes"),
                        String.join(" ", processes.aliveNames())));
        pool.create(passphrase);
        progress.endPhase();
    }

    private static boolean allReachable(StatusView status) {
        return status.members().stream().allMatch(StatusView.Member::reachable);
    }

    private static List<String> agents() {
        return List.of(DrillTopology.CRITICAL_AGENT, DrillTopology.OTHER_AGENT, DrillTopology.CRITICAL_DR_AGENT);
    }

    private List<String> allProcesses() {
        List<String> all = allServers();
        agents().forEach(a -> all.add(DrillTopology.agentProcessName(a)));
        return all;
    }

    private List<String> allServers() {
        return pool.withStorageNodes(topology.servers());
    }

    /** Returns the first DR node, which runs that site's storage. */
    private String firstDrNode() {
        return topology.dr().getFirst();
    }

    /** Returns the folder that stands for a client's disk. */
    private Path clientDisk(String client) {
        return workspace.resolve("systems").resolve(client);
    }

    private Path criticalDataFolder() {
        return clientDisk(CRITICAL_CLIENT).resolve("data");
    }

    private Path otherDataFolder() {
        return clientDisk(OTHER_CLIENT).resolve("data");
    }

    private void backUp() throws DrillFailed, CommandFailed, IOException {
        progress.beginStep(2, "Back up: full, then what has changed");
        TreeDigest firstFullDigest = jobs.digest("checksum the critical client's files", criticalDataFolder());
        JobView full = jobs.backup("full backup of " + CRITICAL_CLIENT, CRITICAL_CLIENT, true);
        firstFullBackup = KnownBackup.of(full, firstFullDigest);
        jobs.backup("full backup of " + OTHER_CLIENT, OTHER_CLIENT, true);

        progress.beginPhase("a day's work on the critical client");
        List<TreeMutator.Change> changes = new TreeMutator(criticalDataFolder(), "day-1", 101).apply(100);
        progress.printDetail(TreeMutator.summary(changes));
        application.install(CRITICAL_CLIENT, criticalDataFolder());
        TreeDigest newestProtectedDigest = jobs.digest("checksum its files again", criticalDataFolder());
        JobView incremental = jobs.backup("incremental backup of " + CRITICAL_CLIENT, CRITICAL_CLIENT, false);
        newestProtectedBackup = KnownBackup.of(incremental, newestProtectedDigest);
        TreeDigest otherClientDigest = jobs.digest("checksum the other client's files", otherDataFolder());
        JobView unchanged =
                jobs.backup("incremental backup of " + OTHER_CLIENT + ", nothing changed", OTHER_CLIENT, false);
        otherClientBackup = KnownBackup.of(unchanged, otherClientDigest);
        progress.endPhase();
    }

    private void awaitProtection() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(3, "Wait until every backup is at DR");
        progress.beginPhase("chunks, manifests, catalog rows, keys");
        List<PieceView> pieces = poller.await(
                "every backup DR_PROTECTED",
                PROTECT_TIMEOUT_SECONDS,
                cli::pieces,
                list -> list.size() >= report.backups().size()
                        && list.stream().allMatch(p -> p.protection() == Protection.DR_PROTECTED),
                list -> list.stream()
                                .filter(p -> p.protection() == Protection.DR_PROTECTED)
                                .count()
                        + " of "
                        + list.size());
        pieces.forEach(p -> protectedPieces.add(p.piece()));
        for (DrillReport.Backup backup : report.backups()) {
            JobView job = jobs.jobOf(backup.piece());
            Double after = job.protectedSeconds();
            if (after != null) {
                report.recordProtection(backup.piece(), after);
                progress.printDetail(String.format(
                        Locale.ROOT,
                        "%-40s DR_PROTECTED %s after its acknowledgement",
                        backup.what(),
                        UnitFormat.seconds(after)));
            }
        }
        s3Server.awaitBucketComplete();
        progress.endPhase();
    }

    private void killLocalSite() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(4, "Lose the local site, at a bad moment");
        // Do this before pausing DR: on a large tree it takes minutes, and a node exits after a
        // one-minute pause.
        progress.beginPhase("another day's work on the critical client");
        progress.printDetail(TreeMutator.summary(new TreeMutator(criticalDataFolder(), "day-2", 102).apply(150)));
        TreeDigest unprotectedDigest = jobs.digest("checksum its files", criticalDataFolder());
        progress.beginPhase("pause DR (SIGSTOP)");
        List<String> dr = topology.drProcesses();
        progress.printCommand("kill -STOP " + pids(dr));
        processes.pause(dr);
        // Every change that DR will lack is made after this moment.
        long oldestChangeNanos = System.nanoTime();
        JobView alone = jobs.backup(
                "incremental backup of %s, DR out of reach".formatted(CRITICAL_CLIENT), CRITICAL_CLIENT, false);
        unprotectedBackup = KnownBackup.of(alone, unprotectedDigest);
        if (alone.protection() != Protection.UNPROTECTED) {
            throw new DrillFailed("the backup without DR is shown " + alone.protection() + ", not UNPROTECTED");
        }
        StatusView status = poller.awaitStatus(
                "RPO at risk", topology.local(), 30, s -> s.unprotectedPieces() > 0 && s.rpoSeconds() > 0);
        progress.printDetail("shown UNPROTECTED; replication %s, RPO at risk for %s"
                .formatted(status.replication(), UnitFormat.seconds(status.rpoSeconds())));
        JobView unfinished = startLargeBackup();
        progress.beginPhase("SIGKILL for every local process");
        List<String> local = pool.withStorageNodes(topology.localProcesses());
        progress.printCommand("kill -KILL " + pids(local));
        killedNanos = System.nanoTime();
        processes.kill(local);
        // No change is made after the kill, so this interval is an upper bound of the RPO.
        report.recordRpo(Poller.secondsSince(oldestChangeNanos));
        progress.printDetail("the unfinished job had %s (%s)"
                .formatted(
                        Counts.of(unfinished.progress().chunksDurable(), "durable chunk"),
                        UnitFormat.bytes(unfinished.progress().bytesDurable())));
        report.addEvent(0, "local site lost: " + Counts.of(local.size(), "process", "processes") + " killed");
        workspace.hide(criticalDataFolder(), "local-" + CRITICAL_CLIENT);
        workspace.hide(otherDataFolder(), "local-" + OTHER_CLIENT);
        progress.printDetail("the disks of both local clients are out of reach");
        progress.printCommand("kill -CONT " + pids(dr));
        processes.resume(dr);
        progress.endPhase();
    }

    private String pids(List<String> names) {
        return names.stream()
                .map(n -> Long.toString(processes.get(n).process().pid()))
                .collect(Collectors.joining(" "));
    }

    /** Starts a large backup, and returns once it has a durable chunk but is still running. */
    private JobView startLargeBackup() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        long bytes = LARGE_FILE_BYTES;
        for (int attempt = 1; attempt <= MAX_LARGE_BACKUP_ATTEMPTS; attempt++) {
            progress.beginPhase("yet another backup, unfinished");
            Path big = criticalDataFolder().resolve("day-2-video-" + attempt + ".bin");
            TreeMutator.writeRandom(big, bytes, 200 + attempt);
            JobView job = cli.startBackup(CRITICAL_CLIENT);
            double until = Poller.nowSeconds() + 60;
            while (job.state() == JobView.State.OPEN && Poller.nowSeconds() < until) {
                if (job.progress().chunksDurable() > 0) {
                    return job;
                }
                Poller.pause();
                job = cli.job(job.id());
            }
            progress.printDetail("it finished too quickly (" + job.state() + "); retrying with more data");
            bytes *= 2;
        }
        throw new DrillFailed("no backup was seen with a durable chunk before its end");
    }

    private void failOver() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(
                5,
                topology.hasAutomaticFailover()
                        ? "DR takes over automatically: no command, and no passphrase"
                        : "Fail over at DR, by one command and without a passphrase");
        Path state = Files.createDirectories(clientDisk(CRITICAL_CLIENT).resolve("dr-state"));
        Files.writeString(state.resolve("orders.log"), "jobs accepted at DR\n");
        TimedFailover takeover = new TimedFailover(topology, cli, poller, progress, report, killedNanos);
        drRestoreJob =
                takeover.run(Objects.requireNonNull(newestProtectedBackup).piece(), criticalDataFolder(), state);
        progress.endPhase();
    }

    private void restoreAtDr() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(6, "Restore onto the critical client's DR system, and compare");
        progress.beginPhase("every protected backup is known at DR");
        Set<UUID> known = new HashSet<>();
        cli.pieces().forEach(p -> known.add(p.piece()));
        List<UUID> lost =
                protectedPieces.stream().filter(p -> !known.contains(p)).toList();
        if (!lost.isEmpty()) {
            throw new DrillFailed("DR_PROTECTED, but not known at DR: " + lost);
        }
        progress.printDetail(Counts.of(known.size(), "backup") + " in the combined catalog");
        progress.beginPhase("restore the newest protected backup");
        jobs.awaitJob(Objects.requireNonNull(drRestoreJob));
        if (jobs.compare(
                "newest protected, at DR",
                Objects.requireNonNull(newestProtectedBackup).digest(),
                criticalDataFolder())) {
            workspace.discard(workspace.hiddenPath("local-" + CRITICAL_CLIENT));
        }
        Path older = clientDisk(CRITICAL_CLIENT).resolve("as-of-first-full");
        jobs.verifyRestore(
                "restore the first full backup beside it",
                "first full backup, at DR",
                Objects.requireNonNull(firstFullBackup),
                older);
        addEvent("restored at DR and compared");
    }

    private void continueAtDr() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(7, "Continue at DR");
        if (application.startAndAsk()) {
            addEvent("an application answers at DR");
        }
        poller.awaitStatus("the plan's backup to end", topology.dr(), PROTECT_TIMEOUT_SECONDS, s -> s.openJobs() == 0);
        progress.beginPhase("a day's work on the DR system");
        progress.printDetail(TreeMutator.summary(new TreeMutator(criticalDataFolder(), "day-3", 103).apply(120)));
        TreeDigest drDigest = jobs.digest("checksum its files", criticalDataFolder());
        JobView job = jobs.backup("backup of " + CRITICAL_CLIENT + " at DR", CRITICAL_CLIENT, false);
        drBackup = KnownBackup.of(job, drDigest);
        for (JobView.Pair pair : job.identifiers()) {
            showRewritten(pair.input());
            showRewritten(pair.output());
        }
        addEvent("the DR system's new files backed up at DR");
        DrillSurvivorScenario survivor = new DrillSurvivorScenario(workspace, launcher, cli, poller, jobs, progress);
        survivor.requireSuspended();
        survivor.restart(
                otherDataFolder(), Objects.requireNonNull(otherClientBackup).digest());
        addEvent("a surviving client backed up and restored at DR");
        progress.endPhase();
    }

    private void showRewritten(IdentifierView view) {
        report.addRewrittenIdentifier(view);
        progress.printDetail("logical   " + view.logical());
        progress.printDetail("rewritten " + (view.physical() == null ? view.refusal() : view.physical()));
    }

    private void failBack() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginStep(8, "Local comes back, is fenced, catches up, and takes over again");
        progress.beginPhase("compare the two stores' pack indexes");
        StoreDifference difference = StoreDifference.between(pool.storeFolders(), launcher.storeFolder(firstDrNode()));
        progress.printDetail("local lacks %s of DR's frames, DR lacks %s of local's"
                .formatted(
                        UnitFormat.bytes(difference.missingAtFirst()), UnitFormat.bytes(difference.missingAtSecond())));
        progress.beginPhase("start the local site as new processes");
        for (String node : pool.withStorageNodes(topology.local())) {
            progress.printCommand(launcher.startServer(node));
        }
        progress.printCommand(launcher.startAgent(DrillTopology.CRITICAL_AGENT));
        addEvent("local site started again");
        Set<String> roles = new LinkedHashSet<>();
        poller.awaitStatus("local fenced by DR", allProcesses(), RETURN_TIMEOUT_SECONDS, s -> {
            for (StatusView.Member member : s.members()) {
                if (member.site().equals("local") && member.reachable()) {
                    if (member.role().equals("ACTIVE")) {
                        throw new DrillFailed(
                                "%s came back as ACTIVE in epoch %s".formatted(member.node(), member.epoch()));
                    }
                    roles.add(member.role());
                }
            }
            return allReachable(s)
                    && s.activeSite().equals("dr")
                    && roles.stream().anyMatch(FENCED_ROLES::contains);
        });
        progress.printDetail("it learns of the failover and is fenced; its role: " + String.join(", ", roles));

        progress.beginPhase("merge and catch up");
        ReconcileView reconciled = poller.await(
                "the returned site to be reconciled",
                RETURN_TIMEOUT_SECONDS,
                cli::reconcileReport,
                r -> r.state().equals("DONE"),
                ReconcileView::state);
        report.setReconcileReport(reconciled);
        report.recordFailback(difference.missingAtFirst(), reconciled.bytesMoved());
        for (ReconcileView.Merged merged : reconciled.merged()) {
            progress.printDetail("merged: backup %s of %s, %s, backed up %s"
                    .formatted(
                            merged.piece(),
                            merged.clientName(),
                            UnitFormat.bytes(merged.sizeBytes()),
                            merged.backupTime().iso()));
        }
        reconciled.aborted().forEach(job -> progress.printDetail("aborted: unfinished job " + job));
        UUID unprotected = Objects.requireNonNull(unprotectedBackup).piece();
        if (topology.hasAutomaticFailover()) {
            // With a witness there is one log: DR knew of the backup, and lacked only its data and
            // catalog row.
            if (cli.pieces().stream()
                    .noneMatch(p -> p.piece().equals(unprotected) && p.protection() == Protection.DR_PROTECTED)) {
                throw new DrillFailed("backup %s was acknowledged at local and is not at DR".formatted(unprotected));
            }
            progress.printDetail("backup " + unprotected + " came back with its site: at both sites now");
        } else if (reconciled.merged().stream().noneMatch(m -> m.piece().equals(unprotected))) {
            throw new DrillFailed("backup %s was acknowledged at local and was not merged".formatted(unprotected));
        }
        progress.printDetail("moved %s to local, %s were missing"
                .formatted(UnitFormat.bytes(reconciled.bytesMoved()), UnitFormat.bytes(difference.missingAtFirst())));
        if (reconciled.bytesMoved() > difference.missingAtFirst()) {
            throw new DrillFailed("catch-up moved %s bytes, only %s were missing"
                    .formatted(reconciled.bytesMoved(), difference.missingAtFirst()));
        }
        StoreDifference after = StoreDifference.between(pool.storeFolders(), launcher.storeFolder(firstDrNode()));
        if (after.missingAtFirst() > 0) {
            throw new DrillFailed("local is said to have caught up and still lacks %s bytes of DR's frames"
                    .formatted(after.missingAtFirst()));
        }
        progress.printDetail("compared again: local lacks nothing that DR has");
        TimedFailover.showLedger(cli.lossLedger(), progress, report);
        addEvent("unprotected backup merged, local caught up");
        Path merged = clientDisk(CRITICAL_CLIENT).resolve("merged");
        jobs.verifyRestore(
                "restore the merged backup",
                "merged backup, never seen by DR before",
                Objects.requireNonNull(unprotectedBackup),
                merged);

        progress.beginPhase("planned switchover back to local");
        poller.awaitStatus(
                "replication in SYNC with local",
                allServers(),
                RETURN_TIMEOUT_SECONDS,
                s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
        if (cli.reconcileReport().needsSignature()) {
            cli.signReconcile();
        }
        SwitchoverView switchover = cli.switchover("local");
        StatusView home = poller.awaitStatus(
                "local ACTIVE",
                allServers(),
                RETURN_TIMEOUT_SECONDS,
                s -> s.role().equals("ACTIVE") && s.site().equals("local"));
        progress.printDetail(
                "resumed: " + String.join(", ", switchover.resumed()) + suspendedSuffix(switchover.suspended()));
        addEvent("failback: " + home.activeSite() + " is active");
        progress.endPhase();
    }

    private static String suspendedSuffix(List<SuspendedView> views) {
        return views.isEmpty()
                ? ""
                : "; suspended: " + views.stream().map(SuspendedView::name).collect(Collectors.joining(", "));
    }

    private void restoreAtLocal() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginPhase("hide every origin folder");
        workspace.hide(workspace.resolve("systems"), "dr-systems");
        Files.createDirectories(clientDisk(CRITICAL_CLIENT));
        Files.createDirectories(clientDisk(OTHER_CLIENT));
        jobs.restore(
                "restore at local what was backed up at DR", Objects.requireNonNull(drBackup), criticalDataFolder());
        jobs.compare(
                "backed up at DR, at local", Objects.requireNonNull(drBackup).digest(), criticalDataFolder());
        jobs.restore("restore the other client at local", Objects.requireNonNull(otherClientBackup), otherDataFolder());
        jobs.compare(
                "the other client, at local",
                Objects.requireNonNull(otherClientBackup).digest(),
                otherDataFolder());
        addEvent("restored at local and compared");
        undoRestore();
        jobs.backup("regular backup of " + OTHER_CLIENT, OTHER_CLIENT, false);
        s3Server.awaitBucketComplete();
        progress.endPhase();
    }

    /** Restores an old backup over work that no backup has, and takes that back. */
    private void undoRestore() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginPhase("a day's work on the other client");
        progress.printDetail(TreeMutator.summary(new TreeMutator(otherDataFolder(), "day-4", 104).apply(50)));
        TreeDigest work = jobs.digest("checksum its files", otherDataFolder());
        progress.beginPhase("restore over that work by mistake");
        UUID restore = cli.startRestore(
                        Objects.requireNonNull(otherClientBackup).piece(),
                        OTHER_CLIENT,
                        otherDataFolder(),
                        "--overwrite",
                        "changed",
                        "--delete")
                .id();
        jobs.awaitJob(restore);
        progress.printDetail(cli.job(restore).message());
        progress.beginPhase("undo that restore");
        cli.runEchoed("undo", UndoCopy.shortId(restore));
        jobs.compare("work that no backup had, after an undo", work, otherDataFolder());
        addEvent("a mistaken restore undone and compared");
    }

    private void addEvent(String what) {
        report.addEvent(Poller.secondsSince(killedNanos), what);
    }
}
