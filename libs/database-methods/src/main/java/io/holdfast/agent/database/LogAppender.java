package io.holdfast.agent.database;

import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * Appends to a database's log in a continuous piece, as files {@code FOLDER/JOB/GROUP/POSITION}. So a checkpoint sends each byte
 * once, and rewrites only small folders. Each name is the position of the first byte below it.
 */
final class LogAppender {
    private static final int FILES_PER_GROUP = 32;

    private final DumpWriter dump;
    private final String folder;
    private String jobFolder = "";
    private String groupFolder = "";
    private int fileCount;

    LogAppender(DumpWriter dump, String folder) {
        this.dump = dump;
        this.folder = folder;
    }

    /** Adds by reference the jobs of an earlier piece that have the log from a position on. */
    void carryOver(StoredDump earlier, long from) throws IOException {
        StoredDump jobs = earlier.folder(folder).orElseThrow();
        List<String> names = jobs.folderNames();
        for (int i = 0; i < names.size(); i++) {
            if (i + 1 == names.size() || PgWalRange.parseFileName(names.get(i + 1)) > from) {
                dump.folder(folder)
                        .reuseFolder(names.get(i), jobs.folder(names.get(i)).orElseThrow());
            }
        }
    }

    /** Stores the bytes that begin at a position, and returns their number. */
    long append(long position, InputStream bytes) throws IOException {
        String name = PgWalRange.toFileName(position);
        if (fileCount == 0) {
            jobFolder = name;
        }
        DumpWriter job = dump.folder(folder).folder(jobFolder);
        if (fileCount++ % FILES_PER_GROUP == 0) {
            job.closeFolder(groupFolder);
            groupFolder = name;
        }
        return job.folder(groupFolder).add(name, bytes);
    }

    /** Takes back the last {@link #append}. */
    void remove(long position) {
        dump.folder(folder).folder(jobFolder).folder(groupFolder).remove(PgWalRange.toFileName(position));
    }
}
