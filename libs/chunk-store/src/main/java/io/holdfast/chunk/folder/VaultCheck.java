package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The periodic check of a vault: reads samples back, proves every backup complete, sends again what is damaged or missing, renews the locks, and
 * frees space. Single use. It needs a new writer, whose listing is fresh, and leaves it fit only for closing.
 */
public final class VaultCheck {
    /** Each takes two requests: for a frame, and for the index of its pack. */
    public static final int SAMPLES = 100;

    private final VaultWriter writer;
    private final VaultMedium medium;
    private final VaultIndex index;
    private final Instant now;
    private final Instant beforeGrace;

    /**
     * @param damagedPacks how many had vanished, or failed a sample
     * @param unreadablePacks how many have a backup whose header cannot be read
     */
    public record Result(int damagedPacks, int unreadablePacks, long freedBytes) {}

    /** @param listedAt a time before the writer was created */
    public VaultCheck(VaultWriter writer, Instant listedAt) {
        this.writer = writer;
        this.medium = writer.medium;
        this.index = writer.index;
        this.now = listedAt;
        this.beforeGrace = listedAt.minus(writer.options.grace());
    }

    /**
     * @param mayFree false while the cluster's clock or its holds are in doubt
     * @param spared backups that stay although their date has passed
     */
    public Result run(RandomGenerator random, boolean mayFree, Set<ChunkId> spared) throws IOException {
        long freed = 0;
        if (mayFree) {
            freed += delete(index.backupsByPack.keySet().stream()
                    .filter(pack -> index.keptUntil(pack).map(now::isAfter).orElseGet(() -> isOld(pack)))
                    .filter(pack -> index.backupsByPack.getOrDefault(pack, List.of()).stream()
                            .map(VaultBackup::header)
                            .noneMatch(spared::contains))
                    .toList());
        }
        Set<Integer> damaged = sample(random);
        damaged.addAll(writer.lostPacks);
        doom(damaged.stream().filter(index.packs::containsKey).toList());

        VaultWalk marks = new VaultWalk(medium, index, writer.source, Optional.empty());
        List<VaultBackup> backups = index.backups().stream()
                .sorted(Comparator.comparing(VaultBackup::until).reversed())
                .toList();
        boolean isComplete = true;
        for (VaultBackup backup : backups) {
            Optional<PieceHeader> header = index.header(backup.header());
            isComplete &= header.isPresent()
                    && marks.walk(
                            header.get().root(),
                            writer.hasLocks() ? VaultWriter.lockDate(backup.until()) : Instant.EPOCH);
        }
        // What lies below a missing frame looks unused.
        if (mayFree && isComplete && index.unreadablePacks.isEmpty()) {
            freed += free(marks.usedBytes);
        }
        Map<Integer, Instant> dates = new HashMap<>(marks.neededUntil);
        index.backupsByPack.keySet().forEach(pack -> index.keptUntil(pack).ifPresent(until -> dates.put(pack, until)));
        dates.keySet().removeIf(pack -> index.doomedAt(pack).isPresent());
        writer.lock(dates);

        boolean needsRepair = !isComplete
                || !damaged.isEmpty()
                || marks.usedBytes.keySet().stream()
                        .anyMatch(pack -> index.doomedAt(pack).isPresent());
        List<UUID> incomplete = needsRepair ? repair(backups, damaged) : List.of();
        removeSpentNotes();
        VaultContents.recordCheck(index.mirror, writer.options.clock().instant(), incomplete);
        return new Result(damaged.size(), index.unreadablePacks.size(), freed);
    }

    private boolean isOld(int pack) {
        return Objects.requireNonNull(index.packs.get(pack)).written().isBefore(beforeGrace);
    }

