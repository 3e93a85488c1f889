package io.holdfast.agent.database;

import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Checks that a dump fits on its server's disk. What it will take is unknown: the original may be bloated, and the dump's text may
 * compress. The smaller of the two serves, so that only a restore is refused that can hardly succeed.
 */
final class DatabaseSpaceCheck {
    private static final String NOTE_KEY = "database-bytes";

    private DatabaseSpaceCheck() {}

    /** @param bytes what the server says that the database takes; empty if it does not */
    static void note(DumpWriter dump, String bytes) {
        if (isSize(bytes)) {
            dump.addNote(NOTE_KEY, bytes);
        }
    }

    private static boolean isSize(String text) {
        return text.matches("\\d{1,18}");
    }

    /**
     * Skips a server that is reached by its address, since its folder may be of a container or another machine.
     *
     * @param folder the server's data folder; empty if it is unknown
     */
    static void require(DatabaseConnectionConfig server, String folder, StoredDump dump, String stream)
            throws IOException {
        Optional<String> noted = dump.note(NOTE_KEY).filter(DatabaseSpaceCheck::isSize);
        if (noted.isPresent()
                && server.get("host").filter(host -> !host.startsWith("/")).isEmpty()
                && folder.startsWith("/")
                && Files.isDirectory(Path.of(folder))) {
            FreeSpaceCheck.require(
                    Path.of(folder), Math.min(Long.parseLong(noted.get()), dump.size(stream)), dump.monitor());
        }
    }
}
