package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.drill.process.InProcessCli;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The pages for common tasks: a stand-in, retention, an alert, the report and actions on several clients. */
class ConsoleTasksIT extends ConsoleFixture {
    private static final String PASSPHRASE = "correct horse";

    private final List<String> posted = new CopyOnWriteArrayList<>();

    @Test
    void commonTasksNeedNoCommand() throws Throwable {
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            boolean known = exchange.getRequestURI().getPath().equals("/hook");
            byte[] body = exchange.getRequestBody().readAllBytes();
            if (known) {
                posted.add(new String(body, StandardCharsets.UTF_8));
            }
            exchange.sendResponseHeaders(known ? 204 : 404, -1);
            exchange.close();
        });
        receiver.start();
        try {
            judged(() -> {
                begin();
                addAStandIn();
                setRetention();
                addAnAlert("http://127.0.0.1:" + receiver.getAddress().getPort());
                readTheReport();
                actOnSeveralClients();
                exportNamesWhoHasAccess();
                testAPlan();
                followTheMenuWithAScope();
                takeOver();
                runThePlan();
            });
        } finally {
            receiver.stop(0);
        }
    }

    private void begin() throws Exception {
        Path passphrase = Files.writeString(temp.resolve("passphrase"), PASSPHRASE + "\n");
        JsonNode made = holdfast("init %s --name acme --local 127.66.6.1 --dr 127.66.7.1 --passphrase-file %s"
                .formatted(temp.resolve("cluster"), passphrase));
        start("l1");
        start("d1");
        awaitStatus("\"SYNC\"");
        awaitServed(made.get("link").asText(), "New password");
        choosePassword(made.get("link").asText());
        browser.await(browser.control("Add a client"));
        walk("empty", List.of("/report"));
    }

    private void addAStandIn() throws Exception {
        Files.writeString(Files.createDirectory(temp.resolve("srv")).resolve("a"), "a");
        browser.open("/start/client");
        browser.type("Name", "db1");
        browser.type("Folders", temp.resolve("srv").toString());
        browser.type("Address", "127.66.6.2");
        browser.press("Add the client");
        installation.paste(browser.page.locator("#agent-local code").textContent(), "local", 0);
        browser.open("/clients/db1");
        browser.press("Add a stand-in");
        browser.await("Which machine replaces db1");
        browser.look("stand-in-new");
        browser.type("Address", "127.66.7.2");
        browser.type("Passphrase", "wrong");
        browser.press("Add the stand-in");
        assertThat(browser.page.locator("main [role=alert]").innerText()).contains("passphrase");
        assertThat(browser.field("Address").inputValue()).isEqualTo("127.66.7.2");
        browser.look("stand-in-refused");
        browser.type("Passphrase", PASSPHRASE);
        browser.press("Add the stand-in");
        browser.await("waits for its agent");
        browser.look("stand-in-waits");
        installation.paste(browser.page.locator("#agent-dr code").textContent(), "dr", 0);
        browser.await("127.66.7.2 is the stand-in of db1");
        browser.look("stand-in-joined");
    }

    private void setRetention() throws IOException {
        browser.open("/policies");
        browser.press("New policy");
        browser.type("Name", "gold");
        browser.field("Every backup for").fill("");
        browser.press("Add the policy");
        assertThat(browser.page.locator("#wrong").innerText()).contains("at least one number");
        browser.look("policy-new-refused");
        browser.type("Every backup for", "2");
        browser.field("Unit").selectOption("weeks");
        browser.press("Add the policy");
        assertThat(browser.field("Every backup for").inputValue()).isEqualTo("14");
        browser.type("Monthly", "12");
        browser.await(browser.page.locator("#save-line").getByText("P14D, monthly 12"));
        browser.look("policy-edited");
        browser.press("Save");
        assertThat(holdfast(own("policy show gold")).toString()).contains("P14D, monthly 12");
    }

    private void actOnSeveralClients() throws IOException {
        holdfast(own("group add sales --schedule nightly --policy gold --device backup-media"));
        for (int n = 1; n <= 2; n++) {
            holdfast(own("client add app%s --address 127.66.6.7%s --source /srv".formatted(n, n)));
        }
        browser.open("/clients");
        browser.await(browser.field("Select app2"));
        assertThat(browser.control("Retire").isDisabled()).isTrue();

        // A live update puts a new row in front; the tick stays with its client.
        browser.field("Select app1").check();
        holdfast(own("client add aaa --address 127.66.6.73 --source /srv"));
        browser.await(browser.field("Select aaa"));
        browser.field("Select app2").check();
        browser.field("Group to move to").selectOption("sales");
        browser.look("clients-selected");
        browser.press("Move");
        assertThat(browser.page.locator("#selected .tag").allInnerTexts()).containsExactlyInAnyOrder("app1", "app2");
        browser.look("clients-move");
        browser.press("Move 2 clients to group sales");
        assertThat(holdfast(own("group show sales")).get("namedBy"))
                .extracting(JsonNode::asText)
                .containsExactly("client app1", "client app2");

        actOnAll("app", "Retire");
        assertThat(browser.page.locator("#impact").innerText())
                .contains("app1 would no longer be backed up", "app2 would no longer");
        browser.look("clients-retire");
        browser.type("Type the cluster's name", "acme");
        browser.press("Retire 2 clients");

        actOnAll("app", "Back up");
        browser.await("There is nothing to do");
        assertThat(browser.page.locator("#skipped").innerText()).contains("retired", "app1", "app2");
        browser.look("clients-nothing-to-do");

        actOnAll("app", "Resume");
        browser.press("Resume 2 clients");
        assertThat(says("export")).doesNotContain("retired");

        int jobs = holdfast(own("jobs --client db1")).size();
        actOnAll("db1", "Back up");
        browser.press("Back up 1 client");
        assertThat(holdfast(own("jobs --client db1"))).hasSize(jobs + 1);
        // The RPO starts a new client's backup after a minute, and that delays its removal.
        for (String client : List.of("aaa", "app1", "app2")) {
            ClusterWaits.atMost(PATIENCE).untilAsserted(() -> holdfast(own("client remove " + client + " --yes")));
        }
    }

    private void actOnAll(String search, String button) {
        browser.open("/clients?q=" + search);
        browser.field("Select all").check();
        browser.press(button);
    }

    private void exportNamesWhoHasAccess() throws IOException {
        holdfast(own("downloads on db1"));
        holdfast(own("portal add main --address 127.66.6.30:8446 --folder @portal --passphrase-file @passphrase"));
        holdfast(own("token add deploy --role viewer --passphrase-file @passphrase"));
        String exported = says("export");
        assertThat(exported)
                .contains(
                        "# Operators:\n#   operator: administrator\n",
                        "# Users:\n#   admin: administrator\n",
                        "# API tokens:\n#   token.deploy: viewer\n",
                        "# Single sign-on: none\n",
                        "# Portals:\n#   main: https://127.66.6.30:8446\n",
                        "# Clients whose downloads are on:\n#   db1\n",
                        "# Never exported: keys")
                .as("nothing as long as a key, a certificate or a signature")
                .doesNotContainPattern("[\\w+=]{40}");
        Files.writeString(temp.resolve("exported.yaml"), exported);
        assertThat(says("apply -f @exported.yaml")).startsWith("Nothing to change");
    }

    private void addAnAlert(String receiver) {
        browser.open("/alerts");
        browser.press("Add an alert");
        browser.type("Name", "ops");
        browser.type("To", "ops@example.org");
        browser.type("From", "backup");
        browser.type("Mail server", "127.0.0.1:2525");
        browser.press("Save only");
        assertThat(browser.page.locator("main [role=alert]").innerText()).contains("'backup' is not valid for “From”");
        assertThat(browser.field("To").inputValue()).isEqualTo("ops@example.org");
        browser.look("alert-mail-refused");

        browser.press("Webhook");
        assertThat(browser.field("Mail server").count()).isZero();
        browser.look("alert-webhook");
        browser.type("Name", "ops");
        browser.type("URL", receiver + "/mistyped");
        browser.press("Save and test");
        browser.await("2 of 2 nodes could not send the test");
        browser.look("alert-test-failed");
        browser.type("URL", receiver + "/hook");
        browser.press("Save and test");
        browser.await("Every node has sent the test");
        assertThat(posted).filteredOn(body -> body.contains("only a test")).hasSize(2);
        assertThat(browser.page.content()).doesNotContain(receiver);
    }

    private void readTheReport() throws Exception {
        holdfast(own("backup db1"));
        String backup = holdfast(own("backups")).findValue("piece").asText();
        holdfast(own("mark " + backup + " bad"));
        holdfast(own("policy set keep-35-days --rpo 6h"));
        holdfast(own("client add web1 --invite --address 127.66.6.3 --source @srv"));
        // The history, which the report counts, is written some seconds after a backup.
        JsonNode report = ClusterWaits.atMost(PATIENCE)
                .until(
                        () -> holdfast(own("report")),
                        now -> now.at("/total/good").asInt() > 0);
        assertThat(report.at("/clients/0/mark").asText()).isEqualTo("BAD");
        assertThat(report.at("/clients/0/rpo").asText()).isEqualTo("6h");
        assertThat(report.at("/clients/1/rpoMet").asText())
                .as("without a backup")
                .isEqualTo("false");
        assertThat(printed("report --days 1 --group standard")).contains("Client db1: backup marked bad");
        assertThat(printed("report --csv").lines()).hasSize(3);
        assertThat(printed("report --group typo")).contains("No client matches --group typo");
        assertThat(report.at("/total/good").asInt()).isPositive();
        assertThat(report.at("/cluster/dedupRatio").asDouble()).isPositive();

        browser.open("/report");
        browser.await("1 client has a suspect or bad backup");
        browser.look("report");
        assertThat(Files.readAllLines(browser.download("CSV").path()))
                .hasSize(3)
                .anyMatch(row -> row.startsWith("\"db1\",") && row.contains(",bad,6h,"));
        browser.open("/report?days=0");
        browser.await("There is no report");
        browser.look("report-refused");

        holdfast(own("alert set ops --gather 1s"));
        browser.open("/alerts");
        browser.press("Change");
        browser.page.locator("select[name=report]").selectOption("daily");
        browser.press("Save only");
        browser.await(browser.page.getByText("a daily report"));
        browser.page.waitForCondition(() -> !reports().isEmpty());
        assertThat(reports().getFirst()).contains("Client db1: backup marked bad", "Dedup ratio");
    }

    private String printed(String command) {
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said);
        new InProcessCli().run(out, out, own(command).split(" "));
        return said.toString();
    }

    private List<String> reports() {
        return posted.stream().filter(body -> body.contains("Daily report")).toList();
    }

    private void runThePlan() {
        browser.open("/takeover");
        browser.await(browser.control("Run the plan"));
        browser.look("plan-after-takeover");
        browser.field("Recovery plan").selectOption("shop");
        browser.page.evaluate("async () => { served.clear(); await refresh(); }");
        assertThat(browser.field("Recovery plan").inputValue())
                .as("after a live update")
                .isEqualTo("shop");
        browser.type("Type the name", "acme");
        browser.press("Run the plan");
        browser.await(browser.control("Skip it"));
        browser.look("plan-stopped");
        browser.press("Skip it");
        browser.await(browser.page.getByText("A skip needs your confirmation"));
        browser.field("If it is skipped").check();
        browser.press("Skip it");
        browser.await(browser.page.getByText("complete with warnings"));
        browser.open("/plans");
        browser.look("plans-at-dr");
    }

    private void testAPlan() throws Exception {
        Path plan = Files.writeString(
                temp.resolve("shop.yaml"),
                "plans: {shop: {steps: [{name: database, restore: db1, start: missing}]}, blog: {steps: [{name: web, restore: db1, start: missing}]}}");
        holdfast(own("apply --yes -f " + plan));
        browser.open("/plans");
        browser.await(browser.page.getByText("db1 is not warm"));
        browser.look("plans");
        browser.press("Test now\\s+shop");
        browser.await(browser.page.getByText("There is no program missing"));
        browser.look("plan-test");
    }

    private void followTheMenuWithAScope() throws IOException {
        Files.writeString(temp.resolve("password"), PASSWORD);
        holdfast(own("user add sam --role backup-operator --password-file @password --passphrase-file @passphrase"));
        assertThat(says("user set sam --role viewer:group=standard --passphrase-file @passphrase"))
                .contains("Before: backup operator");
        browser.open("/access");
        browser.press("Change\\s+sam");
        assertThat(browser.field("Roles for some").inputValue()).isEqualTo("viewer:group=standard");
        browser.open("/account");
        browser.press("Sign out");
        signIn("sam", PASSWORD);
        browser.look("scoped");
        List<String> menu = browser.page.locator("#nav a").all().stream()
                .map(link -> link.getAttribute("href"))
                .toList();
        assertThat(menu)
                .contains("/clients")
                .allSatisfy(path -> assertThat(browser.open(path)).as(path).isEqualTo(200));
    }

    private void takeOver() throws Exception {
        processes.kill(List.of("l1"));
        holdfast(own("failover --force --yes"));
        browser.open("https://127.66.7.1:8444/login");
        signIn("admin", PASSWORD);
        browser.open("/clients/db1/stand-in");
        browser.await(browser.control("Restore$"));
        browser.look("stand-in-at-dr");
        walk("at-dr", List.of("/report"));
        assertThat(browser.page.getByText("RPO of 6h not met").count())
                .as("web1")
                .isOne();
    }
}
