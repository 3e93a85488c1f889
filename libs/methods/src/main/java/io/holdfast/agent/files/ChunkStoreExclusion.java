package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps Holdfast's chunk stores out of backups: a store that holds a backup of itself doubles each time. */
final class ChunkStoreExclusion {
    private static final byte[] MARKER = "STORE".getBytes(UTF_8);
    private static final Pattern MARKER_TEXT = Pattern.compile("holdfastStore \\d+\nincarnation (\\S+)\n");
    private static final Set<String> STORE_ENTRIES =
            Set.of("STORE", "LOCK", "RECORD", "RECORD.before", "KEYS", "packs", "index", "nodes");

    private ChunkStoreExclusion() {}

    static boolean isMarker(byte[] name) {
        return Arrays.equals(name, MARKER);
    }

    /**
     * Returns a filter for the names to back up in a folder with a store marker, and logs if a store is skipped.
     *
     * @param isSource whether the folder is a source or an ancestor of one
     */
    static Predicate<byte[]> nameFilter(BackupJob.Pass pass, FolderHandles folders, byte[] path, boolean isSource) {
        Optional<String> store = readIncarnation(folders, path);
        boolean receives = store.equals(Optional.of(pass.store().toString()));
        if (store.isEmpty() || (isSource && !receives)) {
            return _ -> true;
        }
        String own = "skipped: this is the chunk store that receives the backup";
        if (!receives) {
            pass.monitor()
                    .lacks(
                            path,
                            "skipped: this is a Holdfast chunk store. Exclude it; or, if it is another cluster's, name it as a source");
        } else if (isSource) {
            pass.monitor().lacks(path, own + ". Correct the client's sources");
        } else {
            pass.monitor().info(path, own);
        }
        return name -> !STORE_ENTRIES.contains(new String(name, UTF_8));
    }

    static boolean isStore(FolderHandles folders, byte[] path) {
        return readIncarnation(folders, path).isPresent();
    }

    private static Optional<String> readIncarnation(FolderHandles folders, byte[] path) {
        try (OpenFile marker = OpenFile.open(folders.open(path), MARKER)) {
            Matcher text = MARKER_TEXT.matcher(new String(marker.data().readNBytes(100), UTF_8));
            // In a shared folder, one user must not hide the files of another.
            int owner = Posix.stat(folders.open(path), "packs".getBytes(UTF_8)).uid();
            return text.matches() && marker.stat().uid() == owner ? Optional.of(text.group(1)) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty(); // the folder is backed up like any other
        }
    }
}
