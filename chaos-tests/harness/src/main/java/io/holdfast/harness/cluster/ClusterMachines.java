package io.holdfast.harness.cluster;

import io.holdfast.chaos.cluster.ClusterBackend;
import io.holdfast.chaos.cluster.NamespaceBackend;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.fault.PowerLossDisk;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/** The machines of a cluster under test, on either backend. Each server's data is on a file system of its own. */
public final class ClusterMachines implements AutoCloseable {
    /** The size of a server's disk, which is a sparse file. */
    public static final int DISK_MEGABYTES = 2048;

    /** These servers are killed before the optimizing compiler pays off. Containers keep the shipped options. */
    private static final String QUICK_JIT_OPTION = "-XX:TieredStopAtLevel=1";

    /** Makes the servers collect garbage within seconds instead of days. */
    private static final String FAST_GC_CONFIG = """
            collection:
              graceSeconds: 3
              everySeconds: 2
              undeleteSeconds: 0
              sessionSeconds: 10
            """;

    private final ClusterSpec spec;
    private final Path folder;
    private final ClusterBackend backend;
    private final ProgramCommandLines programs;
    private final Optional<Path> bugJar;
    private final Map<String, Host> hosts = new LinkedHashMap<>();

    /** A machine; {@code disk} is empty for an agent. */
    private record Host(Site site, List<String> addresses, Optional<PowerLossDisk> disk) {}

    ClusterMachines(ClusterSpec spec, Path folder) throws IOException, FaultUnavailable, InterruptedException {
        this.spec = spec;
        this.folder = folder;
        this.programs = new ProgramCommandLines(folder.resolve("cluster"));
        this.bugJar = spec.bug().isEmpty()
                ? Optional.empty()
                : Optional.of(spec.bug().get().compile(folder));
        Files.createDirectories(clientFiles());
        this.backend = switch (spec.backend()) {
            case NAMESPACES -> {
                AotTraining.prepare(System.err::println);
                yield NamespaceBackend.createInOwnNamespace(folder, () -> {});
            }
            case CONTAINERS -> new ContainerBackend(folder, clientFiles());
        };
    }

    /** Starts the server of a node whose folder exists. */
    void addServer(String node, Site site, List<String> addresses)
            throws IOException, FaultUnavailable, InterruptedException {
        Path config = programs.serverConfig(node);
        Files.writeString(config, FAST_GC_CONFIG, StandardOpenOption.APPEND);
        Path data = Files.createDirectories(programs.dataFolder(node));
        Path initial = Files.move(data, folder.resolve(node + ".initial"));
        PowerLossDisk disk = PowerLossDisk.mount(
                folder.resolve(node + ".image"), data, PowerLossDisk.FileSystem.EXT4, DISK_MEGABYTES);
        hosts.put(node, new Host(site, addresses, Optional.of(disk)));
        run("cp", "-a", initial + "/.", data.toString());
        run("sync", "-f", data.toString());
        List<String> program = new ArrayList<>(programs.server(node, QUICK_JIT_OPTION));
        if (bugJar.isPresent()) {
            // The jar goes into the node's folder, which a container also sees. An AOT cache cannot
            // be used with a Java agent.
            program.add(1, "-javaagent:" + Files.copy(bugJar.get(), config.resolveSibling("planted-bug.jar")));
            program.removeIf(option -> option.startsWith("-XX:AOTCache="));
        }
        // Linux divides CPU time between sessions. In a shared session, the other machines' busy
        // threads would starve the single thread of a starting server.
        program.addFirst("setsid");
        backend.add(new ClusterBackend.Machine(node, addresses, data, program));
        if (spec.settableClocks()) {
            backend.enableClockShift(node);
        }
        backend.start(List.of(node));
    }

    /** Starts an agent whose folder exists. */
    void addAgent(String name, Site site, String address) throws IOException {
        hosts.put(name, new Host(site, List.of(address), Optional.empty()));
        backend.add(new ClusterBackend.Machine(
                name, List.of(address), programs.agentConfig(name).resolveSibling("data"), programs.agent(name)));
        backend.start(List.of(name));
    }

    public ClusterBackend backend() {
        return backend;
    }

    public ProgramCommandLines programs() {
        return programs;
    }

    /** The folder that both agents see. */
    public Path clientFiles() {
        return folder.resolve("client-files");
    }

    public Path logs() {
        return folder.resolve("logs");
    }

    /** Servers and agents. */
    public List<String> all() {
        return namesMatching(_ -> true);
    }

    /** The servers and the agent of a site. */
    public List<String> all(Site site) {
        return namesMatching(host -> host.site() == site);
    }

    public List<String> servers() {
        return namesMatching(host -> host.disk().isPresent());
    }

    /** Returns a site's servers, starting with the one that has the catalog. */
    public List<String> servers(Site site) {
        return namesMatching(host -> host.site() == site && host.disk().isPresent());
    }

    public List<String> agents() {
        return namesMatching(host -> host.disk().isEmpty());
    }

    private List<String> namesMatching(Predicate<Host> filter) {
        return hosts.keySet().stream().filter(name -> filter.test(host(name))).toList();
    }

    private Host host(String machine) {
        return Objects.requireNonNull(hosts.get(machine), machine);
    }

    public Site site(String machine) {
        return host(machine).site();
    }

    public List<String> addresses(String machine) {
        return host(machine).addresses();
    }

    public PowerLossDisk disk(String server) {
        return host(server).disk().orElseThrow();
    }

    /** Runs a command within a machine's network, and returns its output. */
    public String runOn(String machine, String... command) throws IOException, InterruptedException {
        return awaitOutput(backend.startOnMachine(machine, List.of(command)), command);
    }

    /** Runs a command on the host, and returns its output. */
    public static String run(String... command) throws IOException, InterruptedException {
        return awaitOutput(new ProcessBuilder(command).redirectErrorStream(true).start(), command);
    }

    private static String awaitOutput(Process process, String... command) throws IOException, InterruptedException {
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + output);
        }
        return output;
    }

    @Override
    public void close() throws IOException {
        backend.close();
        for (String server : servers()) {
            disk(server).close();
        }
        try {
            if (spec.backend() == ClusterSpec.Backend.NAMESPACES) {
                // The bridge is in this process's own namespace, where the next cluster creates a
                // new one.
                run(
                        "sh",
                        "-c",
                        "nft delete table bridge chaos; for link in $(ip -o link | grep -oE '\\b(port[0-9]+@|switch:)' | tr -d @:); do ip link delete $link; done; true");
            }
            run("rm", "-rf", "--one-file-system", folder.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
