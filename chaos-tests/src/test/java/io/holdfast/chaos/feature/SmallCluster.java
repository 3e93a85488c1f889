package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import io.holdfast.chaos.fault.FaultAssumptions;
import io.holdfast.chaos.fault.LoopbackPartition;
import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.chaos.kit.EmbeddedLauncher;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.StatusView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/**
 * A cluster for a test: one server at each site, and a critical client with an agent at each. One runs at a time.
 * They run in this JVM, but for those that the test names as real processes.
 */
final class SmallCluster implements AutoCloseable {
    static final String CLIENT = "crit";

    /** The second number of its loopback addresses: 127.NETWORK.SITE.x. */
    static final int NETWORK = 27;

    private static final String LOCAL_NET = "127." + NETWORK + ".1.";
    private static final String DR_NET = "127." + NETWORK + ".2.";

    /** Archives of what {@code init} has made, by its options: keys take longer to make than a node to start. */
    private static final Map<List<String>, byte[]> TEMPLATES = new HashMap<>();

    private final String localNet;
    private final String drNet;
    final Path folder;

    /** A file with what opens every backup. */
    final Path passphrase;

    final Path source;
    final ClusterProcesses processes;
    final EmbeddedLauncher launch;
    final TestCliDriver holdfast;

    /**
     * Starts it and waits for SYNC.
     *
     * @param real see {@link EmbeddedLauncher}
     */
    SmallCluster(String... real) throws Exception {
        this(_ -> {}, real);
    }

    /** The same; {@code before} acts between the making of the cluster and its start. */
    SmallCluster(Before before, String... real) throws Exception {
        this(LOCAL_NET, DR_NET, before, true, real);
    }

    /** Only the local site runs, and the MBR lists no other one. */
    static SmallCluster oneSite(String... real) throws Exception {
        return new SmallCluster(LOCAL_NET, DR_NET, _ -> {}, false, real);
    }

    /** At the example addresses, which this machine must have: 10.10.11.x, and 10.50.4.x at DR. */
    static SmallCluster atExampleAddresses(String... real) throws Exception {
        return new SmallCluster("10.10.11.", "10.50.4.", _ -> {}, true, real);
    }

    private SmallCluster(String localNet, String drNet, Before before, boolean withDr, String... real)
            throws Exception {
        this.localNet = localNet;
        this.drNet = drNet;
        folder = Files.createTempDirectory("holdfast-small-");
        passphrase = folder.resolve("passphrase");
        Path cluster = folder.resolve("cluster");
        source = Files.createDirectories(folder.resolve("source"));
        for (int i = 0; i < 200; i++) {
            Path file = source.resolve("d" + i % 7).resolve("file " + i);
            Files.createDirectories(file.getParent());
            TreeMutator.writeRandom(file, 1000 + i * 317L, i);
        }
        if (real.length > 0) {
            AotTraining.prepare(System.out::println);
        }
        processes = new ClusterProcesses(folder.resolve("logs"), () -> {});
        launch = new EmbeddedLauncher(processes, cluster, real);
        holdfast = new TestCliDriver(new InProcessCli(), _ -> {}, cluster);
        try {
            start(before, withDr);
        } catch (Exception | AssertionError e) {
            try {
                close();
            } catch (IOException | AssertionError later) {
                e.addSuppressed(later);
            }
            throw e;
        }
    }

    String local(int host) {
        return localNet + host;
    }

    String dr(int host) {
        return drNet + host;
    }

    /** What a test prepares on a cluster that was made and not started. */
    interface Before {
        /** Does it. */
        void act(ProgramLauncher launch) throws Exception;
    }

    private void start(Before before, boolean withDr) throws Exception {
        Files.writeString(passphrase, "correct horse battery staple\n");
        if (withDr) {
            init("p2-small", "--local", local(44), "--device", local(45), "--dr", dr(4));
        } else {
            init("one-site", "--local", local(44));
        }
        before.act(launch);
        launch.startServer("l1");
        if (withDr) {
            launch.startServer("d1");
        }
        awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
        holdfast.addClient(
                CLIENT, source, "--address", local(22) + ":3456", "--dr-address", dr(22) + ":3456", "--critical");
        launch.startAgent("crit-local");
        launch.startAgent("crit-dr");
        awaitStatus(s -> s.replication().equals(withDr ? "SYNC" : "NONE"));
    }

    private void init(String profile, String... addresses) throws Exception {
        Path archive = folder.resolve("template.tar");
        byte[] template = TEMPLATES.get(List.of(addresses));
        if (template == null) {
            holdfast.init(profile, passphrase, ObjectArrays.concat(addresses, "--lock=none"));
            sh("tar -cf template.tar cluster");
            TEMPLATES.put(List.of(addresses), Files.readAllBytes(archive));
        } else {
            Files.write(archive, template);
            sh("tar -xpf template.tar");
        }
        Files.delete(archive);
    }

