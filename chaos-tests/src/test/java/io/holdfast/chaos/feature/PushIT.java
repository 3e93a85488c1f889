package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.chaos.kit.EmbeddedLauncher;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A machine becomes a client by one file. Methods, hooks and agents then arrive by push, also when the local site is lost. The agents
 * are real processes; needs {@code tar}, {@code sha256sum} and a kernel with Landlock.
 */
@Tag("gate")
class PushIT {
    private static final Path EXAMPLE = Path.of("../media-agent/examples/tar");

    @TempDir
    Path temp;

    private Installation installation;
    private ClusterProcesses processes;
    private TestCliDriver holdfast;

    @AfterEach
    void stop() throws IOException {
        processes.close();
        installation.close();
    }

    @Test
    void oneFileAndEverythingElseArrivesByItself() throws Exception {
        AotTraining.prepare(System.out::println);
        processes = new ClusterProcesses(temp.resolve("logs"), () -> {});
        installation = new Installation(temp);
        Path cluster = temp.resolve("cluster");
        Path passphrase = Files.writeString(temp.resolve("passphrase"), "correct horse\n");
        Path source = Files.createDirectory(temp.resolve("source"));
        Files.writeString(source.resolve("plan"), "of the first week");
        holdfast = new TestCliDriver(new InProcessCli(), _ -> {}, cluster);
        holdfast.init("p2-small", passphrase, "--local", "127.62.1.1", "--dr", "127.62.2.1");
        ProgramLauncher launch = new EmbeddedLauncher(processes, cluster);
        launch.startServer("l1");
        launch.startServer("d1");
        await("status --json", "\"SYNC\"");

        // One file for the client, and one for its stand-in. Each works once, and only whole.
        String build =
                "bootstrap build db1 --agent " + installation.home.resolve("share/holdfast-agent-linux-x64.tar.gz");
        Path file = temp.resolve("db1.run");
        says(0, build + " --out " + file + " --address 127.62.1.2 --dr-address 127.62.2.2 --source " + source);
        byte[] bytes = Files.readAllBytes(file);
        Path cut = Files.write(temp.resolve("cut.run"), Arrays.copyOf(bytes, bytes.length - 1));
        assertThat(installation.paste("sh " + cut, "db1", 1)).contains("was changed or truncated");
        assertThat(installation.paste(file.toString(), "db1", 0)).contains("client db1 has joined");
        installation.paste(file.toString(), "thief", 3);
        says(0, "backup db1");
        says(0, build + " --out " + temp.resolve("again.run") + " --passphrase-file " + passphrase);

        // A hook reaches the client at once, and its stand-in when that has joined.
        Path ran = temp.resolve("ran");
        Path hook = Files.writeString(temp.resolve("mark"), "#!/bin/sh\necho first >" + ran + "\n");
        assertThat(says(6, "hook add mark " + hook + " --client db1"))
                .containsPattern("db1 +own .* INSTALLED")
                .containsPattern("db1 +stand-in .* WAITING");
        says(0, "client set db1 --yes --run-before mark");
        installation.paste(temp.resolve("again-dr.run").toString(), "stand-in", 0);

        // Another vendor's method. The job that needs it brings it, if nothing has before.
        local("method keygen acme --dir " + temp);
        Path tar = tar("1.0");
        assertThat(says(3, "method add " + tar)).contains("vendor acme is not trusted");
        says(0, "method trust " + temp.resolve("acme.pem"));
        assertThat(says(0, "method add " + tar)).contains("1.0 for all", "PROTECTED");
        assertThat(says(0, "backup db1 --json --source tar://" + source))
                .containsSubsequence("the agent lacks it", "Pushed tar 1.0", "has acknowledged");
        assertThat(newestRow()).containsEntry("methods", "tar 1.0");
        assertThat(ran).hasContent("first");
        says(0, "client set db1 --yes --source tar://" + source);
        awaitAgents("tar", "1.0");

        // A newer version, and back.
        assertThat(says(0, "method add " + tar("1.1"))).contains("1.1 for 5 %");
        says(0, "backup db1");
        assertThat(newestRow()).containsEntry("methods", "tar 1.1");
        says(0, "method rollout tar");
        says(0, "method rollback tar");
        says(0, "method push db1");
        awaitAgents("tar", "1.0");

        // The agent itself: one that works, and one that does not start.
        says(
                0,
                "method add "
                        + agent("9.0", "exec " + installation.home + "/holdfast-agent/bin/holdfast-agent \"$@\""));
        awaitAgents("agent", "9.0");
        says(0, "method rollout agent");
        says(0, "method add " + agent("9.1", "exit 7"));
        await("method push db1", "db1 at local: agent 9.1 did not start");
        says(0, "backup db1");
        assertThat(newestRow()).containsEntry("agent", "9.0");
        assertThat(says(0, "method list")).contains("agent: agents outdated");
        assertThat(says(0, "method rollback agent")).contains("9.0 for all");
        assertThat(says(0, "method push db1")).contains("agent has 9.0").doesNotContain("Pushed");
        says(0, "method remove agent --yes");
        awaitAgents("agent", Release.CURRENT.toString());

        await("hook list", "db1 +stand-in .* INSTALLED");

        // A node that has lost its packages fetches them; then DR needs nothing of local.
        SmallCluster.deleteTree(
                new ProgramCommandLines(cluster).dataFolder("d1").resolve("methods"));
        await("method show tar", "(?s)1\\.0 .*d1, l1.*1\\.1 .*d1, l1");
        await("status --json", "\"SYNC\"");
        processes.kill(List.of("l1"));
        installation.kill("db1");
        says(0, "failover --yes --force");
        String restore = "restore db1:tar://" + source + " --target tar://" + temp.resolve("back");
        says(1, restore); // another machine has made the stream, and tar can give files away
        assertThat(temp.resolve("back/plan")).doesNotExist();
        says(0, restore + "?trusted");
        assertThat(temp.resolve("back/plan")).hasContent("of the first week");
        says(0, "method rollout tar 1.1");
        Files.writeString(hook, "#!/bin/sh\necho second >" + ran + "\n");
        assertThat(says(6, "hook add mark " + hook))
                .contains("No node of site local answers")
                .containsPattern("db1 +stand-in .* INSTALLED");
        says(0, "backup db1 --wait-for local");
        assertThat(newestRow()).containsEntry("methods", "tar 1.1");
        assertThat(ran).hasContent("second");
        assertThat(says(6, "hook remove mark --yes")).containsPattern("db1 +stand-in .* REMOVED");
        assertThat(says(1, "backup db1 --wait-for local")).contains("There is no program mark");
    }

