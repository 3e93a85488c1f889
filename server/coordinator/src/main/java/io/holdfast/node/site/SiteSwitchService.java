package io.holdfast.node.site;

import com.google.protobuf.ByteString;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StepView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.jobs.SwitchoverTimeouts;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.node.view.ReturnedSiteViews;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the commands that change the active site, including their writes to the cluster state. One command at a time; a
 * repeated one (same operation id) gets the same answer.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
public final class SiteSwitchService {
    private static final Logger LOG = LoggerFactory.getLogger(SiteSwitchService.class);
    private static final Duration COMMAND_TIMEOUT = SwitchoverTimeouts.HANDOVER_TIMEOUT;
    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    /** The wait after a restart before continuing without the other site. A merely slow node has responded by then. */
    private static final Duration CONTINUE_ALONE_DELAY = Duration.ofSeconds(5);

    private final String nodeId;
    private final Site site;
    private final ClusterStateStore stateStore;
    private final SiteDependencies.PeerReports peerReports;
    private final SiteDependencies.Steps switchSteps;
    private final SiteDependencies.Services services;
    private final FailoverPreflight preflight;
    private final SwitchoverDrain switchoverDrain;
    private final Supplier<SiteStateMachineDriver> driver;
    private @Nullable RunningSiteSwitch runningCommand;
    private @Nullable RunningSiteSwitch lastFinishedCommand;

    /** When the wait to continue alone began; 0 if not waiting. Confined to the peer poller's thread. */
    private long aloneSinceNanos;

    public SiteSwitchService(
            String nodeId,
            String host,
            Site site,
            ClusterStateStore stateStore,
            SiteDependencies.PeerReports peerReports,
            SiteDependencies.Steps switchSteps,
            SiteDependencies.Services services,
            Supplier<Mbr> mbr,
            Supplier<SiteStateMachineDriver> driver) {
        this.nodeId = nodeId;
        this.site = site;
        this.stateStore = stateStore;
        this.peerReports = peerReports;
        this.switchSteps = switchSteps;
        this.services = services;
        this.preflight = new FailoverPreflight(nodeId, host, site, stateStore, peerReports, mbr);
        this.switchoverDrain =
                new SwitchoverDrain(
                        nodeId, stateStore, services, this::currentCommand, this::recordStep);
        this.driver = driver;
    }

    SwitchoverDrain switchoverDrain() {
        return switchoverDrain;
    }

    // Pre-flight

    PreflightView preflight() {
        if (site == Site.WITNESS) {
            throw refusal("a witness stores no backup and is never active");
        }
        return preflight.check(driver.get());
    }

    // Failover

    public FailoverView failover(Requests.Failover request) {
        if (site == Site.WITNESS) {
            throw refusal("a witness stores no backup and is never active");
        }
        RunningSiteSwitch command =
                beginOrJoin(
                        request.operation(),
                        "failover: " + request.reason(),
                        request.operator(),
                        request.force() && FailoverPreflight.isHandingOver(driver.get().state()),
                        SwitchoverTimeouts.DEFAULT);
        if (!command.result.isDone() && command.steps().isEmpty()) {
            PreflightView before = preflight();
            command.recordStep("pre-flight", String.join("; ", before.seen()));
            if (before.verdict() == PreflightView.Verdict.REFUSED
                    || before.verdict() == PreflightView.Verdict.NEEDS_FORCE && !request.force()) {
                fail(command, refusal(String.join("; ", before.refusals())));
            } else {
                List<SiteEvent.Sight> sights =
                        peerReports
                                .answersAt(site.peer())
                                .map(d ->
                                        new SiteEvent.Sight(
                                                d.node(),
                                                SiteRole.valueOf(d.state()),
                                                d.promise().orElse(command.fromEpoch)))
                                .toList();
                driver.get().post(new SiteEvent.OperatorFailover(request.force(), sights));
            }
        }
        Epoch opened = await(command, "failover", COMMAND_TIMEOUT);
        ClusterState state = stateStore.state();
        StateQueries queries = StateQueries.of(state);
        return new FailoverView(
                command.operation,
                command.steps(),
                command.steps().stream().mapToLong(StepView::millis).sum(),
                command.fromEpoch.toString(),
                opened.toString(),
                command.fromLineage,
                stateStore.lineage(),
                ApiViewFactory.lossLedger(state, peerReports.lastContactMicros()),
                ApiViewFactory.resolvedIdentifiers(queries),
                ApiViewFactory.backedUpClients(queries, site),
                ApiViewFactory.suspendedClients(queries, site));
    }

