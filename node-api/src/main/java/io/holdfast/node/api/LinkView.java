package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/**
 * The replication of chunks from the active site to the other one.
 *
 * @param to the site that receives them
 * @param limit bytes per second that apply now; absent for no limit
 * @param officeHours whether it is office hours
 * @param backlogBytes at most this much is still to be sent; absent when a store does not say
 * @param caughtUpAt when that will have arrived, if nothing is added; absent when there is nothing to send, or it is not known
 * @param unknown why the catch-up time is unknown
 */
public record LinkView(
        String to,
        @Nullable Long limit,
        boolean officeHours,
        @Nullable Long backlogBytes,
        @Nullable Moment caughtUpAt,
        @Nullable String unknown) {}
