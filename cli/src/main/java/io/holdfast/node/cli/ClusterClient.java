package io.holdfast.node.cli;

import io.holdfast.common.ErrorText;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.SitesView;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.config.NodeStartHint;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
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
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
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
final class ClusterClient implements AutoCloseable {
    /** Shown when a node other than the leader has listed the backups. */
    private static final String BEHIND =
            "The active site has not answered this: there may be newer backups. See: holdfast status";

    /** How long to wait for slower nodes once a writable node has answered. */
    private static final Duration GRACE = Duration.ofMillis(400);

    /** How long to wait for slower nodes once a read-only node has answered. Longer, since the active site may just be busy. */
    private static final Duration STANDBY_GRACE = Duration.ofMillis(1_500);

    /** Within this time, connecting to a node that is down has been refused or has timed out. */
    private static final Duration USUAL = Duration.ofSeconds(4);

    /** How long to wait for a node that accepted the connection, if no other node answers. */
    private static final Duration BUSY = Duration.ofSeconds(30);

    /** How long {@link #poll} uses the known leader without checking the other nodes. */
    private static final Duration TRUSTED = Duration.ofSeconds(3);

    private static final int PROBE_MILLIS = 1_000;

    /** How long to wait for a site that is changing roles. An election and its confirmation take seconds. */
    private static final Duration SETTLING = Duration.ofSeconds(20);

    private static final long PAUSE_MILLIS = 500;

    /** Roles that are normally transient; none of them accepts writes. */
    private static final Set<String> PASSING =
            Stream.of(SiteRole.BOOT, SiteRole.AWAIT_CONFIRM, SiteRole.SEALING, SiteRole.PROMOTING)
                    .map(SiteRole::name)
                    .collect(Collectors.toUnmodifiableSet());

    private static final String STANDBY = "STANDBY";
    private static final String HANGS =
            ": accepts connections but has not answered for "
                    + BUSY.toSeconds()
                    + " s: overloaded or hung.";
    private static final String NEXT_WHEN_IT_HANGS =
            "Try again; check that node's log, and restart it if it hangs.";

    private OperatorContext context;
    private final TlsMaterial tls;
    private final HttpClient pool;
    private final long answerBytes =
            InServerCommandRunner.isCurrent() ? InServerCommandRunner.ANSWER_BYTES : Long.MAX_VALUE;
    private final Consumer<String> notes;

    /** The writable node found by the last health check, at {@link #lastCheckNanos}. */
    private @Nullable NodeHealth leader;

    private long lookedNanos;

    /** The site layout from the last health check. */
    private SitesView sites = new SitesView(1, List.of());

    ClusterClient(OperatorContext context, TlsMaterial tls, Consumer<String> notes) {
        this.notes = notes;
        this.context = context;
        this.tls = tls;
        this.pool = TlsIdentity.pool(tls);
    }

    /**
     * Creates a client with the operator's certificate.
     *
     * @param notices receives messages for the user, such as what is being waited for
     * @throws CliException if the certificate has expired, or belongs to an agent or a storage service
     */
    static ClusterClient open(OperatorContext context, Consumer<String> notes) throws IOException {
        TlsMaterial tls = TlsMaterial.load(context.identity());
        if (Set.of(PeerIdentity.AGENT, PeerIdentity.STORAGE).contains(tls.identity().role())) {
            // A node would close the connection without explanation, and raise an alarm.
            throw new CliException(
                    ExitCode.REFUSED,
                    "The certificate in "
                            + context.identity()
                            + " has role "
                            + tls.identity().role()
                            + ", which cannot run commands; nothing was done.",
                    "Use an operator's context: --context FILE. For a new one: holdfast operator add --help.");
        }
        java.time.Instant end = tls.chain().get(0).getNotAfter().toInstant();
        if (InstantSource.system().instant().isAfter(end)) {
            throw new CliException(
                    ExitCode.FAILED,
                    "The certificate of operator "
                            + context.operator()
                            + " expired at "
                            + end
                            + ".",
                    "Renew it with the passphrase: holdfast certificates renew.");
        }
        return new ClusterClient(context, tls, notes);
    }

    /** Prints a notice for the user, apart from the result. */
    void note(String line) {
        notes.accept(line);
    }

    OperatorContext context() {
        return context;
    }

    /** The operator's key and certificate. */
    TlsMaterial identity() {
        return tls;
    }

