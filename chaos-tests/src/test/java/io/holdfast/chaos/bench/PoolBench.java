package io.holdfast.chaos.bench;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** What a pool takes in with each member that is added, where disks are the limit: see {@code ops/bench/pool}. */
@Command(name = "ops/bench/pool")
public final class PoolBench implements Callable<Integer> {
    private static final int FILE_BYTES = 128 << 10;
    private static final long MB = 1_000_000;
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    /** Of so many times what one member takes in, a pool must reach this much. */
    private static final double LEAST = 0.9;

    @Option(names = "--members", split = ",")
    private List<Integer> sizes = List.of(3);

    @Option(names = "--rate")
    private int rate = 8;

    @Option(names = "--seconds")
    private int seconds = 20;

    @Option(names = "--json")
    private boolean json;

    private final Path folder = Files.createTempDirectory("holdfast-bench-");
    private final ClusterProcesses processes =
            new ClusterProcesses(folder.resolve("logs"), () -> BenchCluster.delete(folder));
    private final ProgramCommandLines programs = new ProgramCommandLines(folder.resolve("cluster"));
    private final TestCliDriver holdfast = new TestCliDriver(new InProcessCli(), _ -> {}, programs.clusterFolder());
    private final List<String> members = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private long files;

    /**
     * One size of the pool.
     *
     * @param fullestShare of the partitions, that one member has: its disk is the last to end
     * @param changeSeconds from the command that named these members until the pool was steady
     * @param movedMegabytes that the new members had by then
     * @param residentMegabytes of the first member's process afterwards
     */
    record Result(
            int members,
            double megabytesPerSecond,
            double timesOne,
            double fullestShare,
            double changeSeconds,
            long movedMegabytes,
            long residentMegabytes) {}

    private PoolBench() throws IOException {}

    /** Runs it. */
    public static void main(String[] args) throws IOException {
        PoolBench bench = new PoolBench();
        int exit = new CommandLine(bench).execute(args);
        bench.processes.close();
        BenchCluster.delete(bench.folder);
        System.exit(exit);
    }

