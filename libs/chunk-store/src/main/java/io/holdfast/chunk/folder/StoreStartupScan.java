package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.IndexRunFile.Listing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Gatherers;

/**
 * Scans a store's {@link PackBackend} and reports the recovery actions needed, without changing anything. Loads one pack at a time,
 * since the index entries of all packs may not fit in memory.
 */
final class StoreStartupScan {
    /** How much of an index's end is read to compare it with a run. Reading less would be no faster. */
    private static final int INDEX_END_BYTES = 4096;

    private static final int PACKS_PER_BATCH = 64;
    private static final int MAX_CONCURRENT_READERS = 12;

    private final Path folder;
    private final PackBackend backend;
    private final List<StartupScanFinding> findings = new ArrayList<>();
    private final Set<Integer> keptPacks;
    private final SortedSet<Integer> packs;
    private final SortedSet<Integer> indexes;
    private final Set<Integer> packsWithBadHeader = new HashSet<>();
    private final NavigableMap<Integer, Integer> stampsByPack = new TreeMap<>();
    private final boolean hasStoreFile;
    private Optional<UUID> incarnation;

    /**
     * A scanned pack.
     *
     * @param end the end of the last intact frame; any further bytes are a torn tail
     * @param listing present if its index is intact
     * @param inRun whether a run covers the pack, in which case {@code entries} is empty
     * @param appendable whether it is unsealed and undamaged
     */
    record Pack(
            int sequence,
            List<PackIndexFile.Entry> entries,
            long end,
            long fileBytes,
            Optional<Listing> listing,
            boolean inRun,
            boolean appendable) {
        /** For a pack that was written whole, and so can have no torn tail. */
        boolean namesAllFrames() {
            return end <= fileBytes && (listing.isPresent() || (appendable && end == fileBytes && !entries.isEmpty()));
        }
    }

    /** Receives the packs, oldest first. */
    interface PackConsumer {
        void accept(Pack pack) throws IOException;
    }

    private StoreStartupScan(Path folder, PackBackend backend) throws IOException {
        this.folder = folder;
        this.backend = backend;
        this.incarnation = StoreIdentityFile.read(folder);
        this.hasStoreFile = incarnation.isPresent();
        // The notes first, since a vault's writer adds a pack before its note.
        this.keptPacks = VaultMarker.isIn(folder) ? VaultNote.keptPacks(folder, Instant.now()) : Set.of();
        this.packs = backend.packs();
        this.indexes = backend.indexes();
    }

    /**
     * Reads the names and headers of all packs.
     *
     * @throws StoreException.Corrupt if a pack belongs to another store, or the store's id cannot be determined
     */
    static StoreStartupScan scan(Path folder, PackBackend backend) throws IOException {
        StoreStartupScan found = new StoreStartupScan(folder, backend);
        List<Integer> packs = List.copyOf(found.packs);
        Iterator<Optional<PackFormat.Header>> headers =
                readEach(packs, found::readHeader).iterator();
        for (int pack : packs) {
            if (!found.checkHeader(pack, headers.next())) {
                found.packsWithBadHeader.add(pack);
            }
        }
        for (int pack : found.indexes) {
            if (found.incarnation.isEmpty()) {
                PackIndexFile.parse(backend.index(pack), backend.indexName(pack))
                        .ifPresent(content -> found.adoptIncarnation(content.incarnation()));
            }
        }
        if (found.incarnation.isEmpty() && !found.packs.isEmpty()) {
            throw new StoreException.Corrupt(
                    "Refused store %s: it has packs, but neither a file STORE nor a whole pack header says which incarnation it is"
                            .formatted(folder));
        }
        return found;
    }

    /** Returns the store's id; empty for a new store. */
    Optional<UUID> incarnation() {
        return incarnation;
    }

    boolean hasStoreFile() {
        return hasStoreFile;
    }

