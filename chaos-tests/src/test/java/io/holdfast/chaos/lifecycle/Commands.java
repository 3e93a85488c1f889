package io.holdfast.chaos.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Stopwatch;
import com.google.common.io.MoreFiles;
import io.holdfast.drill.process.InProcessCli;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Runs {@code holdfast} in this JVM, and logs each command. A list among the words is spliced in.
 * An {@link AssertionError} is a failure of the product, an exception one of the harness.
 */
final class Commands {
    static final int REFUSED = 3;

    /** Outlasts the 30 s after which DR probes a survivor again, and WAL shipping resumes. */
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path context;
    private final Path log;

    record Result(String command, int exit, String out, String err) {
        /** Exit code 5 is a status with findings, and 6 a success with warnings. */
        boolean succeeded() {
            return exit == 0 || exit == 5 || exit == 6;
        }

        Result orFail() {
            require(succeeded(), toString());
            return this;
        }

        JsonNode json() throws IOException {
            return JSON.readTree(out);
        }

        @Override
        public String toString() {
            return "'holdfast %s' exits with %d: %s%s".formatted(command, exit, err, out);
        }
    }

    Commands(Path context, Path log) {
        this.context = context;
        this.log = log;
    }

    Result withoutContext(Object... words) throws IOException {
        String[] arguments = flatten(List.of(words)).toArray(String[]::new);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Stopwatch time = Stopwatch.createStarted();
        int exit = new InProcessCli().run(new PrintWriter(out), new PrintWriter(err), arguments);
        Result result = new Result(
                String.join(" ", arguments).replace(" --context " + context, ""), exit, out.toString(), err.toString());
        Files.writeString(
                log,
                "%s (%s) %s%n".formatted(Instant.now(), time, result),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        return result;
    }

    Result attempt(Object... words) throws IOException {
        return withoutContext(List.of(words), "--context", context);
    }

    Result must(Object... words) throws IOException {
        return attempt(words).orFail();
    }

    Result eventually(Object... words) throws Exception {
        return retry(PATIENCE, () -> must(words));
    }

    JsonNode json(Object... words) throws IOException {
        return must(List.of(words), "--json").json();
    }

    /** Repeats a call until it has no assertion error, and throws the last one when the time is over. */
    static <T> T retry(Duration patience, Callable<T> call) throws Exception {
        Stopwatch time = Stopwatch.createStarted();
        while (true) {
            try {
                return call.call();
            } catch (AssertionError e) {
                if (time.elapsed().compareTo(patience) >= 0) {
                    throw e;
                }
            }
            Thread.sleep(Math.clamp(time.elapsed().toMillis() / 4, 300, 3000));
        }
    }

    static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new AssertionError(otherwise);
        }
    }

    /** Runs another program, which must succeed, and returns its output. */
    static String system(Object... words) throws IOException {
        List<String> command = flatten(List.of(words)).toList();
        Process process = new ProcessBuilder(command)
                .directory(new File("/"))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + output);
        }
        return output;
    }

    static void delete(Path tree) throws IOException {
        if (Files.exists(tree)) {
            MoreFiles.deleteRecursively(tree);
        }
    }

    private static Stream<String> flatten(Object word) {
        return word instanceof List<?> list ? list.stream().flatMap(Commands::flatten) : Stream.of(word.toString());
    }
}