    /**
     * Called periodically. After a restart, the other site normally confirms that this one is still active. If that wait is
     * waived ({@link SiteWaitWaiver}), fails over into a new epoch instead, but never while a node there responds. See ADR
     * 0009.
     */
    void continueAloneIfWaived() {
        SiteState state = driver.get().state();
        boolean waits =
                state.role() == SiteRole.AWAIT_CONFIRM
                        && !state.group().stretched()
                        && stateStore.isLeader();
        Optional<SiteWaitWaiver> waiver =
                waits ? SiteWaitWaiver.of(stateStore.state(), site) : Optional.empty();
        if (waiver.isEmpty()) {
            aloneSinceNanos = 0;
            return;
        }
        long now = System.nanoTime();
        if (aloneSinceNanos == 0) {
            aloneSinceNanos = now;
        } else if (now - aloneSinceNanos > CONTINUE_ALONE_DELAY.toNanos()) {
            aloneSinceNanos = now;
            Requests.Failover request =
                    new Requests.Failover(
                            false, waiver.get().operator(), waiver.get().reason(), null);
            Thread.ofVirtual().name("go-on-alone").start(() -> continueAlone(request));
        }
    }

    private void continueAlone(Requests.Failover request) {
        try {
            FailoverView done = failover(request);
            LOG.warn("Continues alone in epoch {}: {}", done.epoch(), request.reason());
        } catch (ApiException e) {
            LOG.info("Does not continue alone yet: {}", e.getMessage());
        }
    }

    private ApiException refusal(String message) {
        SiteStateMachineDriver c = driver.get();
        return ApiErrors.refusedIn(
                c.epoch(),
                c.role(),
                "Refused at node " + nodeId + ": " + message,
                "See: holdfast status");
    }

    /** @param rollsBack whether this command aborts a switchover that is only waiting for the other site */
    private synchronized RunningSiteSwitch beginOrJoin(
            @Nullable UUID operationId,
            String reason,
            String operator,
            boolean rollsBack,
            SwitchoverTimeouts timeouts) {
        UUID operation = operationId == null ? UUID.randomUUID() : operationId;
        RunningSiteSwitch last = lastFinishedCommand;
        if (last != null && last.operation.equals(operation)) {
            return last;
        }
        RunningSiteSwitch command = runningCommand;
        if (command != null && !command.result.isDone()) {
            if (command.operation.equals(operation)) {
                return command;
            }
            if (!rollsBack) {
                throw refusal(
                        "another change of the active site is in progress ("
                                + command.reason
                                + ")");
            }
            fail(command, refusal("it was rolled back by a forced failover"));
        }
        Epoch from = driver.get().state().epoch();
        runningCommand =
                new RunningSiteSwitch(
                        operation, reason, operator, from, stateStore.lineage(), timeouts);
        return runningCommand;
    }

    private static void fail(RunningSiteSwitch command, RuntimeException cause) {
        command.result.completeExceptionally(cause);
    }

    /** Releases the callers that wait for a command, when the node stops. */
    void close() {
        RunningSiteSwitch command = currentCommand();
        if (command != null) {
            command.result.completeExceptionally(
                    ApiException.unknown(
                            "Node " + nodeId + " is stopping", "See: holdfast status"));
        }
    }

    private Epoch await(RunningSiteSwitch command, String name, Duration timeout) {
        try {
            return command.result.get(timeout.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ApiException api) {
                throw api;
            }
            throw ApiException.failed(
                    "The " + name + " failed: " + e.getMessage(),
                    "See: holdfast status, and the log of node " + nodeId);
        } catch (TimeoutException e) {
            throw ApiException.unknown(
                    "The " + name + " did not end within " + timeout.toSeconds() + " s",
                    "See: holdfast status; repeat with the same operation id " + command.operation);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unknown("Interrupted during the " + name, "See: holdfast status");
        }
    }

    // Progress

    /** The progress of one of the two newest commands; otherwise empty. Does not block. */
    Optional<MoveView> switchProgress(UUID operation) {
        return findCommand(operation)
                .map(c -> c.progress(currentActivity(c, driver.get().state())));
    }

    private synchronized Optional<RunningSiteSwitch> findCommand(UUID operation) {
        return Stream.concat(
                        Stream.ofNullable(runningCommand), Stream.ofNullable(lastFinishedCommand))
                .filter(c -> c.operation.equals(operation))
                .findFirst();
    }

    private static String currentActivity(RunningSiteSwitch command, SiteState state) {
        return switch (command.result.state()) {
            case RUNNING -> state.attempt().map(a -> describeStage(a.stage())).orElse("");
            case SUCCESS -> "waits until the new active site is ready";
            case FAILED, CANCELLED -> "";
        };
    }

