package io.holdfast.node.console;

import io.holdfast.node.api.ApiException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A result or an error, so that one part of a page can fail alone. Holds neither if nothing was requested. */
public record AnswerOrError<T>(@Nullable T value, @Nullable ApiException error) {
    public static <T> AnswerOrError<T> of(Supplier<T> query) {
        try {
            return new AnswerOrError<>(query.get(), null);
        } catch (ApiException e) {
            return new AnswerOrError<>(null, e);
        }
    }

    public static <T> AnswerOrError<T> empty() {
        return new AnswerOrError<>(null, null);
    }

    public Optional<T> toOptional() {
        return Optional.ofNullable(value);
    }
}
