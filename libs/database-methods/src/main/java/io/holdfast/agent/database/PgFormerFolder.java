package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.standard.SourceKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A data folder that a restore moves aside, which costs less than a backup. The restore's {@link UndoFolder} names it.
 *
 * @param home the agent's folder
 * @param server the name of the server
 */
record PgFormerFolder(Path home, String server) {
    private static final String SERVER = "server";
    private static final String FOLDER = "folder";
    private static final String KEPT = "kept";

    /** Records where a folder is to go, and ends the restore unless that is listed as an undo copy. */
    PgServerFolder reserve(PgServerFolder folder, StoredDump stored) throws IOException {
        PgServerFolder kept =
                folder.sibling(".holdfast-old-" + stored.job().toString().substring(24));
        if (!stored.dryRun()) {
            UndoFolder.of(home, stored.job())
                    .keepAside(
                            SourceKind.PGBASE.method(),
                            Map.of(
                                    SERVER,
                                    server,
                                    FOLDER,
                                    folder.path().toString(),
                                    KEPT,
                                    kept.path().toString()));
        }
        stored.requireSaved();
        return kept;
    }

    private PgServerFolder folderAt(Map<String, String> aside, String key, JobMonitor monitor) throws IOException {
        return new PgServerFolder(new PgDataFolder(
                DatabaseConnectionConfig.forServer(home, PgClientRunner.KIND, server),
                Path.of(Objects.requireNonNull(aside.get(key))),
                monitor));
    }

    /** Moves the former folder back, and keeps the present one in the same way. */
    String bringBack(UndoFolder undone, StoredDump stored, WarmCopy record) throws IOException {
        Map<String, String> aside = undone.aside()
                .orElseThrow(() -> JobFailed.refusal(
                        "This machine no longer keeps the data folder that the restore has replaced"));
        PgServerFolder folder = folderAt(aside, FOLDER, stored.monitor());
        PgServerFolder former = folderAt(aside, KEPT, stored.monitor());
        if (!former.hasData()) {
            throw JobFailed.refusal(
                    "There is no %s: that restore did not replace the data folder, or was undone already"
                            .formatted(former.path()));
        }
        for (PgServerFolder one : List.of(folder, former)) {
            if (one.isInService()) {
                throw JobFailed.refusal("A server runs in " + one.path() + "; nothing was changed. Stop it first");
            }
        }
        PgServerFolder next = folder.hasData() ? reserve(folder, stored) : null;
        if (!stored.dryRun()) {
            record.forget();
            if (next != null) {
                folder.stopPrivateServer();
                folder.moveTo(next);
            }
            former.moveTo(folder);
        }
        return "%s %s its former content, and the server is stopped"
                .formatted(folder.path(), stored.dryRun() ? "would get" : "has");
    }

    static void discard(Path home, Map<String, String> aside, JobMonitor monitor) throws IOException {
        new PgFormerFolder(home, aside.getOrDefault(SERVER, ""))
                .folderAt(aside, KEPT, monitor)
                .discard();
    }
}
