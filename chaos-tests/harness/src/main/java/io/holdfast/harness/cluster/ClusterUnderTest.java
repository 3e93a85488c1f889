package io.holdfast.harness.cluster;

import io.holdfast.chaos.cluster.ClusterLayout;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** A running cluster, set up by the commands that an operator would type, and that operator's access to it. */
public final class ClusterUnderTest implements AutoCloseable {
    /** The client of all workloads. It has a stand-in. */
    public static final String CLIENT = "crit";

    /** A client at the local site without a stand-in. */
    static final String SURVIVOR_CLIENT = "survivor";

    private static final int REST_PORT = 8443;
    private static final Duration START_TIMEOUT = Duration.ofMinutes(4);

    private final ClusterSpec spec;
    private final ClusterLayout profile;
    private final ClusterMachines machines;
    private final CliDriver cli;
    private final TlsMaterial operatorTls;
    private final HttpClient http;

    private ClusterUnderTest(ClusterSpec spec, ClusterMachines machines, Path passphrase)
            throws IOException, CliDriver.CommandFailed {
        this.spec = spec;
        this.profile = spec.layout().profile();
        this.machines = machines;
        this.cli =
                new CliDriver(new InProcessCli(), _ -> {}, machines.programs().clusterFolder());
        // Workloads expire what they have just backed up.
        cli.init(
                profile.name(),
                passphrase,
                Stream.concat(Stream.of(profile.hostOptions()), Stream.of("--lock=none"))
                        .toArray(String[]::new));
        this.operatorTls =
                TlsMaterial.load(OperatorContext.read(cli.contextFile()).identity());
        this.http = TlsIdentity.newHttpClient(operatorTls);
    }

    /**
     * Starts a cluster in a temporary folder.
     *
     * @param logs where the logs are copied if it does not start
     */
    public static ClusterUnderTest start(ClusterSpec spec, Path logs)
            throws IOException, FaultUnavailable, InterruptedException {
        Path folder = Files.createTempDirectory("holdfast-chaos-");
        Path passphrase = Files.writeString(folder.resolve("passphrase"), UUID.randomUUID() + "\n");
        ClusterMachines machines = new ClusterMachines(spec, folder);
        boolean started = false;
        try {
            ClusterUnderTest cluster = new ClusterUnderTest(spec, machines, passphrase);
            cluster.startServers();
            cluster.addClient();
            cluster.addPool(passphrase);
            started = true;
            return cluster;
        } catch (CliDriver.CommandFailed | OperationFailed e) {
            throw new IOException("The cluster did not start: " + e.getMessage(), e);
        } finally {
            if (!started) {
                copyLogs(machines, logs);
                machines.close();
            }
        }
    }

    private void startServers() throws IOException, FaultUnavailable, InterruptedException, OperationFailed {
        for (String node : profile.servers()) {
            Site site =
                    profile.local().contains(node) ? Site.LOCAL : profile.dr().contains(node) ? Site.DR : Site.WITNESS;
            machines.addServer(node, site, profile.addresses(node));
        }
        Await.until(START_TIMEOUT, () -> api("l1").health().writable(), "l1 is not writable");
    }

    private void addClient() throws IOException, CliDriver.CommandFailed {
        Path source = Files.createDirectories(machines.clientFiles().resolve("source"));
        Files.writeString(source.resolve("readme"), "The client's own source, for scheduled backups.\n");
        cli.addClient(CLIENT, source, "--address", "10.10.11.22:3456", "--dr-address", "10.50.4.22:3456", "--critical");
        machines.addAgent(CLIENT + "-local", Site.LOCAL, "10.10.11.22");
        machines.addAgent(CLIENT + "-dr", Site.DR, "10.50.4.22");
        cli.addClient(SURVIVOR_CLIENT, source, "--address", "10.10.11.23:3456");
        machines.addAgent(SURVIVOR_CLIENT + "-local", Site.LOCAL, "10.10.11.23");
    }

    private void addPool(Path passphrase)
            throws IOException, CliDriver.CommandFailed, FaultUnavailable, InterruptedException, OperationFailed {
        List<String> members = new ArrayList<>(List.of("l1"));
        for (String node : spec.layout().storageNodes()) {
            String host = "10.10.11." + (50 + members.size());
            Await.until(START_TIMEOUT, () -> cli.status().replication().equals("SYNC"), "replication is not in SYNC");
            cli.addStorageNode(node, host, passphrase);
            machines.addServer(node, Site.LOCAL, List.of(host));
            members.add(node);
        }
        if (members.size() > 1) {
            cli.setStorages(members);
            Await.until(
                    START_TIMEOUT,
                    () -> cli.pools().stream().anyMatch(pool -> pool.isSteadyWith(Set.copyOf(members))),
                    "the pool is not steady");
        }
    }

    public ClusterSpec spec() {
        return spec;
    }

    public ClusterMachines machines() {
        return machines;
    }

    /** The {@code holdfast} command. */
    public CliDriver cli() {
        return cli;
    }

    public TlsMaterial operatorTls() {
        return operatorTls;
    }

    /** Returns the nodes that an operator's context lists: all but the witness and storage-only nodes. */
    public List<String> apiNodes() {
        return Stream.concat(profile.local().stream(), profile.dr().stream()).toList();
    }

    /** One node's REST API. */
    public NodeApi api(String node) {
        return RestClient.of(http, new TlsIdentity(operatorTls), endpoint(node, REST_PORT))
                .api();
    }

    public Endpoint endpoint(String node, int port) {
        return Endpoint.of(machines.addresses(node).getFirst(), port);
    }

    /** Copies the logs of all processes so far. */
    public void copyLogs(Path target) throws IOException, InterruptedException {
        copyLogs(machines, target);
    }

    private static void copyLogs(ClusterMachines machines, Path target) throws IOException, InterruptedException {
        machines.all().forEach(machines.backend()::logFile); // a container's log is written only on request
        ClusterMachines.run("cp", "-rT", machines.logs().toString(), target.toString());
    }

    @Override
    public void close() throws IOException {
        http.shutdownNow();
        machines.close();
    }
}
