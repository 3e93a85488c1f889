package io.holdfast.node.rest;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.CoreApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.http.LargeResponseLimiter;
import io.holdfast.web.http.RequestBodyLimiter;
import io.micronaut.context.ApplicationContext;
import io.micronaut.context.exceptions.BeanInstantiationException;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.server.exceptions.ServerStartupException;
import io.micronaut.runtime.server.EmbeddedServer;
import io.micronaut.web.router.Router;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The HTTPS server of a node's REST API. Requests run on virtual threads and may block. Its Micronaut
 * context is its own: nothing else of the process is wired by it.
 */
public final class RestServer implements AutoCloseable {
    /** Property that the beans of this package require. */
    static final String ENABLED_PROPERTY = "holdfast.rest";

    /** How long a call waits for a permit; shorter than the client's response timeout. */
    private static final Duration PERMIT_TIMEOUT = Duration.ofSeconds(20);

    /** Large, because the URL that lists another client's backup contains a read grant. */
    private static final int MAX_LINE_BYTES = 16 << 10;

    private final ApplicationContext context;
    private final EmbeddedServer server;

    private RestServer(ApplicationContext context, EmbeddedServer server) {
        this.context = context;
        this.server = server;
    }

    /**
     * Starts the server at the configured host and port.
     *
     * @param tls of role {@code node}
     * @param alarms notified of requests that only an attacker or a faulty program sends
     * @param audit notified of requests that are refused before they become a call
     * @throws IOException when the port is taken or the host is not an address of this machine
     */
    public static RestServer start(
            NodeConfig config,
            TlsMaterial tls,
            NodeApi api,
            SecurityAlarmSink alarms,
            Audit audit,
            PortalSessionResolver sessionResolver)
            throws IOException {
        return start(
                BindAddressChooser.bindHost(config.listen().host()),
                config.listen().rest(),
                tls,
                api,
                alarms,
                audit,
                InstantSource.system(), // the clock that RestClient signs with
                sessionResolver);
    }

    /** Starts the server; port 0 means any free port. {@code clock} checks the time of operators' signatures. */
    public static RestServer start(
            String host,
            int port,
            TlsMaterial tls,
            CoreApi api,
            SecurityAlarmSink alarms,
            Audit audit,
            InstantSource clock,
            PortalSessionResolver sessionResolver)
            throws IOException {
        ApplicationContext context = ApplicationContext.builder()
                .deduceEnvironment(false)
                .banner(false)
                .singletons(
                        limitConcurrency(Apis.of(api)),
                        tls,
                        alarms,
                        audit,
                        sessionResolver,
                        new RequestSignatureCheck(tls, clock))
                .properties(Map.ofEntries(
                        Map.entry(ENABLED_PROPERTY, true),
                        Map.entry("micronaut.server.host", host),
                        Map.entry("micronaut.server.ssl.enabled", true),
                        Map.entry("micronaut.server.ssl.port", port == 0 ? -1 : port),
                        Map.entry("micronaut.server.max-request-size", RequestBodyLimiter.MAX_BODY_BYTES),
                        Map.entry("micronaut.server.netty.max-initial-line-length", MAX_LINE_BYTES),
                        Map.entry("micronaut.server.idle-timeout", "30m"),
                        Map.entry("micronaut.server.read-idle-timeout", "30m"),
                        Map.entry("micronaut.server.write-idle-timeout", "30m"),
                        Map.entry("micronaut.server.server-header", "holdfast"),
                        Map.entry("jackson.serialization-inclusion", "NON_NULL"),
                        Map.entry("endpoints.all.enabled", false)))
                .build();
        try {
            context.start();
            EmbeddedServer server = context.getBean(EmbeddedServer.class);
            server.start();
            return new RestServer(context, server);
        } catch (ServerStartupException | BeanInstantiationException e) {
            context.close();
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw new IOException(
                    "The REST API cannot listen at %s:%s: %s. Stop what holds the port, or change listen.rest in node.yml"
                            .formatted(host, port, cause.getMessage()),
                    e);
        }
    }

    /** Limits the concurrent calls of each user who is not an administrator. */
    private static NodeApi limitConcurrency(NodeApi api) {
        LargeResponseLimiter limiter = new LargeResponseLimiter(PERMIT_TIMEOUT);
        return Apis.answering(call -> {
            Optional<Caller> user =
                    Caller.current().filter(c -> !c.isNode() && !c.rights().isAdministrator());
            if (user.isEmpty()) {
                return call.on(api);
            }
            try (var _ = limiter.acquire(user.get().id())) {
                return call.on(api);
            }
        });
    }

    public int port() {
        return server.getPort();
    }

    /** Returns the served routes, such as {@code GET /api/v1/jobs/{id}}. */
    SortedSet<String> routes() {
        return context.getBean(Router.class)
                .uriRoutes()
                .filter(route -> route.getHttpMethod() != HttpMethod.HEAD)
                .map(route -> route.getHttpMethodName() + " " + route.getUriMatchTemplate())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Finishes the requests in progress, then stops. */
    @Override
    public void close() {
        server.stop();
        context.close();
    }
}
