package io.holdfast.node.cli.support;

import io.holdfast.common.ErrorText;
import io.holdfast.common.Retry;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.SitesView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.config.NodeStartHint;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * The client for the cluster in the operator's context. Checks all nodes' health in parallel, so a dead one causes no delay, then
 * uses the node with the highest epoch, preferring a writable one. Not thread-safe.
 */
public final class ClusterClient implements AutoCloseable {
    /** Shown when a node other than the leader has listed the backups. */
    private static final String STALE_LIST_NOTICE =
            "The active site has not answered this: there may be newer backups. See: holdfast status";

    /** How long to wait for slower nodes once a writable node has answered. */
    private static final Duration LEADER_GRACE = Duration.ofMillis(400);

    /** How long to wait for slower nodes once a read-only node has answered. Longer, since the active site may just be busy. */
    private static final Duration STANDBY_GRACE = Duration.ofMillis(1_500);

    /** Within this time, connecting to a node that is down has been refused or has timed out. */
    private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(4);

    /** How long to wait for a node that accepted the connection, if no other node answers. */
    private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(30);

    /** How long {@link #poll} uses the known leader without checking the other nodes. */
    private static final Duration LEADER_CACHE_TTL = Duration.ofSeconds(3);

    private static final int PROBE_TIMEOUT_MILLIS = 1_000;

    /** How long to wait for a site that is changing roles. An election and its confirmation take seconds. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    /** Roles that are normally transient; none of them accepts writes. */
    private static final Set<String> TRANSIENT_ROLES = Stream.of(
                    SiteRole.BOOT, SiteRole.AWAIT_CONFIRM, SiteRole.SEALING, SiteRole.PROMOTING)
            .map(SiteRole::name)
            .collect(Collectors.toUnmodifiableSet());

    private static final String STANDBY_ROLE = "STANDBY";
    private static final String HUNG_MESSAGE =
            ": accepts connections but has not answered for " + BUSY_TIMEOUT.toSeconds() + " s: overloaded or hung.";
    private static final String HUNG_ADVICE = "Try again; check that node's log, and restart it if it hangs.";

    private OperatorContext context;
    private final TlsMaterial tls;
    private final HttpClient httpClient;
    private final long maxResponseBytes =
            InServerTerminal.CURRENT.isBound() ? InServerTerminal.MAX_RESPONSE_BYTES : Long.MAX_VALUE;
    private final Consumer<String> notices;

    /** The writable node found by the last health check, at {@link #lastCheckNanos}. */
    private @Nullable NodeHealth leader;

    private long lastCheckNanos;

    /** The site layout from the last health check. */
    private SitesView sites = new SitesView(1, List.of());

    public ClusterClient(OperatorContext context, TlsMaterial tls, Consumer<String> notices) {
        this.notices = notices;
        this.context = context;
        this.tls = tls;
        this.httpClient = TlsIdentity.newHttpClient(tls);
    }

    /**
     * Creates a client with the operator's certificate.
     *
     * @param notices receives messages for the user, such as what is being waited for
     * @throws CliException if the certificate has expired, or belongs to an agent or a storage service
     */
    public static ClusterClient open(OperatorContext context, Consumer<String> notices) throws IOException {
        TlsMaterial tls = TlsMaterial.load(context.identity());
        if (Set.of(PeerIdentity.AGENT_ROLE, PeerIdentity.STORAGE_ROLE)
                .contains(tls.identity().role())) {
            // A node would close the connection without explanation, and raise an alarm.
            throw CliException.refused(
                    "The certificate in %s has role %s, which cannot run commands; nothing was done."
                            .formatted(context.identity(), tls.identity().role()),
                    "Use an operator's context: --context FILE. For a new one: holdfast operator add --help.");
        }
        java.time.Instant end = tls.chain().get(0).getNotAfter().toInstant();
        if (InstantSource.system().instant().isAfter(end)) {
            throw CliException.failed(
                    "The certificate of operator %s expired at %s.".formatted(context.operator(), end),
                    "Renew it with the passphrase: holdfast certificates renew.");
        }
        return new ClusterClient(context, tls, notices);
    }

    /** Prints a notice for the user, apart from the result. */
    public void note(String line) {
        notices.accept(line);
    }

    public OperatorContext context() {
        return context;
    }

    /** The operator's key and certificate. */
    public TlsMaterial identity() {
        return tls;
    }

