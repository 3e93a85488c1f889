package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.management.HotSpotDiagnosticMXBean;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.state.Timing;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Closed nodes leave nothing behind in their JVM, and start again on the same ports and folders. */
@Tag("slow")
class NodeRestartTest {
    /** Shorter than the pauses of idle loops, which must not be waited out. */
    private static final Duration PROMPTLY = Duration.ofSeconds(15);

    /** Fixed pools of the JDK, Ratis' timers and the event loops, which all nodes of a JVM share. */
    private static final Pattern SHARED =
            Pattern.compile("(ForkJoinPool|VirtualThread-|awaitility|process reaper).*|.*Poller|timer\\d"
                    + "|(grpc|raft)-[a-z]+-\\d+-\\d+");

    @TempDir
    private Path folder;

    private final List<String> fatal = new CopyOnWriteArrayList<>();

    @Test
    void closedNodesLeaveNoThreadOrOpenFileAndStartAgain() throws Exception {
        Path secret = Files.writeString(folder.resolve("secret"), "correct horse battery staple");
        run("init %s --name acme --local 127.77.8.1 --dr 127.77.8.2 --passphrase-file %s"
                .formatted(folder.resolve("c"), secret));
        Set<String> before = threads().keySet();

        for (String target : List.of("dr", "local")) {
            try (var _ = start("l1");
                    var _ = start("d1")) {
                await().pollInterval(Duration.ofMillis(500))
                        .atMost(Duration.ofMinutes(2))
                        .untilAsserted(() -> run("switchover --to %s --yes --context %s"
                                .formatted(target, folder.resolve("c/operator/context.json"))));
            }

            await().atMost(PROMPTLY).untilAsserted(() -> {
                Map<String, String> left = threads();
                left.keySet().removeAll(before);
                assertThat(left.values()).isEmpty();
            });
            assertThat(openFiles()).isEmpty();
        }
        assertThat(fatal).isEmpty();
    }

    private NodeServer start(String node) throws Exception {
        return NodeServer.start(
                NodeConfig.load(folder.resolve("c/nodes/" + node + "/node.yml")), Timing.REAL, fatal::add);
    }

    private static void run(String line) {
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said);
        assertThat(HoldfastCommand.run(out, out, line.split(" ", -1)))
                .as("%s", said)
                .isZero();
    }

    /** Names and stacks by thread id. Only a dump lists virtual threads. */
    private Map<String, String> threads() throws IOException {
        Path dump = folder.resolve("threads.json");
        Files.deleteIfExists(dump);
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .dumpThreads(dump.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.JSON);
        Map<String, String> threads = new TreeMap<>();
        for (JsonNode thread : new ObjectMapper().readTree(dump.toFile()).findParents("tid")) {
            String name = thread.get("name").asText();
            if (!SHARED.matcher(name).matches()) {
                threads.put(thread.get("tid").asText(), name + " " + thread.get("stack"));
            }
        }
        return threads;
    }

    private List<Path> openFiles() throws IOException {
        List<Path> open = new ArrayList<>();
        try (var descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                open.add(descriptor.toFile().getCanonicalFile().toPath());
            }
        }
        return open.stream().filter(file -> file.startsWith(folder)).toList();
    }
}
