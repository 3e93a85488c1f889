package io.holdfast.node.alerts;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the alerts of one node, each in its own thread, so that one that hangs delays no other. Does nothing if no alert is
 * configured. Rounds run on one thread; the rest is thread-safe.
 */
public final class AlertDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(AlertDispatcher.class);

    private final String nodeId;
    private final Path sentAlertsFolder;
    private final AlertTransport transport;
    private final Consumer<StateCommand> stateWriter;
    private final Function<AdminReportReader.Scope, AdminReport> reportBuilder;
    private final Executor executor;
    private final Timing timing;
    private final Map<UUID, AlertOutbox> outboxes = new ConcurrentHashMap<>();
    private final Set<UUID> alertsInProgress = ConcurrentHashMap.newKeySet();
    private HealthSnapshot.@Nullable Leader leader;
    private Duration leaderSince = Duration.ZERO;

    /**
     * @param key the private key of the node's certificate
     * @param stateWriter writes to the cluster state, or throws
     * @param reportBuilder builds a report, or throws an {@link ApiException}
     */
    public AlertDispatcher(
            String nodeId,
            Path dataFolder,
            PrivateKey key,
            Consumer<StateCommand> stateWriter,
            Function<AdminReportReader.Scope, AdminReport> reportBuilder,
            Executor executor,
            Timing timing) {
        this(
                nodeId,
                dataFolder.resolve("alerts"),
                new MultiChannelAlertTransport(nodeId, dataFolder, key, MultiChannelAlertTransport.SEND_TIMEOUT),
                stateWriter,
                reportBuilder,
                executor,
                timing);
    }

    AlertDispatcher(
            String nodeId,
            Path sentAlertsFolder,
            AlertTransport transport,
            Consumer<StateCommand> stateWriter,
            Function<AdminReportReader.Scope, AdminReport> reportBuilder,
            Executor executor,
            Timing timing) {
        this.nodeId = nodeId;
        this.sentAlertsFolder = sentAlertsFolder;
        this.transport = transport;
        this.stateWriter = stateWriter;
        this.reportBuilder = reportBuilder;
        this.executor = executor;
        this.timing = timing;
    }

    /**
     * Starts sending the messages that are due.
     *
     * @param now the node's uptime, by a monotonic clock
     */
    public void dispatch(ClusterState state, Supplier<HealthSnapshot> snapshots, Duration now) {
        for (UUID id : List.copyOf(outboxes.keySet())) {
            if (state.resource(id).isEmpty()) {
                Objects.requireNonNull(outboxes.remove(id)).deleteState();
            }
        }
        List<VersionedResource> alerts = state.resources(Resource.Type.ALERT);
        if (alerts.isEmpty()) {
            leader = null;
            return;
        }
        HealthSnapshot snapshot = snapshots.get();
        if (snapshot.leader() != leader) {
            leader = snapshot.leader();
            leaderSince = now;
        }
        PendingAlerts pending = new PendingAlerts(nodeId, snapshot, now.minus(leaderSince), timing);
        for (VersionedResource alert : alerts) {
            if (alertsInProgress.add(alert.resource().id())) {
                executor.execute(() -> processAlert(alert.resource(), pending, now));
            }
        }
    }

    private void processAlert(Resource alert, PendingAlerts pending, Duration now) {
        try {
            outbox(alert).sendDue(alert, pending, now);
        } catch (ApiException e) {
            LOG.info(
                    "Alert {} will try again to make its report, or to record a delivery: {}",
                    LogSanitizer.of(alert.name()),
                    e.getMessage());
        } finally {
            alertsInProgress.remove(alert.id());
        }
    }

    private AlertOutbox outbox(Resource alert) {
        return outboxes.computeIfAbsent(
                alert.id(),
                id -> new AlertOutbox(
                        id,
                        transport,
                        new SentAlertsFile(sentAlertsFolder.resolve(id + ".json")),
                        stateWriter,
                        reportBuilder,
                        timing.durationOf(Timing.Wait.ALERT_RETRY)));
    }

    /** Returns the alerts that this node cannot send, sorted by name. */
    public List<HostHealthReport.UnsentAlert> unsentAlerts() {
        return outboxes.values().stream()
                .flatMap(o -> o.deliveryProblem().stream())
                .sorted(Comparator.comparing(HostHealthReport.UnsentAlert::alert))
                .toList();
    }

    /**
     * Sends a test message and waits for the result.
     *
     * @return the problem, unless all recipients are known to have received it
     */
    public Optional<String> sendTest(String cluster, Resource alert) {
        AlertLine test = new AlertLine(
                "test", "node " + nodeId, "This is only a test: node " + nodeId + " can reach you", "holdfast status");
        AlertOutbox outbox = outbox(alert);
        outbox.send(
                alert,
                new AlertMessage(
                        UUID.randomUUID(),
                        cluster,
                        nodeId,
                        alert.name(),
                        List.of(test),
                        List.of(),
                        List.of(),
                        false,
                        false));
        return outbox.deliveryProblem().map(HostHealthReport.UnsentAlert::why);
    }
}
