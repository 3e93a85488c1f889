package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.BaseEncoding;
import com.microsoft.playwright.options.AriaRole;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.PageLinks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

/** The states of the console that {@link ConsoleIT} does not come by. Commands set the scene; the browser does the rest. */
class ConsoleStatesIT extends ConsoleFixture {
    private static final String LOCAL = "127.66.3.1";
    private static final String DR = "127.66.4.1";
    private static final String CLIENT = "db1";
    private static final String SOURCE = "<marquee>";

    @Test
    void theConsoleShowsFailuresToManyUsers() throws Throwable {
        judged(() -> {
            begin("", List.of("l1", "d1"));
            enter(LOCAL);
            addAClient();
            logMarkup();
            failABackup();
            findNobody();
            addASecondPerson();
            approve();
            reject();
            useASecondFactor();
            useSingleSignOn();
            missTheAgent();
            takeOverByForce();
        });
    }

    @Test
    void aWitnessLetsDrTakeOverByItself() throws Throwable {
        judged(() -> {
            try (var _ = new ServerSocket(8444, 1, InetAddress.ofLiteral(LOCAL))) {
                begin(" --profile p3-small --witness 127.66.5.1", List.of("l1", "d1", "w1"));
                awaitStatus("The console of node l1 has not started");
            }
            enter(DR);
            walk("witness", List.of("/cluster", "/dr", "/settings"));
            browser.open("/takeover");
            browser.await(browser.page.getByText("takes over automatically"));
            browser.look("witness-takeover");
            processes.kill(List.of("l1"));
            browser.await("DR has taken over");
            browser.look("witness-taken-over");
            walk("witness-at-dr", List.of("/dr", "/cluster"));
        });
    }

    private void begin(String profile, List<String> nodes) throws Exception {
        Files.writeString(temp.resolve("secret"), PASSWORD);
        holdfast("init %s --name acme --local %s --dr %s --passphrase-file %s%s"
                .formatted(temp.resolve("cluster"), LOCAL, DR, temp.resolve("secret"), profile));
        for (String node : nodes) {
            start(node);
        }
        awaitStatus("\"SYNC\"");
        ask("user add ada --role administrator --password-file @secret --passphrase-file @secret");
    }

    private void enter(String node) throws InterruptedException {
        awaitServed("https://" + node + ":8444/login", "Sign in");
        browser.open("https://" + node + ":8444/");
        signIn("ada", PASSWORD);
    }

    private void addAClient() throws Exception {
        Path source = Files.createDirectory(temp.resolve(SOURCE));
        Files.writeString(source.resolve("payroll"), "of November");
        JsonNode added =
                ask("client add " + CLIENT + " --address 127.66.3.2 --dr-address 127.66.4.2 --source " + source);
        List<String> lines = added.findValuesAsText("line");
        installation.paste(lines.getFirst(), "local", 0);
        installation.paste(lines.getLast(), "dr", 0);
    }

    /** A backup skips a socket, and writes its name into the log. */
    private void logMarkup() throws IOException {
        try (var socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            socket.bind(UnixDomainSocketAddress.of(temp.resolve("socket")));
        }
        Files.move(temp.resolve("socket"), temp.resolve(SOURCE).resolve(MARKUP));
        browser.open(PageLinks.clientPage(CLIENT));
        browser.press("Back up now");
        browser.await("was copied to both sites");
        browser.await(browser.page.getByRole(AriaRole.LOG).getByText(MARKUP));
        browser.look("job-log");
    }

    /** Its message has markup in it, and so has the name of another client. */
    private void failABackup() throws IOException {
        Files.move(temp.resolve(SOURCE), temp.resolve("gone"));
        browser.press("Back up again");
        browser.await("failed");
        browser.await(browser.page.locator("#notices").getByText(SOURCE));
        // Now, since it takes minutes until it is missed.
        installation.kill("local");
        browser.look("failed-job");
        browser.open("/");
        browser.await(browser.control("See why"));
        addClientCalled(MARKUP);
        walk("failed", List.of("/", "/jobs", "/alerts", PageLinks.clientPage(MARKUP), "/clients"));
        assertThat(browser.page.locator("main").innerText()).contains(MARKUP);
    }

    /** By the API: the command takes plain names alone. */
    private void addClientCalled(String name) throws IOException {
        TlsMaterial tls = TlsMaterial.load(temp.resolve("cluster/operator/identity"));
        try (HttpClient pool = TlsIdentity.newHttpClient(tls)) {
            NodeApi api = RestClient.of(pool, new TlsIdentity(tls), Endpoint.of(LOCAL, 8443))
                    .api();
            ClientResource client = new ClientResource(
                    name,
                    Endpoint.of("127.66.3.3", 3456),
                    Optional.empty(),
                    List.of("/srv"),
                    false,
                    name,
                    api.resources("domain-key").getFirst().name(),
                    ClusterFolderCreator.DEFAULT_GROUP,
                    Optional.empty(),
                    false,
                    BackupRules.NONE,
                    Optional.empty(),
                    false,
                    ClientResource.DEFAULT_AWAY_LIMIT,
                    false,
                    false,
                    false);
            UUID id = Uuid7.of(InstantSource.system().millis(), new Random(14));
            api.putResource(ResourceView.of(client.toResource(id), -1));
        }
    }

    private void findNobody() throws Exception {
        installation.kill("dr");
        browser.open("/restore?q=payroll");
        browser.await(browser.page.getByText("does not answer, nor its stand-in"));
        browser.look("find-silent");
    }