    /**
     * A node and its reported health.
     *
     * @param health null if the node did not answer
     * @param timedOut whether the node neither answered nor refused the connection
     */
    record NodeHealth(
            OperatorContext.Node node, NodeApi api, @Nullable HealthView health, boolean silent) {
        boolean answered() {
            return health != null;
        }

        boolean writable() {
            return health != null && health.writable();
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
    List<NodeHealth> look(List<OperatorContext.Node> nodes) {
        boolean all = nodes.equals(context.nodes());
        List<NodeHealth> seen = health(nodes, false);
        // A standby may have just reported new nodes, among them the leader.
        return all && leader == null && !nodes.equals(context.nodes())
                ? health(context.nodes(), false)
                : seen;
    }

    /** Like {@link #rankByHealth}, but waits for busy nodes even if others have answered. */
    List<NodeHealth> healthOfAll(List<OperatorContext.Node> nodes) {
        return health(nodes, true);
    }

    private List<NodeHealth> health(List<OperatorContext.Node> nodes, boolean needsAll) {
        List<NodeHealth> seen = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            ExecutorCompletionService<NodeHealth> answers =
                    new ExecutorCompletionService<>(threads);
            List<Future<NodeHealth>> asked = new ArrayList<>();
            for (OperatorContext.Node node : nodes) {
                asked.add(answers.submit(() -> ask(node)));
            }
            long began = System.nanoTime();
            long deadline = began + USUAL.toNanos();
            while (seen.size() < nodes.size()) {
                Future<NodeHealth> answer =
                        answers.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (answer == null) {
                    if (deadline - began > USUAL.toNanos()
                            || !needsAll && seen.stream().anyMatch(NodeHealth::answered)) {
                        break;
                    }
                    notes.accept(
                            names(silent(nodes, seen))
                                    + ": accepts connections but has not answered for "
                                    + USUAL.toSeconds()
                                    + " s: busy. Waiting (Ctrl-C to cancel).");
                    deadline = began + BUSY.toNanos();
                    continue;
                }
                NodeHealth one = answer.get();
                seen.add(one);
                if (one.answered() && !needsAll) {
                    Duration grace = one.writable() ? GRACE : STANDBY_GRACE;
                    deadline = Math.min(deadline, System.nanoTime() + grace.toNanos());
                }
            }
            asked.forEach(a -> a.cancel(true));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking for health never fails", e);
        }
        seen.addAll(silent(nodes, seen));
        seen.sort(
                Comparator.comparing(NodeHealth::answered)
                        .thenComparingLong(NodeHealth::epoch)
                        .thenComparing(NodeHealth::writable)
                        .reversed());
        seen.stream()
                .limit(1)
                .filter(s -> s.writable() || isAhead(s))
                .map(NodeHealth::health)
                .filter(Objects::nonNull)
                .map(HealthView::sites)
                .filter(Objects::nonNull)
                .forEach(this::learn);
        leader = seen.stream().limit(1).filter(NodeHealth::writable).findFirst().orElse(null);
        lookedNanos = System.nanoTime();
        if (leader != null) {
            OperatorKeyringFiles.follow(context, leader, notes);
        }
        return seen;
    }

    /** Whether a non-leader knows more nodes or newer addresses than the context. The leader may be among them. */
    private boolean isAhead(NodeHealth node) {
        HealthView health = node.health();
        SitesView said = health == null ? null : health.sites();
        return said != null
                && context.nodes().stream()
                        .map(n ->
                                new OperatorContext.Node(n.id(), n.site(), said.current(n.rest())))
                        .allMatch(context.with(said).nodes()::contains);
    }

    /** Returns the current address of a storage service or catalog whose node may have moved, as of the last call. */
    Endpoint current(Endpoint service) {
        return sites.current(service);
    }

    /** Saves the node list in the context, so that DR can be found once the local site is lost. */
    void learn(SitesView sites) {
        this.sites = sites;
        OperatorContext now = context.with(sites);
        if (now.equals(context) || now.nodes().isEmpty()) {
            return;
        }
        context = now;
        try {
            now.save();
        } catch (IOException e) {
            notes.accept(
                    "The cluster's sites have changed, and "
                            + now.file()
                            + " cannot be written ("
                            + ErrorText.of(e)
                            + "): with it, a failover may not find site dr.");
        }
    }

    /** Returns a timed-out entry for each node that has no result yet. */
    private List<NodeHealth> silent(List<OperatorContext.Node> nodes, List<NodeHealth> seen) {
        return nodes.stream()
                .filter(n -> seen.stream().noneMatch(s -> s.node().equals(n)))
                .map(n -> new NodeHealth(n, client(n).api(), null, true))
                .toList();
    }

    private RestClient client(OperatorContext.Node node) {
        return RestClient.of(pool, new TlsIdentity(tls), node.rest()).reading(answerBytes);
    }

    private NodeHealth ask(OperatorContext.Node node) {
        RestClient client = client(node);
        NodeApi api = client.api();
        while (true) {
            try {
                return new NodeHealth(node, api, client.health(BUSY), false);
            } catch (ApiException e) {
                if (!(e.getCause() instanceof HttpConnectTimeoutException)
                        || !takesConnections(node)) {
                    return new NodeHealth(node, api, null, false);
                }
                // The node was too busy for the TLS handshake. Retry until the caller interrupts.
            }
        }
    }

    private static boolean takesConnections(OperatorContext.Node node) {
        URI at = URI.create("https://" + node.rest());
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(at.getHost(), at.getPort()), PROBE_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Tries each node in turn until one responds. A permanent refusal is not retried. */
    <T> T read(Function<NodeApi, T> call) {
        return whenSettled(call, _ -> false);
    }

    /** Like {@link #read}, but cheaper for repeated calls. The answer may come from a node that lost leadership seconds ago. */
    <T> T poll(Function<NodeApi, T> call) {
        NodeHealth known = leader;
        if (known != null && System.nanoTime() - lookedNanos < TRUSTED.toNanos()) {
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
    <T> T readNewest(boolean patient, Function<NodeApi, T> call) {
        List<NodeHealth> nodes = look(context.nodes());
        long began = System.nanoTime();
        while (patient
                && !nodes.getFirst().writable()
                && mayLeadSoon(nodes)
                && System.nanoTime() - began < SETTLING.toNanos()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
            nodes = look(context.nodes());
        }
        if (nodes.getFirst().writable()) {
            return call.apply(nodes.getFirst().api());
        }
        T answer = inTurn(nodes, call);
        notes.accept(BEHIND);
        return answer;
    }

    /**
     * Tries each node until one accepts. A writable node's refusal is final. So is an unknown outcome, because the next node
     * might apply the write twice. Retries for a while if the site is changing roles, since nothing was applied then.
     */
    <T> T write(Function<NodeApi, T> call) {
        return whenSettled(call, ClusterClient::isPassing);
    }

    /** Retries a call for a while if the cluster is starting or is electing a leader. */
    private <T> T whenSettled(Function<NodeApi, T> call, Predicate<ApiException> isElection) {
        long began = System.nanoTime();
        for (boolean told = false; ; told = true) {
            List<NodeHealth> nodes = look(context.nodes());
            try {
                return inTurn(nodes, call);
            } catch (ApiException e) {
                boolean elects = isElection.test(e);
                if (!(elects || isStarting(e, nodes))
                        || System.nanoTime() - began > SETTLING.toNanos()) {
                    throw e;
                }
                if (!told) {
                    notes.accept(
                            (elects
                                            ? "The active site is "
                                                    + e.mode()
                                                    + ": it is electing a leader"
                                            : "No node that answers has the cluster state yet")
                                    + ". Waiting for up to "
                                    + SETTLING.toSeconds()
                                    + " s (Ctrl-C to cancel).");
                }
            }
            try {
                Thread.sleep(PAUSE_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CliException(
                        ExitCode.FAILED, "Interrupted while waiting for the active site.", "");
            }
        }
    }

    /** Whether a leader may appear soon: some node answers, and some node is busy, active or changing roles. */
    private static boolean mayLeadSoon(List<NodeHealth> nodes) {
        return nodes.getFirst().answered()
                && nodes.stream()
                        .anyMatch(n -> {
                            HealthView health = n.health();
                            return health == null
                                    ? n.silent()
                                    : health.role().equals("ACTIVE")
                                            || PASSING.contains(health.role());
                        });
    }

    /** Whether nothing was done because the nodes that answer have no cluster state yet. */
    private static boolean isStarting(ApiException e, List<NodeHealth> nodes) {
        List<HealthView> answers =
                nodes.stream()
                        .filter(n -> n.node().site() != Site.WITNESS)
                        .map(NodeHealth::health)
                        .filter(Objects::nonNull)
                        .toList();
        return e.kind() == ApiException.Kind.UNAVAILABLE
                && !answers.isEmpty()
                && answers.stream()
                        .noneMatch(
                                health -> health.checks().getOrDefault("raft", "ok").equals("ok"));
    }

    private static boolean isPassing(ApiException e) {
        return e.kind() == ApiException.Kind.REFUSED
                && e.mode() != null
                && PASSING.contains(e.mode());
    }

    /** Returns the reachable nodes of the site that is to take over in a failover. */
    List<NodeHealth> standby(Site site) {
        List<NodeHealth> nodes = look(context.nodes(site));
        if (nodes.isEmpty()) {
            throw new CliException(
                    ExitCode.FAILED,
                    "The context of cluster "
                            + context.name()
                            + " lists no node of site "
                            + site.word()
                            + ".",
                    "Name one with --host, or the other site with --site. A cluster of one site has nowhere to fail over to.");
        }
        if (!nodes.get(0).answered()) {
            if (nodes.get(0).silent()) {
                throw new CliException(ExitCode.FAILED, names(nodes) + HANGS, NEXT_WHEN_IT_HANGS);
            }
            throw new CliException(
                    ExitCode.FAILED,
                    "No node of site "
                            + site.word()
                            + " answers at "
                            + String.join(
                                    ", ",
                                    context.nodes(site).stream()
                                            .map(n -> n.rest().toString())
                                            .toList())
                            + ".",
                    "Start it there: " + NodeStartHint.command(nodes.getFirst().node().id()) + ".");
        }
        return nodes.stream().filter(NodeHealth::answered).toList();
    }

    private <T> T inTurn(List<NodeHealth> nodes, Function<NodeApi, T> call) {
        ApiException best = null;
        for (NodeHealth node : nodes) {
            try {
                return call.apply(node.api());
            } catch (ApiException e) {
                boolean final_ =
                        switch (e.kind()) {
                            case UNAVAILABLE -> false;
                            case REFUSED, STALE_EPOCH ->
                                    node.writable() || e.isForbidden() || e.isWaiting();
                            case NOT_FOUND, USAGE, FAILED, UNKNOWN -> true;
                        };
                if (final_) {
                    throw e;
                }
                if (best == null
                        || isPassing(e)
                        || best.kind() == ApiException.Kind.UNAVAILABLE
                                && (e.kind() != ApiException.Kind.UNAVAILABLE || isDistrust(e))) {
                    best = e;
                }
            }
        }
        if (best == null) {
            throw new IllegalStateException("a context names at least one node");
        }
        List<NodeHealth> silent = nodes.stream().filter(NodeHealth::silent).toList();
        if (activeSiteIsAway(best, nodes) && !silent.isEmpty()) {
            List<NodeHealth> now =
                    new ArrayList<>(look(silent.stream().map(NodeHealth::node).toList()));
            if (now.stream().anyMatch(NodeHealth::answered)) {
                nodes.stream().filter(n -> !n.silent()).forEach(now::add);
                return inTurn(now, call);
            }
        }
        if (best.kind() == ApiException.Kind.UNAVAILABLE
                && nodes.stream().noneMatch(NodeHealth::answered)) {
            if (!silent.isEmpty()) {
                throw new ApiException(best.kind(), names(silent) + HANGS, NEXT_WHEN_IT_HANGS);
            }
            boolean distrusted = isDistrust(best);
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "No node of cluster "
                            + context.name()
                            + (distrusted
                                    ? " accepts operator " + context.operator() + " ("
                                    : " answers (")
                            + names(nodes)
                            + "). "
                            + best.getMessage(),
                    distrusted
                            ? "If that operator was revoked, another one can issue new keys: holdfast operator add "
                                    + context.operator()
                                    + "; or name another --context."
                            : "Start one: "
                                    + NodeStartHint.command(nodes.getFirst().node().id())
                                    + "; or name another --context. A start takes some seconds.");
        }
        throw activeSiteIsAway(best, nodes)
                ? new ApiException(
                        best.kind(),
                        best.getMessage(),
                        "No node of the active site answers ("
                                + names(nodes.stream().filter(n -> !n.answered()).toList())
                                + "): start one, or, when that site is lost: holdfast failover",
                        best.epoch(),
                        best.mode(),
                        best)
                : best;
    }

    /** Whether a node was reached, but either side rejected the other's certificate. */
    private static boolean isDistrust(ApiException e) {
        return e.getCause() instanceof SSLHandshakeException;
    }

    /** Whether a standby rejected the call or has no cluster state yet, and no node of the active site answers. */
    private static boolean activeSiteIsAway(ApiException answer, List<NodeHealth> nodes) {
        return (answer.kind() == ApiException.Kind.REFUSED
                        || answer.kind() == ApiException.Kind.UNAVAILABLE)
                && STANDBY.equals(answer.mode())
                && nodes.stream()
                        .filter(n -> n.node().site() != Site.WITNESS)
                        .map(NodeHealth::health)
                        .filter(Objects::nonNull)
                        .allMatch(health -> health.role().equals(STANDBY));
    }

    private static String names(List<NodeHealth> nodes) {
        return String.join(
                ", ", nodes.stream().map(n -> n.node().id() + " " + n.node().rest()).toList());
    }

    @Override
    public void close() {
        pool.shutdownNow();
    }

    boolean hasOneSite() {
        return context().nodes().stream().noneMatch(node -> node.site() == Site.DR);
    }
}
