package io.holdfast.reader;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import java.io.IOException;
import java.time.Instant;
import java.util.List;

/** Reads a mount's links for tests of other packages. */
public final class MountLinks {
    private MountLinks() {}

    /** The time of the backup that a link leads to. */
    public static Moment time(List<PieceView> backups, Instant now, String link) throws IOException {
        BackupNamespace mount = new BackupNamespace(backups, _ -> false, now, _ -> {
            throw new IOException("a link opens no backup");
        });
        return Moment.at(((BackupNamespace.Link) mount.lookup(link)).time());
    }
}