    private void addASecondPerson() throws IOException {
        browser.open("/do/user/add?0=sam");
        browser.tabTo(browser.field("Security officer"));
        browser.page.keyboard().press("Space");
        browser.type("Roles for some", "restore-operator:group=standard");
        browser.type("[^.]*[Pp]assphrase", PASSWORD);
        browser.look("roles");
        browser.press("Add a user");
        browser.await(": done");
        assertThat(ask("user list").toString()).contains("restore-operator:group=standard,security-officer");
        ask("user set sam --password-file @secret --passphrase-file @secret");
        browser.open("/approvals");
        browser.press("Turn on approval");
        browser.press("Turn on approval");
        browser.await("waits for a second person");
        browser.look("approval-on");
        browser.press("Continue");
        browser.await("1 request waits for a second person");
    }

    private void approve() {
        become("sam");
        browser.open("/alerts");
        browser.press("Decide");
        browser.look("approval-request");
        browser.type("Type the name", "acme");
        browser.press("Approve");
        browser.await(browser.page.getByText("Two-person approval is on"));
    }

    private void reject() {
        become("ada");
        browser.open(PageLinks.to("/do/client/retire", "0", MARKUP));
        browser.press("Retire a client");
        browser.await(browser.control("Approvals"));
        browser.look("approval-asked");
        become("sam");
        browser.open("/approvals");
        browser.await("for you");
        browser.look("approval-queue");
        browser.press("ada:");
        browser.type("Reason", MARKUP);
        browser.press("Reject");
        browser.await("Nothing waits");
        browser.look("approval-ended");
        assertThat(browser.page.locator("main").innerText()).contains("Two-person approval is on", "rejected", MARKUP);
    }

    private void useASecondFactor() throws GeneralSecurityException {
        browser.open("/account");
        browser.press("Set up an app");
        browser.look("factor-scan");
        String secret = browser.page.locator("#secret").innerText();
        browser.type("Your password", PASSWORD);
        browser.type("Code of the app", code(secret, 0));
        browser.press("Turn the second factor on");
        browser.await(browser.control("Turn the second factor off"));
        browser.look("factor-on");
        become("sam");
        browser.await("Type the code");
        browser.type("Code", "12345");
        browser.press("Sign in");
        browser.await(browser.page.locator("[role=alert]"));
        browser.look("factor-wrong");
        browser.type("Code", code(secret, 1));
        browser.press("Sign in");
        browser.await(browser.page.getByLabel("Account of sam"));
    }

    /** What an app shows now, or some steps later (RFC 6238). */
    private static String code(String secret, int later) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(BaseEncoding.base32().decode(secret), "HmacSHA1"));
        byte[] hash = mac.doFinal(ByteBuffer.allocate(8)
                .putLong(InstantSource.system().millis() / 30_000 + later)
                .array());
        return "%06d".formatted((ByteBuffer.wrap(hash).getInt(hash[19] & 15) & Integer.MAX_VALUE) % 1_000_000);
    }

    private void useSingleSignOn() throws Exception {
        try (TestOidcProvider provider = new TestOidcProvider()) {
            Files.writeString(temp.resolve("authority"), provider.authority);
            ask("sso set " + provider.issuer + " --client-id holdfast --secret-file @secret --file @authority");
            ask("user add cleo --role viewer --sso cleo@acme.example --passphrase-file @secret");
            signOut();
            browser.look("sso-login");
            provider.email = "eve@acme.example";
            browser.press("Continue with");
            browser.press("It is me");
            browser.await(browser.page.getByText("not a user here"));
            browser.look("sso-stranger");
            provider.email = "cleo@acme.example";
            browser.press("Continue with");
            browser.press("It is me");
            browser.await(browser.page.getByLabel("Account of cleo"));
            browser.open("/account");
            browser.look("sso-account");
        }
        signOut();
        browser.press("Continue with");
        browser.await(browser.page.getByText("it is unreachable"));
        browser.look("sso-down");
        signIn("ada", PASSWORD);
        walk("people", List.of("/access"));
    }

    private void missTheAgent() throws Exception {
        // Not by the kind: the client that never had an agent has been 'agent-silent' all along.
        awaitStatus("its next backup will fail");
        browser.open("/");
        browser.await(browser.page.locator("#needs").getByText("its next backup will fail"));
        browser.look("agent-silent");
        browser.open(PageLinks.clientPage(CLIENT));
        browser.await(browser.page.getByText("its next backup will fail"));
        browser.look("agent-silent-client");
        enter(DR);
        browser.await(browser.page.locator("#needs").getByText("its next backup will fail"));
    }

    private void takeOverByForce() throws InterruptedException {
        browser.open("/takeover");
        browser.await("The local site answers");
        browser.look("force-answers");
        browser.press("It answers, but");
        browser.await("The local site is alive");
        browser.look("force");
        browser.type("Type the word", "force");
        browser.press("Take over at DR by force");
        browser.await("DR has taken over");
        browser.look("force-taken-over");
        browser.open("https://" + LOCAL + ":8444/dr");
        browser.await("Local is back, and can take over again");
        browser.look("force-at-local");
    }

    private void signOut() {
        browser.open("/account");
        browser.press("Sign out");
    }

    private void become(String user) {
        signOut();
        signIn(user, PASSWORD);
    }

    private JsonNode ask(String command) throws IOException {
        return holdfast(own(command));
    }
}
