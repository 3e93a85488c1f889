package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Checks the target of a restore. Without an overwrite mode, a whole tree needs an empty folder. For selected paths or a single
 * file, only their top-level names must be unused.
 */
final class EmptyTargetCheck {
    private EmptyTargetCheck() {}

    /**
     * Runs before anything is written.
     *
     * @throws JobFailed if the target has conflicting files
     */
    static void check(int targetFd, RestoreJob.Spec spec, PieceReader piece, RestoreRoot root) throws IOException {
        rejectFolderIntoParent(targetFd, spec, piece, root);
        if (spec.overwrite() != Overwrite.REFUSE || Posix.isEmpty(targetFd, spec.target())) {
            return;
        }
        IncludeFilter include = root.include();
        if (root.top().type() != ManifestEntry.Type.DIRECTORY) {
            requireAbsent(RestoreJob.singleFileName(piece), targetFd, spec);
            return;
        }
        if (spec.from().isEmpty() && include.includesEverything()) {
            throw refusal(spec, "is not empty");
        }
        try {
            for (ManifestEntry entry : piece.entries(root.top())) {
                if (include.includes(entry.name()) || include.leadsToInclude(entry.name())) {
                    requireAbsent(entry.name(), targetFd, spec);
                }
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /**
     * A user who restores {@code /etc/motd} into {@code /etc} expects a file. A compromised client could make it a folder, and so
     * write arbitrary files into {@code /etc}.
     */
    private static void rejectFolderIntoParent(int targetFd, RestoreJob.Spec spec, PieceReader piece, RestoreRoot root)
            throws IOException {
        String path = RestoreRoot.startPath(piece.header().record(), spec);
        String above = RestoreRoot.normalize(path.substring(0, path.lastIndexOf('/') + 1));
        if (root.top().type() == ManifestEntry.Type.DIRECTORY
                && root.include().includesEverything()
                && !path.equals("/")
                && TargetSymlinkTrace.normalize(RestoreFolderManager.utf8(above))
                        .equals(TargetSymlinkTrace.normalize(spec.target()))
                && !Posix.isEmpty(targetFd, spec.target())) {
            throw JobFailed.refusal(
                    "%s is a folder in this backup, and all that is in it would be put into %s; nothing was restored. Name %s as the target, or an empty folder"
                            .formatted(path, above, path));
        }
    }

    /**
     * An exact restore into the wrong folder would empty that. The folder must be the original, or empty, or share a name with the
     * backup; and never one above the original, such as {@code /}.
     */
    static void requireCopy(int targetFd, RestoreJob.Spec spec, PieceReader piece, RestoreRoot root)
            throws IOException {
        String path = RestoreRoot.startPath(piece.header().record(), spec);
        String original = TargetSymlinkTrace.normalize(RestoreFolderManager.utf8(path));
        String target = TargetSymlinkTrace.normalize(spec.target());
        if (root.top().type() != ManifestEntry.Type.DIRECTORY
                || !root.include().includesEverything()
                || target.equals(original)
                || Posix.isEmpty(targetFd, spec.target())) {
            return;
        }
        if (ClientResource.isIn(original, target) || !sharesName(targetFd, piece, root.top())) {
            throw JobFailed.refusal(
                    "%1$s is no copy of %2$s, and --delete would remove its files; nothing was restored. Name %2$s as the target, or an empty folder"
                            .formatted(PathBytes.text(spec.target()), path));
        }
    }

    private static boolean sharesName(int targetFd, PieceReader piece, ManifestEntry folder) throws IOException {
        try {
            for (ManifestEntry entry : piece.entries(folder)) {
                if (exists(entry.name(), targetFd)) {
                    return true;
                }
            }
            return false;
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Checks each name separately: restoring a crafted piece may have left more names than fit in the heap. */
    private static void requireAbsent(byte[] name, int targetFd, RestoreJob.Spec spec) throws IOException {
        if (exists(name, targetFd)) {
            throw refusal(spec, "has '" + PathBytes.text(name) + "' already");
        }
    }

    private static boolean exists(byte[] name, int targetFd) throws IOException {
        if (!PathBytes.isSafeName(name)) {
            return false; // the restore rejects it later
        }
        try {
            Posix.stat(targetFd, name);
            return true;
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return false;
            }
            throw e;
        }
    }

    private static JobFailed refusal(RestoreJob.Spec spec, String reason) {
        return JobFailed.refusal(
                "Target %s %s; nothing was restored. Name an empty folder, or say what to replace with --overwrite (never, older, changed, always)"
                        .formatted(PathBytes.text(spec.target()), reason));
    }
}
