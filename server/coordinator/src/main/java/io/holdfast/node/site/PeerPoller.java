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
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls the other nodes, and passes their answers and the time to the site state machine. One thread. */
final class PeerPoller implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerPoller.class);
    private static final long MAX_IDLE_INTERVAL_MILLIS = 4_000;

    private final AtomicLong lastTickNanos = new AtomicLong(System.nanoTime());

    private final SiteStateMachineDriver driver;
    private final ClusterStateStore stateStore;
    private final SiteDependencies.PeerReports peerReports;
    private final SiteDependencies.Services services;
    private final Runnable afterPoll;

    PeerPoller(
            SiteStateMachineDriver driver,
            ClusterStateStore stateStore,
            SiteDependencies.PeerReports peerReports,
            SiteDependencies.Services services,
            Runnable afterPoll) {
        this.driver = driver;
        this.stateStore = stateStore;
        this.peerReports = peerReports;
        this.services = services;
        this.afterPoll = afterPoll;
    }

    @Override
    public void run() {
        while (!driver.isClosed()) {
            try {
                long round = driver.state().round();
                List<PeerMonitor.PeerStatus> peers = peerReports.pollAll();
                for (PeerMonitor.PeerStatus seen : peers) {
                    if (seen.reachable()) {
                        seen.description().ifPresent(d -> postPeerReport(d, round));
                    }
                }
                if (driver.mayCommand() && stateStore.isLeader()) {
                    services.checkReplication(driver);
                }
                afterPoll.run();
                if (driver.epoch().compareTo(driver.state().promise()) > 0) {
                    // Another node has presented this epoch, and the epoch guard has already
                    // accepted it.
                    driver.post(new SiteEvent.HigherEpochSeen(
                            driver.state().config().self(), driver.epoch()));
                }
                tick();
                if (!isClusterIdle(peers)) {
                    driver.idleBackoff().recordActivity();
                }
                sleepUntilNextPoll();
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
        driver.post(new SiteEvent.Tick((now - lastTickNanos.getAndSet(now)) / 1_000_000));
    }

    private void sleepUntilNextPoll() throws InterruptedException {
        if (!driver.idleBackoff().isIdle()) {
            Thread.sleep(SiteStateMachineDriver.POLL_INTERVAL);
            return;
        }
        // A failed poll ends the idle mode, and several fast polls must still fit in before
        // replication counts as lost.
        long millis = Math.clamp(
                driver.state().config().degradeMillis() * 4 / 10,
                SiteStateMachineDriver.POLL_INTERVAL.toMillis(),
                MAX_IDLE_INTERVAL_MILLIS);
        // Only the active site applies that timeout.
        driver.idleBackoff()
                .sleep(
                        SiteStateMachineDriver.POLL_INTERVAL,
                        Duration.ofMillis(driver.mayCommand() ? millis : 2 * millis));
        tick(); // before the next poll, so that the sleep does not count as silence after its
        // responses
    }

    /** Whether the cluster is idle, so that polling may slow down. Never with a witness: lease and takeover depend on the polls. */
    private boolean isClusterIdle(List<PeerMonitor.PeerStatus> peers) {
        ClusterState state = stateStore.state();
        return !driver.state().config().profile().hasWitness()
                && driver.role().isSettled()
                && state.isSeeded()
                && state.epoch().equals(driver.epoch())
                && (state.hasOneSite()
                        || state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC
                                && state.unprotectedPieces().isEmpty())
                && state.pendingSwitchover().isEmpty()
                && state.openJobs().isEmpty()
                && peers.stream()
                        .allMatch(p -> p.reachable()
                                && p.description().filter(this::isInSync).isPresent());
    }

    private boolean isInSync(NodeDescription peer) {
        return peer.role().filter(SiteRole::isSettled).isPresent()
                && peer.promise().equals(Optional.of(driver.epoch()))
                && peer.appliedIndex() == stateStore.appliedIndex();
    }

    private static void pause() {
        try {
            Thread.sleep(SiteStateMachineDriver.POLL_INTERVAL);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void postPeerReport(NodeDescription peer, long round) {
        SiteRole role = peer.role().orElse(null);
        Epoch promise = peer.promise().orElse(null);
        if (role == null || promise == null || !peer.admitted()) {
            return;
        }
        Epoch epoch = peer.epoch().orElse(promise);
        Epoch lineage = peer.lineage()
                .map(id -> driver.lineageEpoch(id, promise.compareTo(epoch) > 0 ? promise : epoch))
                .orElse(epoch);
        SiteStateMachineConfig config = driver.state().config();
        // A lineage spans several epochs only if the cluster has, or once had, a witness.
        boolean shared = config.profile().hasWitness() || config.revision() > 1;
        driver.post(new SiteEvent.PeerReport(peer.node(), promise, role, epoch, shared ? lineage : epoch, round));
    }
}
