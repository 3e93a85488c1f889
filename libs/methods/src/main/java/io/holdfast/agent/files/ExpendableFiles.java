package io.holdfast.agent.files;

import com.google.common.io.Closer;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;

/**
 * Knows which files of a restore's target exist elsewhere: those that updates of its warm copy have written, and those in the
 * restore's undo copy. Holds the warm copy's record until it is closed. Used by one thread.
 */
final class ExpendableFiles implements AutoCloseable {
    static final String INDEX_FILE = "index";

    private final WarmCopy record;
    private final boolean isWarmCopy;
    private final boolean isInterrupted;
    private final TargetIndex index;
    private final UpdateJournal journal;
    private final SavedFiles saved;
    private final Closer closer = Closer.create();

    ExpendableFiles(TargetSync.Options options, UUID job, JobMonitor monitor) throws IOException {
        this.record = WarmCopy.open(options.home(), options.name(), monitor);
        closer.register(record::close);
        try {
            Optional<WarmCopy.State> state = record.state();
            this.isWarmCopy = state.isPresent();
            this.isInterrupted = isWarmCopy && !state.get().complete();
            this.index = isWarmCopy ? TargetIndex.open(record.file(INDEX_FILE)) : TargetIndex.EMPTY;
            closer.register(index::close);
            this.journal = new UpdateJournal(record, isInterrupted);
            closer.register(journal::close);
            this.saved = new SavedFiles(UndoFolder.of(options.home(), job));
            closer.register(saved::close);
        } catch (IOException | RuntimeException e) {
            closer.close();
            throw e;
        }
    }

    WarmCopy record() {
        return record;
    }

    boolean isWarmCopy() {
        return isWarmCopy;
    }

    TargetIndex index() {
        return index;
    }

    UpdateJournal journal() {
        return journal;
    }

    SavedFiles saved() {
        return saved;
    }

    /** Whether an update has written the file, and nobody has changed anything about it. */
    boolean isUntouched(byte[] path, FileScanner.Stat stat) throws IOException {
        return index.isUntouched(path, stat) || (isInterrupted && isOwn(path, stat));
    }

    /** Like {@link #isUntouched}, while an update runs: that changes the ctime of files with several names. */
    boolean isOwn(byte[] path, FileScanner.Stat stat) throws IOException {
        return index.has(path, stat)
                || journal.has(path, stat)
                || (isInterrupted
                        && new String(path, StandardCharsets.ISO_8859_1).endsWith(FileContentWriter.DAMAGED_SUFFIX));
    }

    /** Whether the file looks like the entry after an interrupted update, whose journal a power loss may have cut. */
    boolean mayBeWrittenFrom(ManifestEntry entry, FileScanner.Stat stat) throws IOException {
        return isInterrupted && OverwriteCheck.looksUnchanged(entry, stat);
    }

    @Override
    public void close() throws IOException {
        closer.close();
    }
}