    /** Highest number of a pack that is or was here; 0 when there was none. */
    int lastSequence() {
        int pack = packs.isEmpty() ? 0 : packs.last();
        int index = indexes.isEmpty() ? 0 : indexes.last();
        return Math.max(pack, index);
    }

    /** The stamp in a pack's header; where that is lost, in the last whole header before it. */
    int stamp(int sequence) {
        Map.Entry<Integer, Integer> known = stampsByPack.floorEntry(sequence);
        return known == null ? PackFormat.NO_STAMP : known.getValue();
    }

    /** Returns the problems that {@link #load} found. */
    List<StartupScanFinding> findings() {
        return List.copyOf(findings);
    }

    /** Whether the listings cover a contiguous range of the store's packs, each with its current index and length. */
    boolean matchesListings(List<Listing> listed) throws IOException {
        List<Integer> numbers = listed.stream().map(Listing::pack).toList();
        int first = numbers.getFirst();
        if (!packs.contains(first)
                || !packs.tailSet(first).stream().limit(numbers.size()).toList().equals(numbers)
                || !indexes.containsAll(numbers)) {
            return false;
        }
        return !readEach(listed, this::matchesListing).contains(false);
    }

    private boolean matchesListing(Listing listed) throws IOException {
        byte[] end = backend.indexEnd(listed.pack(), INDEX_END_BYTES);
        return PackIndexFile.digest(end) == listed.digest()
                && backend.length(listed.pack()) == listed.fileBytes()
                && (end.length == INDEX_END_BYTES
                        || PackIndexFile.parse(end, backend.indexName(listed.pack()))
                                .isPresent());
    }

    /** A small read of one pack. */
    private interface PackRead<P, T> {
        T read(P pack) throws IOException;
    }

