package io.holdfast.harness.cluster;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.ConflictException;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Network.Ipam;
import io.holdfast.chaos.cluster.SupervisedBackend;
import io.holdfast.chaos.fault.ClockShift;
import io.holdfast.chaos.fault.ContainerNetwork;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.startupcheck.StartupCheckStrategy;

/**
 * Runs machines as containers of the shipped images, with Testcontainers. Each site (a /16) is a separate network. A machine is
 * an idle container that holds its addresses; each start of its program creates another container, with the image's own entry
 * point and user. Only the arguments and the Java agent of a {@link ProgramCommandLines} command are used, and only servers and
 * agents can run. Needs {@code ops/packaging/with-images}.
 */
public final class ContainerBackend extends SupervisedBackend {
    private static final int NODE_UID = 6543;

    private final DockerClient docker = DockerClientFactory.lazyClient();
    private final Path workFolder;
    private final Path clientFiles;
    private final ContainerNetwork router;
    private final Map<String, Network> networks = new HashMap<>();
    private final Map<String, ContainerHost> hosts = new HashMap<>();
    private final List<Process> helperProcesses = new ArrayList<>();

    static final class Shipped extends GenericContainer<Shipped> {
        Shipped(String program) {
            super("holdfast-" + program + ":" + Release.CURRENT);
            withImagePullPolicy(_ -> false);
        }
    }

    static final class ContainerHost extends Host {
        final Shipped networkHolder;

        @Nullable
        Shipped program;

        int startCount;

        ContainerHost(Machine machine, Shipped networkHolder) {
            super(machine);
            this.networkHolder = networkHolder;
        }
    }

    /**
     * Creates a backend without machines.
     *
     * @param workFolder the folder for logs
     * @param clientFiles mounted into agents, besides their own folder; a server sees only its own
     */
    public ContainerBackend(Path workFolder, Path clientFiles) throws IOException {
        String engine = System.getenv("HOLDFAST_ENGINE_PID");
        if (engine == null) {
            throw new IOException("There is no engine: run this by ops/packaging/with-images");
        }
        this.workFolder = workFolder;
        this.clientFiles = clientFiles;
        this.router = new ContainerNetwork(Long.parseLong(engine));
        Files.createDirectories(workFolder.resolve("logs"));
    }

    @Override
    protected synchronized ContainerHost host(String machine) {
        return Objects.requireNonNull(hosts.get(machine), machine);
    }

    private synchronized String containerId(String machine) {
        return Objects.requireNonNull(host(machine).program, machine).getContainerId();
    }

    @Override
    public synchronized void add(Machine machine) throws IOException {
        String address = machine.addresses().getFirst();
        String subnet = address.replaceFirst("[0-9]+\\.[0-9]+$", "0.0/16");
        Shipped networkHolder = new Shipped("agent")
                .withNetwork(networks.computeIfAbsent(subnet, ContainerBackend::network))
                .withCommand("infinity")
                .withCreateContainerCmdModifier(c -> c.withEntrypoint("sleep").withIpv4Address(address));
        networkHolder.start();
        hosts.put(machine.name(), new ContainerHost(machine, networkHolder));
        router.attach(
                machine.name(),
                Objects.requireNonNull(
                        networkHolder.getCurrentContainerInfo().getState().getPidLong()),
                machine.addresses());
    }

    private static Network network(String subnet) {
        Ipam addresses = new Ipam().withConfig(new Ipam.Config().withSubnet(subnet));
        return Network.builder()
                .createNetworkCmdModifier(c -> c.withIpam(addresses))
                .build();
    }

    @Override
    public void start(Collection<String> machines) throws IOException {
        for (String machine : machines) {
            startInstead(machine, host(machine).machine.program());
        }
    }

    @Override
    public synchronized void startInstead(String machine, List<String> program) throws IOException {
        if (isAlive(machine)) {
            throw new IllegalStateException(machine + " runs already");
        }
        ContainerHost host = host(machine);
        removeContainer(host);
        host.program = container(program).withNetworkMode("container:" + host.networkHolder.getContainerId());
        if (host.clock != null) {
            String library = host.clock.library().toString();
            String folder = clockFolder(machine).toString();
            host.program
                    .withEnv(host.clock.environment())
                    .withFileSystemBind(library, library, BindMode.READ_ONLY)
                    .withFileSystemBind(folder, folder, BindMode.READ_ONLY);
        }
        host.program.start();
        host.shouldRun = true;
        int start = ++host.startCount;
        String id = containerId(machine);
        Thread.ofPlatform().daemon().name("supervisor of " + machine).start(() -> supervise(host, program, id, start));
    }

