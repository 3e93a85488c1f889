package io.holdfast.node.alerts;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.SentAlerts;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
    private static final int KEYS_OF_ENTRY = 500;

    private final UUID id;
    private final AlertTransport transport;
    private final SentAlertsFile own;
    private final DeferredMailQueue deferred;
    private final Consumer<StateCommand> record;
    private final Function<AdminReportReader.Scope, AdminReport> reports;
    private final AlertRateLimiter pacing;
    private final AlertRateLimiter reportPacing;

    /** Records of sent messages that the cluster state does not show yet. */
    private List<StateCommand.AlertTold> unnoted = List.of();

    private volatile Optional<HostHealthReport.UnsentAlert> lack = Optional.empty();
    private volatile Optional<HostHealthReport.UnsentAlert> failure = Optional.empty();
    private @Nullable Resource tried;

    AlertOutbox(
            UUID id,
            AlertTransport transport,
            SentAlertsFile own,
            Consumer<StateCommand> record,
            Function<AdminReportReader.Scope, AdminReport> reports,
            Duration firstRetry) {
        this.pacing = new AlertRateLimiter(firstRetry);
        this.reportPacing = new AlertRateLimiter(firstRetry);
        this.id = id;
        this.transport = transport;
        this.own = own;
        this.deferred = new DeferredMailQueue(transport);
        this.record = record;
        this.reports = reports;
    }

    /** Returns why the alert cannot be sent. A failure is reported until a send succeeds. */
    Optional<HostHealthReport.UnsentAlert> mute() {
        return lack.or(() ->
                Stream.concat(failure.stream(), deferred.problem().stream())
                        .reduce((a, b) ->
                                new HostHealthReport.UnsentAlert(
                                        a.alert(), a.why() + "; " + b.why())));
    }

    void drop() {
        own.drop();
    }

    void round(Resource resource, PendingAlerts pending, Duration now) {
        check(resource);
        deferred.retryIfDue(resource, now);
        SentAlerts shared = pending.state.alertBook(id);
        if (!unnoted.isEmpty() && shared.messages() >= unnoted.getLast().messages()) {
            unnoted = List.of();
        }
        if (pending.leads() && !unnoted.isEmpty()) {
            unnoted.forEach(record);
            return;
        }
        sendProblems(resource, pending, now);
        if (pending.leads() && unnoted.isEmpty()) {
            sendReport(resource, pending, now);
        }
    }

    private void sendProblems(Resource resource, PendingAlerts pending, Duration now) {
        AlertResource alert = AlertResource.of(resource);
        SentAlerts shared = pending.state.alertBook(id);
        Map<String, Long> told = new TreeMap<>(own.book().open());
        if (pending.leads()) {
            told.putAll(shared.open());
            told.keySet().removeIf(ReportPeriods::isKey);
        }
        List<AlertLine> wrong = pending.wrong(alert);
        pacing.saw(wrong, now);
        List<AlertLine> news = new ArrayList<>(pending.moves(alert, shared.epoch()));
        wrong.stream()
                .filter(n -> !told.containsKey(n.key()))
                .sorted(AlertLine.ORDER)
                .forEach(news::add);
        List<AlertLine> over = new ArrayList<>();
        List<AlertLine> ended = new ArrayList<>();
        List<String> still = new ArrayList<>();
        told.forEach((key, micros) -> {
            AlertLine notice = AlertLine.ofKey(key);
            if (!pending.covers(alert, notice)) {
                ended.add(notice); // no longer routed to this alert, which does not mean resolved
            } else if (pending.isOver(notice, micros) && !pacing.flaps(key)) {
                ended.add(notice);
                over.add(notice);
            } else {
                still.add(notice.key());
            }
        });
        boolean reminds = news.isEmpty() && ended.isEmpty();
        if (reminds) {
            news.addAll(pending.lasting(AlertTimes.of(resource), wrong, told));
            still.removeAll(Set.copyOf(keys(news, _ -> true)));
        }
        if (news.isEmpty() && over.isEmpty()) {
            pacing.rest();
            note(pending, news, ended, false);
        } else if (pacing.isDue(alert.gather(), news.stream().anyMatch(AlertLine::isUrgent), now)) {
            AlertMessage message =
                    new AlertMessage(
                            letterId(pending, news, over),
                            pending.cluster(),
                            pending.self,
                            alert.name(),
                            mayQuote(news, over)
                                    ? news
                                    : news.stream().map(AlertLine::unquoted).toList(),
                            over,
                            still,
                            pending.leads(),
                            reminds);
            deferred.retry(resource); // so that no alarm arrives after its all-clear
            if (send(resource, message)) {
                pacing.sent(message, now);
                note(pending, news, ended, reminds);
            } else {
                pacing.failed(now);
            }
        }
    }

    private void sendReport(Resource resource, PendingAlerts pending, Duration now) {
        AlertResource alert = AlertResource.of(resource);
        AlertTimes times = AlertTimes.of(resource);
        SentAlerts book = pending.state.alertBook(id);
        Optional<String> key = ReportPeriods.unsent(times, book, pending.now());
        if (key.isEmpty()) {
            reportPacing.rest();
            return;
        }
        if (!reportPacing.isDue(alert.gather(), true, now)) {
            return;
        }
        reportPacing.failed(now); // assume failure until it is sent, since building it may throw
        AlertTimes.Report every = times.report().orElseThrow();
        ReportMessage message =
                new ReportMessage(
                        UUID.nameUUIDFromBytes((id + key.get()).getBytes(StandardCharsets.UTF_8)),
                        pending.cluster(),
                        pending.self,
                        alert.name(),
                        every,
                        reports.apply(ReportPeriods.scope(alert, every)));
        if (send(resource, message)) {
            reportPacing.mended();
            // Keep the recorded epoch, because a report does not announce a failover.
            unnoted =
                    List.of(
                            new StateCommand.AlertTold(
                                    id,
                                    book.messages() + 1,
                                    book.epoch(),
                                    List.of(key.get()),
                                    ReportPeriods.sent(book)));
            unnoted.forEach(record);
        }
    }

    /** Client-supplied text is allowed only in a message solely about that client's backup, and not after a failed send. */
    private boolean mayQuote(List<AlertLine> news, List<AlertLine> over) {
        return failure.isEmpty()
                && over.isEmpty()
                && news.size() == 1
                && news.getFirst().isOfClient()
                && !news.getFirst().kind().equals(AlertLine.ALARM);
    }

    private void check(Resource alert) {
        if (failure.isEmpty() || !alert.equals(tried)) {
            pacing.mended();
        }
        if (!alert.equals(tried)) {
            reportPacing.mended();
        }
        tried = alert;
        try {
            transport.check(alert);
            lack = Optional.empty();
        } catch (IOException e) {
            lack = because(alert, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Sends immediately; callable from any thread.
     *
     * @return whether at least one recipient received the message
     */
    boolean send(Resource alert, ChannelMessage message) {
        String name = AlertLine.harmless(alert.name());
        try {
            AlertTransport.Delivery delivery = transport.send(alert, message);
            delivery.deferred().forEach(recipient -> deferred.add(recipient, message));
            failure = delivery.refusal().flatMap(why -> because(alert, why));
            lack = Optional.empty();
            LOG.info("Alert {} sent: {}", name, message.subject());
            return true;
        } catch (IOException e) {
            String why = AlertLine.harmless(String.valueOf(e.getMessage()));
            failure = because(alert, why);
            lack = Optional.empty();
            LOG.warn("Alert {} could not send '{}': {}", name, message.subject(), why);
            return false;
        }
    }

    private static Optional<HostHealthReport.UnsentAlert> because(Resource alert, String why) {
        return Optional.of(new HostHealthReport.UnsentAlert(alert.name(), AlertLine.harmless(why)));
    }

    private UUID letterId(PendingAlerts pending, List<AlertLine> news, List<AlertLine> over) {
        boolean personal = Stream.concat(news.stream(), over.stream()).anyMatch(AlertLine::isOwn);
        List<Object> parts =
                List.of(
                        id,
                        pending.state.alertBook(id).messages(),
                        personal ? pending.self + " " + own.book().messages() : "",
                        keys(news, _ -> true),
                        keys(over, _ -> true));
        return UUID.nameUUIDFromBytes(parts.toString().getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Records what was reported.
     *
     * @param isReminder if true, the problems' keys are closed and reopened, which resets their time
     */
    private void note(
            PendingAlerts pending, List<AlertLine> news, List<AlertLine> ended, boolean again) {
        List<AlertLine> all = Stream.concat(news.stream(), ended.stream()).toList();
        Epoch epoch = pending.state.epoch();
        if (all.stream().anyMatch(AlertLine::isOwn)) {
            entries(
                            own.book().messages(),
                            epoch,
                            keys(news, AlertLine::isOwn),
                            keys(ended, AlertLine::isOwn),
                            again)
                    .forEach(entry -> own.note(entry, pending.nowMicros));
        }
        if (all.stream().allMatch(AlertLine::isOwn)) {
            return;
        }
        unnoted =
                entries(
                        pending.state.alertBook(id).messages(),
                        epoch,
                        keys(news, n -> !n.isOwn() && !n.isEvent()),
                        keys(ended, n -> !n.isOwn()),
                        again);
        unnoted.forEach(record);
    }

    /** Builds the commands that record one message. Only the last one increments the message count. */
    private List<StateCommand.AlertTold> entries(
            long before, Epoch epoch, List<String> begun, List<String> gone, boolean again) {
        List<StateCommand.AlertTold> entries = new ArrayList<>();
        int last = Math.max(begun.size(), gone.size()) / KEYS_OF_ENTRY;
        for (int i = 0; i <= last; i++) {
            if (again) {
                entries.add(
                        new StateCommand.AlertTold(id, before, epoch, List.of(), part(begun, i)));
            }
            entries.add(
                    new StateCommand.AlertTold(
                            id,
                            i == last ? before + 1 : before,
                            epoch,
                            part(begun, i),
                            part(gone, i)));
        }
        return entries;
    }

    private static List<String> part(List<String> keys, long number) {
        return keys.stream().skip(number * KEYS_OF_ENTRY).limit(KEYS_OF_ENTRY).toList();
    }

    private static List<String> keys(List<AlertLine> notices, Predicate<AlertLine> which) {
        return notices.stream().filter(which).map(AlertLine::key).toList();
    }
}
