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
    private final String what;
    private final String text;
    private final List<FormatException> found = new ArrayList<>();

    public Problems(String what, String text) {
        this.what = what;
        this.text = text;
    }

    /** Returns the reader's result, or records its {@link FormatException} and returns empty. */
    public <T> Optional<T> attempt(Supplier<T> reader) {
        try {
            return Optional.of(reader.get());
        } catch (FormatException problem) {
            found.add(problem);
            return Optional.empty();
        }
    }

    public void add(FormatException problem) {
        found.add(problem);
    }

    public List<FormatException> found() {
        return List.copyOf(found);
    }

    public void throwIfAny() {
        if (found.size() == 1) {
            throw found.getFirst();
        }
        if (!found.isEmpty()) {
            throw new FormatException(what, text, found);
        }
    }
}
