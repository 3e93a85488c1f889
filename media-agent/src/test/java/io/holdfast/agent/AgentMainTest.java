package io.holdfast.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.common.BuildInfo;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Release;
import io.holdfast.transport.auth.CertificateAuthority;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The agent as a process of its own. */
@Tag("slow")
class AgentMainTest {
    @TempDir
    Path dir;

    private final UUID client = UUID.randomUUID();

    @BeforeEach
    void identity() throws Exception {
        CertificateAuthority root = CertificateAuthority.createRoot(
                UUID.randomUUID(), Duration.ofDays(10), InstantSource.system(), new SecureRandom());
        root.createMemberIssuer("local", Duration.ofDays(9))
                .enrol("agent", client.toString(), Duration.ofDays(5), List.of())
                .save(dir.resolve("identity"));
        ClientKeysFile.save(TestKeys.of(client), dir.resolve("identity"));
    }

    private Path config(int port, String dataDir) throws Exception {
        Path file = dir.resolve("agent-" + dataDir + ".json");
        Files.writeString(
                file,
                "{\"listen\":\"127.0.0.1:" + port + "\",\"dataDir\":\"" + dataDir + "\",\"identityDir\":\"identity\"}");
        return file;
    }

    private Process start(String... args) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                "io.holdfast.agent.AgentMain");
        builder.command().addAll(List.of(args));
        builder.redirectError(dir.resolve("stderr").toFile());
        return builder.start();
    }

    private String stderr() throws Exception {
        return Files.readString(dir.resolve("stderr"));
    }

    @Test
    void itSaysWhenItIsReadyAndEndsInOrder() throws Exception {
        int port;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            port = socket.getLocalPort();
        }
        Process agent = start("--config", config(port, "data").toString());
        try (BufferedReader out =
                new BufferedReader(new InputStreamReader(agent.getInputStream(), StandardCharsets.UTF_8))) {
            assertThat(out.readLine())
                    .as(stderr())
                    .isEqualTo("holdfast agent " + client + " listens on 127.0.0.1:" + port);

            Process second = start("--config", config(port, "other").toString());
            assertThat(second.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(second.exitValue()).isEqualTo(1);
            assertThat(stderr().lines().filter(l -> l.startsWith("holdfast agent: ")))
                    .singleElement()
                    .asString()
                    .contains("127.0.0.1:" + port);

            Process sameData = start("--config", config(port, "data").toString());
            assertThat(sameData.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(sameData.exitValue()).isEqualTo(1);
            assertThat(stderr()).contains("another agent uses the folder");
        } finally {
            agent.destroy(); // SIGTERM
            assertThat(agent.waitFor(60, TimeUnit.SECONDS)).isTrue();
        }
        assertThat(agent.exitValue()).isEqualTo(143);
    }

    /** An installed launcher, which no push updates, kills an agent that does not say so. */
    @Test
    void aRoamingAgentAlsoSaysThatItListens() throws Exception {
        try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            List<Endpoint> servers = List.of(Endpoint.of("127.0.0.1", node.getLocalPort()));
            Path config = config(3456, "data");
            Files.writeString(config, AgentConfig.withServers(Files.readString(config), servers));
            Process agent = start("--config", config.toString());
            try (BufferedReader out = agent.inputReader(StandardCharsets.UTF_8)) {
                String ready = out.readLine();
                assertThat(ready)
                        .as(stderr())
                        .startsWith("holdfast agent " + client + " dials " + servers)
                        .contains(" listens on 127.0.0.1:"
                                + Files.readString(dir.resolve("data/port")).strip());
            } finally {
                agent.destroy();
                assertThat(agent.waitFor(60, TimeUnit.SECONDS)).isTrue();
            }
        }
    }

    @Test
    void whatIsWrongIsToldWithoutStarting() throws Exception {
        java.io.ByteArrayOutputStream err = new java.io.ByteArrayOutputStream();
        java.io.PrintStream to = new java.io.PrintStream(err, true, StandardCharsets.UTF_8);
        assertThat(AgentMain.run(new String[0], to, to)).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("Usage: holdfast agent");
        err.reset();
        Files.writeString(dir.resolve("bad.json"), "{\"listen\": 5}");
        assertThat(AgentMain.run(
                        new String[] {"--config", dir.resolve("bad.json").toString()}, to, to))
                .isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8).lines()).hasSize(3);
        err.reset();
        Files.createDirectories(dir.resolve("data"));
        Files.writeString(dir.resolve("data/epoch"), "holdfast-epoch 1\nmax ");
        assertThat(AgentMain.run(new String[] {"--config", config(1, "data").toString()}, to, to))
                .isEqualTo(1);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("epoch", "truncated");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--version", "--version --verbose", "--verbose --version"})
    void onlyTheVerboseVersionNamesTheBuild(String words) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(said, true, StandardCharsets.UTF_8);
        assertThat(AgentMain.run(words.split(" "), stream, stream)).isZero();
        List<String> lines = said.toString(StandardCharsets.UTF_8).lines().toList();
        assertThat(lines.getFirst()).isEqualTo("holdfast-agent " + Release.CURRENT);
        assertThat(lines.subList(1, lines.size()))
                .isEqualTo(words.contains("--verbose") ? BuildInfo.current().lines() : List.of());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "--version",
                "--version --verbose",
                "--config agent.json",
                "join",
                "join --json",
                "join --no-start",
                "join --dir",
                "join --dir folder"
            })
    void anUnknownOptionIsRefused(String words) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(said, true, StandardCharsets.UTF_8);
        assertThat(AgentMain.run((words + " --no-such-option").strip().split(" "), stream, stream))
                .isEqualTo(2);
        assertThat(said.toString(StandardCharsets.UTF_8)).startsWith("Usage:");
    }
}
