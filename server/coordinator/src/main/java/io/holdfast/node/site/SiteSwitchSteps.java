package io.holdfast.node.site;

import com.google.protobuf.ByteString;
import io.holdfast.common.DurableFile;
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
 */
public final class SiteSwitchSteps implements SiteDependencies.Steps {
    private static final Logger LOG = LoggerFactory.getLogger(SiteSwitchSteps.class);

    private static final Duration SEED_LIMIT = Duration.ofSeconds(30);
    private static final Duration RETRY = Duration.ofMillis(50);

    /** Matches the log files of closed lineages, whether or not they were handed over. */
    private static final Pattern CLOSED = Pattern.compile("(tail|reconciled)-[0-9a-f-]{36}");

    private final String self;
    private final Site site;
    private final Supplier<Mbr> mbr;
    private final EpochGuard guard;
    private final RaftHost raft;
    private final SiteAckSender sender;
    private final PeerMonitor watch;
    private final PromotionEligibilityTracker admission;
    private final Path roleFile;
    private final Path folder;

    /** The tails read for the promotion to {@link #tailsEpoch}. Also the lock for itself, that field and {@link #winningTail}. */
    private final Map<String, LogTail> tails = new TreeMap<>();

    private Optional<Epoch> tailsOf = Optional.empty();
    private final DivergenceHandover handOvers;
    private Optional<LogTail> newest = Optional.empty();

