package io.holdfast.node.site;

import io.holdfast.common.DurableFile;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the first start of a node recovered from a store, or moved as the only node. Recovery leaves the cluster state as a closed lineage, plus the
 * operator's takeover order. This submits that order as a forced failover once a majority of the site responds. The order is
 * discarded if the node's epoch exceeds the recovery's promise.
 */
public final class PostRecoveryFailover implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PostRecoveryFailover.class);
    private static final String ORDER = "take-over.json";
    private static final Duration LOOK = Duration.ofSeconds(1);

    /** Each attempt consumes an epoch, and agents reject too large an epoch jump. */
    private static final int TRIES = 10;

    private final Path file;
    private final SiteStateMachineDriver controller;
    private final SiteDependencies.PeerReports watch;
    private final CountDownLatch closed = new CountDownLatch(1);

    private PostRecoveryFailover(
            Path file, SiteStateMachineDriver controller, SiteDependencies.PeerReports watch) {
        this.file = file;
        this.controller = controller;
        this.watch = watch;
    }

    /** Saves a cluster state in a node's data folder, as if the node had closed its lineage. */
    public static void keep(Path data, LogTail tail) throws IOException {
        LogTailFile.write(
                Files.createDirectories(data.resolve("site")).resolve("tail-" + tail.lineage()),
                tail);
    }

    /** Reads the saved log tails that have not been handed over to another site. */
    public static List<LogTail> kept(Path data) throws IOException {
        List<LogTail> tails = new ArrayList<>();
        Path folder = Files.createDirectories(data.resolve("site"));
        try (var files = Files.newDirectoryStream(folder, "tail-" + "?".repeat(36))) {
            for (Path file : files) {
                tails.add(LogTailFile.read(file));
            }
        }
        return tails;
    }

    /** Saves the order to take over with an epoch higher than {@code above}. */
    public static void order(Path data, Epoch above, String operator, String reason)
            throws IOException {
        DurableFile.write(
                data.resolve(ORDER),
                Json.object()
                        .put("above", above.toString())
                        .put("operator", operator)
                        .put("reason", reason)
                        .build()
                        .pretty()
                        .getBytes(StandardCharsets.UTF_8));
    }

    /** Executes the saved order, if there is one, on a separate thread. */
    public static PostRecoveryFailover begin(
            Path data, SiteStateMachineDriver controller, SiteDependencies.PeerReports watch)
            throws IOException {
        PostRecoveryFailover start =
                new PostRecoveryFailover(data.resolve(ORDER), controller, watch);
        if (Files.exists(start.file)) {
            JsonView order = Json.parse(Files.readString(start.file)).view();
            Epoch above = Epoch.parse(order.string("above"));
            Requests.Failover wish =
                    new Requests.Failover(
                            true, order.string("operator"), order.string("reason"), null);
            Thread.ofVirtual().name("recovered-start").start(() -> start.run(above, wish));
        }
        return start;
    }

    private void run(Epoch above, Requests.Failover wish) {
        LOG.info(
                "This node was recovered or moved: it takes over when a majority of its site answers");
        try {
            int tries = 0;
            while (!closed.await(LOOK.toMillis(), TimeUnit.MILLISECONDS)) {
                SiteState state = controller.state();
                if (state.epoch().compareTo(above) > 0) {
                    Files.delete(file);
                    return;
                }
                long answering =
                        1
                                + watch.of(controller.site()).stream()
                                        .filter(PeerMonitor.PeerStatus::reachable)
                                        .count();
                if (state.role() == SiteRole.STANDBY
                        && answering >= state.config().ownQuorum()
                        && tries < TRIES) {
                    takeOver(wish, ++tries);
                }
            }
        } catch (IOException e) {
            LOG.warn("Could not delete the completed takeover order {}: {}", file, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void takeOver(Requests.Failover wish, int number) {
        try {
            LOG.warn("Recovered: active in epoch {}", controller.failover(wish).epoch());
        } catch (ApiException e) {
            LOG.error(
                    "Takeover attempt {} of {} failed; a restart allows more attempts: {}",
                    number,
                    TRIES,
                    e.getMessage());
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