    private static String describeStage(SiteState.Stage stage) {
        return switch (stage) {
            case PROMISES, SEAL -> "collects votes";
            case TAILS -> "reads the logs";
            case LINEAGE -> "opens the cluster state";
            case COMMIT, TAKEOVER, HANDOVER -> "commits the change of active site";
            case WITNESS -> "asks the witness";
            case LEASE -> "waits until the old leader's lease is over";
            case JOBS -> "waits until no job runs";
            case BARRIER -> "waits until the other site is in sync";
        };
    }

    // Callbacks from the driver

    void recordStep(String name, String detail) {
        RunningSiteSwitch command = currentCommand();
        if (command != null) {
            command.recordStep(name, detail);
        }
    }

    synchronized @Nullable RunningSiteSwitch currentCommand() {
        return runningCommand;
    }

    void onRefused(@Nullable RunningSiteSwitch command, String reason) {
        if (command != null && !command.result.isDone()) {
            // A switchover is refused while replication lags too far behind.
            boolean lags =
                    driver.get().role().equals("ACTIVE")
                            && !stateStore.state().awaitedPieces().isEmpty();
            fail(
                    command,
                    refusal(
                            reason
                                    + (lags
                                            ? SwitchoverDrain.describeBacklog(stateStore.state())
                                            : "")));
        }
    }

    void onFailed(@Nullable RunningSiteSwitch command, String name, Throwable cause) {
        if (command != null && !command.result.isDone()) {
            fail(command, new IllegalStateException(name + ": " + cause.getMessage(), cause));
        }
    }

    /** Called after each step of the state machine, with the command that was running when the step began. */
    void onStep(
            @Nullable RunningSiteSwitch command,
            SiteState before,
            SiteState after,
            SiteEvent event) {
        if (command == null || command.result.isDone() || before.role() == after.role()) {
            return;
        }
        if (before.role() == SiteRole.DRAINING
                && after.role() == SiteRole.STANDBY
                && event instanceof SiteEvent.Tick) {
            fail(
                    command,
                    ApiException.unknown(
                            "The switchover stalled: the cluster state decides which site becomes active",
                            "See: holdfast status"));
            return;
        }
        if (before.role() == SiteRole.DRAINING && isHandedOver(before, after)) {
            completeSwitch(command, after.promise());
            return;
        }
        switch (after.role()) {
            case SEALING -> command.recordStep("seal", "collects votes for the failover");
            case PROMOTING ->
                    command.recordStep(
                            before.role() == SiteRole.SEALING ? "promises" : "lease",
                            before.role() == SiteRole.SEALING
                                    ? "durable on a quorum: " + formatPromises(after)
                                    : "waits for the old leader's lease to expire");
            case ACTIVE -> {
                boolean taken =
                        before.role() == SiteRole.PROMOTING
                                || before.role() == SiteRole.AWAIT_CONFIRM
                                        && after.epoch().compareTo(command.fromEpoch) > 0;
                // An aborted switchover is completed by abortDrain, since the cluster state is
                // draining until then.
                if (taken) {
                    completeSwitch(command, after.epoch());
                }
            }
            case FENCED, RECONCILING ->
                    fail(command, refusal("a higher epoch was seen: " + after.promise()));
            case BOOT, AWAIT_CONFIRM, STANDBY, DRAINING, WITNESS -> {}
        }
    }

    private String barrierTimeoutMessage(RunningSiteSwitch command) {
        String checkpointNote =
                command.checkpointedJobs.isEmpty()
                        ? ""
                        : ", with a new job for each that was checkpointed (%s)"
                                .formatted(command.checkpointedJobs.size());
        return "the other site did not catch up within %s s; the switchover is rolled back, and epoch %s continues%s."
                        .formatted(
                                command.timeouts.barrier().toSeconds(),
                                command.fromEpoch,
                                checkpointNote)
                + " Repair the WAN link, or wait for replication to finish, then run switchover again; --barrier waits longer."
                + SwitchoverDrain.describeBacklog(stateStore.state());
    }

    /** Whether the switchover's epoch was committed here, or seen active at the other site. */
    private static boolean isHandedOver(SiteState before, SiteState after) {
        return after.role() != SiteRole.ACTIVE
                && before.attempt().filter(a -> a.epoch().equals(after.promise())).isPresent();
    }

    private static String formatPromises(SiteState state) {
        return state.attempt().map(a -> String.join(", ", a.promises())).orElse("");
    }

    private synchronized void completeSwitch(RunningSiteSwitch command, Epoch epoch) {
        lastFinishedCommand = command;
        command.result.complete(epoch);
    }

    // Promotion

