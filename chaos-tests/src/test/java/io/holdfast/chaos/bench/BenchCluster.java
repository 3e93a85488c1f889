package io.holdfast.chaos.bench;

import io.holdfast.chaos.cluster.ClusterLayout;
import io.holdfast.chaos.cluster.NamespaceBackend;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Site;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster of real processes without clients. Closed, it is killed and its folder is gone. */
final class BenchCluster implements AutoCloseable {
    private static final double PATIENCE_SECONDS = 300;

    private final Path folder;
    private final BenchEnvironment environment;
    private final TestCliDriver commands;
    private final OperatorContext context;
    private final List<String> servers;

    /**
     * Makes it and starts it; it is not yet well.
     *
     * @param oneWay how much later a packet arrives at another site; null for a cluster at the loopback
     *     addresses of the worked example, where nothing is late
     * @param options of the JVMs of servers at loopback addresses
     * @throws FaultUnavailable where no packet can be late, with the reason
     */
    static BenchCluster start(String profile, @Nullable Duration oneWay, String... options)
            throws IOException, CommandFailed, FaultUnavailable {
        Path folder = Files.createTempDirectory("holdfast-bench-");
        try {
            ProgramCommandLines programs = new ProgramCommandLines(folder.resolve("cluster"));
            BenchEnvironment environment = oneWay == null
                    ? new LoopbackEnvironment(
                            new ClusterProcesses(folder.resolve("logs"), () -> delete(folder)), programs, options)
                    : WanEnvironment.lay(
                            NamespaceBackend.createInOwnNamespace(folder, () -> delete(folder)),
                            programs,
                            ClusterLayout.of(profile),
                            oneWay);
            try {
                return new BenchCluster(folder, environment, profile);
            } catch (IOException | CommandFailed | RuntimeException e) {
                environment.close();
                throw e;
            }
        } catch (IOException | CommandFailed | FaultUnavailable | RuntimeException e) {
            delete(folder);
            throw e;
        }
    }

    private BenchCluster(Path folder, BenchEnvironment environment, String profile) throws IOException, CommandFailed {
        this.folder = folder;
        this.environment = environment;
        Path cluster = folder.resolve("cluster");
        this.commands = new TestCliDriver(new InProcessCli(), _ -> {}, cluster);
        Path passphrase = Files.writeString(folder.resolve("passphrase"), UUID.randomUUID() + "\n");
        commands.init(profile, passphrase, environment.hosts());
        this.context = OperatorContext.read(commands.contextFile());
        try (Stream<Path> homes = Files.list(cluster.resolve("nodes"))) {
            this.servers =
                    homes.map(home -> home.getFileName().toString()).sorted().toList();
        }
        environment.start(servers);
    }

    /** Has the folder {@code cluster} that init made; whatever else is put there goes with it. */
    Path folder() {
        return folder;
    }

    TestCliDriver commands() {
        return commands;
    }

    OperatorContext context() {
        return context;
    }

    /** The servers of a site that keep data. */
    List<String> nodes(Site site) {
        return context.nodes(site).stream().map(OperatorContext.Node::id).toList();
    }

    /** SIGKILL, all at once. */
    void kill(List<String> nodes) throws IOException, InterruptedException {
        environment.kill(nodes);
    }

    void restart(List<String> nodes) throws IOException {
        environment.start(nodes);
    }

    /** Everybody answers, this site is active, and the other follows. */
    StatusView awaitWell(Site site) throws BenchFailed, InterruptedException {
        return await(
                "a well cluster, active at " + site.word(),
                s -> s.activeSite().equals(site.word())
                        && s.site().equals(site.word())
                        && s.role().equals("ACTIVE")
                        && s.leader() != null
                        && s.replication().equals("SYNC")
                        && s.members().stream().allMatch(StatusView.Member::reachable)
                        && s.stores().stream().allMatch(StatusView.Store::reachable));
    }

    StatusView await(String what, Predicate<StatusView> wish) throws BenchFailed, InterruptedException {
        long end = System.nanoTime() + (long) (PATIENCE_SECONDS * 1e9);
        String last = "no answer";
        while (System.nanoTime() < end) {
            Optional<String> ended = environment.ended();
            if (ended.isPresent()) {
                throw new BenchFailed(ended.get());
            }
            try {
                StatusView now = commands.status();
                if (wish.test(now)) {
                    return now;
                }
                last = now.node()
                        + " is "
                        + now.role()
                        + " in epoch "
                        + now.epoch()
                        + ", replication "
                        + now.replication();
            } catch (CommandFailed notYet) {
                last = notYet.getMessage();
            }
            Thread.sleep(100);
        }
        throw new BenchFailed("Waited " + PATIENCE_SECONDS + " s for " + what + "; last seen: " + last);
    }

    /** The last lines of every server. */
    void explain(Consumer<String> told) {
        for (String server : servers) {
            told.accept("-- " + server);
            environment.tail(server).forEach(line -> told.accept("   " + line));
        }
    }

    @Override
    public void close() throws IOException {
        try {
            environment.close();
        } finally {
            delete(folder);
        }
    }

    static void delete(Path folder) {
        try {
            new ProcessBuilder("rm", "-rf", "--one-file-system", folder.toString())
                    .redirectInput(new File("/dev/null"))
                    .start()
                    .waitFor();
        } catch (IOException e) {
            System.err.println("Could not remove " + folder + ": " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
