package io.holdfast.node.site;

import io.holdfast.common.Retry;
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
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.jobs.SwitchoverTimeouts;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.node.view.ReturnedSiteViews;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the commands that change the active site: checks each, posts it to the {@link SiteStateMachineDriver}, and waits for its
 * end in {@link SwitchCommands}.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
public final class SiteSwitchService {
    private static final Logger LOG = LoggerFactory.getLogger(SiteSwitchService.class);
    private static final Duration COMMAND_TIMEOUT = SwitchoverTimeouts.HANDOVER_TIMEOUT;

    /** The wait after a restart before continuing without the other site. A merely slow node has responded by then. */
    private static final Duration CONTINUE_ALONE_DELAY = Duration.ofSeconds(5);

    private final String nodeId;
    private final Site site;
    private final ClusterStateStore stateStore;
    private final SiteDependencies.PeerReports peerReports;
    private final SiteDependencies.Services services;
    private final FailoverPreflight preflight;
    private final SiteStateMachineDriver driver;
    private final SwitchCommands commands;

    /** When the wait to continue alone began; 0 if not waiting. Confined to the peer poller's thread. */
    private long aloneSinceNanos;

    public SiteSwitchService(
            String nodeId,
            String host,
            Site site,
            ClusterStateStore stateStore,
            SiteDependencies.PeerReports peerReports,
            SiteDependencies.Services services,
            Supplier<Mbr> mbr,
            SiteStateMachineDriver driver) {
        this.nodeId = nodeId;
        this.site = site;
        this.stateStore = stateStore;
        this.peerReports = peerReports;
        this.services = services;
        this.preflight = new FailoverPreflight(nodeId, host, site, stateStore, peerReports, mbr);
        this.driver = driver;
        this.commands = driver.commands();
    }

    /** Starts the site from its persisted state. */
    public void start(SiteRoleFile durable) {
        driver.start(durable, this::continueAloneIfWaived);
    }

    // Pre-flight

    public PreflightView preflight() {
        if (site == Site.WITNESS) {
            throw commands.refusal("a witness stores no backup and is never active");
        }
        return preflight.check(driver);
    }

    // Failover

    public FailoverView failover(Requests.Failover request) {
        if (site == Site.WITNESS) {
            throw commands.refusal("a witness stores no backup and is never active");
        }
        RunningSiteSwitch command = commands.beginOrJoin(
                request.operation(),
                "failover: " + request.reason(),
                request.operator(),
                request.force() && FailoverPreflight.isHandingOver(driver.state()),
                SwitchoverTimeouts.DEFAULT);
        if (!command.result.isDone() && command.steps().isEmpty()) {
            PreflightView before = preflight();
            command.recordStep("pre-flight", String.join("; ", before.seen()));
            if (before.verdict() == PreflightView.Verdict.REFUSED
                    || before.verdict() == PreflightView.Verdict.NEEDS_FORCE && !request.force()) {
                SwitchCommands.fail(command, commands.refusal(String.join("; ", before.refusals())));
            } else {
                List<SiteEvent.Sight> sights = peerReports
                        .answersAt(site.peer())
                        .map(d -> new SiteEvent.Sight(
                                d.node(), d.role().orElseThrow(), d.promise().orElse(command.fromEpoch)))
                        .toList();
                driver.post(new SiteEvent.OperatorFailover(request.force(), sights));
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
    private void continueAloneIfWaived() {
        SiteState state = driver.state();
        boolean waits = state.role() == SiteRole.AWAIT_CONFIRM && !state.group().stretched() && stateStore.isLeader();
        Optional<SiteWaitWaiver> waiver = waits ? SiteWaitWaiver.of(stateStore.state(), site) : Optional.empty();
        if (waiver.isEmpty()) {
            aloneSinceNanos = 0;
            return;
        }
        long now = System.nanoTime();
        if (aloneSinceNanos == 0) {
            aloneSinceNanos = now;
        } else if (now - aloneSinceNanos > CONTINUE_ALONE_DELAY.toNanos()) {
            aloneSinceNanos = now;
            Requests.Failover request = new Requests.Failover(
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
    public Optional<MoveView> switchProgress(UUID operation) {
        return commands.find(operation).map(c -> c.progress(currentActivity(c, driver.state())));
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

    // Switchover

    private boolean isStandby(NodeDescription peer) {
        return peer.epoch()
                .flatMap(in -> peer.role().map(role -> new SiteEvent.Sight(peer.node(), role, in)))
                .filter(sight -> sight.isStandbyIn(driver.state().epoch()))
                .isPresent();
    }

    public SwitchoverView switchover(Requests.Switchover request) {
        Site target = ApiErrors.parse(() -> Site.ofWord(request.to()), "");
        if (target == site) {
            throw commands.refusal("site " + site.word() + " is active already");
        }
        ReturnedSiteViews.requireReportsSigned(stateStore.state(), driver.role().name());
        StateQueries before = stateStore.queries();
        List<String> suspendedBefore = ApiViewFactory.suspendedClients(before, site).stream()
                .map(s -> s.name())
                .toList();
        RunningSiteSwitch command = commands.beginOrJoin(
                request.operation(),
                "switchover: " + request.reason(),
                request.operator(),
                false,
                SwitchoverTimeouts.of(request));
        if (!command.result.isDone() && command.steps().isEmpty()) {
            peerReports.pollAll();
            String coordinator = peerReports.membersAt(target).stream()
                    .filter(PeerMonitor.PeerStatus::reachable)
                    .filter(p -> p.description().filter(this::isStandby).isPresent())
                    .map(p -> p.node().id())
                    .findFirst()
                    .orElse("nobody at site " + target.word());
            command.recordStep("pre-flight", "coordinator " + coordinator);
            driver.post(new SiteEvent.OperatorSwitchover(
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
                driver.state().group().stretched() ? stateStore.lineage() : driver.lineageOf(opened),
                ApiViewFactory.resolvedIdentifiers(queries),
                suspendedBefore.stream()
                        .filter(n ->
                                ApiViewFactory.backedUpClients(queries, target).contains(n))
                        .toList(),
                ApiViewFactory.suspendedClients(queries, target));
    }

    /** Waits until the target site is active, which completes the command. */
    private void awaitTarget(RunningSiteSwitch command, Site target, Epoch opened) {
        if (Retry.upTo(COMMAND_TIMEOUT, Duration.ofMillis(50)).until(() -> peerReports.isServing(target, opened))) {
            command.recordStep("activate", "site " + target.word() + " serves in epoch " + opened);
            return;
        }
        throw ApiException.unknown(
                "Epoch %s is committed, but site %s was not seen active".formatted(opened, target.word()),
                "See: holdfast status; if it stays so, run failover at site " + target.word());
    }
}
