package io.holdfast.node.site;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteRpcClient;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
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
 * Tracks the last status that each other node has reported, and when. Polls all in parallel, bounded by {@link #TIMEOUT}. Reports
 * are hints, never authoritative. Thread-safe.
 */
public final class PeerMonitor implements SiteDependencies.PeerReports {
    /** A node that does not answer within this is not reachable. */
    static final Duration TIMEOUT = Duration.ofMillis(1500);

    private static final Logger LOG = LoggerFactory.getLogger(PeerMonitor.class);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final String self;
    private final Site site;
    private final Supplier<Mbr> mbr;
    private final Supplier<Epoch> epoch;
    private final ChannelCache channels;
    private final SecurityAlarmSink alarms;
    private final InstantSource clock;
    private final long startMicros;
    private final ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor();
    private final Map<String, PeerStatus> seen = new ConcurrentHashMap<>();

    /**
     * What was seen of a node.
     *
     * @param description what it said last; empty when it never answered
     * @param atMicros when it answered last, epoch microseconds; 0 for never
     * @param aheadMicros how far its clock was ahead of this node's then; 0 when it does not say
     * @param reachable whether it answered in the newest round
     * @param problem why it did not
     */
    public record PeerStatus(
            NodeAddress node,
            Optional<NodeDescription> description,
            long atMicros,
            long aheadMicros,
            boolean reachable,
            String problem) {}

    public PeerMonitor(
            String self,
            Site site,
            Supplier<Mbr> mbr,
            Supplier<Epoch> epoch,
            ChannelCache channels,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.self = self;
        this.site = site;
        this.mbr = mbr;
        this.epoch = epoch;
        this.channels = channels;
        this.alarms = alarms;
        this.clock = clock;
        this.startMicros = nowMicros();
    }

    /** A client to a node, for calls that do something. */
    public SiteRpcClient client(NodeAddress node) {
        return new SiteRpcClient(channel(node), CALL_TIMEOUT);
    }

    public io.grpc.Channel channel(NodeAddress node) {
        return channels.channel(node.site(), PeerIdentity.NODE, node.id());
    }

    /** Asks every other node now, and remembers. */
    @Override
    public List<PeerStatus> round() {
        List<NodeAddress> others = mbr.get().others(self);
        List<Callable<PeerStatus>> questions = new ArrayList<>();
        others.forEach(node -> questions.add(() -> ask(node)));
        List<PeerStatus> answers = new ArrayList<>();
        try {
            for (Future<PeerStatus> answer : callers.invokeAll(questions)) {
                PeerStatus now = answer.get();
                seen.put(now.node().id(), now);
                answers.add(now);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking the other nodes failed", e);
        }
        return answers;
    }

    private PeerStatus ask(NodeAddress node) {
        try {
            long asked = nowMicros();
            NodeDescription description =
                    new SiteRpcClient(channel(node), TIMEOUT).describe(Optional.of(epoch.get()));
            requireBelievable(node, description);
            long answered = nowMicros();
            long said = description.machine().clockMicros();
            return new PeerStatus(
                    node,
                    Optional.of(description),
                    answered,
                    said == 0 ? 0 : said - (asked + answered) / 2,
                    true,
                    "");
        } catch (RemoteException e) {
            LOG.trace("node {} does not answer: {}", node.id(), e.getMessage());
            PeerStatus before = seen.get(node.id());
            return new PeerStatus(
                    node,
                    before == null ? Optional.empty() : before.description(),
                    before == null ? 0 : before.atMicros(),
                    before == null ? 0 : before.aheadMicros(),
                    false,
                    String.valueOf(e.getMessage()));
        }
    }

    /** What a node says of itself counts only under its own name, and in an epoch that can be. */
    private void requireBelievable(NodeAddress node, NodeDescription said) throws RemoteException {
        Epoch own = epoch.get();
        Optional<Epoch> impossible =
                Stream.of(said.promise(), said.epoch())
                        .flatMap(Optional::stream)
                        .filter(e -> !e.mayFollow(own))
                        .findFirst();
        if (impossible.isEmpty() && said.node().equals(node.id())) {
            return;
        }
        String kind =
                impossible.isPresent()
                        ? SecurityAlarmSink.IMPOSSIBLE_EPOCH
                        : SecurityAlarmSink.WRONG_IDENTITY;
        String message =
                impossible
                        .map(e -> "Node " + node.id() + " says epoch " + e + ", here it is " + own)
                        .orElseGet(() -> "Node " + node.id() + " calls itself " + said.node());
        alarms.raise("node " + node.id(), kind, message);
        throw new RemoteException.Unavailable(message, null);
    }

    private long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    /** What is known of every other node. */
    @Override
    public List<PeerStatus> all() {
        return mbr.get().others(self).stream()
                .map(n ->
                        seen.getOrDefault(
                                n.id(),
                                new PeerStatus(n, Optional.empty(), 0, 0, false, "not asked yet")))
                .toList();
    }

    /** The version that each node runs which answered in the newest round, by its id. */
    public Map<String, String> versions() {
        Map<String, String> versions = new HashMap<>();
        for (PeerStatus node : all()) {
            node.description()
                    .filter(_ -> node.reachable())
                    .ifPresent(said -> versions.put(node.node().id(), said.version()));
        }
        return versions;
    }

    /** What is known of the other nodes of a site, its storage nodes too. */
    public List<PeerStatus> at(Site which) {
        return all().stream().filter(s -> mbr.get().allNodes(which).contains(s.node())).toList();
    }

    /** What is known of the other members of a site. */
    @Override
    public List<PeerStatus> of(Site which) {
        return all().stream().filter(s -> mbr.get().nodes(which).contains(s.node())).toList();
    }

    /** The site whose contact matters: the other one; for the witness the local one. */
    public static Site across(Site site) {
        return site == Site.WITNESS ? Site.LOCAL : site.peer();
    }

    /** When the other site was heard last, epoch microseconds; empty for never. */
    @Override
    public Optional<Long> lastContactMicros() {
        return of(across(site)).stream()
                .map(PeerStatus::atMicros)
                .filter(at -> at > 0)
                .max(Long::compare);
    }

    /** Since when no node of a site answers; empty while one does. Of a site that was silent
     * before this node started, that start is all that is known. */
    public Optional<Long> silentSince(Site where) {
        List<PeerStatus> nodes = of(where);
        return nodes.stream().anyMatch(PeerStatus::reachable)
                ? Optional.empty()
                : nodes.stream()
                        .map(s -> s.atMicros() > 0 ? s.atMicros() : startMicros)
                        .max(Long::compare);
    }

    public void close() {
        callers.shutdownNow();
    }
}
