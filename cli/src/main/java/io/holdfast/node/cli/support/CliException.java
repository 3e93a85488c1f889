package io.holdfast.node.cli.support;

/** The failure of a command. Carries the message, the suggested next step and the exit code. */
public final class CliException extends RuntimeException {
    private final int exitCode;
    private final String nextStep;

    /** @param exitCode one of {@link ExitCode} */
    public CliException(int exitCode, String message, String nextStep) {
        super(message);
        this.exitCode = exitCode;
        this.nextStep = nextStep;
    }

    public static CliException usage(String message, String nextStep) {
        return new CliException(ExitCode.USAGE, message, nextStep);
    }

    public static CliException failed(String message, String nextStep) {
        return new CliException(ExitCode.FAILED, message, nextStep);
    }

    /** Returns the failure for a name that {@code holdfast NOUN list} does not show. */
    public static CliException notListed(String noun, String name) {
        return failed("There is no " + noun + " " + name + ".", "See: holdfast " + noun + " list.");
    }

    public static CliException refused(String message, String nextStep) {
        return new CliException(ExitCode.REFUSED, message, nextStep);
    }

    public int exitCode() {
        return exitCode;
    }

    public String nextStep() {
        return nextStep;
    }
}
