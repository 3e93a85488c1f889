package io.holdfast.chaos.bench;

import io.holdfast.chaos.cluster.ClusterProcesses;
import io.holdfast.chaos.cluster.ProgramCommandLines;
import io.holdfast.chaos.workload.TreeMutator;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Many clients: each has a tiny tree of its own, and a real agent for each site, with its own keys, folder and loopback address. Up to a
 * hundred share a network, and each tenth is critical. Of five owners, one has the first half of all clients. For one thread.
 */
final class ClientFleet implements AutoCloseable {
    /** The most that have addresses. */
    static final int MOST = 25_000;

    /** The group of the critical clients. */
    static final String CRITICAL = "critical";

    static final int OWNERS = 5;

    /** Of the files of one client, which {@link #lay} writes. */
    static final int BYTES = 11_500;

    /** Agents in one process: each keeps two files open. */
    private static final int TOGETHER = 5_000;

    private final Path folder;
    private final int size;
    private final ClusterProcesses processes;

    /** @param folder has the folder {@code cluster} */
    ClientFleet(Path folder, int size) throws IOException {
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

    /** Writes the trees. @return the table for {@code client add --from} */
    Path lay() throws IOException {
        StringBuilder table =
                new StringBuilder("name,address,dr-address,source,owner,critical,group\n");
        for (int n = 0; n < size; n++) {
            Path tree = folder.resolve("trees").resolve(name(n));
            Files.createDirectories(tree.resolve("etc"));
            for (int file = 0; file < 5; file++) {
                TreeMutator.writeRandom(
                        tree.resolve(file < 2 ? "" : "etc").resolve("file" + file),
                        500L + 900L * file,
                        5L * n + file);
            }
            String host = network(n) + "." + (n % together() + 1) + ":3456";
            boolean critical = isCritical(n);
            table.append(
                            String.join(
                                    ",",
                                    name(n),
                                    "127.71." + host,
                                    "127.72." + host,
                                    tree.toString(),
                                    "owner" + owner(n),
                                    Boolean.toString(critical),
                                    critical ? CRITICAL : ""))
                    .append('\n');
        }
        return Files.writeString(folder.resolve("hosts.csv"), table);
    }

    /** Starts every client's agents, and waits until they listen. */
    void start() throws IOException, BenchFailed, InterruptedException {
        ProgramCommandLines programs = new ProgramCommandLines(folder.resolve("cluster"));
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            for (int from = 0; from < size; from += TOGETHER) {
                List<String> command = programs.manyAgents(FleetAgents.class);
                command.addAll(
                        List.of(
                                programs.cluster().toString(),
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
                            name
                                    + " has ended: "
                                    + String.join(
                                            "\n", processes.tail(name, BenchEnvironment.TAIL)));
                }
                Thread.sleep(500);
            }
        }
    }

    private List<String> at(Site site) {
        return processes.alive().stream().filter(name -> name.startsWith(site.word())).toList();
    }

    /** The processes of one site's agents. */
    List<ProcessHandle> processes(Site site) {
        return at(site).stream().map(name -> processes.get(name).process().toHandle()).toList();
    }

    void kill(Site site) throws IOException, InterruptedException {
        processes.kill(at(site));
    }

    @Override
    public void close() {
        processes.close();
    }
}
