package io.holdfast.drill.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs a short system command and waits for it. */
public final class SystemCommand {
    private static final long TIMEOUT_SECONDS = 60;

    private SystemCommand() {}

    public record Result(int exitCode, String output) {
        public boolean succeeded() {
            return exitCode == 0;
        }
    }

    public static Result run(String... command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")));
        Process process = builder.start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IOException("no end after " + TIMEOUT_SECONDS + " s: " + List.of(command));
            }
            return new Result(process.exitValue(), output.strip());
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new java.io.InterruptedIOException(command[0]);
        }
    }

    /** Wraps a command so that it runs in the network namespace of a process. */
    public static List<String> inNamespace(long pid, List<String> command) {
        return Stream.concat(Stream.of("nsenter", "--net=/proc/" + pid + "/ns/net"), command.stream())
                .toList();
    }

    public static String runCheckedInNamespace(long pid, String... command) throws IOException {
        return runChecked(inNamespace(pid, List.of(command)).toArray(String[]::new));
    }

    public static String runChecked(String... command) throws IOException {
        Result result = run(command);
        if (!result.succeeded()) {
            throw new IOException(
                    "%s: exit %s: %s".formatted(String.join(" ", command), result.exitCode(), result.output()));
        }
        return result.output();
    }
}
