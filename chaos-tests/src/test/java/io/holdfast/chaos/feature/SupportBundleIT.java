package io.holdfast.chaos.feature;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.bucket.Azurite;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gives a cluster every kind of secret, lets it use them and fail, and reads its support bundles. */
@Tag("gate")
class SupportBundleIT {
    private static final List<String> NODE_FILES = List.of(
            "health.json", "metrics.json", "node.log", "settings.json", "status.json", "system.json", "threads.txt");

    private final Map<String, String> kindsBySecret = new TreeMap<>();

    @TempDir
    Path temp;

    private SmallCluster cluster;

    @Test
    void aBundleHasEveryNodeThatAnswersAndNoSecret() throws Exception {
        try (Azurite azure = new Azurite(temp);
                Socket refusing = new Socket();
                SmallCluster started = new SmallCluster()) {
            cluster = started;
            refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            restartWithSecrets(azure);
            cluster.holdfast.addStorageNode("l4", cluster.local(48), cluster.passphrase);
            cluster.launch.startServer("l4");
            cluster.awaitStatus(
                    s -> s.members().stream().filter(m -> m.reachable()).count() == 3);
            plantAndUseSecrets(refusing.getLocalPort());

            Map<String, String> whole = bundle(0, "of 3 nodes: d1, l1, l4");
            for (String node : List.of("l1", "d1", "l4")) {
                assertThat(whole.keySet())
                        .containsAll(NODE_FILES.stream()
                                .map(f -> "nodes/" + node + "/" + f)
                                .toList());
            }
            assertThat(whole.get("summary.json")).contains(Release.CURRENT.toString());
            assertThat(whole.get("configuration.yaml")).contains("crit:", "chat:", "postgres://orders");
            assertThat(whole.get("nodes/l1/settings.json")).contains("mariadb");
            assertThat(whole.get("nodes/d1/status.json")).contains("STANDBY");
            assertThat(whole.get("nodes/l1/threads.txt")).contains("\"main\" WAITING", "NodeServer.join");
            assertThat(whole.get("nodes/l1/node.log")).contains(" INFO ");
            cluster.await(
                    () -> cluster.says(0, "audit", "list"),
                    log -> log.lines()
                                    .filter(l -> l.contains("read diagnostics"))
                                    .count()
                            == 3);

            onlyAnAdministratorGetsOne();
            anExistingFileIsKept();

            cluster.processes.kill(List.of("l1", "l4"));
            Map<String, String> noneActive = bundle(6, "Node l1 did not answer", "Node l4 did not answer");
            assertThat(noneActive).containsKeys("configuration.yaml", "nodes/d1/threads.txt");
            assertThat(noneActive.get("summary.json")).contains("Node l1 did not answer");

            cluster.await(cluster.holdfast::failover, _ -> true);
            startWithSecretOptions("l1");
            cluster.launch.startServer("l4");
            cluster.awaitStatus(s -> s.members().stream().allMatch(m -> m.reachable()));
            cluster.await(() -> cluster.holdfast.execute("support-bundle", "-o", newFile()), said -> said.exit() == 0);
            Map<String, String> atDr = bundle(0, "of 3 nodes");
            assertThat(atDr.get("nodes/d1/health.json")).contains("ACTIVE");
            assertThat(atDr.get("nodes/l1/node.log"))
                    .as("has the lines from before the kill")
                    .startsWith(whole.get("nodes/l1/node.log"));

            cluster.processes.kill(List.of("l1", "l4", "d1"));
            assertThat(bundle(6, "Node d1 did not answer", "No configuration")).containsOnlyKeys("summary.json");
        }
    }

    /** Moves the local catalog to MariaDB and DR's store to a bucket. Both nodes become processes, with a log of their own. */
    private void restartWithSecrets(Azurite azure) throws Exception {
        kindsBySecret.put(Files.readString(azure.keyFile()).strip(), "bucket key");
        cluster.holdfast.attachBucket(
                "d1",
                List.of(
                        Azurite.CONTAINER + "/d1",
                        "--endpoint",
                        azure.endpoint().toString(),
                        "--credentials",
                        azure.keyFile().toString()),
                "--accept-unlocked");
        cluster.processes.kill(List.of("l1", "d1"));
        String password = secret("catalog password");
        String url = CatalogMariaDb.start(cluster.processes, cluster.folder, cluster.local(44), password);
        CliDriver.Result moved = run(
                "catalog",
                "move",
                "--config",
                cluster.launch.programs().serverConfig("l1").toString(),
                "--to",
                url + "?keyStorePassword=" + secret("JDBC parameter"),
                "--password-file",
                file(password));
        assertThat(moved.exit()).as(moved.err()).isZero();
        startWithSecretOptions("l1");
        startWithSecretOptions("d1");
        cluster.awaitStatus(s -> s.replication().equals("SYNC") && s.leader() != null);
    }

