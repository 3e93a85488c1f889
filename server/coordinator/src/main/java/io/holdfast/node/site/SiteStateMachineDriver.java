package io.holdfast.node.site;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.common.ErrorText;
import io.holdfast.common.OwnedThreads;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.SiteEffect;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.modeswitch.SiteStateMachine;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.modeswitch.SiteStepResult;
import io.holdfast.modeswitch.WriteAckRules;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives {@link SiteStateMachine}: converts inputs into events, steps it on a single thread, and executes the effects in order.
 * Contains no decision logic.
 *
 * <p>The machine takes each effect of a step for done. If one fails, as on a full disk, the node therefore stops before the next:
 * the protocol survives a crash between any two.
 *
 * <p>Effects that wait for others (promises, draining, barriers, reconciling) run on virtual threads and come back as events. Their
 * failure is reported to the attempt's waiters, logged, and shown in {@link #problem()}; the machine's next tick tries again or
 * gives up.
 *
 * <p>Longer than 700 lines because it is one table, of every effect and what performs it, whose order matters.
 */
public final class SiteStateMachineDriver implements AutoCloseable {
    /** How often the other nodes are polled and the state machine gets a clock tick. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private static final Set<SiteRole> SETTLED_ROLES = Set.of(SiteRole.ACTIVE, SiteRole.STANDBY, SiteRole.WITNESS);

    private static final long EXPIRED_LEASE_AGE_NANOS = Duration.ofDays(1).toNanos();
    private static final Logger LOG = LoggerFactory.getLogger(SiteStateMachineDriver.class);

    private final OwnedThreads threads = new OwnedThreads();
    private final SiteStateMachineConfig config;
    private final UUID cluster;
    private final Path roleFile;
    private final EpochGuard epochGuard;
    private final SiteAckSender ackSender;
    private final ClusterStateStore stateStore;
    private final SiteDependencies.PeerReports peerReports;
    private final SiteDependencies.Steps switchSteps;
    private final SiteDependencies.Services services;
    private final SwitchCommands commands;
    private final EpochCommitter epochCommitter;
    private final SwitchoverDrain switchoverDrain;
    private final LinkedBlockingQueue<SiteEvent> events = new LinkedBlockingQueue<>();
    private final Map<String, CompletableFuture<Optional<Epoch>>> pendingPromises = new ConcurrentHashMap<>();

    /** Single-threaded, so that replication states are committed in the order in which they were decided. */
    private final ExecutorService replicationExecutor = Executors.newSingleThreadExecutor(
            Thread.ofVirtual().name("site-replication").factory());

    private final Map<Long, CompletableFuture<Boolean>> pendingWitnessQueries = new ConcurrentHashMap<>();
    private final AtomicLong leaseStartNanos = new AtomicLong(System.nanoTime() - EXPIRED_LEASE_AGE_NANOS);
    private final AtomicLong witnessQueryIds = new AtomicLong();
    private final AtomicBoolean rollingBack = new AtomicBoolean();
    private final IdleBackoff backoff;
    private final Consumer<String> onFatal;
    private volatile @Nullable Site preferredSite;
    private volatile SiteState state;

    /** Why work has last failed, by its name. Replaced when the site settles, so that work begun earlier reports to nobody. */
    private volatile Map<String, String> problems = new ConcurrentSkipListMap<>();

    private volatile boolean closed;
    private @Nullable Thread eventThread;

