package io.holdfast.node.console;

import java.time.Instant;

/** A cached answer, with the time at which it was requested. */
public record CachedAnswer<T>(T value, Instant requestedAt) {}
