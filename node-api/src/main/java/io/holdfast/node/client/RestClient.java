package io.holdfast.node.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ErrorView;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.api.Route;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Uuid7;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Calls one node's {@link NodeApi} over REST. An unreachable node yields {@code UNAVAILABLE}, meaning the request had no effect. A
 * write without a response yields {@code UNKNOWN}. Thread-safe.
 */
public final class RestClient {
    private static final String API = "/api/v1";
    private static final String GZIP = "gzip";
    private static final SecureRandom RANDOM = new SecureRandom();

    private static final Duration QUICK = Duration.ofSeconds(3);
    private static final Duration USUAL = Duration.ofSeconds(30);
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final Duration MOVE = Duration.ofMinutes(30);
    private static final TypeReference<List<String>> TEXTS = new TypeReference<>() {};

    private final HttpClient http;
    private final Identity identity;
    private final Endpoint node;
    private final long answerBytes;
    private final String session;

    private RestClient(
            HttpClient http, Identity identity, Endpoint node, long answerBytes, String session) {
        this.session = session;
        this.answerBytes = answerBytes;
        this.http = http;
        this.identity = identity;
        this.node = node;
    }

    /**
     * Creates a client of one node. An operator identity signs its changes. A node identity forwards the current {@link
     * Caller}'s signed request unchanged, or acts on its own behalf if there is no such caller.
     *
     * @param pool must present this identity's certificate and trust only the cluster's nodes
     */
    public static RestClient of(HttpClient pool, Identity identity, Endpoint node) {
        return new RestClient(pool, identity, node, Long.MAX_VALUE, "");
    }

    /** Returns a copy that treats responses above this size as lost. */
    public RestClient reading(long mostBytes) {
        return new RestClient(http, identity, node, mostBytes, session);
    }

    /** Returns a copy for a portal, which calls with this data owner's session. */
    public RestClient within(String ownersSession) {
        return new RestClient(http, identity, node, answerBytes, ownersSession);
    }

    public Endpoint node() {
        return node;
    }

    /** Returns the node's API as a proxy built from the methods' {@link Route}s. */
    public NodeApi api() {
        return as(NodeApi.class);
    }

    /** Returns a REST proxy for any interface whose methods have a {@link Route}. */
    public <T> T as(Class<T> api) {
        return api.cast(
                Proxy.newProxyInstance(
                        api.getClassLoader(),
                        new Class<?>[] {api},
                        (_, method, args) -> call(method, args)));
    }

    private @Nullable Object call(Method method, Object @Nullable [] args) {
        Route route = method.getAnnotation(Route.class);
        if (route == null) {
            return switch (method.getName()) {
                case "hashCode" -> hashCode();
                case "equals" -> false; // proxies are never compared
                default -> "node at " + node;
            };
        }
        if (method.getReturnType() == HealthView.class) {
            return health(patience(route));
        }
        RouteCall call = RouteCall.of(route, args == null ? null : args[0]);
        // String results are wrapped in a list, because the server would send a bare string without
        // JSON quotes.
        boolean text = method.getReturnType() == String.class;
        Type type = text ? TEXTS.getType() : method.getGenericReturnType();
        Object answer =
                call.method().equals("GET")
                        ? read(call.path(), patience(route), type)
                        : write(call.method(), call.path(), call.body(), patience(route), type);
        return text ? ((List<?>) answer).getFirst() : answer;
    }

    private static Duration patience(Route route) {
        return switch (route.patience()) {
            case QUICK -> QUICK;
            case USUAL -> USUAL;
            case LONG -> LONG;
            case MOVE -> MOVE;
        };
    }

    /** Returns the node's health. Once connected, waits for the given time, since the node may be busy. */
    public HealthView health(Duration patience) {
        // A node that is DOWN answers 503 with the same body.
        HttpResponse<String> answer = send(request("/health", patience).GET().build(), false);
        if (answer.statusCode() != 200 && answer.statusCode() != 503) {
            throw error(answer, false);
        }
        return (HealthView) parse(answer, false, HealthView.class);
    }