    /** @param onFatal receives the reason why this process must exit */
    public SiteStateMachineDriver(
            SiteStateMachineConfig config,
            UUID cluster,
            Path roleFile,
            EpochGuard epochGuard,
            SiteAckSender ackSender,
            ClusterStateStore stateStore,
            SiteDependencies.PeerReports peerReports,
            SiteDependencies.Steps switchSteps,
            SiteDependencies.Services services,
            IdleBackoff backoff,
            Consumer<String> onFatal) {
        this.onFatal = onFatal;
        this.backoff = backoff;
        this.config = config;
        this.cluster = cluster;
        this.roleFile = roleFile;
        this.epochGuard = epochGuard;
        this.ackSender = ackSender;
        this.stateStore = stateStore;
        this.peerReports = peerReports;
        this.switchSteps = switchSteps;
        this.services = services;
        this.state = SiteState.booting(config);
        this.commands = new SwitchCommands(config.self(), stateStore, this::state, this::epoch);
        this.epochCommitter = new EpochCommitter(
                config.self(), config.site(), cluster, stateStore, peerReports, switchSteps, commands);
        this.switchoverDrain =
                new SwitchoverDrain(config.self(), stateStore, services, commands::current, commands::recordStep);
    }

    SwitchCommands commands() {
        return commands;
    }

    /**
     * Starts from the persisted state.
     *
     * @param afterPoll runs after each poll of the other nodes
     */
    void start(SiteRoleFile durable, Runnable afterPoll) {
        SiteRole role = switch (durable.role()) {
            case ACTIVE, DRAINING -> SiteRole.ACTIVE;
            case FENCED, RECONCILING -> SiteRole.FENCED;
            case SEALING -> SiteRole.SEALING;
            default -> SiteRole.STANDBY;
        };
        Epoch lineage = lineageEpoch(durable.lineage(), durable.epoch());
        stateStore.useLineage(lineageOf(lineage));
        post(new SiteEvent.Booted(
                config.site() == Site.WITNESS && role == SiteRole.STANDBY ? SiteRole.WITNESS : role,
                durable.epoch(),
                lineage,
                epochGuard.max(),
                switchSteps.promisedTo(),
                System.currentTimeMillis())); // unique per start, unlike a test's clock
        eventThread = Thread.ofPlatform().name("site-machine").start(this::runEventLoop);
        threads.start("peer-watch", new PeerPoller(this, stateStore, peerReports, services, afterPoll));
    }

    // Current state

    public SiteRole role() {
        return state.role();
    }

    /** This node's idle backoff, which applies only while both sites are in their normal state. */
    public IdleBackoff idleBackoff() {
        return backoff;
    }

    public SiteState state() {
        return state;
    }

    /**
     * The newest epoch that this node knows. A step's state is published before its promise is durable, so the guard alone could
     * pair a new {@link #role} with the previous epoch.
     */
    public Epoch epoch() {
        return Comparators.max(epochGuard.max(), state.epoch());
    }

    /** Returns what has failed since the site last settled, and has not succeeded since; empty if nothing has. */
    public String problem() {
        return problems.entrySet().stream()
                .map(problem -> problem.getKey() + ": " + problem.getValue())
                .collect(Collectors.joining("; "));
    }

    /** Whether this node serves writes: it leads the active site. */
    public boolean isServing() {
        return mayCommand()
                && services.isReady()
                && stateStore.isLeader()
                && epochGuard.max().equals(state.epoch());
    }

    /**
     * Whether this node may command agents and stores now. With a witness (P3) this also checks the lease against the clock,
     * because the state machine of a paused process has not seen time pass.
     */
    public boolean mayCommand() {
        SiteState now = state;
        return now.mayCommand() && (!now.group().stretched() || isLeaseValid());
    }

    /** This node's leadership status in its lineage, as far as Raft knows. */
    public WriteAckRules.Lead leadership() {
        if (mayCommand()) {
            return WriteAckRules.Lead.COMMANDS;
        }
        SiteState now = state;
        boolean again = now.group().stretched()
                && switch (now.role()) {
                    case ACTIVE, DRAINING, AWAIT_CONFIRM -> true;
                    default -> false;
                };
        return again ? WriteAckRules.Lead.LAPSED : WriteAckRules.Lead.LOST;
    }

    private boolean isLeaseValid() {
        long left = state.config().profile().leaseMillis() * 1_000_000;
        return System.nanoTime() - leaseStartNanos.get() < left;
    }

