package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An answer, or why there is none: a part of a page may fail, and leave the rest. With neither, nobody has asked. */
public record AnswerOrError<T>(@Nullable T value, @Nullable ApiException error) {
    static <T> AnswerOrError<T> of(Supplier<T> question) {
        try {
            return new AnswerOrError<>(question.get(), null);
        } catch (ApiException e) {
            return new AnswerOrError<>(null, e);
        }
    }

    static <T> AnswerOrError<T> not() {
        return new AnswerOrError<>(null, null);
    }

    Optional<T> known() {
        return Optional.ofNullable(value);
    }
}
