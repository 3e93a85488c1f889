package io.holdfast.node.site;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.Polling;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A node's {@link SiteStateMachineDriver} and {@link SiteSwitchService} with everything around them in memory. What
 * was asked of it stands in {@link #did}, in order.
 */
public final class FakeSite
        implements ClusterStateStore,
                SiteDependencies.PeerReports,
                SiteDependencies.Steps,
                SiteDependencies.Services,
                AutoCloseable {
    final List<String> did = new CopyOnWriteArrayList<>();
    final List<StateCommand> submitted = new CopyOnWriteArrayList<>();

    /** How often the lead cannot be given away, for nobody there answers. */
    final AtomicInteger silent = new AtomicInteger();

    /** How often a command is not taken, for nobody leads. */
    final Map<Class<? extends StateCommand>, Integer> unavailable = new ConcurrentHashMap<>();

    final SiteStateMachineDriver controller;
    final SiteSwitchService operations;
    final EpochGuard guard;
    final Path roleFile;
    private final SiteStateMachineConfig config;
    private final SiteAckSender sender;
    private final Map<String, PeerMonitor.PeerStatus> seen = new ConcurrentHashMap<>();
    volatile Mbr mbr;
    volatile ClusterState state = TestCluster.create().state();
    volatile UUID lineage = TestCluster.LOCAL_LINEAGE;
    volatile boolean leads = true;
    volatile boolean protectsAtOnce = true;
    volatile boolean inTime;
    volatile BooleanSupplier level = () -> true;
    volatile boolean lagBounded = true;
    volatile Consumer<JobRecord> checkpoint = _ -> {};
    volatile Runnable onForbid = () -> {};
    volatile Optional<IOException> diskError = Optional.empty();
    volatile boolean replicationFails;

    /** What another member answers when it is asked to promise an epoch. */
    volatile UnaryOperator<Epoch> promiseOfOthers = asked -> asked;

    /** Why the node must end. */
    final List<String> fatal = new CopyOnWriteArrayList<>();

    volatile Runnable beforePromise = () -> {};
    volatile boolean witnessLost;
    volatile Optional<IOException> noLineage = Optional.empty();

    FakeSite(Path folder, SiteStateMachineConfig config, Epoch promise) throws IOException {
        this(folder, config, promise, TestCluster.mbr());
    }

    FakeSite(Path folder, SiteStateMachineConfig config, Epoch promise, Mbr mbr) throws IOException {
        this.config = config;
        this.mbr = mbr;
        guard = EpochGuard.create(folder.resolve("promise"), promise);
        roleFile = folder.resolve("role.json");
        sender = new SiteAckSender(config.self(), UUID.randomUUID(), promise, _ -> Optional.empty(), _ -> {});
        controller = new SiteStateMachineDriver(
                config,
                mbr.cluster(),
                roleFile,
                guard,
                sender,
                this,
                this,
                this,
                this,
                new IdleBackoff(System::nanoTime, Timing.REAL),
                fatal::add);
        operations = new SiteSwitchService(
                config.self(),
                mbr.node(config.self()).orElseThrow().host(),
                config.site(),
                this,
                this,
                this,
                () -> this.mbr,
                controller);
    }

    /** A site of one member in the two-node cluster of the worked example, with short times. */
    static SiteStateMachineConfig small(Site site) {
        boolean local = site == Site.LOCAL;
        return new SiteStateMachineConfig(
                site,
                local ? "l1" : "d1",
                Set.of(local ? "l1" : "d1"),
                Set.of(local ? "d1" : "l1"),
                SiteStateMachineConfig.DEFAULT_DEGRADE_MILLIS,
                1,
                SiteStateMachineConfig.DEFAULT_ATTEMPT_MILLIS);
    }

    FakeSite start(SiteRole durable, Epoch epoch) {
        operations.start(new SiteRoleFile(durable, epoch, lineage));
        return this;
    }

    // ---------------------------------------------------------------- the world

    /** A node answers from now on, as this. */
    void answers(String node, SiteRole role, Epoch epoch, Epoch promise, boolean leader) {
        NodeAddress address = mbr.node(node).orElseThrow();
        NodeDescription description = new NodeDescription(
                node,
                UUID.randomUUID(),
                mbr.siteOf(node).orElseThrow(),
                role.name(),
                Optional.of(epoch),
                Optional.of(promise),
                true,
                Optional.of(RaftGroupSpec.idOf(mbr.cluster(), epoch)),
                1,
                1,
                1,
                0,
                leader,
                "SYNC",
                0,
                "test",
                ShipReport.NONE,
                HostHealthReport.NONE,
                1);
        seen.put(node, new PeerMonitor.PeerStatus(address, Optional.of(description), 1, 0, true, ""));
    }

    void isSilent(String node) {
        seen.remove(node);
    }

    public static void eventually(String what, BooleanSupplier done) {
        Polling.await().alias(what).until(done::getAsBoolean);
    }

    void awaitRole(SiteRole role) throws InterruptedException {
        eventually(
                role + ", not " + controller.state().describe(),
                () -> controller.state().role() == role);
    }

    void awaitDid(String what) throws InterruptedException {
        eventually(what + " among " + did, () -> did.contains(what));
    }

    // ---------------------------------------------------------------- ports

    @Override
    public UUID lineage() {
        return lineage;
    }

    @Override
    public void useLineage(UUID newLineage) {
        lineage = newLineage;
    }

    @Override
    public ClusterState state() {
        return state;
    }

    @Override
    public boolean isLeader() {
        return leads;
    }

    @Override
    public long appliedIndex() {
        return submitted.size();
    }

    @Override
    public CommittedWrite submit(StateCommand command) {
        return submit(command, UUID.randomUUID());
    }

    @Override
    public CommittedWrite submit(StateCommand command, UUID operation) {
        int left = unavailable.merge(command.getClass(), -1, Integer::sum);
        if (left >= 0) {
            throw new ApiException(ApiException.Kind.UNAVAILABLE, "nobody leads", "wait");
        }
        submitted.add(command);
        if (command instanceof StateCommand.SwitchPrepare || command instanceof StateCommand.SwitchAbort) {
            state = state.apply(
                            new CommandEntry(operation, state.epoch(), TestCluster.START, command), submitted.size())
                    .state();
        }
        did.add("submit " + command.getClass().getSimpleName());
        return new CommittedWrite(lineage, submitted.size(), 1, new CommandReply.Done(submitted.size()));
    }

    @Override
    public void submitAfterElection(StateCommand command, UUID operation) {
        submit(command, operation);
    }

    @Override
    public void changeEpoch(StateCommand.EpochChange change, Epoch parent, UUID operation) {
        submitted.add(change);
        did.add("change " + parent + " to " + change.epoch() + ": " + change.reason());
    }

    @Override
    public boolean awaitProtected(long index, Duration timeout) throws InterruptedException {
        if (!protectsAtOnce) {
            Thread.sleep(5);
        }
        return protectsAtOnce;
    }

    @Override
    public List<PeerMonitor.PeerStatus> pollAll() {
        return all();
    }

    @Override
    public List<PeerMonitor.PeerStatus> all() {
        List<PeerMonitor.PeerStatus> all = new ArrayList<>();
        for (NodeAddress node : mbr.others(config.self())) {
            all.add(seen.getOrDefault(
                    node.id(), new PeerMonitor.PeerStatus(node, Optional.empty(), 0, 0, false, "silent")));
        }
        return all;
    }

    @Override
    public List<PeerMonitor.PeerStatus> membersAt(Site which) {
        return all().stream()
                .filter(s -> mbr.siteOf(s.node().id()).equals(Optional.of(which)))
                .toList();
    }

    @Override
    public Optional<Long> lastContactMicros() {
        return Optional.empty();
    }

    @Override
    public String promisedTo() {
        return "";
    }

    @Override
    public void persistPromise(Epoch epoch, String candidate) throws IOException, StaleEpochException {
        beforePromise.run();
        failIfDiskDoes();
        guard.promise(epoch);
        did.add("promise " + epoch);
    }

    @Override
    public Epoch askPromise(String member, String candidate, Epoch epoch) throws RemoteException {
        did.add("ask " + member + " for " + epoch);
        return promiseOfOthers.apply(epoch);
    }

    @Override
    public boolean askWitness(String witness, Set<String> lost, long term, long question) throws RemoteException {
        did.add("ask " + witness + " about " + lost);
        return witnessLost;
    }

    @Override
    public void transferLeadership(UUID of, Site preferred) throws IOException {
        did.add("prefer " + preferred.word());
        if (silent.getAndDecrement() > 0) {
            throw new IOException("nobody of " + preferred.word() + " has answered");
        }
    }

    @Override
    public Logs readTails(Epoch epoch, Set<String> members) {
        did.add("tails " + members);
        return new Logs(members, state.epoch(), "");
    }

    @Override
    public void closeLineages(UUID but) throws IOException {
        failIfDiskDoes();
        did.add("close lineages");
    }

    private void failIfDiskDoes() throws IOException {
        if (diskError.isPresent()) {
            throw diskError.get();
        }
    }

    @Override
    public void openLineage(UUID opened, Epoch epoch, int quorum) throws IOException {
        did.add("open " + epoch);
        if (noLineage.isPresent()) {
            throw noLineage.get();
        }
    }

    @Override
    public ClusterState seed(
            UUID opened, Epoch epoch, EpochChangeKind kind, String reason, String operator, long lastContactMicros) {
        did.add("seed " + epoch + " " + reason);
        return state;
    }

    @Override
    public void reconcile(Epoch epoch, List<PeerMonitor.PeerStatus> peers) {
        did.add("reconcile " + epoch);
    }

    @Override
    public void enable(Epoch epoch) {
        did.add("allow " + epoch);
    }

    @Override
    public void disable() {
        did.add("forbid");
        onForbid.run();
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void checkReplication(SiteStateMachineDriver to) {
        if (inTime) {
            to.post(new SiteEvent.PeerInTime());
        }
    }

    @Override
    public void commitReplication(ReplicationState replication) {
        if (replicationFails) {
            throw new IllegalStateException("nobody leads");
        }
        did.add("replication " + replication);
    }

    @Override
    public boolean awaitCaughtUp() {
        return true;
    }

    @Override
    public boolean isInSync() {
        return level.getAsBoolean();
    }

    @Override
    public String agentOf(JobRecord job) {
        return "agent";
    }

    @Override
    public void checkpoint(JobRecord job) {
        did.add("checkpoint " + job.id());
        checkpoint.accept(job);
    }

    @Override
    public boolean isLagBounded() {
        return lagBounded;
    }

    @Override
    public void close() {
        controller.close();
        sender.close();
    }
}
