package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.common.BuildInfo;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.standard.Release;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What the command does without any cluster: parsing, help, messages, exit codes. */
@Tag("slow")
class OfflineCommandTest {
    @TempDir
    Path temp;

    private record Result(int code, String out, String err) {}

    private static Result holdfast(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = HoldfastCommand.run(new PrintWriter(out), new PrintWriter(err), args);
        return new Result(code, out.toString(), err.toString());
    }

    @Test
    void everyCommandHasHelpWithAnExample() {
        List<String> commands = new ArrayList<>();
        names("", HoldfastCommand.line(), commands);
        assertThat(commands).contains("", "init", "client add", "identifier rewrite");
        for (String command : commands) {
            Result r = holdfast((command + " --help").strip().split(" "));
            assertThat(r.code()).as(command).isZero();
            assertThat(r.out()).as(command).contains("Example: holdfast " + command);
            assertThat(r.err()).as(command).isEmpty();
        }
    }

    @Test
    void onlyTheVerboseVersionNamesTheBuild() {
        String version = "holdfast " + Release.CURRENT + "\n";
        assertThat(holdfast("--version").out()).isEqualTo(version);
        assertThat(holdfast("--version", "--verbose").out())
                .isEqualTo(version + String.join("\n", BuildInfo.current().lines()) + "\n");
    }

    @Test
    void theHelpNamesEveryExitCode() {
        String help = holdfast("--help").out().replaceAll("\\s+", " ");
        assertThat(help).contains("0 done", "4 outcome unknown", "5 (status)", "6 done");
    }

    /** ops/adr/0007: what these two print is their log, until they are told to stop. */
    @Test
    void everyCommandThatEndsByItselfTakesJson() {
        List<String> without = new ArrayList<>();
        withoutJson("", HoldfastCommand.line(), without);
        assertThat(without).containsExactlyInAnyOrder("server", "agent");
    }

    private static void withoutJson(String command, CommandLine line, List<String> into) {
        if (line.getSubcommands().isEmpty() && line.getCommandSpec().findOption("--json") == null) {
            into.add(command);
        }
        line.getSubcommands().forEach((name, below) -> withoutJson((command + " " + name).strip(), below, into));
    }

    private static void names(String command, CommandLine line, List<String> into) {
        into.add(command);
        line.getSubcommands()
                .values()
                .forEach(below -> names((command + " " + below.getCommandName()).strip(), below, into));
    }

    /** Nobody runs. A lost promise may have been counted by whoever does not answer. */
    @Test
    void readmitNamesWhomItMissesOfTheSite() throws Exception {
        Path cluster = temp.resolve("cluster");
        Path passphrase = Files.writeString(temp.resolve("pass.txt"), "correct horse\n");
        String[] hosts = {
            "--local", "127.10.11.44,127.10.11.46,127.10.11.47",
            "--dr", "127.50.4.4,127.50.4.5,127.50.4.6"
        };
        List<String> init = new ArrayList<>(List.of("init", cluster.toString(), "--name", "acme"));
        init.addAll(List.of("--profile", "p2", "--passphrase-file", passphrase.toString()));
        init.addAll(List.of(hosts));
        Result made = holdfast(init.toArray(String[]::new));
        assertThat(made.code()).as(made.err()).isZero();
        List<String> readmit = List.of(
                "readmit",
                "--context",
                cluster.resolve("operator/context.json").toString(),
                "--config",
                cluster.resolve("nodes/d2/node.yml").toString());
        Result alone = with(readmit);
        assertThat(alone.code()).as(alone.err()).isEqualTo(3);
        assertThat(alone.err())
                .contains("Node d2 is not readmitted")
                .contains("does not answer, and may have counted the lost vote in")
                .contains("if its disk is lost, too, add --lost ");
        Result others = with(readmit, "--lost", "d1", "--lost", "d3");
        assertThat(others.code()).as(others.err()).isEqualTo(3);
        assertThat(others.err()).contains("no node leads an active site");
        for (String stranger : List.of("l1", "d2", "d9")) {
            Result unknown = with(readmit, "--lost", "d1", "--lost", "d3", "--lost", stranger);
            assertThat(unknown.code()).as(unknown.err()).isEqualTo(2);
            assertThat(unknown.err()).contains("--lost " + stranger + ": the context lists no such other node");
        }
    }

    private static Result with(List<String> command, String... more) {
        List<String> all = new ArrayList<>(command);
        all.addAll(List.of(more));
        return holdfast(all.toArray(String[]::new));
    }

    /** Each says what is the case in one line, and what to do in the next. */
    @Test
    void mistakesAreAnsweredBriefly() {
        String dir = temp.resolve("new").toString();
        String[][] mistakes = {
            {"grop", "There is no command holdfast grop."},
            {"bakcup", "There is no command holdfast bakcup. Did you mean backup"},
            {"client ad x", "There is no command holdfast client ad. Did you mean add"},
            {"backup db1 --ful", "Command holdfast backup has no option --ful. Did you mean --full"},
            {
                "client add a --source /a --adress 10.1.1.1:1",
                "Command holdfast client add has no option --adress. Did you mean --address"
            },
            {"backup a b", "Command holdfast backup takes no 'b' here."},
            {
                "init " + dir + " --name a --local 10.1.1.1:6543 --dr 10.2.1.1",
                "--local takes a host without a port, and 10.1.1.1:6543 has one."
            },
            {
                "init " + dir + " --name a --local 10.1.1.1 --profile p2-small",
                "This profile requires --dr: site DR has no hosts."
            },
            {"init " + dir + " --name a --dr 10.1.1.1", "--dr requires --local: site local has no hosts."},
        };
        for (String[] mistake : mistakes) {
            Result r = holdfast(mistake[0].split(" "));
            assertThat(r.code()).as(mistake[0] + ": " + r.err()).isEqualTo(2);
            assertThat(r.err()).startsWith(mistake[1]).hasLineCount(2);
        }
        assertThat(temp.resolve("new")).doesNotExist();
    }

