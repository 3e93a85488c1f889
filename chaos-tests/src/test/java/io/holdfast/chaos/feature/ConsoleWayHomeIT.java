package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.microsoft.playwright.Page;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two plans go to DR and home again by what the console offers next, and the report has all of it afterwards. */
class ConsoleWayHomeIT extends ConsoleFixture {
    private static final String LOCAL = "127.66.8.";
    private static final String DR = "127.66.9.";
    private static final List<String> PLANS = List.of("blog", "shop");

    private final List<String> joinedAtLocal = new ArrayList<>();

    @Test
    void theConsoleLeadsEveryPlanOutAndHome() throws Throwable {
        judged(() -> {
            begin();
            loseLocal();
            recover();
            goHome();
            readTheEvidence();
        });
    }

    private void begin() throws Exception {
        Path secret = Files.writeString(temp.resolve("secret"), PASSWORD);
        holdfast("init %s --name acme --local %s1 --dr %s1 --passphrase-file %s"
                .formatted(temp.resolve("cluster"), LOCAL, DR, secret));
        start("l1");
        start("d1");
        awaitStatus("\"SYNC\"");
        holdfast(own("user add ada --role administrator --password-file @secret --passphrase-file @secret"));
        for (String name : PLANS) {
            Path source = Files.createDirectory(temp.resolve(name));
            Files.writeString(source.resolve("orders"), "1");
            int host = 2 + PLANS.indexOf(name);
            List<String> lines = holdfast(own("client add %s1 --address %s --dr-address %s --source %s"
                            .formatted(name, LOCAL + host, DR + host, source)))
                    .findValuesAsText("line");
            joinedAtLocal.add(installation.paste(lines.getFirst(), "local", 0));
            installation.paste(lines.getLast(), "dr", 0);
            holdfast(own("backup " + name + "1"));
        }
        Files.writeString(
                temp.resolve("plans.yaml"),
                "plans: {blog: {steps: [{name: web, restore: blog1}]}, shop: {steps: [{name: web, restore: shop1}]}}");
        holdfast(own("apply --yes -f @plans.yaml"));
        holdfast(own("policy set keep-35-days --rpo 6h --rto 15m --yes"));
        for (int test = 0; test < 4; test++) {
            says("plan test shop");
        }
    }

    private void loseLocal() throws Exception {
        installation.kill("local");
        processes.kill(List.of("l1"));
        awaitServed("https://" + DR + "1:8444/login", "Sign in");
        browser.open("https://" + DR + "1:8444/");
        signIn("ada", PASSWORD);
        browser.open("/takeover");
        confirm("Take over at DR$");
        browser.await(browser.control("Run the plan"));
        browser.look("way-taken-over");
    }

    private void confirm(String button) {
        browser.await(browser.control(button));
        browser.type("Type the name", "acme");
        browser.press(button);
    }

    private void recover() {
        browser.open("/");
        browser.look("way-overview");
        browser.press("Recover plan blog");
        browser.look("way-recover");
        browser.field("Recovery plan").selectOption("All 2 at once");
        confirm("Run the plan");
        browser.await(browser.page.locator("#way").getByText("2 of 2"));
        browser.look("way-recovered");
    }

    private void goHome() throws Exception {
        start("l1");
        for (String said : joinedAtLocal) {
            installation.boot(said, "local");
        }
        browser.await(browser.control("Move the plan home"));
        assertThat(browser.control("Switch over to local").count()).isZero();
        browser.look("way-back");
        confirm("Move the plan home");
        browser.await(browser.control("Move plan shop home"));
        browser.look("way-first-home");
        browser.press("Move plan shop home");
        browser.await("Local is active, but 1 plan is still at DR");
        browser.look("way-one-left");
        confirm("Move the plan home");
        browser.await(browser.page.getByText("Every plan is home"));
        browser.look("way-done");
    }

    private void readTheEvidence() throws Exception {
        browser.press("what was lost");
        browser.await(browser.page.getByText("move of shop to local"));
        browser.look("evidence");
        browser.page.pdf(new Page.PdfOptions().setFormat("A4").setPath(Path.of("target/screens/evidence.pdf")));
        assertThat(Files.readString(browser.download("CSV$").path())).contains(",recovery,\"blog\",dr,\"ada\",");

        JsonNode events = holdfast(own("report --period 1y")).at("/recoveries/events");
        assertThat(events.findValuesAsText("kind"))
                .containsSubsequence(
                        "MOVE",
                        "SWITCHOVER",
                        "MOVE",
                        "RECOVERY",
                        "RECOVERY",
                        "FAILOVER",
                        "TEST",
                        "TEST",
                        "TEST",
                        "TEST");
        assertThat(events)
                .filteredOn(event -> event.get("kind").asText().matches("MOVE|RECOVERY"))
                .allSatisfy(
                        event -> assertThat(event.findValuesAsText("verdict")).containsExactly("MET", "MET"));
        assertThat(says("report --period 1y"))
                .contains("1 failover, 1 switchover, 2 recoveries, 2 moves", "met by all clients on");
    }
}
