package io.holdfast.chaos.bench;

import io.holdfast.drill.process.AotCaches;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.standard.Site;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Many clients: each has a tree of its own, and a real agent for each site, with its own keys, folder and loopback address. Up to a
 * hundred share a network, and each tenth is critical. Of five owners, one has the first half of all clients. For one thread.
 */
final class ClientFleet implements AutoCloseable {
    /** The most that have addresses. */
    static final int MOST = 25_000;

    /** The group of the critical clients. */
    static final String CRITICAL = "critical";

    static final int OWNERS = 5;

    /** Agents in one process: each keeps two files open. */
    private static final int TOGETHER = 5_000;

    private final Path folder;
    private final int size;
    private final int firstOctet;
    private final ClusterProcesses processes;

    /** @param folder has the folder {@code cluster} */
    ClientFleet(Path folder, int size) throws IOException {
        this(folder, size, 127);
    }

    /** @param firstOctet of the agents' addresses, which this machine must have */
    ClientFleet(Path folder, int size, int firstOctet) throws IOException {
        this.firstOctet = firstOctet;
        this.folder = folder;
        this.size = size;
        this.processes = new ClusterProcesses(folder.resolve("logs"), () -> {});
    }

    static String name(int n) {
        return String.format(Locale.ROOT, "host%05d", n);
    }

    static int number(String name) {
        return Integer.parseInt(name.substring("host".length()));
    }

    static boolean isCritical(int n) {
        return n % 10 == 9;
    }

    int network(int n) {
        return n / together();
    }

    /** In one network. */
    private int together() {
        return Math.min(100, size / 10);
    }

    /** 0 is the large one. */
    int owner(int n) {
        return n < size / 2 ? 0 : 1 + n % (OWNERS - 1);
    }

    Path tree(int n) {
        return folder.resolve("trees").resolve(name(n));
    }

    /**
     * Writes the table for {@code client add --from}.
     *
     * @param sites at which each client has an agent
     * @param group of each client, or empty; the same for {@code bandwidth}
     */
    Path table(List<Site> sites, IntFunction<String> group, IntFunction<String> bandwidth) throws IOException {
        StringBuilder table =
                new StringBuilder("name,address,dr-address,source,owner,critical,group,bandwidth,domain-key\n");
        for (int n = 0; n < size; n++) {
            String host = network(n) + "." + (n % together() + 1) + ":3456";
            table.append(String.join(
                            ",",
                            name(n),
                            firstOctet + ".71." + host,
                            sites.contains(Site.DR) ? firstOctet + ".72." + host : "",
                            tree(n).toString(),
                            "owner" + owner(n),
                            Boolean.toString(group.apply(n).equals(CRITICAL)),
                            group.apply(n),
                            bandwidth.apply(n),
                            "main-key"))
                    .append('\n');
        }
        return Files.writeString(folder.resolve("hosts.csv"), table);
    }

    /** Starts every client's agents, and waits until they listen. */
    void start(List<Site> sites, int heapGigabytes) throws IOException, BenchFailed, InterruptedException {
        start(sites, heapGigabytes, List.of());
    }

    /** @param wrapper a command that runs its remaining arguments, in the fleet's folder */
    void start(List<Site> sites, int heapGigabytes, List<String> wrapper)
            throws IOException, BenchFailed, InterruptedException {
        ProgramCommandLines programs = new ProgramCommandLines(folder.resolve("cluster"));
        for (Site site : sites) {
            for (int from = 0; from < size; from += TOGETHER) {
                List<String> command = manyAgents(programs, heapGigabytes);
                command.addAll(0, wrapper);
                command.addAll(List.of(
                        programs.clusterFolder().toString(),
                        site.word(),
                        "" + from,
                        "" + Math.min(size, from + TOGETHER)));
                processes.start(site.word() + "-agents-" + from, command, folder);
            }
        }
        for (String name : processes.names()) {
            while (!Files.readString(processes.get(name).log()).contains(FleetAgents.READY)) {
                if (!processes.isAlive(name)) {
                    throw new BenchFailed(
                            name + " has ended: " + String.join("\n", processes.logTail(name, BenchEnvironment.TAIL)));
                }
                Thread.sleep(500);
            }
        }
    }

    private List<String> at(Site site) {
        return processes.aliveNames().stream()
                .filter(name -> name.startsWith(site.word()))
                .toList();
    }

    /** The processes of one site's agents. */
    List<ProcessHandle> processes(Site site) {
        return at(site).stream()
                .map(name -> processes.get(name).process().toHandle())
                .toList();
    }

    void kill(Site site) throws IOException, InterruptedException {
        processes.kill(at(site));
    }

    @Override
    public void close() {
        processes.close();
    }

    /** Returns the command line of the process that runs thousands of agents: an agent's JVM options, with a larger heap. */
    private static List<String> manyAgents(ProgramCommandLines programs, int heapGigabytes) {
        List<String> command = programs.javaCommand(AotCaches.Program.AGENT);
        command.removeIf(option -> option.startsWith("-XX:AOTCache="));
        command.addAll(List.of(
                "-Xmx" + heapGigabytes + "g",
                // Growing the heap takes full collections, which pause all agents beyond
                // their peers' timeouts.
                "-Xms" + heapGigabytes + "g",
                "-XX:MaxNewSize=512m",
                "-cp",
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .map(entry -> Path.of(entry).toAbsolutePath().toString())
                        .collect(Collectors.joining(File.pathSeparator)),
                FleetAgents.class.getName()));
        return command;
    }
}
