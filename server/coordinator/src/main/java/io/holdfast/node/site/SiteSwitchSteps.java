package io.holdfast.node.site;

import com.google.protobuf.ByteString;
import io.holdfast.common.DurableFile;
import io.holdfast.common.Retry;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.replication.raft.CommandRefusedException;
import io.holdfast.replication.raft.PromotionEligibilityTracker;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftMember;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.site.SiteRpcClient;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.ReferentialIntegrity;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft and disk steps of a change of the active site: promises, log tails, lineages, the archive of what diverged. Holds no decision.
 * Blocking; thread-safe.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
public final class SiteSwitchSteps implements SiteDependencies.Steps {
    private static final Logger LOG = LoggerFactory.getLogger(SiteSwitchSteps.class);

    private static final Duration SEED_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    /** Matches the log files of closed lineages, whether or not they were handed over. */
    private static final Pattern CLOSED_LOG_PATTERN = Pattern.compile("(tail|reconciled)-[0-9a-f-]{36}");

    private final String nodeId;
    private final Site site;
    private final Supplier<Mbr> mbr;
    private final EpochGuard epochGuard;
    private final RaftHost raft;
    private final SiteAckSender ackSender;
    private final PeerMonitor peerMonitor;
    private final PromotionEligibilityTracker eligibility;
    private final Path roleFile;
    private final Path folder;

    /** The tails read for the promotion to {@link #tailsEpoch}. Also the lock for itself, that field and {@link #winningTail}. */
    private final Map<String, LogTail> tailsByMember = new TreeMap<>();

    private Optional<Epoch> tailsEpoch = Optional.empty();
    private final DivergenceHandover divergenceHandover;
    private Optional<LogTail> winningTail = Optional.empty();

    /**
     * @param eligibility decides whether a promotion may use this member's log
     * @param roleFile names this member's current lineage
     * @param folder stores the recipient of the promise, and diverged states
     */
    public SiteSwitchSteps(
            String nodeId,
            Site site,
            Supplier<Mbr> mbr,
            EpochGuard epochGuard,
            RaftHost raft,
            SiteAckSender ackSender,
            PeerMonitor peerMonitor,
            PromotionEligibilityTracker eligibility,
            Path roleFile,
            Path folder)
            throws IOException {
        this.nodeId = nodeId;
        this.site = site;
        this.mbr = mbr;
        this.epochGuard = epochGuard;
        this.raft = raft;
        this.ackSender = ackSender;
        this.peerMonitor = peerMonitor;
        this.eligibility = eligibility;
        this.roleFile = roleFile;
        this.divergenceHandover = new DivergenceHandover(nodeId, peerMonitor, this::readArchivedLog);
        this.folder = Files.createDirectories(folder);
    }

    // Promises

    /** Returns the candidate that holds this node's durable promise; an empty string if none. */
    @Override
    public String promisedTo() {
        try {
            Path file = folder.resolve("promised-to");
            if (!Files.exists(file)) {
                return "";
            }
            String epoch = epochGuard.max() + " ";
            return Files.readAllLines(file).stream()
                    .filter(line -> line.startsWith(epoch))
                    .map(line -> line.substring(epoch.length()))
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            LOG.warn("Cannot read which candidate holds the promise; it will not be granted again", e);
            return "?";
        }
    }

    /** Durably writes the candidate first, then the promise. The standing promise keeps its candidate, in case the second write fails. */
    @Override
    public void persistPromise(Epoch epoch, String candidate) throws IOException, StaleEpochException {
        Epoch standing = epochGuard.max();
        String candidates = "%s %s\n%s %s\n".formatted(epoch, candidate, standing, promisedTo());
        DurableFile.write(folder.resolve("promised-to"), candidates.getBytes(StandardCharsets.UTF_8));
        epochGuard.promise(epoch);
        ackSender.closeGateBelow(epoch);
    }

    @Override
    public Epoch askPromise(String member, String candidate, Epoch epoch) throws RemoteException {
        return peerMonitor.client(node(member)).promise(epoch, candidate).promise();
    }

