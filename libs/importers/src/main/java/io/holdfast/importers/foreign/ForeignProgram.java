package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Queues;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A program that reads a backup. Unlike those that an agent runs, it inherits the environment, which holds the user's settings
 * and credentials for it.
 *
 * @param command the program and the arguments that every call has
 * @param subject what it reads, for errors
 * @param advice what to do when it fails
 */
record ForeignProgram(List<String> command, Map<String, String> environment, String subject, String advice) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int MAX_ERROR_LINES = 8;

    /** Runs the program to completion, and parses its output. */
    JsonNode runJson(String... arguments) throws IOException {
        try (InputStream output = start(arguments)) {
            return JSON.readTree(output.readAllBytes());
        }
    }

    /** As {@link #start}, for JSON that may not fit in memory. */
    JsonParser startJson(String... arguments) throws IOException {
        return JSON.createParser(new InputStreamReader(start(arguments), UTF_8));
    }

    /** The next object in an array that is the value of this field; null at the end of the output. */
    static @Nullable JsonNode nextElement(JsonParser parser, String field) throws IOException {
        while (parser.nextToken() != null) {
            if (parser.hasToken(JsonToken.START_OBJECT)) {
                JsonStreamContext parent = parser.getParsingContext().getParent();
                if (parent.inArray() && field.equals(parent.getParent().getCurrentName())) {
                    return parser.readValueAsTree();
                }
            }
        }
        return null;
    }

    /** Starts the program and returns its output. A non-zero exit fails the last read. Closing the stream stops the program. */
    InputStream start(String... arguments) throws IOException {
        return startWithInput(InputStream.nullInputStream(), arguments);
    }

    /** Like {@link #start}, with the given standard input. */
    InputStream startWithInput(InputStream input, String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Stream.concat(command.stream(), Stream.of(arguments)).toList());
        // Otherwise ssh prompts on the terminal, whatever its input is.
        builder.environment().putAll(Map.of("SSH_ASKPASS_REQUIRE", "force", "SSH_ASKPASS", "false"));
        builder.environment().putAll(environment);
        try {
            return new CheckedStdout(builder.start(), input);
        } catch (IOException e) {
            throw new IOException(
                    "Cannot run %s to read %s. Install it, and check that it is on the PATH."
                            .formatted(command.getFirst(), subject),
                    e);
        }
    }

    IOException failure(String what) {
        return new IOException("Cannot read %s: %s\n%s".formatted(subject, what, advice));
    }

    /** Omits the environment, which holds passwords. */
    @Override
    public String toString() {
        return command.getFirst();
    }

    private final class CheckedStdout extends BulkInputStream {
        private final Process process;
        private final Queue<String> errors = Queues.synchronizedQueue(EvictingQueue.create(MAX_ERROR_LINES));
        private final Thread errorReader;

        CheckedStdout(Process process, InputStream input) {
            this.process = process;
            errorReader = Thread.ofPlatform().daemon().start(this::readErrors);
            Thread.ofPlatform().daemon().start(() -> feed(input));
        }

        private void feed(InputStream input) {
            try (OutputStream stdin = process.getOutputStream()) {
                input.transferTo(stdin);
            } catch (IOException e) {
                errors.add(e.toString());
            }
        }

        private void readErrors() {
            try (BufferedReader reader = process.errorReader(UTF_8)) {
                reader.lines().forEach(errors::add);
            } catch (IOException | UncheckedIOException e) {
                errors.add(e.toString());
            }
        }

        @Override
        int readSome(byte[] buffer, int offset, int length) throws IOException {
            int count = process.getInputStream().read(buffer, offset, length);
            try {
                if (count < 0 && process.waitFor() != 0) {
                    errorReader.join(1000);
                    throw failure("%s exited with status %d: %s"
                            .formatted(
                                    command.getFirst(), process.exitValue(), String.join("\n", List.copyOf(errors))));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("Interrupted while reading " + subject, e);
            }
            return count;
        }

        @Override
        public void close() {
            List<ProcessHandle> descendants =
                    process.isAlive() ? process.descendants().toList() : List.of();
            process.destroy(); // SIGTERM first, so that borg releases its lock
            process.onExit()
                    .completeOnTimeout(process, 5, TimeUnit.SECONDS)
                    .join()
                    .destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
