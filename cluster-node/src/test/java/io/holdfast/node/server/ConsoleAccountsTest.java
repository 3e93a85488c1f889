package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.PeopleApi;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.signin.FakeAuthenticator;
import io.holdfast.node.signin.MockProvider;
import io.holdfast.node.state.Timing;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.subethamail.smtp.server.SMTPServer;

/** People and scripts at the consoles of two real nodes, from the first link to the loss of the active site. */
@Tag("slow")
class ConsoleAccountsTest {
    private static final String LOCAL = "https://127.77.8.1:8444";
    private static final String DR = "https://127.77.9.1:8444";
    private static final String PASSWORD = "a long password";
    private static final String SESSION = "__Host-session";

    @TempDir
    Path folder;

    private final Map<String, NodeServer> nodes = new HashMap<>();
    private HttpClient http;

    /** Keeps cookies, for both nodes alike. */
    private final class Browser {
        final Map<String, String> cookies = new HashMap<>();

        HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
            request.header(
                    "Cookie", cookies.entrySet().stream().map(Object::toString).collect(Collectors.joining("; ")));
            HttpResponse<String> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            answer.headers().allValues("Set-Cookie").stream()
                    .map(c -> c.split("[=;]", 3))
                    .forEach(c -> cookies.put(c[0], c[1]));
            return answer;
        }

        HttpResponse<String> get(String address) throws Exception {
            return send(HttpRequest.newBuilder(URI.create(address)));
        }

        HttpResponse<String> post(String address, String form) throws Exception {
            return send(HttpRequest.newBuilder(URI.create(address))
                    .header("Content-Type", "application/x-www-form-urlencoded")
                    .POST(HttpRequest.BodyPublishers.ofString(form)));
        }

        HttpResponse<String> submit(String node, String path, String form) throws Exception {
            return post(node + path, form + "&csrf=" + field(get(node + "/account"), "csrf"));
        }

        HttpResponse<String> signIn(String node, String name, String password) throws Exception {
            return post(node + "/login", "name=" + name + "&password=" + password);
        }

        HttpResponse<String> withCode(String node, String code) throws Exception {
            return post(
                    node + "/login/code",
                    "code=" + code + "&ticket=" + field(signIn(node, "admin", PASSWORD), "ticket"));
        }

        boolean isIn(String node) throws Exception {
            return get(node + "/login").statusCode() == 303;
        }