    /**
     * @param eligibility decides whether a promotion may use this member's log
     * @param roleFile names this member's current lineage
     * @param folder stores the recipient of the promise, and diverged states
     */
    public SiteSwitchSteps(
            String self,
            Site site,
            Supplier<Mbr> mbr,
            EpochGuard guard,
            RaftHost raft,
            SiteAckSender sender,
            PeerMonitor watch,
            PromotionEligibilityTracker admission,
            Path roleFile,
            Path folder)
            throws IOException {
        this.self = self;
        this.site = site;
        this.mbr = mbr;
        this.guard = guard;
        this.raft = raft;
        this.sender = sender;
        this.watch = watch;
        this.admission = admission;
        this.roleFile = roleFile;
        this.handOvers = new DivergenceHandover(self, watch, this::log);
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
            String[] parts = Files.readString(file).strip().split(" ", 2);
            return parts.length == 2 && parts[0].equals(guard.max().toString()) ? parts[1] : "";
        } catch (IOException e) {
            LOG.warn("Cannot read which candidate holds the promise; it will not be granted again", e);
            return "?";
        }
    }

    /** Durably writes the candidate first, then the promise. */
    @Override
    public void persistPromise(Epoch epoch, String candidate)
            throws IOException, StaleEpochException {
        DurableFile.write(
                folder.resolve("promised-to"),
                (epoch + " " + candidate + "\n").getBytes(StandardCharsets.UTF_8));
        guard.promise(epoch);
        sender.gate(epoch);
    }

    @Override
    public void askPromise(String member, String candidate, Epoch epoch) throws RemoteException {
        watch.client(node(member)).promise(epoch, candidate);
    }

    @Override
    public boolean askWitness(String witness, Set<String> lost, long term, long question)
            throws RemoteException {
        NodeAddress node = node(witness);
        return new SiteRpcClient(watch.channel(node), PeerMonitor.TIMEOUT)
                .askWitness(self, lost, term, question);
    }

    @Override
    public void prefer(UUID lineage, Site preferred) throws IOException {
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
        throw failed == null
                ? new IOException("site " + preferred.word() + " has no voter in " + lineage)
                : failed;
    }

    private NodeAddress node(String id) {
        return mbr.get()
                .node(id)
                .orElseThrow(() -> new IllegalStateException("The MBR lists no node " + id));
    }

    // Log tails

    /** A member acknowledges nothing below its promise, so its log is complete whenever it is read. */
    @Override
    public Logs readTails(Epoch epoch, Set<String> members) throws IOException {
        Set<String> wanted = new TreeSet<>(members);
        synchronized (tails) {
            if (!tailsOf.equals(Optional.of(epoch))) {
                forgetTails();
                tailsOf = Optional.of(epoch);
            }
            wanted.removeAll(tails.keySet());
        }
        List<Done<LogTail>> asked = atOnce(wanted, member -> tail(member, epoch));
        synchronized (tails) {
            Map<String, String> text = new TreeMap<>();
            boolean still = tailsOf.equals(Optional.of(epoch));
            for (Done<LogTail> one : asked) {
                one.failure()
                        .ifPresent(why -> {
                            text.put(one.of(), "not read: " + why.getMessage());
                            LOG.warn(
                                    "The log of {} could not be read: {}",
                                    one.of(),
                                    why.getMessage());
                        });
                if (still && one.result().isPresent()) {
                    tails.put(one.of(), one.result().get());
                }
            }
            if (!still) {
                return new Logs(Set.of(), new Epoch(0, site), "not wanted any more");
            }
            newest = LogTail.newest(List.copyOf(tails.values()));
            tails.forEach((of, tail) -> text.put(of, tail.lastTerm() + ":" + tail.lastIndex()));
            return new Logs(
                    Set.copyOf(tails.keySet()),
                    newest.map(tail -> tail.materialize().epoch()).orElse(new Epoch(0, site)),
                    text.entrySet().stream()
                            .map(e -> e.getKey() + " " + e.getValue())
                            .collect(Collectors.joining(", ")));
        }
    }

    /** Frees memory: each tail holds a whole cluster state. */
    private void forgetTails() {
        synchronized (tails) {
            tails.clear();
            newest = Optional.empty();
            tailsOf = Optional.empty();
        }
    }

    private LogTail tail(String member, Epoch epoch) throws IOException {
        return member.equals(self)
                ? tailToPromoteFrom()
                : watch.client(node(member)).readNewestTail(epoch);
    }

    private interface Asked<T> {
        T of(String member) throws IOException;
    }

    private record Done<T>(String of, Optional<T> result, Optional<IOException> failure) {}

    /** Calls all members in parallel, and returns each one's result or failure. */
    private static <T> List<Done<T>> atOnce(Collection<String> members, Asked<T> question)
            throws IOException {
        List<Callable<Done<T>>> calls = new ArrayList<>();
        for (String member : members) {
            calls.add(() -> {
                try {
                    return new Done<>(member, Optional.of(question.of(member)), Optional.empty());
                } catch (IOException e) {
                    return new Done<>(member, Optional.empty(), Optional.of(e));
                }
            });
        }
        List<Done<T>> all = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Done<T>> one : threads.invokeAll(calls)) {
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
        if (!admission.admitted()) {
            throw new SubmitException.Unavailable(
                    "Node "
                            + self
                            + " has lost its log, and no leader has counted the new one yet.",
                    null);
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
            LogTail tail = raft.readTail(now.get().lineage()).joinedIn(now.get().epoch());
            if (tail.key().isPresent()) {
                return tail;
            }
        }
        List<LogTail> mine = new ArrayList<>();
        for (UUID lineage : raft.lineages()) {
            mine.add(raft.readTail(lineage));
        }
        try (var files = Files.list(folder)) {
            for (Path file :
                    files.filter(f -> CLOSED.matcher(f.getFileName().toString()).matches())
                            .toList()) {
                mine.add(LogTailFile.read(file));
            }
        }
        return LogTail.newest(mine)
                .orElseThrow(() ->
                        new SubmitException.Unavailable(
                                "Node " + self + " has no complete copy of the cluster state.",
                                null));
    }

    /** Returns the winning tail for an epoch; empty if none was read, or seeding is done. */
    private Optional<LogTail> tailToSeed(Epoch epoch) {
        synchronized (tails) {
            return tailsOf.equals(Optional.of(epoch)) ? newest : Optional.empty();
        }
    }

    private Path tailFile(UUID lineage) {
        return folder.resolve("tail-" + lineage);
    }

    // Lineages

    /** Closes and archives all lineages except one. Their tails stay readable. */
    @Override
    public synchronized void closeLineages(UUID but) throws IOException {
        for (UUID lineage : raft.lineages()) {
            if (lineage.equals(but)) {
                continue;
            }
            if (!Files.exists(tailFile(lineage))) {
                LogTail tail = raft.readTail(lineage);
                writeLog(tail);
                LogTailFile.write(tailFile(lineage), tail);
            }
            sender.forget(lineage);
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
        List<NodeAddress> own = mbr.get().nodes(site);
        members.add(raft.self(true, priority(own, self)));
        List<PeerMonitor.PeerStatus> seen = watch.round();
        for (PeerMonitor.PeerStatus peer : seen) {
            boolean ours = own.stream().anyMatch(n -> n.id().equals(peer.node().id()));
            if (ours && peer.reachable()) {
                members.add(
                        member(
                                peer.node(),
                                peer.description().orElseThrow(),
                                true,
                                priority(own, peer.node().id())));
                others.add(peer.node().id());
            }
        }
        if (members.size() < quorum) {
            throw new IOException(
                    "Only "
                            + members.size()
                            + " of "
                            + own.size()
                            + " members of site "
                            + site.word()
                            + " answer; "
                            + quorum
                            + " are needed");
        }
        RaftGroupSpec spec = new RaftGroupSpec(lineage, members);
        closeLineages(lineage);
        raft.createLineage(spec);
        for (Done<Long> one :
                atOnce(others, m -> watch.client(node(m)).openLineage(spec, epoch, false))) {
            if (one.failure().isPresent()) {
                throw one.failure().get();
            }
        }
    }

    /** Retires the archived tail of a lineage that this member is about to rejoin with its old log (P3). */
    void reopens(UUID lineage) throws IOException {
        if (raft.isOpen(lineage)) {
            return;
        }
        for (String kind : List.of("tail-", "reconciled-")) {
            Path file = folder.resolve(kind + lineage);
            if (Files.exists(file)) {
                Files.move(
                        file,
                        folder.resolve("reopened-" + lineage),
                        StandardCopyOption.REPLACE_EXISTING);
                LOG.info("Lineage {} continues here with the log that was closed", lineage);
            }
        }
    }

    /** One member of the active site is preferred as leader; the others are equal. */
    public static int priority(List<NodeAddress> own, String id) {
        return own.getFirst().id().equals(id) ? 2 : 1;
    }

    public static RaftMember member(
            NodeAddress node, NodeDescription description, boolean voter, int priority) {
        return new RaftMember(
                node.id(),
                description.incarnation(),
                Endpoint.of(node.host(), node.raftPort()),
                voter,
                priority);
    }

    /** Seeds the new lineage from the winning tail, atomically with the epoch change. */
    @Override
    public ClusterState seed(
            UUID lineage,
            Epoch epoch,
            EpochChangeKind kind,
            String reason,
            String operator,
            long lastContactMicros)
            throws IOException, InterruptedException {
        Optional<LogTail> tail = tailToSeed(epoch);
        if (tail.isEmpty() && raft.isOpen(lineage) && isSeeded(raft, lineage, epoch)) {
            return raft.state(lineage);
        }
        ClusterState seeded =
                seed(
                        raft,
                        tail.orElseThrow(
                                () -> new IllegalStateException("no tail was read for " + epoch)),
                        lineage,
                        epoch,
                        kind,
                        reason,
                        operator,
                        lastContactMicros);
        forgetTails(); // the lineage has it now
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
        long deadline = System.nanoTime() + SEED_LIMIT.toNanos();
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
                if (System.nanoTime() > deadline) {
                    throw e;
                }
                LOG.info("Seeding {} continues: {}", lineage, e.getMessage());
                Thread.sleep(RETRY);
            }
        }
    }

    private static boolean isSeeded(RaftHost raft, UUID lineage, Epoch epoch) throws IOException {
        ClusterState now = raft.state(lineage);
        return now.isSeeded() && now.epoch().equals(epoch);
    }

    /** Atomically seeds a new cluster's first state with the output of {@code init}. */
    public void plant(
            UUID lineage, Epoch epoch, Mbr record, List<Resource> resources, long nowMicros)
            throws IOException {
        StateCommand.EpochChange first = StateCommand.EpochChange.first(epoch, lineage, "init");
        List<StateCommand> commands = new ArrayList<>();
        commands.add(first);
        commands.add(new StateCommand.PutMbr(record));
        ReferentialIntegrity.inOrder(resources)
                .forEach(r -> commands.add(new StateCommand.PutResource(r, StateCommand.NEW)));
        ClusterState state = ClusterState.empty();
        long index = 0;
        for (StateCommand command : commands) {
            LogEntryResult applied =
                    state.apply(
                            new CommandEntry(UUID.randomUUID(), epoch, nowMicros, command),
                            ++index);
            if (applied.reply() instanceof CommandReply.Refused refused) {
                throw new IOException("What init wrote is refused: " + refused.message());
            }
            state = applied.state();
        }
        try {
            raft.seed(lineage, SeedSnapshot.of(state, first));
        } catch (CommandRefusedException e) {
            if (!isSeeded(raft, lineage, epoch)) {
                throw new IOException("The first lineage refused its state: " + e.getMessage(), e);
            }
        }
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
        for (Path file : divergent()) {
            left.add(LogTailFile.read(file));
        }
        left.sort(Comparator.comparing(t -> t.materialize().epoch()));
        for (LogTail tail : left) {
            // Nothing to hand over if this site is active (it was seeded from its newest tail) or
            // is the witness.
            if (epoch.site() != site && site != Site.WITNESS) {
                handOvers.handOver(epoch, tail, leaderOf(peers));
            }
            Files.move(
                    tailFile(tail.lineage()),
                    folder.resolve("reconciled-" + tail.lineage()),
                    StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** Reads a closed lineage's saved entries; empty if an older release closed it. */
    private List<LogTail.LogEntry> log(UUID lineage) {
        try {
            return Files.exists(logFile(lineage))
                    ? LogTailFile.read(logFile(lineage)).entries()
                    : List.of();
        } catch (IOException e) {
            LOG.warn(
                    "The log of lineage {} is unreadable; its report names resources without their"
                            + " entries",
                    lineage,
                    e);
            return List.of();
        }
    }

    private static PeerMonitor.PeerStatus leaderOf(List<PeerMonitor.PeerStatus> peers)
            throws IOException {
        return peers.stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .filter(p -> p.description().filter(NodeDescription::leader).isPresent())
                .findFirst()
                .orElseThrow(() -> new IOException("no leader of the active site answers"));
    }

    private List<Path> divergent() throws IOException {
        try (var files = Files.list(folder)) {
            return files.filter(f -> f.getFileName().toString().startsWith("tail-")).toList();
        }
    }

    /**
     * Returns the newest closed lineage's state, if no open lineage is seeded. This happens after a crash between closing one
     * lineage and seeding the next, and allows an interrupted failover to be repeated.
     */
    public Optional<ClusterState> closedState() {
        try {
            for (UUID lineage : raft.lineages()) {
                if (raft.state(lineage).isSeeded() || raft.readTail(lineage).key().isPresent()) {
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
