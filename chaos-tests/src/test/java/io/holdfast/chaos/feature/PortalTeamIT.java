package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** An owner of two systems, who comes by single sign-on, and the backup team; with a portal at each site. */
class PortalTeamIT extends PortalFixture {
    private static final String MAIN = "https://127.68.3.1:8686";
    private static final String AT_DR = "https://127.68.4.1:8686";
    private static final String SECRET = " --passphrase-file @passphrase";

    /** What has arrived at the owner's webhook. */
    private final List<String> letters = new CopyOnWriteArrayList<>();

    /** The paths of a system, and of its test. */
    private String crit;

    private String test;

    @Test
    void anOwnerTakesOverRestoresElsewhereIsAnsweredAndKeepsHerNumbers() throws Exception {
        HttpServer hook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        hook.createContext("/owners/ada", call -> {
            try (call) {
                letters.add(new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                call.sendResponseHeaders(204, -1);
            }
        });
        hook.start();
        try (TestOidcProvider provider = new TestOidcProvider()) {
            walk(() -> {
                begin(provider);
                chooseSettings("http://127.0.0.1:" + hook.getAddress().getPort() + "/owners/");
                restoreAVersionElsewhere();
                testOnAnotherSystem();
                talk();
                handOver(provider);
                loseLocal(provider);
            });
        } finally {
            hook.stop(0);
        }
    }

    private void begin(TestOidcProvider provider) throws Exception {
        holdfast(0, "portal add main --address 127.68.3.1 --folder @portal" + SECRET);
        holdfast(0, "portal add second --address 127.68.4.1 --folder @second" + SECRET);
        Files.writeString(cluster.folder.resolve("authority"), provider.authority);
        String sso = "sso set " + provider.issuer + " --client-id holdfast --file @authority";
        assertThat(holdfast(0, sso + " --portal")).contains(MAIN + "/login/sso/back", AT_DR);
        holdfast(2, sso);
        for (String person : List.of("ada", "eve")) {
            holdfast(0, "user add " + person + " --role data-owner --sso " + person + "@acme.example" + SECRET);
        }
        holdfast(0, "owner add finance --person ada --test-folder @tests --test-program box");
        holdfast(0, "owner add sales --person eve --test-folder @tests");
        cluster.holdfast.addClient(
                "lab", Files.createDirectory(cluster.folder.resolve("lab")), "--address", cluster.local(23) + ":3456");
        cluster.launch.startAgent("lab-local");
        // Before it has an owner, and before any portal runs.
        for (String text : List.of("of October", "of November")) {
            Files.writeString(cluster.source.resolve("payroll"), text);
            cluster.backup();
        }
        assertThat(cluster.holdfast
                        .execute("client", "set", "crit", "--owner", "finnace")
                        .err())
                .contains("there is no owner finnace");
        holdfast(0, "client set lab --owner finance");
        startPortal("portal", MAIN);
        holdfast(0, "client set crit --owner finance");
        crit = "/systems/" + json("owner systems").get(0).get("id").asText();

        browser.open(MAIN + "/");
        browser.look("portal-sso");
        signIn(provider, "ada");
        browser.await(browser.page.getByText("Are these yours?"));
        browser.look("portal-handover");
        browser.press("Yes, mine");
        assertThat(holdfast(0, "owner systems")).doesNotContain("not yet");
    }

    private void signIn(TestOidcProvider provider, String person) {
        provider.email = person + "@acme.example";
        browser.press("Continue with");
        browser.press("It is me");
    }

    private void chooseSettings(String hooks) throws Exception {
        Files.writeString(cluster.folder.resolve("hook"), hooks.replace("owners", "team"));
        holdfast(
                0,
                "alert add ops --via webhook --secret-file @hook --severity critical --gather 1s --owners-at " + hooks);
        browser.open("/settings");
        browser.type("Send messages to", "https://" + cluster.local(44) + ":8443/api/v1/gc");
        browser.press("Save");
        assertThat(main()).contains("Messages cannot go to that address");
        browser.look("portal-settings-refused");
        browser.type("Send messages to", hooks + "ada");
        browser.field("Language of dates").selectOption("JAPANESE");
        browser.press("Save");
        browser.await("You are notified when something fails");
        browser.look("portal-settings");
        awaitLetter("messages about your systems come here");
        browser.open("/report");
        assertThat(main()).containsPattern("\\d{4}年");
        browser.open("/settings");
        browser.field("Language of dates").selectOption("GERMAN");
        browser.press("Save");
    }

    private void awaitLetter(String words) throws Exception {
        cluster.await(letters::toString, all -> all.contains(words));
    }

    private void restoreAVersionElsewhere() throws Exception {
        browser.open(crit + "/restore");
        assertThat(main()).doesNotContain("Another of my systems");
        holdfast(0, "owner permit finance" + SECRET);
        browser.open(crit + "/restore");
        browser.look("portal-browse-two");
        browser.press("Versions\\s+of payroll");
        browser.await("2 versions of payroll");
        Locator newest = browser.page.locator("input[name=point]").first();
        assertThat(newest.isChecked()).isTrue();
        holdfast(0, "mark " + newest.inputValue() + " bad --reason encrypted");
        browser.page.reload();
        assertThat(main()).containsOnlyOnce("(bad)");
        assertThat(newest.isChecked()).isFalse();
        browser.look("portal-versions-bad");
        holdfast(0, "mark " + newest.inputValue() + " good --reason checked");
        browser.page.locator("input[name=point]").last().check();
        browser.field("Another of my systems").check();
        browser.look("portal-versions");
        browser.press("Continue");
        assertThat(main()).contains("lab would get the key to all of this backup");
        browser.look("portal-share-refused");
        browser.field("That system may read all").check();
        browser.press("Continue");
        browser.await("Ready to restore");
        browser.press("Back");
        assertThat(browser.page.locator("input[name=point]").last().isChecked()).isTrue();
        browser.press("Continue");
        browser.await("Ready to restore");
        browser.press("Restore 1 file");
        browser.await("Restored 1 file to lab");
        assertThat(newest("copy-").resolve("payroll")).hasContent("of October");
    }

    private void testOnAnotherSystem() throws Exception {
        var mine = PosixFilePermissions.fromString("rwx------");
        Path agent = cluster.folder.resolve("cluster/agents/lab-local");
        Path hooks = Files.createDirectories(agent.resolve("data/hooks"), PosixFilePermissions.asFileAttribute(mine));
        Files.setPosixFilePermissions(
                Files.writeString(
                        hooks.resolve("box"),
                        "#!/bin/sh\n[ $HOLDFAST_STEP != start ] || echo \"The payroll $(cat $HOLDFAST_TARGET/payroll) is at https://lab.acme.example\"\n"),
                mine);
        browser.open(crit + "/test");
        browser.field("On").selectOption("lab");
        browser.look("portal-test-elsewhere");
        browser.press("Continue");
        browser.await("Ready to test crit");
        browser.press("Start the test");
        browser.await("Is it good enough");
        test = URI.create(browser.page.url()).getPath();
        assertThat(main()).contains("compared by hash", "box says: The payroll of November", "on lab");
        browser.look("portal-decide-elsewhere");
        awaitLetter("waits for your verdict");
        browser.type("Comment", "The rights are wrong");
        browser.press("No, something is wrong");
    }

    private void talk() throws Exception {
        browser.press("See what they answer");
        browser.type("Your message", "Since Monday " + ConsoleFixture.MARKUP);
        browser.press("Send");
        assertThat(holdfast(5, "status")).contains("has been waiting for an answer", "holdfast owner messages crit");
        assertThat(cluster.says(
                        0,
                        "owner",
                        "messages",
                        "crit",
                        "--answer",
                        "Owners are matched by name now. Please try again."))
                .containsSubsequence("The rights are wrong", "Since Monday", "Please try again");
        browser.await("The backup team has answered");
        browser.look("portal-thread");
        awaitLetter("of the backup team has written about crit");
        browser.open("/");
        assertThat(main()).contains("not certified", "Please try again");
        browser.look("portal-answered");
    }

    /** The system that the test went to is eve's from now on, and the one that it came from is not. */
    private void handOver(TestOidcProvider provider) throws Exception {
        holdfast(0, "client set lab --owner sales");
        holdfast(0, "owner permit finance" + SECRET);
        browser.open("/account");
        browser.press("Sign out");
        signIn(provider, "eve");
        assertThat(main()).contains("Is this yours?", "lab, from finance").doesNotContain("crit");
        String csrf = "csrf=" + browser.page.locator("[name=csrf]").first().inputValue();
        String cookie = browser.page.context().cookies(MAIN).stream()
                .map(one -> one.name + "=" + one.value)
                .collect(Collectors.joining("; "));
        String id = crit.substring("/systems/".length());
        for (String path : List.of(test, crit + "/messages", crit + "/versions?file=/", "/report?system=" + id)) {
            assertThat(send(MAIN + path, cookie, null).status()).as(path).isEqualTo(404);
        }
        String lab = "/systems/" + json("owner systems").get(1).get("id").asText();
        Map.of(
                        crit + "/messages",
                        "text=x",
                        "/handover",
                        "answer=no&system=" + id,
                        test + "/verdict",
                        "satisfied=yes",
                        test + "/start",
                        "x=y",
                        lab + "/restore",
                        "point=" + json("backups").get(0).get("piece").asText())
                .forEach((path, form) -> assertThat(
                                send(MAIN + path, cookie, form + "&" + csrf).status())
                        .as(path)
                        .isEqualTo(404));
        browser.press("No, not mine");
        assertThat(holdfast(5, "status")).contains("client lab says that it is not theirs");
        browser.open("/account");
        browser.press("Sign out");
        signIn(provider, "ada");
    }

    /** The sums of the columns good, failed and restores. */
    private List<Integer> numbers(String portal) {
        List<String[]> days = browser.page
                .request()
                .get(portal + "/report.csv?days=1826")
                .text()
                .lines()
                .skip(1)
                .map(line -> line.split(","))
                .toList();
        return Stream.of(1, 4, 10)
                .map(column -> days.stream()
                        .mapToInt(day -> Integer.parseInt(day[column]))
                        .sum())
                .toList();
    }

    /** One portal is killed, and away while the sites change; the other one has never run. Both count the same. */
    private void loseLocal(TestOidcProvider provider) throws Exception {
        cluster.await(() -> numbers(MAIN), List.of(2, 0, 2)::equals);
        browser.open("/report");
        browser.look("portal-report-full");
        cluster.processes.kill(List.of("portal"));
        cluster.backup();
        cluster.awaitStatus(status -> status.unprotectedPieces() == 0);
        cluster.processes.kill(List.of("l1", "agent-crit-local"));
        holdfast(0, "failover --force --yes");
        cluster.ended(cluster.holdfast.startBackup("crit").id());
        startPortal("second", AT_DR);
        startPortal("portal", MAIN);
        browser.open(AT_DR + "/");
        signIn(provider, "ada");
        assertThat(main()).contains("not certified", "Please try again");
        for (String portal : List.of(MAIN, AT_DR)) {
            cluster.await(() -> numbers(portal), List.of(4, 0, 2)::equals);
        }
    }
}
