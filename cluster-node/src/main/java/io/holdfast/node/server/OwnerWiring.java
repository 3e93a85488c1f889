package io.holdfast.node.server;

import io.holdfast.node.alerts.OwnerMessageSender;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.history.PortalJobFeed;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.service.owners.OwnerNotifier;
import io.holdfast.node.service.owners.OwnerService;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wires the services for data owners, checks their verdicts, and sends their notifications while this node leads. */
final class OwnerWiring implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerWiring.class);
    private static final Duration CATALOG_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration BUSY_INTERVAL = Duration.ofSeconds(5);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(50);

    /** With {@link #VERDICT_BATCH_DELAY}, limits verdict checking to about half a CPU. */
    private static final int VERDICT_BATCH_SIZE = 100;

    private static final Duration VERDICT_BATCH_DELAY = Duration.ofMillis(300);

    final OwnerService api;
    final PortalJobFeed feed;
    private final Thread notifierThread;
    private final Thread verdictThread;

    OwnerWiring(
            NodeConfig config,
            TlsMaterial tls,
            LeaderRouter router,
            PieceApi pieces,
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            SiteStateMachineDriver controller,
            InstantSource clock)
            throws IOException {
        // A witness has no cluster key, serves no portal, and never leads.
        SealingKey seal = config.site() == Site.WITNESS
                ? SealingKey.random(new SecureRandom())
                : SealingKey.of(ClusterFolderLayout.readClusterKey(config.identity()));
        this.api = new OwnerService(router, stateStore, pieces, tls, seal, clock);
        this.feed = new PortalJobFeed(stateStore::state, at -> rpcClients.catalog(at, CATALOG_TIMEOUT), seal, clock);
        OwnerNotifier notifier = new OwnerNotifier(
                stateStore, OwnerMessageSender.of(config.node(), config.data(), tls.key()), seal, clock);
        this.notifierThread = Thread.ofVirtual().name("owner-post").start(() -> runNotifier(notifier, controller));
        this.verdictThread =
                Thread.ofPlatform().daemon().name("owner-verdicts").unstarted(() -> runVerdictChecks(api, controller));
        if (config.site() != Site.WITNESS) {
            verdictThread.start();
        }
    }

    private static void runVerdictChecks(OwnerService owners, SiteStateMachineDriver controller) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                controller.idleBackoff().sleep(BUSY_INTERVAL, IDLE_INTERVAL);
                while (owners.preverifyVerdicts(VERDICT_BATCH_SIZE)) {
                    Thread.sleep(VERDICT_BATCH_DELAY);
                }
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.debug("The verdicts are not checked yet: {}", e.getMessage());
            }
        }
    }

    private static void runNotifier(OwnerNotifier notifier, SiteStateMachineDriver controller) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                controller.idleBackoff().sleep(BUSY_INTERVAL, IDLE_INTERVAL);
                if (controller.isServing()) {
                    notifier.sendDue(controller::isServing);
                }
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.warn("Checking for owner notifications failed; retrying", e);
            }
        }
    }

    @Override
    public void close() {
        notifierThread.interrupt();
        verdictThread.interrupt();
    }
}
