package io.holdfast.node.console;

import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** Notifies open pages that the cluster state has changed, without details: each reloads with its user's rights. Thread-safe. */
public final class PageReloadNotifier {
    private final Sinks.Many<String> changeSink = Sinks.many().multicast().directBestEffort();

    /** Signals that the cluster state has changed. Does not block. */
    public synchronized void notifyChanged() {
        var _ = changeSink.tryEmitNext("changed");
    }

    /** Returns the change events, at most one per second. */
    Flux<String> stream() {
        return changeSink.asFlux().sample(Duration.ofSeconds(1));
    }
}
