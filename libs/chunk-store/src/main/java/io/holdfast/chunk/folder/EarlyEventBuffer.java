package io.holdfast.chunk.folder;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Buffers the first events until a listener is registered. Thread-safe. */
final class EarlyEventBuffer implements Consumer<String> {
    private static final int MOST_KEPT = 100;

    private final List<String> kept = new ArrayList<>();
    private @Nullable Consumer<String> listener;

    @Override
    public synchronized void accept(String what) {
        if (listener != null) {
            listener.accept(what);
        } else if (kept.size() < MOST_KEPT) {
            kept.add(what);
        }
    }

    synchronized void listen(Consumer<String> other) {
        listener = other;
        kept.forEach(other);
        kept.clear();
    }
}
