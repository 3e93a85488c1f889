package io.holdfast.chaos.cluster;

import io.holdfast.chaos.fault.ClockShift;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.fault.VirtualNetwork;
import io.holdfast.drill.process.ClusterProcesses;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Simulates machines with network namespaces, a bridge and nftables. Requires root. */
public final class NamespaceBackend extends SupervisedBackend {
    private static final long RESTART_DELAY_MILLIS = 1000;

    private final VirtualNetwork network;
    private final ClusterProcesses processes;
    private final Path workFolder;
    private final Map<String, Host> hosts = new ConcurrentHashMap<>();
    private final List<Process> helperProcesses = new ArrayList<>();
    private boolean closed;

    private NamespaceBackend(VirtualNetwork network, Path workFolder, Runnable onShutdown) throws IOException {
        this.network = network;
        this.workFolder = workFolder;
        this.processes = new ClusterProcesses(workFolder.resolve("logs"), () -> {
            tearDown(network, hosts);
            onShutdown.run();
        });
    }

    /**
     * Creates a network without machines.
     *
     * @param workFolder the folder for logs and other files
     * @throws FaultUnavailable if this host cannot create one
     */
    public static NamespaceBackend create(Path workFolder) throws IOException, FaultUnavailable {
        return new NamespaceBackend(VirtualNetwork.create(), workFolder, () -> {});
    }

    /**
     * Creates a network without machines, with this process as the operator's host.
     *
     * @param workFolder the folder for logs and other files
     * @param onShutdown called after cleanup if the JVM exits while the backend is open
     * @throws FaultUnavailable if this host cannot create one, or this process is not in a network namespace of its own
     */
    public static NamespaceBackend createInOwnNamespace(Path workFolder, Runnable onShutdown)
            throws IOException, FaultUnavailable {
        return new NamespaceBackend(VirtualNetwork.createInOwnNamespace(), workFolder, onShutdown);
    }

    @Override
    protected Host host(String machine) {
        Host host = hosts.get(machine);
        if (host == null) {
            throw new IllegalArgumentException("no machine " + machine);
        }
        return host;
    }

    @Override
    public synchronized void add(Machine machine) throws IOException {
        network.attach(machine.name(), machine.addresses());
        hosts.put(machine.name(), new Host(machine));
    }

    @Override
    public synchronized void enableClockShift(String machine) throws IOException, FaultUnavailable {
        host(machine).clock = ClockShift.create(workFolder.resolve(machine + ".clock"));
    }

    @Override
    public synchronized void start(Collection<String> machines) throws IOException {
        for (String machine : machines) {
            Host host = host(machine);
            start(host, host.machine.program());
        }
    }

    @Override
    public synchronized void startInstead(String machine, List<String> program) throws IOException {
        start(host(machine), List.copyOf(program));
    }

    private void start(Host host, List<String> program) throws IOException {
        host.shouldRun = true;
        List<String> command = host.clock == null ? program : host.clock.wrap(program);
        String name = host.machine.name();
        ClusterProcesses.Running running = processes.start(name, network.commandOn(name, command), workFolder);
        Thread.ofVirtual().name("supervisor of " + name).start(() -> supervise(host, program, running));
    }

    /** Waits for the program to exit, and restarts it if it should still run. */
    private void supervise(Host host, List<String> program, ClusterProcesses.Running running) {
        try {
            int exit = running.process().waitFor();
            synchronized (this) {
                if (closed || !host.shouldRun || isReplaced(running)) {
                    return;
                }
                host.exits.add(new ProgramExit(exit, running.log()));
            }
            Thread.sleep(RESTART_DELAY_MILLIS);
            synchronized (this) {
                if (!closed && host.shouldRun && !isReplaced(running)) {
                    start(host, program);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            System.err.println(running.name() + " cannot be started again: " + e);
        }
    }

    private boolean isReplaced(ClusterProcesses.Running running) {
        return !processes.get(running.name()).equals(running);
    }

    @Override
    public synchronized void kill(Collection<String> machines) throws IOException, InterruptedException {
        List<String> running = new ArrayList<>();
        for (String machine : machines) {
            host(machine).shouldRun = false;
            if (processes.names().contains(machine)) {
                running.add(machine);
            }
        }
        processes.kill(running);
    }

    @Override
    public void pause(Collection<String> machines) throws IOException {
        processes.pause(List.copyOf(machines));
    }

    @Override
    public void resume(Collection<String> machines) throws IOException {
        processes.resume(List.copyOf(machines));
    }

    @Override
    public void cut(String from, String to) throws IOException {
        network.cut(from, to);
    }

    @Override
    public void delay(Collection<String> left, Collection<String> right, Duration oneWay)
            throws IOException, FaultUnavailable {
        network.delay(left, right, oneWay);
    }

    /** As {@link VirtualNetwork#limitRate}. */
    public void limitRate(String machine, int megabitsPerSecond) throws IOException {
        network.limitRate(machine, megabitsPerSecond);
    }

    @Override
    public long heal() throws IOException {
        return network.heal();
    }

    @Override
    public boolean isAlive(String machine) {
        return processes.isAlive(machine);
    }

    @Override
    public Process startOnOperatorHost(List<String> command) throws IOException {
        return startHelper(network.commandAtHub(command));
    }

    @Override
    public Process startOnMachine(String machine, List<String> command) throws IOException {
        return startHelper(network.commandOn(machine, command));
    }

    private synchronized Process startHelper(List<String> command) throws IOException {
        if (closed) {
            throw new IOException("the network is closed");
        }
        Process helper = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        workFolder.resolve("logs").resolve("guests.log").toFile()))
                .directory(new File(workFolder.toString()))
                .start();
        helperProcesses.removeIf(g -> !g.isAlive());
        helperProcesses.add(helper);
        return helper;
    }

    @Override
    public List<String> logTail(String machine, int lines) {
        return processes.logTail(machine, lines);
    }

    @Override
    public Optional<Path> logFile(String machine) {
        return processes.names().contains(machine)
                ? Optional.of(processes.get(machine).log())
                : Optional.empty();
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        helperProcesses.forEach(Process::destroyForcibly);
        processes.close();
        tearDown(network, hosts);
    }

    private static void tearDown(VirtualNetwork network, Map<String, Host> hosts) {
        network.close();
        for (Host host : hosts.values()) {
            try {
                host.disk.close();
            } catch (IOException e) {
                System.err.println("The disk of " + host.machine.name() + " stays: " + e);
            }
        }
        hosts.clear();
    }
}
