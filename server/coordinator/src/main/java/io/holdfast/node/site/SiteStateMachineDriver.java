package io.holdfast.node.site;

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
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.SwitchoverView;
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives {@link SiteStateMachine}: converts inputs into events, steps it on a single thread, and executes the effects in order.
 * Contains no decision logic.
 *
 * <p>Effects that wait for others (promises, draining, barriers, reconciling) run on virtual threads and come back as events. A
 * failed effect is reported to the attempt's waiters, logged, and shown in {@link #problem()}; the machine's state is kept, and its
 * next tick tries again or gives up.
 *
 * <p>Longer than 700 lines because it is one table, of every effect and what performs it, whose order matters.
 */
public final class SiteStateMachineDriver implements AutoCloseable {
    /** How often the other nodes are polled and the state machine gets a clock tick. */
    static final Duration ROUND = Duration.ofMillis(300);

    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);

    private static final long LONG_AGO = Duration.ofDays(1).toNanos();
    private static final Logger LOG = LoggerFactory.getLogger(SiteStateMachineDriver.class);

    private final OwnedThreads threads = new OwnedThreads();
    private final SiteStateMachineConfig config;
    private final UUID cluster;
    private final Path roleFile;
    private final EpochGuard guard;
    private final SiteAckSender sender;
    private final ClusterStateStore log;
    private final SiteDependencies.PeerReports watch;
    private final SiteDependencies.Steps actions;
    private final SiteDependencies.Services services;
    private final SiteSwitchService operations;
    private final LinkedBlockingQueue<SiteEvent> queue = new LinkedBlockingQueue<>();
    private final Map<String, CompletableFuture<Optional<Epoch>>> asked = new ConcurrentHashMap<>();

    /** Single-threaded, so that replication states are committed in the order in which they were decided. */
    private final ExecutorService replications =
            Executors.newSingleThreadExecutor(
                    Thread.ofVirtual().name("site-replication").factory());

    private final Map<Long, CompletableFuture<Boolean>> witnessed = new ConcurrentHashMap<>();
    private final AtomicLong majorityAt = new AtomicLong(System.nanoTime() - LONG_AGO);
    private final AtomicLong questions = new AtomicLong();
    private final AtomicBoolean takingBack = new AtomicBoolean();
    private final IdleBackoff backoff;
    private volatile @Nullable Site preferred;
    private volatile SiteState state;
    private volatile String problem = "";
    private volatile boolean closed;
    private @Nullable Thread decider;

    public SiteStateMachineDriver(
            SiteStateMachineConfig config,
            UUID cluster,
            Path roleFile,
            EpochGuard guard,
            SiteAckSender sender,
            ClusterStateStore log,
            SiteDependencies.PeerReports watch,
            SiteDependencies.Steps actions,
            SiteDependencies.Services services,
            SiteSwitchService operations,
            IdleBackoff backoff) {
        this.backoff = backoff;
        this.config = config;
        this.cluster = cluster;
        this.roleFile = roleFile;
        this.guard = guard;
        this.sender = sender;
        this.log = log;
        this.watch = watch;
        this.actions = actions;
        this.services = services;
        this.operations = operations;
        this.state = SiteState.booting(config);
    }

    /** Starts from the persisted state. */
    public void start(SiteRoleFile durable) {
        SiteRole role =
                switch (durable.role()) {
                    case "ACTIVE", "DRAINING" -> SiteRole.ACTIVE;
                    case "FENCED", "RECONCILING" -> SiteRole.FENCED;
                    case "SEALING" -> SiteRole.SEALING;
                    default -> SiteRole.STANDBY;
                };
        Epoch lineage = lineageEpoch(durable.lineage(), durable.epoch());
        log.use(lineageOf(lineage));
        post(
                new SiteEvent.Booted(
                        config.site() == Site.WITNESS && role == SiteRole.STANDBY
                                ? SiteRole.WITNESS
                                : role,
                        durable.epoch(),
                        lineage,
                        guard.max(),
                        actions.promisedTo(),
                        System.currentTimeMillis())); // unique per start, unlike a test's clock
        decider = Thread.ofPlatform().name("site-machine").start(this::decide);
        threads.start("peer-watch", new PeerPoller(this, log, watch, services, operations));
    }

    // Current state

    public String role() {
        return state.role().name();
    }

    /** This node's idle backoff, which applies only while both sites are in their normal state. */
    public IdleBackoff tempo() {
        return backoff;
    }

    public SiteState state() {
        return state;
    }

    /** The newest epoch that this node has accepted. */
    public Epoch epoch() {
        return guard.max();
    }

    public String problem() {
        return problem;
    }

    /** Whether this node serves writes: it leads the active site. */
    public boolean serves() {
        return mayCommand()
                && services.isReady()
                && log.leads()
                && guard.max().equals(state.epoch());
    }

    /**
     * Whether this node may command agents and stores now. With a witness (P3) this also checks the lease against the clock,
     * because the state machine of a paused process has not seen time pass.
     */
    public boolean mayCommand() {
        SiteState now = state;
        return now.mayCommand() && (!now.group().stretched() || leaseRuns());
    }

    /** This node's leadership status in its lineage, as far as Raft knows. */
    public WriteAckRules.Lead lead() {
        if (mayCommand()) {
            return WriteAckRules.Lead.COMMANDS;
        }
        SiteState now = state;
        boolean again =
                now.group().stretched()
                        && switch (now.role()) {
                            case ACTIVE, DRAINING, AWAIT_CONFIRM -> true;
                            default -> false;
                        };
        return again ? WriteAckRules.Lead.LAPSED : WriteAckRules.Lead.LOST;
    }

    private boolean leaseRuns() {
        long left = state.config().profile().leaseMillis() * 1_000_000;
        return System.nanoTime() - majorityAt.get() < left;
    }

    /** Extends the lease, because a majority has confirmed a request sent at this {@link System#nanoTime}. */
    public void majorityAt(long sentNanos) {
        majorityAt.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
    }

    /** The leader of the active site, as far as this node knows. */
    public Optional<String> activeLeader() {
        Epoch newest = guard.max();
        return watch.of(newest.site()).stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .flatMap(s -> s.description().stream())
                .filter(d -> d.leader() && d.promise().equals(Optional.of(newest)))
                .filter(d -> d.state().equals("ACTIVE") || d.state().equals("DRAINING"))
                .map(NodeDescription::node)
                .findFirst();
    }

    public Optional<Long> lastContactMicros() {
        return watch.lastContactMicros();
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

    // Operator commands

    public PreflightView preflight() {
        return operations.preflight();
    }

    public FailoverView failover(Requests.Failover request) {
        return operations.failover(request);
    }

    public SwitchoverView switchover(Requests.Switchover request) {
        return operations.switchover(request);
    }

    public Optional<MoveView> move(UUID operation) {
        return operations.move(operation);
    }

    // Events

    public void post(SiteEvent event) {
        queue.add(event);
    }

    /** An agent or a storage reports a higher epoch. Only nodes are trusted with this. */
    public void higherEpochSeen(Epoch seen) {
        LOG.warn("An agent or a storage obeys epoch {}; this node knows {}", seen, guard.max());
        post(new SiteEvent.HigherEpochSeen("", seen));
    }

    /**
     * Handles a promise request from a member of this site. Blocks until the state machine has decided.
     *
     * @return empty if the promise is granted and durable, otherwise the existing promise
     */
    Optional<Epoch> promiseAsked(String candidate, Epoch epoch) throws IOException {
        CompletableFuture<Optional<Epoch>> answer =
                asked.computeIfAbsent(candidate + "/" + epoch, _ -> new CompletableFuture<>());
        post(new SiteEvent.PromiseAsked(candidate, epoch));
        try {
            return decided(answer, 10, "The site machine did not answer for epoch " + epoch);
        } finally {
            asked.remove(candidate + "/" + epoch);
        }
    }

    /**
     * Handles a leader's query to this witness. Blocks until the state machine has decided.
     *
     * @return whether the witness cannot reach these members either
     */
    boolean witnessAsked(String candidate, Set<String> lost, long term, long question)
            throws IOException {
        long number = questions.incrementAndGet();
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        witnessed.put(number, answer);
        // The state machine only echoes the id, so a local one can identify this call.
        post(new SiteEvent.WitnessAsked(candidate, lost, term, number));
        try {
            return decided(answer, 1, "no answer");
        } catch (IOException e) {
            throw new SubmitException.Unavailable(
                    "This node is not a witness in question " + question + ".", e);
        } finally {
            witnessed.remove(number);
        }
    }

    private static <T> T decided(CompletableFuture<T> answer, int seconds, String otherwise)
            throws IOException {
        try {
            return answer.get(seconds, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } catch (java.util.concurrent.ExecutionException
                | java.util.concurrent.TimeoutException e) {
            throw new IOException(otherwise, e);
        }
    }

    // Effects

    private void decide() {
        while (!closed) {
            SiteEvent event;
            try {
                event = queue.take();
            } catch (InterruptedException e) {
                return;
            }
            // Read before publishing the new state, so that a later command is not attributed to
            // this step.
            RunningSiteSwitch command = operations.current();
            SiteState before = state;
            SiteStepResult decision;
            try {
                decision = SiteStateMachine.step(before, event);
            } catch (RuntimeException e) {
                LOG.error("The site machine refused {} in {}", event, before.describe(), e);
                problem = ErrorText.of(e);
                continue;
            }
            state = decision.state();
            if (before.role() != state.role()) {
                backoff.stir();
                LOG.info(
                        "Site {}: {} -> {} by {}",
                        config.site().word(),
                        before.role(),
                        state.role(),
                        event);
            }
            for (SiteEffect effect : decision.effects()) {
                try {
                    perform(effect, command);
                } catch (IOException | StaleEpochException | RuntimeException e) {
                    LOG.error("Effect {} failed", effect, e);
                    problem = effect.getClass().getSimpleName() + ": " + e.getMessage();
                    if (!(effect instanceof SiteEffect.CommitReplication)) {
                        operations.failed(command, effect.toString(), e);
                    }
                }
            }
            operations.advanced(command, before, state, event);
        }
    }

    private void perform(SiteEffect effect, @Nullable RunningSiteSwitch command)
            throws IOException, StaleEpochException {
        LOG.debug("perform {}", effect);
        switch (effect) {
            case SiteEffect.PersistPromise(Epoch epoch, String candidate) -> {
                actions.persistPromise(epoch, candidate);
                post(new SiteEvent.PromiseDurable(config.self(), epoch));
            }
            case SiteEffect.PersistRole(SiteRole role, Epoch epoch, Epoch lineage) ->
                    new SiteRoleFile(role.name(), epoch, lineageOf(lineage)).write(roleFile);
            case SiteEffect.CloseAckGate(Epoch epoch) -> sender.gate(epoch);
            case SiteEffect.AskConfirmation _, SiteEffect.SendReport _ -> {
                // Nothing to do: the peer poller's Describe calls cover both.
            }
            case SiteEffect.AskPromises(Set<String> members, Epoch epoch) ->
                    aside("promises", () -> askPromises(members, epoch));
            case SiteEffect.GrantPromise(String candidate, Epoch epoch) ->
                    answer(candidate, epoch, Optional.empty());
            case SiteEffect.RefusePromise(String candidate, Epoch promise) ->
                    answerAll(candidate, promise);
            case SiteEffect.ReadTails(Epoch epoch, Set<String> members) ->
                    attempt(
                            "tails",
                            epoch,
                            () -> {
                                SiteDependencies.Steps.Logs read =
                                        actions.readTails(epoch, members);
                                operations.step("read tails", read.text());
                                post(
                                        new SiteEvent.TailsRead(
                                                epoch, members, read.members(), read.newest()));
                            });
            case SiteEffect.CloseLineage(Epoch but) -> actions.closeLineages(lineageOf(but));
            case SiteEffect.OpenLineage(Epoch epoch) ->
                    attempt(
                            "lineage",
                            epoch,
                            () -> {
                                actions.openLineage(lineageOf(epoch), epoch, config.ownQuorum());
                                operations.step("open lineage", lineageOf(epoch).toString());
                                post(new SiteEvent.LineageOpen(epoch));
                            });
            case SiteEffect.SeedLineage _ -> {
                // Seeding and the change of epoch are one visible step: see CommitEpochChange.
            }
            case SiteEffect.CommitEpochChange(
                            Epoch epoch,
                            Epoch _,
                            EpochChangeKind kind,
                            String coordinator) ->
                    attempt(
                            "epoch change",
                            epoch,
                            () -> {
                                commitEpochChange(epoch, kind, coordinator);
                                post(new SiteEvent.EpochChangeCommitted(epoch));
                            });
            case SiteEffect.StartServices(Epoch epoch) -> {
                log.use(lineageOf(state.lineage()));
                services.allow(epoch);
                if (state.group().stretched()) {
                    prefer(config.site());
                }
            }
            case SiteEffect.StopServices() -> services.forbid();
            case SiteEffect.Drain(Epoch epoch) ->
                    beforeBarrier(
                            "drain",
                            epoch,
                            () -> operations.planned().drain(epoch),
                            new SiteEvent.Drained());
            case SiteEffect.AwaitBarrier(Epoch epoch) ->
                    beforeBarrier(
                            "barrier",
                            epoch,
                            () -> operations.planned().barrier(epoch),
                            new SiteEvent.BarrierReached());
            case SiteEffect.AbortDrain(Epoch epoch) ->
                    aside("abort", () -> operations.abortDrain(epoch));
            case SiteEffect.TakeBack(Epoch epoch, Epoch parent, String coordinator) ->
                    takeBack(epoch, parent, coordinator);
            case SiteEffect.BeginReconcile(Epoch epoch) ->
                    background("reconcile", () -> reconcile(epoch));
            case SiteEffect.JoinLineage(Epoch epoch, Epoch lineage) -> {
                log.use(lineageOf(lineage));
                LOG.info("Waits to be adopted in epoch {}, lineage of {}", epoch, lineage);
            }
            case SiteEffect.CommitReplication(ReplicationState replication) ->
                    replications.execute(
                            work(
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
                    background(
                            "catch-up",
                            () -> {
                                if (services.awaitCaughtUp()) {
                                    post(new SiteEvent.CaughtUp());
                                }
                            });
            case SiteEffect.Refuse(String reason) -> operations.refused(command, reason);
            case SiteEffect.Ignore ignored -> LOG.debug("Ignored: {}", ignored.reason());
            case SiteEffect.ChangeEpoch(
                            Epoch epoch,
                            Epoch parent,
                            EpochChangeKind kind,
                            String coordinator) ->
                    attempt(
                            "epoch change",
                            epoch,
                            () -> changeEpoch(epoch, parent, kind, coordinator));
            case SiteEffect.OpenAckGate _ -> {
                // The sender compares the applied epoch with the promise, and both are the new one.
            }
            case SiteEffect.AskWitness(
                            String witness,
                            Set<String> lost,
                            long term,
                            long question) ->
                    threads.start("site-witness", () -> askWitness(witness, lost, term, question));
            case SiteEffect.AnswerWitness(String _, boolean lost, long _, long question) -> {
                CompletableFuture<Boolean> waiting = witnessed.get(question);
                if (waiting != null) {
                    waiting.complete(lost);
                }
            }
            case SiteEffect.PreferSite(Site site) -> prefer(site);
        }
    }

    private interface Work {
        void run() throws Exception;
    }

    /** Runs blocking work on another thread. Its failure fails the running failover or switchover. */
    private void aside(String what, Work work) {
        threads.start("site-" + what, work(what, OnFailure.FAIL_SWITCH, work, () -> true));
    }

    /** Runs work that no failover or switchover depends on. */
    private void background(String what, Work work) {
        threads.start("site-" + what, work(what, OnFailure.LOG, work, () -> true));
    }

    private enum OnFailure {
        LOG,
        FAIL_SWITCH
    }

    /** Like {@link #runForSwitch}, but a failure is only logged once the attempt at this epoch is over. */
    private void attempt(String what, Epoch epoch, Work work) {
        threads.start(
                "site-" + what, work(what, OnFailure.FAIL_SWITCH, work, () -> attempts(epoch)));
    }

    private interface Step {
        /** Runs the step, and returns false if it timed out. */
        boolean done() throws Exception;
    }

    /** Runs a switchover step that precedes any promise. If it fails, this site stays active. */
    private void beforeBarrier(String what, Epoch epoch, Step step, SiteEvent done) {
        attempt(
                what,
                epoch,
                () -> {
                    try {
                        post(step.done() ? done : new SiteEvent.BarrierTimeout());
                    } catch (RuntimeException e) {
                        LOG.warn("The switchover to {} is given up", epoch, e);
                        operations.failed(operations.current(), what, e);
                        post(new SiteEvent.BarrierTimeout());
                    }
                });
    }

    private boolean attempts(Epoch epoch) {
        return state.attempt().filter(a -> a.epoch().equals(epoch)).isPresent();
    }

    private Runnable work(String what, OnFailure onFailure, Work work, BooleanSupplier wanted) {
        return () -> {
            try {
                work.run();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (Exception e) {
                if (!wanted.getAsBoolean()) {
                    LOG.info("Site {}: {} ended: {}", config.site().word(), what, e.getMessage());
                    return;
                }
                LOG.error("Site {}: {} failed", config.site().word(), what, e);
                problem = what + ": " + e.getMessage();
                if (onFailure == OnFailure.FAIL_SWITCH) {
                    operations.failed(operations.current(), what, e);
                }
            }
        };
    }

    private void answer(String candidate, Epoch epoch, Optional<Epoch> standing) {
        CompletableFuture<Optional<Epoch>> waiting = asked.get(candidate + "/" + epoch);
        if (waiting != null) {
            waiting.complete(standing);
        }
    }

    private void answerAll(String candidate, Epoch promise) {
        asked.forEach((key, waiting) -> {
            if (key.startsWith(candidate + "/")) {
                waiting.complete(Optional.of(promise));
            }
        });
    }

    private void askPromises(Set<String> members, Epoch epoch) {
        for (String member : members) {
            if (!member.equals(config.self())) {
                background("promise of " + member, () -> askPromise(member, epoch));
            }
        }
    }

    private void askPromise(String member, Epoch epoch) throws InterruptedException {
        while (!closed && attempts(epoch)) {
            try {
                actions.askPromise(member, config.self(), epoch);
                post(new SiteEvent.PromiseDurable(member, epoch));
                return;
            } catch (RemoteException.Refused e) {
                post(
                        new SiteEvent.PromiseRefused(
                                member,
                                e.maxEpoch().filter(m -> m.mayFollow(epoch)).orElse(epoch)));
                return;
            } catch (RemoteException e) {
                LOG.info("Member {} does not promise {} yet: {}", member, epoch, e.getMessage());
                Thread.sleep(ROUND);
            }
        }
    }

    private void commitEpochChange(Epoch epoch, EpochChangeKind kind, String coordinator)
            throws IOException, InterruptedException {
        if (state.role() == SiteRole.DRAINING) {
            handOver(epoch, kind, coordinator);
        } else {
            operations.promote(epoch, kind);
        }
    }

    /** Retries while the handover is wanted: all members of this site have promised, so no other will proceed. */
    private void handOver(Epoch epoch, EpochChangeKind kind, String coordinator)
            throws InterruptedException {
        while (!closed && attempts(epoch)) {
            try {
                operations.handOver(epoch, kind, coordinator);
                return;
            } catch (IOException e) {
                LOG.info("The handover to {} continues: {}", epoch, e.getMessage());
            } catch (ApiException e) {
                throwUnlessLater(e);
            }
            Thread.sleep(ROUND);
        }
    }

    /** Rolls a switchover back, one attempt at a time. Each tick retries until the cluster state names the active site. */
    private void takeBack(Epoch epoch, Epoch parent, String coordinator) {
        if (!takingBack.compareAndSet(false, true)) {
            return;
        }
        threads.start(
                "site-take-back",
                () -> {
                    try {
                        operations.takeBack(epoch, parent, coordinator);
                    } catch (RuntimeException e) {
                        LOG.info("The switchover is not rolled back: {}", e.getMessage());
                    } finally {
                        takingBack.set(false);
                    }
                });
    }

    private static void throwUnlessLater(ApiException e) {
        switch (e.kind()) {
            case UNKNOWN, UNAVAILABLE -> LOG.info("Retrying: {}", e.getMessage());
            case REFUSED, STALE_EPOCH, NOT_FOUND, USAGE, FAILED -> throw e;
        }
    }

    /** Retries while the change is wanted, since a lost request would end the takeover. */
    private void changeEpoch(Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator)
            throws InterruptedException {
        UUID operation = UUID.randomUUID();
        while (!closed && attempts(epoch)) {
            try {
                operations.changeEpoch(epoch, parent, kind, coordinator, operation);
                return;
            } catch (ApiException e) {
                throwUnlessLater(e);
                Thread.sleep(ROUND);
            }
        }
    }

    /** Each tick asks again, so a lost response needs no handling. */
    private void askWitness(String witness, Set<String> lost, long term, long question) {
        try {
            post(
                    new SiteEvent.WitnessAnswered(
                            actions.askWitness(witness, lost, term, question), term, question));
        } catch (RemoteException | RuntimeException e) {
            LOG.info("The witness does not answer: {}", e.getMessage());
        }
    }

    /** Retries until leadership is transferred, this node no longer leads, or another site is preferred. */
    private void prefer(Site site) {
        preferred = site;
        threads.start(
                "site-prefer",
                () ->
                        actions.preferWhile(
                                () -> !closed && log.leads() && preferred == site,
                                log::lineage,
                                site));
    }

    private void reconcile(Epoch epoch) throws InterruptedException {
        while (!closed && state.role() == SiteRole.RECONCILING) {
            try {
                actions.reconcile(epoch, watch.of(PeerMonitor.across(config.site())));
                post(new SiteEvent.ReconcileDone(epoch));
                return;
            } catch (IOException | RuntimeException e) {
                LOG.info("Reconciling continues: {}", e.getMessage());
                problem = "reconcile: " + e.getMessage();
                Thread.sleep(ROUND);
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
        replications.shutdownNow();
        if (decider != null) {
            decider.interrupt();
        }
        operations.close();
        threads.close();
        // The thread may be writing the role file, which must finish before this returns.
        if (decider != null && !decider.equals(Thread.currentThread())) {
            Uninterruptibles.joinUninterruptibly(decider, CLOSE_PATIENCE);
        }
    }

    /** Returns the last known status of every other node. */
    public List<PeerMonitor.PeerStatus> peers() {
        return watch.all();
    }
}