    @Override
    public Integer call() throws Exception {
        if (rate < 1 || seconds < 1 || sizes.stream().anyMatch(n -> n < 2 || n > 16)) {
            System.err.println("Expected pools of 2 to 16 members, a rate and a time; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        boolean ok;
        try {
            run();
            ok = results.stream().allMatch(r -> r.timesOne() >= LEAST * r.members());
        } catch (BenchFailed | CommandFailed e) {
            processes
                    .names()
                    .forEach(name -> processes
                            .logTail(name, BenchEnvironment.TAIL)
                            .forEach(line -> System.err.println(name + ": " + line)));
            System.err.println("FAILED: " + e.getMessage());
            ok = false;
        }
        print(ok);
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private void run() throws Exception {
        Path passphrase = Files.writeString(folder.resolve("passphrase"), UUID.randomUUID() + "\n");
        holdfast.init("one-site", passphrase, "--local", "127.73.1.1");
        start("l1");
        var _ = await("a leader", holdfast::status, s -> s.role().equals("ACTIVE") && s.leader() != null);
        holdfast.addClient("big", Files.createDirectory(folder.resolve("tree")), "--address", "127.73.2.1:3456");
        var _ = new ProgramLauncher(processes, programs.clusterFolder()).startAgent("big-local");
        var _ = await(
                "the agent",
                () -> holdfast.backup("big", true),
                job -> job.state().succeeded());
        double one = intake();
        results.add(new Result(1, one, 1, 1, 0, 0, resident()));
        for (int size : sizes.stream().sorted().distinct().toList()) {
            Set<String> before = Set.copyOf(members);
            while (members.size() < size) {
                String node = "l" + (members.size() + 3);
                holdfast.addStorageNode(node, "127.73.1." + (members.size() + 1), passphrase);
                start(node);
            }
            var _ = await(
                    "all nodes", holdfast::status, s -> s.members().stream().allMatch(m -> m.appliedIndex() > 0));
            long began = System.nanoTime();
            holdfast.setStorages(members);
            CliDriver.Pool pool = await(
                            "a steady pool",
                            holdfast::pools,
                            all -> all.stream().anyMatch(p -> p.isSteadyWith(Set.copyOf(members))))
                    .getFirst();
            double change = (System.nanoTime() - began) / 1e9;
            double now = intake();
            results.add(new Result(
                    size,
                    now,
                    now / one,
                    pool.members().stream()
                                    .mapToInt(CliDriver.Pool.Member::partitions)
                                    .max()
                                    .orElseThrow()
                            / (double) pool.members().stream()
                                    .mapToInt(CliDriver.Pool.Member::partitions)
                                    .sum(),
                    change,
                    pool.members().stream()
                                    .filter(m -> !before.contains(m.node()))
                                    .mapToLong(CliDriver.Pool.Member::bytes)
                                    .sum()
                            / MB,
                    resident()));
        }
    }

    private void start(String node) throws IOException {
        processes.start(node, FaultAgent.server(programs, node, "disk=" + rate * MB), programs.clusterFolder());
        members.add(node);
    }

    /** Megabytes a second, from the command to the acknowledgement. A short backup before it warms up whoever is new. */
    private double intake() throws BenchFailed, CommandFailed, IOException {
        System.err.println("Backing up to " + members);
        var _ = backup(2);
        return backup(seconds);
    }

    /** Of new files, as many as the disks take in that time. */
    private double backup(int time) throws BenchFailed, CommandFailed, IOException {
        Path tree = folder.resolve("tree/new");
        BenchCluster.delete(tree);
        long count = rate * MB * time * members.size() / FILE_BYTES;
        for (long n = 0; n < count; n++) {
            TreeMutator.writeRandom(
                    Files.createDirectories(tree.resolve("d" + n / 500)).resolve("f" + n), FILE_BYTES, files++);
        }
        long began = System.nanoTime();
        JobView job = holdfast.backup("big", true);
        double took = (System.nanoTime() - began) / 1e9;
        if (job.state() != JobView.State.COMPLETE || job.progress().bytesStored() < count * FILE_BYTES) {
            throw new BenchFailed("A backup ended as "
                    + job.state()
                    + ", with "
                    + job.progress().bytesStored()
                    + " bytes: "
                    + job.message());
        }
        return count * FILE_BYTES / took / MB;
    }

    private long resident() throws IOException {
        return Files.readAllLines(
                        Path.of("/proc/" + processes.get("l1").process().pid() + "/status"))
                .stream()
                .filter(line -> line.startsWith("VmRSS"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * 1024 / MB)
                .sum();
    }

    private <T> T await(String what, Callable<T> asked, Predicate<T> wish) throws Exception {
        String last = "";
        for (long end = System.nanoTime() + PATIENCE.toNanos(); System.nanoTime() - end < 0; Thread.sleep(500)) {
            if (processes.describeFirstExited(processes.names()).isPresent()) {
                throw new BenchFailed(
                        processes.describeFirstExited(processes.names()).orElseThrow());
            }
            try {
                T now = asked.call();
                if (wish.test(now)) {
                    return now;
                }
                last = String.valueOf(now);
            } catch (CommandFailed notYet) {
                last = notYet.getMessage();
            }
        }
        throw new BenchFailed("Waited in vain for " + what + "; last seen: " + last);
    }

    private void print(boolean ok) throws IOException {
        StringBuilder table = new StringBuilder(
                "| members | MB/s | times one member | at least | fullest share | the change took | and moved | memory of l1 |\n|---|---|---|---|---|---|---|---|\n");
        for (Result r : results) {
            table.append(
                    r.members() == 1
                            ? String.format(
                                    Locale.ROOT,
                                    "| 1 | %.1f | | | | | | %d MB |%n",
                                    r.megabytesPerSecond(),
                                    r.residentMegabytes())
                            : String.format(
                                    Locale.ROOT,
                                    "| %d | %.1f | %.2f | %.2f | %.1f %% | %.0f s | %d MB | %d MB |%n",
                                    r.members(),
                                    r.megabytesPerSecond(),
                                    r.timesOne(),
                                    LEAST * r.members(),
                                    100 * r.fullestShare(),
                                    r.changeSeconds(),
                                    r.movedMegabytes(),
                                    r.residentMegabytes()));
        }
        (json ? System.err : System.out)
                .println(table
                        + "\nEach disk takes "
                        + rate
                        + " MB/s; "
                        + Runtime.getRuntime().availableProcessors()
                        + " processors.");
        if (json) {
            System.out.println(new JsonMapper()
                    .writeValueAsString(Map.of("ok", ok, "diskMegabytesPerSecond", rate, "pools", results)));
        }
    }
}