    @Test
    void aDrainThatIsTooLongIsSaidInItsOwnUnits() {
        assertThatThrownBy(() -> new Requests.Switchover("dr", "ada", "", null, 960, null))
                .hasMessageStartingWith("A drain of 16 min is longer than 15 min");
    }

    @Test
    void usageMistakesEndWithTwo() {
        for (String[] args : new String[][] {
            {},
            {"bakcup"},
            {"backup"},
            {"backup", "a", "b"},
            {"restore", "crit:/home", "--to", "c"},
            {"client"},
            {"client", "add", "x"},
            {"status", "--nonsense"},
            {"status", "--context", "/nowhere/context.json"},
            {"identifier", "parse", "nonsense"},
            {"server", "--config", "/nowhere/node.yml"},
            {"agent", "--config", "/nowhere/agent.json"},
            {"init", temp.resolve("c").toString(), "--name", "x", "--profile", "p9", "--passphrase-file", "/nowhere"}
        }) {
            Result r = holdfast(args);
            assertThat(r.code()).as(String.join(" ", args) + ": " + r.err()).isEqualTo(2);
            assertThat(r.err()).isNotBlank().doesNotContain("Exception");
            assertThat(r.out()).isEmpty();
        }
        assertThat(holdfast("status", "--context", "/nowhere/context.json").err())
                .startsWith("There is no operator's context at /nowhere/context.json.\nUse the one that"
                        + " init wrote: --context DIR/operator/context.json. For another machine,");
    }

    @Test
    void identifiersAreTakenApart() throws Exception {
        String id = "127.10.11.44:6543?WRITE:IP:127.10.11.45,dedupe?/mtree/backup/x";
        Result r = holdfast("identifier", "parse", id);
        assertThat(r.code()).isZero();
        assertThat(r.out()).contains("method    WRITE", "param     IP = 127.10.11.45", "dedupe");
        Result json = holdfast("identifier", "parse", id, "--json");
        assertThat(new ObjectMapper().readTree(json.out()).get("canonical").asText())
                .isEqualTo(id);
    }

    @Test
    void theWorkedExampleIsRewrittenOffline() throws Exception {
        Path rows = Files.writeString(temp.resolve("rows"), """
                        # local remote
                        127.10.11.44:6543 -> 127.50.4.4:3456

                        127.10.11.45 127.50.4.4
                        """);
        Result r = holdfast(
                "identifier",
                "rewrite",
                "127.10.11.44:6543?WRITE:IP:127.10.11.45,dedupe?/mtree/backup/x",
                "--replication",
                rows.toString());
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("physical  127.50.4.4:3456?WRITE:IP:127.50.4.4,dedupe?/mtree/backup/x");
        r = holdfast("identifier", "rewrite", "127.10.11.4:6543?READ?/x", "--replication", rows.toString(), "--json");
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.out()).contains("127.10.11.4");
        Files.writeString(rows, "a b c\n");
        r = holdfast("identifier", "rewrite", "h:1?READ?/x", "--replication", rows.toString());
        assertThat(r.code()).isEqualTo(ExitCode.USAGE);
        assertThat(r.err()).contains("rows:1:");
    }

    @Test
    void initRefusesAFolderWithContentAndAShortPassphrase() throws Exception {
        Path file = Files.writeString(temp.resolve("p"), "long enough\n");
        Files.writeString(Files.createDirectory(temp.resolve("full")).resolve("x"), "x");
        Result r =
                holdfast("init", temp.resolve("full").toString(), "--name", "x", "--passphrase-file", file.toString());
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("is not empty");
        assertThat(temp.resolve("full/x")).exists();
        Files.writeString(file, "short\n");
        r = holdfast("init", temp.resolve("new").toString(), "--name", "x", "--passphrase-file", file.toString());
        assertThat(r.code()).isEqualTo(ExitCode.USAGE);
        assertThat(temp.resolve("new")).doesNotExist();
    }

    @Test
    void initNamesTheMbrThatANodeKeepsCurrent() throws Exception {
        Path cluster = temp.resolve("cluster");
        Path passphrase = Files.writeString(temp.resolve("pass.txt"), "correct horse\n");

        Result made =
                holdfast("init", cluster.toString(), "--name", "acme", "--passphrase-file", passphrase.toString());

        Path mbr = NodeConfig.load(cluster.resolve("nodes/l1/node.yml")).mbr();
        assertThat(made.out()).contains("a copy of " + mbr, "after the node's first start");
    }

    @Test
    void examplesAreNotWrappedSoThatTheyCanBePasted() {
        assertThat(holdfast("key", "rotate", "--help").out())
                .contains("--root /mnt/usb/root --passphrase-file old.txt --new-passphrase-file new.txt\n");
    }
}
