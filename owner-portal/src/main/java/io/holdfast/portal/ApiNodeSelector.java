package io.holdfast.portal;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.RestClient;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.web.http.LargeResponseLimiter;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the node to ask among both sites: highest epoch first, and the leader before others. Thread-safe; blocks.
 */
final class ApiNodeSelector {
    private static final Logger LOG = LoggerFactory.getLogger(ApiNodeSelector.class);

    /** After this time, the nodes are ranked again in the background. */
    private static final Duration FRESH = Duration.ofSeconds(5);

    /** After this time, a request waits for the new ranking, since the active site may have changed. */
    private static final Duration OLD = Duration.ofSeconds(60);

    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final int MOST_NODES = 20;
    private static final long MOST_ANSWER_BYTES = 8 << 20;

    private final Semaphore calls = new Semaphore(24, true);

    /** Limits calls without a session: password checks are slow, and must not use up all permits. */
    private final Semaphore strangers = new Semaphore(4, true);

    /** Limits session checks: anyone can send a cookie, and only a node can validate it. */
    private final Semaphore unproven = new Semaphore(4, true);

    /** Suppresses repeated warnings, since the job feed has the nodes probed all day. */
    private final AtomicReference<@Nullable String> complaint = new AtomicReference<>();

    private final LargeResponseLimiter turns = new LargeResponseLimiter(PATIENCE);
    private final List<Endpoint> configured;
    private final NodeClient line;
    private final LongSupplier nanos;
    private volatile List<Endpoint> ranked;
    private volatile String name = "";
    private volatile String provider = "";
    private CompletableFuture<?> looking = CompletableFuture.completedFuture("");
    private long lookedNanos;

    /** Creates API clients for single nodes. */
    interface NodeClient {
        /** @param session the calling owner's session; may be empty */
        <T> T to(Endpoint node, Class<T> api, String session);
    }

    ApiNodeSelector(List<Endpoint> configured, NodeClient line, LongSupplier nanos) {
        this.configured = configured;
        this.ranked = configured;
        this.line = line;
        this.nanos = nanos;
        this.lookedNanos = nanos.getAsLong() - OLD.toNanos();
    }

    /** Creates a selector that calls the nodes over REST. */
    static ApiNodeSelector of(List<Endpoint> nodes, Function<Endpoint, RestClient> client) {
        return new ApiNodeSelector(
                nodes,
                new NodeClient() {
                    @Override
                    public <T> T to(Endpoint node, Class<T> api, String session) {
                        return client.apply(node)
                                .reading(MOST_ANSWER_BYTES)
                                .within(session)
                                .as(api);
                    }
                },
                System::nanoTime);
    }

    /** Returns the cluster's name; empty until a node has answered. */
    String name() {
        return name;
    }

    /** The host at which owners sign in; empty without single sign-on. */
    String provider() {
        var _ = nodes();
        return provider;
    }

    /**
     * Returns an API proxy for the cluster. A call that fails with UNAVAILABLE had no effect, and is retried at the next node.
     *
     * @param session the owner's session; may be empty
     * @param origin the browser's address, for the audit log
     */
    <T> T as(Class<T> api, String session, Origin from) {
        return api.cast(
                Proxy.newProxyInstance(
                        api.getClassLoader(),
                        new Class<?>[] {api},
                        (_, method, args) -> {
                            var call = new Apis.Call(method, args == null ? null : args[0]);
                            try (var _ = turn(call, session);
                                    var _ = enter(calls)) {
                                return from.during(
                                        () -> inTurn(node -> call.on(line.to(node, api, session))));
                            }
                        }));
    }

    private LargeResponseLimiter.Permit turn(Apis.Call call, String session) {
        if (session.isEmpty()) {
            return enter(strangers);
        }
        return call.name().equals("self") ? enter(unproven) : turns.take(session);
    }

    private static LargeResponseLimiter.Permit enter(Semaphore room) {
        if (!Uninterruptibles.tryAcquireUninterruptibly(room, PATIENCE)) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE, "The portal is busy.", "Try again in a minute.");
        }
        return room::release;
    }

    private Object inTurn(Function<Endpoint, Object> ask) {
        ApiException said = null;
        for (Endpoint node : nodes()) {
            try {
                return ask.apply(node);
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.UNAVAILABLE) {
                    throw e;
                }
                if (e.getCause() != null) {
                    LOG.debug("{}", e.getMessage());
                } else if (said == null) {
                    said = e;
                }
            }
        }
        throw said != null
                ? said
                : new ApiException(
                        ApiException.Kind.UNAVAILABLE,
                        "The portal cannot reach the backup cluster, or was denied access.",
                        "Your backups do not depend on this portal. Try again in a minute, or tell the backup team.");
    }

    private List<Endpoint> nodes() {
        CompletableFuture<?> needed = CompletableFuture.completedFuture("");
        synchronized (this) {
            long age = nanos.getAsLong() - lookedNanos;
            if (age >= FRESH.toNanos() && looking.isDone()) {
                looking = CompletableFuture.runAsync(this::look, Thread::startVirtualThread);
            }
            if (age >= OLD.toNanos()) {
                needed = looking;
            }
        }
        var _ = needed.join();
        return ranked;
    }

    /** The result of probing a node; the epoch is -1 if the node did not answer. */
    private record Seen(
            Endpoint node,
            long epoch,
            boolean leads,
            String cluster,
            String provider,
            List<Endpoint> others) {}

    private void look() {
        List<Seen> seen =
                ranked.stream()
                        .map(node ->
                                CompletableFuture.supplyAsync(
                                        () -> greet(node), Thread::startVirtualThread))
                        .toList()
                        .stream()
                        .map(CompletableFuture::join)
                        .sorted(
                                Comparator.comparingLong(Seen::epoch)
                                        .thenComparing(Seen::leads)
                                        .reversed())
                        .toList();
        Seen best = seen.getFirst();
        if (best.epoch() >= 0) {
            name = best.cluster();
            provider = best.provider();
            Set<Endpoint> known = new LinkedHashSet<>(configured);
            known.addAll(best.others());
            ranked =
                    Stream.concat(
                                    seen.stream().filter(s -> s.epoch() >= 0).map(Seen::node),
                                    known.stream())
                            .filter(known::contains)
                            .distinct()
                            .toList();
        }
        synchronized (this) {
            lookedNanos = nanos.getAsLong();
        }
    }

    private Seen greet(Endpoint node) {
        try {
            PortalApi.Greeting said = line.to(node, PortalApi.class, "").greet();
            return new Seen(
                    node,
                    Epoch.parse(said.epoch()).encoded(),
                    said.leads(),
                    said.cluster(),
                    Objects.requireNonNullElse(said.provider(), ""),
                    said.nodes().stream().limit(MOST_NODES).map(Endpoint::parse).toList());
        } catch (ApiException | FormatException e) {
            if (node.equals(ranked.getFirst())
                    && !Objects.equals(complaint.getAndSet(e.getMessage()), e.getMessage())) {
                LOG.warn("{}", e.getMessage());
            }
            return new Seen(node, -1, false, "", "", List.of());
        }
    }
}
