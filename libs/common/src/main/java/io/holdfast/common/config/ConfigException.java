package io.holdfast.common.config;

import java.util.List;
import java.util.stream.Collectors;

/** A configuration that cannot be used, with every problem that was found. Nothing was started. */
public final class ConfigException extends Exception {

    /** Reports one or more problems in a file. */
    public ConfigException(String file, List<Problem> problems) {
        super(problems.stream()
                .map(p -> file + ":" + p.line() + ": " + p.message())
                .collect(Collectors.joining("\n")));
    }

    /** Reports one problem at a line of a file. */
    public ConfigException(String file, int line, String message) {
        this(file, List.of(new Problem(line, message)));
    }

    /** Reports a problem without a line number, such as one with something that the configuration refers to. */
    public ConfigException(String message) {
        super(message);
    }

    /**
     * One problem.
     *
     * @param line 1-based
     * @param message names the key, its value and the expected form
     */
    public record Problem(int line, String message) {}

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
