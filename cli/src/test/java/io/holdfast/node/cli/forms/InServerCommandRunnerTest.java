package io.holdfast.node.cli.forms;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.cli.HostedNode;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands for a visitor, with a folder in memory, over real TLS against a fake node. */
@Tag("slow")
class InServerCommandRunnerTest {
    @TempDir
    static Path temp;

    private static HostedNode node;

    private record Result(int code, String text, boolean unconfirmed) {}

    @BeforeAll
    static void start() throws IOException {
        node = new HostedNode(temp);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    private static Result run(String words, Map<String, String> values) throws IOException {
        return run(words, values, "");
    }

    private static Result run(String words, Map<String, String> values, String typed) throws IOException {
        StringWriter text = new StringWriter();
        try (InServerCommandRunner sandbox = new InServerCommandRunner(
                new FilledCommandForm(CommandFormSpec.find(words).orElseThrow(), values), node.context, typed)) {
            int code = sandbox.run(new PrintWriter(text), new PrintWriter(text), false);
            return new Result(code, text.toString(), sandbox.isUnconfirmed());
        }
    }

    @Test
    void aValueStaysAValue() throws IOException {
        for (String name : List.of(
                "@" + temp.resolve("passphrase"), "${env:PATH}", "${sys:user.dir}", "--help", "--context=/x", "list")) {
            assertThat(run("policy show", Map.of("0", name, "context", "/x")).text())
                    .startsWith("There is no policy " + name + ".");
        }
    }

    @Test
    void noOptionComesInBehindAnother() throws IOException {
        for (String option :
                List.of("--help", "--dry-run", "--context=/x", "--passphrase-file=/operator/identity/key.pem")) {
            assertThat(run("restore", Map.of("0", "db1:/", "target", "/x", "overwrite", option))
                            .code())
                    .as(option)
                    .isEqualTo(ExitCode.USAGE);
        }
    }

    @Test
    void aFileIsItsContentAndNeverItsName() throws IOException {
        assertThat(run(
                                "key check",
                                Map.of(
                                        "passphrase-file",
                                        temp.resolve("passphrase").toString()))
                        .text())
                .contains("does not open");
        assertThat(run("key check", Map.of("passphrase-file", HostedNode.PASSPHRASE))
                        .text())
                .contains("opens every key");
        assertThat(run("key check", Map.of()).text()).contains("Fill in its field");
        assertThat(run("apply", Map.of("file", run("export", Map.of()).text().replace("\n", "\r\n")))
                        .text())
                .startsWith("Nothing to change");
    }

    @Test
    void whatAsksForTheClustersNameStopsWithoutIt() throws IOException {
        Map<String, String> values = Map.of("0", "keep-35-days", "1", "P2D", "yes", "true");
        assertThat(run("retention set", values, "other").unconfirmed()).isTrue();
        assertThat(run("policy list", Map.of()).text()).contains("P35D").doesNotContain("P2D");
        assertThat(run("retention set", values, "acme").code()).isZero();
        assertThat(run("policy list", Map.of()).text()).contains("P2D");
    }

    @Test
    void newClientsGetLinesAndNoFolders() throws IOException {
        assertThat(run(
                                "client add",
                                Map.of(
                                        "0",
                                        "db1",
                                        "address",
                                        "db1:3456",
                                        "source",
                                        "/etc",
                                        "critical",
                                        "true",
                                        "bandwidth",
                                        "1MB"))
                        .text())
                .contains("Paste this on db1");
        assertThat(run("apply", Map.of("file", run("export", Map.of()).text().replace("db1", "db2")))
                        .text())
                .contains("Paste this on db2")
                .doesNotContain("agent.json");
        assertThat(run("client set", Map.of("0", "db1", "bandwidth", "", "critical", ""))
                        .text())
                .contains("critical true -> none");
        assertThat(run("backup", Map.of("0", "db1", "no-wait", "true")).code()).isZero();
    }
}