    /** Seeds the new lineage from the longest tail and opens its epoch. */
    void promote(Epoch epoch, EpochChangeKind kind) throws IOException, InterruptedException {
        RunningSiteSwitch command = currentCommand();
        boolean forced = kind == EpochChangeKind.FORCED;
        String reason = forced && command != null ? command.reason : defaultReason(kind);
        String operator = command == null ? "node " + nodeId : command.operator;
        UUID lineage = driver.get().lineageOf(epoch);
        ClusterState state =
                switchSteps.seed(
                        lineage, epoch, kind, reason, operator, forced ? lastContactMicros() : 0);
        stateStore.useLineage(lineage);
        recordStep("epoch change", "committed in lineage " + lineage);
        stateStore.submitAfterElection(
                StateQueries.of(state).suspensionCommand(site),
                StateQueries.idOf("suspended/" + epoch));
        recordStep(
                "rewrite map",
                site == Site.DR ? "addresses lead to DR" : "addresses lead to local");
    }

    /** Commits an epoch change within the same lineage (P3). The state machine is notified when it is applied. */
    void changeEpoch(
            Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator, UUID operation) {
        RunningSiteSwitch command = currentCommand();
        RunningSiteSwitch asker = command == null || command.result.isDone() ? null : command;
        String reason =
                switch (kind) {
                    case AUTOMATIC ->
                            "failover: automatic; site %s was lost at node %s and at the witness"
                                    .formatted(parent.site().word(), nodeId);
                    case FORCED, PLANNED, FIRST ->
                            asker != null ? asker.reason : defaultReason(kind);
                };
        UUID lineage = stateStore.lineage();
        stateStore.changeEpoch(
                new StateCommand.EpochChange(
                        epoch,
                        lineage,
                        Optional.of(lineage),
                        0,
                        stateStore.appliedIndex(),
                        ByteString.EMPTY,
                        kind,
                        coordinator,
                        reason,
                        asker != null ? asker.operator : "node " + nodeId,
                        kind.isFailover() ? lastContactMicros() : 0),
                parent,
                operation);
        recordStep("epoch change", epoch + " committed in the same lineage");
    }

    /** Returns the reason to record when no operator's command is waiting at this node. */
    private static String defaultReason(EpochChangeKind kind) {
        return switch (kind) {
            case FIRST -> "init";
            case PLANNED -> "switchover";
            case FORCED -> "failover: forced";
            case AUTOMATIC -> "failover: automatic";
        };
    }

    /** Returns when the lost site last responded, for the loss ledger; 0 if not since this node started. */
    private long lastContactMicros() {
        return peerReports.lastContactMicros().orElse(0L);
    }

    // Switchover

    private boolean isStandby(NodeDescription peer) {
        return peer.epoch()
                .map(in -> new SiteEvent.Sight(peer.node(), SiteRole.valueOf(peer.state()), in))
                .filter(sight -> sight.isStandbyIn(driver.get().state().epoch()))
                .isPresent();
    }

    SwitchoverView switchover(Requests.Switchover request) {
        Site target = ApiErrors.parse(() -> Site.ofWord(request.to()), "");
        if (target == site) {
            throw refusal("site " + site.word() + " is active already");
        }
        ReturnedSiteViews.requireReportsSigned(stateStore.state(), driver.get().role());
        StateQueries before = stateStore.queries();
        List<String> suspendedBefore =
                ApiViewFactory.suspendedClients(before, site).stream().map(s -> s.name()).toList();
        RunningSiteSwitch command =
                beginOrJoin(
                        request.operation(),
                        "switchover: " + request.reason(),
                        request.operator(),
                        false,
                        SwitchoverTimeouts.of(request));
        if (!command.result.isDone() && command.steps().isEmpty()) {
            peerReports.pollAll();
            String coordinator =
                    peerReports.membersAt(target).stream()
                            .filter(PeerMonitor.PeerStatus::reachable)
                            .filter(p -> p.description().filter(this::isStandby).isPresent())
                            .map(p -> p.node().id())
                            .findFirst()
                            .orElse("nobody at site " + target.word());
            command.recordStep("pre-flight", "coordinator " + coordinator);
            driver.get()
                    .post(
                            new SiteEvent.OperatorSwitchover(
                                    coordinator,
                                    services.isLagBounded(),
                                    peerReports.membersAt(site).stream()
                                            .filter(p -> !p.reachable())
                                            .map(p -> p.node().id())
                                            .collect(Collectors.toSet())));
        }
        Epoch opened = await(command, "switchover", command.timeouts.total());
        awaitTarget(command, target, opened);
        StateQueries queries = stateStore.queries();
        return new SwitchoverView(
                command.operation,
                command.steps(),
                site.word(),
                target.word(),
                command.fromEpoch.toString(),
                opened.toString(),
                command.fromLineage,
                driver.get().state().group().stretched()
                        ? stateStore.lineage()
                        : driver.get().lineageOf(opened),
                ApiViewFactory.resolvedIdentifiers(queries),
                suspendedBefore.stream()
                        .filter(n -> ApiViewFactory.backedUpClients(queries, target).contains(n))
                        .toList(),
                ApiViewFactory.suspendedClients(queries, target));
    }

