package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.Epoch;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls the other nodes, and passes their answers and the time to the site state machine. One thread. */
final class PeerPoller implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerPoller.class);
    private static final long CALM_MILLIS = 4_000;
    private static final Set<String> SETTLED = Set.of("ACTIVE", "STANDBY");

    private final AtomicLong ticked = new AtomicLong(System.nanoTime());

    private final SiteStateMachineDriver controller;
    private final ClusterStateStore log;
    private final SiteDependencies.PeerReports watch;
    private final SiteDependencies.Services services;
    private final SiteSwitchService operations;

    PeerPoller(
            SiteStateMachineDriver controller,
            ClusterStateStore log,
            SiteDependencies.PeerReports watch,
            SiteDependencies.Services services,
            SiteSwitchService operations) {
        this.controller = controller;
        this.log = log;
        this.watch = watch;
        this.services = services;
        this.operations = operations;
    }

    @Override
    public void run() {
        while (!controller.isClosed()) {
            try {
                long round = controller.state().round();
                List<PeerMonitor.PeerStatus> peers = watch.round();
                for (PeerMonitor.PeerStatus seen : peers) {
                    if (seen.reachable()) {
                        seen.description().ifPresent(d -> report(d, round));
                    }
                }
                if (controller.mayCommand() && log.leads()) {
                    services.watchReplication(controller);
                }
                operations.goOnAlone();
                if (controller.epoch().compareTo(controller.state().promise()) > 0) {
                    // Another node has presented this epoch, and the epoch guard has already
                    // accepted it.
                    controller.post(
                            new SiteEvent.HigherEpochSeen(
                                    controller.state().config().self(), controller.epoch()));
                }
                tick();
                if (!isSettled(peers)) {
                    controller.tempo().stir();
                }
                rest();
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.error("Watching the other nodes failed; trying again", e);
                pause();
            }
        }
    }

    private void tick() {
        long now = System.nanoTime();
        controller.post(new SiteEvent.Tick((now - ticked.getAndSet(now)) / 1_000_000));
    }

    private void rest() throws InterruptedException {
        if (!controller.tempo().isCalm()) {
            Thread.sleep(SiteStateMachineDriver.ROUND);
            return;
        }
        // A failed poll ends the idle mode, and several fast polls must still fit in before
        // replication counts as lost.
        long millis =
                Math.clamp(
                        controller.state().config().degradeMillis() * 4 / 10,
                        SiteStateMachineDriver.ROUND.toMillis(),
                        CALM_MILLIS);
        // Only the active site applies that timeout.
        controller
                .tempo()
                .rest(
                        SiteStateMachineDriver.ROUND,
                        Duration.ofMillis(controller.mayCommand() ? millis : 2 * millis));
        tick(); // before the next poll, so that the sleep does not count as silence after its responses
    }

    /** Whether the cluster is idle, so that polling may slow down. Never with a witness: lease and takeover depend on the polls. */
    private boolean isSettled(List<PeerMonitor.PeerStatus> peers) {
        ClusterState record = log.state();
        return !controller.state().config().profile().isP3()
                && SETTLED.contains(controller.role())
                && record.isSeeded()
                && record.epoch().equals(controller.epoch())
                && (record.hasOneSite()
                        || record.repl().mode() == ReplicationStatus.Mode.SYNC
                                && record.unprotectedPieces().isEmpty())
                && record.draining().isEmpty()
                && record.openJobs().isEmpty()
                && peers.stream()
                        .allMatch(p ->
                                p.reachable() && p.description().filter(this::isLevel).isPresent());
    }

    private boolean isLevel(NodeDescription peer) {
        return SETTLED.contains(peer.state())
                && peer.promise().equals(Optional.of(controller.epoch()))
                && peer.appliedIndex() == log.appliedIndex();
    }

    private static void pause() {
        try {
            Thread.sleep(SiteStateMachineDriver.ROUND);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void report(NodeDescription peer, long round) {
        SiteRole role;
        try {
            role = SiteRole.valueOf(peer.state());
        } catch (IllegalArgumentException e) {
            return;
        }
        Epoch promise = peer.promise().orElse(null);
        if (promise == null || !peer.admitted()) {
            return;
        }
        Epoch epoch = peer.epoch().orElse(promise);
        Epoch lineage =
                peer.lineage()
                        .map(id ->
                                controller.lineageEpoch(
                                        id, promise.compareTo(epoch) > 0 ? promise : epoch))
                        .orElse(epoch);
        SiteStateMachineConfig config = controller.state().config();
        // A lineage spans several epochs only if the cluster has, or once had, a witness.
        boolean shared = config.profile().isP3() || config.revision() > 1;
        controller.post(
                new SiteEvent.PeerReport(
                        peer.node(), promise, role, epoch, shared ? lineage : epoch, round));
    }
}
