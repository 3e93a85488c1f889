package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Copies a vault into a new store, and only reads the vault. A repeated copy skips what the store has. For one thread.
 */
public final class VaultCopy {
    /** In the store until {@link #finish}: the vault's marker, which tells a copy that may go on from any other store. */
    private static final String UNFINISHED_MARKER = VaultMarker.FILE_NAME + ".copying";

    private final Path vault;
    private final Path target;
    private final UUID session = UUID.randomUUID();
    private final Map<ChunkId, PieceHeader> headers = new LinkedHashMap<>();
    private final Set<ChunkId> damagedHeaders = new LinkedHashSet<>();
    private long passedBytes;

    /**
     * What was left out of the store.
     *
     * @param incomplete the backups that need a damaged or missing frame
     * @param damagedHeaders the PIECE frames without an intact copy
     * @param lostPacks a message for each pack of backups that the vault should have
     */
    public record Result(List<PieceHeader> incomplete, Set<ChunkId> damagedHeaders, List<String> lostPacks) {}

    /** @param vault a vault's folder, or the fetched indexes of its bucket */
    public VaultCopy(Path vault, Path target) {
        this.vault = vault;
        this.target = target;
    }

    /** Whether the target is an unfinished copy of this vault. */
    public boolean isBegun() throws IOException {
        Path marker = target.resolve(UNFINISHED_MARKER);
        return Files.exists(marker) && Files.mismatch(marker, vault.resolve(VaultMarker.FILE_NAME)) < 0;
    }

    /** The length of the vault's packs. */
    public long totalBytes() throws IOException {
        return packBytes(vault);
    }

    /** The length of the packs that the target has already. */
    public long copiedBytes() throws IOException {
        return packBytes(target);
    }

    private static long packBytes(Path store) throws IOException {
        Path packs = store.resolve(FolderPackBackend.PACKS_FOLDER);
        long bytes = 0;
        for (int pack : PackFormat.listPackNumbers(packs, ".pack")) {
            bytes += Files.size(packs.resolve(PackFormat.packName(pack)));
        }
        return bytes;
    }

    /**
     * Copies all chunks in the order of the packs, and then commits the wanted backups, oldest first, as if they had been made
     * in this store.
     *
     * @param progress receives how much of {@link #totalBytes} is done
     */
    public Result run(Predicate<PieceHeader> isWanted, LongConsumer progress) throws IOException {
        Files.createDirectories(target);
        DiskIo.REAL.replace(
                target.resolve(UNFINISHED_MARKER), Files.readAllBytes(vault.resolve(VaultMarker.FILE_NAME)));
        try (PackBackend packs = BucketSettingsFile.openBackend(vault);
                FolderChunkStore store = FolderChunkStore.open(target, FolderChunkStore.Options.DEFAULT)) {
            StoreStartupScan scan = StoreStartupScan.scan(vault, packs);
            scan.load(List.of(), pack -> {
                for (PackIndexFile.Entry entry : pack.entries()) {
                    if (entry.kind() == FrameKind.PIECE || !store.holds(entry.id())) {
                        copy(packs, pack.sequence(), entry, store);
                    }
                    progress.accept(passedBytes + entry.offset());
                }
                passedBytes += pack.fileBytes();
            });
            List<PieceHeader> incomplete = new ArrayList<>();
            for (PieceHeader header :
                    headers.values().stream().sorted(PieceHeader.OLDEST_FIRST).toList()) {
                if (isWanted.test(header) && !store.holdsPiece(header.id()) && !commit(header, store)) {
                    incomplete.add(header);
                }
            }
            damagedHeaders.removeAll(headers.keySet());
            return new Result(
                    incomplete,
                    damagedHeaders,
                    scan.findings().stream()
                            .filter(finding -> finding.kind() == StartupScanFinding.Kind.BACKUPS_LOST)
                            .map(StartupScanFinding::message)
                            .toList());
        }
    }

    /** Skips a damaged frame: another pack may have it too, or no backup may need it. */
    private void copy(PackBackend packs, int pack, PackIndexFile.Entry entry, FolderChunkStore store)
            throws IOException {
        try {
            byte[] frame = read(packs, pack, entry);
            if (Frame.parse(frame, 0, frame.length).kind() == FrameKind.PIECE) {
                headers.putIfAbsent(entry.id(), PieceHeader.parse(frame));
            } else {
                var _ = store.append(session, frame, 0, frame.length);
            }
        } catch (StoreException.Corrupt _) {
            if (entry.kind() == FrameKind.PIECE) {
                damagedHeaders.add(entry.id());
            }
        }
    }

    /** A bad sector is damage. A pulled disk or an unreachable bucket is not, and ends the copy. */
    private byte[] read(PackBackend packs, int pack, PackIndexFile.Entry entry) throws IOException {
        byte[] frame = new byte[entry.frameBytes()];
        try {
            packs.read(pack, entry.offset(), frame);
        } catch (IOException e) {
            if (!PackBackend.isLost(e) || !VaultMarker.isIn(vault)) {
                throw e;
            }
        }
        if (!Frame.id(frame).equals(entry.id())) {
            throw new StoreException.Corrupt("Chunk " + entry.id() + " in " + packs.packName(pack) + " is damaged");
        }
        return frame;
    }

    private boolean commit(PieceHeader header, FolderChunkStore store) throws IOException {
        try {
            return store.commitPiece(session, header.frame()).isEmpty();
        } catch (StoreException.Corrupt _) {
            return false;
        }
    }

    /** Makes the target a store like any other. */
    public void finish() throws IOException {
        Files.delete(target.resolve(UNFINISHED_MARKER));
    }
}