    /** Reads many packs concurrently, since each read waits for the disk. The results are in input order. */
    private static <P, T> List<T> readEach(List<P> packs, PackRead<P, T> reader) throws IOException {
        Function<List<P>, List<T>> ofSome = some -> {
            List<T> answers = new ArrayList<>();
            try {
                for (P pack : some) {
                    answers.add(reader.read(pack));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return answers;
        };
        try {
            return packs.size() <= PACKS_PER_BATCH
                    ? ofSome.apply(packs)
                    : packs.stream()
                            .gather(Gatherers.windowFixed(PACKS_PER_BATCH))
                            .gather(Gatherers.mapConcurrent(MAX_CONCURRENT_READERS, ofSome))
                            .flatMap(List::stream)
                            .toList();
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /**
     * Rereads a pack's index.
     *
     * @throws IOException if it is damaged or does not match the listing
     */
    static List<PackIndexFile.Entry> readEntries(PackBackend backend, Listing listed) throws IOException {
        byte[] bytes = backend.index(listed.pack());
        String name = backend.indexName(listed.pack());
        PackIndexFile.Content index = PackIndexFile.parse(bytes, name)
                .filter(_ -> PackIndexFile.digest(bytes) == listed.digest())
                .orElseThrow(() -> new IOException(name + " is damaged, or was replaced"));
        return markTruncated(index, listed.fileBytes());
    }

    /**
     * Reads every pack's index, or the pack where that is missing.
     *
     * @param inRuns packs covered by valid runs, which are not read
     */
    void load(List<Listing> inRuns, PackConsumer consumer) throws IOException {
        Map<Integer, Listing> listed = new HashMap<>();
        inRuns.forEach(one -> listed.put(one.pack(), one));
        SortedSet<Integer> lost = new TreeSet<>(keptPacks);
        for (int pack : packs) {
            Listing one = listed.get(pack);
            Pack loaded = one == null ? load(pack, pack == packs.last()) : indexedPack(one, List.of(), true);
            if (loaded.namesAllFrames()) {
                lost.remove(pack);
            }
            consumer.accept(loaded);
        }
        lost.forEach(pack -> addFinding(
                StartupScanFinding.Kind.BACKUPS_LOST,
                "the vault has lost backups that it was to keep: pack %d is gone or damaged".formatted(pack)));
        Set<Integer> known = new HashSet<>(packs);
        indexes.forEach(sequence -> {
            if (known.add(sequence)) {
                addFinding(
                        StartupScanFinding.Kind.PACK_LOST,
                        "the pack of %s is gone; its chunks count as missing".formatted(backend.indexName(sequence)));
            }
        });
        // A vault skips numbers, and deletes whole packs. Its notes tell which it must have.
        int first = VaultMarker.isIn(folder)
                ? lastSequence()
                : known.stream().mapToInt(Integer::intValue).min().orElse(1);
        for (int sequence = first; sequence < lastSequence(); sequence++) {
            if (!known.contains(sequence)) {
                addFinding(
                        StartupScanFinding.Kind.PACK_LOST,
                        backend.packName(sequence) + " and its index are gone; its chunks count as missing");
            }
        }
        if (!hasStoreFile && incarnation.isPresent()) {
            addFinding(
                    StartupScanFinding.Kind.STORE_FILE_REBUILT,
                    folder.resolve(StoreIdentityFile.FILE_NAME) + " was gone; the packs say " + incarnation.get());
        }
    }

    private Pack load(int sequence, boolean last) throws IOException {
        String name = backend.packName(sequence);
        boolean hasIndex = indexes.contains(sequence);
        boolean headerWhole = !packsWithBadHeader.contains(sequence);
        long fileBytes = backend.length(sequence);
        byte[] bytes = hasIndex ? backend.index(sequence) : new byte[0];
        Optional<PackIndexFile.Content> index = parseValidIndex(sequence, bytes);
        if (index.isPresent()) {
            List<PackIndexFile.Entry> entries = markTruncated(index.get(), fileBytes);
            long digest = PackIndexFile.digest(bytes);
            long packBytes = index.get().packBytes();
            return indexedPack(Listing.of(sequence, entries, packBytes, fileBytes, digest), entries, false);
        }
        PackScanner.Scan scan = PackScanner.scan(backend, sequence, stamp(sequence));
        if (scan.entries().isEmpty() && scan.holes().isEmpty() && !headerWhole && last) {
            // A crash during creation: the pack never held a durable frame and will be recreated.
            addFinding(StartupScanFinding.Kind.TORN_TAIL, name + " was never finished; it holds nothing");
            return new Pack(sequence, List.of(), 0, fileBytes, Optional.empty(), false, true);
        }
        if (hasIndex || !last) {
            addFinding(
                    StartupScanFinding.Kind.INDEX_REBUILT,
                    "the index of %s%s; built again from %s frames"
                            .formatted(
                                    name,
                                    hasIndex ? " was damaged" : " was missing",
                                    scan.entries().size()));
        }
        if (!headerWhole) {
            addFinding(StartupScanFinding.Kind.DAMAGE, "the header of " + name + " is damaged");
        }
        for (PackScanner.Hole hole : scan.holes()) {
            addFinding(
                    StartupScanFinding.Kind.DAMAGE,
                    "%s is damaged from offset %d to %d; the chunks there count as missing"
                            .formatted(name, hole.from(), hole.to()));
        }
        if (scan.end() < scan.fileBytes()) {
            addFinding(
                    StartupScanFinding.Kind.TORN_TAIL,
                    "%s: %d bytes after offset %d are no whole frame; cut off"
                            .formatted(name, scan.fileBytes() - scan.end(), scan.end()));
        }
        return new Pack(
                sequence,
                scan.entries(),
                scan.end(),
                fileBytes,
                Optional.empty(),
                false,
                headerWhole && scan.holes().isEmpty());
    }

    private Pack indexedPack(Listing listing, List<PackIndexFile.Entry> entries, boolean inRun) {
        int sequence = listing.pack();
        long end = listing.packBytes();
        long fileBytes = listing.fileBytes();
        if (packsWithBadHeader.contains(sequence)) {
            addFinding(StartupScanFinding.Kind.DAMAGE, "the header of " + backend.packName(sequence) + " is damaged");
        }
        if (fileBytes != end) {
            addFinding(
                    StartupScanFinding.Kind.DAMAGE,
                    "%s has %d bytes, its index says %d; chunks beyond its end count as missing"
                            .formatted(backend.packName(sequence), fileBytes, end));
        }
        return new Pack(sequence, entries, end, fileBytes, Optional.of(listing), inRun, false);
    }

    private static List<PackIndexFile.Entry> markTruncated(PackIndexFile.Content index, long fileBytes) {
        return index.entries().stream()
                .map(entry -> markTruncated(entry, fileBytes))
                .toList();
    }

    private static PackIndexFile.Entry markTruncated(PackIndexFile.Entry entry, long fileBytes) {
        return (long) entry.offset() + entry.frameBytes() <= fileBytes
                ? entry
                : new PackIndexFile.Entry(entry.id(), entry.kind(), entry.offset(), entry.frameBytes(), true);
    }

    private Optional<PackIndexFile.Content> parseValidIndex(int sequence, byte[] bytes) throws IOException {
        Optional<PackIndexFile.Content> index = PackIndexFile.parse(bytes, backend.indexName(sequence));
        return index.filter(content -> content.sequence() == sequence && isWellFormed(content))
                .filter(content -> incarnation.equals(Optional.of(content.incarnation())));
    }

    /** Whether the entries are ascending, do not overlap and fit in the pack. */
    private static boolean isWellFormed(PackIndexFile.Content index) {
        long end = PackFormat.HEADER_BYTES;
        for (PackIndexFile.Entry entry : index.entries()) {
            if (entry.offset() < end + PackFormat.RECORD_HEADER_BYTES
                    || entry.frameBytes() <= 0
                    || entry.frameBytes() > io.holdfast.chunk.Frame.MAX_BYTES) {
                return false;
            }
            end = (long) entry.offset() + entry.frameBytes();
        }
        return end <= index.packBytes() && index.packBytes() <= Integer.MAX_VALUE;
    }

    private void adoptIncarnation(UUID found) {
        if (incarnation.isEmpty()) {
            incarnation = Optional.of(found);
        }
    }

    /** Returns empty if the header is damaged or incomplete. */
    private Optional<PackFormat.Header> readHeader(int sequence) throws IOException {
        byte[] bytes = new byte[PackFormat.HEADER_BYTES];
        try (PackBackend.Reader file = backend.open(sequence)) {
            if (file.length() < bytes.length) {
                return Optional.empty();
            }
            file.read(0, bytes, bytes.length);
        }
        return PackFormat.parseHeader(bytes, backend.packName(sequence));
    }

    /**
     * @return whether the header is intact
     * @throws StoreException.Corrupt if the pack belongs to another store
     */
    private boolean checkHeader(int sequence, Optional<PackFormat.Header> header) throws IOException {
        if (header.isEmpty()) {
            return false;
        }
        adoptIncarnation(header.get().incarnation());
        if (!incarnation.equals(Optional.of(header.get().incarnation()))
                || header.get().sequence() != sequence) {
            throw new StoreException.Corrupt(
                    "Refused store %s: %s is pack %d of store %s, not pack %d of store %s; move it away"
                            .formatted(
                                    folder,
                                    backend.packName(sequence),
                                    header.get().sequence(),
                                    header.get().incarnation(),
                                    sequence,
                                    incarnation.map(UUID::toString).orElse("?")));
        }
        stampsByPack.put(sequence, header.get().stamp());
        return true;
    }

    private void addFinding(StartupScanFinding.Kind kind, String message) {
        findings.add(new StartupScanFinding(kind, message));
    }
}
