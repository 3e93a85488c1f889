package io.holdfast.chunk.folder;

import io.holdfast.chunk.folder.IndexRunFile.Listing;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages the runs in a store's {@code index} folder. A run is used only if its packs belong to the store and still have the index
 * and length it was built from. Leftovers of a crash, an older release or a user are therefore harmless, as is the order in which
 * runs became durable.
 */
final class IndexRunManager {
    static final String FOLDER_NAME = "index";
    private static final Pattern RUN_NAME_PATTERN = Pattern.compile("\\d{10}-\\d{10}\\.run(\\.tmp)?");

    private final Path folder;
    private final UUID incarnation;
    private final @Nullable DiskIo disk;
    private final Consumer<String> listener;

    /** Supplies the rows of a new run. */
    interface Rows {
        void writeTo(Sink sink) throws IOException;
    }

    interface Sink {
        void add(FrameIndexTable.Row row) throws IOException;
    }

    /**
     * @param disk null for read-only use
     * @param listener receives messages for the operator
     */
    IndexRunManager(Path store, UUID incarnation, @Nullable DiskIo disk, Consumer<String> listener) {
        this.folder = store.resolve(FOLDER_NAME);
        this.incarnation = incarnation;
        this.disk = disk;
        this.listener = listener;
    }

    /** Whether a file in the folder has the name of a run, or of one that is being written. */
    static boolean isRun(Path file) {
        return RUN_NAME_PATTERN.matcher(String.valueOf(file.getFileName())).matches();
    }

    UUID incarnation() {
        return incarnation;
    }

    void report(String message) {
        listener.accept(message);
    }

    /** Opens the valid runs, keyed by first pack, and deletes all others. Of two overlapping runs, keeps the wider one. */
    NavigableMap<Integer, IndexRunFile> open(StoreStartupScan packs) {
        NavigableMap<Integer, IndexRunFile> runs = new TreeMap<>();
        int covered = 0;
        for (Path path : listRunFiles()) {
            IndexRunFile run = null;
            try {
                if (!path.toString().endsWith(DiskIo.TEMP_SUFFIX)) {
                    run = IndexRunFile.open(path);
                    List<Listing> listed = run.summary().packs();
                    if (!run.summary().incarnation().equals(incarnation)) {
                        throw new IOException("it is another store's");
                    }
                    if (!path.equals(runPath(listed)) || !packs.matchesListings(listed)) {
                        throw new IOException("its packs have changed");
                    }
                    if (listed.getFirst().pack() > covered) {
                        covered = listed.getLast().pack();
                        runs.put(listed.getFirst().pack(), run);
                        continue;
                    }
                }
            } catch (IOException e) {
                report(path + " is made again from the indexes of its packs: " + ErrorText.of(e));
            }
            if (run != null) {
                run.close();
            }
            remove(path);
        }
        return runs;
    }

    /** Sorted by ascending first pack, then descending last pack. */
    private List<Path> listRunFiles() {
        List<Path> files = new ArrayList<>();
        if (Files.isDirectory(folder)) {
            try (Stream<Path> all = Files.list(folder)) {
                all.filter(IndexRunManager::isRun).forEach(files::add);
            } catch (IOException e) {
                report("Could not look into " + folder + ": " + ErrorText.of(e));
            }
        }
        Comparator<Path> byFirst =
                Comparator.comparing(file -> String.valueOf(file.getFileName()).substring(0, 10));
        files.sort(byFirst.thenComparing(Comparator.reverseOrder()));
        return files;
    }

    private Path runPath(List<Listing> packs) {
        int first = packs.getFirst().pack();
        int last = packs.getLast().pack();
        return folder.resolve(String.format(Locale.ROOT, "%010d-%010d.run", first, last));
    }

    /** Writes a run atomically, replacing any run of the same packs. */
    IndexRunFile write(List<Listing> packs, long salt, Rows rows) throws IOException {
        if (disk == null) {
            throw new IOException("the store is only read");
        }
        Path path = runPath(packs);
        Path temporary = folder.resolve(path.getFileName() + DiskIo.TEMP_SUFFIX);
        if (!Files.isDirectory(folder)) {
            Files.createDirectory(folder);
        }
        try {
            try (IndexRunFile.Writer writer =
                    new IndexRunFile.Writer(disk.append(temporary, 0), incarnation, salt, packs)) {
                rows.writeTo(writer::add);
                writer.finish();
            }
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
            return IndexRunFile.open(path);
        } finally {
            remove(temporary);
        }
    }

    /** Best effort: a leftover file is harmless and is checked again at the next open. */
    void remove(Path file) {
        try {
            if (disk != null) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            report("Could not remove " + file + ": " + ErrorText.of(e));
        }
    }

    boolean isWritable() {
        return disk != null;
    }
}
