package io.holdfast.chunk.folder;

import io.holdfast.common.Uuids;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What one bucket, folder or removable disk holds, as far as this node has seen it.
 *
 * @param backups until when each complete backup is kept, by its catalog id
 * @param written when a backup was last added
 * @param checked when the last check ended
 * @param incomplete the backups that this check could not complete
 * @param vanishedPacks how many packs of backups that this node never saw were gone before their date, at that check
 * @param unreadablePacks how many packs have a backup whose header cannot be read
 */
public record VaultContents(
        UUID id,
        Map<UUID, Instant> backups,
        long bytes,
        Optional<Instant> written,
        Optional<Instant> checked,
        Set<UUID> incomplete,
        int vanishedPacks,
        int unreadablePacks) {
    /** In the mirror. It has a line for each incomplete backup and each vanished pack, and the time of the check. */
    private static final String CHECK_FILE = "CHECKED";

    public VaultContents {
        backups = Map.copyOf(backups);
        incomplete = Set.copyOf(incomplete);
    }

    static VaultContents of(VaultIndex index) throws IOException {
        Path check = index.mirror.folder.resolve(CHECK_FILE);
        boolean isChecked = Files.exists(check);
        List<String> faults = isChecked ? Files.readAllLines(check) : List.of();
        Set<UUID> incomplete =
                faults.stream().flatMap(line -> Uuids.parse(line).stream()).collect(Collectors.toSet());
        return new VaultContents(
                index.mirror.id,
                index.backups().stream()
                        .filter(backup -> backup.until().isAfter(Instant.EPOCH) && !incomplete.contains(backup.id()))
                        .collect(Collectors.toMap(
                                VaultBackup::id, VaultBackup::until, BinaryOperator.maxBy(Comparator.naturalOrder()))),
                index.packs.values().stream().mapToLong(VaultMedium.Pack::bytes).sum(),
                index.backupsByPack.keySet().stream()
                        .flatMap(pack -> Stream.ofNullable(index.packs.get(pack)))
                        .map(VaultMedium.Pack::written)
                        .max(Comparator.naturalOrder()),
                isChecked ? Optional.of(Files.getLastModifiedTime(check).toInstant()) : Optional.empty(),
                incomplete,
                faults.size() - incomplete.size(),
                index.unreadablePacks());
    }

    /** Whether no fault is known. */
    public boolean isIntact() {
        return incomplete.isEmpty() && vanishedPacks == 0 && unreadablePacks == 0;
    }

    static void recordCheck(VaultMirror mirror, Instant time, Set<UUID> incomplete, Set<Integer> vanishedPacks)
            throws IOException {
        Path check = mirror.folder.resolve(CHECK_FILE);
        DiskIo.REAL.replace(
                check,
                Stream.concat(incomplete.stream(), vanishedPacks.stream())
                        .map(fault -> fault + "\n")
                        .collect(Collectors.joining())
                        .getBytes(StandardCharsets.US_ASCII));
        Files.setLastModifiedTime(check, FileTime.from(time));
    }

    /** Makes a check due, also after a restart. */
    static void forgetCheck(VaultMirror mirror) throws IOException {
        Files.deleteIfExists(mirror.folder.resolve(CHECK_FILE));
    }

    /** Reads all the mirrors in a folder, without their vaults. None may be open. */
    public static List<VaultContents> readAll(Path mirrors) throws IOException {
        List<VaultContents> all = new ArrayList<>();
        for (String name : Objects.requireNonNullElse(mirrors.toFile().list(), new String[0])) {
            Optional<VaultMirror> mirror = Uuids.parse(name).map(id -> new VaultMirror(mirrors, id));
            if (mirror.isPresent() && Files.isDirectory(mirror.get().folder.resolve(VaultNote.FOLDER))) {
                try (VaultIndex index = new VaultIndex(mirror.get(), _ -> "")) {
                    all.add(of(index));
                }
            }
        }
        return all;
    }
}
