package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Checks the target of a restore that has no overwrite mode. A whole tree needs an empty folder. For selected paths or a single
 * file, only their top-level names must be unused.
 */
final class EmptyTargetCheck {
    private EmptyTargetCheck() {}

    /**
     * Runs before anything is written.
     *
     * @throws JobFailed if the target has conflicting files
     */
    static void check(int target, RestoreJob.Spec spec, PieceReader piece, RestoreRoot start)
            throws IOException {
        requireOwnPlace(target, spec, piece, start);
        if (spec.overwrite() != Overwrite.REFUSE || Posix.isEmpty(target, spec.target())) {
            return;
        }
        IncludeFilter include = start.include();
        if (start.top().type() != ManifestEntry.Type.DIRECTORY) {
            requireFree(RestoreJob.nameOfSingle(piece), target, spec);
            return;
        }
        if (spec.from().isEmpty() && include.everything()) {
            throw refused(spec, "is not empty");
        }
        try {
            for (ManifestEntry entry : piece.entries(start.top())) {
                if (include.wants(entry.name()) || include.leadsTo(entry.name())) {
                    requireFree(entry.name(), target, spec);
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
    private static void requireOwnPlace(
            int target, RestoreJob.Spec spec, PieceReader piece, RestoreRoot start)
            throws IOException {
        String path = RestoreRoot.path(piece.header().record(), spec);
        String above = RestoreRoot.normal(path.substring(0, path.lastIndexOf('/') + 1));
        if (start.top().type() == ManifestEntry.Type.DIRECTORY
                && start.include().everything()
                && !path.equals("/")
                && TargetSymlinkTrace.direct(RestoreFolderManager.utf8(above))
                        .equals(TargetSymlinkTrace.direct(spec.target()))
                && !Posix.isEmpty(target, spec.target())) {
            throw JobFailed.refusal(
                    "%s is a folder in this backup, and all that is in it would be put into %s; nothing was restored. Name %s as the target, or an empty folder"
                            .formatted(path, above, path));
        }
    }

    /** Checks each name separately: restoring a crafted piece may have left more names than fit in the heap. */
    private static void requireFree(byte[] name, int target, RestoreJob.Spec spec)
            throws IOException {
        if (!PathBytes.isSafeName(name)) {
            return; // the restore rejects it later
        }
        try {
            Posix.stat(target, name);
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return;
            }
            throw e;
        }
        throw refused(spec, "has '" + PathBytes.text(name) + "' already");
    }

    private static JobFailed refused(RestoreJob.Spec spec, String why) {
        return JobFailed.refusal(
                "Target "
                        + PathBytes.text(spec.target())
                        + " "
                        + why
                        + "; nothing was restored. Name an empty folder, or say what to replace"
                        + " with --overwrite (never, older, changed, always)");
    }
}
