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

    /** Logs of closed lineages, handed over or not. */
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

    /** Read for one promotion, of {@link #tailsOf}. Guarded by itself, as what is next to it. */
    private final Map<String, LogTail> tails = new TreeMap<>();

    private Optional<Epoch> tailsOf = Optional.empty();
    private final DivergenceHandover handOvers;
    private Optional<LogTail> newest = Optional.empty();

    /**
     * @param admission whether this member's log may be read by a promotion
     * @param roleFile in which lineage this member stands
     * @param folder for what this class keeps: whom the promise was given to, divergent states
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

    // ---------------------------------------------------------------- promises

    /** To whom the durable promise was given; empty text for nobody. */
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
            LOG.warn("Unreadable: to whom the promise was given; nobody gets it again", e);
            return "?";
        }
    }

    /** Durable when this returns: first to whom, then the promise itself. */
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
        // Who leads already is asked first: then nothing moves but the priority.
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

    // ---------------------------------------------------------------- tails

    /** A member does not acknowledge below its promise, so its log holds all that counts at any time. */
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

    /** Each holds a whole record. */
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

    /** Asks every member, all at once; each answers or fails for itself. */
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

    /** {@link #newestTail}, for a promotion: one that may lack what was PROTECTED must not be read. */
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
     * This member's log of the lineage that it stands in; where it has not its seed yet, that of the
     * newest that it has whole, open or archived (LogTailRank).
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

    /** The tail that wins of those that were read for an epoch; empty when none was, or it is seeded. */
    private Optional<LogTail> tailToSeed(Epoch epoch) {
        synchronized (tails) {
            return tailsOf.equals(Optional.of(epoch)) ? newest : Optional.empty();
        }
    }

    private Path tailFile(UUID lineage) {
        return folder.resolve("tail-" + lineage);
    }

    // ---------------------------------------------------------------- lineages

    /** Closes every lineage but that of an epoch, archived, its tail kept readable. */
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
     * Keeps what the log still holds: a report needs the entries beyond a fork that is not known yet.
     * Without them it names what differs all the same, so a failure must not keep a lineage open.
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

    /** Opens the lineage of an epoch on the members of the own site that answer. */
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

    /**
     * A lineage that this member had left is opened again (P3), with the log that it closed: what was
     * archived of it is no tail any more.
     */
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

    /** Plants the newest tail into the new lineage; one visible step with the change of epoch. */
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

    /** Plants a tail into a new lineage that is just electing its leader. */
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
                // Repeating is harmless: a seed that was planted is refused the second time.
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

    /** Plants what init wrote as the first state of a cluster, in one visible step. */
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

    // ---------------------------------------------------------------- return

    /**
     * Hands over to the leader of the active site what only this member had: the report of what had diverged, first as a notice;
     * then the jobs completed here and not known to be protected; then the report again, as complete. Chunks are shipped by the
     * storage, rows by the catalog replicator; the leader takes a job once both have arrived, and until then this throws. Repeating
     * it is harmless, and the files of what was handed over stay.
     */
    @Override
    public void reconcile(Epoch epoch, List<PeerMonitor.PeerStatus> peers) throws IOException {
        List<LogTail> left = new ArrayList<>();
        for (Path file : divergent()) {
            left.add(LogTailFile.read(file));
        }
        left.sort(Comparator.comparing(t -> t.materialize().epoch()));
        for (LogTail tail : left) {
            // A lineage of the own site was seeded from the newest tail of its members; a witness
            // has acknowledged nothing.
            if (epoch.site() != site && site != Site.WITNESS) {
                handOvers.handOver(epoch, tail, leaderOf(peers));
            }
            Files.move(
                    tailFile(tail.lineage()),
                    folder.resolve("reconciled-" + tail.lineage()),
                    StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** What the log of a closed lineage held; nothing when it was closed by an older program. */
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
     * What this member knows when no open lineage has a record yet: the newest one that it has closed. So it is when
     * a process died between leaving a lineage and seeding the next, also in a failover, which can then be repeated.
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
            LOG.warn("What a closed lineage had is unreadable", e);
        }
        return Optional.empty();
    }
}
