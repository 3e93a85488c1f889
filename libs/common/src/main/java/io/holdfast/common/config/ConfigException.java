package io.holdfast.common.config;

import java.util.List;
import java.util.stream.Collectors;

/** A configuration that cannot be used, with every problem that was found. Nothing was started. */
public final class ConfigException extends Exception {

    /** With at least one problem of the file. */
    public ConfigException(String file, List<Problem> problems) {
        super(
                problems.stream()
                        .map(p -> file + ":" + p.line() + ": " + p.message())
                        .collect(Collectors.joining("\n")));
    }

    /** With one problem, in this line of the file. */
    public ConfigException(String file, int line, String message) {
        this(file, List.of(new Problem(line, message)));
    }

    /** About what the configuration names, where the file itself is well. */
    public ConfigException(String message) {
        super(message);
    }

    /**
     * One problem.
     *
     * @param line 1-based
     * @param message the key, what stands there, and the expected form
     */
    public record Problem(int line, String message) {}

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
