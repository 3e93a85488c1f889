package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.microsoft.playwright.options.RequestOptions;
import com.microsoft.playwright.options.SelectOption;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.console.ConsoleMenu;
import io.holdfast.web.page.PageLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/**
 * A cluster's life with a browser's keyboard alone: after {@code init} no command changes anything. In a real
 * {@link Chromium}, which judges each page on the way.
 */
class ConsoleIT extends ConsoleFixture {
    private static final String LOCAL = "127.66.1.1";
    private static final String DR = "127.66.2.1";
    private static final String FILE = "payroll " + MARKUP;

    private String user;

    @Test
    void aClientIsSetUpAFileRestoredLocalLostAndTheWayHomeFound() throws Throwable {
        judged(() -> {
            begin();
            addClient();
            restore("restore");
            compareAndDownload();
            lookAround();
            loseLocal();
            restore("restore-at-dr");
            goHome();
            tryAsViewer();
        });
    }

    private void begin() throws Exception {
        Path passphrase = Files.writeString(temp.resolve("passphrase"), "correct horse\n");
        JsonNode made = holdfast("init %s --name acme --local %s --dr %s --passphrase-file %s"
                .formatted(temp.resolve("cluster"), LOCAL, DR, passphrase));
        user = made.get("user").asText();
        start("l1");
        start("d1");
        String link = made.get("link").asText();
        // A cluster that still forms may refuse the password, and says so.
        awaitStatus("\"SYNC\"");
        awaitServed(link, "New password");
        choosePassword(link);
        browser.await(browser.control("Add a client"));
        browser.await(browser.page.locator("#siteline").getByText("in sync"));
        browser.look("start-new");
        walk("empty", List.of("/jobs", "/clients", "/restore"));
    }

    private void addClient() throws Exception {
        Path source = Files.createDirectory(temp.resolve("srv"));
        Files.writeString(source.resolve(FILE), "of November");
        TreeMutator.writeRandom(source.resolve("orders.db"), 20_000_000, 1);
        browser.open("/start");
        browser.press("Add a client");
        browser.await("Which system");
        browser.type("Name", "db1");
        browser.type("Folders", source.toString());
        browser.type("Address", "127.66.1.2");
        browser.type("DR address", "127.66.2.2");
        browser.tabTo(browser.field("Critical"));
        browser.page.keyboard().press("Space");
        browser.look("add-client");
        browser.press("Add the client");
        browser.await("db1 waits for its agent");
        browser.look("waits-for-agent");
        for (String site : List.of("dr", "local")) {
            installation.paste(
                    browser.page.locator("#agent-" + site + " code").first().textContent(), site, 0);
        }
        browser.press("Back up now");
        browser.await("db1 is backed up");
        browser.open("/clients/db1");
        browser.press("Back up now");
        browser.await("was copied to both sites");
        browser.look("job");
        browser.open("/");
        browser.await("Your client can be restored at both sites");
    }

    private void compareAndDownload() throws Exception {
        Files.writeString(temp.resolve("srv/new " + MARKUP), "added");
        browser.open("/clients/db1");
        browser.press("Back up now");
        browser.await("was copied to both sites");
        browser.open("/restore?client=db1");
        browser.press("turn them on");
        browser.press("Switch downloads");
        browser.await("Switch downloads: done");
        browser.press("Continue");
        browser.await(browser.page.getByText("passes through the backup server"));
        browser.look("download");
        try (ZipFile zip =
                new ZipFile(browser.download("Download this folder").path().toFile())) {
            assertThat(zip.getInputStream(zip.getEntry("backup/orders.db")))
                    .hasBinaryContent(Files.readAllBytes(temp.resolve("srv/orders.db")));
        }
        browser.press("What changed");
        browser.await(browser.page.getByText("1 added (5 B)"));
        browser.look("changes");
        browser.field("Since the backup").selectOption(new SelectOption().setIndex(1));
        assertThat(browser.page.locator(".tree[inert]").count())
                .as("links to the backup that is no longer selected")
                .isOne();
        browser.press("Compare");
        browser.press("new");
        assertThat(browser.download("Download").path()).hasContent("added");

        String filePage = browser.page.url();
        Files.writeString(temp.resolve("srv/new " + MARKUP), "changed");
        browser.open("/clients/db1");
        browser.press("Back up now");
        browser.await("was copied to both sites");
        browser.page.navigate(filePage);
        browser.page.locator("label.choice:has-text(', 7 B') input").check();
        browser.look("download-version");
        assertThat(browser.download("Download").path()).hasContent("changed");
    }

    private void restore(String name) throws IOException {
        browser.open("/restore");
        browser.type("Name of a file", "payroll");
        browser.press("Find");
        browser.await("1 found");
        browser.look(name + "-found");
        browser.press("payroll");
        browser.await("db1, as it was");
        browser.look(name + "-versions");
        browser.press("Continue");
        browser.await("Where should it go");
        browser.type("Folder", temp.resolve(name).toString());
        browser.look(name + "-where");
        assertThat(browser.field("Client that receives it").isVisible()).isFalse();
        browser.field("Another client").check();
        browser.look(name + "-where-other");
        browser.field("Beside the original").check();
        browser.press("Continue");
        browser.await(browser.control("Restore 1 file"));
        browser.look(name + "-review");
        browser.press("Restore 1 file");
        browser.await(browser.control("See the job"));
        browser.look(name + "-done");
        try (Stream<Path> back = Files.walk(temp.resolve(name))) {
            assertThat(back.filter(path -> path.endsWith(FILE)).findFirst().orElseThrow())
                    .hasContent("of November");
        }
        browser.press("See the job");

        browser.look(name + "-job");
    }

