package io.holdfast.chunk.folder;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Buffers the first events until a listener is registered. Thread-safe. */
final class EarlyEventBuffer implements Consumer<String> {
    private static final int MAX_BUFFERED = 100;

    private final List<String> buffered = new ArrayList<>();
    private @Nullable Consumer<String> listener;

    @Override
    public synchronized void accept(String event) {
        if (listener != null) {
            listener.accept(event);
        } else if (buffered.size() < MAX_BUFFERED) {
            buffered.add(event);
        }
    }

    synchronized void setListener(Consumer<String> newListener) {
        listener = newListener;
        buffered.forEach(newListener);
        buffered.clear();
    }
}
