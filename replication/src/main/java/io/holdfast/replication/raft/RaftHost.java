package io.holdfast.replication.raft;

import com.google.protobuf.ByteString;
import io.holdfast.replication.raft.ClusterStateMachine.View;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateChangeEvent;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft server of one node, with a Raft group for each lineage that is open here. Thread-safe.
 *
 * <p>The host opens and closes lineages, and notifies listeners. It leaves its files to {@link
 * RaftFolder}, writes to {@link RaftLeaderOperations}, changes of members to {@link MembershipChanger}, and reading the
 * log to {@link RaftLogReader}. {@link RatisNode} holds Ratis' server and clients for them.
 *
 * <p>Ratis survives failures after which a member must not continue: a failed log, an apply that failed, a
 * group that closed itself after a long pause. Each calls {@code fatalHandler}, once; in production
 * it ends the process, and its supervisor restarts it.
 *
 * <p>Raft does not fence. Callers check epochs and promises before they open a lineage, and every
 * command carries the epoch of its proposer.
 */
public final class RaftHost implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

    private final String nodeId;
    private final UUID incarnation;
    private final RaftFolder folder;
    private final InstantSource clock;
    private final Consumer<String> fatalHandler;
    private final RaftPeerId self;
    private final RatisNode ratis;
    private final RaftLeaderOperations leaderOperations;
    private final MembershipChanger membershipChanger;
    private final RaftLogReader logReader;

    private final List<RaftHostEventListener> listeners = new CopyOnWriteArrayList<>();
    private final Map<UUID, ClusterStateMachine> stateMachines = new ConcurrentHashMap<>();
    private final Set<UUID> closingLineages = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean fatalReported = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();

    private RaftHost(
            String nodeId,
            UUID incarnation,
            Path folder,
            Endpoint address,
            TlsMaterial tls,
            RaftSettings settings,
            InstantSource clock,
            Consumer<String> fatalHandler) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.folder = new RaftFolder(folder, settings);
        this.clock = clock;
        this.fatalHandler = fatalHandler;
        this.self = RaftPeerId.valueOf(new RaftMember(nodeId, incarnation, address, true, 0).memberId());
        this.ratis = new RatisNode(nodeId, self, folder, address, tls, settings);
        this.leaderOperations = new RaftLeaderOperations(ratis, settings);
        this.membershipChanger = new MembershipChanger(ratis, settings);
        this.logReader = new RaftLogReader(ratis, this::view);
    }

    /**
     * Starts the server with every lineage that was open before.
     *
     * @param nodeId this node, as in the MBR
     * @param incarnation of the folder, see {@link RaftStorageIncarnation}
     * @param folder for this server alone; created when missing
     * @param address to listen on
     * @param tls own certificate, of role {@code node}, in a sandbox of role {@code rehearsal}; only
     *     peers of the same role are talked to
     * @param clock gives the time that is stamped on commands while this node leads
     * @param fatalHandler called at most once, on any thread, with what happened: this process must end
     * @param listeners notified from the beginning, including of entries applied during startup
     * @throws IOException when the address is taken, or the folder is damaged; nothing runs then
     */
    public static RaftHost start(
            String nodeId,
            UUID incarnation,
            Path folder,
            Endpoint address,
            TlsMaterial tls,
            RaftSettings settings,
            InstantSource clock,
            Consumer<String> fatalHandler,
            RaftHostEventListener... listeners)
            throws IOException {
        RaftHost host =
                new RaftHost(nodeId, incarnation, folder.toAbsolutePath(), address, tls, settings, clock, fatalHandler);
        host.listeners.addAll(List.of(listeners));
        try {
            host.open();
            return host;
        } catch (IOException | RuntimeException e) {
            host.close();
            throw e;
        }
    }

    private void open() throws IOException {
        folder.prepare();
        RaftServer started = ratis.start(this::newMachine);
        reopenUnstartedLineages(started);
        for (UUID lineage : openLineages()) {
            publishAppliedState(lineage);
        }
    }

    /**
     * Publishes the state applied before startup, since Ratis applies only the snapshot until there is a leader. This is safe
     * if the log still has the last applied entry with the same term.
     */
    private void publishAppliedState(UUID lineage) throws IOException {
        ClusterStateMachine machine = stateMachines.get(lineage);
        Optional<RaftServer.Division> division = division(lineage);
        if (machine == null || division.isEmpty()) {
            return;
        }
        Optional<TermIndex> before = machine.appliedBeforeStartup();
        RaftLog log = division.get().getRaftLog();
        if (before.isEmpty()
                || !before.get().equals(log.getTermIndex(before.get().getIndex()))) {
            return;
        }
        View base = machine.view();
        List<LogTail.LogEntry> entries =
                RaftLogReader.readEntries(log, base.index() + 1, before.get().getIndex());
        if (entries.size() == before.get().getIndex() - base.index()) {
            LogTail tail = LogTail.of(lineage, base.term(), base.index(), base.state(), entries);
            machine.publish(new View(tail.materialize(), tail.lastTerm(), tail.lastIndex()));
        }
    }

    private ClusterStateMachine newMachine(RaftGroupId group) {
        ClusterStateMachine machine = new ClusterStateMachine(group.getUuid(), this);
        stateMachines.put(group.getUuid(), machine);
        return machine;
    }

    /** Finishes creating lineages after a crash, and fails if a created lineage's folder is gone. */
    private void reopenUnstartedLineages(RaftServer started) throws IOException {
        for (Path file : folder.specFiles()) {
            RaftGroupSpec spec = RaftGroupFile.read(file);
            if (isOpen(spec.lineage())) {
                reopenWithMembers(started, spec);
            } else if (file.equals(folder.createdSpec(spec.lineage()))) {
                throw new IOException(
                        "The folder %s has disappeared. Restore it, or start this node with an empty Raft folder, as a new member."
                                .formatted(folder.lineageFolder(spec.lineage())));
            } else {
                addGroup(spec, true);
            }
            folder.markCreated(spec);
        }
    }

    /** Reopens a lineage with the members from its specification file, if its log has none yet. */
    private void reopenWithMembers(RaftServer started, RaftGroupSpec spec) throws IOException {
        RaftConfiguration known =
                started.getDivision(RaftGroupId.valueOf(spec.lineage())).getRaftConf();
        if (!spec.members().isEmpty()
                && known.getAllPeers().isEmpty()
                && known.getAllPeers(RaftProtos.RaftPeerRole.LISTENER).isEmpty()) {
            removeGroup(spec.lineage());
            addGroup(spec, false);
        }
    }

    // Lineages

    public RaftMember localMember(boolean voter, int priority) {
        return new RaftMember(nodeId, incarnation, ratis.address(), voter, priority);
    }

    /** The lineages that are open here. */
    public List<UUID> openLineages() {
        return ratis.openLineages();
    }

    public boolean isOpen(UUID lineage) {
        return ratis.isOpen(lineage);
    }

    /**
     * Opens a new lineage with its first members. Each of them calls this with the same
     * specification, voters and listeners alike; then the voters elect. Harmless when it is open.
     *
     * @throws IOException when this node is not among the members, or its folder cannot be written
     */
    public void createLineage(RaftGroupSpec spec) throws IOException {
        requireMember(spec);
        addDurably(spec);
    }

    /**
     * Starts the first election of a lineage that all its members have just created, which otherwise waits for an election
     * timeout. Does nothing unless this node has the highest priority, since the others would refuse it their votes.
     */
    public void standForElection(RaftGroupSpec spec) throws IOException {
        int priority = requireMember(spec).priority();
        if (term(spec.lineage()) == 0 && spec.members().stream().allMatch(member -> member.priority() <= priority)) {
            ratis.standForElection(spec.lineage());
        }
    }

    /**
     * Prepares this node to be added to a lineage that runs elsewhere; a member then calls {@link #addMember}. A listener
     * starts with the given members. A voter starts without any, so that it cannot stand for election. Does nothing if the
     * lineage is open. A lineage that was closed here continues with its old log.
     *
     * @param spec the running members, plus this node
     */
    public void joinLineage(RaftGroupSpec spec) throws IOException {
        RaftMember me = requireMember(spec);
        addDurably(me.voter() ? new RaftGroupSpec(spec.lineage(), List.of()) : spec);
    }

    private RaftMember requireMember(RaftGroupSpec spec) throws IOException {
        return spec.member(nodeId)
                .filter(m -> m.incarnation().equals(incarnation))
                .orElseThrow(() -> new IOException("Node " + self + " is not among the members of " + spec));
    }

    private synchronized void addDurably(RaftGroupSpec spec) throws IOException {
        if (isOpen(spec.lineage())) {
            return;
        }
        RaftGroupFile.write(folder.pendingSpec(spec.lineage()), spec);
        addGroup(spec, true);
        folder.markCreated(spec);
        publishAppliedState(spec.lineage());
    }

    /** With {@code format}, starts with an empty log, unless an archived log of the lineage can be restored. */
    private void addGroup(RaftGroupSpec spec, boolean format) throws IOException {
        boolean fresh = format && !folder.unarchive(spec.lineage());
        ratis.addGroup(spec, fresh);
    }

    /**
     * Closes a lineage, if it is open, and archives its folder. Nothing is deleted.
     *
     * @return the folder in the archive; empty if there was no folder
     */
    public synchronized Optional<Path> closeLineage(UUID lineage) throws IOException {
        if (isOpen(lineage)) {
            removeGroup(lineage);
        }
        stateMachines.remove(lineage);
        ratis.closeClient(lineage);
        return folder.archiveLineage(lineage);
    }

    private void removeGroup(UUID lineage) throws IOException {
        closingLineages.add(lineage);
        try {
            ratis.removeGroup(lineage);
        } finally {
            closingLineages.remove(lineage);
        }
    }

    // Leadership and membership

    /** Whether this node leads and may serve: it has applied everything from earlier terms. */
    public boolean isLeader(UUID lineage) {
        return ratis.isLeader(lineage);
    }

    /** The node that leads, as far as this node knows. */
    public Optional<String> leader(UUID lineage) {
        return ratis.leader(lineage);
    }

    /** The newest term this node knows; 0 when the lineage is not open. */
    public long term(UUID lineage) {
        return ratis.term(lineage);
    }

    /** The members as this node knows them; empty when the lineage is not open. */
    public List<RaftMember> members(UUID lineage) {
        return ratis.members(lineage);
    }

    /**
     * Adds a node that has called {@link #joinLineage}, or changes its role. Idempotent; may be called on any member. Blocks
     * until the new member has caught up.
     *
     * @throws IOException if the change times out
     */
    public void addMember(UUID lineage, RaftMember member) throws IOException {
        addMembers(lineage, List.of(member));
    }

    /** Like {@link #addMember}, but adds several members atomically, so that no site has a majority in between. */
    public void addMembers(UUID lineage, List<RaftMember> added) throws IOException {
        membershipChanger.addMembers(lineage, added);
    }

    /**
     * Makes a voter the leader, and the preferred one from now on. The leader accepts no writes during a transfer, so an
     * unresponsive voter is refused up front.
     *
     * @throws IOException if this node leads and the voter does not answer it (nothing is changed then), or the voter did not
     *     take over within {@code timeout}
     */
    public void transferLeadership(UUID lineage, String node, Duration timeout) throws IOException {
        membershipChanger.transferLeadership(lineage, node, timeout);
    }

    /** Atomically applies a change to the current members, and blocks until it is committed. */
    public void changeMembers(UUID lineage, UnaryOperator<List<RaftMember>> change) throws IOException {
        membershipChanger.reconfigure(lineage, change);
    }

    /**
     * Reopens a lineage in which this node was demoted to a listener. Ratis assumes that role only at startup; otherwise it
     * would stand for election when the leader is lost, and then close because it has no vote.
     */
    public synchronized void reopenIfDemoted(UUID lineage) throws IOException {
        if (ratis.isDemoted(lineage)) {
            RaftGroupSpec spec = new RaftGroupSpec(lineage, members(lineage));
            removeGroup(lineage);
            addGroup(spec, false);
            publishAppliedState(lineage);
            LOG.info("{} listens in lineage {} from now on", self, lineage);
        }
    }

    // Writes and reads

    /**
     * Proposes a command, from any member. The future completes with the answer of the state machine,
     * or fails with a {@link SubmitException} within about the submit timeout; an {@link
     * IllegalArgumentException} means that the command is too large or malformed.
     *
     * @param epoch of the proposer
     * @param operation the idempotency key: a retry with the same id is applied only once
     */
    public CompletableFuture<CommittedWrite> submit(UUID lineage, Epoch epoch, StateCommand command, UUID operation) {
        ByteString bytes = new CommandEntry(operation, epoch, 0, command).toBytes();
        Message message = Message.valueOf(ClusterStateMachine.toRatis(bytes));
        return CompletableFuture.supplyAsync(
                () -> callUnchecked(() -> leaderOperations.write(lineage, message)), ratis.executor());
    }

    /** The locally applied state, possibly stale. @throws SubmitException.Unavailable when not open */
    public ClusterState state(UUID lineage) throws SubmitException.Unavailable {
        return view(lineage).state();
    }

    /** Index of the last entry that is applied here; -1 for none. */
    public long appliedIndex(UUID lineage) throws SubmitException.Unavailable {
        return view(lineage).index();
    }

    /** Index of the last entry in the log here, applied or not; -1 for none. */
    public long lastIndex(UUID lineage) throws SubmitException.Unavailable {
        RaftServer.Division division = division(lineage).orElseThrow(() -> ratis.notOpen(lineage));
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        return Math.max(view(lineage).index(), last == null ? -1 : last.getIndex());
    }

    /** Term of the last entry in the log here; 0 for none, or when the lineage is not open. */
    public long lastTerm(UUID lineage) {
        return division(lineage)
                .map(d -> d.getRaftLog().getLastEntryTermIndex())
                .map(TermIndex::getTerm)
                .orElseGet(() -> {
                    ClusterStateMachine machine = stateMachines.get(lineage);
                    return machine == null ? 0 : machine.view().term();
                });
    }

    private View view(UUID lineage) throws SubmitException.Unavailable {
        ClusterStateMachine machine = stateMachines.get(lineage);
        if (machine == null || !isOpen(lineage)) {
            throw ratis.notOpen(lineage);
        }
        return machine.view();
    }

    /**
     * Blocks until a majority of the voters has answered a message sent after this call.
     *
     * @return false on timeout, or if this node does not lead in this term
     */
    public boolean confirmLeadership(UUID lineage, long term) {
        return leaderOperations.confirmLeadership(lineage, term);
    }

    // Log tails and seeds

    /**
     * Returns this member's applied state and all later entries, including uncommitted ones. Close the acknowledgement gate
     * first, because entries appended during the call may be missing.
     *
     * @throws IOException if the lineage is not open, or its log cannot be read
     */
    public LogTail readTail(UUID lineage) throws IOException {
        return logReader.readTail(lineage);
    }

    /**
     * Returns the unpurged entries of this member's log up to {@code lastIndex}.
     *
     * @throws IOException if the lineage is not open, or its log cannot be read
     */
    public List<LogTail.LogEntry> readLog(UUID lineage, long lastIndex) throws IOException {
        return logReader.readLog(lineage, lastIndex);
    }

    /**
     * Writes a state into a new lineage, in parts, and opens its epoch, in one visible step. Blocks; may be repeated when its
     * outcome is unknown.
     *
     * @param lineage open, without state; this node need not lead it
     * @throws CommandRefusedException when the lineage has a state already, or the epoch is not higher
     */
    public CommittedWrite seed(UUID lineage, SeedSnapshot seed) throws IOException, CommandRefusedException {
        Optional<ClusterStateMachine> machine = Optional.ofNullable(stateMachines.get(lineage));
        machine.ifPresent(m -> m.setExpectedSeed(Optional.of(seed.state())));
        try {
            return writeSeed(lineage, seed);
        } finally {
            machine.ifPresent(m -> m.setExpectedSeed(Optional.empty()));
        }
    }

    private CommittedWrite writeSeed(UUID lineage, SeedSnapshot seed) throws IOException, CommandRefusedException {
        ByteString bytes = seed.bytes();
        ByteString hash = seed.state().hash();
        Epoch epoch = seed.change().epoch();
        UUID id = UUID.nameUUIDFromBytes((lineage + "/" + hash).getBytes(java.nio.charset.StandardCharsets.UTF_8));
        submitAndAwait(lineage, epoch, new StateCommand.SeedBegin(id, bytes.size(), hash));
        int sequence = 0;
        for (int at = 0; at < bytes.size(); at += StateCommand.MAX_CHUNK_BYTES) {
            int end = Math.min(bytes.size(), at + StateCommand.MAX_CHUNK_BYTES);
            submitAndAwait(lineage, epoch, new StateCommand.SeedChunk(id, sequence++, bytes.substring(at, end)));
        }
        return submitAndAwait(lineage, epoch, new StateCommand.SeedEnd(id, seed.change()));
    }

    private CommittedWrite submitAndAwait(UUID lineage, Epoch epoch, StateCommand command)
            throws IOException, CommandRefusedException {
        CommittedWrite written = await(submit(lineage, epoch, command, UUID.randomUUID()));
        if (written.reply() instanceof CommandReply.Refused refused) {
            throw new CommandRefusedException(refused);
        }
        return written;
    }

    /** Waits for a future of this class, and unwraps its failure. */
    public static <T> T await(CompletableFuture<T> future) throws IOException {
        try {
            return future.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for Raft", e);
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException io -> throw io;
                case RuntimeException runtime -> throw runtime;
                case null, default -> throw new IOException(e.getCause());
            }
        }
    }

    /** Takes a snapshot now. @return the index of the last entry in it */
    public long takeSnapshot(UUID lineage) throws IOException {
        return ratis.takeSnapshot(lineage);
    }

    // Events

    void onApplied(UUID lineage, View view) {
        notifyListeners(e -> e.applied(lineage, view.term(), view.index(), view.state()));
    }

    void onChanged(UUID lineage, ClusterState state, long timeMicros, List<StateChangeEvent> changes) {
        notifyListeners(e -> e.changed(lineage, state, timeMicros, changes));
    }

    void onLeaderChanged(UUID lineage, Optional<String> node) {
        notifyListeners(e -> e.leaderChanged(lineage, node, term(lineage)));
    }

    void onLeaderReady(UUID lineage) {
        notifyListeners(e -> e.leaderReady(lineage, term(lineage)));
    }

    void onNotLeader(UUID lineage) {
        notifyListeners(e -> e.notLeader(lineage));
    }

    void onNoLeader(UUID lineage) {
        notifyListeners(e -> e.noLeader(lineage));
    }

    void onMembersChanged(UUID lineage) {
        ratis.closeClient(lineage);
        notifyListeners(e -> e.membersChanged(lineage));
    }

    private void notifyListeners(Consumer<RaftHostEventListener> event) {
        for (RaftHostEventListener listener : listeners) {
            try {
                event.accept(listener);
            } catch (RuntimeException e) {
                LOG.error("{}: a listener of Raft events failed", self, e);
            }
        }
    }

    void onDivisionClosed(UUID lineage) {
        if (!closed.get() && !closingLineages.contains(lineage)) {
            reportFatal("Raft closed lineage " + lineage + " by itself (a long pause, or a failure).", null);
        }
    }

    void reportFatal(String message, @Nullable Throwable cause) {
        if (closed.get() || !fatalReported.compareAndSet(false, true)) {
            return;
        }
        LOG.error("{}: fatal Raft error: {}", self, message, cause);
        fatalHandler.accept(message);
    }

    long nowMicros() {
        return Micros.now(clock);
    }

    /** Returns Ratis' division of a lineage. Visible for tests that append entries which cannot be proposed. */
    Optional<RaftServer.Division> division(UUID lineage) {
        return ratis.division(lineage);
    }

    private interface Call<T> {
        T run() throws IOException;
    }

    private static <T> T callUnchecked(Call<T> call) {
        try {
            return call.run();
        } catch (IOException e) {
            throw new java.util.concurrent.CompletionException(e);
        }
    }

    /** Stops the server. Idempotent. */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        ratis.close();
    }
}