    /** Starts the client's agent of a site as a real process, which sees the folder named after that site at {@link #source}. */
    void startAgentOnOwnDisk(String site) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "mount --bind \"$0\" \"$1\" && shift && exec \"$@\"",
                folder.resolve(site).toString(),
                source.toString()));
        command.addAll(launch.programs().agent("crit-" + site));
        processes.start("agent-crit-" + site, command, folder);
        launch.awaitListening("agent-crit-" + site);
    }

    StatusView awaitStatus(Predicate<StatusView> wish) throws Exception {
        return await(holdfast::status, wish);
    }

    /** Asks until the answer is as wished; two minutes at most. */
    <T> T await(Callable<T> asked, Predicate<T> wish) throws Exception {
        return ClusterWaits.until(
                Duration.ofMinutes(2),
                asked,
                wish,
                () -> String.join("\n", processes.logTail("l1", 30))
                        + "\n"
                        + String.join("\n", processes.logTail("d1", 30)));
    }

    /** Until DR has every backup that is complete. */
    void awaitAllProtected() throws Exception {
        await(
                holdfast::jobs,
                all -> all.stream()
                        .filter(job ->
                                job.kind().equals("backup") && job.state().succeeded())
                        .allMatch(job -> job.protectedAt() != null));
    }

    /** Drops the packets between the embedded programs of the two sites, until the result is closed. Commands still reach both. */
    LoopbackPartition cutLink() throws IOException {
        return FaultAssumptions.orSkip(() -> LoopbackPartition.between(localNet + "0/24", drNet + "0/24"));
    }

    /** Ends the local server and the client's agent there, and makes DR active as soon as that is allowed. */
    void loseLocalSiteAndFailOver() throws Exception {
        processes.kill(List.of("l1", "agent-crit-local"));
        await(holdfast::preflight, p -> p.verdict() == PreflightView.Verdict.ALLOWED);
        holdfast.failover();
    }

    /** Returns once the local site works on alone. */
    void stopDrSite() throws Exception {
        processes.kill(List.of("d1"));
        awaitStatus(status -> status.replication().equals("ASYNC"));
    }

    /** DR takes over without what has happened since {@link #stopDrSite}. */
    void failOverToStoppedDrSite() throws Exception {
        processes.kill(List.of("l1", "agent-crit-local"));
        launch.startServer("d1");
        await(holdfast::preflight, p -> p.verdict() == PreflightView.Verdict.ALLOWED);
        holdfast.failover();
    }

    /** A backup that must succeed. @return its piece */
    UUID backup() throws Exception {
        JobView job = holdfast.backup(CLIENT, false);
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        return java.util.Objects.requireNonNull(job.piece());
    }

    JobView ended(UUID job) throws Exception {
        return await(() -> holdfast.job(job), j -> j.state() != JobView.State.OPEN);
    }

    /** Restores a piece and compares it with what was backed up. */
    void restoresTo(UUID piece, TreeDigest expected, String name) throws Exception {
        Path target = folder.resolve("restored-" + name);
        JobView restore = ended(holdfast.startRestore(piece, CLIENT, target).id());
        assertThat(restore.state()).as(restore.message()).isEqualTo(JobView.State.COMPLETE);
        assertThat(new TreeComparer(0, 0)
                        .compare(expected, TreeDigest.of(target))
                        .differences())
                .isEmpty();
    }

    /** Runs a script in the cluster's folder; it must succeed. @return what it printed */
    String sh(String script) throws IOException {
        Process process = new ProcessBuilder("bash", "-ec", script)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue())
                .as("%s: %s", script, said)
                .isZero();
        return said.strip();
    }

    /** Any command. @return what it printed as its result */
    String says(int exit, String... args) {
        CliDriver.Result said = holdfast.execute(args);
        assertThat(said.exit())
                .as("%s: %s%s", String.join(" ", args), said.err(), said.out())
                .isEqualTo(exit);
        return said.out();
    }

    /** A command that must be refused. @return what it said */
    static CommandFailed refused(Callable<?> command) throws Exception {
        try {
            Object answer = command.call();
            throw new AssertionError("was not refused: " + answer);
        } catch (CommandFailed e) {
            assertThat(e.exit()).as(e.getMessage()).isEqualTo(3);
            return e;
        }
    }

    /** The cluster's end, and what the end of its folder needs. */
    @Override
    public void close() throws IOException {
        processes.close();
        if (Boolean.getBoolean("holdfast.keep")) {
            System.out.println("kept: " + folder);
            return;
        }
        try {
            deleteTree(folder);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while " + folder + " was deleted", e);
        }
    }

    static void deleteTree(Path tree) throws IOException, InterruptedException {
        int exit = new ProcessBuilder(List.of("rm", "-rf", "--one-file-system", tree.toString()))
                .start()
                .waitFor();
        assertThat(exit).isZero();
    }
}
