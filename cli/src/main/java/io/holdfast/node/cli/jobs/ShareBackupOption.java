package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.BackupSharing;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.ResourceView;
import java.util.List;
import picocli.CommandLine.Option;

/** The option that accepts {@link BackupSharing}. */
final class ShareBackupOption {
    private static final String NAME = "--share-backup";

    @Option(
            names = NAME,
            description = "To restore a part of a backup to another client: accept that it can read all of the backup.")
    private boolean accepted;

    /** Refuses a part of another client's backup, unless the option is given. */
    void check(PieceView backup, ResourceView receiver, String from, List<String> include) {
        if (!accepted && !receiver.id().equals(backup.client()) && BackupSharing.isPart(backup, from, include)) {
            throw BackupSharing.refusal(receiver.name(), NAME);
        }
    }
}
