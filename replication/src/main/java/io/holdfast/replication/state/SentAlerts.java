package io.holdfast.replication.state;

import io.holdfast.standard.Epoch;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The notifications that the recipients of one alert have been sent.
 *
 * @param messages how many they were sent
 * @param epoch the newest that they know of, or in which the alert was made
 * @param open the problems reported as open, by key, with the notification time in epoch microseconds
 */
public record SentAlerts(long messages, Epoch epoch, Map<String, Long> open) {
    /** No notifications sent yet. */
    public static final SentAlerts EMPTY = new SentAlerts(0, ClusterState.NO_EPOCH, Map.of());

    /** Copies the map, sorted. */
    public SentAlerts {
        open = Collections.unmodifiableSortedMap(new TreeMap<>(open));
    }

    /** After a message. Taking the same one twice running changes nothing. */
    public SentAlerts after(StateCommand.AlertTold told, long nowMicros) {
        Map<String, Long> next = new TreeMap<>(open);
        told.begun().forEach(key -> next.putIfAbsent(key, nowMicros));
        told.ended().forEach(next::remove);
        return new SentAlerts(
                Math.max(messages, told.messages()),
                told.epoch().compareTo(epoch) > 0 ? told.epoch() : epoch,
                next);
    }
}
