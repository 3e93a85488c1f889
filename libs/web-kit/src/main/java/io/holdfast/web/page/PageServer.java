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
     * Starts a server of pages.
     *
     * @param enabled the property that their beans require
     * @param taken what is said when the port is
     */
    public static PageServer serve(String enabled, String taken, Endpoint at, Object... beans)
            throws IOException {
        ApplicationContext context =
                ApplicationContext.builder()
                        .deduceEnvironment(false)
                        .banner(false)
                        .singletons(beans)
                        .properties(settings(enabled, at))
                        .build();
        try {
            return new PageServer(context.start().getBean(EmbeddedServer.class).start());
        } catch (ServerStartupException | BeanInstantiationException e) {
            context.close();
            throw new IOException(taken + ": " + ErrorText.of(Throwables.getRootCause(e)), e);
        }
    }

    private static Map<String, Object> settings(String enabled, Endpoint at) {
        return Map.ofEntries(
                Map.entry(enabled, true),
                // Entrance judges origins; Micronaut would refuse every form at a loopback address.
                Map.entry("micronaut.server.cors.localhost-pass-through", true),
                Map.entry("micronaut.server.host", at.host()),
                Map.entry("micronaut.server.ssl.enabled", true),
                Map.entry("micronaut.server.ssl.port", at.requirePort()),
                Map.entry("micronaut.server.max-request-size", RequestBodyLimiter.LARGEST),
                Map.entry("micronaut.server.netty.max-initial-line-length", MAX_HEAD_BYTES),
                Map.entry("micronaut.server.netty.max-header-size", MAX_HEAD_BYTES),
                // The length of a compressed page would tell of the secrets in it.
                Map.entry("micronaut.server.netty.compression-threshold", -1),
                // Strangers' handshakes get one processor at most.
                Map.entry("micronaut.netty.event-loops.default.num-threads", 1),
                Map.entry("micronaut.netty.event-loops.default.shutdown-quiet-period", "0s"),
                Map.entry("micronaut.server.server-header", "holdfast"),
                Map.entry("endpoints.all.enabled", false));
    }

    /** What it serves to those who are signed in alone, as in {@code POST /jobs/{id}/cancel}; sorted. */
    public List<String> routes() {
        return server.getApplicationContext()
                .getBean(Router.class)
                .uriRoutes()
                .filter(route -> !route.getAnnotationMetadata().hasAnnotation(PublicRoute.class))
                .map(route -> route.getHttpMethodName() + " " + route.getUriMatchTemplate())
                .distinct()
                .sorted()
                .toList();
    }

    /** Cuts all connections. */
    @Override
    public void close() {
        server.stop();
    }
}
