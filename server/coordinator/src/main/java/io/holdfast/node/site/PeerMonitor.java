package io.holdfast.node.site;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteRpcClient;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the last status that each other node has reported, and when. Polls all in parallel, bounded by {@link #POLL_TIMEOUT}.
 * Reports are hints, never authoritative. Thread-safe.
 */
public final class PeerMonitor implements SiteDependencies.PeerReports {
    /** A node that does not answer within this is not reachable. */
    static final Duration POLL_TIMEOUT = Duration.ofMillis(1500);

    private static final Logger LOG = LoggerFactory.getLogger(PeerMonitor.class);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final String nodeId;
    private final Site site;
    private final Supplier<Mbr> mbr;
    private final Supplier<Epoch> epoch;
    private final ChannelCache channels;
    private final SecurityAlarmSink alarms;
    private final InstantSource clock;
    private final long startMicros;
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final Map<String, PeerStatus> statusByNode = new ConcurrentHashMap<>();

    /**
     * The last known status of a node.
     *
     * @param description its last response; empty if it has never responded
     * @param lastSeenMicros when it last responded; 0 for never
     * @param clockOffsetMicros how far its clock was ahead of this node's at that time; 0 if unknown
     * @param reachable whether it responded to the latest poll
     * @param problem why it did not respond
     */
    public record PeerStatus(
            NodeAddress node,
            Optional<NodeDescription> description,
            long lastSeenMicros,
            long clockOffsetMicros,
            boolean reachable,
            String problem) {}

    public PeerMonitor(
            String nodeId,
            Site site,
            Supplier<Mbr> mbr,
            Supplier<Epoch> epoch,
            ChannelCache channels,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.nodeId = nodeId;
        this.site = site;
        this.mbr = mbr;
        this.epoch = epoch;
        this.channels = channels;
        this.alarms = alarms;
        this.clock = clock;
        this.startMicros = Micros.now(clock);
    }

    /** Returns a client for commands to a node, with a longer timeout than polls have. */
    public SiteRpcClient client(NodeAddress node) {
        return new SiteRpcClient(channel(node), CALL_TIMEOUT);
    }

    public io.grpc.Channel channel(NodeAddress node) {
        return channels.channel(node.site(), PeerIdentity.NODE_ROLE, node.id());
    }

    @Override
    public List<PeerStatus> pollAll() {
        List<NodeAddress> others = mbr.get().others(nodeId);
        List<Callable<PeerStatus>> calls = new ArrayList<>();
        others.forEach(node -> calls.add(() -> poll(node)));
        List<PeerStatus> answers = new ArrayList<>();
        try {
            for (Future<PeerStatus> answer : executor.invokeAll(calls)) {
                PeerStatus now = answer.get();
                statusByNode.put(now.node().id(), now);
                answers.add(now);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking the other nodes failed", e);
        }
        return answers;
    }

    private PeerStatus poll(NodeAddress node) {
        try {
            long asked = Micros.now(clock);
            NodeDescription description =
                    new SiteRpcClient(channel(node), POLL_TIMEOUT).describe(Optional.of(epoch.get()));
            requirePlausible(node, description);
            long answered = Micros.now(clock);
            long reported = description.machine().clockMicros();
            return new PeerStatus(
                    node,
                    Optional.of(description),
                    answered,
                    reported == 0 ? 0 : reported - (asked + answered) / 2,
                    true,
                    "");
        } catch (RemoteException e) {
            LOG.trace("node {} does not answer: {}", node.id(), e.getMessage());
            PeerStatus before = statusByNode.get(node.id());
            return new PeerStatus(
                    node,
                    before == null ? Optional.empty() : before.description(),
                    before == null ? 0 : before.lastSeenMicros(),
                    before == null ? 0 : before.clockOffsetMicros(),
                    false,
                    String.valueOf(e.getMessage()));
        }
    }

    /** Raises an alarm and rejects a response that has the wrong node id or an impossible epoch. */
    private void requirePlausible(NodeAddress node, NodeDescription reported) throws RemoteException {
        Epoch own = epoch.get();
        Optional<Epoch> impossible = Stream.of(reported.promise(), reported.epoch())
                .flatMap(Optional::stream)
                .filter(e -> !e.mayFollow(own))
                .findFirst();
        if (impossible.isEmpty() && reported.node().equals(node.id())) {
            return;
        }
        String kind = impossible.isPresent() ? SecurityAlarmSink.IMPOSSIBLE_EPOCH : SecurityAlarmSink.WRONG_IDENTITY;
        String message = impossible
                .map(e -> "Node " + node.id() + " says epoch " + e + ", here it is " + own)
                .orElseGet(() -> "Node " + node.id() + " calls itself " + reported.node());
        alarms.raise("node " + node.id(), kind, message);
        throw new RemoteException.Unavailable(message, null);
    }

    /** Returns the last known status of every other node. */
    @Override
    public List<PeerStatus> all() {
        return mbr.get().others(nodeId).stream()
                .map(n -> statusByNode.getOrDefault(
                        n.id(), new PeerStatus(n, Optional.empty(), 0, 0, false, "not asked yet")))
                .toList();
    }

    /** Returns the software version of each reachable node, by node id. */
    public Map<String, String> versions() {
        Map<String, String> versions = new HashMap<>();
        for (PeerStatus node : all()) {
            node.description()
                    .filter(_ -> node.reachable())
                    .ifPresent(reported -> versions.put(node.node().id(), reported.version()));
        }
        return versions;
    }

    /** Returns the status of a site's other nodes, including storage nodes. */
    public List<PeerStatus> allNodesAt(Site targetSite) {
        return all().stream()
                .filter(s -> mbr.get().allNodes(targetSite).contains(s.node()))
                .toList();
    }

    /** Returns the status of a site's other nodes, excluding storage nodes. */
    @Override
    public List<PeerStatus> membersAt(Site targetSite) {
        return all().stream()
                .filter(s -> mbr.get().nodes(targetSite).contains(s.node()))
                .toList();
    }

    /** Returns the other site; for the witness, the local site. */
    public static Site counterpartOf(Site site) {
        return site == Site.WITNESS ? Site.LOCAL : site.peer();
    }

    /** Returns when the other site last responded; empty for never. */
    @Override
    public Optional<Long> lastContactMicros() {
        return membersAt(counterpartOf(site)).stream()
                .map(PeerStatus::lastSeenMicros)
                .filter(at -> at > 0)
                .max(Long::compare);
    }

    /** Returns since when a site has been unreachable; empty while any of its nodes responds. Never before this node's start. */
    public Optional<Long> unreachableSinceMicros(Site targetSite) {
        List<PeerStatus> nodes = membersAt(targetSite);
        return nodes.stream().anyMatch(PeerStatus::reachable)
                ? Optional.empty()
                : nodes.stream()
                        .map(s -> s.lastSeenMicros() > 0 ? s.lastSeenMicros() : startMicros)
                        .max(Long::compare);
    }

    public void close() {
        executor.shutdownNow();
    }
}
