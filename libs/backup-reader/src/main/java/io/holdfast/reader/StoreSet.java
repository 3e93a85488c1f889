package io.holdfast.reader;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.ReadPlanner;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.BucketSettingsFile;
import io.holdfast.chunk.folder.LegacyStoreDetector;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.common.ErrorText;
import io.holdfast.storage.client.FrameSink;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * The frames and backups of several stores, such as the disks of a pool or the stores of both sites. A frame is read from the
 * first store with an intact copy. Read-only and thread-safe.
 */
public final class StoreSet implements FrameSource, Closeable {
    private final List<StoreReader> readers = new ArrayList<>();
    private final Set<StoreReader> bucketReaders = new HashSet<>();

    /**
     * Reads the stores' indexes.
     *
     * @throws IOException if a folder is not a store
     */
    public StoreSet(List<Path> folders) throws IOException {
        try {
            for (Path folder : folders) {
                LegacyStoreDetector.requireNotLegacy(folder);
                readers.add(new StoreReader(folder));
                if (BucketSettingsFile.read(folder).isPresent()) {
                    bucketReaders.add(readers.getLast());
                }
            }
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /**
     * The backups that the stores have.
     *
     * @param headers newest first. If a job wrote several, the earliest wins, as in a catalog
     * @param damage a message for each unreadable pack or header
     * @param lacksVaultBackups whether a vault was to keep further ones, of unknown clients and times
     */
    public record Listing(List<PieceHeader> headers, List<String> damage, boolean lacksVaultBackups) {}

    public Listing backups() throws IOException {
        List<String> damage = new ArrayList<>();
        boolean lacksVaultBackups = readers.stream().anyMatch(StoreReader::hasLostBackups);
        Map<UUID, PieceHeader> found = new HashMap<>();
        Set<ChunkId> ids = new LinkedHashSet<>();
        for (StoreReader reader : readers) {
            damage.addAll(reader.damageMessages());
            ids.addAll(reader.pieces());
        }
        for (ChunkId id : ids) {
            try {
                PieceHeader header = PieceHeader.parse(read(id));
                if (!header.part()) {
                    found.putIfAbsent(header.record().piece(), header);
                }
            } catch (StoreException e) {
                damage.add("The header of a backup cannot be read: " + ErrorText.of(e));
                lacksVaultBackups |= isInVault(id);
            }
        }
        return new Listing(
                found.values().stream()
                        .sorted(PieceHeader.OLDEST_FIRST.reversed())
                        .toList(),
                damage,
                lacksVaultBackups);
    }

    public boolean isInVault(ChunkId id) {
        return readers.stream().anyMatch(reader -> reader.isVault() && reader.holds(id));
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        ReadPlanner planner = new ReadPlanner(this::planReads);
        for (int i = 0; i < ids.size(); i++) {
            planner.beforeRead(ids.subList(i, ids.size()));
            sink.accept(ids.get(i), read(ids.get(i)));
        }
    }

    /** A frame that several stores have is planned only in the first, where it is read. */
    private int planReads(Collection<ChunkId> ids) {
        int covered = ids.size();
        Collection<ChunkId> rest = ids;
        for (int i = 0; i < readers.size() && !bucketReaders.isEmpty(); i++) {
            StoreReader reader = readers.get(i);
            int planned = reader.planReads(rest);
            covered = planned < rest.size() ? Math.min(covered, planned) : covered;
            if (i + 1 < readers.size()) {
                rest = rest.stream().filter(id -> !reader.holds(id)).toList();
            }
        }
        return covered;
    }

    /** A disk error counts as damage to this frame only. An unreachable bucket is not damage, and aborts the read. */
    private byte[] read(ChunkId id) throws IOException {
        IOException worst = null;
        for (StoreReader reader : readers) {
            try {
                return reader.read(id);
            } catch (StoreException.Missing e) {
                worst = worst == null ? e : worst;
            } catch (StoreException | NoSuchFileException | EOFException e) {
                worst = new StoreException.Corrupt(ErrorText.of(e));
            } catch (IOException e) {
                worst = bucketReaders.contains(reader) ? e : new StoreException.Corrupt(ErrorText.of(e));
            }
        }
        throw Objects.requireNonNull(worst);
    }

    @Override
    public void close() throws IOException {
        for (StoreReader reader : readers) {
            reader.close();
        }
    }
}
