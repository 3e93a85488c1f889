package io.holdfast.grid;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.apache.ignite.Ignite;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.compute.ComputeTaskFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an Ignite node running. The node is stateless, so any problem is fixed by replacing it: a failure, a slow start, being
 * dropped by the others, a connected peer losing membership, or a split grid. Ignite never merges split grids, so a node that can
 * reach a member with a lower name than any in its own grid moves to that one.
 */
final class IgniteGrid implements ComputeGrid {
    private static final Logger LOG = LoggerFactory.getLogger(IgniteGrid.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /**
     * How many checks a reachable member may stay outside the grid, since it may be joining; also how many pass before a failed
     * node is replaced. Doubles each time, until the grid is complete.
     */
    private static final int MIN_BACKOFF_CHECKS = 4;

    private static final int MAX_BACKOFF_CHECKS = 64;

    /** Generous, because on an overloaded machine a restart would only discard the startup's progress. */
    private static final int MAX_STARTUP_CHECKS = 300;

    private final TlsMaterial tls;
    private final String self;
    private final Path workFolder;
    private final Worker worker;
    private final SecurityAlarmSink alarms;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread supervisor = Thread.ofPlatform().name("grid").daemon().unstarted(this::supervise);
    private volatile NavigableMap<String, String> hostsByMember;
    private volatile @Nullable IgniteLifecycle lifecycle;

    // Confined to the supervisor thread.
    private int backoffChecks = MIN_BACKOFF_CHECKS;
    private String lastError = "";

    IgniteGrid(
            TlsMaterial tls,
            Map<String, String> hostsByMember,
            Path workFolder,
            Worker worker,
            SecurityAlarmSink alarms) {
        this.tls = tls;
        this.self = tls.identity().id();
        this.hostsByMember = new TreeMap<>(hostsByMember);
        this.workFolder = workFolder;
        this.worker = worker;
        this.alarms = alarms;
    }

    IgniteGrid start() {
        supervisor.setContextClassLoader(IgniteGrid.class.getClassLoader());
        supervisor.start();
        return this;
    }

    @Override
    public void setMembers(Map<String, String> newHosts) {
        hostsByMember = new TreeMap<>(newHosts);
    }

    private void supervise() {
        do {
            try {
                LOG.info("Left the grid: {}", runNode());
            } catch (IOException | RuntimeException | LinkageError e) {
                if (!lastError.equals(e.toString()) && closed.getCount() > 0) {
                    LOG.warn(
                            "The pool's grid at ports {} and {} has failed, and is started again: {}",
                            PORT,
                            PORT + 1,
                            e.getMessage());
                }
                lastError = e.toString();
                LOG.debug("Cause of the grid's failure", e);
                var _ = sleepUnlessClosed(CHECK_INTERVAL.multipliedBy(backoffChecks));
                backoffChecks = Math.min(2 * backoffChecks, MAX_BACKOFF_CHECKS);
            }
        } while (closed.getCount() > 0);
    }

    /**
     * Runs one Ignite node until it must be replaced or the grid is closed.
     *
     * @return the reason why it ended
     */
    private String runNode() throws IOException {
        GridPeerVerifier verifier = new GridPeerVerifier(tls, member -> hostsByMember.containsKey(member), alarms);
        AtomicReference<@Nullable String> failure = new AtomicReference<>();
        Consumer<String> failed = why -> failure.compareAndSet(null, why);
        String host = hostsByMember.getOrDefault(self, "localhost");
        GridAddress address = GridAddress.of(host, otherHosts());
        SSLContext context = verifier.newContextFactory().create();
        GridProbe probe = new GridProbe(context, address.local().getHostAddress());
        try (GridPorts ports = new GridPorts(BindAddressChooser.bindHost(host), context, failed);
                IgniteLifecycle node = new IgniteLifecycle(
                        IgniteConfigFactory.create(
                                self,
                                address,
                                ports,
                                () -> probe.joinableHosts(otherHosts()),
                                Files.createDirectories(workFolder),
                                verifier.newContextFactory(),
                                failed),
                        worker,
                        failed)) {
            lifecycle = node;
            List<String> loggedMembers = List.of();
            for (int splitChecks = 0, checks = 1; sleepUnlessClosed(CHECK_INTERVAL); checks++) {
                if (failure.get() != null) {
                    throw new IOException(failure.get());
                }
                Optional<String> why = verifier.recheckAdmitted();
                if (why.isPresent()) {
                    return why.get();
                }
                if (!host.equals(hostsByMember.getOrDefault(self, host)) || address.isGone()) {
                    return "this member's address has changed";
                }
                List<String> present = liveMembers();
                if (present.isEmpty()) {
                    if (checks > MAX_STARTUP_CHECKS) {
                        throw new IOException("it has not started in " + MAX_STARTUP_CHECKS + " seconds");
                    }
                    continue;
                }
                lastError = "";
                if (!present.equals(loggedMembers)) {
                    LOG.info("The grid has {} of {}", present, hostsByMember.keySet());
                    loggedMembers = present;
                }
                backoffChecks = present.containsAll(hostsByMember.keySet()) ? MIN_BACKOFF_CHECKS : backoffChecks;
                boolean split = !probe.joinableHosts(
                                hostsByMember.headMap(Collections.min(present)).values())
                        .isEmpty();
                splitChecks = split ? splitChecks + 1 : 0;
                if (splitChecks > backoffChecks) {
                    backoffChecks = Math.min(2 * backoffChecks, MAX_BACKOFF_CHECKS);
                    return "it is split, and this member joins the other part";
                }
            }
            return "this storage no longer needs it";
        } finally {
            lifecycle = null;
        }
    }

    /** The hosts of the other members, by name. */
    private Collection<String> otherHosts() {
        NavigableMap<String, String> others = new TreeMap<>(hostsByMember);
        others.remove(self);
        return others.values();
    }

    /** @return false if the grid was closed */
    private boolean sleepUnlessClosed(Duration time) {
        try {
            return !closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            return false;
        }
    }

    @Nullable
    Ignite ignite() {
        IgniteLifecycle now = lifecycle;
        return now == null ? null : now.node();
    }

    @Override
    public List<String> liveMembers() {
        Ignite node = ignite();
        try {
            return node == null
                    ? List.of()
                    : node.cluster().nodes().stream()
                            .sorted(Comparator.comparingLong(ClusterNode::order))
                            .map(one -> one.consistentId().toString())
                            .filter(hostsByMember::containsKey)
                            .toList();
        } catch (IllegalStateException stopping) {
            return List.of();
        }
    }

    @Override
    public GridTask execute(TaskKind kind, byte[] request, Collection<String> members) {
        GridTask task = new GridTask(members);
        Ignite node = ignite();
        if (node == null) {
            task.failAll("the grid node of storage " + self + " does not run");
        } else if (request.length > MAX_MESSAGE_BYTES) {
            task.failAll(request.length + " bytes exceed the grid's message size limit");
        } else {
            // Ignite connects on the calling thread, and would block it on a stalled member.
            Thread.startVirtualThread(() -> runTask(node, new MemberTask(kind, task), request, task));
        }
        return task;
    }

    private static void runTask(Ignite node, MemberTask mapper, byte[] request, GridTask task) {
        try {
            ComputeTaskFuture<Boolean> running = node.compute().executeAsync(mapper, request);
            task.onCancel(() -> Thread.startVirtualThread(() -> cancel(running)));
            var _ = running.get();
            task.failAll("the task ended without a result from this member");
        } catch (RuntimeException e) {
            task.failAll(String.valueOf(e.getMessage()));
        }
    }

    private static void cancel(ComputeTaskFuture<Boolean> running) {
        try {
            var _ = running.cancel();
        } catch (RuntimeException e) {
            LOG.debug("Could not cancel the task; it ends with its node", e);
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            var _ = supervisor.join(Duration.ofSeconds(10));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
