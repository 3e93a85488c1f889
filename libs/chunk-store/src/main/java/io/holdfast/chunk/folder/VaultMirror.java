package io.holdfast.chunk.folder;

import io.holdfast.chunk.FrameKind;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A node's copy of what it must know of a vault: the indexes, the notes, and the packs with PIECE frames. It has the layout of a store whose
 * other packs are holes, so {@link ChunkIndex} looks frames up on disk. It may be deleted at any time that it is not open.
 */
final class VaultMirror {
    private static final int MAX_PACK_BYTES = 256 << 20;

    final Path folder;
    final FolderPackBackend files;
    final UUID id;

    VaultMirror(Path parent, UUID id) {
        this.folder = parent.resolve(id.toString());
        this.files = new FolderPackBackend(folder, DiskIo.REAL);
        this.id = id;
    }

    Path packFile(int pack) {
        return Path.of(files.packName(pack));
    }

    /** Where a pack is until the vault has it and its index. */
    Path spoolFile(int pack) {
        return Path.of(files.packName(pack) + DiskIo.TEMP_SUFFIX);
    }

    /**
     * Fetches what is new, and forgets what is gone. A pack of backups that has vanished before its date stays, so that it can be written again.
     *
     * @param repairs whether a pack that lacks its index in the vault gets one there
     * @return the packs that have vanished or changed, though nobody was to delete them
     */
    Set<Integer> update(
            VaultMedium medium,
            VaultMarker marker,
            Map<Integer, VaultMedium.Pack> packs,
            Set<VaultNote> notes,
            Instant now,
            boolean repairs)
            throws IOException {
        files.create();
        files.deleteTempFiles();
        Files.createDirectories(folder.resolve(VaultNote.FOLDER));
        Files.write(folder.resolve(VaultMarker.FILE_NAME), marker.bytes());
        if (StoreIdentityFile.read(folder).isEmpty()) {
            StoreIdentityFile.write(DiskIo.REAL, folder, id);
        }
        Set<VaultNote> known = VaultNote.list(folder);
        Set<Integer> promised = known.stream()
                .filter(note -> note.kind() == VaultNote.Kind.KEEP && note.value() > now.getEpochSecond())
                .map(VaultNote::pack)
                .collect(Collectors.toSet());
        Set<Integer> indexed = files.indexes();
        Set<Integer> lost = new HashSet<>();
        for (int pack : files.packs()) {
            VaultMedium.Pack there = packs.get(pack);
            if (!indexed.contains(pack)) {
                forget(pack);
            } else if (there == null || there.bytes() != files.length(pack)) {
                lost.add(pack);
                if (!promised.contains(pack)) {
                    forget(pack);
                }
            }
        }
        Set<Integer> here = files.packs();
        ParallelRequests.forEach(
                packs.entrySet().stream()
                        .filter(pack ->
                                !here.contains(pack.getKey()) && pack.getValue().bytes() <= MAX_PACK_BYTES)
                        .toList(),
                pack -> fetch(medium, pack.getKey(), pack.getValue(), repairs));
        for (VaultNote note : known) {
            if (!notes.contains(note) && !(note.kind() == VaultNote.Kind.KEEP && lost.contains(note.pack()))) {
                Files.delete(note.fileIn(folder));
            }
        }
        for (VaultNote note : notes) {
            if (!known.contains(note)) {
                Files.createFile(note.fileIn(folder));
            }
        }
        return lost;
    }

    private void fetch(VaultMedium medium, int pack, VaultMedium.Pack there, boolean repairs) throws IOException {
        byte[] index = medium.readIndex(pack);
        Optional<PackIndexFile.Content> content = PackIndexFile.parse(index, medium.place)
                .filter(found -> found.incarnation().equals(id) && found.sequence() == pack);
        boolean isNeededWhole = content.map(found -> hasPieces(found.entries())).orElse(true);
        try (FileOutputStream out = new FileOutputStream(packFile(pack).toFile())) {
            // The vault's header may be damaged, or another store's. Without a stamp, a scan takes the first record's.
            out.write(PackFormat.encodeHeader(id, pack, PackFormat.NO_STAMP));
            for (long at = PackFormat.HEADER_BYTES; isNeededWhole && at < there.bytes(); at += BucketCache.SPAN_BYTES) {
                out.write(medium.read(pack, at, BucketCache.SPAN_BYTES));
            }
        }
        List<PackIndexFile.Entry> entries = content.isPresent()
                ? content.get().entries()
                : PackScanner.scan(files, pack, PackFormat.NO_STAMP).entries();
        if (content.isEmpty()) {
            index = PackIndexFile.write(id, pack, there.bytes(), entries);
            if (repairs) {
                medium.writeIndex(pack, index);
            }
        }
        seal(pack, there, entries, index);
    }

    static boolean hasPieces(List<PackIndexFile.Entry> entries) {
        return entries.stream().anyMatch(entry -> entry.kind() == FrameKind.PIECE);
    }

    /** Drops the chunks from a pack's file, and adds its index. */
    void seal(int pack, VaultMedium.Pack there, List<PackIndexFile.Entry> entries, byte[] index) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(packFile(pack).toFile(), "rw")) {
            if (!hasPieces(entries)) {
                file.setLength(PackFormat.HEADER_BYTES);
            }
            file.setLength(there.bytes());
            Files.setLastModifiedTime(packFile(pack), FileTime.from(there.written()));
            if (hasPieces(entries)) {
                file.getFD().sync();
            }
        }
        // An index that a power loss has damaged is fetched again.
        Files.write(Path.of(files.indexName(pack)), index);
    }

    void forget(int pack) throws IOException {
        Files.deleteIfExists(Path.of(files.indexName(pack)));
        files.drop(pack);
    }
}
