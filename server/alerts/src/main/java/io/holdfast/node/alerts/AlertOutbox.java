package io.holdfast.node.alerts;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.SentAlerts;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The delivery state of one alert at one node. A message is the difference between the current and the reported problems. It is
 * sent first and recorded afterwards, so a crash may repeat it but never loses it. Rounds must not overlap.
 */
final class AlertOutbox {
    private static final Logger LOG = LoggerFactory.getLogger(AlertOutbox.class);
    private static final int MAX_KEYS_PER_COMMAND = 500;

    private final UUID alertId;
    private final AlertTransport transport;
    private final SentAlertsFile localSentAlerts;
    private final DeferredMailQueue deferred;
    private final Consumer<StateCommand> stateWriter;
    private final Function<AdminReportReader.Scope, AdminReport> reportBuilder;
    private final AlertRateLimiter rateLimiter;
    private final AlertRateLimiter reportRateLimiter;

    /** Records of sent messages that the cluster state does not show yet. */
    private List<StateCommand.AlertTold> unconfirmedRecords = List.of();

    private volatile Optional<HostHealthReport.UnsentAlert> configProblem = Optional.empty();
    private volatile Optional<HostHealthReport.UnsentAlert> sendFailure = Optional.empty();
    private @Nullable Resource lastCheckedAlert;

    AlertOutbox(
            UUID alertId,
            AlertTransport transport,
            SentAlertsFile localSentAlerts,
            Consumer<StateCommand> stateWriter,
            Function<AdminReportReader.Scope, AdminReport> reportBuilder,
            Duration initialRetryDelay) {
        this.rateLimiter = new AlertRateLimiter(initialRetryDelay);
        this.reportRateLimiter = new AlertRateLimiter(initialRetryDelay);
        this.alertId = alertId;
        this.transport = transport;
        this.localSentAlerts = localSentAlerts;
        this.deferred = new DeferredMailQueue(transport);
        this.stateWriter = stateWriter;
        this.reportBuilder = reportBuilder;
    }

    /** Returns why the alert cannot be sent. A failure is reported until a send succeeds. */
    Optional<HostHealthReport.UnsentAlert> deliveryProblem() {
        return configProblem.or(() -> Stream.concat(sendFailure.stream(), deferred.problem().stream())
                .reduce((a, b) -> new HostHealthReport.UnsentAlert(a.alert(), a.why() + "; " + b.why())));
    }

    void deleteState() {
        localSentAlerts.delete();
    }

    void sendDue(Resource resource, PendingAlerts pending, Duration now) {
        checkConfig(resource);
        deferred.retryIfDue(resource, now);
        SentAlerts shared = pending.state.sentAlerts(alertId);
        if (!unconfirmedRecords.isEmpty()
                && shared.messages() >= unconfirmedRecords.getLast().messages()) {
            unconfirmedRecords = List.of();
        }
        if (pending.isLeader() && !unconfirmedRecords.isEmpty()) {
            unconfirmedRecords.forEach(stateWriter);
            return;
        }
        sendProblems(resource, pending, now);
        if (pending.isLeader() && unconfirmedRecords.isEmpty()) {
            sendReport(resource, pending, now);
        }
    }

