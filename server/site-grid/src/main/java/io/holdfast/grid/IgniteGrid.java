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
    private static final Duration LOOK = Duration.ofSeconds(1);

    /**
     * How many checks a reachable member may stay outside the grid, since it may be joining; also how many pass before a failed
     * node is replaced. Doubles each time, until the grid is complete.
     */
    private static final int PATIENCE = 4;

    private static final int MOST_PATIENCE = 64;

    /** Generous, because on an overloaded machine a restart would only discard the startup's progress. */
    private static final int START_LOOKS = 300;

    private final TlsMaterial tls;
    private final String self;
    private final Path work;
    private final Worker worker;
    private final SecurityAlarmSink alarms;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread keeper = Thread.ofPlatform().name("grid").daemon().unstarted(this::keep);
    private volatile NavigableMap<String, String> hosts;
    private volatile @Nullable IgniteLifecycle lifecycle;

    // Confined to the supervisor thread.
    private int patience = PATIENCE;
    private String trouble = "";

    IgniteGrid(
            TlsMaterial tls,
            Map<String, String> hosts,
            Path work,
            Worker worker,
            SecurityAlarmSink alarms) {
        this.tls = tls;
        this.self = tls.identity().id();
        this.hosts = new TreeMap<>(hosts);
        this.work = work;
        this.worker = worker;
        this.alarms = alarms;
    }

    IgniteGrid start() {
        keeper.setContextClassLoader(IgniteGrid.class.getClassLoader());
        keeper.start();
        return this;
    }

    @Override
    public void members(Map<String, String> newHosts) {
        hosts = new TreeMap<>(newHosts);
    }

    private void keep() {
        do {
            try {
                LOG.info("Left the grid: {}", live());
            } catch (IOException | RuntimeException | LinkageError e) {
                if (!trouble.equals(e.toString()) && closed.getCount() > 0) {
                    LOG.warn(
                            "The pool's grid at ports {} and {} has failed, and is started again: {}",
                            PORT,
                            PORT + 1,
                            e.getMessage());
                }
                trouble = e.toString();
                LOG.debug("Cause of the grid's failure", e);
                var _ = rests(LOOK.multipliedBy(patience));
                patience = Math.min(2 * patience, MOST_PATIENCE);
            }
        } while (closed.getCount() > 0);
    }

    /**
     * Runs one Ignite node until it must be replaced or the grid is closed.
     *
     * @return the reason why it ended
     */
    private String live() throws IOException {
        GridPeerVerifier verifier =
                new GridPeerVerifier(tls, member -> hosts.containsKey(member), alarms);
        AtomicReference<@Nullable String> failure = new AtomicReference<>();
        Consumer<String> failed = why -> failure.compareAndSet(null, why);
        String host = hosts.getOrDefault(self, "localhost");
        GridAddress address = GridAddress.of(host, others());
        SSLContext context = verifier.contexts().create();
        GridProbe probe = new GridProbe(context, address.local().getHostAddress());
        try (GridPorts ports = new GridPorts(BindAddressChooser.host(host), context, failed);
                IgniteLifecycle node =
                        new IgniteLifecycle(
                                IgniteConfigFactory.of(
                                        self,
                                        address,
                                        ports,
                                        () -> probe.open(others()),
                                        Files.createDirectories(work),
                                        verifier.contexts(),
                                        failed),
                                worker,
                                failed)) {
            lifecycle = node;
            List<String> told = List.of();
            for (int apart = 0, looks = 1; rests(LOOK); looks++) {
                if (failure.get() != null) {
                    throw new IOException(failure.get());
                }
                Optional<String> why = verifier.regret();
                if (why.isPresent()) {
                    return why.get();
                }
                if (!host.equals(hosts.getOrDefault(self, host)) || address.isGone()) {
                    return "this member's address has changed";
                }
                List<String> present = present();
                if (present.isEmpty()) {
                    if (looks > START_LOOKS) {
                        throw new IOException("it has not started in " + START_LOOKS + " seconds");
                    }
                    continue;
                }
                trouble = "";
                if (!present.equals(told)) {
                    LOG.info("The grid has {} of {}", present, hosts.keySet());
                    told = present;
                }
                patience = present.containsAll(hosts.keySet()) ? PATIENCE : patience;
                boolean split =
                        !probe.open(hosts.headMap(Collections.min(present)).values()).isEmpty();
                apart = split ? apart + 1 : 0;
                if (apart > patience) {
                    patience = Math.min(2 * patience, MOST_PATIENCE);
                    return "it is split, and this member joins the other part";
                }
            }
            return "this storage no longer needs it";
        } finally {
            lifecycle = null;
        }
    }

    /** The hosts of the other members, by name. */
    private Collection<String> others() {
        NavigableMap<String, String> others = new TreeMap<>(hosts);
        others.remove(self);
        return others.values();
    }

    /** @return false if the grid was closed */
    private boolean rests(Duration time) {
        try {
            return !closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            return false;
        }
    }

    @Nullable Ignite ignite() {
        IgniteLifecycle now = lifecycle;
        return now == null ? null : now.node();
    }

    @Override
    public List<String> present() {
        Ignite node = ignite();
        try {
            return node == null
                    ? List.of()
                    : node.cluster().nodes().stream()
                            .sorted(Comparator.comparingLong(ClusterNode::order))
                            .map(one -> one.consistentId().toString())
                            .filter(hosts::containsKey)
                            .toList();
        } catch (IllegalStateException stopping) {
            return List.of();
        }
    }

    @Override
    public GridTask execute(TaskKind kind, byte[] order, Collection<String> members) {
        GridTask task = new GridTask(members);
        Ignite node = ignite();
        if (node == null) {
            task.fail("the grid node of storage " + self + " does not run");
        } else if (order.length > MAX_BYTES) {
            task.fail(order.length + " bytes exceed the grid's message size limit");
        } else {
            // Ignite connects on the calling thread, and would block it on a stalled member.
            Thread.startVirtualThread(() -> run(node, new MemberTask(kind, task), order, task));
        }
        return task;
    }

    private static void run(Ignite node, MemberTask mapper, byte[] order, GridTask task) {
        try {
            ComputeTaskFuture<Boolean> running = node.compute().executeAsync(mapper, order);
            task.onCancel(() -> Thread.startVirtualThread(() -> cancel(running)));
            var _ = running.get();
            task.fail("the task ended without a result from this member");
        } catch (RuntimeException e) {
            task.fail(String.valueOf(e.getMessage()));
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
            var _ = keeper.join(Duration.ofSeconds(10));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
