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
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

    /** After this time, a request waits for the new ranking, since the active site may have changed. */
    private static final Duration MAX_RANKING_AGE = Duration.ofSeconds(60);

    private static final Duration PERMIT_TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_NODES = 20;
    private static final long MAX_RESPONSE_BYTES = 8 << 20;

    private final Semaphore callPermits = new Semaphore(24, true);

    /** Limits calls without a session: password checks are slow, and must not use up all permits. */
    private final Semaphore anonymousPermits = new Semaphore(4, true);

    /** Limits session checks: anyone can send a cookie, and only a node can validate it. */
    private final Semaphore sessionCheckPermits = new Semaphore(4, true);

    /** Suppresses repeated warnings, since the job feed has the nodes probed all day. */
    private final AtomicReference<@Nullable String> lastWarning = new AtomicReference<>();

    private final LargeResponseLimiter responseLimiter = new LargeResponseLimiter(PERMIT_TIMEOUT);
    private final List<Endpoint> configuredNodes;
    private final NodeClient nodeClient;
    private final LongSupplier nanoClock;
    private volatile List<Endpoint> rankedNodes;
    private volatile String clusterName = "";
    private volatile String ssoHost = "";
    private CompletableFuture<?> pendingRefresh = CompletableFuture.completedFuture("");
    private long lastRefreshNanos;

    /** Creates API clients for single nodes. */
    interface NodeClient {
        /** @param session the calling owner's session; may be empty */
        <T> T apiAt(Endpoint node, Class<T> api, String session);
    }

    ApiNodeSelector(List<Endpoint> configuredNodes, NodeClient nodeClient, LongSupplier nanoClock) {
        this.configuredNodes = configuredNodes;
        this.rankedNodes = configuredNodes;
        this.nodeClient = nodeClient;
        this.nanoClock = nanoClock;
        this.lastRefreshNanos = nanoClock.getAsLong() - MAX_RANKING_AGE.toNanos();
    }

    /** Creates a selector that calls the nodes over REST. */
    static ApiNodeSelector of(List<Endpoint> nodes, Function<Endpoint, RestClient> client) {
        return new ApiNodeSelector(
                nodes,
                new NodeClient() {
                    @Override
                    public <T> T apiAt(Endpoint node, Class<T> api, String session) {
                        return client.apply(node)
                                .reading(MAX_RESPONSE_BYTES)
                                .within(session)
                                .as(api);
                    }
                },
                System::nanoTime);
    }

    /** Returns the cluster's name; empty until a node has answered. */
    String clusterName() {
        return clusterName;
    }

    /** The host at which owners sign in; empty without single sign-on. */
    String ssoHost() {
        var _ = currentRanking();
        return ssoHost;
    }

    /**
     * Returns an API proxy for the cluster. A call that fails with UNAVAILABLE had no effect, and is retried at the next node.
     *
     * @param session the owner's session; may be empty
     * @param origin the browser's address, for the audit log
     */
    <T> T proxy(Class<T> api, String session, Origin origin) {
        return api.cast(Proxy.newProxyInstance(api.getClassLoader(), new Class<?>[] {api}, (_, method, args) -> {
            var call = new Apis.Call(method, args == null ? null : args[0]);
            try (var _ = acquireCallerPermit(call, session);
                    var _ = acquire(callPermits)) {
                return origin.during(() -> callFirstAvailable(node -> call.on(nodeClient.apiAt(node, api, session))));
            }
        }));
    }

    private LargeResponseLimiter.Permit acquireCallerPermit(Apis.Call call, String session) {
        if (session.isEmpty()) {
            return acquire(anonymousPermits);
        }
        return call.name().equals("self") ? acquire(sessionCheckPermits) : responseLimiter.acquire(session);
    }

    private static LargeResponseLimiter.Permit acquire(Semaphore permits) {
        if (!Uninterruptibles.tryAcquireUninterruptibly(permits, PERMIT_TIMEOUT)) {
            throw ApiException.unavailable("The portal is busy.", "Try again in a minute.");
        }
        return permits::release;
    }

    private Object callFirstAvailable(Function<Endpoint, Object> call) {
        ApiException firstRefusal = null;
        for (Endpoint node : currentRanking()) {
            try {
                return call.apply(node);
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.UNAVAILABLE) {
                    throw e;
                }
                if (e.getCause() != null) {
                    LOG.debug("{}", e.getMessage());
                } else if (firstRefusal == null) {
                    firstRefusal = e;
                }
            }
        }
        throw firstRefusal != null
                ? firstRefusal
                : ApiException.unavailable(
                        "The portal cannot reach the backup cluster, or was denied access.",
                        "Your backups do not depend on this portal. Try again in a minute, or tell the backup team.");
    }

    private List<Endpoint> currentRanking() {
        CompletableFuture<?> needed = CompletableFuture.completedFuture("");
        synchronized (this) {
            long age = nanoClock.getAsLong() - lastRefreshNanos;
            if (age >= REFRESH_INTERVAL.toNanos() && pendingRefresh.isDone()) {
                pendingRefresh = CompletableFuture.runAsync(this::refreshRanking, Thread::startVirtualThread);
            }
            if (age >= MAX_RANKING_AGE.toNanos()) {
                needed = pendingRefresh;
            }
        }
        var _ = needed.join();
        return rankedNodes;
    }

    /** The result of probing a node; the epoch is -1 if the node did not answer. */
    private record NodeStatus(
            Endpoint node, long epoch, boolean isLeader, String cluster, String ssoHost, List<Endpoint> clusterNodes) {}

    private void refreshRanking() {
        List<NodeStatus> seen = rankedNodes.stream()
                .map(node -> CompletableFuture.supplyAsync(() -> probe(node), Thread::startVirtualThread))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .sorted(Comparator.comparingLong(NodeStatus::epoch)
                        .thenComparing(NodeStatus::isLeader)
                        .reversed())
                .toList();
        NodeStatus best = seen.getFirst();
        if (best.epoch() >= 0) {
            clusterName = best.cluster();
            ssoHost = best.ssoHost();
            Set<Endpoint> known = new LinkedHashSet<>(configuredNodes);
            known.addAll(best.clusterNodes());
            rankedNodes = Stream.concat(
                            seen.stream().filter(s -> s.epoch() >= 0).map(NodeStatus::node), known.stream())
                    .filter(known::contains)
                    .distinct()
                    .toList();
        }
        synchronized (this) {
            lastRefreshNanos = nanoClock.getAsLong();
        }
    }

    private NodeStatus probe(Endpoint node) {
        try {
            PortalApi.Greeting greeting =
                    nodeClient.apiAt(node, PortalApi.class, "").greet();
            return new NodeStatus(
                    node,
                    Epoch.parse(greeting.epoch()).encoded(),
                    greeting.leads(),
                    greeting.cluster(),
                    Objects.requireNonNullElse(greeting.provider(), ""),
                    greeting.nodes().stream()
                            .limit(MAX_NODES)
                            .map(Endpoint::parse)
                            .toList());
        } catch (ApiException | FormatException e) {
            if (node.equals(rankedNodes.getFirst())
                    && !Objects.equals(lastWarning.getAndSet(e.getMessage()), e.getMessage())) {
                LOG.warn("{}", e.getMessage());
            }
            return new NodeStatus(node, -1, false, "", "", List.of());
        }
    }
}
