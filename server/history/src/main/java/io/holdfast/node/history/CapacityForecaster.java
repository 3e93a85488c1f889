package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.proto.v1.StoreFill;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StoreForecast;
import io.holdfast.standard.Micros;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Forecasts when a store will be full. Pure. */
final class CapacityForecaster {
    /** Whole weeks, so that each weekday has the same weight. */
    private static final int WINDOW_DAYS = 28;

    private static final int MAX_FORECAST_DAYS = 3650;
    private static final DateTimeFormatter DATE_FORMAT =
            DateTimeFormatter.ofPattern("d MMMM uuuu", Locale.ENGLISH).withZone(ZoneOffset.UTC);

    private CapacityForecaster() {}

    /** Returns the first epoch day that the forecast uses. */
    static long firstDay(Instant now) {
        return BackupHistoryStore.epochDay(Micros.of(now)) - WINDOW_DAYS;
    }

    /** @param fills the daily usage of all stores since {@link #firstDay}, oldest first */
    static StoreForecast forecast(StatusView.Store store, List<StoreFill> fills, Instant now) {
        if (!store.reachable() || store.freeBytes() < 0) {
            return unknown(store, "the store does not answer");
        }
        // Skip empty samples: the jump to the first backups is not ongoing growth.
        Optional<StoreFill> first = fills.stream()
                .filter(f -> f.getStore().equals(store.endpoint()) && f.getUsedBytes() > 0)
                .findFirst();
        double days = first.map(f -> (now.toEpochMilli() * 1e3 - f.getMicros()) / BackupHistoryStore.DAY_MICROS)
                .orElse(0.0);
        if (days < 1) {
            return unknown(store, "it needs one day of data");
        }
        long perDay = Math.round((store.packBytes() - first.orElseThrow().getUsedBytes()) / days);
        String lately = " in the last " + (days < 1.5 ? "day" : Math.round(days) + " days");
        if (perDay <= 0) {
            return of(store, perDay, null, "It has not grown" + lately);
        }
        String pace = ", at " + Sizes.of(perDay) + " a day as" + lately;
        double left = (double) store.freeBytes() / perDay;
        if (left > MAX_FORECAST_DAYS) {
            return of(store, perDay, null, "Not full within ten years" + pace);
        }
        Instant full = now.plusSeconds(Math.round(left * 86_400));
        return of(store, perDay, Moment.at(full), "Full about " + DATE_FORMAT.format(full) + pace);
    }

    static StoreForecast unknown(StatusView.Store store, String why) {
        return of(store, null, null, "No forecast: " + why);
    }

    private static StoreForecast of(
            StatusView.Store store, @Nullable Long perDay, @Nullable Moment full, String sentence) {
        return new StoreForecast(
                store.site(), store.endpoint(), store.packBytes(), store.freeBytes(), perDay, full, sentence);
    }
}
