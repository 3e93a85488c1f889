package io.holdfast.agent.files;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.stream.WarmCopy;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;

/**
 * Finds what a restore would replace, remove and create, by its preview, and lists that in its {@link UndoFolder} for {@link
 * SavedFiles} and {@link CreatedFiles}. Writes nothing to the target. Used once.
 */
final class UndoSurvey implements RestorePreview.Changes {
    private final TargetIndex.Builder chosen;
    private final DataOutputStream created;
    private byte[] lastFolder = {};
    private boolean losesOwn;
    private boolean losesOthers;
    private boolean creates;

    private UndoSurvey(TargetIndex.Builder chosen, DataOutputStream created) {
        this.chosen = chosen;
        this.created = created;
    }

    /** Returns whether the restore needs an undo copy. */
    static boolean run(
            RestoreJob.Spec spec,
            TargetSync.Options options,
            Method.Restore restore,
            FrameSource storage,
            JobMonitor monitor)
            throws IOException {
        if (!mayLoseAnything(spec, options, monitor)) {
            return false;
        }
        monitor.phase("compare");
        UndoFolder folder = UndoFolder.of(options.home(), spec.job());
        try (TargetIndex.Builder chosen = new TargetIndex.Builder(folder.file(SavedFiles.CHOSEN_FILE));
                FileOutputStream file =
                        new FileOutputStream(folder.file(CreatedFiles.FILE).toFile());
                DataOutputStream created = new DataOutputStream(new BufferedOutputStream(file))) {
            UndoSurvey survey = new UndoSurvey(chosen, created);
            try {
                if (new RestorePreview(spec, restore.key(), storage, monitor.silent(), options, survey)
                                .run()
                                .errors()
                        == 0) {
                    chosen.add(SavedFiles.COMPLETE_KEY);
                }
            } catch (IOException e) {
                if (PieceReader.damage(e) == null) {
                    throw e;
                }
                // The restore reports the damage, and then removes nothing.
            }
            created.flush();
            file.getFD().sync();
            chosen.commit();
            // An undo that only brings files back can be undone too.
            return survey.losesOthers
                    || (restore.order().getUndoWarmCopy() && (survey.losesOwn || survey.creates))
                    || (options.undoes().isPresent() && survey.creates);
        }
    }

    /** False for a missing or empty target, and for a warm copy whose update refuses to overwrite the writes of others. */
    private static boolean mayLoseAnything(RestoreJob.Spec spec, TargetSync.Options options, JobMonitor monitor)
            throws IOException {
        try (WarmCopy record = WarmCopy.open(options.home(), options.name(), monitor)) {
            if (options.mode().sparesOthers(record.state().isPresent())) {
                return false;
            }
        }
        int target = RestorePreview.openTarget(spec, new TargetSymlinkTrace());
        if (target < 0) {
            return false;
        }
        try {
            return options.undoes().isPresent() || !Posix.isEmpty(target, spec.target());
        } finally {
            Posix.close(target);
        }
    }

    @Override
    public void lose(byte[] path, boolean isOfWarmCopy) {
        losesOwn |= isOfWarmCopy;
        losesOthers |= !isOfWarmCopy;
        touch(path);
    }

    @Override
    public void touch(byte[] path) {
        chosen.add(TargetIndex.pathKey(path));
        chooseFoldersAbove(path);
    }

    @Override
    public void create(byte[] path, boolean isFolder) throws IOException {
        creates = true;
        CreatedFiles.append(created, path, isFolder);
        chooseFoldersAbove(path); // for their times
    }

    private void chooseFoldersAbove(byte[] path) {
        byte[] parent = RestoreFolderManager.parent(path);
        for (byte[] at = parent;
                at.length > 0 && !IncludeFilter.isAtOrBelow(lastFolder, at);
                at = RestoreFolderManager.parent(at)) {
            chosen.add(TargetIndex.pathKey(at));
        }
        lastFolder = parent;
    }
}
