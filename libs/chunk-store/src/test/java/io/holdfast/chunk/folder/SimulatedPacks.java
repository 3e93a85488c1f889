package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.Samples;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Sealed packs with real headers and indexes, and a hole in the place of their frames. */
final class SimulatedPacks {
    private SimulatedPacks() {}

    /** The id of the n-th frame of {@link #fill}; of no frame for a negative n. */
    static ChunkId id(long n) {
        byte[] id = new byte[ChunkId.BYTES];
        new SplittableRandom(n).nextBytes(id);
        return ChunkId.of(id);
    }

    /** Makes a store without packs. */
    static void create(Path folder) throws IOException {
        Files.createDirectories(folder.resolve(FolderPackBackend.PACKS_FOLDER));
        StoreIdentityFile.write(new FaultyDisk(), folder, Samples.INCARNATION);
    }

    /** Makes a store of so many frames of one length. */
    static void fill(Path folder, int frames, int frameBytes, int perPack) throws IOException {
        create(folder);
        for (int first = 0; first < frames; first += perPack) {
            List<PackIndexFile.Entry> entries = new ArrayList<>();
            for (int i = 0; i < Math.min(frames - first, perPack); i++) {
                entries.add(entry(first + i, i, frameBytes));
            }
            write(folder, 1 + first / perPack, entries, entries.getLast().offset() + frameBytes);
        }
    }

    /** The n-th frame of a store as the i-th of a pack of equal frames. */
    static PackIndexFile.Entry entry(int n, int i, int frameBytes) {
        int record = PackFormat.HEADER_BYTES + i * (PackFormat.RECORD_HEADER_BYTES + frameBytes);
        return new PackIndexFile.Entry(
                id(n), FrameKind.DATA, record + PackFormat.RECORD_HEADER_BYTES, frameBytes, false);
    }

    /** Writes one pack and its index. */
    static IndexRunFile.Listing write(Path folder, int pack, List<PackIndexFile.Entry> entries, long bytes)
            throws IOException {
        Path packs = folder.resolve(FolderPackBackend.PACKS_FOLDER);
        Path file = packs.resolve(PackFormat.packName(pack));
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.write(PackFormat.encodeHeader(Samples.INCARNATION, pack, 1));
            out.setLength(bytes);
        }
        byte[] index = PackIndexFile.write(Samples.INCARNATION, pack, bytes, entries);
        Files.write(packs.resolve(PackFormat.indexName(pack)), index);
        return IndexRunFile.Listing.of(pack, entries, bytes, bytes, PackIndexFile.digest(index));
    }

    /** The files of a store's index, by name. */
    static List<Path> runs(Path folder) throws IOException {
        if (Files.notExists(folder.resolve(IndexRunManager.FOLDER_NAME))) {
            return List.of();
        }
        try (var files = Files.list(folder.resolve(IndexRunManager.FOLDER_NAME))) {
            return files.sorted().toList();
        }
    }
}
