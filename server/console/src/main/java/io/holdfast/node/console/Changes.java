package io.holdfast.node.console;

import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** Tells open pages that the record has changed, and not what: each asks again, with its person's rights. Thread-safe. */
public final class Changes {
    private final Sinks.Many<String> told = Sinks.many().multicast().directBestEffort();

    /** The record has changed. Does not block. */
    public synchronized void tell() {
        var _ = told.tryEmitNext("changed");
    }

    /** One word for all that changes within a second. */
    Flux<String> stream() {
        return told.asFlux().sample(Duration.ofSeconds(1));
    }
}
