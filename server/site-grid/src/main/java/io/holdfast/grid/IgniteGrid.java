package io.holdfast.grid;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.net.ssl.SSLSocket;
import org.apache.ignite.Ignite;
import org.apache.ignite.cluster.ClusterNode;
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
    private static final int KNOCK_MILLIS = 1_000;

    /** For so many looks a member may be there and not in the grid: it is joining. Doubles each time that it was in vain. */
    private static final int PATIENCE = 5;

    private static final int MOST_PATIENCE = 80;

    private static final int ASK_WHY_EACH = 60;

    /** For so many looks a node may be starting. */
    static final int START_LOOKS = 90;

    private final TlsMaterial tls;
    private final String self;
    private final Path work;
    private final Answers answers;
    private final SecurityAlarmSink alarms;
    private final int startLooks;
    private final Map<String, List<InetAddress>> addresses = new ConcurrentHashMap<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread keeper = Thread.ofPlatform().name("grid").daemon().unstarted(this::keep);
    private volatile SortedMap<String, String> hosts;
    private volatile @Nullable IgniteLifecycle lifecycle;

    // The keeper's own.
    private int patience = PATIENCE;
    private String trouble = "";

    IgniteGrid(
            TlsMaterial tls,
            Map<String, String> hosts,
            Path work,
            Answers answers,
            SecurityAlarmSink alarms,
            int startLooks) {
        this.tls = tls;
        this.self = tls.identity().id();
        this.hosts = new TreeMap<>(hosts);
        this.work = work;
        this.answers = answers;
        this.alarms = alarms;
        this.startLooks = startLooks;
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
                LOG.info("The grid is left: {}", live());
            } catch (IOException | RuntimeException e) {
                if (!trouble.equals(e.toString()) && closed.getCount() > 0) {
                    LOG.warn(
                            "The pool's grid at ports {} and {} has failed, and is started again: {}",
                            PORT,
                            PORT + 1,
                            e.getMessage());
                }
                trouble = e.toString();
                LOG.debug("In full", e);
                var _ = rests(LOOK.multipliedBy(PATIENCE));
            }
        } while (closed.getCount() > 0);
    }

    /** The life of one Ignite node. @return why it has ended */
    private String live() throws IOException {
        GridPeerVerifier verifier =
                new GridPeerVerifier(tls, member -> hosts.containsKey(member), alarms);
        AtomicReference<@Nullable String> failure = new AtomicReference<>();
        Consumer<String> failed = why -> failure.compareAndSet(null, why);
        Path folder = Files.createDirectories(work);
        resolve();
        try (GridListener listener =
                        new GridListener(
                                verifier.context(),
                                hosts.getOrDefault(self, "localhost"),
                                this::ofMember);
                IgniteLifecycle node =
                        new IgniteLifecycle(
                                IgniteConfigFactory.of(self, () -> hosts, folder, listener, failed),
                                answers,
                                failed)) {
            lifecycle = node;
            Set<String> told = Set.of();
            for (int apart = 0, looks = 1; rests(LOOK); looks++) {
                if (failure.get() != null) {
                    throw new IOException(failure.get());
                }
                resolve();
                if (looks % ASK_WHY_EACH == PATIENCE) {
                    tellWhoRefuses(listener);
                }
                Optional<String> why = verifier.regret();
                if (why.isPresent()) {
                    return why.get();
                }
                if (node.node() == null) {
                    if (looks > startLooks) {
                        throw new IOException("it has not started in " + startLooks + " seconds");
                    }
                    continue;
                }
                trouble = "";
                Set<String> present = present();
                if (!present.equals(told)) {
                    LOG.info("The grid has {} of {}", present, hosts.keySet());
                    told = present;
                }
                patience = present.containsAll(hosts.keySet()) ? PATIENCE : patience;
                boolean split =
                        hosts.headMap(Collections.min(present)).values().stream()
                                .anyMatch(host -> letsIn(listener, host));
                apart = split ? apart + 1 : 0;
                if (apart > patience) {
                    patience = Math.min(2 * patience, MOST_PATIENCE);
                    return "it is split, and this member goes over to the other part";
                }
            }
            return "this storage needs it no more";
        } finally {
            lifecycle = null;
        }
    }

    /** Here, so that no port waits for DNS. A name that is not found keeps the addresses that it had. */
    private void resolve() {
        Set<String> names = Set.copyOf(hosts.values());
        addresses.keySet().retainAll(names);
        for (String name : names) {
            try {
                addresses.put(name, List.of(InetAddress.getAllByName(name)));
            } catch (UnknownHostException e) {
                LOG.debug("A member's host is not found", e);
            }
        }
    }

    private boolean ofMember(InetAddress address) {
        return addresses.values().stream().anyMatch(ofHost -> ofHost.contains(address));
    }

    private void tellWhoRefuses(GridListener listener) {
        Map<String, String> absent = new TreeMap<>(hosts);
        absent.keySet().removeAll(present());
        absent.forEach((member, host) ->
                Thread.startVirtualThread(() -> {
                    try {
                        listener.dial(host, PORT, KNOCK_MILLIS).close();
                    } catch (GridListener.Refused e) {
                        LOG.warn(
                                "Storage {} is not in this member's grid: {}. It lets in only the addresses that it finds for {}. If this lasts, see its log and docs/ports.md",
                                member,
                                e.getMessage(),
                                hosts.get(self));
                    } catch (IOException e) {
                        LOG.debug("Storage {} is not there", member, e);
                    }
                }));
    }

    /** Whether a member's grid is there, and takes this one's certificate: who refuses it says so at once. */
    private boolean letsIn(GridListener listener, String host) {
        try (SSLSocket socket = listener.dial(host, PORT, KNOCK_MILLIS)) {
            try {
                return socket.getInputStream().read() >= 0;
            } catch (SocketTimeoutException waitsForUs) {
                return true;
            }
        } catch (IOException e) {
            return false;
        }
    }

    /** @return false when it is closed */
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

    private Map<String, ClusterNode> nodes(@Nullable Ignite node) {
        Map<String, ClusterNode> nodes = new TreeMap<>();
        try {
            if (node != null) {
                node.cluster()
                        .nodes()
                        .forEach(one -> nodes.put(one.consistentId().toString(), one));
            }
        } catch (IllegalStateException stopping) {
            LOG.trace("The grid is just being left", stopping);
        }
        nodes.keySet().retainAll(hosts.keySet());
        return nodes;
    }

    @Override
    public Set<String> present() {
        Set<String> present = new TreeSet<>(nodes(ignite()).keySet());
        present.add(self);
        return present;
    }

    @Override
    public CompletableFuture<byte[]> ask(String member, byte[] question, Duration limit) {
        return reply(member, question, limit)
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .handle((reply, failure) -> {
                    try {
                        if (failure != null) {
                            throw new IOException(
                                    failure.getMessage() == null
                                            ? "too late"
                                            : failure.getMessage(),
                                    failure);
                        }
                        return Question.answer(reply);
                    } catch (IOException e) {
                        throw new CompletionException(
                                new IOException(
                                        "Storage "
                                                + member
                                                + " has not answered: "
                                                + e.getMessage(),
                                        e));
                    }
                });
    }

    private CompletableFuture<byte[]> reply(String member, byte[] question, Duration limit) {
        if (member.equals(self)) {
            return new Question(question).answeredBy(answers);
        }
        CompletableFuture<byte[]> reply = new CompletableFuture<>();
        // Ignite connects on the thread that asks, and waits for a member that stands still.
        Thread.startVirtualThread(() -> {
            try {
                Ignite node = ignite();
                ClusterNode there = nodes(node).get(member);
                if (node == null || there == null) {
                    throw new IOException(
                            "it is not in the grid; are ports "
                                    + PORT
                                    + " and "
                                    + (PORT + 1)
                                    + " open?");
                }
                reply.complete(
                        node.compute(node.cluster().forNode(there))
                                .withNoFailover()
                                .withTimeout(limit.toMillis())
                                .call(new Question(Question.requireSmall(question))));
            } catch (IOException | RuntimeException e) {
                reply.completeExceptionally(e);
            }
        });
        return reply;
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
