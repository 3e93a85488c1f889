package io.holdfast.replication.state;

import io.holdfast.standard.Epoch;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The notifications that the recipients of one alert have been sent.
 *
 * @param messages the number of messages sent
 * @param epoch the newest epoch reported to them, or that in which the alert was created
 * @param open the problems reported as open, by key, with the notification time in epoch microseconds
 */
public record SentAlerts(long messages, Epoch epoch, Map<String, Long> open) {
    /** No notifications sent yet. */
    public static final SentAlerts EMPTY = new SentAlerts(0, ClusterState.NO_EPOCH, Map.of());

    /** Copies the map, sorted. */
    public SentAlerts {
        open = Collections.unmodifiableSortedMap(new TreeMap<>(open));
    }

    /** Returns the state after a message was sent. Idempotent. */
    public SentAlerts withSent(StateCommand.AlertTold sent, long nowMicros) {
        Map<String, Long> next = new TreeMap<>(open);
        sent.begun().forEach(key -> next.putIfAbsent(key, nowMicros));
        sent.ended().forEach(next::remove);
        return new SentAlerts(
                Math.max(messages, sent.messages()), sent.epoch().compareTo(epoch) > 0 ? sent.epoch() : epoch, next);
    }
}
