package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** The frames, backups and notes of a vault, loaded from its {@link VaultMirror}. For one thread. */
final class VaultIndex implements Closeable {
    final VaultMirror mirror;
    final ChunkIndex frames;
    final NavigableMap<Integer, VaultMedium.Pack> packs = new TreeMap<>();
    final Set<VaultNote> notes = new HashSet<>();

    /** The backups in each pack that has PIECE frames. Such a pack has nothing else, and one date. */
    final Map<Integer, List<VaultBackup>> backupsByPack = new HashMap<>();

    /** By pack, the PIECE frames that cannot be read. What their backups need is unknown. */
    final Map<Integer, List<ChunkId>> unreadableHeaders = new HashMap<>();

    private final Map<Integer, Long> keptUntil = new HashMap<>();
    private final Map<Integer, Long> doomedAt = new HashMap<>();
    private final Function<CatalogRecord, String> seriesOf;

    VaultIndex(VaultMirror mirror, Function<CatalogRecord, String> seriesOf) throws IOException {
        this.mirror = mirror;
        this.seriesOf = seriesOf;
        this.frames = new ChunkIndex(
                new IndexRunManager(mirror.folder, mirror.id, DiskIo.REAL, _ -> {}),
                mirror.files,
                FolderChunkStore.Options.DEFAULT.runFrames());
        try {
            frames.load(StoreStartupScan.scan(mirror.folder, mirror.files), pack -> {
                if (pack.listing().isEmpty() && pack.fileBytes() > PackFormat.HEADER_BYTES) {
                    mirror.forget(pack.sequence());
                    throw new IOException(
                            mirror.files.indexName(pack.sequence()) + " was damaged, and is fetched again");
                }
                packs.put(
                        pack.sequence(),
                        new VaultMedium.Pack(
                                pack.fileBytes(), Micros.toInstant(mirror.files.writtenMicros(pack.sequence()))));
            });
            frames.publish(frames.size());
            for (int number : frames.pieces().stream().toArray()) {
                addBackup(frames.get(number));
            }
            VaultNote.list(mirror.folder).forEach(this::remember);
            frames.requestMaintenance();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Takes in a PIECE frame whose pack is in the mirror. */
    void addBackup(ChunkIndex.Located at) throws IOException {
        List<VaultBackup> backups = backupsByPack.computeIfAbsent(at.pack(), _ -> new ArrayList<>());
        Optional<PieceHeader> header = header(at);
        header.ifPresentOrElse(
                found -> backups.add(VaultBackup.of(at.id(), found.record(), seriesOf.apply(found.record()))),
                () -> unreadableHeaders
                        .computeIfAbsent(at.pack(), _ -> new ArrayList<>())
                        .add(at.id()));
    }

    private Optional<PieceHeader> header(ChunkIndex.Located at) throws IOException {
        byte[] frame = new byte[at.frameBytes()];
        if (!at.damaged()) {
            mirror.files.read(at.pack(), at.offset(), frame);
        }
        return Frame.id(frame).equals(at.id()) ? Optional.of(PieceHeader.parse(frame)) : Optional.empty();
    }

    Optional<PieceHeader> header(ChunkId id) throws IOException {
        int number = frames.findIntact(id);
        return number < 0 ? Optional.empty() : header(frames.get(number));
    }

    /** Reads a frame from the vault; empty if it is damaged. Any thread may call this. */
    static Optional<byte[]> read(VaultMedium medium, ChunkIndex.Located at) throws IOException {
        return Optional.of(medium.read(at.pack(), at.offset(), at.frameBytes()))
                .filter(frame -> Frame.id(frame).equals(at.id()));
    }

    /** Passes those of these frames on that the vault has intact. */
    void read(VaultMedium medium, Collection<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        Iterator<List<ChunkIndex.Located>> batches = ids.stream()
                .map(frames::findIntact)
                .filter(number -> number >= 0)
                .map(frames::get)
                .gather(Gatherers.windowFixed(8))
                .iterator();
        while (batches.hasNext()) {
            Queue<byte[]> found = new ConcurrentLinkedQueue<>();
            ParallelRequests.forEach(batches.next(), at -> read(medium, at).ifPresent(found::add));
            for (byte[] frame : found) {
                sink.accept(frame);
            }
        }
    }

    private void remember(VaultNote note) {
        notes.add(note);
        switch (note.kind()) {
            case KEEP -> keptUntil.merge(note.pack(), note.value(), Math::max);
            case DOOMED -> doomedAt.merge(note.pack(), note.value(), Math::max);
            case EPOCH -> {}
        }
    }

    /** Takes in a note that the vault has. */
    void add(VaultNote note) throws IOException {
        Files.write(note.fileIn(mirror.folder), new byte[0]);
        remember(note);
    }

    Optional<Instant> keptUntil(int pack) {
        return Optional.ofNullable(keptUntil.get(pack)).map(Instant::ofEpochSecond);
    }

    Optional<Instant> doomedAt(int pack) {
        return Optional.ofNullable(doomedAt.get(pack)).map(Instant::ofEpochSecond);
    }

    /** Whether a new backup may use the frames of a pack. */
    boolean isReliable(int pack) {
        return !doomedAt.containsKey(pack) && !backupsByPack.containsKey(pack);
    }

    /** How many packs have an unreadable PIECE frame of which no pack has an intact copy. */
    int unreadablePacks() {
        Set<ChunkId> readable = unreadableHeaders.isEmpty()
                ? Set.of()
                : backups().stream().map(VaultBackup::header).collect(Collectors.toSet());
        return (int) unreadableHeaders.values().stream()
                .filter(ids -> !readable.containsAll(ids))
                .count();
    }

    /** The PIECE frames of a pack, readable or not. */
    List<ChunkId> headersIn(int pack) {
        return Stream.concat(
                        backupsByPack.getOrDefault(pack, List.of()).stream().map(VaultBackup::header),
                        unreadableHeaders.getOrDefault(pack, List.of()).stream())
                .toList();
    }

    /** Each backup once, with its latest date. */
    List<VaultBackup> backups() {
        Map<ChunkId, VaultBackup> latest = new HashMap<>();
        backupsByPack.forEach((pack, backups) -> backups.forEach(backup -> latest.merge(
                backup.header(),
                backup.withUntil(keptUntil(pack).orElse(Instant.EPOCH)),
                BinaryOperator.maxBy(Comparator.comparing(VaultBackup::until)))));
        return List.copyOf(latest.values());
    }

    /** Forgets a pack that the vault no longer has, and returns its bytes. */
    long remove(int pack) throws IOException {
        BitSet numbers = new BitSet();
        numbers.set(
                frames.firstAfter(new LogPosition(pack, 0)), frames.firstAfter(new LogPosition(pack, Long.MAX_VALUE)));
        var _ = frames.remove(numbers);
        backupsByPack.remove(pack);
        unreadableHeaders.remove(pack);
        mirror.forget(pack);
        return Objects.requireNonNull(packs.remove(pack)).bytes();
    }

    /** The highest number that is or was in use. */
    int lastNumber() {
        return Math.max(
                packs.isEmpty() ? 0 : packs.lastKey(),
                notes.stream().mapToInt(VaultNote::pack).max().orElse(0));
    }

    @Override
    public void close() throws IOException {
        frames.close();
        mirror.files.close();
    }
}