    private void lookAround() {
        browser.open("/dr");
        browser.press("Rehearse now");
        browser.await(browser.page.locator("a[href^='/dr/rehearsals/']"));
        walk("normal", ConsoleMenu.ITEMS.stream().map(ConsoleMenu.Item::path).toList());
        walk("normal", List.of("/clients/db1", "/account", "/restore?client=db1", "/do/client/set?0=db1"));
        assertThat(browser.open(PageLinks.clientPage(MARKUP))).isEqualTo(404);
        browser.look("not-found");
        browser.page.keyboard().press("/");
        browser.page.keyboard().type("db1");
        browser.await(browser.page.getByText("Files called db1"));
        browser.page.keyboard().press("Enter");
        browser.page.waitForURL("**/clients/db1");
    }

    private void loseLocal() throws Exception {
        processes.kill(List.of("l1"));
        // The page that was open says that it is old, and where else to go.
        browser.await(browser.page.locator("#age a"));
        browser.look("node-gone");
        browser.tabTo(browser.page.locator("#age a"));
        browser.page.keyboard().press("Enter");
        browser.await("Sign in");
        signIn(user, "not " + PASSWORD);
        browser.await(browser.page.locator("[role=alert]"));
        browser.look("login-failed");
        signIn(user, PASSWORD);
        browser.await(browser.control("Take over at DR$"));
        browser.look("takeover");
        // The node checks the word, too.
        browser.type("Type the name", "acne");
        // In one script: a form that a refresh has replaced since its lookup submits nothing.
        browser.page.evaluate("document.getElementById('word').form.submit()");
        browser.await(browser.page.locator("#word[aria-invalid]"));
        browser.type("Type the name", "acme");
        browser.press("Take over at DR");
        browser.await("DR has taken over");
        browser.look("taken-over");
        walk("at-dr", List.of("/", "/dr", "/cluster", "/storage"));
        for (ConsoleMenu.Item item : ConsoleMenu.ITEMS) {
            assertThat(browser.open(item.path())).as(item.name()).isEqualTo(200);
        }
    }

    private void goHome() throws IOException {
        browser.open("/dr");
        start("l1");
        browser.await("Local is back, and can take over again");
        browser.look("way-home");
        browser.type("Type the name", "acme");
        browser.press("Switch over to local");
        browser.await("The cluster is back at the local site");
        browser.look("home");
        browser.open("https://" + LOCAL + ":8444/");
        browser.await("Your client can be restored at both sites");
        browser.await(browser.page.locator("#siteline").getByText("in sync"));
        browser.open("/audit?text=fail+over");
        assertThat(browser.page.locator("main tbody").innerText()).contains(user);
        browser.press("Verify every copy");
        browser.await("intact at every node");
    }

    /** A viewer is made, opens every page, and sends each form that the administrator has seen, with her own token. */
    private void tryAsViewer() throws IOException {
        browser.open("/do/user/add?0=vera&role=viewer");
        browser.type("[^.]*[Pp]assphrase", "correct horse");
        browser.press(browser.page.locator("h1").innerText());
        browser.await(": done");
        String link = Pattern.compile("https://\\S+/login/first\\S+")
                .matcher(browser.page.locator("main").innerText())
                .results()
                .findFirst()
                .orElseThrow()
                .group();
        browser.open("/account");
        browser.press("Sign out");
        choosePassword(link);
        for (ConsoleMenu.Item item : ConsoleMenu.ITEMS) {
            assertThat(browser.open(item.path())).as(item.name()).isLessThan(500);
        }
        browser.open("/account");
        String token = "csrf="
                + PageLinks.urlEncode(
                        browser.page.locator("[name=csrf]").first().inputValue());
        Map<String, String> forms = new TreeMap<>(browser.forms);
        forms.keySet().removeIf(to -> to.matches(".*/(login|logout|account).*"));
        assertThat(forms.keySet().toString()).contains("/takeover", "/dr/switchover", "/restore/", "/start/client");
        forms.forEach((to, fields) -> assertThat(browser.page
                        .request()
                        .post(
                                to.replace(DR, LOCAL),
                                RequestOptions.create()
                                        .setHeader("Content-Type", "application/x-www-form-urlencoded")
                                        .setData(fields.replaceAll("csrf=[^&]*", token)))
                        .text())
                .as(to)
                .doesNotContain("belongs to another session", "This is a bug", "Sign in to"));
        JsonNode done = holdfast(
                "audit list --who vera --result done --context " + temp.resolve("cluster/operator/context.json"));
        assertThat(done.findValuesAsText("action"))
                .isNotEmpty()
                .allMatch(action -> action.matches("log in|.*(password|own account).*"));
    }
}
