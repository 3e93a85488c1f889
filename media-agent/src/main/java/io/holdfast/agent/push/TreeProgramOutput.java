package io.holdfast.agent.push;

import com.google.common.io.ByteStreams;
import com.google.common.io.CountingInputStream;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.TreeListing;
import io.holdfast.agent.stream.TreeSource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/** Parses the output of a tree package's {@code list} and {@code read} commands; see PUSH.md. */
final class TreeProgramOutput {
    private static final int MAX_LINE_BYTES = 1 << 16;

    private TreeProgramOutput() {}

    static void parseListing(InputStream output, TreeListing listing) throws IOException {
        for (Optional<String> line = readLine(output); line.isPresent(); line = readLine(output)) {
            try {
                JsonView item = Json.parse(line.get()).view();
                String time = item.string("ModTime");
                // A file without a timestamp must never be considered unchanged.
                Instant modified = time.isEmpty()
                        ? Instant.now()
                        : OffsetDateTime.parse(time).toInstant();
                if (item.bool("IsDir")) {
                    listing.addFolder(item.string("Path"), modified);
                } else {
                    listing.addFile(item.string("Path"), item.longValue("Size"), modified);
                }
            } catch (FormatException | DateTimeParseException e) {
                throw new JobFailed("The method's listing cannot be read: " + e.getMessage());
            }
        }
    }

    static void readFiles(InputStream output, int fileCount, TreeSource.Receiver receiver) throws IOException {
        for (int i = 0; i < fileCount; i++) {
            String size = readLine(output)
                    .filter(line -> line.matches("-|\\d{1,18}"))
                    .orElseThrow(TreeProgramOutput::malformedOutput);
            if (size.equals("-")) {
                receiver.accept(Optional.empty());
                continue;
            }
            CountingInputStream content = new CountingInputStream(ByteStreams.limit(output, Long.parseLong(size)));
            receiver.accept(Optional.of(content));
            if (content.getCount() != Long.parseLong(size)) {
                throw malformedOutput();
            }
        }
        if (output.read() >= 0) {
            throw malformedOutput();
        }
    }

    private static JobFailed malformedOutput() {
        return new JobFailed("The method has not written the files that it was asked for");
    }

    /** Returns the next line, or empty at the end of the stream. */
    private static Optional<String> readLine(InputStream output) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        int next = output.read();
        for (; next >= 0 && next != '\n'; next = output.read()) {
            if (line.size() == MAX_LINE_BYTES) {
                throw new JobFailed("The method has written a line of more than 64 KiB");
            }
            line.write(next);
        }
        return next < 0 && line.size() == 0 ? Optional.empty() : Optional.of(line.toString(StandardCharsets.UTF_8));
    }
}
