package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.drill.process.InProcessCli;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Only the local backup server dies. DR goes on with the clients that are alive, and names the others. */
@Tag("gate")
class SurvivorsIT extends ConsoleFixture {
    private static final String LOCAL = "127.66.7.1";
    private static final String DR = "127.66.7.2";

    @Test
    void drServesTheClientsThatOutliveTheirServer() throws Throwable {
        judged(() -> {
            begin();
            askBeforehand();
            processes.kill(List.of("l1", "agent-dead-local"));
            takeOverInTheBrowser();
            goOnAtDr();
            failBack();
        });
    }

    private void begin() throws Exception {
        Files.writeString(temp.resolve("secret"), PASSWORD);
        holdfast("init %s --name acme --local %s --dr %s --passphrase-file %s"
                .formatted(temp.resolve("cluster"), LOCAL, DR, temp.resolve("secret")));
        start("l1");
        start("d1");
        awaitStatus("\"SYNC\"");
        holdfast(own("user add ada --role administrator --password-file @secret --passphrase-file @secret"));
        holdfast(own(
                "group add strict --schedule nightly --policy keep-35-days --device backup-media --stand-ins-only"));
        Files.writeString(Files.createDirectories(temp.resolve("srv")).resolve("file"), "before");
        addClient("alive", 11, "--source @srv");
        addClient("db", 12, "--source @srv");
        addClient("dead", 13, "--source @srv");
        addClient("barred", 14, "--source @srv --group strict");
        for (String client : List.of("alive", "db", "dead")) {
            holdfast(own("backup " + client + " --wait-for dr-data"));
        }
    }

    private void addClient(String name, int host, String options) throws IOException {
        holdfast(own("client add %s --address 127.66.7.%d:3456 --passphrase-file @secret %s"
                .formatted(name, host, options)));
        startAgent(name);
    }

    private void askBeforehand() throws Exception {
        awaitSaid("failover --dry-run", "own agents answer for 3 of 3 clients without a stand-in: alive, db, dead");
        assertThat(says("failover --dry-run"))
                .contains("resumes: alive, db, dead", "SUSPENDED barred", "allows stand-ins only");
        String rehearsal = says("rehearse");
        assertThat(rehearsal).contains("3 more as long as they survive");
        assertThat(rehearsal.lines().filter(line -> line.contains("own agent answers DR")))
                .map(line -> line.strip().split(" ")[0])
                .containsExactly("alive", "db", "dead");
    }

    private void takeOverInTheBrowser() throws Exception {
        awaitServed("https://" + DR + ":8444/login", "Sign in");
        awaitSaid("failover --dry-run", "ALLOWED");
        browser.open("https://" + DR + ":8444/takeover");
        signIn("ada", PASSWORD);
        browser.await(browser.control("Take over at DR"));
        browser.look("survivors-before");
        browser.type("Type the name", "acme");
        browser.press("Take over at DR");
        browser.await(browser.page.getByText("Backups continue for 2 clients whose own agent"));
        assertThat(browser.page.getByLabel("Suspended clients").locator("tr").allInnerTexts())
                .hasSize(2)
                .anyMatch(row -> row.contains("dead"))
                .anyMatch(row -> row.contains("barred"))
                .allMatch(row -> row.contains("Add a stand-in") && row.contains("Restore onto another machine"));
        browser.look("survivors-takeover");
        walk(
                "survivors",
                List.of(
                        "/dr?show=loss",
                        "/clients",
                        "/clients/dead/stand-in",
                        "/restore?client=dead",
                        "/restore?client=alive"));
    }

    private void goOnAtDr() throws Exception {
        assertThat(states())
                .isEqualTo(Map.of("alive", "ACTIVE", "db", "ACTIVE", "dead", "SUSPENDED", "barred", "SUSPENDED"));
        holdfast(own("restore alive --target @old"));
        assertThat(temp.resolve("old/file")).hasContent("before");

        Files.writeString(temp.resolve("srv/file"), "at DR");
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said);
        assertThat(new InProcessCli()
                        .run(
                                out,
                                out,
                                "schedule",
                                "set",
                                "nightly",
                                "--cron",
                                "* * * * *",
                                "--yes",
                                "--context",
                                temp.resolve("cluster/operator/context.json").toString()))
                .as("%s", said)
                .isZero();
        awaitBackups("alive", 2);
        awaitBackups("db", 2);

        startAgent("dead");
        awaitBackups("dead", 2);
        assertThat(states()).containsEntry("dead", "ACTIVE").containsEntry("barred", "SUSPENDED");
    }

    private void failBack() throws Exception {
        start("l1");
        awaitStatus("\"SYNC\"");
        browser.open("https://" + DR + ":8444/dr");
        browser.await("Local is back, and can take over again");
        browser.type("Type the name", "acme");
        browser.press("Switch over to local");
        browser.await(browser.page.getByText("The backups have moved."));
        assertThat(browser.page.locator("main").innerText()).doesNotContain("If people have worked");
        assertThat(states().values()).containsOnly("ACTIVE");
        holdfast(own("restore alive --target @new"));
        assertThat(temp.resolve("new/file")).hasContent("at DR");
        holdfast(own("backup alive --wait-for dr-data"));

        awaitStatus("\"SYNC\"");
        assertThat(says("switchover --to dr --yes"))
                .contains("nothing acknowledged was lost", "have an address now", "SUSPENDED barred")
                .doesNotContain("?READ", "Refused");
    }

    private Map<String, String> states() throws IOException {
        Map<String, String> states = new TreeMap<>();
        for (JsonNode client :
                new ObjectMapper().readTree(says("status --json")).get("clients")) {
            states.put(client.get("name").asText(), client.get("state").asText());
        }
        return states;
    }

    private void awaitBackups(String client, int count) {
        ClusterWaits.atMost(PATIENCE)
                .until(() -> holdfast(own("backups --client " + client)), all -> all.size() >= count);
    }
}