    private Object read(String path, Duration timeout, Type type) {
        HttpRequest.Builder request = request(path, timeout).GET();
        if (answerBytes == Long.MAX_VALUE) {
            // Gzip shrinks a client list 15-fold. Skipped under a size limit, which would count
            // only compressed bytes.
            request.header("Accept-Encoding", GZIP);
        }
        HttpResponse<String> answer = send(request.build(), false);
        if (answer.statusCode() / 100 != 2) {
            throw error(answer, false);
        }
        return parse(answer, false, type);
    }

    private Object write(
            String method, String path, @Nullable Object body, Duration timeout, Type type) {
        byte[] content =
                body == null ? new byte[0] : ApiJson.print(body).getBytes(StandardCharsets.UTF_8);
        Optional<SignedRequest> signed = signed(method, API + path, content);
        HttpRequest.Builder request =
                signed.isPresent()
                        ? request(signed.get().path().substring(API.length()), timeout)
                                .method(method, publisher(signed.get().body()))
                        : request(path, timeout).method(method, publisher(content));
        signed.ifPresent(s -> s.headers().forEach(request::header));
        String from = Origin.current().onward();
        if (!from.isEmpty()) {
            request.header(Origin.HEADER, from);
        }
        HttpResponse<String> answer =
                send(request.header("Content-Type", "application/json").build(), true);
        if (signed.isPresent() && !identity.isOperator()) {
            SentOn.answered();
        }
        if (answer.statusCode() / 100 != 2) {
            throw error(answer, true);
        }
        return parse(answer, true, type);
    }

    /**
     * Sends a raw request, signed if it may change something, and returns the raw response.
     *
     * @param path begins with {@code /api/v1/} and includes the query
     */
    public HttpResponse<String> relay(String method, String path, byte[] body) {
        boolean write = !method.equals("GET") && !method.equals("HEAD");
        HttpRequest.Builder request =
                request(path.substring(API.length()), MOVE)
                        .setHeader("Accept", "*/*")
                        .header(Origin.HEADER, Origin.current().onward());
        if (write) {
            request.method(method, publisher(body)).header("Content-Type", "application/json");
            signed(method, path, body).ifPresent(s -> s.headers().forEach(request::header));
        }
        return send(request.build(), write);
    }

    private static HttpRequest.BodyPublisher publisher(byte[] content) {
        return content.length == 0
                ? HttpRequest.BodyPublishers.noBody()
                : HttpRequest.BodyPublishers.ofByteArray(content);
    }

    /** Signs the request as an operator, or reuses the forwarded signature; empty if a node acts on its own behalf. */
    private Optional<SignedRequest> signed(String method, String path, byte[] content) {
        if (identity.isOperator()) {
            InstantSource clock = InstantSource.system();
            return Optional.of(
                    SignedRequest.sign(
                            identity,
                            method,
                            path,
                            content,
                            clock.instant(),
                            Uuid7.of(clock.millis(), RANDOM)));
        }
        Optional<Caller> caller = Caller.current().filter(c -> !c.isNode());
        if (caller.isEmpty()) {
            return Optional.empty();
        }
        if (caller.get().signed() instanceof SignedRequest request
                && request.method().equals(method)
                && request.path().startsWith(API)) {
            return Optional.of(request);
        }
        throw new ApiException(
                ApiException.Kind.REFUSED,
                "Refused "
                        + method
                        + " "
                        + path
                        + " of "
                        + caller.get()
                        + ": node "
                        + identity.id()
                        + " must forward it, and only forwards requests signed by an operator.",
                "Send it to https://" + node + ", or use the holdfast command, which signs.");
    }