        Browser stolen() {
            Browser thief = new Browser();
            thief.cookies.putAll(cookies);
            return thief;
        }
    }

    @AfterEach
    void stop() {
        nodes.values().forEach(NodeServer::close);
    }

    @Test
    void fromTheFirstLinkToTheLossOfASite() throws Exception {
        Files.writeString(folder.resolve("secret"), PASSWORD);
        String link = found(
                run("init @c --name acme --local 127.77.8.1 --dr 127.77.9.1 --passphrase-file @secret"),
                "(https://\\S+)");
        try (HttpClient client = HttpClient.newBuilder()
                .sslContext(TlsMaterial.load(folder.resolve("c/operator/identity"))
                        .sslContext(PeerIdentity.PRODUCTION_ROLES))
                .version(HttpClient.Version.HTTP_1_1)
                .build()) {
            http = client;
            start("l1");
            start("d1");
            Browser admin = theLinkWorksOnceAndAtAnyNode(link.replace(LOCAL, DR));
            sessionsEnd();
            aTokenHasItsScope(admin);
            singleSignOn();
            aPortalIsRenewed();
            String spare = aCodeIsUsedOnce(admin);
            assertThat(holdfast("certificates renew --passphrase-file @secret")).contains("operator/admin");
            assertThat(admin.get(LOCAL + "/access").body()).contains("password and second factor", "ada@acme.example");
            await(() -> holdfast("audit list --json").contains("single sign-on as ada"));
            aRequestWaitsAndIsToldByMail(admin);
            withoutALeader(admin, spare);
        }
    }

    private Browser theLinkWorksOnceAndAtAnyNode(String link) throws Exception {
        Browser admin = new Browser();
        await(() -> admin.get(link).statusCode() == 200 && !admin.isIn(LOCAL));
        assertThat(api(found(link, "pass=(.*)"), "GET", "status", "").statusCode())
                .isEqualTo(401);
        assertThat(admin.post(link, "new=short&again=short").body()).contains("12 to 256");
        await(() -> admin.post(link, "new=" + PASSWORD + "&again=" + PASSWORD).statusCode() == 303);
        await(() -> admin.isIn(DR) && admin.isIn(LOCAL));
        assertThat(new Browser().get(link).statusCode()).isEqualTo(403);
        return admin;
    }

    private void sessionsEnd() throws Exception {
        holdfast("user add bob --role viewer --password-file @secret --passphrase-file @secret");
        Browser bob = new Browser();
        bob.signIn(LOCAL, "Bob", PASSWORD);
        Browser thief = bob.stolen();
        await(() -> thief.isIn(DR));
        bob.submit(DR, "/logout", "");
        assertThat(thief.isIn(DR)).isFalse();
        await(() -> !thief.isIn(LOCAL));

        bob.cookies.putAll(thief.cookies);
        assertThat(bob.post(LOCAL + "/login?back=//evil.example", "name=bob&password=" + PASSWORD)
                        .headers()
                        .firstValue("Location"))
                .contains("/");
        assertThat(thief.isIn(LOCAL)).as("with a cookie that was planted").isFalse();

        Browser stranger = new Browser();
        await(() -> stranger.signIn(LOCAL, "bob", "guess").statusCode() == 429);
        assertThat(bob.signIn(LOCAL, "bob", PASSWORD).statusCode())
                .as("a known browser at the stranger's address")
                .isEqualTo(303);

        Browser other = bob.stolen();
        String change = "&new=quite another one&again=quite another one";
        assertThat(bob.submit(LOCAL, "/account/password", "password=guess" + change)
                        .statusCode())
                .isEqualTo(403);
        assertThat(bob.submit(LOCAL, "/account/password", "password=" + PASSWORD + change)
                        .statusCode())
                .isEqualTo(303);
        assertThat(other.isIn(LOCAL)).isFalse();
        assertThat(other.signIn(LOCAL, "bob", PASSWORD).statusCode()).isEqualTo(403);

        assertThat(bob.get(LOCAL + "/access").body()).doesNotContain("can sign in");
        holdfast("user set bob --role security-officer --passphrase-file @secret");
        await(() -> bob.get(LOCAL + "/access").body().contains("2 users can sign in"));
        holdfast("user set bob --password-file @secret --passphrase-file @secret");
        assertThat(bob.isIn(LOCAL)).isFalse();
        assertThat(bob.signIn(LOCAL, "bob", PASSWORD).statusCode()).isEqualTo(303);
        holdfast("user remove bob --yes");
        assertThat(bob.isIn(LOCAL)).isFalse();
    }

    private void aTokenHasItsScope(Browser admin) throws Exception {
        String brief = token("brief --role viewer --valid 10s");
        String viewer = token("grafana --role viewer");
        String root = token("root --role administrator");
        await(() -> api(root, "GET", "status", "").statusCode() == 200);
        assertThat(api(viewer, "GET", "status", "").body()).contains("\"acme\"");
        assertThat(api(viewer, "POST", "gc", "").statusCode()).isEqualTo(403);
        for (HttpResponse<String> unknown : List.of(
                api(root, "GET", "nothing", ""),
                api(root, "GET", "no/such.thing", ""),
                api(root, "PATCH", "status", ""),
                new Browser().get(DR + "/api/v2/status"),
                admin.get(DR + "/api"))) {
            assertThat(unknown.statusCode()).as(unknown.toString()).isEqualTo(404);
            assertThat(unknown.body()).as(unknown.toString()).startsWith("{").contains("openapi.yml");
        }
        assertThat(api(viewer, "GET", "accounts", "").statusCode()).isEqualTo(403);
        assertThat(api(root, "GET", "resources?type=account", "").body())
                .contains("token.root")
                .doesNotContain("wallet", "lock");
        assertThat(admin.get(DR + "/api/v1/status").statusCode())
                .as("a cookie is no token")
                .isEqualTo(401);

        String id = found(holdfast("user list --json"), "\"id\" : \"([^\"]+)");
        String change = ApiJson.print(new PeopleApi.AccountChange(
                UUID.fromString(id), "admin", "", Map.of("way", "PASSWORD", "detail", "", "lock", "", "wallet", "")));
        assertThat(api(viewer, "POST", "accounts/own", change).body()).contains("their own password");
        assertThat(api(root, "DELETE", "accounts/" + found(viewer, "_([^_]+)"), "")
                        .statusCode())
                .as("signed, and sent on to the leader")
                .isEqualTo(200);
        holdfast("token revoke root --yes");
        for (String ended : List.of(viewer, root, brief)) {
            await(() -> api(ended, "GET", "status", "").statusCode() == 401);
        }
    }

    private String token(String words) {
        return found(holdfast("token add " + words + " --passphrase-file @secret"), "(holdfast_\\S+)");
    }

    private HttpResponse<String> api(String token, String method, String path, String body) throws Exception {
        return new Browser()
                .send(HttpRequest.newBuilder(URI.create(DR + "/api/v1/" + path))
                        .header("Authorization", "Bearer " + token)
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(body)));
    }

    private void singleSignOn() throws Exception {
        try (MockProvider provider = new MockProvider()) {
            Files.writeString(folder.resolve("authority"), provider.authority);
            Files.writeString(folder.resolve("client"), MockProvider.SECRET);
            String set = "sso set " + provider.issuer + " --client-id holdfast --secret-file @client --file @authority";
            holdfast(set);
            holdfast("user add ada --role viewer --sso ada@acme.example --passphrase-file @secret");
            assertThatThrownBy(() -> holdfast(
                            "user add bob --role administrator --sso bob@acme.example --passphrase-file @secret"))
                    .hasMessageContaining("--trust-nodes");
            assertThatThrownBy(() -> holdfast("user set ada --role administrator --passphrase-file @secret"))
                    .hasMessageContaining("--trust-nodes");
            Browser ada = new Browser();
            assertThat(ada.get(trip(ada, provider, Map.of("email", "eve@acme.example")))
                            .body())
                    .contains("not a user here");
            String back = trip(ada, provider, Map.of());
            Browser victim = new Browser();
            victim.get(LOCAL + "/login/sso");
            assertThat(victim.get(back).body()).contains("another browser");
            assertThat(ada.get(back).headers().firstValue("Location")).contains("/jobs");
            assertThat(ada.get(LOCAL + "/account").body()).contains("You are ada, viewer");

            // Authelia tells the address only at the UserInfo endpoint.
            provider.userInfo = "{\"sub\":\"17\",\"email\":\"Ada@acme.example\",\"email_verified\":true}";
            Map<String, Object> minimal = Map.of("email", MockProvider.ABSENT, "email_verified", MockProvider.ABSENT);
            assertThat(ada.get(trip(ada, provider, minimal)).statusCode()).isEqualTo(303);

            holdfast(set + " --key-claim hf");
            String key = found(
                    holdfast("user set ada --sso ada@acme.example --passphrase-file @secret --json"),
                    "\"claim\" : \"([^\"]+)");
            assertThat(ada.get(trip(ada, provider, Map.of())).body()).contains("has not sent its key");
            assertThat(ada.get(trip(ada, provider, Map.of("hf", key))).statusCode())
                    .isEqualTo(303);
        }
        assertThat(new Browser().get(LOCAL + "/login/sso").body()).contains("it is unreachable", "name=\"password\"");
    }

    private void aPortalIsRenewed() throws Exception {
        String add = "portal add main --address portal.example --passphrase-file @secret --folder @";
        holdfast(add + "old");
        holdfast(add + "new --renew");
        assertThat(holdfast("portal list"))
                .containsOnlyOnce("main")
                .contains(TlsMaterial.load(folder.resolve("new/identity"))
                        .chain()
                        .getFirst()
                        .getNotAfter()
                        .toInstant()
                        .toString());
    }

    private static String trip(Browser browser, MockProvider provider, Map<String, Object> claims) throws Exception {
        HttpResponse<String> answer = browser.get(LOCAL + "/login/sso?back=/jobs");
        return provider.signIn(answer.headers().firstValue("Location").orElse(answer.body()), claims);
    }

    private String aCodeIsUsedOnce(Browser admin) throws Exception {
        HttpResponse<String> scan = admin.get(LOCAL + "/account/factor");
        String secret = found(scan.body(), "id=\"secret\">(\\w+)");
        String form = "password=" + PASSWORD + "&ticket=" + field(scan, "ticket") + "&code=";
        assertThat(admin.submit(
                                LOCAL,
                                "/account/factor",
                                form
                                        + FakeAuthenticator.code(
                                                secret, InstantSource.system().instant()))
                        .statusCode())
                .isEqualTo(303);

        Browser thief = new Browser();
        thief.cookies.put(SESSION, field(thief.signIn(LOCAL, "admin", PASSWORD), "ticket"));
        assertThat(thief.isIn(LOCAL)).as("with the password alone").isFalse();
        String code =
                FakeAuthenticator.code(secret, InstantSource.system().instant().plusSeconds(30));
        Browser second = new Browser();
        assertThat(second.withCode(LOCAL, code).statusCode()).isEqualTo(303);
        assertThat(thief.withCode(LOCAL, code).body()).contains("used already");
        // Once DR knows of a later log-out, it knows of the code.
        Browser copy = second.stolen();
        await(() -> copy.isIn(DR));
        second.submit(LOCAL, "/logout", "");
        await(() -> !copy.isIn(DR));
        assertThat(thief.withCode(DR, code).body()).contains("used already");
        return found(scan.body(), "id=\"spares\">\\s*<li>([\\w-]+)");
    }

    private void aRequestWaitsAndIsToldByMail(Browser admin) throws Exception {
        List<String> mails = new CopyOnWriteArrayList<>();
        SMTPServer smtp = SMTPServer.port(0)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("mail")
                .insertReceivedHeaders(false)
                .messageHandler((_, _, _, mail) -> mails.add(new String(mail, StandardCharsets.UTF_8)))
                .build();
        smtp.start();
        try {
            holdfast(
                    "alert add ops --via mail --to ops@acme.example --from backup@acme.example --tls none --gather 1s --smtp 127.0.0.1:"
                            + smtp.getPortAllocated());
            String run = admin.submit(LOCAL, "/do/approval/on", "")
                    .headers()
                    .firstValue("Location")
                    .orElseThrow();
            await(() -> !admin.get(LOCAL + run).body().contains(": running"));
            assertThat(admin.get(LOCAL + run).body()).contains(": waits for a second person");
            String request = found(holdfast("approval list"), "([0-9a-f-]{36})");
            await(() -> mails.stream()
                    .map(mail -> mail.replace("=\r\n", ""))
                    .anyMatch(mail ->
                            mail.contains("admin asks to") && mail.contains("holdfast approval show " + request)));
        } finally {
            smtp.stop();
        }
    }

    private void withoutALeader(Browser admin, String spare) throws Exception {
        Objects.requireNonNull(nodes.remove("l1")).close();
        Browser thief = admin.stolen();
        admin.submit(DR, "/logout", "");
        Objects.requireNonNull(nodes.remove("d1")).close();
        start("d1");
        await(() -> admin.signIn(DR, "admin", PASSWORD).statusCode() == 200);
        assertThat(thief.isIn(DR)).isFalse();
        admin.withCode(DR, spare);
        assertThat(admin.isIn(DR)).isTrue();
        assertThat(thief.withCode(DR, spare).body()).contains("used already");
    }

    private void start(String node) throws Exception {
        nodes.put(
                node,
                NodeServer.start(
                        NodeConfig.load(folder.resolve("c/nodes/" + node + "/node.yml")),
                        Timing.REAL.with(Timing.Wait.MAX_LOOP_PAUSE, Duration.ofSeconds(1)),
                        _ -> {}));
    }

    private String holdfast(String line) {
        return run(line + " --context @c/operator/context.json");
    }

    /** A word with {@code @} before it is a file of this test. */
    private String run(String line) {
        StringWriter said = new StringWriter();
        String[] words = Stream.of(line.split(" ", -1))
                .map(w -> w.startsWith("@") ? folder.resolve(w.substring(1)).toString() : w)
                .toArray(String[]::new);
        assertThat(HoldfastCommand.run(new PrintWriter(said), new PrintWriter(said), words))
                .as("%s: %s", line, said)
                .isZero();
        return said.toString();
    }

    private static String field(HttpResponse<String> page, String name) {
        return found(page.body(), "name=\"" + name + "\" value=\"([^\"]+)");
    }

    private static String found(String text, String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
        return matcher.group(1);
    }

    private static void await(Callable<Boolean> condition) {
        // A console starts after its node.
        Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .atMost(Duration.ofSeconds(90))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(condition);
    }
}
