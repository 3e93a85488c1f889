package io.holdfast.node.console.actions;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.cli.HostedNode;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleApp;
import io.holdfast.node.console.ConsoleNodeInfo;
import io.holdfast.node.console.ConsoleUser;
import io.holdfast.node.console.PageReloadNotifier;
import io.holdfast.node.console.SessionResolver;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.HttpsCertificate;
import io.holdfast.web.page.PageServer;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The forms as a browser without script uses them. Who asks stands in a header, by the name of a role. */
@Tag("slow")
class CommandPageControllerTest {
    private static final Endpoint AT = Endpoint.of("127.77.14.8", 8444);
    private static final String ADMIN = "administrator";
    @TempDir static Path temp;
    private static HostedNode node;
    private static PageServer console;
    private static HttpClient http;

    private record Somebody(Caller caller, Path contextFile, String csrfToken)
            implements ConsoleUser {
        @Override
        public RestClient restClient(Endpoint rest) {
            throw new AssertionError("A command makes its own");
        }
    }

    private record ByHeader() implements SessionResolver {
        @Override
        public Optional<ConsoleUser> find(io.micronaut.http.HttpRequest<?> request) {
            return request.getHeaders()
                    .findFirst("Role")
                    .map(role ->
                            new Somebody(
                                    Caller.operator(role, Rights.parse(role), null),
                                    node.context,
                                    "token-" + role));
        }
    }

    @BeforeAll
    static void start() throws IOException {
        node = new HostedNode(temp);
        OperatorContext context = OperatorContext.read(node.context);
        http = TlsIdentity.newHttpClient(TlsMaterial.load(context.identity()));
        console =
                ConsoleApp.start(
                        AT,
                        new ConsoleNodeInfo(
                                "acme", "l1", "local", context.nodes().getFirst().rest()),
                        HttpsCertificate.of(
                                temp.resolve("none"),
                                TlsMaterial.load(temp.resolve("cluster/nodes/l1/identity")),
                                _ -> {}),
                        new PageReloadNotifier(),
                        new ByHeader(),
                        InstantSource.system(),
                        Apis.answering(call ->
                                call.name().equals("standing") ? standing() : call.on(node.api)));
    }

    private static StandingView standing() {
        List<StandingView.Node> one =
                List.of(new StandingView.Node("l1", "l1:8443", "ACTIVE", true));
        return new StandingView(
                "acme",
                "l1",
                "local",
                Moment.of(1),
                "1.local",
                true,
                new StandingView.Side("local", one, null, true, List.of()),
                new StandingView.Side("dr", List.of(), null, true, List.of()),
                null,
                false,
                0,
                false,
                false,
                false,
                0,
                0,
                null);
    }

    @AfterAll
    static void stop() throws IOException {
        http.close();
        console.close();
        node.close();
    }

    private static HttpRequest.Builder request(String role, String path) {
        return HttpRequest.newBuilder(URI.create("https://" + AT + path)).header("Role", role);
    }

