package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/**
 * When a store will be full at the growth rate of the last four weeks.
 *
 * @param site the store's site
 * @param endpoint its address
 * @param usedBytes what it holds; -1 when it does not answer
 * @param freeBytes of its file system; -1 when unknown
 * @param bytesPerDay its growth, less what was collected; absent when unknown
 * @param full absent when unknown, or not within ten years
 * @param sentence when it is full, or why that cannot be said; without its full stop
 */
public record StoreForecast(
        String site,
        String endpoint,
        long usedBytes,
        long freeBytes,
        @Nullable Long bytesPerDay,
        @Nullable Moment full,
        String sentence) {}
