package io.holdfast.node.console;

import java.time.Instant;

/**
 * A cached answer with its age.
 *
 * @param at when it was asked for
 */
public record CachedAnswer<T>(T value, Instant at) {}
