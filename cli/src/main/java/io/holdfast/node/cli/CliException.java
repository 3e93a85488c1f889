package io.holdfast.node.cli;

/** The failure of a command. Carries the message, the suggested next step and the exit code. */
final class CliException extends RuntimeException {
    private final int exitCode;
    private final String nextStep;

    /** @param exitCode one of {@link ExitCode} */
    CliException(int exitCode, String message, String nextStep) {
        super(message);
        this.exitCode = exitCode;
        this.nextStep = nextStep;
    }

    int exitCode() {
        return exitCode;
    }

    String nextStep() {
        return nextStep;
    }
}
