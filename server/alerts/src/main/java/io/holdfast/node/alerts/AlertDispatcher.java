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

    private final String self;
    private final Path books;
    private final AlertTransport transport;
    private final Consumer<StateCommand> record;
    private final Function<AdminReportReader.Scope, AdminReport> reports;
    private final Executor threads;
    private final Timing timing;
    private final Map<UUID, AlertOutbox> outboxes = new ConcurrentHashMap<>();
    private final Set<UUID> busy = ConcurrentHashMap.newKeySet();
    private HealthSnapshot.@Nullable Leader leader;
    private Duration leaderSince = Duration.ZERO;

    /**
     * @param key the private key of the node's certificate
     * @param stateWriter writes to the cluster state, or throws
     * @param reportBuilder builds a report, or throws an {@link ApiException}
     */
    public AlertDispatcher(
            String self,
            Path data,
            PrivateKey key,
            Consumer<StateCommand> record,
            Function<AdminReportReader.Scope, AdminReport> reports,
            Executor threads,
            Timing timing) {
        this(
                self,
                data.resolve("alerts"),
                new MultiChannelAlertTransport(self, data, key, MultiChannelAlertTransport.LIMIT),
                record,
                reports,
                threads,
                timing);
    }

    AlertDispatcher(
            String self,
            Path books,
            AlertTransport transport,
            Consumer<StateCommand> record,
            Function<AdminReportReader.Scope, AdminReport> reports,
            Executor threads,
            Timing timing) {
        this.self = self;
        this.books = books;
        this.transport = transport;
        this.record = record;
        this.reports = reports;
        this.threads = threads;
        this.timing = timing;
    }

    /**
     * Starts sending the messages that are due.
     *
     * @param now the node's uptime, by a monotonic clock
     */
    public void round(ClusterState state, Supplier<HealthSnapshot> look, Duration now) {
        for (UUID id : List.copyOf(outboxes.keySet())) {
            if (state.resource(id).isEmpty()) {
                Objects.requireNonNull(outboxes.remove(id)).drop();
            }
        }
        List<VersionedResource> alerts = state.resources(Resource.Type.ALERT);
        if (alerts.isEmpty()) {
            leader = null;
            return;
        }
        HealthSnapshot snapshot = look.get();
        if (snapshot.leader() != leader) {
            leader = snapshot.leader();
            leaderSince = now;
        }
        PendingAlerts pending = new PendingAlerts(self, snapshot, now.minus(leaderSince), timing);
        for (VersionedResource alert : alerts) {
            if (busy.add(alert.resource().id())) {
                threads.execute(() -> serve(alert.resource(), pending, now));
            }
        }
    }

    private void serve(Resource alert, PendingAlerts pending, Duration now) {
        try {
            outbox(alert).round(alert, pending, now);
        } catch (ApiException e) {
            LOG.info(
                    "Alert {} will try again to make its report, or to record a delivery: {}",
                    LogSanitizer.of(alert.name()),
                    e.getMessage());
        } finally {
            busy.remove(alert.id());
        }
    }

    private AlertOutbox outbox(Resource alert) {
        return outboxes.computeIfAbsent(
                alert.id(),
                id ->
                        new AlertOutbox(
                                id,
                                transport,
                                new SentAlertsFile(books.resolve(id + ".json")),
                                record,
                                reports,
                                timing.of(Timing.Wait.ALERT_RETRY)));
    }

    /** Returns the alerts that this node cannot send, sorted by name. */
    public List<HostHealthReport.UnsentAlert> mute() {
        return outboxes.values().stream()
                .flatMap(o -> o.mute().stream())
                .sorted(Comparator.comparing(HostHealthReport.UnsentAlert::alert))
                .toList();
    }

    /**
     * Sends a test message and waits for the result.
     *
     * @return the problem, unless all recipients are known to have received it
     */
    public Optional<String> test(String cluster, Resource alert) {
        AlertLine test =
                new AlertLine(
                        "test",
                        "node " + self,
                        "This is only a test: node " + self + " can reach you",
                        "holdfast status");
        AlertOutbox outbox = outbox(alert);
        outbox.send(
                alert,
                new AlertMessage(
                        UUID.randomUUID(),
                        cluster,
                        self,
                        alert.name(),
                        List.of(test),
                        List.of(),
                        List.of(),
                        false));
        return outbox.mute().map(HostHealthReport.UnsentAlert::why);
    }
}