    /** Extends the lease, because a majority has confirmed a request sent at this {@link System#nanoTime}. */
    public void renewLease(long sentNanos) {
        leaseStartNanos.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
    }

    /** The leader of the active site, as far as this node knows. */
    public Optional<String> activeLeader() {
        Epoch newest = epochGuard.max();
        return peerReports
                .answersAt(newest.site())
                .filter(d -> d.leader() && d.promise().equals(Optional.of(newest)))
                .filter(d -> d.hasRole(SiteRole.ACTIVE, SiteRole.DRAINING))
                .map(NodeDescription::node)
                .findFirst();
    }

    public Optional<Long> lastContactMicros() {
        return peerReports.lastContactMicros();
    }

    UUID lineageOf(Epoch epoch) {
        return RaftGroupSpec.idOf(cluster, epoch);
    }

    /** Returns the epoch in which a lineage was opened: {@code newest} or, with a witness (P3), possibly an earlier one. */
    Epoch lineageEpoch(UUID lineage, Epoch newest) {
        for (long n = newest.n(); n > 0; n--) {
            for (Site owner : List.of(Site.LOCAL, Site.DR)) {
                Epoch candidate = new Epoch(n, owner);
                if (candidate.compareTo(newest) <= 0 && lineageOf(candidate).equals(lineage)) {
                    return candidate;
                }
            }
        }
        return newest;
    }

    // Events

    public void post(SiteEvent event) {
        events.add(event);
    }

    /** An agent or a storage reports a higher epoch. Only nodes are trusted with this. */
    public void onHigherEpoch(Epoch seen) {
        LOG.warn("An agent or a storage obeys epoch {}; this node knows {}", seen, epochGuard.max());
        post(new SiteEvent.HigherEpochSeen("", seen));
    }

    /**
     * Handles a promise request from a member of this site. Blocks until the state machine has decided.
     *
     * @return empty if the promise is granted and durable, otherwise the existing promise
     */
    Optional<Epoch> handlePromiseRequest(String candidate, Epoch epoch) throws IOException {
        CompletableFuture<Optional<Epoch>> answer =
                pendingPromises.computeIfAbsent(candidate + "/" + epoch, _ -> new CompletableFuture<>());
        post(new SiteEvent.PromiseAsked(candidate, epoch));
        try {
            return awaitDecision(answer, 10, "The site machine did not answer for epoch " + epoch);
        } finally {
            pendingPromises.remove(candidate + "/" + epoch);
        }
    }

    /**
     * Handles a leader's query to this witness. Blocks until the state machine has decided.
     *
     * @return whether the witness cannot reach these members either
     */
    boolean handleWitnessQuery(String candidate, Set<String> lost, long term, long requestId) throws IOException {
        long number = witnessQueryIds.incrementAndGet();
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        pendingWitnessQueries.put(number, answer);
        // The state machine only echoes the id, so a local one can identify this call.
        post(new SiteEvent.WitnessAsked(candidate, lost, term, number));
        try {
            return awaitDecision(answer, 1, "no answer");
        } catch (IOException e) {
            throw new SubmitException.Unavailable("This node is not a witness in question " + requestId + ".", e);
        } finally {
            pendingWitnessQueries.remove(number);
        }
    }