    @Override
    public boolean askWitness(String witness, Set<String> lost, long term, long requestId) throws RemoteException {
        NodeAddress node = node(witness);
        return new SiteRpcClient(peerMonitor.channel(node), PeerMonitor.POLL_TIMEOUT)
                .askWitness(nodeId, lost, term, requestId);
    }

    @Override
    public void transferLeadership(UUID lineage, Site preferred) throws IOException {
        IOException failed = null;
        List<NodeAddress> nodes = new ArrayList<>(mbr.get().nodes(preferred));
        // Try the current leader first, since then only its priority changes.
        nodes.sort(Comparator.comparing(n -> !raft.leader(lineage).equals(Optional.of(n.id()))));
        for (NodeAddress node : nodes) {
            if (raft.members(lineage).stream()
                    .noneMatch(m -> m.voter() && m.nodeId().equals(node.id()))) {
                continue;
            }
            try {
                raft.transferLeadership(lineage, node.id(), Duration.ofSeconds(3));
                return;
            } catch (IOException e) {
                failed = e;
            }
        }
        throw failed == null ? new IOException("site " + preferred.word() + " has no voter in " + lineage) : failed;
    }

    private NodeAddress node(String id) {
        return mbr.get().node(id).orElseThrow(() -> new IllegalStateException("The MBR lists no node " + id));
    }

    // Log tails

    /** Reads the members' log tails. Each is complete whenever read: a member acknowledges nothing below its promised epoch. */
    @Override
    public Logs readTails(Epoch epoch, Set<String> members) throws IOException {
        Set<String> wanted = new TreeSet<>(members);
        synchronized (tailsByMember) {
            if (!tailsEpoch.equals(Optional.of(epoch))) {
                clearTails();
                tailsEpoch = Optional.of(epoch);
            }
            wanted.removeAll(tailsByMember.keySet());
        }
        List<MemberResult<LogTail>> asked = callInParallel(wanted, member -> fetchTail(member, epoch));
        synchronized (tailsByMember) {
            Map<String, String> text = new TreeMap<>();
            boolean still = tailsEpoch.equals(Optional.of(epoch));
            for (MemberResult<LogTail> one : asked) {
                one.failure().ifPresent(why -> {
                    text.put(one.member(), "not read: " + why.getMessage());
                    LOG.warn("The log of {} could not be read: {}", one.member(), why.getMessage());
                });
                if (still && one.result().isPresent()) {
                    tailsByMember.put(one.member(), one.result().get());
                }
            }
            if (!still) {
                return new Logs(Set.of(), new Epoch(0, site), "not wanted any more");
            }
            winningTail = LogTail.newest(List.copyOf(tailsByMember.values()));
            tailsByMember.forEach((of, tail) -> text.put(of, tail.lastTerm() + ":" + tail.lastIndex()));
            return new Logs(
                    Set.copyOf(tailsByMember.keySet()),
                    winningTail.map(tail -> tail.materialize().epoch()).orElse(new Epoch(0, site)),
                    text.entrySet().stream()
                            .map(e -> e.getKey() + " " + e.getValue())
                            .collect(Collectors.joining(", ")));
        }
    }

    /** Frees memory: each tail holds a whole cluster state. */
    private void clearTails() {
        synchronized (tailsByMember) {
            tailsByMember.clear();
            winningTail = Optional.empty();
            tailsEpoch = Optional.empty();
        }
    }

    private LogTail fetchTail(String member, Epoch epoch) throws IOException {
        return member.equals(nodeId)
                ? tailToPromoteFrom()
                : peerMonitor.client(node(member)).readNewestTail(epoch);
    }

    private interface MemberCall<T> {
        T call(String member) throws IOException;
    }

    private record MemberResult<T>(String member, Optional<T> result, Optional<IOException> failure) {}

