package io.holdfast.chaos.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.MoreFiles;
import io.holdfast.standard.Continuous;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Looks for the writes that restores have removed from one client's machines while no backup had them. It assumes nothing about how the
 * product saves them: it restores as files each listed backup that no step has ordered, and searches the bytes.
 */
final class SavedWrites {
    private final LiveClient live;
    private final Commands commands;

    /** The id of the backup in which each write was found. */
    private final Map<Integer, String> foundIn = new HashMap<>();

    SavedWrites(LiveClient live, Commands commands) {
        this.live = live;
        this.commands = commands;
    }

    /** @param again whether to restore a backup even if it has been searched, rather than trust that it is listed */
    void require(boolean again) throws Exception {
        Set<Integer> missing = new TreeSet<>(live.client.mustBeSaved());
        if (missing.isEmpty()) {
            return;
        }
        List<String> listed = unorderedBackups();
        foundIn.values().removeIf(id -> again || !listed.contains(id));
        missing.removeAll(foundIn.keySet());
        missing.removeAll(findBesideServers(missing));
        for (String id : listed) {
            if (!missing.isEmpty()) {
                Set<Integer> found = find(missing, restore(id));
                found.forEach(write -> foundIn.put(write, id));
                missing.removeAll(found);
            }
        }
        Commands.require(
                missing.isEmpty(),
                "a restore has removed the writes %s, which are on no machine and in no backup".formatted(missing));
    }

    private List<String> unorderedBackups() throws Exception {
        return commands.eventually("backups", "--limit", 1000, "--json")
                .json()
                .valueStream()
                .filter(backup -> backup.path("clientName").asText().equals(live.name()))
                .filter(SavedWrites::mayHaveSavedData)
                .map(backup -> backup.path("piece").asText())
                .filter(id -> !live.isModelled(id))
                .toList();
    }

    private static boolean mayHaveSavedData(JsonNode backup) {
        return Checks.RESTORABLE.contains(backup.path("state").asText())
                && !Continuous.isType(backup.path("type").asText());
    }

    private Path restore(String id) throws Exception {
        return Commands.retry(Commands.PATIENCE, () -> {
            Path target = live.emptyScratchFolder();
            commands.must("restore", id, "--target", target);
            return target;
        });
    }

    /** A PostgreSQL server's folder that was moved aside is still on its machine. */
    private Set<Integer> findBesideServers(Set<Integer> writes) throws IOException {
        Set<Integer> found = new TreeSet<>();
        for (Site machine : live.client.id.shipsWal() ? live.machines() : List.<Site>of()) {
            for (Path folder : MoreFiles.listFiles(live.folderOf(machine))) {
                if (folder.getFileName().toString().startsWith("data.")) {
                    found.addAll(find(writes, folder));
                }
            }
        }
        return found;
    }

    private Set<Integer> find(Set<Integer> writes, Path tree) throws IOException {
        Set<Integer> found = new TreeSet<>();
        for (Path file : MoreFiles.fileTraverser().breadthFirst(tree)) {
            if (found.size() < writes.size() && Files.isRegularFile(file)) {
                String bytes = Files.readString(file, ISO_8859_1);
                writes.stream()
                        .filter(write -> bytes.contains(live.client.id.kind.trace(write)))
                        .forEach(found::add);
            }
        }
        return found;
    }
}