    private Shipped container(List<String> program) throws IOException {
        int config = program.indexOf("--config");
        if (config < 1) {
            throw new IllegalArgumentException("neither a server nor an agent: " + program);
        }
        boolean server = program.get(config - 1).equals("server");
        Path configFolder =
                Objects.requireNonNull(Path.of(program.get(config + 1)).getParent());
        // With AOTMode=on, the JVM fails to start unless the image's cache is usable. No cache
        // works with a Java agent.
        String options = program.stream()
                .filter(word -> word.startsWith("-javaagent:"))
                .findFirst()
                .map(agent -> "-XX:AOTMode=off " + agent)
                .orElse("-XX:AOTMode=on");
        Shipped container = new Shipped(server ? "server" : "agent")
                .withCommand(program.subList(server ? config - 1 : config, program.size())
                        .toArray(String[]::new))
                .withEnv("HOLDFAST_JAVA_OPTS", options)
                .withFileSystemBind(configFolder.toString(), configFolder.toString(), BindMode.READ_WRITE)
                .withTmpFs(Map.of("/tmp", "noexec,mode=1777"));
        if (server) {
            try (Stream<Path> files = Files.walk(configFolder)) {
                for (Path file : files.toList()) {
                    Files.setAttribute(file, "unix:uid", NODE_UID);
                }
            }
            container.withCreateContainerCmdModifier(c -> Objects.requireNonNull(c.getHostConfig())
                    .withReadonlyRootfs(true)
                    .withCapDrop(Capability.ALL));
        } else {
            container.withFileSystemBind(clientFiles.toString(), clientFiles.toString(), BindMode.READ_WRITE);
        }
        return container.withStartupCheckStrategy(new StartupCheckStrategy() {
            @Override
            public StartupStatus checkStartupState(DockerClient client, String id) {
                return StartupStatus.SUCCESSFUL; // the supervisor detects an early exit
            }
        });
    }

    private int awaitExit(String id) {
        return docker.waitContainerCmd(id).start().awaitStatusCode();
    }

    private void supervise(ContainerHost host, List<String> program, String id, int start) {
        String machine = host.machine.name();
        try {
            int exit = awaitExit(id);
            synchronized (this) {
                if (!host.shouldRun || host.startCount != start) {
                    return;
                }
                host.exits.add(new ProgramExit(exit, logFile(machine).orElseThrow()));
            }
            Thread.sleep(Duration.ofSeconds(1));
            synchronized (this) {
                if (host.shouldRun && host.startCount == start) {
                    startInstead(machine, program);
                }
            }
        } catch (IOException | InterruptedException e) {
            System.err.println(machine + " cannot be started again: " + e);
        }
    }

    /** Removes a program's container, after saving its log. */
    private void removeContainer(ContainerHost host) {
        host.shouldRun = false;
        if (host.program != null) {
            logFile(host.machine.name());
            host.program.stop();
            host.program = null;
        }
    }

    @Override
    public synchronized void kill(Collection<String> machines) {
        machines.forEach(machine -> host(machine).shouldRun = false);
        List<String> ids =
                machines.stream().filter(this::isAlive).map(this::containerId).toList();
        for (String id : ids) {
            try {
                docker.killContainerCmd(id).exec();
            } catch (ConflictException endedMeanwhile) {
                // The container has already stopped.
            }
        }
        ids.forEach(this::awaitExit);
    }

    @Override
    public void pause(Collection<String> machines) {
        machines.forEach(
                m -> docker.killContainerCmd(containerId(m)).withSignal("STOP").exec());
    }

    @Override
    public void resume(Collection<String> machines) {
        machines.forEach(
                m -> docker.killContainerCmd(containerId(m)).withSignal("CONT").exec());
    }

    @Override
    public void cut(String from, String to) throws IOException {
        router.cut(from, to);
    }

    @Override
    public void delay(Collection<String> left, Collection<String> right, Duration oneWay)
            throws IOException, FaultUnavailable {
        router.delay(left, right, oneWay);
    }

    @Override
    public long heal() throws IOException {
        return router.heal();
    }

    @Override
    public synchronized void enableClockShift(String machine) throws IOException, FaultUnavailable {
        Path folder = Files.createDirectories(clockFolder(machine));
        host(machine).clock = ClockShift.create(folder.resolve("offset"));
    }

    /** A folder, because a bind mount of the file would not follow its replacement. */
    private Path clockFolder(String machine) {
        return workFolder.resolve(machine + ".clock");
    }

    @Override
    public synchronized boolean isAlive(String machine) {
        Shipped program = host(machine).program;
        return program != null && program.isRunning();
    }

    @Override
    public Process startOnOperatorHost(List<String> command) throws IOException {
        return startHelper(router.commandAtHub(command));
    }

    @Override
    public Process startOnMachine(String machine, List<String> command) throws IOException {
        return startHelper(router.commandOn(machine, command));
    }

    private synchronized Process startHelper(List<String> command) throws IOException {
        var log = ProcessBuilder.Redirect.appendTo(
                workFolder.resolve("logs/guests.log").toFile());
        helperProcesses.add(new ProcessBuilder(command).redirectError(log).start());
        return helperProcesses.getLast();
    }

    @Override
    public synchronized List<String> logTail(String machine, int lines) {
        Shipped program = hosts.containsKey(machine) ? host(machine).program : null;
        List<String> all =
                program == null ? List.of() : program.getLogs().lines().toList();
        return all.subList(Math.max(0, all.size() - lines), all.size());
    }

    /** {@inheritDoc} The file is a snapshot of the container's log. */
    @Override
    public synchronized Optional<Path> logFile(String machine) {
        ContainerHost host = host(machine);
        Path file = workFolder.resolve("logs/" + machine + "-" + host.startCount + ".log");
        try {
            return host.program == null
                    ? Optional.empty()
                    : Optional.of(Files.writeString(file, host.program.getLogs()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        helperProcesses.forEach(Process::destroyForcibly);
        hosts.values().forEach(this::removeContainer);
        router.close();
        for (ContainerHost host : hosts.values()) {
            host.networkHolder.stop();
            host.disk.close();
        }
        networks.values().forEach(Network::close);
    }
}