    /** Calls all members in parallel, and returns each one's result or failure. */
    private static <T> List<MemberResult<T>> callInParallel(Collection<String> members, MemberCall<T> request)
            throws IOException {
        List<Callable<MemberResult<T>>> calls = new ArrayList<>();
        for (String member : members) {
            calls.add(() -> {
                try {
                    return new MemberResult<>(member, Optional.of(request.call(member)), Optional.empty());
                } catch (IOException e) {
                    return new MemberResult<>(member, Optional.empty(), Optional.of(e));
                }
            });
        }
        List<MemberResult<T>> all = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<MemberResult<T>> one : threads.invokeAll(calls)) {
                all.add(one.get());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while asking " + members, e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking " + members + " failed", e.getCause());
        }
        return all;
    }

    /** This member's log of a lineage, open or archived by {@link #closeLineages}. */
    LogTail ownTail(UUID lineage) throws IOException {
        return raft.isOpen(lineage) ? raft.readTail(lineage) : LogTailFile.read(tailFile(lineage));
    }

    /** Returns {@link #newestTail}, but refuses if this member's log may lack PROTECTED entries. */
    LogTail tailToPromoteFrom() throws IOException {
        if (!eligibility.isAdmitted()) {
            throw new SubmitException.Unavailable(
                    "Node %s has lost its log, and no leader has counted the new one yet.".formatted(nodeId), null);
        }
        return newestTail();
    }

    /**
     * Returns this member's log of its current lineage. If that is not seeded yet, returns its newest complete log, open or
     * archived (see LogTailRank).
     */
    LogTail newestTail() throws IOException {
        Optional<SiteRoleFile> now = SiteRoleFile.read(roleFile);
        if (now.isPresent() && raft.isOpen(now.get().lineage())) {
            LogTail tail =
                    raft.readTail(now.get().lineage()).withJoinedEpoch(now.get().epoch());
            if (tail.rank().isPresent()) {
                return tail;
            }
        }
        List<LogTail> ownTails = new ArrayList<>();
        for (UUID lineage : raft.openLineages()) {
            ownTails.add(raft.readTail(lineage));
        }
        try (var files = Files.list(folder)) {
            for (Path file : files.filter(f -> CLOSED_LOG_PATTERN
                            .matcher(f.getFileName().toString())
                            .matches())
                    .toList()) {
                ownTails.add(LogTailFile.read(file));
            }
        }
        return LogTail.newest(ownTails)
                .orElseThrow(() -> new SubmitException.Unavailable(
                        "Node " + nodeId + " has no complete copy of the cluster state.", null));
    }

    /** Returns the winning tail for an epoch; empty if none was read, or seeding is done. */
    private Optional<LogTail> tailToSeed(Epoch epoch) {
        synchronized (tailsByMember) {
            return tailsEpoch.equals(Optional.of(epoch)) ? winningTail : Optional.empty();
        }
    }

    private Path tailFile(UUID lineage) {
        return folder.resolve("tail-" + lineage);
    }

    // Lineages

    /** Closes and archives all lineages except one. Their tails stay readable. */
    @Override
    public synchronized void closeLineages(UUID except) throws IOException {
        for (UUID lineage : raft.openLineages()) {
            if (lineage.equals(except)) {
                continue;
            }
            if (!Files.exists(tailFile(lineage))) {
                LogTail tail = raft.readTail(lineage);
                writeLog(tail);
                LogTailFile.write(tailFile(lineage), tail);
            }
            ackSender.forget(lineage);
            raft.closeLineage(lineage);
            LOG.info("Lineage {} is closed and archived", lineage);
        }
    }

    /**
     * Saves the log's entries for the divergence report, since the fork is not known yet. The report also works without them,
     * so a failure must not keep the lineage open.
     */
    private void writeLog(LogTail tail) {
        try {
            List<LogTail.LogEntry> entries = raft.readLog(tail.lineage(), tail.lastIndex());
            if (!entries.isEmpty()) {
                LogTailFile.write(
                        logFile(tail.lineage()),
                        new LogTail(
                                tail.lineage(),
                                0,
                                entries.getFirst().index() - 1,
                                ByteString.EMPTY,
                                entries,
                                tail.lastTerm(),
                                tail.lastIndex()));
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("The log of lineage {} is not kept for its report", tail.lineage(), e);
        }
    }

    private Path logFile(UUID lineage) {
        return folder.resolve("log-" + lineage);
    }

    /** Opens an epoch's lineage on the reachable members of this site. */
    @Override
    public void openLineage(UUID lineage, Epoch epoch, int quorum) throws IOException {
        List<RaftMember> members = new ArrayList<>();
        List<String> others = new ArrayList<>();
        List<NodeAddress> siteNodes = mbr.get().nodes(site);
        members.add(raft.localMember(true, leaderPriority(siteNodes, nodeId)));
        List<PeerMonitor.PeerStatus> seen = peerMonitor.pollAll();
        for (PeerMonitor.PeerStatus peer : seen) {
            boolean ours =
                    siteNodes.stream().anyMatch(n -> n.id().equals(peer.node().id()));
            if (ours && peer.reachable()) {
                members.add(member(
                        peer.node(),
                        peer.description().orElseThrow(),
                        true,
                        leaderPriority(siteNodes, peer.node().id())));
                others.add(peer.node().id());
            }
        }
        if (members.size() < quorum) {
            throw new IOException("Only %s of %s members of site %s answer; %s are needed"
                    .formatted(members.size(), siteNodes.size(), site.word(), quorum));
        }
        RaftGroupSpec spec = new RaftGroupSpec(lineage, members);
        closeLineages(lineage);
        raft.createLineage(spec);
        for (MemberResult<Long> one :
                callInParallel(others, m -> peerMonitor.client(node(m)).openLineage(spec, epoch, false))) {
            if (one.failure().isPresent()) {
                throw one.failure().get();
            }
        }
        raft.standForElection(spec);
    }

    /** Retires the archived tail of a lineage that this member is about to rejoin with its old log (P3). */
    void prepareReopen(UUID lineage) throws IOException {
        if (raft.isOpen(lineage)) {
            return;
        }
        for (String kind : List.of("tail-", "reconciled-")) {
            Path file = folder.resolve(kind + lineage);
            if (Files.exists(file)) {
                Files.move(file, folder.resolve("reopened-" + lineage), StandardCopyOption.REPLACE_EXISTING);
                LOG.info("Lineage {} continues here with the log that was closed", lineage);
            }
        }
    }

    /** One member of the active site is preferred as leader; the others are equal. */
    public static int leaderPriority(List<NodeAddress> siteNodes, String id) {
        return siteNodes.getFirst().id().equals(id) ? 2 : 1;
    }

    public static RaftMember member(NodeAddress node, NodeDescription description, boolean voter, int priority) {
        return new RaftMember(
                node.id(), description.incarnation(), Endpoint.of(node.host(), node.raftPort()), voter, priority);
    }

    /** Seeds the new lineage from the winning tail, atomically with the epoch change. */
    @Override
    public ClusterState seed(
            UUID lineage, Epoch epoch, EpochChangeKind kind, String reason, String operator, long lastContactMicros)
            throws IOException, InterruptedException {
        Optional<LogTail> tail = tailToSeed(epoch);
        if (tail.isEmpty() && raft.isOpen(lineage) && isSeeded(raft, lineage, epoch)) {
            return raft.state(lineage);
        }
        if (tail.isEmpty()) {
            throw new IllegalStateException("no tail was read for " + epoch);
        }
        ClusterState seeded = seed(raft, tail.get(), lineage, epoch, kind, reason, operator, lastContactMicros);
        clearTails(); // the lineage has it now
        return seeded;
    }

    /** Seeds a new lineage from a tail, retrying while the group elects its leader. */
    public static ClusterState seed(
            RaftHost raft,
            LogTail tail,
            UUID lineage,
            Epoch epoch,
            EpochChangeKind kind,
            String reason,
            String operator,
            long lastContactMicros)
            throws IOException, InterruptedException {
        SeedSnapshot seed = tail.seed(epoch, lineage, kind, reason, operator, lastContactMicros);
        Retry retry = Retry.upTo(SEED_TIMEOUT, RETRY_DELAY);
        while (true) {
            try {
                raft.seed(lineage, seed);
                return raft.state(lineage);
            } catch (CommandRefusedException e) {
                if (isSeeded(raft, lineage, epoch)) {
                    return raft.state(lineage);
                }
                throw new IOException("The new lineage refused its seed: " + e.getMessage(), e);
            } catch (IOException e) {
                // Retrying is safe: a second seed is refused.
                if (!retry.pause()) {
                    throw e;
                }
                LOG.info("Seeding {} continues: {}", lineage, e.getMessage());
            }
        }
    }

    private static boolean isSeeded(RaftHost raft, UUID lineage, Epoch epoch) throws IOException {
        ClusterState now = raft.state(lineage);
        return now.isSeeded() && now.epoch().equals(epoch);
    }

    /** Atomically seeds a new cluster's first state with the output of {@code init}. */
    public void seedInitialState(UUID lineage, Epoch epoch, Mbr initialMbr, List<Resource> resources, long nowMicros)
            throws IOException, CommandRefusedException {
        StateCommand.EpochChange first = StateCommand.EpochChange.first(epoch, lineage, "init");
        List<StateCommand> commands = new ArrayList<>();
        commands.add(first);
        commands.add(new StateCommand.PutMbr(initialMbr));
        ReferentialIntegrity.inDependencyOrder(resources)
                .forEach(r -> commands.add(new StateCommand.PutResource(r, StateCommand.MUST_NOT_EXIST)));
        ClusterState state = ClusterState.empty();
        long index = 0;
        for (StateCommand command : commands) {
            LogEntryResult applied =
                    state.apply(new CommandEntry(UUID.randomUUID(), epoch, nowMicros, command), ++index);
            if (applied.reply() instanceof CommandReply.Refused refused) {
                throw new IOException("What init wrote is refused: " + refused.message());
            }
            state = applied.state();
        }
        raft.seed(lineage, SeedSnapshot.of(state, first));
    }

    // Reconciliation

    /**
     * Hands this member's diverged changes to the active leader: a preliminary divergence report, then the jobs completed here
     * but not known to be protected, then the final report. The leader accepts a job only after its chunks and catalog row have
     * been replicated; until then this throws. Idempotent; the files of handed-over lineages are kept.
     */
    @Override
    public void reconcile(Epoch epoch, List<PeerMonitor.PeerStatus> peers) throws IOException {
        List<LogTail> left = new ArrayList<>();
        for (Path file : unreconciledTailFiles()) {
            left.add(LogTailFile.read(file));
        }
        left.sort(Comparator.comparing(t -> t.materialize().epoch()));
        for (LogTail tail : left) {
            // Nothing to hand over if this site is active (it was seeded from its newest tail) or
            // is the witness.
            if (epoch.site() != site && site != Site.WITNESS) {
                divergenceHandover.handOver(epoch, tail, leaderOf(peers));
            }
            Files.move(
                    tailFile(tail.lineage()),
                    folder.resolve("reconciled-" + tail.lineage()),
                    StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** Reads a closed lineage's saved entries; empty if an older release closed it. */
    private List<LogTail.LogEntry> readArchivedLog(UUID lineage) {
        try {
            return Files.exists(logFile(lineage))
                    ? LogTailFile.read(logFile(lineage)).entries()
                    : List.of();
        } catch (IOException e) {
            LOG.warn(
                    "The log of lineage {} is unreadable; its report names resources without their entries",
                    lineage,
                    e);
            return List.of();
        }
    }

    private static PeerMonitor.PeerStatus leaderOf(List<PeerMonitor.PeerStatus> peers) throws IOException {
        return peers.stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .filter(p -> p.description().filter(NodeDescription::leader).isPresent())
                .findFirst()
                .orElseThrow(() -> new IOException("no leader of the active site answers"));
    }

    private List<Path> unreconciledTailFiles() throws IOException {
        try (var files = Files.list(folder)) {
            return files.filter(f -> f.getFileName().toString().startsWith("tail-"))
                    .toList();
        }
    }

    /**
     * Returns the newest closed lineage's state, if no open lineage is seeded. This happens after a crash between closing one
     * lineage and seeding the next, and allows an interrupted failover to be repeated.
     */
    public Optional<ClusterState> stateOfLastClosedLineage() {
        try {
            for (UUID lineage : raft.openLineages()) {
                if (raft.state(lineage).isSeeded()
                        || raft.readTail(lineage).rank().isPresent()) {
                    return Optional.empty();
                }
            }
            return Optional.of(newestTail().materialize());
        } catch (SubmitException.Unavailable e) {
            LOG.debug("No lineage was closed either: {}", e.getMessage());
        } catch (IOException e) {
            LOG.warn("Cannot read the state of a closed lineage", e);
        }
        return Optional.empty();
    }
}
