package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SuspendedView;
import io.holdfast.node.api.SwitchoverView;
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
 * 8 come home   fenced, merged, caught up, switched over; restore at local; compare
 * 9 result
 * </pre>
 */
final class SiteLossDrill {
    private static final double START_SECONDS = 240;
    private static final double PROTECT_SECONDS = 180;
    private static final double RETURN_SECONDS = 180;

    private static final long FIRST_UNFINISHED_BYTES = 384L << 20;
    private static final int UNFINISHED_ATTEMPTS = 3;
    private static final Set<String> FENCED_ROLES = Set.of("FENCED", "RECONCILING", "STANDBY");

    private final DrillSource source;
    private final DrillTopology topology;
    private final DrillWorkspace workspace;
    private final ClusterProcesses processes;
    private final ProgramLauncher launch;
    private final CliDriver holdfast;
    private final DrillProgressPrinter screen;
    private final DrillReport report;
    private final Poller waits;
    private final DrillJobRunner jobs;
    private final DrillS3Server bucket;
    private final DrillPoolScenario pool;
    private final String passphrase = UUID.randomUUID().toString();

    // State that is carried from one step to the next.
    private final List<UUID> protectedPieces = new ArrayList<>();
    private @Nullable UUID firstFull;
    private @Nullable TreeDigest firstFullDigest;
    private @Nullable UUID newestProtected;
    private @Nullable TreeDigest newestProtectedDigest;
    private @Nullable UUID otherProtected;
    private @Nullable TreeDigest otherDigest;
    private @Nullable UUID unprotected;
    private @Nullable TreeDigest unprotectedDigest;
    private @Nullable UUID drPiece;
    private @Nullable TreeDigest drDigest;
    private @Nullable UUID restoreAtDr;
    private long killedNanos;

    SiteLossDrill(
            DrillSource source,
            DrillTopology topology,
            DrillWorkspace workspace,
            ClusterProcesses processes,
            ProgramLauncher launch,
            CliDriver holdfast,
            DrillProgressPrinter screen,
            DrillReport report,
            DrillS3Server bucket)
            throws IOException {
        this.source = source;
        this.topology = topology;
        this.workspace = workspace;
        this.processes = processes;
        this.launch = launch;
        this.holdfast = holdfast;
        this.screen = screen;
        this.report = report;
        this.bucket = bucket;
        this.waits = new Poller(processes, holdfast);
        this.jobs = new DrillJobRunner(workspace, holdfast, waits, screen, report);
        this.pool =
                new DrillPoolScenario(
                        topology, workspace, processes, launch, holdfast, screen, jobs);
    }