    /**
     * A node and its reported health.
     *
     * @param health null if the node did not answer
     * @param timedOut whether the node neither answered nor refused the connection
     */
    public record NodeHealth(
            OperatorContext.Node node,
            NodeApi api,
            @Nullable HealthView health,
            boolean timedOut) {
        public boolean hasAnswered() {
            return health != null;
        }

        public boolean writable() {
            return health != null && health.writable();
        }

        private boolean isActiveIn(long epoch) {
            return health != null && health.role().equals("ACTIVE") && epoch() == epoch;
        }

        long epoch() {
            try {
                return health == null ? -1 : Epoch.parse(health.epoch()).encoded();
            } catch (FormatException e) {
                return 0;
            }
        }
    }

    /**
     * Checks the nodes' health in parallel, and returns them best first, unreachable last. If none answers, keeps waiting for
     * those that accepted the connection, since they may only be busy.
     */
    public List<NodeHealth> rankByHealth(List<OperatorContext.Node> nodes) {
        boolean all = nodes.equals(context.nodes());
        List<NodeHealth> seen = checkHealth(nodes, false);
        // A standby may have just reported new nodes, among them the leader.
        return all && leader == null && !nodes.equals(context.nodes()) ? checkHealth(context.nodes(), false) : seen;
    }

    /** Like {@link #rankByHealth}, but waits for busy nodes even if others have answered. */
    public List<NodeHealth> healthOfAll(List<OperatorContext.Node> nodes) {
        return checkHealth(nodes, true);
    }

