package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.chaos.kit.EmbeddedLauncher;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Everybody joins by the line that he was given, and local burns with every operator's folder. Needs
 * {@code curl}, {@code tar} and {@code sha256sum}.
 */
class EnrolmentIT {
    @TempDir
    Path temp;

    private Installation installation;
    private Path home;
    private Path context;
    private String passphrase;
    private ClusterProcesses processes;

    @AfterEach
    void stop() throws IOException {
        processes.close();
        installation.close();
    }

    @Test
    @Tag("gate")
    void allJoinByALineAndNothingOfLocalIsNeededAfterwards() throws Exception {
        AotTraining.prepare(System.out::println);
        processes = new ClusterProcesses(temp.resolve("logs"), () -> {});
        Path local = temp.resolve("local");
        Path dr = temp.resolve("dr");
        passphrase = " --passphrase-file " + Files.writeString(temp.resolve("passphrase"), "correct horse\n");
        Path source = Files.createDirectory(temp.resolve("source"));
        Files.writeString(source.resolve("plan"), "of the first week");
        installation = new Installation(temp);
        home = installation.home;
        done("init " + local + " --name acme --local 127.61.1.1" + passphrase);
        context = local.resolve("operator/context.json");
        EmbeddedLauncher launch = new EmbeddedLauncher(processes, local);
        launch.startServer("l1");
        await("key list", "main-key");
        join(ask("operator add old" + passphrase), temp.resolve("old"));

        // The first line of a new site gets lost; the second replaces it.
        JsonNode lost = ask("site add dr --host 127.61.2.1" + passphrase);
        JsonNode d1 = ask("node enrol d1" + passphrase);
        assertThat(say(joining(lost, dr)).err()).contains("replaced");
        join(d1, dr);
        launch.in(dr).startServer("d1");
        await("status", "\"SYNC\"");

        // A changed program is not run, and costs no token; then the line works, once.
        JsonNode db1 = ask("client add db1 --address 127.61.1.2 --source " + source);
        Path archive = home.resolve("share/holdfast-agent-linux-x64.tar.gz");
        byte[] right = Files.readAllBytes(archive);
        Files.write(archive, new byte[1], StandardOpenOption.APPEND);
        assertThat(paste(db1, "db1", 1)).contains("not the agent of the operator's installation");
        assertThat(temp.resolve("db1/program")).doesNotExist();
        Files.write(archive, right);
        assertThat(paste(db1, "db1", 0)).contains("client db1 has joined", "It runs as process");
        assertThat(paste(db1, "second", 1)).contains("Line used", "all is done", "client enrol");
        assertThat(say(joining(db1, temp.resolve("thief"))).exit()).isEqualTo(3);
        await("status", "\"SYNC\"");
        ask("backup db1");

        // Lines that are made at local, and pasted when it is no more.
        JsonNode standIn = ask("client enrol db1 --dr-address 127.61.2.2" + passphrase);
        JsonNode ada = ask("operator add ada" + passphrase);
        assertThat(ada.get("level").asText()).isEqualTo("PROTECTED");
        processes.kill(List.of("l1"));
        SmallCluster.deleteTree(local);

        String onNode = " --config " + dr.resolve("nodes/d1/node.yml") + passphrase;
        String recover = "operator recover bob --folder " + temp.resolve("bob") + onNode;
        assertThat(done(recover).get("listed").asBoolean()).isFalse();
        context = temp.resolve("bob/context.json");
        await("failover --dry-run", "\"verdict\"");
        context = temp.resolve("old/context.json"); // has never heard of DR
        assertThat(say("failover --dry-run --context " + context).err()).contains("--host");
        await("failover --dry-run --host 127.61.2.1", "\"verdict\"");
        context = temp.resolve("bob/context.json");
        done("failover --yes --force" + onNode);
        assertThat(done(recover).get("listed").asBoolean()).isTrue();
        ask("client add by-bob --source /etc");

        paste(standIn, "stand-in", 0);
        join(ada, temp.resolve("ada"));
        context = temp.resolve("ada/context.json");
        ask("restore db1:" + source + " --target " + temp.resolve("back"));
        try (Stream<Path> back = Files.walk(temp.resolve("back"))) {
            assertThat(back.filter(p -> p.endsWith("plan")).findFirst().orElseThrow())
                    .hasContent("of the first week");
        }
        ask("backup db1 --wait-for local");

        // After a theft, the same machine gets new keys, and its agent is started anew.
        ask("client revoke db1 --yes");
        assertThat(ask("client list").findValuesAsText("revoked")).containsOnlyOnce("true");
        assertThat(say("client list --context " + context).out()).contains("db1 (revoked)");
        assertThat(say("client enrol db1 --site dr --context " + context + passphrase)
                        .exit())
                .isEqualTo(3);
        paste(ask("client enrol db1" + passphrase).findValue("join").get(1), "stand-in", 0);
        assertThat(ask("client list").findValuesAsText("revoked")).containsOnly("false");
        ask("backup db1 --wait-for local");
        ask("invitation withdraw client/db1/local");
        assertThat(ask("invitation list").findValuesAsText("invitation")).containsExactly("client/by-bob/local");

        // A node on a bare machine has forgotten its promise, and must not act as if it had made
        // none.
        join(ask("node enrol l1" + passphrase), local);
        assertThat(local.resolve("nodes/l1/data/role.json")).doesNotExist();
        assertThat(local.resolve("nodes/l1/node.yml")).content().contains("storage: 6543");
        ask("readmit --config " + local.resolve("nodes/l1/node.yml"));
        assertThat(say("certificates renew --json --context " + context + passphrase)
                        .out())
                .contains("node/d1", "issuer/d1", "operator/ada");

        // One that has its folder keeps all but its keys.
        Path key = dr.resolve("nodes/d1/identity/key.pem");
        String before = Files.readString(key);
        join(ask("node enrol d1" + passphrase), dr);
        assertThat(Files.readString(key)).isNotEqualTo(before);
        assertThat(dr.resolve("nodes/d1/data/role.json")).content().contains("ACTIVE");
    }

