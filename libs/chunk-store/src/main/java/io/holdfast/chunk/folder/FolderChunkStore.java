package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore.TailEntry;
import io.holdfast.chunk.ChunkStore.Usage;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceCompletenessVerifier;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.PoolMembership;
import io.holdfast.chunk.ReadRepairFrameSource;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcState;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The chunk store in a folder: one append log of frames, kept in the packs of a {@link PackBackend}.
 *
 * <pre>
 * STORE                     which incarnation this is ({@link StoreIdentityFile})
 * LOCK                      held while a process has the store open
 * packs/0000000001.pack     header, then frames ({@link PackFormat})
 * packs/0000000001.idx      what is in it ({@link PackIndexFile}); written when the pack is sealed
 * index/A-B.run             where each id is stored ({@link IndexRunFile}); made from those, and may be deleted
 * BUCKET                    where sealed packs go, if not on the disk ({@link BucketSettingsFile})
 * </pre>
 *
 * <p><b>Appending</b> is the work of {@link PackWriter}. Readers, {@link #missing}, {@link #tail} and
 * acknowledgements see a frame only after a {@link #sync}. A full disk throws {@link
 * StoreException.Full}, and the store works on when there is space. After any other failed write the
 * store refuses to write, with {@link StoreException.Failed}, until it is opened again; reads go on.
 *
 * <p><b>Opening</b> reads the indexes that no run has, and scans packs that have none: the last one, and those of a
 * crash. What was appended after the last sync and is whole is kept and fsynced; a torn tail is cut
 * off; damage before whole frames is kept, named ({@link #findings}) and counts as missing. Frames are stored in arrival
 * order, so a NODE may precede its children or lack them.
 *
 * <p><b>Damage</b> found by {@link #read} makes a frame count as missing, so that sending it again,
 * from an agent or the other site, repairs the store: the log then holds the id twice, and the later
 * one counts.
 *
 * <p><b>Sweeping.</b> {@link #missing}, {@link #append} and {@link #commitPiece} pin what they find for
 * their session and resurrect it if it is a fossil, under the collector's monitor, as a sweep deletes.
 * A removed frame leaves its pack's index, and its bytes may become a hole of the file; no other
 * frame moves, so positions keep their meaning and readers are not disturbed. All operations may run concurrently; see the
 * table in {@code FORMAT.md}.
 */
public final class FolderChunkStore implements CollectableStore {

    /**
     * A store's settings, which may change between openings.
     *
     * @param packBytes a pack that would grow beyond it is sealed and a new one begun; a larger frame
     *     gets a pack of its own. 4 KiB to 1 GiB
     * @param collection the garbage collector's timing
     */
    public record Options(int packBytes, GcState.Config collection) {
        /** Packs of 256 MiB. */
        public static final Options DEFAULT = new Options(256 << 20);

        /** Uses the default garbage collection timing. */
        public Options(int packBytes) {
            this(packBytes, GcState.Config.DEFAULT);
        }

        /** The number of frames per index run: 131,072 with the default pack size. */
        int runFrames() {
            return Math.max(16, packBytes >> 11);
        }

        public Options {
            if (packBytes < 4096 || packBytes > 1 << 30) {
                throw new IllegalArgumentException("packBytes " + packBytes + "; expected 4096 to 1073741824");
            }
        }
    }

    /** The name prefix of the files in a store's folder that hold its node's copy of the cluster state. */
    public static final String STATE_FILE_PREFIX = "RECORD";

    /** The name prefix of the files, in a store's folder and beside its packs, that hold the MBR and the sealed recovery keys. */
    public static final String KEYS_FILE_PREFIX = "KEYS";

    private final PackBackend backend;
    private final UUID incarnation;
    private final List<StartupScanFinding> findings;
    private final ChunkIndex index;
    private final FileStore fileStore;
    private final PieceCompletenessVerifier verifier = new PieceCompletenessVerifier();
    private final FolderGcExecutor collector;
    private final FrameReader reader;
    private final PackWriter writer;
    private final Optional<BucketUploader> bucketUploader;

    private final EarlyEventBuffer indexEvents = new EarlyEventBuffer();

    private volatile @Nullable FrameRepairer repairer;
    private volatile PoolMembership poolMembership = PoolMembership.NONE;

    /**
     * Opens the store in {@code folder}, or makes one when the folder is absent or empty.
     *
     * @throws StoreException.Corrupt when it is no store of a version known here, or holds packs of
     *     another store
     * @throws StoreException.Failed when another process has it open
     */
    public static FolderChunkStore open(Path folder, Options options) throws IOException {
        return open(folder, options, DiskIo.REAL);
    }

    static FolderChunkStore open(Path folder, Options options, DiskIo disk) throws IOException {
        return open(folder, options, disk, Bucket.Opener.INSTALLED, InstantSource.system());
    }

    static FolderChunkStore open(
            Path folder, Options options, DiskIo disk, Bucket.Opener bucketOpener, InstantSource clock)
            throws IOException {
        LegacyStoreDetector.requireNotLegacy(folder);
        if (VaultMarker.isIn(folder)) {
            throw new StoreException.ReadOnly(
                    "Refused store %s: it is a vault, which no node may take over. See: holdfast recover --help"
                            .formatted(folder));
        }
        FolderPackBackend files = new FolderPackBackend(folder, disk);
        files.create();
        StoreLock storeLock = StoreLock.acquire(folder);
        try {
            Files.deleteIfExists(folder.resolve(StoreIdentityFile.FILE_NAME + DiskIo.TEMP_SUFFIX));
            files.deleteTempFiles();
            removeManifestCopies(folder.resolve("nodes"));
            PackBackend backend = BucketSettingsFile.openBackend(folder, disk, bucketOpener, clock);
            return new FolderChunkStore(folder, backend, options, disk, storeLock);
        } catch (IOException | RuntimeException e) {
            storeLock.close();
            throw e;
        }
    }

    /** Release 0.2 kept a second copy of every manifest in this folder. Any other file in it stays. */
    private static void removeManifestCopies(Path nodes) {
        try {
            for (int pack : PackFormat.listPackNumbers(nodes, ".nodes")) {
                Files.deleteIfExists(nodes.resolve(PackFormat.fileName(pack, ".nodes")));
            }
            if (Files.isDirectory(nodes, LinkOption.NOFOLLOW_LINKS)) {
                Files.delete(nodes);
            }
        } catch (IOException e) {
            // Nothing reads what is left, and "gc --dry-run" lists it as not of the store.
        }
    }

    /**
     * Reads the store's id without opening it; empty if {@link #open} would create a new store.
     *
     * @throws StoreException.Corrupt as {@link #open}
     */
    public static Optional<UUID> findIncarnation(Path folder) throws IOException {
        Optional<UUID> named = StoreIdentityFile.read(folder);
        if (named.isPresent()) {
            return named;
        }
        try (PackBackend backend = BucketSettingsFile.openBackend(folder)) {
            return StoreStartupScan.scan(folder, backend).incarnation();
        }
    }

    /**
     * The frames in a store's folder, read from the pack indexes without opening the store: for
     * comparing stores whose processes are gone, or are running. Nothing is changed. A running
     * store's frames that are not yet durable may be listed.
     */
    public static List<TailEntry> readInventory(Path folder) throws IOException {
        List<TailEntry> inventory = new ArrayList<>();
        try (PackBackend backend = BucketSettingsFile.openBackend(folder)) {
            StoreStartupScan.scan(folder, backend).load(List.of(), pack -> {
                for (PackIndexFile.Entry entry : pack.entries()) {
                    inventory.add(toTailEntry(
                            new ChunkIndex.Located(
                                    0,
                                    entry.id(),
                                    entry.kind(),
                                    pack.sequence(),
                                    entry.offset(),
                                    entry.frameBytes(),
                                    entry.damaged()),
                            backend));
                }
            });
        }
        return inventory;
    }

    /** @throws IOException if the store is open in any process, or the folder is not writable */
    public static void requireUnused(Path folder) throws IOException {
        StoreLock.acquire(folder).close();
    }

    private FolderChunkStore(Path folder, PackBackend backend, Options options, DiskIo disk, StoreLock storeLock)
            throws IOException {
        this.backend = backend;
        this.fileStore = Files.getFileStore(folder);
        StoreStartupScan scan = StoreStartupScan.scan(folder, backend);
        this.incarnation = scan.incarnation().orElseGet(UUID::randomUUID);
        IndexRunManager runs = new IndexRunManager(folder, incarnation, disk, indexEvents);
        this.index = new ChunkIndex(runs, backend, options.runFrames());
        this.reader = new FrameReader(folder, index, backend, verifier);
        this.collector = new FolderGcExecutor(index, verifier, this::read, folder, backend, options.collection());
        if (!scan.hasStoreFile()) {
            StoreIdentityFile.write(disk, folder, incarnation);
        }
        var packBytes = backend instanceof BucketPackBackend
                ? Math.min(options.packBytes(), BucketSettingsFile.PACK_BYTES)
                : options.packBytes();
        this.writer = new PackWriter(folder, backend, incarnation, packBytes, index, collector, storeLock);
        this.bucketUploader = backend instanceof BucketPackBackend bucketBackend
                ? Optional.of(new BucketUploader(
                        folder, disk, bucketBackend, writer, new ObjectLockPlanner(index, this::read, backend)))
                : Optional.empty();
        try {
            writer.recover(scan);
        } catch (IOException | RuntimeException e) {
            index.close();
            throw e;
        }
        this.findings = scan.findings();
    }

    /**
     * Sets the listener, called from any thread, for index runs that are rebuilt or cannot be written. No data is lost, but the
     * disk may be failing. Events since opening are delivered immediately.
     */
    public void setIndexListener(Consumer<String> listener) {
        indexEvents.setListener(listener);
    }

    void awaitIndexMaintenance() throws InterruptedException {
        index.awaitMaintenance();
    }

    /** Returns empty for a store without a bucket. */
    public Optional<BucketUploader> bucketUploader() {
        return bucketUploader;
    }

    /** Returns the problems that opening found and handled, oldest pack first; empty after a clean close. */
    public List<StartupScanFinding> findings() {
        return findings;
    }

    @Override
    public UUID incarnation() {
        return incarnation;
    }

    @Override
    public BitSet missing(UUID session, List<ChunkId> ids) {
        BitSet missing = new BitSet(ids.size());
        for (int i = 0; i < ids.size(); i++) {
            int number = index.findDurable(ids.get(i));
            missing.set(i, number < 0 || !collector.pin(session, number));
        }
        return missing;
    }

    @Override
    public boolean append(UUID session, byte[] frame, int offset, int length) throws IOException {
        FrameKind kind = requireNoPiece(frame, offset, length);
        return writer.append(session, kind, frame, offset, length).isNew();
    }

    private static FrameKind requireNoPiece(byte[] frame, int offset, int length) throws StoreException.Corrupt {
        FrameKind kind = Frame.parse(frame, offset, length).kind();
        if (kind == FrameKind.PIECE) {
            throw new IllegalArgumentException("A PIECE enters by commitPiece, not by append");
        }
        return kind;
    }

    @Override
    public LogPosition sync() throws IOException {
        return writer.sync();
    }

    @Override
    public void checkPacks() throws IOException {
        writer.checkOpenPacks();
        backend.refresh();
        int end = index.durableCount();
        for (int first = 0; first < end; ) {
            int pack = index.pack(first);
            int next = Math.min(end, index.firstAfter(new LogPosition(pack, Long.MAX_VALUE)));
            for (int n = index.firstAfter(new LogPosition(pack, packLengthOrZero(pack))); n < next; n++) {
                if (index.markDamaged(n)) {
                    verifier.invalidate();
                }
            }
            first = next;
        }
    }

    private long packLengthOrZero(int pack) throws IOException {
        try {
            return backend.length(pack);
        } catch (NoSuchFileException e) {
            return 0;
        }
    }

    @Override
    public Optional<String> failure() {
        return writer.failure().or(this::diskFailure);
    }

    /** Probes the disk for a failure. An unreachable disk appears full, so no write gets far enough to report it. */
    private Optional<String> diskFailure() {
        try {
            var _ = fileStore.getUsableSpace();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("its disk cannot be reached: " + e.getMessage());
        }
    }

    @Override
    public List<ChunkId> commitPiece(UUID session, byte[] pieceFrame) throws IOException {
        PieceHeader piece = PieceHeader.parse(pieceFrame);
        sync();
        List<ChunkId> missing = verifier.findMissing(piece.root(), new View(session));
        if (missing.isEmpty()) {
            new View(session).appendPiece(pieceFrame);
        }
        return missing;
    }

    @Override
    public ClientVisibleFrames.Frames frames(UUID session) {
        return new View(session);
    }

    @Override
    public ClientVisibleFrames.Frames framesWithRepair(UUID session, FrameRepairer.Budget budget) {
        FrameRepairer currentRepairer = repairer;
        ClientVisibleFrames.Frames view = frames(session);
        return currentRepairer == null ? view : new ReadRepairFrameSource(view, currentRepairer, budget);
    }

    /** Sets the repairer for damage that {@link #framesWithRepair} finds. */
    public void setRepairer(FrameRepairer newRepairer) {
        repairer = newRepairer;
    }

    @Override
    public void begin(UUID session) {
        collector.begin(session);
    }

    @Override
    public void release(UUID session) {
        collector.release(session);
    }

    @Override
    public List<GcEffect> runMarkPhase(GcEvent.Order order, Set<ChunkId> expiredPieces, EndedJobPieces endedJobPieces)
            throws IOException {
        PoolMembership.Marking marking = poolMembership.beforeMark(expiredPieces, endedJobPieces);
        return marking instanceof PoolMembership.Later later
                ? List.of(new GcEffect.Wait(later.reasons()))
                : collector.mark(order, expiredPieces, endedJobPieces, marking);
    }

    public void setPoolMembership(PoolMembership pool) {
        poolMembership = pool;
    }

    @Override
    public PoolMembership poolMembership() {
        return poolMembership;
    }

    /** Seals the tail first, and works on later packs before earlier ones. */
    @Override
    public List<GcEffect> sweep(GcEvent.Order order, GcEvent.SyncState standing) throws IOException {
        if (collector.canSweep(order, standing)) {
            writer.seal();
        }
        return collector.sweep(order, standing);
    }

    @Override
    public long damagedFrames() {
        return index.unrepairedCount();
    }

    @Override
    public long totalDamagedFrames() {
        return index.damagedFrames().cardinality();
    }

    @Override
    public GcProgress gcProgress() {
        return collector.progress.snapshot();
    }

    @Override
    public GcStatus gcStatus() {
        return collector.status();
    }

    @Override
    public GcPlan explain(GcEvent.Order order, GcEvent.SyncState standing, GcPlan.Fates fates) throws IOException {
        return collector.explain(order, standing, fates);
    }

    @Override
    public byte[] read(ChunkId id) throws IOException {
        return reader.read(id);
    }

    @Override
    public int planReads(Collection<ChunkId> ids) {
        return backend.planReads(ids, index);
    }

    @Override
    public boolean holds(ChunkId id) {
        return index.findDurable(id) >= 0;
    }

    @Override
    public boolean holdsPiece(ChunkId id) {
        int number = index.findDurable(id);
        return number >= 0 && index.kind(number) == FrameKind.PIECE;
    }

    @Override
    public LogPosition durableEnd() {
        return writer.durableEnd();
    }

    @Override
    public List<TailEntry> tail(LogPosition from, int maxFrames) {
        List<TailEntry> tail = new ArrayList<>();
        int end = index.durableCount();
        for (int i = index.firstAfter(from); i < end && tail.size() < maxFrames; i++) {
            ChunkIndex.Located at = index.isRemoved(i) ? null : index.getIfPresent(i);
            if (at != null) {
                tail.add(toTailEntry(at, backend));
            }
        }
        return tail;
    }

    @Override
    public LogRange measureRange(LogPosition from, LogPosition to) {
        return index.measureRange(from, to);
    }

    private static TailEntry toTailEntry(ChunkIndex.Located at, PackBackend backend) {
        return new TailEntry(
                at.id(),
                at.kind(),
                at.frameBytes(),
                at.endPosition(),
                at.damaged()
                        ? Optional.of("damaged in %s at offset %s".formatted(backend.packName(at.pack()), at.offset()))
                        : Optional.empty());
    }

    @Override
    public List<TailEntry> pieces() {
        return index.pieces().stream()
                .mapToObj(index::getIfPresent)
                .filter(Objects::nonNull)
                .map(at -> toTailEntry(at, backend))
                .toList();
    }

    @Override
    public List<TailEntry> newestPieces(int limit) {
        BitSet pieces = index.pieces();
        return IntStream.iterate(
                        pieces.previousSetBit(index.durableCount() - 1), n -> n >= 0, n -> pieces.previousSetBit(n - 1))
                .mapToObj(index::getIfPresent)
                .filter(Objects::nonNull)
                .limit(limit)
                .map(at -> toTailEntry(at, backend))
                .toList()
                .reversed();
    }

    @Override
    public List<TailEntry> pieces(LogPosition from, int limit) {
        int first = index.firstAfter(from);
        int end = index.durableCount();
        if (first >= end) {
            return List.of();
        }
        return index.pieces().stream()
                .filter(n -> n >= first && n < end)
                .mapToObj(index::getIfPresent)
                .filter(Objects::nonNull)
                .limit(limit)
                .map(at -> toTailEntry(at, backend))
                .toList();
    }

    @Override
    public Usage usage() {
        long free;
        long disk = 0;
        try {
            free = fileStore.getUsableSpace();
            disk = fileStore.getTotalSpace();
        } catch (IOException e) {
            free = 0; // an unreachable disk counts as full
        }
        return writer.usage(free, disk);
    }

    /**
     * Syncs and unlocks the folder. The last pack stays unsealed, to be appended to after the next open. A failed store is not
     * synced.
     */
    @Override
    public void close() throws IOException {
        bucketUploader.ifPresent(BucketUploader::close);
        writer.close();
    }

    /** Closes all files without syncing, as a process exit would. */
    void abandon() throws IOException {
        bucketUploader.ifPresent(BucketUploader::close);
        writer.closeWithoutSync();
    }

    /** A session's access to the durable, undamaged frames. A repaired frame keeps its original number. */
    private final class View implements ClientVisibleFrames.Frames {
        private final UUID session;

        View(UUID session) {
            this.session = session;
        }

        @Override
        public int append(byte[] frame, int offset, int length) throws IOException {
            FrameKind kind = requireNoPiece(frame, offset, length);
            return index.originalNumber(
                    writer.append(session, kind, frame, offset, length).number());
        }

        @Override
        public void appendPiece(byte[] frame) throws IOException {
            writer.append(session, FrameKind.PIECE, frame, 0, frame.length);
            sync();
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            return FolderChunkStore.this.read(id);
        }

        @Override
        public Optional<byte[]> readUnverified(ChunkId id) throws IOException {
            return reader.readUnverified(id);
        }

        @Override
        public long generation() {
            return verifier.generation();
        }

        @Override
        public long pinBytes() {
            return collector.pinBytes(session);
        }

        @Override
        public int find(ChunkId id) {
            int number = index.findDurable(id);
            return number < 0 ? -1 : index.originalNumber(number);
        }

        @Override
        public int findIncludingDamaged(ChunkId id) {
            int number = index.findIncludingDamaged(id);
            return number < 0 ? -1 : index.originalNumber(number);
        }

        @Override
        public int number(ChunkId id) {
            int number = index.findDurable(id);
            return number >= 0 && collector.pin(session, number) ? index.originalNumber(number) : -1;
        }

        @Override
        public ChunkId id(int number) {
            return index.get(number).id();
        }

        @Override
        public FrameKind kind(int number) {
            return index.kind(number);
        }
    }
}