    private static HttpResponse<String> get(String role, String path) throws Exception {
        return http.send(request(role, path).build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Sends a form, and follows it until its command has ended. */
    private static HttpResponse<String> post(String role, String path, String form)
            throws Exception {
        HttpResponse<String> answer =
                http.send(
                        request(role, path)
                                .header("Content-Type", "application/x-www-form-urlencoded")
                                .POST(
                                        HttpRequest.BodyPublishers.ofString(
                                                "csrf="
                                                        + URLEncoder.encode(
                                                                "token-" + role,
                                                                StandardCharsets.UTF_8)
                                                        + "&"
                                                        + form))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        Optional<String> next = answer.headers().firstValue("Location");
        if (next.isEmpty()) {
            return answer;
        }
        return Waits.await()
                .pollInterval(Duration.ofMillis(50))
                .until(
                        () -> get(role, next.get()),
                        page -> !page.body().isEmpty() && !page.body().contains("id=\"running\""));
    }

    @Test
    void everyFormOpensAndAViewerGetsThoseAloneThatRead() throws Exception {
        String listed = get("viewer", "/do").body();
        for (CommandFormSpec command : CommandFormSpec.all()) {
            String path = CommandRunner.formPath(command);
            assertThat(get(ADMIN, path + "?0=%22%3E%3Cimg%3E").body())
                    .as(path)
                    .contains("holdfast " + command.commandName())
                    .doesNotContain("<img");
            assertThat(listed.contains('"' + path + '"'))
                    .as(path)
                    .isEqualTo(command.permission() == Permission.VIEW);
            if (command.permission() != Permission.VIEW) {
                assertThat(post("viewer", path, "").statusCode()).as(path).isEqualTo(403);
            }
        }
        assertThat(post(ADMIN, "/do/init", "0=/x").statusCode()).isEqualTo(404);
    }

    private static HttpRequest export() {
        return request(ADMIN, "/do/export")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString("back=/twice&csrf=token-" + ADMIN))
                .build();
    }

    @Test
    void aFormThatIsSentTwiceRunsOnce() throws Exception {
        List<String> runs =
                Stream.generate(() ->
                                http.sendAsync(export(), HttpResponse.BodyHandlers.discarding()))
                        .limit(2)
                        .toList()
                        .stream()
                        .map(answer -> answer.join().headers().firstValue("Location").orElseThrow())
                        .toList();
        assertThat(runs.getFirst()).contains("run=").isEqualTo(runs.getLast());

        var _ = post(ADMIN, "/do/backups", "");
        assertThat(
                        http.send(export(), HttpResponse.BodyHandlers.discarding())
                                .headers()
                                .firstValue("Location"))
                .as("after another form, it is meant")
                .get()
                .isNotEqualTo(runs.getFirst());
    }

    @Test
    void outputIsDownloadedByItsOwnerAlone() throws Exception {
        String download =
                "/do/export?download=result&" + post(ADMIN, "/do/export", "").uri().getQuery();
        assertThat(get(ADMIN, download).body()).startsWith("# The configuration of cluster acme");
        assertThat(get("viewer", download).statusCode()).isEqualTo(404);
    }

    @Test
    void anErrorKeepsWhatWasTypedButThePassphrase() throws Exception {
        assertThat(post(ADMIN, "/do/key/add", "0=payroll&passphrase-file=wrong-zebra").body())
                .contains(
                        "does not open",
                        "value=\"payroll\"",
                        "sees the passphrase",
                        "type it again")
                .doesNotContain("zebra");
        assertThat(post(ADMIN, "/do/backups", "limit=1000000").body())
                .contains("at most 5,000", "value=\"1000000\"");
        assertThat(post(ADMIN, "/do/apply", "file=" + "a,".repeat(200_000)).body())
                .contains("at most 256,000");
    }

    @Test
    void aNewPassphraseIsTypedTwiceAndNotWeak() throws Exception {
        String form =
                "0=ada&passphrase-file=wrong-zebra&new-passphrase-file=%s&again.new-passphrase-file=%s";
        for (String path : List.of("/do/key/passwd", "/do/key/passphrase/add")) {
            assertThat(get(ADMIN, path).body()).contains("name=\"again.new-passphrase-file\"");
            assertThat(
                            post(ADMIN, path, form.formatted("a-striped-zebra", "a-stripped-zebra"))
                                    .body())
                    .contains("The two passphrases differ")
                    .doesNotContain("zebra");
            for (String weak : List.of("password", "abababababab", "password++++")) {
                assertThat(post(ADMIN, path, form.formatted(weak, weak)).body())
                        .contains("too weak");
            }
            assertThat(
                            post(ADMIN, path, form.formatted("a-striped-zebra", "a-striped-zebra"))
                                    .uri()
                                    .getQuery())
                    .as("the command has run")
                    .contains("run=");
        }
    }

    @Test
    void theKeysPageLinksToTheChangeOfPassphrase() throws Exception {
        assertThat(get(ADMIN, "/keys").body()).contains("/do/key/passwd?back=%2Fkeys");
    }

    @Test
    void aConfirmationCountsForWhatWasShown() throws Exception {
        String path = "/do/retention/set";
        HttpResponse<String> asked = post(ADMIN, path, "0=keep-35-days&1=P9D");
        assertThat(asked.body()).contains("needs your confirmation");
        HttpResponse<String> again = post(ADMIN, path, confirming(asked) + "&1=P1D");
        assertThat(again.body()).contains("needs your confirmation");
        assertThat(post(ADMIN, path, confirming(again) + "&1=P1D&reason=x").body())
                .contains("keeps: P1D");
        assertThat(get(ADMIN, "/do").body()).doesNotContain("needs your confirmation");
    }

    private static String confirming(HttpResponse<String> asked) {
        return asked.uri().getQuery().replace("run=", "confirms=") + "&confirm=acme&0=keep-35-days";
    }

    @Test
    void theLineOfANewClientIsShownToWhoAddedIt() throws Exception {
        assertThat(post(ADMIN, "/start/client", "0=db1&source=/etc").body())
                .contains("Start the agent on db1", "holdfast-agent join");
        assertThat(get("viewer", "/start/client?client=db1").body())
                .contains("Start the agent on db1")
                .doesNotContain("holdfast-agent join");
    }
}
