package io.holdfast.agent.storage;

import io.holdfast.agent.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what clients and their jobs have sent over a restart: else each one would give a thief a new share and a new ticket, and
 * forget his name. A line has {@code client} or {@code job}, an id, and numbers. No backup waits for it, and a storage works without
 * it; so a crash loses what came after the last {@link #save}. Thread-safe.
 */
final class SentFile {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final String CLIENT = "client";
    private static final String JOB = "job";

    private final Path file;
    private final Sessions sessions;
    private String saved = "";
    private boolean fails;

    SentFile(Path file, Sessions sessions) {
        this.file = file;
        this.sessions = sessions;
    }

    /** Before the first session. */
    void load() {
        if (Files.notExists(file)) {
            return;
        }
        try (Stream<String> lines = Files.lines(file)) {
            lines.forEach(this::take);
        } catch (IOException | RuntimeException e) {
            log.warn(
                    "What clients have sent is counted anew, in part: {} cannot be read: {}",
                    file,
                    e.toString());
        }
    }

    private void take(String line) {
        String[] words = line.split(" ", -1);
        long[] numbers = Arrays.stream(words).skip(2).mapToLong(Long::parseLong).toArray();
        if (Arrays.stream(numbers).anyMatch(number -> number < 0)) {
            throw new IllegalArgumentException("a count is below 0");
        }
        switch (words[0]) {
            case CLIENT -> sessions.shares.restore(words[1], numbers);
            case JOB -> sessions.restore(UUID.fromString(words[1]), numbers);
            default -> {} // of a later program
        }
    }

    /** Writes only where something has changed. */
    synchronized void save() {
        String text = lines(CLIENT, sessions.shares.saved()) + lines(JOB, sessions.saved());
        if (text.equals(saved)) {
            return;
        }
        try {
            DurableFile.write(file, text.getBytes(StandardCharsets.UTF_8));
            saved = text;
            fails = false;
        } catch (IOException e) {
            if (!fails) {
                log.warn("{} is not written, and is tried again: {}", file, e.toString());
            }
            fails = true;
        }
    }

    private static String lines(String kind, Map<?, long[]> all) {
        return all.entrySet().stream()
                .map(one ->
                        Arrays.stream(one.getValue())
                                .mapToObj(Long::toString)
                                .collect(
                                        Collectors.joining(
                                                " ", kind + " " + one.getKey() + " ", "\n")))
                .collect(Collectors.joining());
    }
}
