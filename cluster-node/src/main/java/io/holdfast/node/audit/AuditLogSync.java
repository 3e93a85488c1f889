package io.holdfast.node.audit;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.replication.state.AuditChain;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.NotedDeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs this node's audit log: archives the cluster state's chain, fetches older parts from peers, submits spooled entries. While nothing
 * changes, a round touches neither disk nor network. Thread-safe; rounds are made by one thread.
 */
public final class AuditLogSync implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLogSync.class);
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(200);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(30);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(3);

    /** Delay before requesting a part that no peer had, unless the set of reachable peers changes. */
    private static final Duration REFETCH_DELAY = Duration.ofMinutes(10);

    private static final int MAX_PARTS_PER_ROUND = 4;

    private final AuditPeers peers;
    private final AuditSpool spool;
    private final AuditArchive archive;
    private final InstantSource clock;

    /** Parts whose files fail verification, each with the earliest time to fetch it. */
    private final Map<Long, Instant> partsToRepair = new java.util.concurrent.ConcurrentSkipListMap<>();

    private final Object appendLock = new Object();
    private List<String> lastReachablePeers = List.of();
    private AuditChain archivedChain = AuditChain.EMPTY;
    private Epoch archivedEpoch = ClusterState.NO_EPOCH;
    private boolean carryOverPending = true;
    private volatile String diskProblem = "";
    private volatile String submitProblem = "";
    private @Nullable Thread thread;

    /**
     * Does nothing until {@link #start}.
     *
     * @param folder holds the archive
     */
    public AuditLogSync(Path folder, AuditSpool spool, AuditPeers peers, InstantSource clock) {
        this.archive = new AuditArchive(folder);
        this.spool = spool;
        this.peers = peers;
        this.clock = clock;
    }

    public AuditApi api() {
        return new AuditService(this, archive, spool, peers);
    }

    /** Starts the background thread that runs the sync rounds. */
    public void start(IdleBackoff backoff) {
        thread = Thread.ofVirtual().name("audit").start(() -> {
            try {
                while (true) {
                    Duration pause = runRound() ? BUSY_INTERVAL : RETRY_DELAY;
                    backoff.sleep(pause, isFetching() ? pause : IDLE_INTERVAL);
                }
            } catch (InterruptedException e) {
                LOG.debug("stopped");
            }
        });
    }

    /**
     * Runs one bounded round of work.
     *
     * @return false if a step failed
     */
    boolean runRound() {
        try {
            if (peers.state().isSeeded()) {
                AuditChain chain = peers.state().auditChain();
                try {
                    chain = archiveChain();
                    fetchParts();
                    diskProblem = "";
                } catch (IOException e) {
                    recordFailure(e); // submitting the spooled entries matters even more now
                }
                spool.removeCommitted(chain);
                submitPending(chain);
            }
            submitProblem = "";
            return diskProblem.isEmpty();
        } catch (ApiException e) {
            submitProblem = String.valueOf(e.getMessage());
        } catch (IOException | RuntimeException e) {
            recordFailure(e);
        }
        return false;
    }

    private void recordFailure(Exception e) {
        if (diskProblem.isEmpty() && !Thread.currentThread().isInterrupted()) {
            LOG.error("Cannot write the audit log; retrying", e);
        }
        diskProblem = e.toString();
    }

    /** Returns a health fact while this node cannot write the audit log. */
    public Stream<HealthChecks.Fact> healthFacts() {
        return problem().stream().map(why -> new HealthChecks.Fact.AuditNotKept(peers.nodeId(), why));
    }

    Optional<String> problem() {
        return Stream.of(diskProblem, spool.problem()).filter(p -> !p.isEmpty()).findFirst();
    }

    /** Returns why the leader has not accepted the pending entries; empty if it has, or if there is no leader. */
    String submitProblem() {
        return submitProblem;
    }

    /**
     * Writes the entries that the cluster state holds to the archive.
     *
     * @return the chain that was archived
     */
    synchronized AuditChain archiveChain() throws IOException {
        ClusterState state = peers.state();
        AuditChain chain = state.auditChain();
        if (!chain.headHash().equals(archivedChain.headHash())) {
            long first = state.epoch().equals(archivedEpoch) ? Math.max(0, archivedChain.newestPart()) : 0;
            for (long part = first; part <= chain.newestPart(); part++) {
                if (part >= chain.newestPart() - 1) {
                    archivePart(part, chain.lines(part), state);
                } else if (!archive.endsWith(part, chain.partHash(part))) {
                    repairSoon(part);
                }
            }
            archivedChain = chain;
            archivedEpoch = state.epoch();
        }
        return chain;
    }

    private synchronized void archivePart(long part, List<String> verified, ClusterState state) throws IOException {
        carryOverPending = true;
        if (archive.write(part, verified, state)) {
            LOG.warn(
                    "{} failed verification and was repaired; the old copy is in the folder 'aside'",
                    archive.file(part));
            spool.note(
                    new Deed(
                            "node " + peers.nodeId(),
                            "mend audit log",
                            archive.file(part).getFileName().toString(),
                            Deed.Result.DONE,
                            "the file was not what the record proves; what it said is kept in the folder aside"),
                    Origin.NONE);
        }
        partsToRepair.remove(part);
    }

    /** Schedules the repair of a part's file for the next rounds. */
    void repairSoon(long part) {
        partsToRepair.put(part, Instant.EPOCH);
    }

    /**
     * Like {@link #repairSoon}, but keeps an existing delay, so that two nodes lacking a part do not query each other in a
     * loop.
     */
    void scheduleRepair(long part) {
        partsToRepair.putIfAbsent(part, Instant.EPOCH);
    }

    private boolean isFetching() {
        return partsToRepair.containsValue(Instant.EPOCH);
    }

    private void fetchParts() throws IOException {
        if (partsToRepair.isEmpty()) {
            return;
        }
        List<String> reachable =
                peers.otherNodes().stream().filter(peers::isReachable).toList();
        if (!reachable.equals(lastReachablePeers)) {
            partsToRepair.keySet().forEach(this::repairSoon);
            lastReachablePeers = reachable;
        }
        Instant now = clock.instant();
        for (long part : partsToRepair.entrySet().stream()
                .filter(e -> !e.getValue().isAfter(now))
                .map(Map.Entry::getKey)
                .limit(MAX_PARTS_PER_ROUND)
                .toList()) {
            // The first try may meet a node that is just starting.
            partsToRepair.put(
                    part, now.plus(Instant.EPOCH.equals(partsToRepair.get(part)) ? IDLE_INTERVAL : REFETCH_DELAY));
            if (archiveIfValid(part, peers.state().auditChain().lines(part))
                    || archiveIfValid(part, archive.read(part))) {
                continue;
            }
            for (String node : reachable) {
                try {
                    if (archiveIfValid(part, peers.clientFor(node).auditPart(part))) {
                        break;
                    }
                } catch (ApiException e) {
                    LOG.debug("node {} does not give part {}: {}", node, part, e.getMessage());
                }
            }
        }
    }

    /**
     * Archives the lines if they match the cluster state's hashes.
     *
     * @return whether the part no longer needs repair
     */
    private synchronized boolean archiveIfValid(long part, List<String> lines) throws IOException {
        ClusterState state = peers.state();
        if (part > state.auditChain().newestPart()) {
            partsToRepair.remove(part);
        } else if (state.auditChain().findMismatch(part, lines).isEmpty()) {
            archivePart(part, lines, state);
        }
        return !partsToRepair.containsKey(part);
    }

    private void submitPending(AuditChain chain) throws IOException {
        Optional<String> leader = peers.leader();
        if (leader.isEmpty() || peers.state().pendingSwitchover().isPresent()) {
            return;
        }
        List<NotedDeed> own = spool.oldest(StateCommand.MAX_DEEDS);
        boolean carried = own.isEmpty();
        List<NotedDeed> events = carried ? eventsToCarryOver(chain) : own;
        if (leader.get().equals(peers.nodeId())) {
            if (!events.isEmpty() || chain.size() == 0) {
                append(peers.nodeId(), events, carried);
                spool.removeCommitted(archiveChain());
            }
        } else if (!events.isEmpty()) {
            peers.clientFor(leader.get())
                    .enterDeeds(new AuditApi.NotedDeeds(
                            events.stream().map(NotedDeed::line).toList(), carried));
        }
    }

    private synchronized List<NotedDeed> eventsToCarryOver(AuditChain chain) throws IOException {
        List<NotedDeed> events =
                carryOverPending ? archive.eventsToCarryOver(chain, StateCommand.MAX_DEEDS) : List.of();
        carryOverPending = !events.isEmpty();
        return events;
    }

    /** At the leader: appends a node's events. This evicts old entries from the cluster state, so those are archived first. */
    void append(String node, List<NotedDeed> events, boolean carried) throws IOException {
        synchronized (appendLock) {
            AuditChain chain = archiveChain();
            if (chain.size() > 0 && events.stream().allMatch(d -> chain.contains(d, carried))) {
                return;
            }
            peers.submit(new StateCommand.DeedsNoted(node, events, carried));
        }
    }

    @Override
    public void close() {
        if (thread != null) {
            thread.interrupt();
            try {
                thread.join(RETRY_DELAY);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
