package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Json;
import io.holdfast.standard.SourceKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A data folder that a restore moves aside, which costs less than a backup. The restore's {@link UndoFolder} names it, and has the
 * configuration that the restore replaces outside of it. The hand-over of a warm copy keeps only the latter.
 *
 * @param home the agent's folder
 * @param server the name of the server
 */
record PgFormerFolder(Path home, String server) {
    private static final String SERVER = "server";
    private static final String FOLDER = "folder";
    private static final String KEPT = "kept";
    private static final String CONFIG = "config";
    private static final String CONFIG_FILE = "configuration.json";

    /** Records where a folder is to go, and ends the restore unless that is listed as an undo copy. */
    PgServerFolder reserve(PgServerFolder folder, PgServerConfig config, StoredDump stored) throws IOException {
        PgServerFolder kept = placeFor(folder, stored);
        keep(Optional.of(kept), config.target(), config.replaced(), stored);
        return kept;
    }

    /** The same for a restore that replaces no data. */
    void reserveConfig(PgServerConfig config, StoredDump stored) throws IOException {
        if (!config.replaced().isEmpty()) {
            keep(Optional.empty(), config.target(), config.replaced(), stored);
        }
    }

    private static PgServerFolder placeFor(PgServerFolder folder, StoredDump stored) {
        return folder.sibling(".holdfast-old-" + stored.job().toString().substring(24));
    }

    /** @param replaced the files of the configuration that are about to change */
    private void keep(
            Optional<PgServerFolder> kept, PgConfigFolder config, Collection<Path> replaced, StoredDump stored)
            throws IOException {
        if (!stored.dryRun()) {
            UndoFolder undo = UndoFolder.of(home, stored.job());
            Map<String, String> aside = new HashMap<>(
                    Map.of(SERVER, server, FOLDER, config.data().path().toString()));
            kept.ifPresent(folder -> aside.put(KEPT, folder.path().toString()));
            if (!replaced.isEmpty()) {
                Map<String, String> files = new TreeMap<>();
                config.snapshot(replaced).forEach((path, text) -> files.put(path.toString(), text));
                DurableFile.write(
                        undo.file(CONFIG_FILE), Json.strings(files).print().getBytes(UTF_8));
                aside.put(CONFIG, config.main().toString());
            }
            undo.keepAside(SourceKind.PGBASE.method(), aside);
        }
        stored.requireSaved();
    }

    private PgServerFolder folderAt(Map<String, String> aside, String key, JobMonitor monitor) throws IOException {
        return new PgServerFolder(new PgDataFolder(
                DatabaseConnectionConfig.forServer(home, PgClientRunner.KIND, server),
                Path.of(Objects.requireNonNull(aside.get(key))),
                monitor));
    }

    /** Brings the former folder and configuration back, and keeps the present ones in the same way. */
    String bringBack(UndoFolder undone, StoredDump stored, WarmCopy record) throws IOException {
        Map<String, String> aside = undone.aside()
                .orElseThrow(() -> JobFailed.refusal(
                        "This machine no longer keeps the data folder that the restore has replaced"));
        PgServerFolder folder = folderAt(aside, FOLDER, stored.monitor());
        Optional<PgServerFolder> former =
                aside.containsKey(KEPT) ? Optional.of(folderAt(aside, KEPT, stored.monitor())) : Optional.empty();
        if (former.isPresent() && !former.get().hasData()) {
            throw JobFailed.refusal(
                    "There is no %s: that restore did not replace the data folder, or was undone already"
                            .formatted(former.get().path()));
        }
        PgConfigFolder config = PgConfigFolder.within(folder.data());
        Map<Path, Optional<String>> changes = new HashMap<>();
        if (aside.containsKey(CONFIG)) {
            config = new PgConfigFolder(folder.data(), Path.of(aside.get(CONFIG)));
            changes.putAll(Maps.filterKeys(config.changesFor(keptFiles(undone)), config::isOwn));
            config.requireWritable(changes.keySet());
        }
        for (PgServerFolder one : List.of(folder, former.orElse(folder))) {
            if (one.isInService()) {
                throw one.serverRuns();
            }
        }
        Optional<PgServerFolder> next =
                former.isPresent() && folder.hasData() ? Optional.of(placeFor(folder, stored)) : Optional.empty();
        if (next.isPresent() || !changes.isEmpty()) {
            keep(next, config, changes.keySet(), stored);
        }
        if (!stored.dryRun()) {
            // First, because an interrupted undo can be repeated only while the former folder is aside.
            config.apply(changes);
            if (former.isPresent()) {
                record.forget();
                if (next.isPresent()) {
                    folder.stopPrivateServer();
                    folder.moveTo(next.get());
                }
                former.get().moveTo(folder);
            }
        }
        String verb = stored.dryRun() ? "would get" : "has";
        return (former.isPresent()
                        ? "%s %s its former content".formatted(folder.path(), verb)
                        : "%s stays as it is, since that restore replaced no data".formatted(folder.path()))
                + (aside.containsKey(CONFIG) ? ", %s %s its former configuration".formatted(config.path(), verb) : "")
                + ", and the server is stopped";
    }

    private static Map<Path, String> keptFiles(UndoFolder undone) throws IOException {
        Map<Path, String> files = new HashMap<>();
        Json.parse(Files.readString(undone.path().resolve(CONFIG_FILE)))
                .view()
                .strings()
                .forEach((path, text) -> files.put(Path.of(path), text));
        return files;
    }

    static void discard(Path home, Map<String, String> aside, JobMonitor monitor) throws IOException {
        if (!aside.containsKey(KEPT)) {
            return;
        }
        new PgFormerFolder(home, aside.getOrDefault(SERVER, ""))
                .folderAt(aside, KEPT, monitor)
                .discard();
    }
}
