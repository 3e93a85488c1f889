package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramLauncher;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;

/**
 * The drill's S3 server, a process that belongs to neither site. The stores run without a disk cache, so restored chunks must have
 * come from the bucket.
 */
final class DrillS3Server {
    private static final String PROCESS_NAME = "s3";
    private static final double TIMEOUT_SECONDS = 180;

    private final List<String> nodes;
    private final Path serverJar;
    private final DrillWorkspace workspace;
    private final ClusterProcesses processes;
    private final ProgramLauncher launcher;
    private final CliDriver cli;
    private final DrillProgressPrinter progress;
    private String endpoint = "";

    /** @param nodes the nodes whose stores are in the bucket; if empty, this class does nothing */
    DrillS3Server(
            List<String> nodes,
            Path serverJar,
            DrillWorkspace workspace,
            ClusterProcesses processes,
            ProgramLauncher launcher,
            CliDriver cli,
            DrillProgressPrinter progress) {
        this.nodes = nodes;
        this.serverJar = serverJar;
        this.workspace = workspace;
        this.processes = processes;
        this.launcher = launcher;
        this.cli = cli;
        this.progress = progress;
    }

    /** Returns the path of the S3Proxy jar in a built checkout. */
    static Path serverJar(String home) {
        return Path.of(home, "libs/object-store/target/server/s3proxy.jar");
    }

    /** Starts the server, and gives each store a prefix, before its node starts. */
    void startAndAttach() throws IOException, CommandFailed, DrillFailed, InterruptedException {
        if (!nodes.isEmpty()) {
            progress.beginPhase("start an S3 server (S3Proxy)");
            start();
        }
        for (String node : nodes) {
            cli.attachBucket(node, bucketArgs(node), "--tail-seconds", "1", "--cache-gb", "0");
        }
    }

    private List<String> bucketArgs(String node) {
        return List.of(
                "s3://drill/" + node,
                "--endpoint",
                endpoint,
                "--credentials",
                credentialsFile().toString(),
                "--accept-unlocked");
    }

    private Path credentialsFile() {
        return workspace.resolve("s3/key");
    }

    private void start() throws IOException, DrillFailed, InterruptedException {
        Path buckets =
                Files.createDirectories(workspace.resolve("s3/buckets/drill")).getParent();
        Files.setPosixFilePermissions(workspace.resolve("s3"), PosixFilePermissions.fromString("rwx------"));
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        endpoint = "http://127.0.0.1:" + port;
        UUID secret = UUID.randomUUID();
        Files.writeString(credentialsFile(), "aws_access_key_id = drill\naws_secret_access_key = " + secret);
        Path properties = workspace.resolve("s3/server.properties");
        Files.write(
                properties,
                List.of(
                        "s3proxy.endpoint=" + endpoint,
                        "s3proxy.authorization=aws-v4",
                        "s3proxy.identity=drill",
                        "s3proxy.credential=" + secret,
                        "jclouds.provider=filesystem",
                        "jclouds.filesystem.basedir=" + buckets));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        processes.start(
                PROCESS_NAME,
                List.of(
                        java,
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-jar",
                        serverJar.toString(),
                        "--properties",
                        properties.toString()),
                workspace.root());
        for (double until = Poller.nowSeconds() + TIMEOUT_SECONDS; !isListening(port); Poller.pause()) {
            if (!processes.isAlive(PROCESS_NAME) || Poller.nowSeconds() > until) {
                throw new DrillFailed("the S3 server does not start");
            }
        }
    }

    private static boolean isListening(int port) {
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Waits until each store can be rebuilt completely from its bucket. */
    void awaitBucketComplete() throws IOException, CommandFailed, DrillFailed, InterruptedException {
        for (String node : nodes) {
            awaitBucketComplete(node);
        }
    }

    private void awaitBucketComplete(String node) throws IOException, CommandFailed, DrillFailed, InterruptedException {
        progress.beginPhase("rebuild the store of " + node + " from its bucket alone");
        double until = Poller.nowSeconds() + TIMEOUT_SECONDS;
        while (true) {
            Thread.sleep(2_000); // --tail-seconds, plus time for the upload
            Path fetched = Files.createTempDirectory(workspace.resolve("s3"), "fetched-");
            cli.fetchBucket(bucketArgs(node), fetched);
            long lacks =
                    StoreDifference.between(fetched, launcher.storeFolder(node)).missingAtFirst();
            workspace.discard(fetched);
            if (lacks == 0) {
                progress.printDetail("the bucket lacks nothing that the store has");
                return;
            }
            if (Poller.nowSeconds() > until) {
                throw new DrillFailed("the bucket of " + node + " lacks " + UnitFormat.bytes(lacks));
            }
        }
    }
}