    @Test
    void aFleetIsInvitedFromAFileAndAgainWithoutThePassphrase() throws Exception {
        AotTraining.prepare(System.out::println);
        processes = new ClusterProcesses(temp.resolve("logs"), () -> {});
        installation = new Installation(temp);
        Path local = temp.resolve("local");
        passphrase = " --passphrase-file " + Files.writeString(temp.resolve("passphrase"), "correct horse\n");
        done("init " + local + " --name acme --local 127.61.1.1" + passphrase);
        context = local.resolve("operator/context.json");
        new EmbeddedLauncher(processes, local).startServer("l1");
        await("key list", "main-key");
        Path source = Files.createDirectory(temp.resolve("source"));
        for (String name : List.of("plan", "scratch.tmp", "keep.tmp")) {
            Files.writeString(source.resolve(name), name);
        }
        StringBuilder fleet = new StringBuilder("""
                        x-web: &web {source: %s, group: web}
                        groups:
                          web: {schedule: nightly, policy: keep-35-days, device: backup-media, exclude: ['*.tmp']}
                        clients:
                          w0: {<<: *web, address: 127.61.1.2, exclude: ['!keep.tmp']}
                          w1: {<<: *web, drAddress: w1.dr.example}
                        """.formatted(source));
        IntStream.range(2, 120).forEach(i -> fleet.append("  w" + i + ": {<<: *web}\n"));
        String apply = "apply -f " + Files.writeString(temp.resolve("fleet.yaml"), fleet);

        assertThat(asked(apply + " --dry-run").exit()).isZero();
        assertThat(asked(apply + " --dry-run --exit-code").exit()).isEqualTo(5);
        for (String wrong : List.of(" --exit-code", " --valid 1d", " --invite --valid 8d")) {
            assertThat(asked(apply + wrong).exit()).as(wrong).isEqualTo(2);
        }
        assertThat(ask("group list").findValuesAsText("name")).containsExactly("standard");
        CliDriver.Result applied = asked(apply + " --invite --valid 2d --json");
        assertThat(applied.err()).doesNotContain("holdfast1.");
        JsonNode first = new ObjectMapper().readTree(applied.out()).at("/result/join");
        assertThat(first).as(applied.err()).hasSize(121);
        assertThat(Instant.parse(first.get(0).get("until").asText()))
                .isAfter(Instant.now().plus(Duration.ofDays(1)));
        assertThat(asked(apply + " --dry-run --exit-code").exit()).isZero();
        assertThat(asked("group set web --exclude *.{a,b}").err()).contains("Refused group web", "braces");

        // The new invitations replace the first ones, and their secret is in escrow.
        String enrol = "client enrol --from " + Files.writeString(temp.resolve("names"), "w0\nw1\n");
        JsonNode second = ask(enrol).at("/result/join");
        assertThat(second.findValuesAsText("invitation"))
                .containsExactly("client/w0/local", "client/w1/local", "client/w1/dr");
        assertThat(say(joining(first.get(0), temp.resolve("late"))).exit()).isEqualTo(3);
        paste(second.get(0), "w0", 0);
        ask("backup w0");
        ask("restore w0:" + source + " --target " + temp.resolve("back"));
        assertThat(temp.resolve("back").toFile().list()).containsExactlyInAnyOrder("plan", "keep.tmp");
        assertThat(asked("cat w0:" + source + "/plan" + passphrase).exit()).isZero();

        // Only this token, on this machine, counts as having joined.
        Path agents = temp.resolve("w0/agents");
        assertThat(say(joining(second.get(0), agents)).exit()).isEqualTo(3);
        assertThat(done(joining(second.get(0), agents) + " --if-needed")
                        .get("client")
                        .asText())
                .isEqualTo("w0");
        assertThat(say(joining(first.get(0), agents) + " --if-needed").exit()).isEqualTo(3);
        assertThat(say(joining(second.get(0), temp.resolve("late")) + " --if-needed")
                        .exit())
                .isEqualTo(3);

        // A secret that an agent, another invitation or a backup depends on is not replaced.
        new ProcessBuilder("tar", "-cf", "old.tar", "source")
                .directory(temp.toFile())
                .start()
                .waitFor();
        ask("import tar " + temp.resolve("old.tar") + " --client w2" + passphrase);
        for (String needed : List.of("w0", "w1 --site local", "w2", "w3 --dr-address w3.dr.example")) {
            assertThat(asked("client enrol " + needed).err()).as(needed).contains("A passphrase is needed");
        }
        assertThat(asked(enrol).err()).contains("the keys of w0.");
        assertThat(asked(enrol + " --site local" + passphrase).out().lines().map(row -> row.split(",", 2)[0]))
                .containsExactly("invitation", "client/w0/local", "client/w1/local");
        ask("client enrol w3 --site local");
        Files.writeString(temp.resolve("names"), "w4\nnobody\n");
        assertThat(asked(enrol).err()).contains("There is no client nobody; none was enrolled");
        assertThat(asked(enrol + " --sight local").exit()).isEqualTo(2);
    }