    /** Runs steps 1 to 8. The caller prints the result. */
    void run() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        create();
        backUp();
        protect();
        pool.loseOne(Objects.requireNonNull(otherProtected), other(), passphrase);
        loseTheSite();
        failOver();
        restoreAtDr();
        goOnAtDr();
        comeHome();
        restoreAtHome();
    }

    /**
     * Starts a portal for a cluster that is kept after the drill.
     *
     * @return the sign-in instructions
     */
    List<String> startPortal()
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        return DrillPortalSetup.start(workspace, holdfast, launch, waits, screen, passphrase);
    }

    private void create() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(
                1,
                topology.isAutomatic()
                        ? "Create a cluster of two sites and a witness"
                        : "Create a cluster of two sites");
        screen.phase("copy the files for two clients");
        Set<String> uncopied = new TreeSet<>(workspace.copy(source, critical()));
        uncopied.addAll(workspace.copy(source, other()));
        new TreeMutator(other(), "own", 11).apply(2000);
        workspace.settle();
        if (!uncopied.isEmpty()) {
            screen.fact(
                    UnitFormat.plural(uncopied.size(), "path")
                            + " could not be read and are skipped, first: "
                            + uncopied.iterator().next());
        }
        screen.phase("certificates, Master Backup Record, keys");
        Path file = Files.writeString(workspace.resolve("passphrase.txt"), passphrase + "\n");
        holdfast.init(topology.profile(), file);
        Files.delete(file);
        screen.fact(
                "the passphrase file is deleted: no backup, failover or restore can ask for it");
        screen.command("export HOLDFAST_CONTEXT=" + holdfast.context());
        bucket.attach();
        screen.phase(
                "start "
                        + topology.local().size()
                        + " + "
                        + topology.dr().size()
                        + (topology.isAutomatic() ? " + 1" : "")
                        + " servers, each a process");
        for (String node : allServers()) {
            screen.command(launch.server(node));
        }
        waits.awaitStatus(
                "an ACTIVE local site with all its servers",
                allServers(),
                START_SECONDS,
                s -> s.role().equals("ACTIVE") && s.leader() != null && allReachable(s));
        screen.phase("two clients with three media agents");
        holdfast.addClient(
                DrillTopology.CRITICAL,
                critical(),
                "--address",
                DrillTopology.CRITICAL_ADDRESS,
                "--dr-address",
                DrillTopology.CRITICAL_DR_ADDRESS,
                "--critical");
        holdfast.addClient(DrillTopology.OTHER, other(), "--address", DrillTopology.OTHER_ADDRESS);
        for (String agent : agents()) {
            screen.command(launch.agent(agent));
        }
        StatusView status =
                waits.awaitStatus(
                        "replication in SYNC with DR",
                        everything(),
                        START_SECONDS,
                        s ->
                                s.role().equals("ACTIVE")
                                        && s.replication().equals("SYNC")
                                        && allReachable(s)
                                        && s.stores().stream()
                                                .allMatch(StatusView.Store::reachable));
        screen.fact(
                "replication "
                        + status.replication()
                        + ", "
                        + UnitFormat.plural(processes.alive().size(), "process")
                        + ": "
                        + String.join(" ", processes.alive()));
        pool.create(passphrase);
        screen.end();
    }

    private static boolean allReachable(StatusView status) {
        return status.members().stream().allMatch(StatusView.Member::reachable);
    }

    private static List<String> agents() {
        return List.of(
                DrillTopology.CRITICAL_AGENT,
                DrillTopology.OTHER_AGENT,
                DrillTopology.CRITICAL_DR_AGENT);
    }

    private List<String> everything() {
        List<String> all = allServers();
        agents().forEach(a -> all.add(DrillTopology.agent(a)));
        return all;
    }

    private List<String> allServers() {
        return pool.and(topology.servers());
    }

    /** Returns the first DR node, which runs that site's storage. */
    private String firstDr() {
        return topology.dr().getFirst();
    }

    /** Returns the folder that stands for a client's disk. */
    private Path system(String client) {
        return workspace.resolve("systems").resolve(client);
    }

    private Path critical() {
        return system(DrillTopology.CRITICAL).resolve("data");
    }

    private Path other() {
        return system(DrillTopology.OTHER).resolve("data");
    }

    private void backUp() throws DrillFailed, CommandFailed, IOException {
        screen.step(2, "Back up: full, then what has changed");
        firstFullDigest = jobs.digest("checksum the critical client's files", critical());
        JobView full =
                jobs.backup(
                        "full backup of " + DrillTopology.CRITICAL, DrillTopology.CRITICAL, true);
        firstFull = DrillJobRunner.piece(full);
        jobs.backup("full backup of " + DrillTopology.OTHER, DrillTopology.OTHER, true);

        screen.phase("a day's work on the critical client");
        List<TreeMutator.Change> changes = new TreeMutator(critical(), "day-1", 101).apply(100);
        screen.fact(TreeMutator.summary(changes));
        newestProtectedDigest = jobs.digest("checksum its files again", critical());
        JobView incremental =
                jobs.backup(
                        "incremental backup of " + DrillTopology.CRITICAL,
                        DrillTopology.CRITICAL,
                        false);
        newestProtected = DrillJobRunner.piece(incremental);
        otherDigest = jobs.digest("checksum the other client's files", other());
        JobView unchanged =
                jobs.backup(
                        "incremental backup of " + DrillTopology.OTHER + ", nothing changed",
                        DrillTopology.OTHER,
                        false);
        otherProtected = DrillJobRunner.piece(unchanged);
        screen.end();
    }

    private void protect() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(3, "Wait until every backup is at DR");
        screen.phase("chunks, manifests, catalog rows, keys");
        List<PieceView> pieces =
                waits.await(
                        "every backup DR_PROTECTED",
                        PROTECT_SECONDS,
                        holdfast::pieces,
                        list ->
                                list.size() >= report.backups().size()
                                        && list.stream()
                                                .allMatch(p ->
                                                        p.protection() == Protection.DR_PROTECTED),
                        list ->
                                list.stream()
                                                .filter(p ->
                                                        p.protection() == Protection.DR_PROTECTED)
                                                .count()
                                        + " of "
                                        + list.size());
        pieces.forEach(p -> protectedPieces.add(p.piece()));
        for (DrillReport.Backup backup : report.backups()) {
            JobView job = jobs.jobOf(backup.piece());
            Double after = job.protectedSeconds();
            if (after != null) {
                report.protectedAfter(backup.piece(), after);
                screen.fact(
                        String.format(
                                Locale.ROOT,
                                "%-40s DR_PROTECTED %s after its acknowledgement",
                                backup.what(),
                                UnitFormat.seconds(after)));
            }
        }
        bucket.requireWhole();
        screen.end();
    }

    private void loseTheSite()
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(4, "Lose the local site, at a bad moment");
        // Do this before pausing DR: on a large tree it takes minutes, and a node exits after a
        // one-minute pause.
        screen.phase("another day's work on the critical client");
        screen.fact(TreeMutator.summary(new TreeMutator(critical(), "day-2", 102).apply(150)));
        unprotectedDigest = jobs.digest("checksum its files", critical());
        screen.phase("pause DR (SIGSTOP)");
        List<String> dr = topology.drProcesses();
        screen.command("kill -STOP " + pids(dr));
        processes.pause(dr);
        // Every change that DR will lack is made after this moment.
        long oldestChangeNanos = System.nanoTime();
        JobView alone =
                jobs.backup(
                        "incremental backup of " + DrillTopology.CRITICAL + ", DR out of reach",
                        DrillTopology.CRITICAL,
                        false);
        unprotected = DrillJobRunner.piece(alone);
        if (alone.protection() != Protection.UNPROTECTED) {
            throw new DrillFailed(
                    "the backup without DR is shown " + alone.protection() + ", not UNPROTECTED");
        }
        StatusView status =
                waits.awaitStatus(
                        "RPO at risk",
                        topology.local(),
                        30,
                        s -> s.unprotectedPieces() > 0 && s.rpoSeconds() > 0);
        screen.fact(
                "shown UNPROTECTED; replication "
                        + status.replication()
                        + ", RPO at risk for "
                        + UnitFormat.seconds(status.rpoSeconds()));
        JobView unfinished = startUnfinished();
        screen.phase("SIGKILL for every local process");
        List<String> local = pool.and(topology.localProcesses());
        screen.command("kill -KILL " + pids(local));
        killedNanos = System.nanoTime();
        processes.kill(local);
        // No change is made after the kill, so this interval is an upper bound of the RPO.
        report.rpo(Poller.sinceNanos(oldestChangeNanos));
        screen.fact(
                "the unfinished job had "
                        + UnitFormat.plural(unfinished.progress().chunksDurable(), "durable chunk")
                        + " ("
                        + UnitFormat.bytes(unfinished.progress().bytesDurable())
                        + ")");
        report.event(
                0, "local site lost: " + UnitFormat.plural(local.size(), "process") + " killed");
        workspace.hide(critical(), "local-" + DrillTopology.CRITICAL);
        workspace.hide(other(), "local-" + DrillTopology.OTHER);
        screen.fact("the disks of both local clients are out of reach");
        screen.command("kill -CONT " + pids(dr));
        processes.resume(dr);
        screen.end();
    }

    private String pids(List<String> names) {
        return names.stream()
                .map(n -> Long.toString(processes.get(n).process().pid()))
                .collect(Collectors.joining(" "));
    }

    /** Starts a large backup, and returns once it has a durable chunk but is still running. */
    private JobView startUnfinished()
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        long bytes = FIRST_UNFINISHED_BYTES;
        for (int attempt = 1; attempt <= UNFINISHED_ATTEMPTS; attempt++) {
            screen.phase("yet another backup, unfinished");
            Path big = critical().resolve("day-2-video-" + attempt + ".bin");
            TreeMutator.writeRandom(big, bytes, 200 + attempt);
            JobView job = holdfast.startBackup(DrillTopology.CRITICAL);
            double until = Poller.seconds() + 60;
            while (job.state() == JobView.State.OPEN && Poller.seconds() < until) {
                if (job.progress().chunksDurable() > 0) {
                    return job;
                }
                Poller.pause();
                job = holdfast.job(job.id());
            }
            screen.fact("it finished too quickly (" + job.state() + "); retrying with more data");
            bytes *= 2;
        }
        throw new DrillFailed("no backup was seen with a durable chunk before its end");
    }

    private void failOver() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(
                5,
                topology.isAutomatic()
                        ? "DR takes over automatically: no command, and no passphrase"
                        : "Fail over at DR, by one command and without a passphrase");
        Path state = Files.createDirectories(system(DrillTopology.CRITICAL).resolve("dr-state"));
        Files.writeString(state.resolve("orders.log"), "jobs accepted at DR\n");
        TimedFailover takeover =
                new TimedFailover(topology, holdfast, waits, screen, report, killedNanos);
        restoreAtDr = takeover.run(Objects.requireNonNull(newestProtected), critical(), state);
        screen.end();
    }

    private void restoreAtDr()
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(6, "Restore onto the critical client's DR system, and compare");
        screen.phase("every protected backup is known at DR");
        Set<UUID> known = new HashSet<>();
        holdfast.pieces().forEach(p -> known.add(p.piece()));
        List<UUID> lost = protectedPieces.stream().filter(p -> !known.contains(p)).toList();
        if (!lost.isEmpty()) {
            throw new DrillFailed("DR_PROTECTED, but not known at DR: " + lost);
        }
        screen.fact(UnitFormat.plural(known.size(), "backup") + " in the combined catalog");
        screen.phase("restore the newest protected backup");
        jobs.awaitJob(Objects.requireNonNull(restoreAtDr));
        if (jobs.compare(
                "newest protected, at DR",
                Objects.requireNonNull(newestProtectedDigest),
                critical())) {
            workspace.discard(workspace.hidden("local-" + DrillTopology.CRITICAL));
        }
        Path older = system(DrillTopology.CRITICAL).resolve("as-of-first-full");
        jobs.restore(
                "restore the first full backup beside it",
                Objects.requireNonNull(firstFull),
                DrillTopology.CRITICAL,
                older);
        if (jobs.compare(
                "first full backup, at DR", Objects.requireNonNull(firstFullDigest), older)) {
            workspace.discard(older);
        }
        report.event(Poller.sinceNanos(killedNanos), "restored at DR and compared");
    }

    private void goOnAtDr() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(7, "Continue at DR");
        screen.phase("a day's work on the DR system");
        screen.fact(TreeMutator.summary(new TreeMutator(critical(), "day-3", 103).apply(120)));
        drDigest = jobs.digest("checksum its files", critical());
        JobView job =
                jobs.backup(
                        "backup of " + DrillTopology.CRITICAL + " at DR",
                        DrillTopology.CRITICAL,
                        false);
        drPiece = DrillJobRunner.piece(job);
        for (JobView.Pair pair : job.identifiers()) {
            showRewritten(pair.input());
            showRewritten(pair.output());
        }
        report.event(Poller.sinceNanos(killedNanos), "the DR system's new files backed up at DR");
        DrillSurvivorScenario survivor =
                new DrillSurvivorScenario(workspace, launch, holdfast, waits, jobs, screen);
        survivor.requireSuspended();
        survivor.restart(other(), Objects.requireNonNull(otherDigest));
        report.event(
                Poller.sinceNanos(killedNanos), "a surviving client backed up and restored at DR");
        screen.end();
    }

    private void showRewritten(IdentifierView view) {
        report.rewritten(view);
        screen.fact("logical   " + view.logical());
        screen.fact("rewritten " + (view.physical() == null ? view.refusal() : view.physical()));
    }

    private void comeHome() throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.step(8, "Local comes back, is fenced, catches up, and takes over again");
        screen.phase("compare the two stores' pack indexes");
        StoreDifference difference =
                StoreDifference.between(pool.stores(), launch.store(firstDr()));
        screen.fact(
                "local lacks "
                        + UnitFormat.bytes(difference.missingAtFirst())
                        + " of DR's frames, DR lacks "
                        + UnitFormat.bytes(difference.missingAtSecond())
                        + " of local's");
        screen.phase("start the local site as new processes");
        for (String node : pool.and(topology.local())) {
            screen.command(launch.server(node));
        }
        screen.command(launch.agent(DrillTopology.CRITICAL_AGENT));
        double returned = Poller.sinceNanos(killedNanos);
        report.event(returned, "local site started again");
        Set<String> roles = new LinkedHashSet<>();
        waits.awaitStatus(
                "local fenced by DR",
                everything(),
                RETURN_SECONDS,
                s -> {
                    for (StatusView.Member member : s.members()) {
                        if (member.site().equals("local") && member.reachable()) {
                            if (member.role().equals("ACTIVE")) {
                                throw new DrillFailed(
                                        member.node()
                                                + " came back as ACTIVE in epoch "
                                                + member.epoch());
                            }
                            roles.add(member.role());
                        }
                    }
                    return allReachable(s)
                            && s.activeSite().equals("dr")
                            && roles.stream().anyMatch(FENCED_ROLES::contains);
                });
        screen.fact(
                "it learns of the failover and is fenced; its role: " + String.join(", ", roles));

        screen.phase("merge and catch up");
        ReconcileView reconciled =
                waits.await(
                        "the returned site to be reconciled",
                        RETURN_SECONDS,
                        holdfast::reconcile,
                        r -> r.state().equals("DONE"),
                        ReconcileView::state);
        report.reconciled(reconciled);
        report.failback(difference.missingAtFirst(), reconciled.bytesMoved());
        for (ReconcileView.Merged merged : reconciled.merged()) {
            screen.fact(
                    "merged: backup "
                            + merged.piece()
                            + " of "
                            + merged.clientName()
                            + ", "
                            + UnitFormat.bytes(merged.sizeBytes())
                            + ", backed up "
                            + merged.backupTime().iso());
        }
        reconciled.aborted().forEach(job -> screen.fact("aborted: unfinished job " + job));
        if (topology.isAutomatic()) {
            // With a witness there is one log: DR knew of the backup, and lacked only its data and
            // catalog row.
            if (holdfast.pieces().stream()
                    .noneMatch(p ->
                            p.piece().equals(unprotected)
                                    && p.protection() == Protection.DR_PROTECTED)) {
                throw new DrillFailed(
                        "backup " + unprotected + " was acknowledged at local and is not at DR");
            }
            screen.fact("backup " + unprotected + " came back with its site: at both sites now");
        } else if (reconciled.merged().stream().noneMatch(m -> m.piece().equals(unprotected))) {
            throw new DrillFailed(
                    "backup " + unprotected + " was acknowledged at local and was not merged");
        }
        screen.fact(
                "moved "
                        + UnitFormat.bytes(reconciled.bytesMoved())
                        + " to local, "
                        + UnitFormat.bytes(difference.missingAtFirst())
                        + " were missing");
        if (reconciled.bytesMoved() > difference.missingAtFirst()) {
            throw new DrillFailed(
                    "catch-up moved "
                            + reconciled.bytesMoved()
                            + " bytes, only "
                            + difference.missingAtFirst()
                            + " were missing");
        }
        StoreDifference after = StoreDifference.between(pool.stores(), launch.store(firstDr()));
        if (after.missingAtFirst() > 0) {
            throw new DrillFailed(
                    "local is said to have caught up and still lacks "
                            + after.missingAtFirst()
                            + " bytes of DR's frames");
        }
        screen.fact("compared again: local lacks nothing that DR has");
        TimedFailover.showLedger(holdfast.lossLedger(), screen, report);
        report.event(Poller.sinceNanos(killedNanos), "unprotected backup merged, local caught up");
        Path merged = system(DrillTopology.CRITICAL).resolve("merged");
        jobs.restore(
                "restore the merged backup",
                Objects.requireNonNull(unprotected),
                DrillTopology.CRITICAL,
                merged);
        if (jobs.compare(
                "merged backup, never seen by DR before",
                Objects.requireNonNull(unprotectedDigest),
                merged)) {
            workspace.discard(merged);
        }

        screen.phase("planned switchover back to local");
        waits.awaitStatus(
                "replication in SYNC with local",
                allServers(),
                RETURN_SECONDS,
                s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
        if (holdfast.reconcile().needsSignature()) {
            holdfast.signReconcile();
        }
        SwitchoverView switchover = holdfast.switchover("local");
        StatusView home =
                waits.awaitStatus(
                        "local ACTIVE",
                        allServers(),
                        RETURN_SECONDS,
                        s -> s.role().equals("ACTIVE") && s.site().equals("local"));
        screen.fact(
                "resumed: "
                        + String.join(", ", switchover.resumed())
                        + suspended(switchover.suspended()));
        report.event(
                Poller.sinceNanos(killedNanos), "failback: " + home.activeSite() + " is active");
        screen.end();
    }

    private static String suspended(List<SuspendedView> views) {
        return views.isEmpty()
                ? ""
                : "; suspended: "
                        + views.stream().map(SuspendedView::name).collect(Collectors.joining(", "));
    }

    private void restoreAtHome()
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.phase("hide every origin folder");
        workspace.hide(workspace.resolve("systems"), "dr-systems");
        Files.createDirectories(system(DrillTopology.CRITICAL));
        Files.createDirectories(system(DrillTopology.OTHER));
        jobs.restore(
                "restore at local what was backed up at DR",
                Objects.requireNonNull(drPiece),
                DrillTopology.CRITICAL,
                critical());
        jobs.compare("backed up at DR, at local", Objects.requireNonNull(drDigest), critical());
        jobs.restore(
                "restore the other client at local",
                Objects.requireNonNull(otherProtected),
                DrillTopology.OTHER,
                other());
        jobs.compare("the other client, at local", Objects.requireNonNull(otherDigest), other());
        report.event(Poller.sinceNanos(killedNanos), "restored at local and compared");
        jobs.backup("regular backup of " + DrillTopology.OTHER, DrillTopology.OTHER, false);
        bucket.requireWhole();
        screen.end();
    }
}