    private static <T> T awaitDecision(CompletableFuture<T> answer, int seconds, String errorMessage)
            throws IOException {
        try {
            return answer.get(seconds, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException e) {
            throw new IOException(errorMessage, e);
        }
    }

    // Effects

    private void runEventLoop() {
        while (!closed) {
            SiteEvent event;
            try {
                event = events.take();
            } catch (InterruptedException e) {
                return;
            }
            // Read before publishing the new state, so that a later command is not attributed to
            // this step.
            RunningSiteSwitch command = commands.current();
            SiteState before = state;
            SiteStepResult decision;
            String eventName = event.getClass().getSimpleName();
            try {
                decision = SiteStateMachine.step(before, event);
                problems.remove(eventName);
            } catch (RuntimeException e) {
                LOG.error("The site machine refused {} in {}", event, before.describe(), e);
                problems.put(eventName, ErrorText.of(e));
                continue;
            }
            state = decision.state();
            if (before.role() != state.role()) {
                backoff.recordActivity();
                if (SETTLED_ROLES.contains(state.role())) {
                    problems = new ConcurrentSkipListMap<>();
                }
                LOG.info("Site {}: {} -> {} by {}", config.site().word(), before.role(), state.role(), event);
            }
            for (SiteEffect effect : decision.effects()) {
                try {
                    perform(effect, command);
                } catch (StaleEpochException e) {
                    // A higher promise is on disk, and includes this one. The poller reports it.
                    LOG.warn("Effect {} is overtaken: {}", effect, e.getMessage());
                    commands.onFailed(command, effect.toString(), e);
                } catch (IOException | RuntimeException e) {
                    stopNode(effect, command, e);
                    return;
                }
            }
            commands.onStep(command, before, state, event);
        }
    }

    /** Withdraws the state, which claims more than was done, and ends the process. */
    private void stopNode(SiteEffect failed, @Nullable RunningSiteSwitch command, Exception cause) {
        state = SiteState.booting(config);
        pendingPromises.values().forEach(answer -> answer.completeExceptionally(cause));
        commands.onFailed(command, failed.toString(), cause);
        if (!closed) { // closing interrupts a write
            LOG.error("Effect {} failed", failed, cause);
            onFatal.accept("A step of the failover protocol has failed (%s): %s"
                    .formatted(failed.getClass().getSimpleName(), ErrorText.of(cause)));
        }
    }

    private void perform(SiteEffect effect, @Nullable RunningSiteSwitch command)
            throws IOException, StaleEpochException {
        LOG.debug("perform {}", effect);
        switch (effect) {
            case SiteEffect.PersistPromise(Epoch epoch, String candidate) -> {
                switchSteps.persistPromise(epoch, candidate);
                post(new SiteEvent.PromiseDurable(config.self(), epoch));
            }
            case SiteEffect.PersistRole(SiteRole role, Epoch epoch, Epoch lineage) ->
                new SiteRoleFile(role, epoch, lineageOf(lineage)).write(roleFile);
            case SiteEffect.CloseAckGate(Epoch epoch) -> ackSender.closeGateBelow(epoch);
            case SiteEffect.AskConfirmation _, SiteEffect.SendReport _ -> {
                // Nothing to do: the peer poller's Describe calls cover both.
            }
            case SiteEffect.AskPromises(Set<String> members, Epoch epoch) ->
                runForSwitch("promises", () -> askPromises(members, epoch));
            case SiteEffect.GrantPromise(String candidate, Epoch epoch) ->
                completePromiseRequest(candidate, epoch, Optional.empty());
            case SiteEffect.RefusePromise(String candidate, Epoch promise) -> refusePromiseRequests(candidate, promise);
            case SiteEffect.ReadTails(Epoch epoch, Set<String> members) ->
                runForAttempt("tails", epoch, () -> {
                    SiteDependencies.Steps.Logs read = switchSteps.readTails(epoch, members);
                    commands.recordStep("read tails", read.summary());
                    post(new SiteEvent.TailsRead(epoch, members, read.members(), read.newestEpoch()));
                });
            case SiteEffect.CloseLineage(Epoch except) -> switchSteps.closeLineages(lineageOf(except));
            case SiteEffect.OpenLineage(Epoch epoch) ->
                runForAttempt("lineage", epoch, () -> {
                    switchSteps.openLineage(lineageOf(epoch), epoch, config.ownQuorum());
                    commands.recordStep("open lineage", lineageOf(epoch).toString());
                    post(new SiteEvent.LineageOpen(epoch));
                });
            case SiteEffect.SeedLineage _ -> {
                // Seeding and the change of epoch are one visible step: see CommitEpochChange.
            }
            case SiteEffect.CommitEpochChange(Epoch epoch, Epoch _, EpochChangeKind kind, String coordinator) ->
                runForAttempt("epoch change", epoch, () -> {
                    commitEpochChange(epoch, kind, coordinator);
                    post(new SiteEvent.EpochChangeCommitted(epoch));
                });
            case SiteEffect.StartServices(Epoch epoch) -> {
                stateStore.useLineage(lineageOf(state.lineage()));
                services.enable(epoch);
                if (state.group().stretched()) {
                    transferLeadership(config.site());
                }
            }
            case SiteEffect.StopServices() -> services.disable();
            case SiteEffect.Drain(Epoch epoch) ->
                runBeforeBarrier("drain", epoch, () -> switchoverDrain.drain(epoch), new SiteEvent.Drained());
            case SiteEffect.AwaitBarrier(Epoch epoch) ->
                runBeforeBarrier(
                        "barrier", epoch, () -> switchoverDrain.awaitBarrier(epoch), new SiteEvent.BarrierReached());
            case SiteEffect.AbortDrain(Epoch epoch) -> runForSwitch("abort", () -> epochCommitter.abortDrain(epoch));
            case SiteEffect.TakeBack(Epoch epoch, Epoch parent, String coordinator) ->
                rollBackSwitchover(epoch, parent, coordinator);
            case SiteEffect.BeginReconcile(Epoch epoch) -> runInBackground("reconcile", () -> reconcile(epoch));
            case SiteEffect.JoinLineage(Epoch epoch, Epoch lineage) -> {
                stateStore.useLineage(lineageOf(lineage));
                LOG.info("Waits to be adopted in epoch {}, lineage of {}", epoch, lineage);
            }
            case SiteEffect.CommitReplication(ReplicationState replication) ->
                replicationExecutor.execute(withErrorHandling(
                        "replication state",
                        OnFailure.LOG,
                        () -> {
                            services.commitReplication(replication);
                            post(new SiteEvent.ReplicationCommitted(replication));
                        },
                        () -> true));
            case SiteEffect.AllowUnprotectedAcks() -> {
                // Nothing to do: see SiteState.mayAckUnprotected.
            }
            case SiteEffect.CaptureBarrier() ->
                runInBackground("catch-up", () -> {
                    if (services.awaitCaughtUp()) {
                        post(new SiteEvent.CaughtUp());
                    }
                });
            case SiteEffect.Refuse(String reason) -> commands.onRefused(command, reason);
            case SiteEffect.Ignore ignored -> LOG.debug("Ignored: {}", ignored.reason());
            case SiteEffect.ChangeEpoch(Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator) ->
                runForAttempt("epoch change", epoch, () -> changeEpoch(epoch, parent, kind, coordinator));
            case SiteEffect.OpenAckGate _ -> {
                // The sender compares the applied epoch with the promise, and both are the new one.
            }
            case SiteEffect.AskWitness(String witness, Set<String> lost, long term, long requestId) ->
                threads.start("site-witness", () -> askWitness(witness, lost, term, requestId));
            case SiteEffect.AnswerWitness(String _, boolean lost, long _, long requestId) -> {
                CompletableFuture<Boolean> waiting = pendingWitnessQueries.get(requestId);
                if (waiting != null) {
                    waiting.complete(lost);
                }
            }
            case SiteEffect.PreferSite(Site site) -> transferLeadership(site);
        }
    }

    private interface Work {
        void run() throws Exception;
    }

    /** Runs blocking work on another thread. Its failure fails the running failover or switchover. */
    private void runForSwitch(String name, Work work) {
        threads.start("site-" + name, withErrorHandling(name, OnFailure.FAIL_SWITCH, work, () -> true));
    }

    /** Runs work that no failover or switchover depends on. */
    private void runInBackground(String name, Work work) {
        threads.start("site-" + name, withErrorHandling(name, OnFailure.LOG, work, () -> true));
    }

    private enum OnFailure {
        LOG,
        FAIL_SWITCH
    }

    /** Like {@link #runForSwitch}, but a failure is only logged once the attempt at this epoch is over. */
    private void runForAttempt(String name, Epoch epoch, Work work) {
        threads.start("site-" + name, withErrorHandling(name, OnFailure.FAIL_SWITCH, work, () -> isAttempting(epoch)));
    }

    private interface Step {
        /** Runs the step, and returns false if it timed out. */
        boolean run() throws Exception;
    }

    /** Runs a switchover step that precedes any promise. If it fails, this site stays active. */
    private void runBeforeBarrier(String name, Epoch epoch, Step step, SiteEvent done) {
        runForAttempt(name, epoch, () -> {
            try {
                post(step.run() ? done : new SiteEvent.BarrierTimeout());
            } catch (RuntimeException e) {
                LOG.warn("The switchover to {} is given up", epoch, e);
                commands.onFailed(commands.current(), name, e);
                post(new SiteEvent.BarrierTimeout());
            }
        });
    }

    private boolean isAttempting(Epoch epoch) {
        return state.attempt().filter(a -> a.epoch().equals(epoch)).isPresent();
    }

    private Runnable withErrorHandling(String name, OnFailure onFailure, Work work, BooleanSupplier wanted) {
        Map<String, String> reported = problems;
        return () -> {
            try {
                work.run();
                reported.remove(name);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (Exception e) {
                if (!wanted.getAsBoolean()) {
                    LOG.info("Site {}: {} ended: {}", config.site().word(), name, e.getMessage());
                    return;
                }
                LOG.error("Site {}: {} failed", config.site().word(), name, e);
                reported.put(name, ErrorText.of(e));
                if (onFailure == OnFailure.FAIL_SWITCH) {
                    commands.onFailed(commands.current(), name, e);
                }
            }
        };
    }

    private void completePromiseRequest(String candidate, Epoch epoch, Optional<Epoch> existingPromise) {
        CompletableFuture<Optional<Epoch>> waiting = pendingPromises.get(candidate + "/" + epoch);
        if (waiting != null) {
            waiting.complete(existingPromise);
        }
    }

    private void refusePromiseRequests(String candidate, Epoch promise) {
        pendingPromises.forEach((key, waiting) -> {
            if (key.startsWith(candidate + "/")) {
                waiting.complete(Optional.of(promise));
            }
        });
    }

    private void askPromises(Set<String> members, Epoch epoch) {
        for (String member : members) {
            if (!member.equals(config.self())) {
                runInBackground("promise of " + member, () -> askPromise(member, epoch));
            }
        }
    }

    private void askPromise(String member, Epoch epoch) throws InterruptedException {
        while (!closed && isAttempting(epoch)) {
            try {
                Epoch saved = switchSteps.askPromise(member, config.self(), epoch);
                if (saved.compareTo(epoch) >= 0) {
                    post(new SiteEvent.PromiseDurable(member, epoch));
                    return;
                }
                LOG.warn("Member {} has granted {}, but saved only {}", member, epoch, saved);
            } catch (RemoteException.Refused e) {
                post(new SiteEvent.PromiseRefused(
                        member, e.maxEpoch().filter(m -> m.mayFollow(epoch)).orElse(epoch)));
                return;
            } catch (RemoteException e) {
                LOG.info("Member {} does not promise {} yet: {}", member, epoch, e.getMessage());
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private void commitEpochChange(Epoch epoch, EpochChangeKind kind, String coordinator)
            throws IOException, InterruptedException {
        if (state.role() == SiteRole.DRAINING) {
            handOver(epoch, kind, coordinator);
        } else {
            epochCommitter.promote(epoch, kind);
        }
    }

    /** Retries while the handover is wanted: all members of this site have promised, so no other will proceed. */
    private void handOver(Epoch epoch, EpochChangeKind kind, String coordinator) throws InterruptedException {
        while (!closed && isAttempting(epoch)) {
            try {
                epochCommitter.handOver(epoch, kind, coordinator);
                return;
            } catch (IOException e) {
                LOG.info("The handover to {} continues: {}", epoch, e.getMessage());
            } catch (ApiException e) {
                throwUnlessRetryable(e);
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Rolls a switchover back, one attempt at a time. Each tick retries until the cluster state names the active site. */
    private void rollBackSwitchover(Epoch epoch, Epoch parent, String coordinator) {
        if (!rollingBack.compareAndSet(false, true)) {
            return;
        }
        threads.start("site-take-back", () -> {
            try {
                epochCommitter.rollBackSwitchover(epoch, parent, coordinator);
            } catch (RuntimeException e) {
                LOG.info("The switchover is not rolled back: {}", e.getMessage());
            } finally {
                rollingBack.set(false);
            }
        });
    }

    private static void throwUnlessRetryable(ApiException e) {
        switch (e.kind()) {
            case UNKNOWN, UNAVAILABLE -> LOG.info("Retrying: {}", e.getMessage());
            case REFUSED, STALE_EPOCH, NOT_FOUND, USAGE, FAILED -> throw e;
        }
    }

    /** Retries while the change is wanted, since a lost request would end the takeover. */
    private void changeEpoch(Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator)
            throws InterruptedException {
        UUID operation = UUID.randomUUID();
        while (!closed && isAttempting(epoch)) {
            try {
                epochCommitter.changeEpoch(epoch, parent, kind, coordinator, operation);
                return;
            } catch (ApiException e) {
                throwUnlessRetryable(e);
                Thread.sleep(POLL_INTERVAL);
            }
        }
    }

    /** Each tick asks again, so a lost response needs no handling. */
    private void askWitness(String witness, Set<String> lost, long term, long requestId) {
        try {
            post(new SiteEvent.WitnessAnswered(
                    switchSteps.askWitness(witness, lost, term, requestId), term, requestId));
        } catch (RemoteException | RuntimeException e) {
            LOG.info("The witness does not answer: {}", e.getMessage());
        }
    }

    /** Retries until leadership is transferred, this node no longer leads, or another site is preferred. */
    private void transferLeadership(Site site) {
        preferredSite = site;
        threads.start(
                "site-prefer",
                () -> switchSteps.transferLeadershipWhile(
                        () -> !closed && stateStore.isLeader() && preferredSite == site, stateStore::lineage, site));
    }

    private void reconcile(Epoch epoch) throws InterruptedException {
        Map<String, String> reported = problems;
        while (!closed && state.role() == SiteRole.RECONCILING) {
            try {
                switchSteps.reconcile(epoch, peerReports.membersAt(PeerMonitor.counterpartOf(config.site())));
                post(new SiteEvent.ReconcileDone(epoch));
                return;
            } catch (IOException | RuntimeException e) {
                LOG.info("Reconciling continues: {}", e.getMessage());
                reported.put("reconcile", ErrorText.of(e));
                Thread.sleep(POLL_INTERVAL);
            }
        }
    }

    boolean isClosed() {
        return closed;
    }

    Site site() {
        return config.site();
    }

    @Override
    public void close() {
        closed = true;
        replicationExecutor.shutdownNow();
        if (eventThread != null) {
            eventThread.interrupt();
        }
        commands.close();
        threads.close();
        // The thread may be writing the role file, which must finish before this returns.
        if (eventThread != null && !eventThread.equals(Thread.currentThread())) {
            Uninterruptibles.joinUninterruptibly(eventThread, CLOSE_TIMEOUT);
        }
    }

    /** Returns the last known status of every other node. */
    public List<PeerMonitor.PeerStatus> peers() {
        return peerReports.all();
    }
}
