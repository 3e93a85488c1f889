package io.holdfast.agent.stream;

import com.google.common.collect.Maps;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.UndoCopy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a machine itself keeps so that one restore can be undone: a method's lists, and the record of what it has moved aside. It is
 * deleted a day after the restore's undo copy has expired.
 */
public record UndoFolder(Path path) {
    private static final Logger log = LoggerFactory.getLogger(UndoFolder.class);
    private static final Duration KEEP = UndoCopy.KEEP.plusDays(1);
    private static final String ASIDE_FILE = "aside.json";
    private static final String METHOD_KEY = "method";

    /** @param home the agent's folder for data */
    public static UndoFolder of(Path home, UUID restore) {
        return new UndoFolder(home.resolve("undo").resolve(restore.toString()));
    }

    /** The outcome of a restore that has written nothing, and waits for its undo copy. */
    public static Outcome.Builder unsaved() {
        return Outcome.newBuilder()
                .setState(Outcome.State.FAILED)
                .setReason(EndReason.UNSAVED.word())
                .setMessage("What this restore would replace is not saved; nothing was restored");
    }

    /** Returns the path of a file in this folder, which it creates. */
    public Path file(String name) throws IOException {
        if (!Files.isDirectory(path)) {
            Files.createDirectories(
                    path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            DurableFile.syncParent(path);
            DurableFile.syncParent(path.resolveSibling(""));
        }
        return path.resolve(name);
    }

    /** Records durably that the restore keeps what it replaces on this machine. Its undo copy then only refers to that. */
    public void keepAside(String method, Map<String, String> aside) throws IOException {
        Map<String, String> fields = new HashMap<>(aside);
        fields.put(METHOD_KEY, method);
        DurableFile.write(file(ASIDE_FILE), Json.strings(fields).print().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns what {@link #keepAside} was given. */
    public Optional<Map<String, String>> aside() throws IOException {
        if (!Files.exists(path.resolve(ASIDE_FILE))) {
            return Optional.empty();
        }
        JsonView json = Json.parse(Files.readString(path.resolve(ASIDE_FILE))).view();
        return Optional.of(Maps.toMap(json.entries().keySet(), json::string));
    }

    /** Deletes the folder, and not what was moved aside. */
    public void delete() throws IOException {
        if (Files.exists(path)) {
            MoreFiles.deleteRecursively(path, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    /** Deletes the folders that have outlived their undo copies, and what they keep aside. What fails is left to the next call. */
    public static void expire(Path home, MethodRegistry methods, Instant now) throws IOException {
        Path all = home.resolve("undo");
        for (Path path : Files.isDirectory(all) ? MoreFiles.listFiles(all) : List.<Path>of()) {
            try {
                if (Files.getLastModifiedTime(path).toInstant().plus(KEEP).isBefore(now)) {
                    new UndoFolder(path).discard(methods);
                }
            } catch (IOException | FormatException e) {
                log.warn("what {} keeps aside is not deleted: {}", path, e.getMessage());
            }
        }
    }

    private void discard(MethodRegistry methods) throws IOException {
        Map<String, String> aside = aside().orElse(Map.of());
        Optional<Method> method = methods.builtIn(aside.getOrDefault(METHOD_KEY, ""));
        if (method.isPresent()) {
            method.get().discardAside(aside, new JobMonitor((_, what, text) -> log.info("{}: {}", what, text)));
        }
        delete();
    }
}