    private void sendProblems(Resource resource, PendingAlerts pending, Duration now) {
        AlertResource alert = AlertResource.of(resource);
        SentAlerts shared = pending.state.sentAlerts(alertId);
        Map<String, Long> reported = new TreeMap<>(localSentAlerts.sentAlerts().open());
        if (pending.isLeader()) {
            reported.putAll(shared.open());
            reported.keySet().removeIf(ReportPeriods::isReportKey);
        }
        List<AlertLine> problems = pending.problemsFor(alert);
        rateLimiter.observe(problems, now);
        List<AlertLine> newProblems = new ArrayList<>(pending.siteChanges(alert, shared.epoch()));
        problems.stream()
                .filter(n -> !reported.containsKey(n.key()))
                .sorted(AlertLine.ORDER)
                .forEach(newProblems::add);
        List<AlertLine> resolved = new ArrayList<>();
        List<AlertLine> ended = new ArrayList<>();
        List<String> stillOpen = new ArrayList<>();
        reported.forEach((key, micros) -> {
            AlertLine notice = AlertLine.ofKey(key);
            if (!pending.covers(alert, notice)) {
                ended.add(notice); // no longer routed to this alert, which does not mean resolved
            } else if (pending.isResolved(notice, micros) && !rateLimiter.isFlapping(key)) {
                ended.add(notice);
                resolved.add(notice);
            } else {
                stillOpen.add(notice.key());
            }
        });
        boolean reminds = newProblems.isEmpty() && ended.isEmpty();
        if (reminds) {
            newProblems.addAll(pending.dueReminders(AlertTimes.of(resource), problems, reported));
            stillOpen.removeAll(Set.copyOf(keys(newProblems, _ -> true)));
        }
        if (newProblems.isEmpty() && resolved.isEmpty()) {
            rateLimiter.clearPending();
            recordSent(pending, newProblems, ended, false);
        } else if (rateLimiter.isDue(alert.gather(), newProblems.stream().anyMatch(AlertLine::isUrgent), now)) {
            AlertMessage message = new AlertMessage(
                    messageId(pending, newProblems, resolved),
                    pending.cluster(),
                    pending.nodeId,
                    alert.name(),
                    mayQuote(newProblems, resolved)
                            ? newProblems
                            : newProblems.stream()
                                    .map(AlertLine::withoutClientText)
                                    .toList(),
                    resolved,
                    stillOpen,
                    pending.isLeader(),
                    reminds);
            deferred.retry(resource); // so that no alarm arrives after its all-clear
            if (send(resource, message)) {
                rateLimiter.recordSent(message, now);
                recordSent(pending, newProblems, ended, reminds);
            } else {
                rateLimiter.recordFailure(now);
            }
        }
    }

    private void sendReport(Resource resource, PendingAlerts pending, Duration now) {
        AlertResource alert = AlertResource.of(resource);
        AlertTimes times = AlertTimes.of(resource);
        SentAlerts sent = pending.state.sentAlerts(alertId);
        Optional<String> key = ReportPeriods.dueKey(times, sent, pending.now());
        if (key.isEmpty()) {
            reportRateLimiter.clearPending();
            return;
        }
        if (!reportRateLimiter.isDue(alert.gather(), true, now)) {
            return;
        }
        reportRateLimiter.recordFailure(now); // assume failure until it is sent, since building it may throw
        AlertTimes.Report every = times.report().orElseThrow();
        ReportMessage message = new ReportMessage(
                StateQueries.idOf(alertId + key.get()),
                pending.cluster(),
                pending.nodeId,
                alert.name(),
                every,
                reportBuilder.apply(ReportPeriods.scope(alert, every)));
        if (send(resource, message)) {
            reportRateLimiter.resetBackoff();
            // Keep the recorded epoch, because a report does not announce a failover.
            unconfirmedRecords = List.of(new StateCommand.AlertTold(
                    alertId, sent.messages() + 1, sent.epoch(), List.of(key.get()), ReportPeriods.sentKeys(sent)));
            unconfirmedRecords.forEach(stateWriter);
        }
    }

    /** Client-supplied text is allowed only in a message solely about that client's backup, and not after a failed send. */
    private boolean mayQuote(List<AlertLine> newProblems, List<AlertLine> resolved) {
        return sendFailure.isEmpty()
                && resolved.isEmpty()
                && newProblems.size() == 1
                && newProblems.getFirst().isAboutClient()
                && !newProblems.getFirst().kind().equals(AlertLine.KIND_ALARM);
    }

