package io.holdfast.node.console.backups;

import io.holdfast.node.api.ApiException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A part of a page that the page can do without: its value, or why there is none. */
public record Part<T>(@Nullable T value, @Nullable ApiException error) {
    static <T> Part<T> of(Supplier<T> ask) {
        try {
            return new Part<>(ask.get(), null);
        } catch (ApiException e) {
            return new Part<>(null, e);
        }
    }
}
