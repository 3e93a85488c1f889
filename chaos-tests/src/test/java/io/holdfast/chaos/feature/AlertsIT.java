package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.holdfast.standard.Json;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A webhook hears of a failed backup, of the loss of the active site, of the failover and of the good end: of each once. */
@Tag("gate")
class AlertsIT {
    private static final String TOKEN = "T0KEN-of-the-hook";
    private static final String FAILED = "failed-backup: client crit";

    private final List<Json> got = new CopyOnWriteArrayList<>();
    private volatile int answer = 200;

    @Test
    void eachThingIsToldOnceAcrossAFailover() throws Exception {
        HttpServer hook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        hook.createContext("/" + TOKEN, exchange -> {
            Json letter = Json.parse(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            int status = answer;
            if (status == 200) {
                System.out.println(letter.string("subject") + "\n" + letter.string("text"));
                got.add(letter);
            }
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        hook.start();
        try (SmallCluster cluster = new SmallCluster()) {
            add(cluster, hook.getAddress().getPort());
            cluster.backup();

            answer = 503;
            Path away = Files.move(cluster.source, cluster.folder.resolve("away"));
            cluster.says(1, "backup", SmallCluster.CLIENT);
            cluster.await(
                    cluster.holdfast.restrictedTo("d1")::status,
                    s -> s.needs().stream().anyMatch(n -> n.what().matches("Node l1 cannot send alert ops.*503")));
            hasWhatMonitoringNames(cluster);
            answer = 200;
            cluster.await(() -> told("news"), t -> t.contains("l1 " + FAILED));
            cluster.says(0, "alert", "test");
            // A later write is at both sites, and so the note of what was told.
            cluster.says(0, "alert", "set", "ops", "--gather", "2s");
            cluster.awaitStatus(s -> s.level() == io.holdfast.node.api.Level.PROTECTED);

            cluster.processes.kill(List.of("l1"));
            cluster.await(() -> told("news"), t -> t.contains("d1 no-leader: cluster"));
            cluster.holdfast.failover();
            cluster.await(() -> told("news"), t -> t.contains("d1 failover: epoch 2.dr"));
            assertThat(cluster.says(1, "alert", "test", "ops")).contains("sent", "the node does not answer");

            Files.move(away, cluster.source);
            cluster.backup();
            cluster.launch.startServer("l1");
            cluster.awaitStatus(s -> s.replication().equals("SYNC"));
            cluster.await(() -> told("over"), t -> t.contains("d1 " + FAILED));
            assertThat(told("news"))
                    .containsOnlyOnce("l1 " + FAILED, "d1 no-leader: cluster", "d1 failover: epoch 2.dr")
                    .doesNotContain("d1 " + FAILED, "l1 failover: epoch 2.dr");
            Process search = new ProcessBuilder("grep", "-rl", TOKEN, cluster.folder.toString()).start();
            assertThat(new String(search.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines())
                    .as("files with the secret")
                    .containsExactly(cluster.folder.resolve("url").toString());
        } finally {
            hook.stop(0);
        }
    }

    /** From a file, which has no secret; that comes by a command. */
    private void add(SmallCluster cluster, int port) throws Exception {
        String url = Files.writeString(cluster.folder.resolve("url"), "http://127.0.0.1:" + port + "/" + TOKEN + "\n")
                .toString();
        cluster.says(2, "alert", "add", "ops", "--via", "webhook");
        cluster.says(
                0,
                "alert",
                "add",
                "ops",
                "--via",
                "webhook",
                "--severity",
                "critical",
                "--gather",
                "1s",
                "--secret-file",
                url);
        Path file = Files.writeString(cluster.folder.resolve("cluster.yaml"), cluster.says(0, "export"));
        assertThat(file).content().contains("via: webhook").doesNotContain("sealed");
        cluster.says(0, "alert", "remove", "ops");
        assertThat(cluster.says(0, "apply", "-f", file.toString())).contains("--secret-file");
        assertThat(cluster.says(0, "alert", "list")).contains("MISSING");
        cluster.awaitStatus(s -> s.needs().stream().anyMatch(n -> n.subject().equals("alert ops at node d1")));
        cluster.says(0, "alert", "set", "ops", "--secret-file", url);
        cluster.says(0, "apply", "-f", file.toString());
        assertThat(cluster.says(0, "alert", "show", "ops", "--json")).doesNotContain(TOKEN);
        cluster.await(() -> cluster.holdfast.execute("alert", "test", "ops"), said -> said.exit() == 0);
        assertThat(told("news")).contains("l1 test: node l1", "d1 test: node d1");
    }

    private List<String> told(String part) {
        return got.stream()
                .flatMap(letter -> letter.list(part).stream()
                        .map(n -> letter.string("node") + " " + n.string("kind") + ": " + n.string("subject")))
                .toList();
    }

    private static void hasWhatMonitoringNames(SmallCluster cluster) throws Exception {
        TlsMaterial tls = TlsMaterial.load(cluster.folder.resolve("cluster/nodes/d1/identity"));
        String served;
        try (HttpClient client = HttpClient.newBuilder()
                .sslContext(tls.sslContext(PeerIdentity.PRODUCTION_ROLES))
                .version(HttpClient.Version.HTTP_1_1)
                .build()) {
            served = client.send(
                            HttpRequest.newBuilder(URI.create("https://" + cluster.local(44) + ":8443/metrics"))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        }
        for (String file : List.of("rules.yml", "dashboard.json")) {
            assertThat(names(Files.readString(Path.of("../ops/monitoring", file))))
                    .as(file)
                    .isNotEmpty()
                    .isSubsetOf(names(served));
        }
    }

    /** The metrics in a text, and each with the labels in its braces, but for the one that Prometheus adds. */
    private static Set<String> names(String text) {
        Set<String> names = new TreeSet<>();
        Pattern.compile("(holdfast_\\w+)(\\{[^}]*|)").matcher(text).results().forEach(metric -> {
            names.add(metric.group(1));
            Pattern.compile("[{,](\\w+)[=!]")
                    .matcher(metric.group(2))
                    .results()
                    .map(label -> label.group(1))
                    .filter(label -> !label.equals("cluster"))
                    .forEach(label -> names.add(metric.group(1) + " " + label));
        });
        return names;
    }
}