    private void checkConfig(Resource alert) {
        if (sendFailure.isEmpty() || !alert.equals(lastCheckedAlert)) {
            rateLimiter.resetBackoff();
        }
        if (!alert.equals(lastCheckedAlert)) {
            reportRateLimiter.resetBackoff();
        }
        lastCheckedAlert = alert;
        try {
            transport.check(alert);
            configProblem = Optional.empty();
        } catch (IOException e) {
            configProblem = unsentBecause(alert, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Sends immediately; callable from any thread.
     *
     * @return whether at least one recipient received the message
     */
    boolean send(Resource alert, ChannelMessage message) {
        String name = AlertLine.sanitize(alert.name());
        try {
            AlertTransport.Delivery delivery = transport.send(alert, message);
            delivery.deferred().forEach(recipient -> deferred.add(recipient, message));
            sendFailure = delivery.refusal().flatMap(why -> unsentBecause(alert, why));
            configProblem = Optional.empty();
            LOG.info("Alert {} sent: {}", name, message.subject());
            return true;
        } catch (IOException e) {
            String why = AlertLine.sanitize(String.valueOf(e.getMessage()));
            sendFailure = unsentBecause(alert, why);
            configProblem = Optional.empty();
            LOG.warn("Alert {} could not send '{}': {}", name, message.subject(), why);
            return false;
        }
    }

    private static Optional<HostHealthReport.UnsentAlert> unsentBecause(Resource alert, String why) {
        return Optional.of(new HostHealthReport.UnsentAlert(alert.name(), AlertLine.sanitize(why)));
    }

    private UUID messageId(PendingAlerts pending, List<AlertLine> newProblems, List<AlertLine> resolved) {
        boolean personal =
                Stream.concat(newProblems.stream(), resolved.stream()).anyMatch(AlertLine::isNodeLocal);
        List<Object> parts = List.of(
                alertId,
                pending.state.sentAlerts(alertId).messages(),
                personal ? pending.nodeId + " " + localSentAlerts.sentAlerts().messages() : "",
                keys(newProblems, _ -> true),
                keys(resolved, _ -> true));
        return StateQueries.idOf(parts.toString());
    }

    /**
     * Records what was reported.
     *
     * @param isReminder if true, the problems' keys are closed and reopened, which resets their time
     */
    private void recordSent(
            PendingAlerts pending, List<AlertLine> newProblems, List<AlertLine> ended, boolean isReminder) {
        List<AlertLine> all =
                Stream.concat(newProblems.stream(), ended.stream()).toList();
        Epoch epoch = pending.state.epoch();
        if (all.stream().anyMatch(AlertLine::isNodeLocal)) {
            recordCommands(
                            localSentAlerts.sentAlerts().messages(),
                            epoch,
                            keys(newProblems, AlertLine::isNodeLocal),
                            keys(ended, AlertLine::isNodeLocal),
                            isReminder)
                    .forEach(entry -> localSentAlerts.recordSent(entry, pending.nowMicros));
        }
        if (all.stream().allMatch(AlertLine::isNodeLocal)) {
            return;
        }
        unconfirmedRecords = recordCommands(
                pending.state.sentAlerts(alertId).messages(),
                epoch,
                keys(newProblems, n -> !n.isNodeLocal() && !n.isEvent()),
                keys(ended, n -> !n.isNodeLocal()),
                isReminder);
        unconfirmedRecords.forEach(stateWriter);
    }

    /** Builds the commands that record one message. Only the last one increments the message count. */
    private List<StateCommand.AlertTold> recordCommands(
            long before, Epoch epoch, List<String> begun, List<String> gone, boolean isReminder) {
        List<StateCommand.AlertTold> entries = new ArrayList<>();
        int last = Math.max(begun.size(), gone.size()) / MAX_KEYS_PER_COMMAND;
        for (int i = 0; i <= last; i++) {
            if (isReminder) {
                entries.add(new StateCommand.AlertTold(alertId, before, epoch, List.of(), batch(begun, i)));
            }
            entries.add(new StateCommand.AlertTold(
                    alertId, i == last ? before + 1 : before, epoch, batch(begun, i), batch(gone, i)));
        }
        return entries;
    }

    private static List<String> batch(List<String> keys, long number) {
        return keys.stream()
                .skip(number * MAX_KEYS_PER_COMMAND)
                .limit(MAX_KEYS_PER_COMMAND)
                .toList();
    }

    private static List<String> keys(List<AlertLine> notices, Predicate<AlertLine> filter) {
        return notices.stream().filter(filter).map(AlertLine::key).toList();
    }
}
