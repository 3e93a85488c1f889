package io.holdfast.node.console;

import io.holdfast.common.Waits;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.cli.HostedNode;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.HttpsCertificate;
import io.holdfast.web.page.PageServer;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A real console in front of a fake node, used like a browser without script. Who asks stands in a header, by the name of a role. */
public abstract class HostedConsole {
    /** Answers to reads, by the name of the call, in place of the fake node's. */
    protected static final Map<String, Object> ANSWERS = new ConcurrentHashMap<>();

    /** How often the console has turned to the node. */
    protected static final AtomicInteger CALLS = new AtomicInteger();

    /** Each test has users of its own, and so gets no cached answer of another. */
    private static final AtomicInteger TESTS = new AtomicInteger();

    protected static volatile @Nullable Instant frozenTime;
    private static Endpoint address;
    protected static final String ADMIN = "administrator";

    @TempDir
    static Path temp;

    protected static HostedNode node;
    protected static PageServer console;
    protected static HttpClient http;
    private static TlsMaterial operator;

    private record Somebody(Caller caller, String csrfToken) implements ConsoleUser {
        @Override
        public Path contextFile() {
            CALLS.incrementAndGet();
            return node.context;
        }

        @Override
        public RestClient restClient(Endpoint rest) {
            CALLS.incrementAndGet();
            return RestClient.of(http, new TlsIdentity(operator), rest);
        }
    }

    private record ByHeader() implements SessionResolver {
        @Override
        public Optional<ConsoleUser> find(io.micronaut.http.HttpRequest<?> request) {
            return request.getHeaders()
                    .findFirst("Role")
                    .map(role ->
                            new Somebody(Caller.operator("user" + TESTS, Rights.parse(role), null), "token-" + role));
        }
    }

    @BeforeAll
    static void start() throws IOException {
        node = new HostedNode(temp);
        OperatorContext context = OperatorContext.read(node.context);
        operator = TlsMaterial.load(context.identity());
        http = TlsIdentity.newHttpClient(operator);
        try (ServerSocket free = new ServerSocket(0)) {
            address = Endpoint.of("127.0.0.1", free.getLocalPort());
        }
        console = ConsoleApp.start(
                address,
                new ConsoleNodeInfo(
                        "acme", "l1", "local", context.nodes().getFirst().rest()),
                HttpsCertificate.of(
                        temp.resolve("none"), TlsMaterial.load(temp.resolve("cluster/nodes/l1/identity")), _ -> {}),
                new PageReloadNotifier(),
                new ByHeader(),
                (InstantSource) () -> Objects.requireNonNullElseGet(frozenTime, Instant::now),
                Apis.answering(HostedConsole::answer));
    }

    @BeforeEach
    void reset() {
        TESTS.incrementAndGet();
        ANSWERS.clear();
        ANSWERS.put("standing", standing());
        frozenTime = null;
        node.api.problem = null;
        node.api.refusalOfChanges = null;
        node.api.needs = List.of();
        node.api.forecast = ForecastView.NOTHING;
        node.api.asked.clear();
    }

    private static Object answer(Apis.Call call) {
        CALLS.incrementAndGet();
        if (node.api.problem != null) {
            throw node.api.problem;
        }
        Object answer = ANSWERS.get(call.name());
        return answer != null ? answer : call.on(Apis.of(node.api));
    }

    private static StandingView standing() {
        List<StandingView.Node> one = List.of(new StandingView.Node("l1", "l1:8443", "ACTIVE", true));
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

    protected static HttpRequest.Builder request(String role, String path) {
        return HttpRequest.newBuilder(URI.create("https://" + address + path)).header("Role", role);
    }

    protected static HttpResponse<String> get(String role, String path) throws Exception {
        return http.send(request(role, path).build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Sends a form, and follows it until its command has ended. */
    protected static HttpResponse<String> post(String role, String path, String form) throws Exception {
        HttpResponse<String> answer = http.send(
                request(role, path)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(HttpRequest.BodyPublishers.ofString(
                                "csrf=" + URLEncoder.encode("token-" + role, StandardCharsets.UTF_8) + "&" + form))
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
}
