package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/**
 * When a store is full, if it goes on growing as in the last four weeks.
 *
 * @param site where it stands
 * @param endpoint where it is dialled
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