    /** Waits until the target site is active, which completes the command. */
    private void awaitTarget(RunningSiteSwitch command, Site target, Epoch opened) {
        long deadline = System.nanoTime() + COMMAND_TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            if (isServing(target, opened)) {
                command.recordStep(
                        "activate", "site " + target.word() + " serves in epoch " + opened);
                return;
            }
            try {
                Thread.sleep(50);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
        }
        throw ApiException.unknown(
                "Epoch %s is committed, but site %s was not seen active"
                        .formatted(opened, target.word()),
                "See: holdfast status; if it stays so, run failover at site " + target.word());
    }

    /** Whether a site was seen active, with a leader, in an epoch. */
    private boolean isServing(Site target, Epoch epoch) {
        return peerReports
                .answersAt(target)
                .anyMatch(d ->
                        d.state().equals("ACTIVE")
                                && d.leader()
                                && d.epoch().equals(Optional.of(epoch)));
    }

    /** Commits the switchover's abort, retrying while this node leads, and then fails the command. */
    void abortDrain(Epoch epoch) throws InterruptedException {
        RunningSiteSwitch command = currentCommand();
        StateCommand abort = new StateCommand.SwitchAbort("it did not drain or catch up in time");
        UUID operation = UUID.randomUUID();
        try {
            while (!trySubmit(abort, operation) && stateStore.isLeader()) {
                Thread.sleep(RETRY_DELAY);
            }
            recordStep("abort", "continues in epoch " + epoch);
        } finally {
            if (command != null && !command.result.isDone()) {
                fail(
                        command,
                        refusal(
                                command.abortReason == null
                                        ? barrierTimeoutMessage(command)
                                        : command.abortReason));
            }
        }
    }

    /** @return false if the write is not known to have succeeded */
    private boolean trySubmit(StateCommand command, UUID operation) {
        try {
            stateStore.submit(command, operation);
            return true;
        } catch (ApiException e) {
            return switch (e.kind()) {
                case UNKNOWN, UNAVAILABLE -> false;
                case REFUSED, STALE_EPOCH, NOT_FOUND, USAGE, FAILED -> throw e;
            };
        }
    }

    /** The last write of the drained lineage; returns once the other site has it. */
    void handOver(Epoch epoch, EpochChangeKind kind, String coordinator)
            throws IOException, InterruptedException {
        RunningSiteSwitch command = currentCommand();
        CommittedWrite written =
                stateStore.submit(
                        changeToNewLineage(
                                epoch,
                                kind,
                                coordinator,
                                command == null ? defaultReason(kind) : command.reason,
                                command == null ? "node " + nodeId : command.operator),
                        StateQueries.idOf("handover/" + epoch));
        while (!stateStore.awaitProtected(written.index(), Duration.ofMillis(500))) {
            if (isServing(epoch.site(), epoch)) {
                break; // the other site applied the entry and took over before its acknowledgement
                // arrived
            }
            if (!stateStore.isLeader()) {
                throw new IOException(
                        "this node is no longer the leader; the next leader continues");
            }
        }
        recordStep("epoch change", epoch + " committed, and at site " + epoch.site().word());
    }

    /** Ends the drained lineage with this site active. Refused if it was already handed over to the other site. */
    void rollBackSwitchover(Epoch epoch, Epoch parent, String coordinator) {
        stateStore.changeEpoch(
                changeToNewLineage(
                        epoch,
                        EpochChangeKind.PLANNED,
                        coordinator,
                        "switchover: taken back",
                        "node " + nodeId),
                parent,
                StateQueries.idOf("take back/" + epoch + "/" + nodeId));
    }

    private StateCommand.EpochChange changeToNewLineage(
            Epoch epoch, EpochChangeKind kind, String coordinator, String reason, String operator) {
        return new StateCommand.EpochChange(
                epoch,
                driver.get().lineageOf(epoch),
                Optional.of(stateStore.lineage()),
                0,
                stateStore.appliedIndex(),
                ByteString.EMPTY,
                kind,
                coordinator,
                reason,
                operator,
                0);
    }
}
