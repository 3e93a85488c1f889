package io.holdfast.node.server;

import io.holdfast.node.alerts.OwnerMessageSender;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.history.PortalJobFeed;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.service.NodeApiService;
import io.holdfast.node.service.OwnerNotifier;
import io.holdfast.node.service.OwnerService;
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
    private static final Duration CATALOG_PATIENCE = Duration.ofSeconds(3);
    private static final Duration BUSY = Duration.ofSeconds(5);
    private static final Duration CALM = Duration.ofSeconds(50);

    /** With {@link #VERDICT_BATCH_DELAY}, limits verdict checking to about half a CPU. */
    private static final int AT_ONCE = 100;

    private static final Duration PAUSE = Duration.ofMillis(300);

    final OwnerService api;
    final PortalJobFeed feed;
    private final Thread sender;
    private final Thread checker;

    OwnerWiring(
            NodeConfig config,
            TlsMaterial tls,
            NodeApiService node,
            RaftClusterStateStore log,
            NodeRpcClients peers,
            SiteStateMachineDriver controller,
            InstantSource clock)
            throws IOException {
        // A witness has no cluster key, serves no portal, and never leads.
        SealingKey seal =
                config.site() == Site.WITNESS
                        ? SealingKey.random(new SecureRandom())
                        : SealingKey.of(ClusterFolderLayout.readClusterKey(config.identity()));
        this.api = new OwnerService(node.serving(), log, node, tls, seal, clock);
        this.feed =
                new PortalJobFeed(
                        log::state, at -> peers.catalog(at, CATALOG_PATIENCE), seal, clock);
        OwnerNotifier post =
                new OwnerNotifier(
                        log,
                        OwnerMessageSender.of(config.node(), config.data(), tls.key()),
                        seal,
                        clock);
        this.sender = Thread.ofVirtual().name("owner-post").start(() -> send(post, controller));
        this.checker =
                Thread.ofPlatform()
                        .daemon()
                        .name("owner-verdicts")
                        .unstarted(() -> check(api, controller));
        if (config.site() != Site.WITNESS) {
            checker.start();
        }
    }

    private static void check(OwnerService owners, SiteStateMachineDriver controller) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                controller.tempo().rest(BUSY, CALM);
                while (owners.checkAhead(AT_ONCE)) {
                    Thread.sleep(PAUSE);
                }
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.debug("The verdicts are not checked yet: {}", e.getMessage());
            }
        }
    }

    private static void send(OwnerNotifier post, SiteStateMachineDriver controller) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                controller.tempo().rest(BUSY, CALM);
                if (controller.serves()) {
                    post.round(controller::serves);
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
        sender.interrupt();
        checker.interrupt();
    }
}
