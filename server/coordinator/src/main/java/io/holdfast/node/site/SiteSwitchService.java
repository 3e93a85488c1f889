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
import java.nio.charset.StandardCharsets;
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
 */
public final class SiteSwitchService {
    private static final Logger LOG = LoggerFactory.getLogger(SiteSwitchService.class);
    private static final Duration COMMAND_LIMIT = SwitchoverTimeouts.REST;
    private static final Duration LOOK = Duration.ofMillis(50);

    /** The wait after a restart before continuing without the other site. A merely slow node has responded by then. */
    private static final Duration ALONE = Duration.ofSeconds(5);

    private final String self;
    private final Site site;
    private final ClusterStateStore log;
    private final SiteDependencies.PeerReports watch;
    private final SiteDependencies.Steps actions;
    private final SiteDependencies.Services services;
    private final FailoverPreflight preflight;
    private final SwitchoverDrain planned;
    private final Supplier<SiteStateMachineDriver> controller;
    private @Nullable RunningSiteSwitch running;
    private @Nullable RunningSiteSwitch finished;

    /** When the wait to continue alone began; 0 if not waiting. Confined to the peer poller's thread. */
    private long aloneSince;

    public SiteSwitchService(
            String self,
            String host,
            Site site,
            ClusterStateStore log,
            SiteDependencies.PeerReports watch,
            SiteDependencies.Steps actions,
            SiteDependencies.Services services,
            Supplier<Mbr> mbr,
            Supplier<SiteStateMachineDriver> controller) {
        this.self = self;
        this.site = site;
        this.log = log;
        this.watch = watch;
        this.actions = actions;
        this.services = services;
        this.preflight = new FailoverPreflight(self, host, site, log, watch, mbr);
        this.planned = new SwitchoverDrain(self, log, services, this::current, this::step);
        this.controller = controller;
    }

    SwitchoverDrain planned() {
        return planned;
    }

    // Pre-flight

    PreflightView preflight() {
        if (site == Site.WITNESS) {
            throw refusal("a witness stores no backup and is never active");
        }
        return preflight.look(controller.get());
    }

    // Failover

    public FailoverView failover(Requests.Failover request) {
        if (site == Site.WITNESS) {
            throw refusal("a witness stores no backup and is never active");
        }
        RunningSiteSwitch mine =
                begin(
                        request.operation(),
                        "failover: " + request.reason(),
                        request.operator(),
                        request.force() && FailoverPreflight.handsOver(controller.get().state()),
                        SwitchoverTimeouts.DEFAULT);
        if (!mine.done.isDone() && mine.steps().isEmpty()) {
            PreflightView before = preflight();
            mine.step("pre-flight", String.join("; ", before.seen()));
            if (before.verdict() == PreflightView.Verdict.REFUSED
                    || before.verdict() == PreflightView.Verdict.NEEDS_FORCE && !request.force()) {
                fail(mine, refusal(String.join("; ", before.refusals())));
            } else {
                List<SiteEvent.Sight> sights =
                        watch.of(site.peer()).stream()
                                .filter(PeerMonitor.PeerStatus::reachable)
                                .flatMap(p -> p.description().stream())
                                .map(d ->
                                        new SiteEvent.Sight(
                                                d.node(),
                                                SiteRole.valueOf(d.state()),
                                                d.promise().orElse(mine.from)))
                                .toList();
                controller.get().post(new SiteEvent.OperatorFailover(request.force(), sights));
            }
        }
        Epoch opened = await(mine, "failover", COMMAND_LIMIT);
        ClusterState state = log.state();
        StateQueries lookup = StateQueries.in(state);
        return new FailoverView(
                mine.operation,
                mine.steps(),
                mine.steps().stream().mapToLong(StepView::millis).sum(),
                mine.from.toString(),
                opened.toString(),
                mine.fromLineage,
                log.lineage(),
                ApiViewFactory.lossLedger(state, watch.lastContactMicros()),
                ApiViewFactory.rewritten(lookup),
                ApiViewFactory.goOn(lookup, site),
                ApiViewFactory.suspended(lookup, site));
    }

