package io.holdfast.node.console;

import java.time.Instant;

/**
 * An answer that may be some time old.
 *
 * @param at when it was asked for
 */
public record Aged<T>(T value, Instant at) {}
