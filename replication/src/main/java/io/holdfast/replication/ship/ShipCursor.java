package io.holdfast.replication.ship;

import io.holdfast.chunk.LogPosition;
import io.holdfast.common.Checksums;
import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The persisted replication position, one file per pair of store incarnations. Only an optimization, since the peer reports what it
 * lacks. An unreadable cursor means "from the start", and a stale one costs some extra offers.
 *
 * <pre>
 * holdfast-ship-cursor 1
 * position 12:345678
 * crc32c 0f1e2d3c          of the bytes of the first two lines
 * </pre>
 */
final class ShipCursor {
    private static final Pattern CONTENT_PATTERN = Pattern.compile("""
                    holdfast-ship-cursor 1
                    position ([0-9]{1,18}):([0-9]{1,18})
                    crc32c ([0-9a-f]{8})
                    """);

    private final Path file;

    private ShipCursor(Path file) {
        this.file = file;
    }

    /** Returns the cursor for a pair of store incarnations, without any I/O. */
    static ShipCursor of(Path folder, UUID localIncarnation, UUID peerIncarnation) {
        return new ShipCursor(folder.resolve("ship-" + localIncarnation + "-to-" + peerIncarnation + ".cursor"));
    }

    /** Returns the saved position; START if the file is missing, damaged or unreadable. */
    LogPosition load() {
        String text;
        try {
            if (!Files.exists(file) || Files.size(file) > 256) {
                return LogPosition.START;
            }
            text = Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return LogPosition.START;
        }
        Matcher matcher = CONTENT_PATTERN.matcher(text);
        if (!matcher.matches()
                || !Checksums.crc32cHex(text.substring(0, text.indexOf("crc32c ")))
                        .equals(matcher.group(3))) {
            return LogPosition.START;
        }
        return new LogPosition(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)));
    }

    /** Makes {@code position} durable. */
    void save(LogPosition position) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        if (folder == null) {
            throw new IOException("Cursor file " + file + " has no folder");
        }
        Files.createDirectories(folder);
        String body = "holdfast-ship-cursor 1\nposition " + position + "\n";
        DurableFile.write(
                file, (body + "crc32c " + Checksums.crc32cHex(body) + "\n").getBytes(StandardCharsets.ISO_8859_1));
    }
}
