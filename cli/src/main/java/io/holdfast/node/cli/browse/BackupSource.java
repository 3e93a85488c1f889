package io.holdfast.node.cli.browse;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Where a command finds backups and their frames: a cluster, or bare stores. */
interface BackupSource extends Closeable {
    /** See {@link BackupSelection#find}. */
    BackupSelection find(String text, @Nullable String at, Unclean unclean);

    /** Returns the backups of a client, given by name or id, or of all clients for null; newest first. */
    List<PieceView> listBackups(@Nullable String client);

    /** Adds labels and client names from the cluster state to the backups of a bare store. */
    default void readClusterState(Optional<char[]> passphrase) {}

    /** Whether damage may hide the backup that a client's name would select. */
    default boolean mayHideBackupOf(UUID client) {
        return false;
    }

    PieceHeader header(PieceView backup) throws IOException;

    FrameSource frames(PieceView backup);

    /** Decrypts the recovery key of a dedup domain. */
    RecoveryKey unlock(UUID domain, char[] passphrase) throws IOException, WrongPassphrase;
}
