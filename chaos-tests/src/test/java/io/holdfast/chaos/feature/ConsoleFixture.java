package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.microsoft.playwright.PlaywrightException;
import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.chaos.kit.EmbeddedLauncher;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What the walks through the console share: embedded servers, and a real {@link Chromium}. */
abstract class ConsoleFixture {
    static final Duration PATIENCE = Duration.ofMinutes(5);
    static final String PASSWORD = "seven quiet owls at dusk";
    static final String MARKUP = "\"><img src=x onerror=alert(1)>";

    @TempDir
    Path temp;

    ClusterProcesses processes;
    Installation installation;
    Chromium browser;
    private EmbeddedLauncher launch;

    /** Makes a walk, on which no page may have a fault. */
    @SuppressWarnings("AssignmentExpression") // subclasses use the resources through fields
    void judged(Executable walk) throws Throwable {
        AotTraining.prepare(System.out::println);
        try (var _ = browser = new Chromium();
                var _ = installation = new Installation(temp);
                var _ = processes = new ClusterProcesses(temp.resolve("logs"), () -> {})) {
            launch = new EmbeddedLauncher(processes, temp.resolve("cluster"));
            try {
                walk.execute();
                assertThat(browser.faults).isEmpty();
            } catch (AssertionError | RuntimeException e) {
                processes.names().forEach(node -> processes.logTail(node, 150).forEach(System.out::println));
                System.out.println("Faults so far: " + browser.faults);
                throw e;
            }
        }
    }

    static JsonNode holdfast(String command) throws IOException {
        StringWriter out = new StringWriter();
        assertThat(new InProcessCli()
                        .run(
                                new PrintWriter(out),
                                new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                                (command + " --json").split(" ")))
                .as("%s", out)
                .isZero();
        return new ObjectMapper().readTree(out.toString());
    }

    /** A command for this cluster. A word with {@code @} before it is a file of this test. */
    String own(String command) {
        return (command + " --context @cluster/operator/context.json").replace(" @", " " + temp + "/");
    }

    void awaitStatus(String words) {
        awaitSaid("status --json", words);
    }

    void awaitSaid(String command, String words) {
        ClusterWaits.atMost(PATIENCE)
                .untilAsserted(() -> assertThat(says(command)).contains(words));
    }

    /** All that a command for this cluster prints, whatever its exit code. */
    String says(String command) {
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said);
        new InProcessCli().run(out, out, own(command).split(" "));
        return said.toString();
    }

    void choosePassword(String link) {
        browser.open(link);
        browser.look("first-password");
        browser.type("New password", PASSWORD);
        browser.type("Repeat password", PASSWORD);
        // The link works once, so a second click must not replace the first one's answer.
        browser.control("Set it").dblclick();
        browser.await(browser.page.getByText("Your password is set"));
    }

    void signIn(String user, String password) {
        browser.type("Name", user);
        browser.type("Password", password);
        browser.press("Sign in");
    }

    void walk(String state, List<String> paths) {
        for (String path : paths) {
            assertThat(browser.open(path)).as(path).isEqualTo(200);
            browser.look(state + path.replaceAll("\\W+", "-"));
        }
    }

    void start(String node) throws IOException {
        launch.startServer(node);
    }

    /** Starts the agent at a client's local site, as {@code agent-CLIENT-local}. */
    void startAgent(String client) throws IOException {
        launch.startAgent(client + "-local");
    }

    void awaitServed(String address, String words) {
        ClusterWaits.atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(PlaywrightException.class)
                .untilAsserted(() ->
                        assertThat(browser.page.request().get(address).text()).contains(words));
    }
}
