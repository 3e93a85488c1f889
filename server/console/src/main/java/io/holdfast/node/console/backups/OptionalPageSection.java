package io.holdfast.node.console.backups;

import io.holdfast.node.api.ApiException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An optional section of a page: its value, or why there is none. */
public record OptionalPageSection<T>(@Nullable T value, @Nullable ApiException error) {
    static <T> OptionalPageSection<T> of(Supplier<T> query) {
        try {
            return new OptionalPageSection<>(query.get(), null);
        } catch (ApiException e) {
            return new OptionalPageSection<>(null, e);
        }
    }
}