    /**
     * Called periodically. After a restart, the other site normally confirms that this one is still active. If that wait is
     * waived ({@link SiteWaitWaiver}), fails over into a new epoch instead, but never while a node there responds. See ADR
     * 0009.
     */
    void goOnAlone() {
        SiteState state = controller.get().state();
        boolean waits =
                state.role() == SiteRole.AWAIT_CONFIRM && !state.group().stretched() && log.leads();
        Optional<SiteWaitWaiver> word =
                waits ? SiteWaitWaiver.of(log.state(), site) : Optional.empty();
        if (word.isEmpty()) {
            aloneSince = 0;
            return;
        }
        long now = System.nanoTime();
        if (aloneSince == 0) {
            aloneSince = now;
        } else if (now - aloneSince > ALONE.toNanos()) {
            aloneSince = now;
            Requests.Failover wish =
                    new Requests.Failover(false, word.get().who(), word.get().why(), null);
            Thread.ofVirtual()
                    .name("go-on-alone")
                    .start(() -> {
                        try {
                            FailoverView done = failover(wish);
                            LOG.warn(
                                    "Continues alone in epoch {}: {}", done.epoch(), wish.reason());
                        } catch (ApiException e) {
                            LOG.info("Does not continue alone yet: {}", e.getMessage());
                        }
                    });
        }
    }

    private ApiException refusal(String message) {
        SiteStateMachineDriver c = controller.get();
        return new ApiException(
                ApiException.Kind.REFUSED,
                "Refused at node " + self + ": " + message,
                "See: holdfast status",
                c.epoch().toString(),
                c.role(),
                null);
    }

    /** @param rollsBack whether this command aborts a switchover that is only waiting for the other site */
    private synchronized RunningSiteSwitch begin(
            @Nullable UUID wanted,
            String reason,
            String operator,
            boolean takesBack,
            SwitchoverTimeouts limits) {
        UUID operation = wanted == null ? UUID.randomUUID() : wanted;
        RunningSiteSwitch last = finished;
        if (last != null && last.operation.equals(operation)) {
            return last;
        }
        RunningSiteSwitch now = running;
        if (now != null && !now.done.isDone()) {
            if (now.operation.equals(operation)) {
                return now;
            }
            if (takesBack) {
                fail(now, refusal("it was rolled back by a forced failover"));
                return begun(operation, reason, operator, limits);
            }
            throw refusal("another change of the active site is in progress (" + now.reason + ")");
        }
        return begun(operation, reason, operator, limits);
    }

    private synchronized RunningSiteSwitch begun(
            UUID operation, String reason, String operator, SwitchoverTimeouts limits) {
        SiteStateMachineDriver c = controller.get();
        RunningSiteSwitch next =
                new RunningSiteSwitch(
                        operation, reason, operator, c.state().epoch(), log.lineage(), limits);
        running = next;
        return next;
    }

    private static void fail(RunningSiteSwitch mine, RuntimeException why) {
        mine.done.completeExceptionally(why);
    }

    /** Releases the callers that wait for a command, when the node stops. */
    void close() {
        RunningSiteSwitch mine = current();
        if (mine != null) {
            mine.done.completeExceptionally(
                    new ApiException(
                            ApiException.Kind.UNKNOWN,
                            "Node " + self + " is stopping",
                            "See: holdfast status"));
        }
    }

