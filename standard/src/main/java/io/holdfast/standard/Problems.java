package io.holdfast.standard;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Collects configuration errors so that all are reported at once. Not thread-safe.
 *
 * <pre>{@code
 * Problems problems = new Problems("MBR", text);
 * Optional<Epoch> epoch = problems.attempt(() -> Epoch.parse(view.string("epoch")));
 * problems.throwIfAny();
 * }</pre>
 */
public final class Problems {
    private final String subject;
    private final String text;
    private final List<FormatException> errors = new ArrayList<>();

    public Problems(String subject, String text) {
        this.subject = subject;
        this.text = text;
    }

    /** Returns the reader's result, or records its {@link FormatException} and returns empty. */
    public <T> Optional<T> attempt(Supplier<T> reader) {
        try {
            return Optional.of(reader.get());
        } catch (FormatException problem) {
            errors.add(problem);
            return Optional.empty();
        }
    }

    public void throwIfAny() {
        if (errors.size() == 1) {
            throw errors.getFirst();
        }
        if (!errors.isEmpty()) {
            throw new FormatException(subject, text, errors);
        }
    }
}
