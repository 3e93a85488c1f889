package io.holdfast.agent.disk;

import com.google.common.collect.Maps;
import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StoredImage;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The warm copy of a disk or a guest: its record, and the update of its disks to one backup. Holds the record until it is closed. */
final class WarmDisks implements AutoCloseable {
    private final Path home;
    private final StoredDump stored;
    private final WarmCopy record;
    private final Map<String, WarmDiskNote> notes = new HashMap<>();
    private final Map<String, WarmDisk> disks = new LinkedHashMap<>();
    private final boolean wasComplete;

    /** @param target as {@code libvirt://web01} */
    WarmDisks(Path home, String target, StoredDump stored) throws IOException {
        this.home = home;
        this.stored = stored;
        this.record = WarmCopy.open(home, target, stored.monitor());
        try {
            Optional<WarmCopy.State> state = record.state();
            this.wasComplete = state.filter(WarmCopy.State::complete).isPresent();
            state.map(WarmCopy.State::notes)
                    .orElse(Map.of())
                    .forEach((disk, text) -> WarmDiskNote.parse(text).ifPresent(note -> notes.put(disk, note)));
        } catch (IOException | RuntimeException e) {
            record.close();
            throw e;
        }
    }

    boolean isRecorded() {
        return !notes.isEmpty();
    }

    /** The recorded file of each disk. */
    Map<String, Path> paths() {
        Map<String, Path> paths = new HashMap<>();
        notes.forEach((disk, note) -> paths.put(disk, note.image().path()));
        return paths;
    }

    /** Plans the update of a disk from one of the backup's streams. */
    void inspect(String disk, String stream, QemuImage target) throws IOException {
        Path index = indexFile(disk);
        WarmDiskNote note = notes.get(disk);
        boolean hasIndex = note != null && BlockIndex.exists(index, StoredImage.blocksOf(note.bytes()));
        disks.put(
                disk,
                new WarmDisk(stored, stream, target, Optional.ofNullable(note).filter(_ -> hasIndex), index, home));
    }

    private Path indexFile(String disk) {
        return record.path("index-" + Sha256.hex(disk));
    }

    private Optional<WarmDisk> find(WarmDisk.Condition condition) {
        return disks.values().stream()
                .filter(disk -> disk.condition() == condition)
                .findFirst();
    }

    /** Whether a restore can build on the inspected disks. */
    boolean isUsable() {
        return find(WarmDisk.Condition.INTACT).isPresent()
                && find(WarmDisk.Condition.FOREIGN).isEmpty()
                && find(WarmDisk.Condition.USED).isEmpty();
    }

    /** Whether the last update was complete, so that inspecting files does not read them. */
    boolean wasComplete() {
        return wasComplete;
    }

    /** Whether the inspected disks hold exactly this backup. */
    boolean isCurrent() {
        return disks.values().stream().allMatch(WarmDisk::isCurrent);
    }

    /** Refuses disks that are in use and, unless they may be overwritten, those with somebody else's data. */
    void requireOwn(boolean overwrite) throws IOException {
        Optional<WarmDisk> other = find(WarmDisk.Condition.USED)
                .or(() -> find(WarmDisk.Condition.FOREIGN).filter(_ -> !overwrite));
        if (other.isPresent()) {
            throw WarmCopy.inUse(other.get().finding());
        }
        if (!foreignDisks().isEmpty()) {
            stored.requireSaved();
        }
    }

    /** The inspected disks that have somebody else's data. */
    Set<String> foreignDisks() {
        return Set.copyOf(Maps.filterValues(disks, disk -> disk.condition() == WarmDisk.Condition.FOREIGN)
                .keySet());
    }

    /** Refuses a folder that cannot take those disks that become new files. */
    void requireSpace(Path folder) throws IOException {
        List<WarmDisk> anew =
                disks.values().stream().filter(WarmDisk::startsAnew).toList();
        if (!anew.isEmpty()) {
            ImageRestorer.requireSpace(stored, List.of(), folder);
            long needed = 0;
            for (WarmDisk disk : anew) {
                // The old file is deleted first.
                boolean mayGo = disk.condition() == WarmDisk.Condition.INTACT
                        || (disk.condition() == WarmDisk.Condition.FOREIGN && stored.mayClearTarget());
                needed += disk.bytesToWrite()
                        - (mayGo ? FreeSpaceCheck.allocatedBytes(disk.target().path()) : 0);
            }
            FreeSpaceCheck.require(folder, needed, stored.monitor());
        }
    }

    /** Says how much an update writes, as a sentence without its full stop. */
    String summary() {
        return "%d bytes %s written"
                .formatted(
                        disks.values().stream()
                                .mapToLong(WarmDisk::bytesToWrite)
                                .sum(),
                        stored.dryRun() ? "would be" : "were");
    }

    /** Updates the inspected disks durably, and removes the copy's other disks. */
    void update() throws IOException {
        var _ = record.file("."); // creates the folder of the indexes
        for (Map.Entry<String, WarmDiskNote> old : Map.copyOf(notes).entrySet()) {
            WarmDisk disk = disks.get(old.getKey());
            if (disk == null
                    || !disk.target().path().equals(old.getValue().image().path())) {
                remove(old.getValue());
            }
            if (disk == null) {
                notes.remove(old.getKey());
                Files.deleteIfExists(indexFile(old.getKey()));
            }
        }
        for (Map.Entry<String, WarmDisk> disk : disks.entrySet()) {
            disk.getValue().update(note -> {
                notes.put(disk.getKey(), note);
                save(false);
            });
        }
        save(true);
    }

    private void save(boolean complete) throws IOException {
        Map<String, String> texts = new HashMap<>();
        notes.forEach((disk, note) -> texts.put(disk, note.encode()));
        record.save(new WarmCopy.State(stored.pieceId(), complete, texts));
    }

    /** Hands the disks over to their users. */
    void forget() throws IOException {
        record.forget();
    }

    /** Gives up a copy that a restore could not use. */
    void discard() throws IOException {
        for (WarmDiskNote note : notes.values()) {
            remove(note);
        }
        forget();
    }

    /** Deletes a file, unless it may have somebody else's data. */
    private void remove(WarmDiskNote note) throws IOException {
        Path path = note.image().path();
        if (note.isUntouched()
                && new DiskUsers(path.toRealPath(), home, stored.monitor())
                        .findUse()
                        .isEmpty()) {
            Files.delete(path);
        } else if (Files.isRegularFile(path)) {
            stored.monitor()
                    .warn(
                            path
                                    + " is no longer part of the warm copy. It is kept, because somebody else may have written to it");
        }
    }

    @Override
    public void close() {
        record.close();
    }
}
