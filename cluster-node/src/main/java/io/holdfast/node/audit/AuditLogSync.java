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
    private static final Duration BUSY = Duration.ofMillis(200);
    private static final Duration CALM = Duration.ofSeconds(30);
    private static final Duration RETRY = Duration.ofSeconds(3);

    /** Delay before requesting a part that no peer had, unless the set of reachable peers changes. */
    private static final Duration ASK_AGAIN = Duration.ofMinutes(10);

    private static final int PARTS_A_ROUND = 4;

    private final AuditPeers peers;
    private final AuditSpool spool;
    private final AuditArchive archive;
    private final InstantSource clock;

    /** Parts whose files fail verification, each with the earliest time to fetch it. */
    private final Map<Long, Instant> wanted = new java.util.concurrent.ConcurrentSkipListMap<>();

    private final Object entering = new Object();
    private List<String> asked = List.of();
    private AuditChain filed = AuditChain.EMPTY;
    private Epoch filedIn = ClusterState.NO_EPOCH;
    private boolean mayHaveToCarry = true;
    private volatile String diskProblem = "";
    private volatile String holdUp = "";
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
        thread =
                Thread.ofVirtual()
                        .name("audit")
                        .start(() -> {
                            try {
                                while (true) {
                                    Duration pause = round() ? BUSY : RETRY;
                                    backoff.rest(pause, isFetching() ? pause : CALM);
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
    boolean round() {
        try {
            if (peers.state().isSeeded()) {
                AuditChain chain = peers.state().auditChain();
                try {
                    chain = file();
                    fetch();
                    diskProblem = "";
                } catch (IOException e) {
                    failed(e); // submitting the spooled entries matters even more now
                }
                spool.forget(chain);
                handIn(chain);
            }
            holdUp = "";
            return diskProblem.isEmpty();
        } catch (ApiException e) {
            holdUp = String.valueOf(e.getMessage());
        } catch (IOException | RuntimeException e) {
            failed(e);
        }
        return false;
    }

    private void failed(Exception e) {
        if (diskProblem.isEmpty() && !Thread.currentThread().isInterrupted()) {
            LOG.error("Cannot write the audit log; retrying", e);
        }
        diskProblem = e.toString();
    }

    /** Returns a health fact while this node cannot write the audit log. */
    public Stream<HealthChecks.Fact> facts() {
        return problem().stream().map(why -> new HealthChecks.Fact.AuditNotKept(peers.self(), why));
    }

    Optional<String> problem() {
        return Stream.of(diskProblem, spool.problem()).filter(p -> !p.isEmpty()).findFirst();
    }

    /** Returns why the leader has not accepted the pending entries; empty if it has, or if there is no leader. */
    String holdUp() {
        return holdUp;
    }

    /**
     * Writes the entries that the cluster state holds to the archive.
     *
     * @return the chain that was archived
     */
    synchronized AuditChain file() throws IOException {
        ClusterState state = peers.state();
        AuditChain chain = state.auditChain();
        if (!chain.head().equals(filed.head())) {
            long first = state.epoch().equals(filedIn) ? Math.max(0, filed.newestPart()) : 0;
            for (long part = first; part <= chain.newestPart(); part++) {
                if (part >= chain.newestPart() - 1) {
                    write(part, chain.lines(part), state);
                } else if (!archive.endsWith(part, chain.seal(part))) {
                    mend(part);
                }
            }
            filed = chain;
            filedIn = state.epoch();
        }
        return chain;
    }

    private synchronized void write(long part, List<String> proved, ClusterState state)
            throws IOException {
        mayHaveToCarry = true;
        if (archive.write(part, proved, state)) {
            LOG.warn(
                    "{} failed verification and was repaired; the old copy is in the folder 'aside'",
                    archive.file(part));
            spool.note(
                    new Deed(
                            "node " + peers.self(),
                            "mend audit log",
                            archive.file(part).getFileName().toString(),
                            Deed.Result.DONE,
                            "the file was not what the record proves; what it said is kept in the folder aside"),
                    Origin.NONE);
        }
        wanted.remove(part);
    }

    /** Schedules the repair of a part's file for the next rounds. */
    void mend(long part) {
        wanted.put(part, Instant.EPOCH);
    }

    /**
     * Like {@link #repairSoon}, but keeps an existing delay, so that two nodes lacking a part do not query each other in a
     * loop.
     */
    void suspect(long part) {
        wanted.putIfAbsent(part, Instant.EPOCH);
    }

    private boolean isFetching() {
        return wanted.containsValue(Instant.EPOCH);
    }

    private void fetch() throws IOException {
        if (wanted.isEmpty()) {
            return;
        }
        List<String> there = peers.others().stream().filter(peers::isThere).toList();
        if (!there.equals(asked)) {
            wanted.keySet().forEach(this::mend);
            asked = there;
        }
        Instant now = clock.instant();
        for (long part :
                wanted.entrySet().stream()
                        .filter(e -> !e.getValue().isAfter(now))
                        .map(Map.Entry::getKey)
                        .limit(PARTS_A_ROUND)
                        .toList()) {
            // The first try may meet a node that is just starting.
            wanted.put(part, now.plus(Instant.EPOCH.equals(wanted.get(part)) ? CALM : ASK_AGAIN));
            if (take(part, peers.state().auditChain().lines(part))
                    || take(part, archive.read(part))) {
                continue;
            }
            for (String node : there) {
                try {
                    if (take(part, peers.ask(node).auditPart(part))) {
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
    private synchronized boolean take(long part, List<String> lines) throws IOException {
        ClusterState state = peers.state();
        if (part > state.auditChain().newestPart()) {
            wanted.remove(part);
        } else if (state.auditChain().flaw(part, lines).isEmpty()) {
            write(part, lines, state);
        }
        return !wanted.containsKey(part);
    }

    private void handIn(AuditChain chain) throws IOException {
        Optional<String> leader = peers.leader();
        if (leader.isEmpty() || peers.state().draining().isPresent()) {
            return;
        }
        List<NotedDeed> own = spool.oldest(StateCommand.MAX_DEEDS);
        boolean carried = own.isEmpty();
        List<NotedDeed> deeds = carried ? toCarry(chain) : own;
        if (leader.get().equals(peers.self())) {
            if (!deeds.isEmpty() || chain.size() == 0) {
                enter(peers.self(), deeds, carried);
                spool.forget(file());
            }
        } else if (!deeds.isEmpty()) {
            peers.ask(leader.get())
                    .enterDeeds(
                            new AuditApi.NotedDeeds(
                                    deeds.stream().map(NotedDeed::line).toList(), carried));
        }
    }

    private synchronized List<NotedDeed> toCarry(AuditChain chain) throws IOException {
        List<NotedDeed> deeds =
                mayHaveToCarry ? archive.toCarry(chain, StateCommand.MAX_DEEDS) : List.of();
        mayHaveToCarry = !deeds.isEmpty();
        return deeds;
    }

    /** At the leader: appends a node's events. This evicts old entries from the cluster state, so those are archived first. */
    void enter(String node, List<NotedDeed> deeds, boolean carried) throws IOException {
        synchronized (entering) {
            AuditChain chain = file();
            if (chain.size() > 0 && deeds.stream().allMatch(d -> chain.has(d, carried))) {
                return;
            }
            peers.submit(new StateCommand.DeedsNoted(node, deeds, carried));
        }
    }

    @Override
    public void close() {
        if (thread != null) {
            thread.interrupt();
            try {
                thread.join(RETRY);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
