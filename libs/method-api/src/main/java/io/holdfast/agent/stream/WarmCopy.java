package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.DurableFile;
import io.holdfast.common.Retry;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The agent's record of a restore target that follows backups. It names the backup that the target holds, and has a
 * folder for the method's index of that content. One job at a time has it open. Not thread-safe.
 */
public final class WarmCopy implements AutoCloseable {
    private static final String STATE_FILE = "state.json";
    private static final String NOTE_PREFIX = "note.";
    private static final Duration LOCK_POLL_INTERVAL = Duration.ofMillis(50);
    private static final Set<Path> OPEN_FOLDERS = ConcurrentHashMap.newKeySet();

    private final Path folder;
    private final String target;

    /**
     * What the target holds.
     *
     * @param piece the backup that was applied last, or was being applied
     * @param complete false from the first write of an update until all of it is on disk
     * @param notes the method's own values
     */
    public record State(UUID piece, boolean complete, Map<String, String> notes) {
        public State {
            notes = Map.copyOf(notes);
        }
    }

    private WarmCopy(Path folder, String target) {
        this.folder = folder;
        this.target = target;
    }

    /**
     * Opens a target's record, which need not exist. Waits while another job has it open.
     *
     * @param home the agent's folder
     * @param target names the target among all of this agent, as {@code /srv} or {@code libvirt://web01}
     */
    public static WarmCopy open(Path home, String target, JobMonitor monitor) {
        Path folder = folderOf(home, target);
        while (!OPEN_FOLDERS.add(folder)) {
            monitor.checkCancelled();
            if (!Retry.trySleep(LOCK_POLL_INTERVAL)) {
                throw new CancellationException("the agent is stopping");
            }
        }
        return new WarmCopy(folder, target);
    }

    /** Whether a target has a record, complete or not. */
    public static boolean exists(Path home, String target) {
        return Files.isDirectory(folderOf(home, target));
    }

    private static Path folderOf(Path home, String target) {
        return home.resolve("warm").resolve(Sha256.hex(target));
    }

    /** Empty if the target is not known to hold a backup. An unreadable record counts as none. */
    public Optional<State> state() throws IOException {
        try {
            JsonView json =
                    Json.parse(Files.readString(folder.resolve(STATE_FILE))).view();
            Map<String, String> notes = new HashMap<>();
            for (String key : json.entries().keySet()) {
                if (key.startsWith(NOTE_PREFIX)) {
                    notes.put(key.substring(NOTE_PREFIX.length()), json.string(key));
                }
            }
            return Optional.of(new State(json.uuid("piece"), Boolean.parseBoolean(json.string("complete")), notes));
        } catch (NoSuchFileException | FormatException e) {
            return Optional.empty();
        }
    }

    /** Replaces the state durably. */
    public void save(State state) throws IOException {
        Map<String, String> fields = new HashMap<>();
        state.notes().forEach((key, value) -> fields.put(NOTE_PREFIX + key, value));
        fields.put("target", target);
        fields.put("piece", state.piece().toString());
        fields.put("complete", Boolean.toString(state.complete()));
        DurableFile.write(file(STATE_FILE), Json.strings(fields).print().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the path of one of the method's own files, and creates the record's folder. */
    public Path file(String name) throws IOException {
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(
                    folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            DurableFile.syncParent(folder);
            DurableFile.syncParent(folder.resolveSibling(""));
        }
        return folder.resolve(name);
    }

    /** Like {@link #file}, but creates nothing. */
    public Path path(String name) {
        return folder.resolve(name);
    }

    /** Deletes the record and the method's files: the target now belongs to its users. */
    public void forget() throws IOException {
        if (!Files.isDirectory(folder)) {
            return;
        }
        Files.deleteIfExists(folder.resolve(STATE_FILE));
        DurableFile.syncFolder(folder);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        Files.delete(folder);
    }

    /**
     * Returns the failure that stops a target from following its backups.
     *
     * @param finding what somebody else has done, as a sentence without its full stop
     */
    public static JobFailed inUse(String finding) {
        return new JobFailed(EndReason.TARGET_IN_USE, finding + "; it was not overwritten");
    }

    @Override
    public void close() {
        OPEN_FOLDERS.remove(folder);
    }
}
