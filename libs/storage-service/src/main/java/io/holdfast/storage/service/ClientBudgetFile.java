package io.holdfast.storage.service;

import com.google.common.primitives.Longs;
import io.holdfast.common.DurableFile;
import io.holdfast.storage.service.ClientBudget.Kind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code data/sent}, which carries budgets and quotas over a restart. A line has a kind, an id, and numbers: {@code job}
 * for what a job has sent, and any other kind for one of a client's {@link SlidingDailySum}. No backup waits for the file, and a storage
 * works without it; so a crash loses what came after the last {@link #save}. Thread-safe.
 */
final class ClientBudgetFile {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final String JOB_KEY = "job";

    /** Other kinds of line come from a later release and are ignored. */
    private static final Set<String> CLIENT_COUNT_KEYS =
            Set.of(ClientBudget.SENT_KEY, Kind.STORED_BYTES.label(), Kind.INDEX_ENTRIES.label());

    private final Path file;
    private final StorageSessionRegistry sessions;
    private String lastSavedText = "";
    private boolean lastSaveFailed;

    ClientBudgetFile(Path file, StorageSessionRegistry sessions) {
        this.file = file;
        this.sessions = sessions;
    }

    /** Call before the first session opens. */
    void load() {
        if (Files.notExists(file)) {
            return;
        }
        try (Stream<String> lines = Files.lines(file)) {
            lines.forEach(this::parseLine);
        } catch (IOException | RuntimeException e) {
            log.warn("Some upload totals of clients restart from zero: {} cannot be read: {}", file, e.toString());
        }
    }

    private void parseLine(String line) {
        String[] words = line.split(" ", -1);
        long[] numbers = Arrays.stream(words).skip(2).mapToLong(Long::parseLong).toArray();
        if (Arrays.stream(numbers).anyMatch(number -> number < 0)) {
            throw new IllegalArgumentException("a count is below 0");
        }
        if (words[0].equals(JOB_KEY)) {
            sessions.restore(UUID.fromString(words[1]), numbers);
        } else if (CLIENT_COUNT_KEYS.contains(words[0])) {
            sessions.budgets.of(words[1]).restore(words[0], numbers);
        }
    }

    /** Writes only where something has changed. */
    synchronized void save() {
        StringBuilder lines = new StringBuilder();
        sessions.budgets
                .clients()
                .forEach((client, budget) -> new TreeMap<>(budget.snapshot())
                        .forEach((kind, counts) -> append(lines, kind, client, counts)));
        sessions.snapshot().forEach((job, counts) -> append(lines, JOB_KEY, job, counts));
        String text = lines.toString();
        if (text.equals(lastSavedText)) {
            return;
        }
        try {
            DurableFile.write(file, text.getBytes(StandardCharsets.UTF_8));
            lastSavedText = text;
            lastSaveFailed = false;
        } catch (IOException e) {
            if (!lastSaveFailed) {
                log.warn("Could not write {}; will retry: {}", file, e.toString());
            }
            lastSaveFailed = true;
        }
    }

    private static void append(StringBuilder lines, String kind, Object id, long[] numbers) {
        lines.append(kind)
                .append(' ')
                .append(id)
                .append(' ')
                .append(Longs.join(" ", numbers))
                .append('\n');
    }
}
