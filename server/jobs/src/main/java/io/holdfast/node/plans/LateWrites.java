package io.holdfast.node.plans;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.BrowseApi.ChangeList;
import io.holdfast.node.api.BrowseApi.PathChange;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.resolve.DumpNotes;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * What a machine has written after a move's last backup. It is backed up once more when the other machine has taken over, and the
 * two backups are compared. Pure.
 */
final class LateWrites {
    private LateWrites() {}

    /**
     * Whether a move looks at a source again. A guest was shut down. Two dumps of a server may differ without any write, so they are
     * worth their time only if nothing was stopped.
     */
    static boolean areSought(String source, boolean hasStopHooks) {
        return !MachineFiles.areIn(source)
                && !SourceRestores.isGuest(source)
                && (isFiles(source)
                        || !hasStopHooks
                        || Source.parse(source).method().equals(SourceKind.SQLITE.method()));
    }

    /** Two base backups always differ. */
    static boolean isComparable(String source) {
        return !WalSource.isBase(source);
    }

    private static boolean isFiles(String source) {
        return !Source.isNamed(source) || Source.parse(source).isTree();
    }

    /** A dump of MariaDB brings the one before along, which is another one each time. */
    private static boolean isEarlierDump(String source, PathChange change) {
        return Source.parse(source).method().equals(SourceKind.MARIADB.method())
                && ClientResource.isIn(change.path(), Source.path(source) + "/" + DumpNotes.BEFORE_FOLDER);
    }

    static TaskResult unknown(String why) {
        return new TaskResult(
                TaskState.WARNING,
                "The old machine may have written after the last backup, and was not compared: " + why);
    }

    /** @param changes between the backup that was restored and the late one */
    static TaskResult of(String source, UUID restored, UUID late, ChangeList changes) {
        // The empty files of a dump are its notes, such as its time.
        List<PathChange> written = changes.changes().stream()
                .filter(change -> isFiles(source) || (change.bytes() > 0 && !isEarlierDump(source, change)))
                .toList();
        if (written.isEmpty() && !changes.more()) {
            return TaskResult.done("The old machine has written nothing since the last backup");
        }
        if (!isFiles(source)) {
            return new TaskResult(
                    TaskState.WARNING,
                    "On the old machine it differs from the last backup, so it may have later writes. It is kept as backup %s; restore that under another name to compare"
                            .formatted(late));
        }
        return new TaskResult(
                TaskState.WARNING,
                "The old machine has written after the last backup: %s. That is kept as backup %s. See: holdfast diff %s --from %s. The first is %s"
                        .formatted(
                                changes.totals().stream()
                                        .filter(total -> !total.kind().equals("metadata"))
                                        .map(total -> total.count() + " " + total.kind())
                                        .collect(Collectors.joining(", ")),
                                late,
                                TerminalEscaper.shellQuote(late + ":" + source),
                                restored,
                                written.getFirst().path()));
    }
}