    private CliDriver.Result asked(String command) {
        return say(command + " --context " + context);
    }

    private String paste(JsonNode invited, String machine, int exit) throws Exception {
        return installation.paste(invited.findValue("line").asText(), machine, exit);
    }

    private String joining(JsonNode invited, Path dir) throws IOException {
        return "join --dir "
                + dir
                + " --token-file "
                + Files.writeString(
                        temp.resolve("token"), invited.findValue("token").asText());
    }

    private void join(JsonNode invited, Path dir) throws IOException {
        done(joining(invited, dir));
    }

    private CliDriver.Result say(String command) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = new InProcessCli().run(new PrintWriter(out), new PrintWriter(err), command.split(" "));
        return new CliDriver.Result(exit, out.toString(), err.toString());
    }

    private JsonNode done(String command) throws IOException {
        CliDriver.Result said = say(command + " --json");
        assertThat(said.exit()).as("%s: %s", command, said).isZero();
        return new ObjectMapper().readTree(said.out());
    }

    private JsonNode ask(String command) throws IOException {
        return done(command + " --context " + context);
    }

    private void await(String command, String word) {
        ClusterWaits.atMost(Duration.ofMinutes(4))
                .until(
                        () -> say(command + " --json --context " + context),
                        said -> said.out().contains(word));
    }
}