    private Epoch await(RunningSiteSwitch mine, String what, Duration limit) {
        try {
            return mine.done.get(limit.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof ApiException api) {
                throw api;
            }
            throw new ApiException(
                    ApiException.Kind.FAILED,
                    "The " + what + " failed: " + e.getMessage(),
                    "See: holdfast status, and the log of node " + self);
        } catch (TimeoutException e) {
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "The " + what + " did not end within " + limit.toSeconds() + " s",
                    "See: holdfast status; repeat with the same operation id " + mine.operation);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "Interrupted during the " + what,
                    "See: holdfast status");
        }
    }

    // Progress

    /** The progress of one of the two newest commands; otherwise empty. Does not block. */
    Optional<MoveView> move(UUID operation) {
        return known(operation).map(c -> c.soFar(doing(c, controller.get().state())));
    }

    private synchronized Optional<RunningSiteSwitch> known(UUID operation) {
        return Stream.of(Optional.ofNullable(running), Optional.ofNullable(finished))
                .flatMap(Optional::stream)
                .filter(c -> c.operation.equals(operation))
                .findFirst();
    }

    private static String doing(RunningSiteSwitch command, SiteState state) {
        return switch (command.done.state()) {
            case RUNNING ->
                    state.attempt().map(SiteState.Attempt::stage).map(s -> words(s)).orElse("");
            case SUCCESS -> "waits until the new active site is ready";
            case FAILED, CANCELLED -> "";
        };
    }

    private static String words(SiteState.Stage stage) {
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

    void step(String name, String detail) {
        RunningSiteSwitch now = current();
        if (now != null) {
            now.step(name, detail);
        }
    }

    synchronized @Nullable RunningSiteSwitch current() {
        return running;
    }

    void refused(@Nullable RunningSiteSwitch now, String reason) {
        if (now != null && !now.done.isDone()) {
            // A switchover is refused while replication lags too far behind.
            boolean lags =
                    controller.get().role().equals("ACTIVE")
                            && !log.state().awaitedPieces().isEmpty();
            fail(now, refusal(reason + (lags ? SwitchoverDrain.waitsFor(log.state()) : "")));
        }
    }

    void failed(@Nullable RunningSiteSwitch now, String what, Throwable why) {
        if (now != null && !now.done.isDone()) {
            fail(now, new IllegalStateException(what + ": " + why.getMessage(), why));
        }
    }

    /** Called after each step of the state machine, with the command that was running when the step began. */
    void advanced(
            @Nullable RunningSiteSwitch now, SiteState before, SiteState after, SiteEvent event) {
        if (now == null || now.done.isDone() || before.role() == after.role()) {
            return;
        }
        if (before.role() == SiteRole.DRAINING
                && after.role() == SiteRole.STANDBY
                && event instanceof SiteEvent.Tick) {
            fail(
                    now,
                    new ApiException(
                            ApiException.Kind.UNKNOWN,
                            "The switchover stalled: the cluster state decides which site becomes active",
                            "See: holdfast status"));
            return;
        }
        if (before.role() == SiteRole.DRAINING && handedOver(before, after)) {
            finish(now, after.promise());
            return;
        }
        switch (after.role()) {
            case SEALING -> now.step("seal", "collects votes for the failover");
            case PROMOTING ->
                    now.step(
                            before.role() == SiteRole.SEALING ? "promises" : "lease",
                            before.role() == SiteRole.SEALING
                                    ? "durable on a quorum: " + promises(after)
                                    : "waits for the old leader's lease to expire");
            case ACTIVE -> {
                boolean taken =
                        before.role() == SiteRole.PROMOTING
                                || before.role() == SiteRole.AWAIT_CONFIRM
                                        && after.epoch().compareTo(now.from) > 0;
                // An aborted switchover is completed by abortDrain, since the cluster state is
                // draining until then.
                if (taken) {
                    finish(now, after.epoch());
                }
            }
            case FENCED, RECONCILING ->
                    fail(now, refusal("a higher epoch was seen: " + after.promise()));
            case BOOT, AWAIT_CONFIRM, STANDBY, DRAINING, WITNESS -> {}
        }
    }

    private String notLevel(RunningSiteSwitch now) {
        return "the other site did not catch up within "
                + now.limits.barrier().toSeconds()
                + " s; the switchover is rolled back, and epoch "
                + now.from
                + " continues"
                + (now.stopped.isEmpty()
                        ? ""
                        : ", with a new job for each that was checkpointed ("
                                + now.stopped.size()
                                + ")")
                + ". Repair the WAN link, or wait for replication to finish,"
                + " then run switchover again; --barrier waits longer."
                + SwitchoverDrain.waitsFor(log.state());
    }

    /** Whether the switchover's epoch was committed here, or seen active at the other site. */
    private static boolean handedOver(SiteState before, SiteState after) {
        return after.role() != SiteRole.ACTIVE
                && before.attempt().filter(a -> a.epoch().equals(after.promise())).isPresent();
    }

    private static String promises(SiteState state) {
        return state.attempt()
                .map(a -> a.promises().stream().collect(Collectors.joining(", ")))
                .orElse("");
    }

    private synchronized void finish(RunningSiteSwitch now, Epoch epoch) {
        finished = now;
        now.done.complete(epoch);
    }

    // Promotion

    /** Seeds the new lineage from the longest tail and opens its epoch. */
    void promote(Epoch epoch, EpochChangeKind kind) throws IOException, InterruptedException {
        RunningSiteSwitch now = current();
        boolean forced = kind == EpochChangeKind.FORCED;
        String reason = forced && now != null ? now.reason : words(kind);
        String operator = now == null ? "node " + self : now.operator;
        UUID lineage = controller.get().lineageOf(epoch);
        ClusterState state =
                actions.seed(lineage, epoch, kind, reason, operator, forced ? lastContact() : 0);
        log.use(lineage);
        step("epoch change", "committed in lineage " + lineage);
        log.submitOnceLed(
                StateQueries.in(state).suspensions(site), operation("suspended/" + epoch));
        step("rewrite map", site == Site.DR ? "addresses lead to DR" : "addresses lead to local");
    }

    /** Commits an epoch change within the same lineage (P3). The state machine is notified when it is applied. */
    void changeEpoch(
            Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator, UUID operation) {
        RunningSiteSwitch now = current();
        RunningSiteSwitch asker = now == null || now.done.isDone() ? null : now;
        String reason =
                switch (kind) {
                    case AUTOMATIC ->
                            "failover: automatic; site "
                                    + parent.site().word()
                                    + " was lost at node "
                                    + self
                                    + " and at the witness";
                    case FORCED, PLANNED, FIRST -> asker != null ? asker.reason : words(kind);
                };
        UUID lineage = log.lineage();
        log.changeEpoch(
                new StateCommand.EpochChange(
                        epoch,
                        lineage,
                        Optional.of(lineage),
                        0,
                        log.appliedIndex(),
                        ByteString.EMPTY,
                        kind,
                        coordinator,
                        reason,
                        asker != null ? asker.operator : "node " + self,
                        kind.losesASite() ? lastContact() : 0),
                parent,
                operation);
        step("epoch change", epoch + " committed in the same lineage");
    }

    /** Returns the reason to record when no operator's command is waiting at this node. */
    private static String words(EpochChangeKind kind) {
        return switch (kind) {
            case FIRST -> "init";
            case PLANNED -> "switchover";
            case FORCED -> "failover: forced";
            case AUTOMATIC -> "failover: automatic";
        };
    }

    /** Returns when the lost site last responded, for the loss ledger; 0 if not since this node started. */
    private long lastContact() {
        return watch.lastContactMicros().orElse(0L);
    }

    private static UUID operation(String what) {
        return UUID.nameUUIDFromBytes(what.getBytes(StandardCharsets.UTF_8));
    }

    // Switchover

    private boolean standsBy(NodeDescription peer) {
        return peer.epoch()
                .map(in -> new SiteEvent.Sight(peer.node(), SiteRole.valueOf(peer.state()), in))
                .filter(sight -> sight.standsByIn(controller.get().state().epoch()))
                .isPresent();
    }

    SwitchoverView switchover(Requests.Switchover request) {
        Site target;
        try {
            target = Site.ofWord(request.to());
        } catch (io.holdfast.standard.FormatException e) {
            throw new ApiException(ApiException.Kind.USAGE, String.valueOf(e.getMessage()), "");
        }
        if (target == site) {
            throw refusal("site " + site.word() + " is active already");
        }
        ReturnedSiteViews.requireSigned(log.state(), controller.get().role());
        StateQueries before = StateQueries.in(log.state());
        List<String> suspendedBefore =
                ApiViewFactory.suspended(before, site).stream().map(s -> s.name()).toList();
        RunningSiteSwitch mine =
                begin(
                        request.operation(),
                        "switchover: " + request.reason(),
                        request.operator(),
                        false,
                        SwitchoverTimeouts.of(request));
        if (!mine.done.isDone() && mine.steps().isEmpty()) {
            watch.round();
            String coordinator =
                    watch.of(target).stream()
                            .filter(PeerMonitor.PeerStatus::reachable)
                            .filter(p -> p.description().filter(this::standsBy).isPresent())
                            .map(p -> p.node().id())
                            .findFirst()
                            .orElse("nobody at site " + target.word());
            mine.step("pre-flight", "coordinator " + coordinator);
            controller
                    .get()
                    .post(
                            new SiteEvent.OperatorSwitchover(
                                    coordinator,
                                    services.lagBounded(),
                                    watch.of(site).stream()
                                            .filter(p -> !p.reachable())
                                            .map(p -> p.node().id())
                                            .collect(Collectors.toSet())));
        }
        Epoch opened = await(mine, "switchover", mine.limits.whole());
        awaitTarget(mine, target, opened);
        StateQueries lookup = StateQueries.in(log.state());
        return new SwitchoverView(
                mine.operation,
                mine.steps(),
                site.word(),
                target.word(),
                mine.from.toString(),
                opened.toString(),
                mine.fromLineage,
                controller.get().state().group().stretched()
                        ? log.lineage()
                        : controller.get().lineageOf(opened),
                ApiViewFactory.rewritten(lookup),
                suspendedBefore.stream()
                        .filter(n -> ApiViewFactory.goOn(lookup, target).contains(n))
                        .toList(),
                ApiViewFactory.suspended(lookup, target));
    }

    /** Waits until the target site is active, which completes the command. */
    private void awaitTarget(RunningSiteSwitch mine, Site target, Epoch opened) {
        long deadline = System.nanoTime() + COMMAND_LIMIT.toNanos();
        while (System.nanoTime() < deadline) {
            if (serves(target, opened)) {
                mine.step("activate", "site " + target.word() + " serves in epoch " + opened);
                return;
            }
            try {
                Thread.sleep(50);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
        }
        throw new ApiException(
                ApiException.Kind.UNKNOWN,
                "Epoch "
                        + opened
                        + " is committed, but site "
                        + target.word()
                        + " was not seen active",
                "See: holdfast status; if it stays so, run failover at site " + target.word());
    }

    /** Whether a site was seen active, with a leader, in an epoch. */
    private boolean serves(Site which, Epoch epoch) {
        return watch.of(which).stream()
                .filter(PeerMonitor.PeerStatus::reachable)
                .flatMap(p -> p.description().stream())
                .anyMatch(d ->
                        d.state().equals("ACTIVE")
                                && d.leader()
                                && d.epoch().equals(Optional.of(epoch)));
    }

    /** Commits the switchover's abort, retrying while this node leads, and then fails the command. */
    void abortDrain(Epoch epoch) throws InterruptedException {
        RunningSiteSwitch now = current();
        StateCommand abort = new StateCommand.SwitchAbort("it did not drain or catch up in time");
        UUID operation = UUID.randomUUID();
        try {
            while (!submitted(abort, operation) && log.leads()) {
                Thread.sleep(LOOK);
            }
            step("abort", "continues in epoch " + epoch);
        } finally {
            if (now != null && !now.done.isDone()) {
                fail(now, refusal(now.gaveUp == null ? notLevel(now) : now.gaveUp));
            }
        }
    }

    /** @return false if the write is not known to have succeeded */
    private boolean submitted(StateCommand command, UUID operation) {
        try {
            log.submit(command, operation);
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
        RunningSiteSwitch now = current();
        CommittedWrite written =
                log.submit(
                        new StateCommand.EpochChange(
                                epoch,
                                controller.get().lineageOf(epoch),
                                Optional.of(log.lineage()),
                                0,
                                log.appliedIndex(),
                                ByteString.EMPTY,
                                kind,
                                coordinator,
                                now == null ? words(kind) : now.reason,
                                now == null ? "node " + self : now.operator,
                                0),
                        operation("handover/" + epoch));
        while (!log.awaitProtected(written.index(), Duration.ofMillis(500))) {
            if (serves(epoch.site(), epoch)) {
                break; // the other site applied the entry and took over before its acknowledgement arrived
            }
            if (!log.leads()) {
                throw new IOException(
                        "this node is no longer the leader; the next leader continues");
            }
        }
        step("epoch change", epoch + " committed, and at site " + epoch.site().word());
    }

    /** Ends the drained lineage with this site active. Refused if it was already handed over to the other site. */
    void takeBack(Epoch epoch, Epoch parent, String coordinator) {
        log.changeEpoch(
                new StateCommand.EpochChange(
                        epoch,
                        controller.get().lineageOf(epoch),
                        Optional.of(log.lineage()),
                        0,
                        log.appliedIndex(),
                        ByteString.EMPTY,
                        EpochChangeKind.PLANNED,
                        coordinator,
                        "switchover: taken back",
                        "node " + self,
                        0),
                parent,
                operation("take back/" + epoch + "/" + self));
    }
}