    private Path tar(String version) throws IOException {
        String manifest = Files.readString(EXAMPLE.resolve("method.json")).replace("1.0", version);
        return sign(manifest, "tar-method", Files.readString(EXAMPLE.resolve("tar-method")));
    }

    private Path agent(String version, String line) throws IOException {
        return sign("""
                {"name": "agent", "version": "%s", "vendor": "acme", "platforms": ["linux-x64"], "program": ["run"]}
                """.formatted(version), "run", "#!/bin/sh\n" + line + "\n");
    }

    private Path sign(String manifest, String name, String program) throws IOException {
        Path folder = Files.createTempDirectory(temp, "method");
        Files.writeString(folder.resolve("method.json"), manifest);
        Files.writeString(folder.resolve(name), program);
        local("method sign " + folder + " --key " + temp.resolve("acme.key") + " --out " + folder + ".zip");
        return Path.of(folder + ".zip");
    }

    private Map<String, String> newestRow() throws Exception {
        return holdfast.pieces().getFirst().optional();
    }

    private static void local(String command) {
        StringWriter said = new StringWriter();
        PrintWriter to = new PrintWriter(said);
        assertThat(new InProcessCli().run(to, to, command.split(" ")))
                .as("%s", said)
                .isZero();
    }

    private String says(int exit, String command) {
        CliDriver.Result said = holdfast.execute(command.split(" "));
        System.out.println("$ holdfast " + command + "\n" + said.err() + said.out());
        assertThat(said.exit()).as("%s: %s", command, said).isEqualTo(exit);
        return said.out() + said.err();
    }

    /** Until the agents of both sites have a version, without anybody asking them. */
    private void awaitAgents(String method, String version) {
        await("method show " + method, "db1 +dr +%1$s .*\ndb1 +local +%1$s ".formatted(version));
    }

    private void await(String command, String pattern) {
        ClusterWaits.atMost(Duration.ofMinutes(4))
                .until(
                        () -> holdfast.execute(command.split(" ")),
                        said -> Pattern.compile(pattern).matcher(said.out()).find());
    }
}