    /** Returns the packs in which a frame is damaged. */
    private Set<Integer> sample(RandomGenerator random) throws IOException {
        int size = index.frames.size();
        List<ChunkIndex.Located> samples = (size <= SAMPLES ? IntStream.range(0, size) : random.ints(SAMPLES, 0, size))
                .mapToObj(index.frames::get)
                .filter(at -> index.packs.containsKey(at.pack())
                        && index.doomedAt(at.pack()).isEmpty()
                        && !writer.lostPacks.contains(at.pack()))
                .toList();
        Set<Integer> damaged = ConcurrentHashMap.newKeySet();
        Concurrently.forEach(samples, at -> {
            if (VaultIndex.read(medium, at).isEmpty()) {
                damaged.add(at.pack());
            }
        });
        Concurrently.forEach(
                samples.stream().map(ChunkIndex.Located::pack).distinct().toList(), pack -> {
                    if (!Arrays.equals(medium.readIndex(pack), index.mirror.files.index(pack))) {
                        writer.rewriteIndex(pack);
                    }
                });
        return damaged;
    }

    private void doom(List<Integer> packs) throws IOException {
        writer.add(packs.stream()
                .filter(pack -> index.doomedAt(pack).isEmpty())
                .map(pack -> new VaultNote(
                        VaultNote.Kind.DOOMED,
                        pack,
                        writer.options.clock().instant().getEpochSecond()))
                .toList());
    }

    /** Deletes the unused packs that every writer knows to be doomed, and dooms those that are less than half used. */
    private long free(Map<Integer, Long> usedBytes) throws IOException {
        long freed = delete(index.packs.keySet().stream()
                .filter(pack -> !index.backupsByPack.containsKey(pack) && !usedBytes.containsKey(pack))
                .filter(pack ->
                        index.doomedAt(pack).filter(beforeGrace::isAfter).isPresent())
                .toList());
        doom(index.packs.entrySet().stream()
                .filter(pack -> index.isReliable(pack.getKey()) && isOld(pack.getKey()))
                .filter(pack -> 2 * usedBytes.getOrDefault(pack.getKey(), 0L)
                        < pack.getValue().bytes() - PackFormat.HEADER_BYTES + 1)
                .map(Map.Entry::getKey)
                .toList());
        medium.tidy(beforeGrace);
        return freed;
    }

    /** Spares the last pack, so that no number is used twice. Returns the bytes. */
    private long delete(List<Integer> packs) throws IOException {
        Set<Integer> deleted = ConcurrentHashMap.newKeySet();
        Concurrently.forEach(
                packs.stream()
                        .filter(pack -> pack < index.packs.lastKey() || writer.lostPacks.contains(pack))
                        .toList(),
                pack -> {
                    if (medium.delete(pack)) {
                        deleted.add(pack);
                    }
                });
        long bytes = 0;
        for (int pack : deleted) {
            bytes += index.remove(pack);
        }
        return bytes;
    }

    /** Sends what is missing or in doomed packs, and returns the backups that stay incomplete. */
    private List<UUID> repair(List<VaultBackup> backups, Set<Integer> damaged) throws IOException {
        List<Integer> replaced =
                damaged.stream().filter(index.backupsByPack::containsKey).toList();
        Set<ChunkId> lostHeaders = replaced.stream()
                .flatMap(pack -> index.backupsByPack.getOrDefault(pack, List.of()).stream())
                .map(VaultBackup::header)
                .collect(Collectors.toSet());
        List<UUID> incomplete = new ArrayList<>();
        Map<Instant, List<PieceHeader>> again = new HashMap<>();
        for (VaultBackup backup : backups) {
            Optional<PieceHeader> header = writer.send(backup);
            if (header.isEmpty()) {
                incomplete.add(backup.id());
            } else if (lostHeaders.contains(backup.header())) {
                again.computeIfAbsent(backup.until(), _ -> new ArrayList<>()).add(header.get());
            }
        }
        writer.commit(again, () -> {});
        var _ = delete(replaced);
        return incomplete;
    }

    private void removeSpentNotes() throws IOException {
        List<VaultNote> spent = index.notes.stream()
                .filter(note -> note.kind() == VaultNote.Kind.EPOCH
                        ? note.value() < writer.options.epoch().encoded()
                        : !index.packs.containsKey(note.pack()))
                .toList();
        Concurrently.forEach(spent, medium::remove);
        for (VaultNote note : spent) {
            Files.deleteIfExists(note.fileIn(index.mirror.folder));
        }
    }
}
