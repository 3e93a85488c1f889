package io.holdfast.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectVersion;

/** A real S3 server in a process of its own, with the bucket {@code backups}. It checks every signature. */
public final class S3Server implements AutoCloseable {
    static final String ID = "the-keys-id";
    static final String SECRET = "the-keys-secret";

    /** Hardly pauses between its tries. */
    public static final Bucket.Opener OPENER = new S3BucketFactory(Duration.ofMillis(1));

    final int port;
    private final Path key;
    private final Process process;

    /** Creates the bucket; false while the server is not ready for that. */
    private interface Setup {
        boolean done(S3Server server) throws Exception;
    }

    private S3Server(Path folder, int port, ProcessBuilder command, Setup setup) throws Exception {
        this.port = port;
        this.key = Files.writeString(folder.resolve("key"), keyText(ID, SECRET));
        Path log = folder.resolve("log");
        this.process =
                command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            // Without Awaitility, which the benchmarks do not have.
            for (int tries = 0; !(listens() && setup.done(this)); tries++) {
                if (!process.isAlive() || tries == 1200) {
                    throw new IOException(Files.readString(log));
                }
                Thread.sleep(100);
            }
        } catch (Exception e) {
            close();
            throw e;
        }
    }

    private boolean listens() {
        try (Socket _ = new Socket("127.0.0.1", port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private boolean makesBucket(boolean locks) {
        try (S3Client s3 = client()) {
            s3.createBucket(r -> r.bucket("backups").objectLockEnabledForBucket(locks ? true : null));
            return true;
        } catch (SdkException e) {
            if (String.valueOf(e.getMessage()).contains("503")) {
                return false; // it listens before it is ready
            }
            throw e;
        }
    }

    /** S3Proxy, which the build has fetched; it has no versions and no locks. */
    public static S3Server proxy(Path folder) throws Exception {
        int port = freePort();
        Path properties = Files.write(
                folder.resolve("properties"),
                List.of(
                        "s3proxy.endpoint=http://127.0.0.1:" + port,
                        "s3proxy.authorization=aws-v4",
                        "s3proxy.identity=" + ID,
                        "s3proxy.credential=" + SECRET,
                        "jclouds.provider=filesystem",
                        "jclouds.filesystem.basedir=" + Files.createDirectory(folder.resolve("data"))));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new S3Server(
                folder,
                port,
                new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-jar",
                        "target/server/s3proxy.jar",
                        "--properties",
                        properties.toString()),
                server -> server.makesBucket(false));
    }

    /** MinIO, which enforces object lock. */
    public static S3Server minio(Path folder) throws Exception {
        int port = freePort();
        ProcessBuilder command = new ProcessBuilder(
                program("minio"),
                "server",
                "--quiet",
                "--address",
                "127.0.0.1:" + port,
                folder.resolve("data").toString());
        command.environment().put("HOME", folder.toString());
        command.environment().put("MINIO_ROOT_USER", ID);
        command.environment().put("MINIO_ROOT_PASSWORD", SECRET);
        command.environment().put("MINIO_BROWSER", "off");
        command.environment().put("MINIO_UPDATE", "off");
        return new S3Server(folder, port, command, server -> server.makesBucket(true));
    }

    /** Garage as a cluster of one node. */
    static S3Server garage(Path folder) throws Exception {
        int port = freePort();
        String id = "GK" + "1".repeat(24);
        String secret = "2".repeat(64);
        Files.writeString(folder.resolve("garage.toml"), """
                metadata_dir = "meta"
                data_dir = "data"
                db_engine = "sqlite"
                replication_factor = 1
                rpc_bind_addr = "127.0.0.1:%1$d"
                rpc_public_addr = "127.0.0.1:%1$d"
                rpc_secret = "%2$s"
                [s3_api]
                s3_region = "us-east-1"
                api_bind_addr = "127.0.0.1:%3$d"
                """.formatted(freePort(), secret, port));
        String script = """
                garage() { "$0" -c garage.toml "$@"; }
                garage layout assign -z one -c 1G "$(garage node id -q | cut -d@ -f1)"; garage layout apply --version 1
                garage key import --yes "$1" "$2"; garage bucket create backups; garage bucket allow --read --write backups --key "$1"
                """;
        return new S3Server(
                folder,
                port,
                new ProcessBuilder(program("garage"), "-c", "garage.toml", "server").directory(folder.toFile()),
                server -> {
                    Files.writeString(server.key, keyText(id, secret));
                    Process setup = new ProcessBuilder("sh", "-ec", script, program("garage"), id, secret)
                            .directory(folder.toFile())
                            .redirectErrorStream(true)
                            .start();
                    String said = new String(setup.getInputStream().readAllBytes(), UTF_8);
                    if (setup.waitFor() != 0) {
                        throw new IOException(said);
                    }
                    return true;
                });
    }

    /** From the tests' own programs, or else from the PATH. */
    private static String program(String name) {
        Path own = Path.of(
                System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test"), name, "bin", name);
        return Files.isExecutable(own) ? own.toString() : name;
    }

    static int freePort() throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return free.getLocalPort();
        }
    }

    static String keyText(String id, String secret) {
        return "[default]\naws_access_key_id = " + id + "\naws_secret_access_key=" + secret + "\n";
    }

    /** The SDK as it comes, with the same key: what a thief has. */
    S3Client client() {
        return S3Client.builder()
                .endpointOverride(URI.create("http://127.0.0.1:" + port))
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(new AccessKeyFile(key))
                .build();
    }

    public String endpoint() {
        return "http://127.0.0.1:" + port;
    }

    public Path keyFile() {
        return key;
    }

    /** Tries to lift every lock and to delete every version, and hides what stays behind delete markers. Returns how many stay. */
    public int deleteAllThatItsKeyCan() {
        try (S3Client s3 = client()) {
            int left = 0;
            for (ObjectVersion object :
                    s3.listObjectVersions(r -> r.bucket("backups")).versions()) {
                succeeds(() -> s3.putObjectRetention(r -> r.bucket("backups")
                        .key(object.key())
                        .versionId(object.versionId())
                        .bypassGovernanceRetention(true)
                        .retention(lock -> {})));
                if (!succeeds(() -> s3.deleteObject(r -> r.bucket("backups")
                        .key(object.key())
                        .versionId(object.versionId())
                        .bypassGovernanceRetention(true)))) {
                    s3.deleteObject(r -> r.bucket("backups").key(object.key()));
                    left++;
                }
            }
            return left;
        }
    }

    private static boolean succeeds(Runnable request) {
        try {
            request.run();
            return true;
        } catch (SdkException _) {
            return false;
        }
    }

    /** Of a new prefix. */
    public BucketSettings settings() {
        return settings("backups", port, key);
    }

    static BucketSettings settings(String bucket, int port, Path key) {
        return new BucketSettings(
                new BucketLocation(bucket, "site/" + UUID.randomUUID(), ""),
                Optional.of(URI.create("http://127.0.0.1:" + port)),
                "us-east-1",
                Optional.of(key),
                Optional.empty(),
                Duration.ofHours(1),
                0,
                Duration.ofDays(90),
                true);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
