package io.holdfast.web.page;

import com.google.common.base.Throwables;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.Endpoint;
import io.holdfast.web.http.RequestBodyLimiter;
import io.micronaut.context.ApplicationContext;
import io.micronaut.context.exceptions.BeanInstantiationException;
import io.micronaut.http.server.exceptions.ServerStartupException;
import io.micronaut.runtime.server.EmbeddedServer;
import io.micronaut.web.router.Router;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The HTTPS server of the console or the portal. Its Micronaut context is its own. */
public final class PageServer implements AutoCloseable {

    private static final int MAX_HEAD_BYTES = 16 << 10;

    private final EmbeddedServer server;

    private PageServer(EmbeddedServer server) {
        this.server = server;
    }

    /**
     * Starts the server.
     *
     * @param enablingProperty the property that activates its page beans
     * @param startupError the message prefix if the server cannot start, as when the port is in use
     */
    public static PageServer start(String enablingProperty, String startupError, Endpoint endpoint, Object... beans)
            throws IOException {
        ApplicationContext context = ApplicationContext.builder()
                .deduceEnvironment(false)
                .banner(false)
                .singletons(beans)
                .properties(settings(enablingProperty, endpoint))
                .build();
        try {
            return new PageServer(context.start().getBean(EmbeddedServer.class).start());
        } catch (ServerStartupException | BeanInstantiationException e) {
            context.close();
            throw new IOException(startupError + ": " + ErrorText.of(Throwables.getRootCause(e)), e);
        }
    }

    private static Map<String, Object> settings(String enablingProperty, Endpoint endpoint) {
        return Map.ofEntries(
                Map.entry(enablingProperty, true),
                // AuthFilter checks origins; Micronaut's own check would refuse every form at a
                // loopback address.
                Map.entry("micronaut.server.cors.localhost-pass-through", true),
                Map.entry("micronaut.server.host", endpoint.host()),
                Map.entry("micronaut.server.ssl.enabled", true),
                Map.entry("micronaut.server.ssl.port", endpoint.requirePort()),
                Map.entry("micronaut.server.max-request-size", RequestBodyLimiter.MAX_BODY_BYTES),
                Map.entry("micronaut.server.netty.max-initial-line-length", MAX_HEAD_BYTES),
                Map.entry("micronaut.server.netty.max-header-size", MAX_HEAD_BYTES),
                // No compression: the length of a compressed page leaks the secrets in it (BREACH).
                Map.entry("micronaut.server.netty.compression-threshold", -1),
                // One event loop, so that anonymous handshakes use at most one core.
                Map.entry("micronaut.netty.event-loops.default.num-threads", 1),
                Map.entry("micronaut.netty.event-loops.default.shutdown-quiet-period", "0s"),
                Map.entry("micronaut.server.server-header", "holdfast"),
                Map.entry("endpoints.all.enabled", false));
    }

    /** Lists the routes that require a session, sorted, as in {@code POST /jobs/{id}/cancel}. */
    public List<String> protectedRoutes() {
        return server.getApplicationContext()
                .getBean(Router.class)
                .uriRoutes()
                .filter(route -> !route.getAnnotationMetadata().hasAnnotation(PublicRoute.class))
                .map(route -> route.getHttpMethodName() + " " + route.getUriMatchTemplate())
                .distinct()
                .sorted()
                .toList();
    }

    @Override
    public void close() {
        server.stop();
    }
}
