package io.holdfast.node.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ErrorView;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PieceApi.FrameList;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.api.RestRoute;
import io.holdfast.node.api.Route;
import io.holdfast.node.api.Sizes;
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
    /** The largest body that a node reads. */
    public static final int MAX_BODY_BYTES = 1 << 20;

    private static final String GZIP = "gzip";
    private static final SecureRandom RANDOM = new SecureRandom();

    private static final Duration QUICK_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration MOVE_TIMEOUT = Duration.ofMinutes(30);
    private static final TypeReference<List<String>> STRING_LIST = new TypeReference<>() {};

    private final HttpClient http;
    private final Identity identity;
    private final Endpoint node;
    private final long maxResponseBytes;
    private final String session;

    private RestClient(HttpClient http, Identity identity, Endpoint node, long maxResponseBytes, String session) {
        this.session = session;
        this.maxResponseBytes = maxResponseBytes;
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
    public RestClient reading(long maxBytes) {
        return new RestClient(http, identity, node, maxBytes, session);
    }

    /** Returns a copy for a portal, which calls with this data owner's session. */
    public RestClient within(String ownersSession) {
        return new RestClient(http, identity, node, maxResponseBytes, ownersSession);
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
        return api.cast(Proxy.newProxyInstance(
                api.getClassLoader(), new Class<?>[] {api}, (_, method, args) -> call(method, args)));
    }

    private @Nullable Object call(Method method, Object @Nullable [] args) {
        if (!method.isAnnotationPresent(Route.class)) {
            return switch (method.getName()) {
                case "hashCode" -> hashCode();
                case "equals" -> false; // proxies are never compared
                default -> "node at " + node;
            };
        }
        RestRoute route = RestRoute.of(method);
        Duration timeout = timeoutOf(route.declaration());
        if (method.getReturnType() == HealthView.class) {
            return health(timeout);
        }
        RouteCall call = RouteCall.of(route, args == null ? null : args[0]);
        if (method.getReturnType() == FrameList.class) {
            return frames(call.path(), timeout);
        }
        Type type = route.returnsText() ? STRING_LIST.getType() : method.getGenericReturnType();
        Object response = route.isRead()
                ? read(call.path(), timeout, type)
                : write(call.method(), call.path(), call.body(), timeout, type);
        return route.returnsText() ? ((List<?>) response).getFirst() : response;
    }

    private static Duration timeoutOf(Route route) {
        return switch (route.patience()) {
            case QUICK -> QUICK_TIMEOUT;
            case USUAL -> DEFAULT_TIMEOUT;
            case LONG -> LONG_TIMEOUT;
            case MOVE -> MOVE_TIMEOUT;
        };
    }

    /** Returns the node's health. Once connected, waits for the given time, since the node may be busy. */
    public HealthView health(Duration timeout) {
        // A node that is DOWN answers 503 with the same body.
        HttpResponse<String> response =
                send(newRequest("/health", timeout).GET().build(), false);
        if (response.statusCode() != 200 && response.statusCode() != 503) {
            throw toException(response.statusCode(), response.body(), false);
        }
        return (HealthView) parse(response.body(), false, HealthView.class);
    }

    /** Asks for bytes: base64 and gzip would take several times as long as decrypting the frames. */
    private Object frames(String path, Duration timeout) {
        HttpRequest request = newRequest(path, timeout)
                .setHeader("Accept", "application/json, " + FrameList.BINARY)
                .build();
        HttpResponse<byte[]> response = send(request, false, HttpResponse.BodyHandlers.ofByteArray());
        if (response.headers().allValues("Content-Type").contains(FrameList.BINARY)) {
            return FrameList.of(response.body());
        }
        String text = new String(response.body(), StandardCharsets.UTF_8);
        if (response.statusCode() != 200) {
            throw toException(response.statusCode(), text, false);
        }
        return parse(text, false, FrameList.class);
    }

    private Object read(String path, Duration timeout, Type type) {
        HttpRequest.Builder request = newRequest(path, timeout).GET();
        if (maxResponseBytes == Long.MAX_VALUE) {
            // Gzip shrinks a client list 15-fold. Skipped under a size limit, which would count
            // only compressed bytes.
            request.header("Accept-Encoding", GZIP);
        }
        HttpResponse<String> response = send(request.build(), false);
        if (response.statusCode() / 100 != 2) {
            throw toException(response.statusCode(), response.body(), false);
        }
        return parse(response.body(), false, type);
    }

    private Object write(String method, String path, @Nullable Object body, Duration timeout, Type type) {
        byte[] content = body == null ? new byte[0] : ApiJson.print(body).getBytes(StandardCharsets.UTF_8);
        Optional<SignedRequest> signed = signOrForward(method, RestRoute.PREFIX + path, content);
        HttpRequest.Builder request = signed.isPresent()
                ? newRequest(signed.get().path().substring(RestRoute.PREFIX.length()), timeout)
                        .method(method, publisher(signed.get().body()))
                : newRequest(path, timeout).method(method, publisher(content));
        signed.ifPresent(s -> s.headers().forEach(request::header));
        String from = Origin.current().onward();
        if (!from.isEmpty()) {
            request.header(Origin.HEADER, from);
        }
        HttpResponse<String> response =
                send(request.header("Content-Type", "application/json").build(), true);
        if (signed.isPresent() && !identity.isOperator()) {
            SentOn.answered();
        }
        if (response.statusCode() / 100 != 2) {
            throw toException(response.statusCode(), response.body(), true);
        }
        return parse(response.body(), true, type);
    }

    /**
     * Sends a raw request, signed if it may change something, and returns the raw response.
     *
     * @param path begins with {@code /api/v1/} and includes the query
     */
    public HttpResponse<String> relay(String method, String path, byte[] body) {
        boolean write = !method.equals("GET") && !method.equals("HEAD");
        HttpRequest.Builder request = newRequest(path.substring(RestRoute.PREFIX.length()), MOVE_TIMEOUT)
                .setHeader("Accept", "*/*")
                .header(Origin.HEADER, Origin.current().onward());
        if (write) {
            request.method(method, publisher(body)).header("Content-Type", "application/json");
            signOrForward(method, path, body).ifPresent(s -> s.headers().forEach(request::header));
        }
        return send(request.build(), write);
    }

    private static HttpRequest.BodyPublisher publisher(byte[] content) {
        if (content.length > MAX_BODY_BYTES) {
            throw ApiException.usage(
                    "These changes take %s, and one request has at most 1 MiB; nothing was changed"
                            .formatted(Sizes.of(content.length)),
                    "Divide them among several files");
        }
        return content.length == 0
                ? HttpRequest.BodyPublishers.noBody()
                : HttpRequest.BodyPublishers.ofByteArray(content);
    }

    /** Signs the request as an operator, or reuses the forwarded signature; empty if a node acts on its own behalf. */
    private Optional<SignedRequest> signOrForward(String method, String path, byte[] content) {
        if (identity.isOperator()) {
            InstantSource clock = InstantSource.system();
            return Optional.of(SignedRequest.sign(
                    identity, method, path, content, clock.instant(), Uuid7.of(clock.millis(), RANDOM)));
        }
        Optional<Caller> caller = Caller.current().filter(c -> !c.isNode());
        if (caller.isEmpty()) {
            return Optional.empty();
        }
        if (caller.get().signed() instanceof SignedRequest request
                && request.method().equals(method)
                && request.path().startsWith(RestRoute.PREFIX)) {
            return Optional.of(request);
        }
        throw ApiException.refused(
                "Refused %s %s of %s: node %s must forward it, and only forwards requests signed by an operator."
                        .formatted(method, path, caller.get(), identity.id()),
                "Send it to https://" + node + ", or use the holdfast command, which signs.");
    }

    private HttpRequest.Builder newRequest(String path, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https://" + node + RestRoute.PREFIX + path))
                .timeout(timeout)
                .header("Accept", "application/json");
        return session.isEmpty() ? request : request.header(PortalApi.SESSION, session);
    }

    private HttpResponse<String> send(HttpRequest request, boolean write) {
        return send(
                request,
                write,
                request.headers().firstValue("Accept-Encoding").isPresent()
                        ? RestClient::decompressingSubscriber
                        : HttpResponse.BodyHandlers.ofString());
    }

    private <T> HttpResponse<T> send(HttpRequest request, boolean write, HttpResponse.BodyHandler<T> body) {
        try {
            return http.send(request, HttpResponse.BodyHandlers.limiting(body, maxResponseBytes));
        } catch (ConnectException | HttpConnectTimeoutException e) {
            String reason = e.getMessage() == null ? "connection refused" : e.getMessage();
            throw apiError(
                    ApiException.Kind.UNAVAILABLE,
                    "Cannot connect to node " + node + " (" + reason + "); nothing was done.",
                    "Check that it runs: holdfast status.",
                    e);
        } catch (SSLHandshakeException e) {
            // Only a handshake failure proves that the request was not executed; later TLS errors
            // do not.
            throw apiError(
                    ApiException.Kind.UNAVAILABLE,
                    "Node %s and this command do not trust each other (%s); nothing was done."
                            .formatted(node, e.getMessage()),
                    "Check that the context belongs to an operator of this cluster, and has not expired.",
                    e);
        } catch (HttpTimeoutException e) {
            throw noResponseError(request, write, "no answer within " + formatTimeout(request), e);
        } catch (IOException e) {
            throw noResponseError(request, write, String.valueOf(e.getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw noResponseError(request, write, "interrupted", e);
        }
    }

    private static HttpResponse.BodySubscriber<String> decompressingSubscriber(HttpResponse.ResponseInfo response) {
        if (!response.headers().allValues("Content-Encoding").contains(GZIP)) {
            return HttpResponse.BodyHandlers.ofString().apply(response);
        }
        return HttpResponse.BodySubscribers.mapping(HttpResponse.BodySubscribers.ofByteArray(), packed -> {
            try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(packed), 1 << 16)) {
                return new String(in.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e); // the caller gets an IOException
            }
        });
    }

    private static String formatTimeout(HttpRequest request) {
        return request.timeout().map(t -> t.toSeconds() + " s").orElse("the time limit");
    }

    private ApiException noResponseError(HttpRequest request, boolean write, String reason, Exception cause) {
        String what = request.method() + " " + request.uri().getPath() + " at node " + node;
        return write
                ? apiError(
                        ApiException.Kind.UNKNOWN,
                        what + " may or may not have been done: " + reason + ".",
                        "Check holdfast status and holdfast jobs before you repeat it.",
                        cause)
                : apiError(
                        ApiException.Kind.UNAVAILABLE,
                        what + " was not answered: " + reason + ".",
                        "Try again, or ask another node.",
                        cause);
    }

    private static ApiException apiError(ApiException.Kind kind, String message, String next, Throwable cause) {
        return new ApiException(kind, message, next, null, null, cause);
    }

    private Object parse(String body, boolean write, Type type) {
        try {
            return ApiJson.read(body, type);
        } catch (JsonProcessingException e) {
            throw apiError(
                    write ? ApiException.Kind.UNKNOWN : ApiException.Kind.FAILED,
                    "Node " + node + " sent an invalid response: " + e.getOriginalMessage(),
                    "Compare the versions of node and command.",
                    e);
        }
    }

    private ApiException toException(int status, String body, boolean write) {
        try {
            ErrorView view = (ErrorView) ApiJson.read(body, ErrorView.class);
            return new ApiException(view, null);
        } catch (JsonProcessingException | RuntimeException e) {
            boolean certain = !write || status < 500;
            return apiError(
                    certain ? ApiException.Kind.FAILED : ApiException.Kind.UNKNOWN,
                    "Node %s answered HTTP %s without a reason.".formatted(node, status),
                    "See that node's log.",
                    e);
        }
    }
}