    private void startWithSecretOptions(String node) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "AWS_SECRET_ACCESS_KEY=" + secret("environment"),
                "JDK_JAVA_OPTIONS=-Dproxy.password=" + secret("JDK_JAVA_OPTIONS")));
        command.addAll(cluster.launch.programs().server(node, "-Dhttps.proxyPassword=" + secret("JVM option")));
        cluster.processes.start(node, command, cluster.folder);
    }

    private void plantAndUseSecrets(int refusingPort) throws Exception {
        kindsBySecret.put(Files.readString(cluster.passphrase).strip(), "passphrase");
        String refusing = "127.0.0.1:" + refusingPort;
        String hook = "http://%s/%s?key=%s\nBearer %s"
                .formatted(refusing, secret("webhook path"), secret("webhook query"), secret("webhook token"));
        cluster.says(0, "alert", "add", "hook", "--via", "webhook", "--secret-file", file(hook));
        cluster.says(
                0,
                "alert",
                "add",
                "chat",
                "--via",
                "slack",
                "--secret-file",
                file("https://bot:%s@%s/in".formatted(secret("webhook password"), refusing)));
        cluster.says(
                0,
                "alert",
                "add",
                "mail",
                "--via",
                "mail",
                "--to",
                "ops@example.org",
                "--from",
                "backup@example.org",
                "--smtp",
                refusing,
                "--user",
                "backup",
                "--secret-file",
                file(secret("SMTP password")));
        for (String alert : List.of("hook", "chat", "mail")) {
            cluster.says(1, "alert", "test", alert);
        }
        cluster.says(
                0,
                "sso",
                "set",
                "https://" + refusing,
                "--client-id",
                "holdfast",
                "--secret-file",
                file(secret("SSO secret")));
        String passphrase = "--passphrase-file=" + cluster.passphrase;
        cluster.says(
                0,
                "user",
                "add",
                "bob",
                "--role",
                "viewer",
                passphrase,
                "--password-file",
                file(secret("user's password")));
        String token = "(?<=\"token\" : \")[^\"]+";
        remember(
                "API token",
                token,
                cluster.says(0, "token", "add", "deploy", "--role", "viewer", passphrase, "--json"));
        remember(
                "join token",
                token,
                cluster.says(
                        0,
                        "client",
                        "add",
                        "new",
                        "--source",
                        "/srv",
                        "--address",
                        cluster.local(23),
                        "--invite",
                        passphrase,
                        "--json"));
        String notes = cluster.says(0, "export")
                .replace(
                        "  crit:\n",
                        "  # %s\n  crit:\n    notes: {login: %s}\n".formatted(secret("comment"), secret("note")));
        cluster.says(0, "apply", "-f", file(notes), "--yes");
        assertThat(cluster.says(0, "export")).contains("login: planted");

        Path databases = Files.createDirectories(
                cluster.launch.programs().agentConfig("crit-local").resolveSibling("data/databases"));
        Files.move(
                Path.of(file("host = 127.0.0.1\nport = %s\nuser = backup\npassword = %s"
                        .formatted(refusingPort, secret("database password")))),
                databases.resolve("postgres.conf"));
        cluster.backup();
        cluster.says(
                0, "client", "set", "crit", "--source", cluster.source.toString(), "--source", "postgres://orders");
        assertThat(cluster.holdfast.execute("backup", "crit").exit()).isNotZero();

        try (Stream<Path> all = Files.walk(cluster.folder.resolve("cluster"))) {
            for (Path file : all.filter(f -> f.toString().endsWith(".pem")).toList()) {
                if (Files.readString(file, ISO_8859_1).contains("PRIVATE KEY")) {
                    // The first line is the same in every key.
                    remember("private key " + file, "(?<=[\\w+/]\n)[\\w+/=]{20,}", Files.readString(file));
                }
            }
        }
        remember("sealed key", "[\\w+/=-]{80,}", Files.readString(cluster.folder.resolve("cluster/mbr.json")));
    }

    private void onlyAnAdministratorGetsOne() {
        Path vera = temp.resolve("vera");
        cluster.says(
                0,
                "operator",
                "add",
                "vera",
                "--role",
                "viewer",
                "--role",
                "dr-operator",
                "--folder",
                vera.toString(),
                "--passphrase-file",
                cluster.passphrase.toString());
        String file = newFile();

        CliDriver.Result refused = run(
                "support-bundle",
                "-o",
                file,
                "--context",
                vera.resolve("context.json").toString());

        assertThat(refused.exit()).as(refused.err()).isEqualTo(3);
        assertThat(Path.of(file)).doesNotExist();
    }

    private void anExistingFileIsKept() throws IOException {
        String file = file("mine");
        cluster.says(2, "support-bundle", "--output", file);
        assertThat(Path.of(file)).hasContent("mine");
        cluster.says(2, "support-bundle", "--output", file + "/below.zip");
    }

    /** Makes a bundle, checks that it is private and has no secret, and returns its files. */
    private Map<String, String> bundle(int exit, String... said) throws IOException {
        Path folder = Files.createTempDirectory(temp, "bundle");
        assertThat(cluster.says(exit, "support-bundle", "--output", folder.toString()))
                .contains(said);
        Path file = folder.toFile().listFiles()[0].toPath();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        Map<String, String> files = new TreeMap<>();
        try (ZipFile zip = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                files.put(
                        entry.getName().replaceFirst("^holdfast-support/", ""),
                        new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
            }
        }
        files.forEach((name, text) -> kindsBySecret.forEach((secret, kind) -> {
            String encoded = Base64.getEncoder().withoutPadding().encodeToString(secret.getBytes(UTF_8));
            assertThat(text.lines().filter(line -> line.contains(secret) || line.contains(encoded)))
                    .as("%s in %s", kind, name)
                    .isEmpty();
        }));
        return files;
    }

    private String secret(String kind) {
        String secret = "planted" + UUID.randomUUID().toString().replace("-", "");
        kindsBySecret.put(secret, kind);
        return secret;
    }

    private void remember(String kind, String regex, String text) {
        List<String> found = Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .toList();
        assertThat(found).as(kind).isNotEmpty();
        found.forEach(secret -> kindsBySecret.put(secret, kind));
    }

    private String file(String text) throws IOException {
        return Files.writeString(Files.createTempFile(temp, "secret", ""), text + "\n")
                .toString();
    }

    private String newFile() {
        return temp.resolve(UUID.randomUUID() + ".zip").toString();
    }

    private static CliDriver.Result run(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = new InProcessCli().run(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new CliDriver.Result(exit, out.toString(), err.toString());
    }
}
