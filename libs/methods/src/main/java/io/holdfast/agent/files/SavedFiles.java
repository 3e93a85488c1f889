package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.UncheckedIOException;

/** The files of a restore's target that its {@link UndoSurvey} has chosen, and the versions of them that its undo copy has. */
final class SavedFiles implements AutoCloseable {
    static final String CHOSEN_FILE = "chosen";

    /** Among the chosen keys if the survey has compared every file. */
    static final long COMPLETE_KEY = 0;

    private static final String SAVED_FILE = "saved";

    private final UndoFolder folder;
    private final TargetIndex chosen;
    private final TargetIndex saved;
    private final boolean isSurveyComplete;

    SavedFiles(UndoFolder folder) throws IOException {
        this.folder = folder;
        this.chosen = TargetIndex.open(folder.path().resolve(CHOSEN_FILE));
        this.saved = TargetIndex.open(folder.path().resolve(SAVED_FILE));
        this.isSurveyComplete = chosen.contains(COMPLETE_KEY);
    }

    /** Makes the undo copy: a backup of the chosen files alone. */
    BackupJob.Result backUp(BackupJob job) throws IOException {
        if (chosen.isEmpty()) {
            throw new JobFailed("The agent has lost the list of the files to save");
        }
        try (TargetIndex.Builder stored = new TargetIndex.Builder(folder.file(SAVED_FILE))) {
            BackupJob.Result result = job.run(new BackupJob.Selection() {
                @Override
                public boolean includes(byte[] folder, byte[] name) {
                    try {
                        return chosen.contains(TargetIndex.pathKey(PathBytes.join(folder, name)));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }

                @Override
                public void stored(FolderInProgress folder, ManifestEntry entry) {
                    stored.add(TargetIndex.versionKey(PathBytes.join(folder.path(), entry.name()), entry));
                }
            });
            stored.commit();
            return result;
        }
    }

    /** Whether the undo copy has this version of a file. */
    boolean has(byte[] path, FileScanner.Stat stat) throws IOException {
        return saved.contains(TargetIndex.versionKey(path, stat));
    }

    /** Whether the survey has compared the target, and found no reason to replace this path. */
    boolean isKept(byte[] path) throws IOException {
        return isSurveyComplete && !chosen.contains(TargetIndex.pathKey(path));
    }

    @Override
    public void close() throws IOException {
        try (chosen) {
            saved.close();
        }
    }
}
