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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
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

    /** @param damagedPacks how many had vanished, or failed a sample */
    public record Result(int damagedPacks, long freedBytes) {}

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
        damaged.addAll(index.unreadableHeaders.keySet());
        doom(damaged.stream().filter(index.packs::containsKey).toList());
        Set<Integer> vanished = vanishedPacks();
        replaceHeaders(vanished);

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
        if (mayFree && isComplete && index.unreadablePacks() == 0) {
            freed += free(marks.usedBytes);
        }
        Map<Integer, Instant> dates = new HashMap<>(marks.neededUntil);
        index.backupsByPack.keySet().forEach(pack -> index.keptUntil(pack).ifPresent(until -> dates.put(pack, until)));
        dates.keySet().removeIf(pack -> index.doomedAt(pack).isPresent());
        writer.lock(dates);

        boolean needsRepair = !isComplete
                || marks.usedBytes.keySet().stream()
                        .anyMatch(pack -> index.doomedAt(pack).isPresent());
        Set<UUID> incomplete = needsRepair ? repair(backups) : Set.of();
        VaultContents.recordCheck(index.mirror, writer.options.clock().instant(), incomplete, vanished);
        removeSpentNotes();
        damaged.addAll(vanished);
        return new Result(damaged.size(), freed);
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
        ParallelRequests.forEach(samples, at -> {
            if (VaultIndex.read(medium, at).isEmpty()) {
                damaged.add(at.pack());
            }
        });
        ParallelRequests.forEach(
                samples.stream().map(ChunkIndex.Located::pack).distinct().toList(), pack -> {
                    if (!Arrays.equals(medium.readIndex(pack), index.mirror.files.index(pack))) {
                        medium.writeIndex(pack, index.mirror.files.index(pack));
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
        ParallelRequests.forEach(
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

    /**
     * Writes the PIECE frames of damaged packs again, also those of incomplete backups, of which nothing else would tell. A pack stays while
     * it has a frame that is nowhere else.
     *
     * @param vanished receives the lost packs with such a frame
     */
    private void replaceHeaders(Set<Integer> vanished) throws IOException {
        Map<Boolean, List<Integer>> byDoom = index.backupsByPack.keySet().stream()
                .filter(pack -> index.keptUntil(pack).isPresent())
                .collect(Collectors.partitioningBy(pack -> index.doomedAt(pack).isPresent()));
        Map<ChunkId, Instant> safeUntil = new HashMap<>();
        for (int pack : byDoom.getOrDefault(false, List.of())) {
            Instant until = index.keptUntil(pack).orElseThrow();
            index.headersIn(pack)
                    .forEach(id -> safeUntil.merge(id, until, BinaryOperator.maxBy(Comparator.naturalOrder())));
        }
        Map<Instant, List<PieceHeader>> again = new HashMap<>();
        List<Integer> replaced = new ArrayList<>();
        for (int pack : byDoom.getOrDefault(true, List.of())) {
            Instant until = index.keptUntil(pack).orElseThrow();
            boolean hasAll = true;
            for (ChunkId id : index.headersIn(pack)) {
                if (safeUntil.getOrDefault(id, Instant.MIN).isBefore(until)) {
                    Optional<PieceHeader> header = writer.header(id);
                    header.ifPresent(again.computeIfAbsent(until, _ -> new ArrayList<>())::add);
                    hasAll &= header.isPresent();
                }
            }
            if (hasAll) {
                replaced.add(pack);
            } else if (writer.lostPacks.contains(pack)) {
                replaced.add(pack);
                vanished.add(pack);
            }
        }
        if (!again.isEmpty()) {
            writer.commit(again, () -> {});
        }
        var _ = delete(replaced);
    }

    /** The packs of backups that are gone before their date, and that this node has no copy of. */
    private Set<Integer> vanishedPacks() {
        return index.notes.stream()
                .map(VaultNote::pack)
                .filter(pack ->
                        index.keptUntil(pack).filter(now::isBefore).isPresent() && !index.packs.containsKey(pack))
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Sends what is missing or in doomed packs, and returns the backups that stay incomplete. */
    private Set<UUID> repair(List<VaultBackup> backups) throws IOException {
        Set<UUID> incomplete = new HashSet<>();
        for (VaultBackup backup : backups) {
            if (writer.send(backup).isEmpty()) {
                incomplete.add(backup.id());
            }
        }
        writer.commit(Map.of(), () -> {});
        return incomplete;
    }

    private void removeSpentNotes() throws IOException {
        List<VaultNote> spent = index.notes.stream()
                .filter(note -> note.kind() == VaultNote.Kind.EPOCH
                        ? note.value() < writer.options.epoch().encoded()
                        : !index.packs.containsKey(note.pack()))
                .toList();
        ParallelRequests.forEach(spent, medium::remove);
        for (VaultNote note : spent) {
            Files.deleteIfExists(note.fileIn(index.mirror.folder));
        }
    }
}
