package io.holdfast.replication.ship;

import io.holdfast.chunk.LogPosition;
import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file that records a scrub's progress. Losing it costs one extra pass over the store. */
final class ScrubCheckpointFile {
    private static final Pattern CONTENT_PATTERN = Pattern.compile("""
                    holdfast-scrub 1
                    position ([0-9]{1,18}):([0-9]{1,18})
                    began ([0-9]{1,12})
                    through ([0-9]{1,12})
                    level (true|false)
                    """);

    private final Path file;

    /**
     * The progress of a scrub.
     *
     * @param position the log position up to which this round has read
     * @param began when this round began or, at the start of the log, is due to begin
     * @param lastCompleted when the previous round ended
     * @param wasInSync whether the store has ever had all pieces that the cluster state confirms
     */
    record Mark(LogPosition position, Instant began, Instant lastCompleted, boolean wasInSync) {
        static final Mark NONE = new Mark(LogPosition.START, Instant.EPOCH, Instant.EPOCH, false);

        Mark withPosition(LogPosition next) {
            return new Mark(next, began, lastCompleted, wasInSync);
        }

        Mark withStart(Instant now) {
            return new Mark(position, now, lastCompleted, wasInSync);
        }

        Mark asInSync() {
            return new Mark(position, began, lastCompleted, true);
        }
    }

    private ScrubCheckpointFile(Path file) {
        this.file = file;
    }

    /** Returns the file for one incarnation of a store, without any I/O. */
    static ScrubCheckpointFile of(Path folder, UUID incarnation) {
        return new ScrubCheckpointFile(folder.resolve("scrub-" + incarnation));
    }

    Mark load() {
        try {
            if (!Files.exists(file) || Files.size(file) > 256) {
                return Mark.NONE;
            }
            Matcher matcher = CONTENT_PATTERN.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
            return matcher.matches()
                    ? new Mark(
                            new LogPosition(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2))),
                            Instant.ofEpochSecond(Long.parseLong(matcher.group(3))),
                            Instant.ofEpochSecond(Long.parseLong(matcher.group(4))),
                            Boolean.parseBoolean(matcher.group(5)))
                    : Mark.NONE;
        } catch (IOException | DateTimeException e) {
            return Mark.NONE;
        }
    }

    void save(Mark mark) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        if (folder == null) {
            throw new IOException("File " + file + " has no folder");
        }
        Files.createDirectories(folder);
        String text = "holdfast-scrub 1\nposition %s\nbegan %d\nthrough %d\nlevel %s\n"
                .formatted(
                        mark.position(),
                        mark.began().getEpochSecond(),
                        mark.lastCompleted().getEpochSecond(),
                        mark.wasInSync());
        DurableFile.write(file, text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
