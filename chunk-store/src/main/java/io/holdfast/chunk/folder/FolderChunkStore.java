package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.ClosureProof;
import io.holdfast.chunk.CollectedStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.MendedFrames;
import io.holdfast.chunk.Mender;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.EndedJobs;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcState;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The chunk store in a folder: one append log of frames, kept in the packs of a {@link PackHome}.
 *
 * <pre>
 * STORE                     which incarnation this is ({@link StoreFile})
 * LOCK                      held while a process has the store open
 * packs/0000000001.pack     header, then frames ({@link PackFormat})
 * packs/0000000001.idx      what is in it ({@link PackIndexFile}); written when the pack is sealed
 * </pre>
 *
 * <p><b>Appending.</b> {@link #append} hashes and checks a frame outside the lock and writes it to the
 * tail pack under it; the file's page cache is the buffer. {@link #sync} lets one of all waiting
 * callers fsync for them, then publishes the frames: readers, {@link #missing}, {@link #tail} and
 * acknowledgements see only what is published. An id that is being written by another session is not
 * written again: the second append answers false, and its sync covers the first one's frame. A pack
 * that would outgrow {@link Options#packBytes} is rolled: the next sync fsyncs it, writes its index,
 * and only then fsyncs the new pack, so that frames become durable in the order of the log.
 *
 * <p><b>Disk full.</b> The part of the frame that was written is cut off again and {@link
 * StoreException.Full} thrown; frames appended before stay, and the store works on when there is space.
 *
 * <p><b>Other errors.</b> After a failed fsync the kernel may have dropped the pages and call them
 * clean, so the file cannot be believed any more. The store then cuts the tail back to what was durable
 * (best effort) and refuses every append, sync and commit with {@link StoreException.Failed} until it
 * is opened again; reads go on. It does not go on with a new pack by itself: frames of other sessions,
 * appended and not yet synced, are gone, and their next sync must not succeed.
 *
 * <p><b>Opening</b> reads the indexes, and scans packs that have none: the last one, and those of a
 * crash. What was appended after the last sync and is whole is kept and fsynced; a torn tail is cut
 * off; damage before whole frames is kept, named ({@link #findings}) and counts as missing. So children
 * stand before their parents in the log, except where damage or a power loss took a child whose parent
 * no piece refers to, or that was repaired later.
 *
 * <p><b>Damage</b> found by {@link #read} makes a frame count as missing, so that sending it again,
 * from an agent or the other site, repairs the store: the log then holds the id twice, and the later
 * one counts.
 *
 * <p><b>Sweeping.</b> {@link #missing}, {@link #append} and {@link #commitPiece} pin what they find for
 * their session and resurrect it if it is a fossil, under the collector's monitor, as a sweep deletes.
 * A removed frame leaves its pack's index, and its bytes may become a hole of the file; no other
 * frame moves, so positions keep their meaning and readers are not disturbed. Which operations may run beside each other: all; the table is in {@code FORMAT.md}.
 */
public final class FolderChunkStore implements CollectedStore {

    /**
     * How a store is kept; may change between two openings.
     *
     * @param packBytes a pack that would grow beyond it is sealed and a new one begun; a larger frame
     *     gets a pack of its own. 4 KiB to 1 GiB
     * @param collection how patient its collector is
     */
    public record Options(int packBytes, GcState.Config collection) {
        /** Packs of 256 MiB. */
        public static final Options DEFAULT = new Options(256 << 20);

        /** The usual patience. */
        public Options(int packBytes) {
            this(packBytes, GcState.Config.DEFAULT);
        }

        /** Checks the range. */
        public Options {
            if (packBytes < 4096 || packBytes > 1 << 30) {
                throw new IllegalArgumentException(
                        "packBytes " + packBytes + "; expected 4096 to 1073741824");
            }
        }
    }

    /** A pack that is being written, or waits for its index. Guarded by {@link #lock}. */
    private static final class OpenPack {
        final int sequence;
        final String name;
        final PackHome.Appender file;
        final List<PackIndexFile.Entry> entries;
        long end;
        long durableEnd;

        OpenPack(
                int sequence,
                String name,
                PackHome.Appender file,
                List<PackIndexFile.Entry> entries,
                long end,
                long durableEnd) {
            this.sequence = sequence;
            this.name = name;
            this.file = file;
            this.entries = new ArrayList<>(entries);
            this.end = end;
            this.durableEnd = durableEnd;
        }
    }

    private final Path folder;
    private final PackHome home;
    private final Options options;
    private final StoreLock storeLock;
    private final UUID incarnation;
    private final List<Finding> findings;
    private final ChunkIndex index;
    private final FileStore fileStore;
    private final ClosureProof proof = new ClosureProof();
    private final FolderCollector collector;
    private final Repeated repeated;

    /** Guards everything below, and the tail file's writes. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition synced = lock.newCondition();
    private final byte[] recordHeader = new byte[PackFormat.RECORD_BYTES];
    private @Nullable OpenPack tail;
    private final List<OpenPack> rolled = new ArrayList<>();
    private int lastSequence;
    private int packCount;
    private int durableNames;
    private boolean syncing;
    private boolean closed;
    private @Nullable IOException failure;
    private volatile LogPosition durableEnd;
    private volatile @Nullable Mender mender;

    /**
     * Opens the store in {@code folder}, or makes one when the folder is absent or empty.
     *
     * @throws StoreException.Corrupt when it is no store of a version known here, or holds packs of
     *     another store
     * @throws StoreException.Failed when another process has it open
     */
    public static FolderChunkStore open(Path folder, Options options) throws IOException {
        return open(folder, options, Disk.REAL);
    }

    static FolderChunkStore open(Path folder, Options options, Disk disk) throws IOException {
        FolderPackHome home = new FolderPackHome(folder, disk);
        home.create();
        StoreLock storeLock = StoreLock.take(folder);
        try {
            Files.deleteIfExists(folder.resolve(StoreFile.NAME + Disk.TEMPORARY));
            home.removeTemporary();
            return new FolderChunkStore(folder, home, options, disk, storeLock);
        } catch (IOException | RuntimeException e) {
            storeLock.close();
            throw e;
        }
    }

    /**
     * Which store a folder holds, read without opening it; empty when {@link #open} would make a new one.
     *
     * @throws StoreException.Corrupt as {@link #open}
     */
    public static Optional<UUID> findIncarnation(Path folder) throws IOException {
        Optional<UUID> named = StoreFile.read(folder);
        if (named.isPresent()) {
            return named;
        }
        try (PackHome home = new FolderPackHome(folder, Disk.REAL)) {
            return FolderLoader.look(folder, home).incarnation();
        }
    }

    /**
     * The frames in a store's folder, read from the pack indexes without opening the store: for
     * comparing stores whose processes are gone, or are running. Nothing is changed. A running
     * store's frames that are not yet durable may be listed.
     */
    public static List<Tailed> readInventory(Path folder) throws IOException {
        List<Tailed> inventory = new ArrayList<>();
        try (PackHome home = new FolderPackHome(folder, Disk.REAL)) {
            FolderLoader.look(folder, home)
                    .load(pack -> {
                        for (PackIndexFile.Entry entry : pack.entries()) {
                            inventory.add(
                                    tailed(
                                            new ChunkIndex.Located(
                                                    0,
                                                    entry.id(),
                                                    entry.kind(),
                                                    pack.sequence(),
                                                    entry.offset(),
                                                    entry.frameBytes(),
                                                    entry.damaged()),
                                            home));
                        }
                    });
        }
        return inventory;
    }

    private FolderChunkStore(
            Path folder, PackHome home, Options options, Disk disk, StoreLock storeLock)
            throws IOException {
        this.folder = folder;
        this.home = home;
        this.options = options;
        this.storeLock = storeLock;
        this.fileStore = Files.getFileStore(folder);
        SecureRandom random = new SecureRandom();
        this.index = new ChunkIndex(random.nextLong());
        this.repeated = new Repeated(folder);
        this.collector =
                new FolderCollector(index, proof, this::read, folder, home, options.collection());
        FolderLoader found = FolderLoader.look(folder, home);
        this.incarnation = found.incarnation().orElseGet(UUID::randomUUID);
        if (!found.hasStoreFile()) {
            StoreFile.write(disk, folder, incarnation);
        }
        this.lastSequence = found.lastSequence();
        found.load(pack -> adopt(pack, pack.sequence() == lastSequence));
        this.findings = found.findings();
        home.syncNames();
        this.durableNames = lastSequence;
        index.publish(index.size());
        this.durableEnd =
                index.size() == 0 ? LogPosition.START : index.get(index.size() - 1).after();
    }

    /** Takes a pack that was found into the index; makes it durable and gives it an index file. */
    private void adopt(FolderLoader.Pack pack, boolean last) throws IOException {
        if (pack.end() < PackFormat.HEADER_BYTES) {
            // Never finished, holds nothing: the next append makes a pack of this number.
            home.drop(pack.sequence());
            if (last) {
                lastSequence = pack.sequence() - 1;
            }
            return;
        }
        packCount++;
        for (PackIndexFile.Entry entry : pack.entries()) {
            index.add(
                    entry.id(),
                    entry.kind(),
                    pack.sequence(),
                    entry.offset(),
                    entry.frameBytes(),
                    entry.damaged());
        }
        if (pack.indexed()) {
            return;
        }
        // The page cache may hold what a killed process wrote and never synced.
        PackHome.Appender file = home.appendTo(pack.sequence(), pack.end());
        OpenPack open =
                new OpenPack(
                        pack.sequence(),
                        home.packName(pack.sequence()),
                        file,
                        pack.entries(),
                        pack.end(),
                        pack.end());
        boolean keep = last && pack.appendable() && pack.end() < options.packBytes();
        try {
            file.sync();
        } catch (IOException e) {
            file.close();
            throw e;
        }
        if (keep) {
            tail = open;
        } else {
            file.close();
            tryIndex(open); // a full disk must not keep anyone from reading
        }
    }

    /** What clients have sent that the store held, in bytes. */
    long repeatedBytes() {
        return repeated.written();
    }

    /** What opening found and dealt with, oldest pack first; empty after a clean close. */
    public List<Finding> findings() {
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
            int number = index.held(ids.get(i));
            missing.set(i, number < 0 || !collector.pin(session, number));
        }
        return missing;
    }

    @Override
    public boolean append(UUID session, byte[] frame, int offset, int length) throws IOException {
        return append(session, requireNoPiece(frame, offset, length), frame, offset, length)
                .isNew();
    }

    private static FrameKind requireNoPiece(byte[] frame, int offset, int length)
            throws StoreException.Corrupt {
        FrameKind kind = Frame.parse(frame, offset, length).kind();
        if (kind == FrameKind.PIECE) {
            throw new IllegalArgumentException("A PIECE enters by commitPiece, not by append");
        }
        return kind;
    }

    /** Where a frame stands, and whether it was appended just now. */
    private record Appended(int number, boolean isNew) {}

    private Appended append(UUID session, FrameKind kind, byte[] frame, int offset, int length)
            throws IOException {
        ChunkId id = Frame.id(frame, offset, length);
        int held = collector.pin(session, id);
        if (held >= 0) {
            requireWritable();
            return new Appended(held, false);
        }
        lock.lock();
        try {
            requireWritable();
            held = collector.pin(session, id);
            if (held >= 0) {
                return new Appended(held, false);
            }
            OpenPack pack = tailFor(length);
            write(pack, id, frame, offset, length);
            int at = (int) pack.end + PackFormat.RECORD_BYTES;
            pack.end = at + (long) length;
            pack.entries.add(new PackIndexFile.Entry(id, kind, at, length, false));
            index.add(id, kind, pack.sequence, at, length, false);
            return new Appended(collector.pin(session, id), true);
        } finally {
            lock.unlock();
        }
    }

    /** The pack for a frame of so many bytes: the tail, or a new one. */
    private OpenPack tailFor(int frameBytes) throws IOException {
        OpenPack current = tail;
        if (current != null
                && (current.entries.isEmpty()
                        || current.entries.size() < PackFormat.MAX_FRAMES
                                && current.end + PackFormat.RECORD_BYTES + frameBytes
                                        <= options.packBytes())) {
            return current;
        }
        int sequence = lastSequence + 1;
        String name = home.packName(sequence);
        PackHome.Appender file = null;
        try {
            file = home.appendTo(sequence, 0);
            byte[] header = PackFormat.header(incarnation, sequence);
            file.write(header, 0, header.length);
        } catch (IOException e) {
            // No frame is in it: removing it leaves the store as it was.
            closeQuietly(file);
            try {
                home.drop(sequence);
            } catch (IOException left) {
                e.addSuppressed(left); // opening again removes it
            }
            throw PackHome.isFull(e)
                    ? refused("begin pack " + name, e)
                    : notNow("begin pack " + name, e);
        }
        if (current != null) {
            rolled.add(current);
        }
        lastSequence = sequence;
        packCount++;
        OpenPack begun = new OpenPack(sequence, name, file, List.of(), PackFormat.HEADER_BYTES, 0);
        tail = begun;
        return begun;
    }

    private void write(OpenPack pack, ChunkId id, byte[] frame, int offset, int length)
            throws IOException {
        PackFormat.writeRecord(recordHeader, length, id);
        try {
            pack.file.write(recordHeader, 0, recordHeader.length);
            pack.file.write(frame, offset, length);
        } catch (IOException e) {
            try {
                pack.file.truncate(pack.end);
            } catch (IOException cut) {
                e.addSuppressed(cut);
                throw fail("cut off a frame that was written in part to " + pack.name, e);
            }
            throw refused("append chunk " + id + " (" + length + " bytes) to " + pack.name, e);
        }
    }

    /** Nothing has changed by it, so the next one may try again: too many files were open, for example. */
    private static StoreException notNow(String what, IOException e) {
        return new StoreException.Full(
                "Could not "
                        + what
                        + ": "
                        + e.getMessage()
                        + ". Nothing acknowledged is lost; send again",
                e);
    }

    /** Full leaves the store at work; anything else stops it. */
    private StoreException refused(String what, IOException e) {
        if (PackHome.isFull(e)) {
            return new StoreException.Full(
                    "Refused to "
                            + what
                            + ": no space left in "
                            + folder
                            + ". Nothing acknowledged is lost; free space and send again",
                    e);
        }
        return fail(what, e);
    }

    @Override
    public LogPosition sync() throws IOException {
        repeated.sync();
        lock.lock();
        try {
            int target = index.size();
            while (true) {
                requireWritable();
                if (index.durable() >= target) {
                    return durableEnd;
                }
                if (!syncing) {
                    return lead();
                }
                synced.awaitUninterruptibly();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Syncs for all who wait. Called and left with the lock held; releases it for the fsyncs. */
    private LogPosition lead() throws IOException {
        syncing = true;
        int target = index.size();
        int names = lastSequence;
        boolean newNames = names > durableNames;
        List<OpenPack> sealing = List.copyOf(rolled);
        List<OpenPack> indexed = new ArrayList<>();
        OpenPack current = tail;
        long currentEnd = current == null ? 0 : current.end;
        IOException problem = null;
        lock.unlock();
        try {
            for (OpenPack pack : sealing) {
                if (pack.durableEnd < pack.end) {
                    pack.file.sync();
                }
            }
            if (current != null) {
                current.file.sync();
            }
            if (newNames) {
                home.syncNames();
            }
            for (OpenPack pack : sealing) {
                if (tryIndex(pack)) {
                    indexed.add(pack);
                }
            }
        } catch (IOException e) {
            problem = e;
        } finally {
            lock.lock();
            syncing = false;
            synced.signalAll();
        }
        if (problem instanceof PackHome.NotOpened) {
            throw notNow("fsync packs in " + home.name(), problem);
        }
        if (problem != null) {
            throw fail("fsync packs in " + home.name(), problem);
        }
        // An append may have failed meanwhile, and cut off what was just synced.
        requireWritable();
        durableNames = names;
        for (OpenPack pack : sealing) {
            pack.durableEnd = pack.end;
        }
        for (OpenPack pack : indexed) {
            rolled.remove(pack);
            closeQuietly(pack.file);
        }
        if (current != null) {
            current.durableEnd = currentEnd;
        }
        index.publish(target);
        durableEnd = target == 0 ? LogPosition.START : index.get(target - 1).after();
        return durableEnd;
    }

    /** Writes a sealed pack's index. Without it nothing is lost: it is tried again, or rebuilt. */
    private boolean tryIndex(OpenPack pack) {
        try {
            writeIndex(pack);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void writeIndex(OpenPack pack) throws IOException {
        home.seal(
                pack.sequence,
                PackIndexFile.write(incarnation, pack.sequence, pack.end, pack.entries));
    }

    /** Why it takes no more frames until it is opened again; empty while it does. */
    public Optional<String> failure() {
        lock.lock();
        try {
            return Optional.ofNullable(failure).map(e -> String.valueOf(e.getMessage()));
        } finally {
            lock.unlock();
        }
    }

    /** Stops all writing, and cuts off what the failed file may pretend to hold. Lock held. */
    private StoreException.Failed fail(String what, IOException e) {
        if (failure == null) {
            failure = e;
            for (OpenPack pack : rolled) {
                cutBack(pack);
            }
            if (tail != null) {
                cutBack(tail);
            }
        }
        return new StoreException.Failed(
                "Could not "
                        + what
                        + ": "
                        + e.getMessage()
                        + ". What was not acknowledged is lost; the store "
                        + folder
                        + " takes no more frames until it is opened again",
                e);
    }

    private static void cutBack(OpenPack pack) {
        try {
            if (pack.durableEnd < pack.end) {
                pack.file.truncate(pack.durableEnd);
            }
        } catch (IOException e) {
            // The disk takes nothing any more; opening again checks every frame of this pack.
        }
    }

    private void requireWritable() throws StoreException {
        lock.lock();
        try {
            if (closed) {
                throw new IllegalStateException("Store " + folder + " is closed");
            }
            if (failure != null) {
                throw new StoreException.Failed(
                        "Refused to write to store "
                                + folder
                                + ": writing failed before ("
                                + failure.getMessage()
                                + "). Check the disk and open the store again",
                        failure);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public List<ChunkId> commitPiece(UUID session, byte[] pieceFrame) throws IOException {
        PieceHeader piece = PieceHeader.parse(pieceFrame);
        sync();
        List<ChunkId> missing = proof.missing(piece.root(), new View(session));
        if (missing.isEmpty()) {
            new View(session).appendPiece(pieceFrame);
        }
        return missing;
    }

    @Override
    public ClientView.Frames frames(UUID session) {
        return new View(session);
    }

    @Override
    public ClientView.Frames mendedFrames(UUID session) {
        Mender with = mender;
        return with == null ? frames(session) : new MendedFrames(frames(session), with);
    }

    /** Says who puts back what {@link #mendedFrames} find damaged. */
    public void mendWith(Mender other) {
        mender = other;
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
    public List<GcEffect> mark(GcEvent.Order order, Set<ChunkId> expired, EndedJobs ended)
            throws IOException {
        return collector.mark(order, expired, ended);
    }

    /** Seals the tail first, and works on later packs before earlier ones. */
    @Override
    public List<GcEffect> sweep(GcEvent.Order order, GcEvent.Standing standing) throws IOException {
        if (collector.ready(order, standing)) {
            seal();
        }
        return collector.sweep(order, standing);
    }

    @Override
    public long damagedFrames() {
        return index.unrepaired();
    }

    @Override
    public Collected collected() {
        return collector.collected();
    }

    @Override
    public GcPlan explain(GcEvent.Order order, GcEvent.Standing standing, GcPlan.Fates fates)
            throws IOException {
        return collector.explain(order, standing, fates);
    }

    /** Ends the tail pack; every pack then has its index, or this throws. */
    private void seal() throws IOException {
        lock.lock();
        try {
            requireWritable();
            while (syncing) {
                synced.awaitUninterruptibly();
            }
            if (tail != null && !tail.entries.isEmpty()) {
                rolled.add(tail);
                tail = null;
            }
            if (!rolled.isEmpty()) {
                lead();
            }
            if (!rolled.isEmpty()) {
                throw new StoreException.Full(
                        "Refused to sweep "
                                + folder
                                + ": the index of "
                                + rolled.getFirst().name
                                + " could not be written. Free some space and sweep again",
                        new IOException("no index for pack " + rolled.getFirst().sequence));
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public byte[] read(ChunkId id) throws IOException {
        ChunkIndex.Located at = index.locate(id);
        if (at == null) {
            throw new StoreException.Missing("Chunk " + id + " is not in store " + folder);
        }
        if (at.damaged()) {
            throw damaged(at, "its bytes were found damaged before");
        }
        byte[] record = new byte[PackFormat.RECORD_BYTES];
        byte[] frame = new byte[at.frameBytes()];
        try {
            home.read(at.pack(), at.offset() - PackFormat.RECORD_BYTES, record);
            home.read(at.pack(), at.offset(), frame);
        } catch (IOException e) {
            if (PackHome.isLost(e)) {
                throw damaged(at, "the pack " + e.getMessage());
            }
            throw new StoreException.Failed(
                    "Could not read chunk %s from %s at offset %d: %s"
                            .formatted(id, home.packName(at.pack()), at.offset(), e.getMessage()),
                    e);
        }
        if (PackFormat.frameBytes(record, 0) != frame.length) {
            throw damaged(at, "the record header before it is damaged");
        }
        if (!Frame.id(frame).equals(id)) {
            throw damaged(at, "its bytes have another id");
        }
        return frame;
    }

    private StoreException.Corrupt damaged(ChunkIndex.Located at, String why) {
        index.markDamaged(at.number());
        proof.forget();
        return new StoreException.Corrupt(
                "Chunk %s in %s at offset %d is damaged: %s. Send it again or repair it from the other site"
                        .formatted(at.id(), home.packName(at.pack()), at.offset(), why));
    }

    @Override
    public boolean holds(ChunkId id) {
        return index.held(id) >= 0;
    }

    @Override
    public LogPosition durableEnd() {
        return durableEnd;
    }

    @Override
    public List<Tailed> tail(LogPosition from, int maxFrames) {
        List<Tailed> tail = new ArrayList<>();
        int end = index.durable();
        for (int i = index.firstAfter(from); i < end && tail.size() < maxFrames; i++) {
            ChunkIndex.Located at = index.get(i);
            if (!index.gone(i)) {
                tail.add(tailed(at, home));
            }
        }
        return tail;
    }

    @Override
    public Stretch stretch(LogPosition from, LogPosition to) {
        return index.stretch(from, to);
    }

    private static Tailed tailed(ChunkIndex.Located at, PackHome home) {
        return new Tailed(
                at.id(),
                at.kind(),
                at.frameBytes(),
                at.after(),
                at.damaged()
                        ? Optional.of(
                                "damaged in "
                                        + home.packName(at.pack())
                                        + " at offset "
                                        + at.offset())
                        : Optional.empty());
    }

    @Override
    public List<Tailed> pieces() {
        List<Tailed> pieces = new ArrayList<>();
        int end = index.durable();
        for (int i = 0; i < end; i++) {
            if (index.kind(i) == FrameKind.PIECE && !index.gone(i)) {
                ChunkIndex.Located at = index.get(i);
                pieces.add(tailed(at, home));
            }
        }
        return pieces;
    }

    @Override
    public Usage usage() {
        long free;
        long disk = 0;
        try {
            free = fileStore.getUsableSpace();
            disk = fileStore.getTotalSpace();
        } catch (IOException e) {
            free = 0; // a disk that cannot say has none to offer
        }
        lock.lock();
        try {
            return new Usage(
                    index.durable() - index.gone(),
                    index.durableBytes(),
                    packCount,
                    free,
                    disk,
                    Math.max(0, ChunkIndex.mostFrames() - index.size()));
        } finally {
            lock.unlock();
        }
    }

    /**
     * Syncs, and lets go of the folder. The tail pack stays open for the next opening to append to.
     * What was not synced before a failure is not waited for.
     */
    @Override
    public void close() throws IOException {
        lock.lock();
        try {
            if (closed) {
                return;
            }
            try {
                if (failure == null) {
                    sync();
                }
            } finally {
                letGo();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Lets go of all files as they are, without a sync: what the end of a process does. */
    void abandon() throws IOException {
        lock.lock();
        try {
            letGo();
        } finally {
            lock.unlock();
        }
    }

    private void letGo() throws IOException {
        while (syncing) {
            synced.awaitUninterruptibly();
        }
        closed = true;
        rolled.forEach(pack -> closeQuietly(pack.file));
        if (tail != null) {
            closeQuietly(tail.file);
        }
        home.close();
        repeated.close();
        storeLock.close();
    }

    private static void closeQuietly(java.io.@Nullable Closeable file) {
        if (file != null) {
            try {
                file.close();
            } catch (IOException e) {
                // What it held is synced, or already told to be lost.
            }
        }
    }

    /** The durable, undamaged frames. One that was put back has the number that it had before. */
    private final class View implements ClientView.Frames {
        private final UUID session;

        View(UUID session) {
            this.session = session;
        }

        @Override
        public int append(byte[] frame, int offset, int length) throws IOException {
            FrameKind kind = requireNoPiece(frame, offset, length);
            Appended done = FolderChunkStore.this.append(session, kind, frame, offset, length);
            if (!done.isNew()) {
                repeated.write(frame, offset, length);
            }
            return index.first(done.number());
        }

        @Override
        public LogPosition sync() throws IOException {
            return FolderChunkStore.this.sync();
        }

        @Override
        public void appendPiece(byte[] frame) throws IOException {
            FolderChunkStore.this.append(session, FrameKind.PIECE, frame, 0, frame.length);
            sync();
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            return FolderChunkStore.this.read(id);
        }

        @Override
        public long generation() {
            return proof.generation();
        }

        @Override
        public int find(ChunkId id) {
            int number = index.held(id);
            return number >= 0 ? index.first(number) : -1;
        }

        @Override
        public int place(ChunkId id) {
            ChunkIndex.Located at = index.locate(id);
            return at == null ? -1 : index.first(at.number());
        }

        @Override
        public int number(ChunkId id) {
            int number = index.held(id);
            return number >= 0 && collector.pin(session, number) ? index.first(number) : -1;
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