    private List<NodeHealth> checkHealth(List<OperatorContext.Node> nodes, boolean needsAll) {
        List<NodeHealth> seen = new ArrayList<>();
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            ExecutorCompletionService<NodeHealth> answers = new ExecutorCompletionService<>(executor);
            List<Future<NodeHealth>> asked = new ArrayList<>();
            for (OperatorContext.Node node : nodes) {
                asked.add(answers.submit(() -> fetchHealth(node)));
            }
            long began = System.nanoTime();
            long deadline = began + HEALTH_TIMEOUT.toNanos();
            while (seen.size() < nodes.size()) {
                Future<NodeHealth> answer = answers.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (answer == null) {
                    if (deadline - began > HEALTH_TIMEOUT.toNanos()
                            || !needsAll && seen.stream().anyMatch(NodeHealth::hasAnswered)) {
                        break;
                    }
                    for (NodeHealth silent : timedOutNodes(nodes, seen)) {
                        if (!acceptsConnections(silent.node())) {

                            seen.add(new NodeHealth(silent.node(), silent.api(), null, false));
                        }
                    }
                    if (seen.size() == nodes.size()) {
                        break;
                    }
                    notices.accept(formatNodes(timedOutNodes(nodes, seen))
                            + ": accepts connections but has not answered for "
                            + HEALTH_TIMEOUT.toSeconds()
                            + " s: busy. Waiting (Ctrl-C to cancel).");
                    deadline = began + BUSY_TIMEOUT.toNanos();
                    continue;
                }
                NodeHealth one = answer.get();
                seen.removeIf(probed -> probed.node().equals(one.node()));
                seen.add(one);
                if (one.hasAnswered() && !needsAll) {
                    Duration grace = one.writable() ? LEADER_GRACE : STANDBY_GRACE;
                    deadline = Math.min(deadline, System.nanoTime() + grace.toNanos());
                }
            }
            asked.forEach(a -> a.cancel(true));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking for health never fails", e);
        }
        seen.addAll(timedOutNodes(nodes, seen));
        seen.sort(Comparator.comparing(NodeHealth::hasAnswered)
                .thenComparingLong(NodeHealth::epoch)
                .thenComparing(NodeHealth::writable)
                .reversed());
        seen.stream()
                .limit(1)
                .filter(s -> s.writable() || knowsNewerNodes(s))
                .map(NodeHealth::health)
                .filter(Objects::nonNull)
                .map(HealthView::sites)
                .filter(Objects::nonNull)
                .forEach(this::updateSites);
        leader = seen.stream().limit(1).filter(NodeHealth::writable).findFirst().orElse(null);
        lastCheckNanos = System.nanoTime();
        if (leader != null) {
            OperatorKeyringFiles.syncWithLeader(context, leader, notices);
        }
        return seen;
    }

    /** Whether a non-leader knows more nodes or newer addresses than the context. The leader may be among them. */
    private boolean knowsNewerNodes(NodeHealth node) {
        HealthView health = node.health();
        SitesView reported = health == null ? null : health.sites();
        return reported != null
                && context.nodes().stream()
                        .map(n -> new OperatorContext.Node(n.id(), n.site(), reported.current(n.rest())))
                        .allMatch(context.withNodes(reported).nodes()::contains);
    }

    /** Returns the current address of a storage service or catalog whose node may have moved, as of the last call. */
    public Endpoint currentAddress(Endpoint service) {
        return sites.current(service);
    }

    /** Saves the node list in the context, so that DR can be found once the local site is lost. */
    public void updateSites(SitesView sites) {
        this.sites = sites;
        OperatorContext now = context.withNodes(sites);
        if (now.equals(context) || now.nodes().isEmpty()) {
            return;
        }
        context = now;
        try {
            now.save();
        } catch (IOException e) {
            notices.accept(
                    "The cluster's sites have changed, and %s cannot be written (%s): with it, a failover may not find site dr."
                            .formatted(now.file(), ErrorText.of(e)));
        }
    }

    /** Returns a timed-out entry for each node that has no result yet. */
    private List<NodeHealth> timedOutNodes(List<OperatorContext.Node> nodes, List<NodeHealth> seen) {
        return nodes.stream()
                .filter(n -> seen.stream().noneMatch(s -> s.node().equals(n)))
                .map(n -> new NodeHealth(n, apiAt(n.rest()), null, true))
                .toList();
    }

    /** Returns the API of one node, which need not be in the context. It may be called from any thread. */
    public NodeApi apiAt(Endpoint rest) {
        return client(rest).api();
    }

    private RestClient client(Endpoint rest) {
        return RestClient.of(httpClient, new TlsIdentity(tls), rest).reading(maxResponseBytes);
    }

    private NodeHealth fetchHealth(OperatorContext.Node node) {
        RestClient client = client(node.rest());
        NodeApi api = client.api();
        while (true) {
            try {
                return new NodeHealth(node, api, client.health(BUSY_TIMEOUT), false);
            } catch (ApiException e) {
                if (!(e.getCause() instanceof HttpConnectTimeoutException) || !acceptsConnections(node)) {
                    return new NodeHealth(node, api, null, false);
                }
                // The node was too busy for the TLS handshake. Retry until the caller interrupts.
            }
        }
    }

    private static boolean acceptsConnections(OperatorContext.Node node) {
        URI at = URI.create("https://" + node.rest());
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(at.getHost(), at.getPort()), PROBE_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Tries each node in turn until one responds. A permanent refusal is not retried. */
    public <T> T read(Function<NodeApi, T> call) {
        return callWithRetry(call, _ -> false);
    }

    /** Like {@link #read}, but cheaper for repeated calls. The answer may come from a node that lost leadership seconds ago. */
    public <T> T poll(Function<NodeApi, T> call) {
        NodeHealth known = leader;
        if (known != null && System.nanoTime() - lastCheckNanos < LEADER_CACHE_TTL.toNanos()) {
            try {
                return call.apply(known.api());
            } catch (ApiException e) {
                // Fall back to checking all nodes.
            }
        }
        return read(call);
    }

    /**
     * Reads from the active site's leader. If there is none, reads from another node and warns that its catalog may be stale.
     *
     * @param awaitLeader whether to wait for a leader as long as a write would
     */
    public <T> T readNewest(boolean awaitLeader, Function<NodeApi, T> call) {
        List<NodeHealth> nodes = rankByHealth(context.nodes());
        Retry retry = Retry.upTo(ELECTION_TIMEOUT, RETRY_DELAY);
        while (awaitLeader && !nodes.getFirst().writable() && isLeaderExpected(nodes) && retry.tryPause()) {
            nodes = rankByHealth(context.nodes());
        }
        if (nodes.getFirst().writable()) {
            return call.apply(nodes.getFirst().api());
        }
        T answer = tryEachNode(nodes, call);
        notices.accept(STALE_LIST_NOTICE);
        return answer;
    }

    /**
     * Tries each node until one accepts. A writable node's refusal is final. So is an unknown outcome, because the next node
     * might apply the write twice. Retries for a while if the site is changing roles, since nothing was applied then.
     */
    public <T> T write(Function<NodeApi, T> call) {
        return callWithRetry(call, ClusterClient::isTransientRefusal);
    }

    public StatusView status() {
        return read(NodeApi::status);
    }

    public List<ResourceView> resources(Resource.Type type) {
        return read(api -> api.resources(type.word()));
    }

    /** Reads the resources of a type as typed views, such as {@code ClientResource::of} makes. */
    public <T> List<T> resources(Resource.Type type, Function<Resource, T> typed) {
        return resources(type).stream().map(ResourceView::toResource).map(typed).toList();
    }

    public Optional<ResourceView> findResource(Resource.Type type, String name) {
        return resources(type).stream().filter(one -> one.name().equals(name)).findFirst();
    }

    public Saved<ResourceView> put(ResourceView resource) {
        return write(api -> api.putResource(resource));
    }

    /** Writes the resources in one request. */
    public Saved<List<ResourceView>> putAll(List<ResourceView> resources) {
        return write(api -> api.change(new Requests.Changes(resources, List.of())));
    }

    /** Retries a call for a while if the cluster is starting or is electing a leader. */
    private <T> T callWithRetry(Function<NodeApi, T> call, Predicate<ApiException> isElection) {
        Retry retry = Retry.upTo(ELECTION_TIMEOUT, RETRY_DELAY);
        for (boolean notified = false; ; notified = true) {
            List<NodeHealth> nodes = rankByHealth(context.nodes());
            try {
                return tryEachNode(nodes, call);
            } catch (ApiException e) {
                boolean elects = isElection.test(e);
                if (!(elects || isStarting(e, nodes))) {
                    throw e;
                }
                if (!notified) {
                    String waitReason = elects
                            ? "The active site is %s: it is electing a leader".formatted(e.mode())
                            : "No node that answers has the cluster state yet";
                    notices.accept("%s. Waiting for up to %s s (Ctrl-C to cancel)."
                            .formatted(waitReason, ELECTION_TIMEOUT.toSeconds()));
                }
                if (!retry.tryPause()) {
                    throw e;
                }
            }
        }
    }

    /** Whether a leader may appear soon: some node answers, and some node is busy, active or changing roles. */
    private static boolean isLeaderExpected(List<NodeHealth> nodes) {
        return nodes.getFirst().hasAnswered()
                && nodes.stream().anyMatch(n -> {
                    HealthView health = n.health();
                    return health == null
                            ? n.timedOut()
                            : health.role().equals("ACTIVE") || TRANSIENT_ROLES.contains(health.role());
                });
    }

    /** Whether nothing was done because the nodes that answer have no cluster state yet. */
    private static boolean isStarting(ApiException e, List<NodeHealth> nodes) {
        List<HealthView> answers = answersOfSites(nodes).toList();
        return e.kind() == ApiException.Kind.UNAVAILABLE
                && !answers.isEmpty()
                && answers.stream()
                        .noneMatch(health ->
                                health.checks().getOrDefault("raft", "ok").equals("ok"));
    }

    /** Returns the health of each node that has answered, except the witness. */
    private static Stream<HealthView> answersOfSites(List<NodeHealth> nodes) {
        return nodes.stream()
                .filter(n -> n.node().site() != Site.WITNESS)
                .map(NodeHealth::health)
                .filter(Objects::nonNull);
    }

    private static boolean isTransientRefusal(ApiException e) {
        return e.kind() == ApiException.Kind.REFUSED && e.mode() != null && TRANSIENT_ROLES.contains(e.mode());
    }

    /** Returns the reachable nodes of the site that is to take over in a failover. */
    public List<NodeHealth> failoverCandidates(Site site) {
        List<NodeHealth> nodes = rankByHealth(context.nodes(site));
        if (nodes.isEmpty()) {
            throw CliException.failed(
                    "The context of cluster %s lists no node of site %s.".formatted(context.name(), site.word()),
                    "Name one with --host, or the other site with --site. A cluster of one site has nowhere to fail over to.");
        }
        if (!nodes.get(0).hasAnswered()) {
            if (nodes.get(0).timedOut()) {
                throw CliException.failed(formatNodes(nodes) + HUNG_MESSAGE, HUNG_ADVICE);
            }
            String restAddresses = String.join(
                    ", ",
                    context.nodes(site).stream().map(n -> n.rest().toString()).toList());
            throw CliException.failed(
                    "No node of site %s answers at %s.".formatted(site.word(), restAddresses),
                    "Start it there: %s."
                            .formatted(NodeStartHint.startCommand(
                                    nodes.getFirst().node().id())));
        }
        return nodes.stream().filter(NodeHealth::hasAnswered).toList();
    }

    private <T> T tryEachNode(List<NodeHealth> nodes, Function<NodeApi, T> call) {
        ApiException best = null;
        ApiException ofActiveSite = null;
        for (NodeHealth node : nodes) {
            try {
                return call.apply(node.api());
            } catch (ApiException e) {
                boolean isFinal = switch (e.kind()) {
                    case UNAVAILABLE -> false;
                    case REFUSED, STALE_EPOCH -> node.writable() || e.isForbidden() || e.isWaiting();
                    case NOT_FOUND, USAGE, FAILED, UNKNOWN -> true;
                };
                if (isFinal) {
                    throw e;
                }
                if (ofActiveSite == null && node.isActiveIn(nodes.getFirst().epoch())) {
                    ofActiveSite = e;
                }
                if (best == null
                        || isTransientRefusal(e)
                        || best.kind() == ApiException.Kind.UNAVAILABLE
                                && (e.kind() != ApiException.Kind.UNAVAILABLE || isHandshakeFailure(e))) {
                    best = e;
                }
            }
        }
        if (best == null) {
            throw new IllegalStateException("a context names at least one node");
        }
        if (ofActiveSite != null && isFromPassiveSite(best)) {
            // That refusal would only point to the site that has just failed, and hide why.
            throw ofActiveSite;
        }
        List<NodeHealth> timedOut = nodes.stream().filter(NodeHealth::timedOut).toList();
        if (isActiveSiteUnreachable(best, nodes) && !timedOut.isEmpty()) {
            List<NodeHealth> now = new ArrayList<>(
                    rankByHealth(timedOut.stream().map(NodeHealth::node).toList()));
            if (now.stream().anyMatch(NodeHealth::hasAnswered)) {
                nodes.stream().filter(n -> !n.timedOut()).forEach(now::add);
                return tryEachNode(now, call);
            }
        }
        if (best.kind() == ApiException.Kind.UNAVAILABLE && nodes.stream().noneMatch(NodeHealth::hasAnswered)) {
            if (!timedOut.isEmpty()) {
                throw new ApiException(best.kind(), formatNodes(timedOut) + HUNG_MESSAGE, HUNG_ADVICE);
            }
            boolean distrusted = isHandshakeFailure(best);
            String responds = distrusted ? "accepts operator " + context.operator() : "answers";
            throw ApiException.unavailable(
                    "No node of cluster %s %s (%s). %s"
                            .formatted(context.name(), responds, formatNodes(nodes), best.getMessage()),
                    distrusted
                            ? "If that operator was revoked, another one can issue new keys: holdfast operator add %s; or name another --context."
                                    .formatted(context.operator())
                            : "Start one: "
                                    + NodeStartHint.startCommand(
                                            nodes.getFirst().node().id())
                                    + "; or name another --context. A start takes some seconds.");
        }
        throw isActiveSiteUnreachable(best, nodes)
                ? new ApiException(
                        best.kind(),
                        best.getMessage(),
                        "No node of the active site answers ("
                                + formatNodes(nodes.stream()
                                        .filter(n -> !n.hasAnswered())
                                        .toList())
                                + "): start one, or, when that site is lost: holdfast failover",
                        best.epoch(),
                        best.mode(),
                        best)
                : best;
    }

    private static boolean isFromPassiveSite(ApiException e) {
        return STANDBY_ROLE.equals(e.mode()) || SiteRole.WITNESS.name().equals(e.mode());
    }

    /** Whether a node was reached, but either side rejected the other's certificate. */
    private static boolean isHandshakeFailure(ApiException e) {
        return e.getCause() instanceof SSLHandshakeException;
    }

    /** Whether a standby rejected the call or has no cluster state yet, and no node of the active site answers. */
    private static boolean isActiveSiteUnreachable(ApiException answer, List<NodeHealth> nodes) {
        return (answer.kind() == ApiException.Kind.REFUSED || answer.kind() == ApiException.Kind.UNAVAILABLE)
                && STANDBY_ROLE.equals(answer.mode())
                && answersOfSites(nodes).allMatch(health -> health.role().equals(STANDBY_ROLE));
    }

    private static String formatNodes(List<NodeHealth> nodes) {
        return String.join(
                ", ",
                nodes.stream().map(n -> n.node().id() + " " + n.node().rest()).toList());
    }

    @Override
    public void close() {
        httpClient.shutdownNow();
    }

    boolean hasOneSite() {
        return context().nodes().stream().noneMatch(node -> node.site() == Site.DR);
    }
}