    private HttpRequest.Builder request(String path, Duration timeout) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("https://" + node + API + path))
                        .timeout(timeout)
                        .header("Accept", "application/json");
        return session.isEmpty() ? request : request.header(PortalApi.SESSION, session);
    }

    private HttpResponse<String> send(HttpRequest request, boolean write) {
        try {
            return http.send(
                    request,
                    HttpResponse.BodyHandlers.limiting(
                            request.headers().firstValue("Accept-Encoding").isPresent()
                                    ? RestClient::unpacked
                                    : HttpResponse.BodyHandlers.ofString(),
                            answerBytes));
        } catch (ConnectException | HttpConnectTimeoutException e) {
            String why = e.getMessage() == null ? "connection refused" : e.getMessage();
            throw problem(
                    ApiException.Kind.UNAVAILABLE,
                    "Cannot connect to node " + node + " (" + why + "); nothing was done.",
                    "Check that it runs: holdfast status.",
                    e);
        } catch (SSLHandshakeException e) {
            // Only a handshake failure proves that the request was not executed; later TLS errors
            // do not.
            throw problem(
                    ApiException.Kind.UNAVAILABLE,
                    "Node "
                            + node
                            + " and this command do not trust each other ("
                            + e.getMessage()
                            + "); nothing was done.",
                    "Check that the context belongs to an operator of this cluster, and has not expired.",
                    e);
        } catch (HttpTimeoutException e) {
            throw lost(request, write, "no answer within " + seconds(request), e);
        } catch (IOException e) {
            throw lost(request, write, String.valueOf(e.getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw lost(request, write, "interrupted", e);
        }
    }

    private static HttpResponse.BodySubscriber<String> unpacked(HttpResponse.ResponseInfo answer) {
        if (!answer.headers().allValues("Content-Encoding").contains(GZIP)) {
            return HttpResponse.BodyHandlers.ofString().apply(answer);
        }
        return HttpResponse.BodySubscribers.mapping(
                HttpResponse.BodySubscribers.ofByteArray(),
                packed -> {
                    try (InputStream in =
                            new GZIPInputStream(new ByteArrayInputStream(packed), 1 << 16)) {
                        return new String(in.readAllBytes(), StandardCharsets.UTF_8);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e); // the caller gets an IOException
                    }
                });
    }

    private static String seconds(HttpRequest request) {
        return request.timeout().map(t -> t.toSeconds() + " s").orElse("the time limit");
    }

    private ApiException lost(HttpRequest request, boolean write, String why, Exception cause) {
        String what = request.method() + " " + request.uri().getPath() + " at node " + node;
        return write
                ? problem(
                        ApiException.Kind.UNKNOWN,
                        what + " may or may not have been done: " + why + ".",
                        "Check holdfast status and holdfast jobs before you repeat it.",
                        cause)
                : problem(
                        ApiException.Kind.UNAVAILABLE,
                        what + " was not answered: " + why + ".",
                        "Try again, or ask another node.",
                        cause);
    }

    private static ApiException problem(
            ApiException.Kind kind, String message, String next, Throwable cause) {
        return new ApiException(kind, message, next, null, null, cause);
    }

    private Object parse(HttpResponse<String> answer, boolean write, Type type) {
        try {
            return ApiJson.read(answer.body(), type);
        } catch (JsonProcessingException e) {
            throw problem(
                    write ? ApiException.Kind.UNKNOWN : ApiException.Kind.FAILED,
                    "Node " + node + " sent an invalid response: " + e.getOriginalMessage(),
                    "Compare the versions of node and command.",
                    e);
        }
    }

    private ApiException error(HttpResponse<String> answer, boolean write) {
        try {
            ErrorView view = (ErrorView) ApiJson.read(answer.body(), ErrorView.class);
            return new ApiException(view, null);
        } catch (JsonProcessingException | RuntimeException e) {
            boolean certain = !write || answer.statusCode() < 500;
            return problem(
                    certain ? ApiException.Kind.FAILED : ApiException.Kind.UNKNOWN,
                    "Node " + node + " answered HTTP " + answer.statusCode() + " without a reason.",
                    "See that node's log.",
                    e);
        }
    }
}
