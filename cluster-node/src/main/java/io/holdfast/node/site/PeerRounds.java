package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.record.ClusterRecord;
import io.holdfast.replication.site.SiteDescription;
import io.holdfast.standard.Epoch;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the other nodes round after round, and tells the site machine their answers and the time. One thread. */
final class PeerRounds implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerRounds.class);

    private final AtomicLong ticked = new AtomicLong(System.nanoTime());

    private final SiteController controller;
    private final ClusterRecord log;
    private final SitePorts.Sightings watch;
    private final SitePorts.Services services;
    private final SiteOperations operations;

    PeerRounds(
            SiteController controller,
            ClusterRecord log,
            SitePorts.Sightings watch,
            SitePorts.Services services,
            SiteOperations operations) {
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
                for (PeerWatch.Seen seen : watch.round()) {
                    if (seen.reachable()) {
                        seen.description().ifPresent(d -> report(d, round));
                    }
                }
                if (controller.mayCommand() && log.leads()) {
                    services.watchReplication(controller);
                }
                operations.goOnAlone();
                if (controller.epoch().compareTo(controller.state().promise()) > 0) {
                    // A node has presented it: this one obeys it already.
                    controller.post(
                            new SiteEvent.HigherEpochSeen(
                                    controller.state().config().self(), controller.epoch()));
                }
                long now = System.nanoTime();
                long elapsed = (now - ticked.getAndSet(now)) / 1_000_000;
                controller.post(new SiteEvent.Tick(elapsed));
                Thread.sleep(SiteController.ROUND);
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.error("Watching the other nodes failed; trying again", e);
                pause();
            }
        }
    }

    private static void pause() {
        try {
            Thread.sleep(SiteController.ROUND);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void report(SiteDescription peer, long round) {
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
        controller.post(
                new SiteEvent.PeerReport(
                        peer.node(),
                        promise,
                        role,
                        epoch,
                        controller.state().config().profile().isP3() ? lineage : epoch,
                        round));
    }
}
