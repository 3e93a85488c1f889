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
    private static final String ORDER_FILE = "take-over.json";
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Each attempt consumes an epoch, and agents reject too large an epoch jump. */
    private static final int MAX_ATTEMPTS = 10;

    private final Path orderFile;
    private final SiteStateMachineDriver driver;
    private final SiteSwitchService switchService;
    private final SiteDependencies.PeerReports peerReports;
    private final CountDownLatch closed = new CountDownLatch(1);

    private PostRecoveryFailover(
            Path orderFile,
            SiteStateMachineDriver driver,
            SiteSwitchService switchService,
            SiteDependencies.PeerReports peerReports) {
        this.orderFile = orderFile;
        this.driver = driver;
        this.switchService = switchService;
        this.peerReports = peerReports;
    }

    /** Saves a cluster state in a node's data folder, as if the node had closed its lineage. */
    public static void saveTail(Path dataDir, LogTail tail) throws IOException {
        LogTailFile.write(Files.createDirectories(dataDir.resolve("site")).resolve("tail-" + tail.lineage()), tail);
    }

    /** Reads the saved log tails that have not been handed over to another site. */
    public static List<LogTail> readSavedTails(Path dataDir) throws IOException {
        List<LogTail> tails = new ArrayList<>();
        Path folder = Files.createDirectories(dataDir.resolve("site"));
        try (var files = Files.newDirectoryStream(folder, "tail-" + "?".repeat(36))) {
            for (Path file : files) {
                tails.add(LogTailFile.read(file));
            }
        }
        return tails;
    }

    /** Saves the operator's instruction to take over with an epoch higher than {@code above}. */
    public static void writeOrder(Path dataDir, Epoch above, String operator, String reason) throws IOException {
        DurableFile.write(
                dataDir.resolve(ORDER_FILE),
                Json.object()
                        .put("above", above.toString())
                        .put("operator", operator)
                        .put("reason", reason)
                        .build()
                        .pretty()
                        .getBytes(StandardCharsets.UTF_8));
    }

    /** Executes the saved order, if there is one, on a separate thread. */
    public static PostRecoveryFailover start(
            Path dataDir,
            SiteStateMachineDriver driver,
            SiteSwitchService switchService,
            SiteDependencies.PeerReports peerReports)
            throws IOException {
        PostRecoveryFailover start =
                new PostRecoveryFailover(dataDir.resolve(ORDER_FILE), driver, switchService, peerReports);
        if (Files.exists(start.orderFile)) {
            JsonView order = Json.parse(Files.readString(start.orderFile)).view();
            Epoch above = Epoch.parse(order.string("above"));
            Requests.Failover request =
                    new Requests.Failover(true, order.string("operator"), order.string("reason"), null);
            Thread.ofVirtual().name("recovered-start").start(() -> start.run(above, request));
        }
        return start;
    }

    private void run(Epoch above, Requests.Failover request) {
        LOG.info("This node was recovered or moved: it takes over when a majority of its site answers");
        try {
            int tries = 0;
            while (!closed.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                SiteState state = driver.state();
                if (state.epoch().compareTo(above) > 0) {
                    Files.delete(orderFile);
                    return;
                }
                long answering = 1
                        + peerReports.membersAt(driver.site()).stream()
                                .filter(PeerMonitor.PeerStatus::reachable)
                                .count();
                if (state.role() == SiteRole.STANDBY
                        && answering >= state.config().ownQuorum()
                        && tries < MAX_ATTEMPTS) {
                    takeOver(request, ++tries);
                }
            }
        } catch (IOException e) {
            LOG.warn("Could not delete the completed takeover order {}: {}", orderFile, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void takeOver(Requests.Failover request, int attempt) {
        try {
            LOG.warn(
                    "Recovered: active in epoch {}",
                    switchService.failover(request).epoch());
        } catch (ApiException e) {
            LOG.error(
                    "Takeover attempt {} of {} failed; a restart allows more attempts: {}",
                    attempt,
                    MAX_ATTEMPTS,
                    e.getMessage());
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
