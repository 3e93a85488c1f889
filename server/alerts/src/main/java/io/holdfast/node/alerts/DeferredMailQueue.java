package io.holdfast.node.alerts;

import io.holdfast.node.api.ResourceView;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The messages of one alert that the mail server has deferred for some recipients, as greylisting does. They are
 * kept in memory. Any thread may add or query; retries must not overlap.
 */
final class DeferredMailQueue {
    private static final Logger LOG = LoggerFactory.getLogger(DeferredMailQueue.class);
    private static final Duration RETRY_INTERVAL = Duration.ofMinutes(5);
    private static final int MAX_PER_RECIPIENT = 50;

    private record Pending(String recipient, ChannelMessage message) {}

    private final AlertTransport transport;
    private final Queue<Pending> queue = new ConcurrentLinkedQueue<>();
    private Duration retryAt = Duration.ZERO;

    DeferredMailQueue(AlertTransport transport) {
        this.transport = transport;
    }

    void add(String recipient, ChannelMessage message) {
        List<Pending> earlier =
                queue.stream().filter(p -> p.recipient().equals(recipient)).toList();
        if (earlier.size() >= MAX_PER_RECIPIENT) {
            queue.remove(earlier.getFirst());
            LOG.warn(
                    "Alert {} gives up sending '{}' to {}",
                    message.alert(),
                    earlier.getFirst().message().subject(),
                    recipient);
        }
        queue.add(new Pending(recipient, message));
    }

    /** Returns the problem to show in {@code status} while any message is queued. */
    Optional<HostHealthReport.UnsentAlert> problem() {
        List<Pending> waiting = List.copyOf(queue);
        String recipients = waiting.stream().map(Pending::recipient).distinct().collect(Collectors.joining(", "));
        String why = AlertLine.sanitize("the mail server defers " + recipients + "; it is tried again");
        return waiting.stream()
                .findFirst()
                .map(first -> new HostHealthReport.UnsentAlert(first.message().alert(), why));
    }

    void retryIfDue(Resource alert, Duration now) {
        if (!queue.isEmpty() && now.compareTo(retryAt) >= 0) {
            retryAt = now.plus(RETRY_INTERVAL);
            retry(alert);
        }
    }

    /** Sends each recipient's messages in order, up to the first that fails. */
    void retry(Resource alert) {
        List<String> recipients =
                AlertResource.of(alert).mail().map(AlertResource.Mail::to).orElse(List.of());
        queue.removeIf(pending -> !recipients.contains(pending.recipient()));
        Set<String> failed = new HashSet<>();
        for (Pending pending : List.copyOf(queue)) {
            if (failed.contains(pending.recipient())) {
                continue;
            }
            try {
                var _ = transport.send(
                        ResourceView.of(alert, 0)
                                .with("to", pending.recipient())
                                .toResource(),
                        pending.message());
                queue.remove(pending);
            } catch (IOException e) {
                failed.add(pending.recipient());
                LOG.warn(
                        "Alert {} has not reached {} yet: {}",
                        pending.message().alert(),
                        pending.recipient(),
                        AlertLine.sanitize(String.valueOf(e.getMessage())));
            }
        }
    }
}
