package io.holdfast.agent.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import com.google.common.net.InetAddresses;
import com.google.common.primitives.Longs;
import io.holdfast.agent.proto.v1.IsolateOrder;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.WireCodec;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A throwaway copy of this machine for one test of a plan: overlays of its file systems in a container of systemd-nspawn. The script
 * {@code isolate.sh} holds it, and removes it when this object is closed or the agent dies. Thread-safe.
 */
public final class Isolation implements AutoCloseable {
    private static final String SCRIPT = "isolate.sh";
    private static final Path MARKER = Path.of("/run/holdfast-isolation");
    private static final long START_TIMEOUT_SECONDS = 120;

    private final UUID run;
    private final Process script;
    private final long innerProcess;

    private Isolation(UUID run, Process script, long innerProcess) {
        this.run = run;
        this.script = script;
        this.innerProcess = innerProcess;
    }

    /**
     * @param folder new and empty; takes all that the copy writes
     * @throws IOException with the reason why this machine cannot isolate
     */
    static Isolation start(Path folder, IsolateOrder order) throws IOException {
        UUID run = WireCodec.uuid(order.getRun(), "run id");
        IsolatedNetwork network = networkOf(run, order);
        Files.write(folder.resolve(SCRIPT), Resources.toByteArray(Resources.getResource(Isolation.class, SCRIPT)));
        Files.writeString(folder.resolve("marker"), run.toString());
        Files.writeString(folder.resolve("link"), network.link());
        Files.writeString(folder.resolve("addresses"), network.addressCommands());
        Files.writeString(folder.resolve("peers"), network.peerCommands());
        Files.writeString(folder.resolve("hosts"), network.hosts());
        List<String> command = new ArrayList<>();
        if (Files.isDirectory(Path.of("/run/systemd/system"))) {
            // The agent's own unit may make neither control groups nor network devices.
            command.addAll(List.of(
                    "systemd-run", "--quiet", "--no-ask-password", "--pipe", "--collect", "--property=Delegate=yes"));
            command.add("--unit=holdfast-test-" + folder.getFileName());
        }
        command.addAll(List.of("bash", folder.resolve(SCRIPT).toString()));
        Process script = new ProcessBuilder(command).redirectErrorStream(true).start();
        return new Isolation(run, script, awaitInnerProcess(script));
    }

    private static long awaitInnerProcess(Process script) throws IOException {
        CompletableFuture<Void> timeout = CompletableFuture.runAsync(
                () -> {
                    script.descendants().forEach(ProcessHandle::destroyForcibly);
                    script.destroy();
                },
                CompletableFuture.delayedExecutor(START_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        String last = "It has not started within " + START_TIMEOUT_SECONDS + " s";
        try (BufferedReader output = script.inputReader(UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                Long process = Longs.tryParse(line);
                if (process != null) {
                    return process;
                }
                last = line.strip().startsWith("dmesg") ? last : line; // mount's second line
            }
        } finally {
            timeout.cancel(false);
        }
        script.getOutputStream().close();
        throw new IOException(last);
    }

    private static IsolatedNetwork networkOf(UUID run, IsolateOrder order) throws IOException {
        List<IsolatedNetwork.Machine> machines = new ArrayList<>();
        for (IsolateOrder.Machine machine : order.getMachinesList()) {
            Endpoint agent = Endpoint.parse(machine.getAgent());
            machines.add(new IsolatedNetwork.Machine(resolve(agent), agent.requirePort(), machine.getNamesList()));
        }
        String device = "eth0";
        List<String> addresses = new ArrayList<>();
        for (NetworkInterface one : NetworkInterface.networkInterfaces().toList()) {
            for (InterfaceAddress own : one.getInterfaceAddresses()) {
                InetAddress address = InetAddress.getByAddress(own.getAddress().getAddress()); // without its scope
                if (!address.isLoopbackAddress() && !address.isLinkLocalAddress()) {
                    addresses.add(InetAddresses.toAddrString(address) + "/" + own.getNetworkPrefixLength());
                    if (!one.isLoopback()
                            && address.equals(machines.get(order.getSelf()).address())) {
                        device = one.getName();
                    }
                }
            }
        }
        return new IsolatedNetwork(
                run,
                machines,
                order.getSelf(),
                device,
                addresses.stream().distinct().toList());
    }

    /** The applications of a plan need not know each other, so a name that this machine does not know only stays out of reach. */
    private static InetAddress resolve(Endpoint agent) {
        try {
            return InetAddress.getByName(agent.host());
        } catch (UnknownHostException e) {
            return InetAddress.getLoopbackAddress();
        }
    }

    public UUID run() {
        return run;
    }

    /** The start of a command line that runs a program in the copy. That program must call {@link #requireInside}. */
    public List<String> entry() {
        return List.of(
                "nsenter",
                "--target=" + innerProcess,
                "--mount",
                "--pid",
                "--net",
                "--ipc",
                "--root",
                "--wd",
                "env",
                "--chdir=" + Path.of("").toAbsolutePath(),
                "HOLDFAST_TEST=1");
    }

    /** If the copy has ended, another process may have got its id, and {@link #entry} would lead onto the real machine. */
    public static void requireInside(UUID run) throws IOException {
        if (!Files.exists(MARKER) || !Files.readString(MARKER).equals(run.toString())) {
            throw new IOException("The test's copy of this machine has ended; test again");
        }
    }

    /** The addresses that a program in the copy has tried, and that no machine of the test has answered. */
    public Optional<String> unansweredAddresses() throws IOException {
        List<String> addresses = Files.readAllLines(Path.of("/proc", Long.toString(innerProcess), "net/arp")).stream()
                .map(line -> line.split(" +", 0))
                .filter(columns -> columns[2].equals("0x0"))
                .map(columns -> columns[0])
                .sorted()
                .limit(5)
                .toList();
        return addresses.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", addresses));
    }

    @Override
    public void close() throws IOException {
        script.getOutputStream().close();
    }
}
