package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.common.Intervals;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Copies backups into a vault. It needs no key. For one thread; after any exception it must be closed.
 *
 * <p>A PIECE frame is written only when all below it is there and locked, and its keep note only when it is locked itself. So an interruption
 * leaves only chunks, which the next writer uses. {@code standard/STORE.md} has the rules that let two writers share a vault.
 */
public final class VaultWriter implements Closeable {
    /** Chunks are locked until a multiple of this, so that the packs which all backups share are not locked again each night. */
    private static final Duration LOCK_PERIOD = Duration.ofDays(7);

    private static final Duration MAX_LISTING_AGE = Duration.ofHours(1);

    /** Delays the bytes that are sent. Called from several threads. */
    public interface Throttle {
        void beforeSending(int bytes) throws IOException;
    }

    /**
     * @param mirrors the node's folder for its copies of the indexes
     * @param grace how long a doomed pack stays, for a writer that has not seen its note
     */
    public record Options(
            Path mirrors,
            Epoch epoch,
            Duration grace,
            int packBytes,
            Function<CatalogRecord, String> seriesOf,
            Throttle throttle,
            InstantSource clock) {
        /** The parts of one such pack are uploaded all at once. */
        public static final int PACK_BYTES = 4 * Bucket.PART_BYTES;
    }

    /** Work that may fail. */
    public interface Step {
        void run() throws IOException;
    }

    /** Another writer has changed the vault. A new writer goes on from there. */
    public static final class Outdated extends IOException {
        private static final long serialVersionUID = 1;

        Outdated(String place) {
            super("Something else has changed " + place);
        }
    }

    final VaultMedium medium;
    final Options options;
    final VaultIndex index;
    final FrameRepairer.RemoteStore source;

    /** The packs that have vanished or changed in the vault. */
    final Set<Integer> lostPacks;

    private final boolean hasLocks;
    private final VaultUploader uploader;
    private final Set<VaultNote> listedNotes;
    /** The listed packs that the index has not, or with another length. */
    private final Map<Integer, Long> ignoredPacks = new HashMap<>();

    private Instant listedAt;
    private VaultWalk walk;

    /**
     * Reads the indexes that this node lacks. The caller closes the medium.
     *
     * @param source the stores of this site
     * @throws StoreException.ReadOnly if a leader of a later epoch feeds the vault
     */
    public VaultWriter(VaultMedium medium, VaultMarker marker, FrameRepairer.RemoteStore source, Options options)
            throws IOException {
        this.medium = medium;
        this.source = source;
        this.options = options;
        medium.bind(marker);
        hasLocks = medium.hasLocks();
        listedAt = options.clock().instant();
        // The notes first: every pack with a keep note, and all that it needs, is then in the listing.
        listedNotes = new HashSet<>(medium.notes());
        claimEpoch();
        Map<Integer, VaultMedium.Pack> packs = medium.packs();

        VaultMirror mirror = new VaultMirror(options.mirrors(), marker.id());
        lostPacks = mirror.update(medium, marker, packs, listedNotes, listedAt, true);
        if (!lostPacks.isEmpty()) {
            VaultContents.forgetCheck(mirror);
        }
        index = new VaultIndex(mirror, options.seriesOf());
        packs.forEach((number, pack) -> ignoredPacks.put(number, pack.bytes()));
        ignoredPacks.keySet().removeIf(number -> index.packs.containsKey(number) && !lostPacks.contains(number));
        uploader = new VaultUploader(
                medium, index, options, packs.keySet().stream().reduce(index.lastNumber(), Math::max));
        walk = newWalk();
    }

    private void claimEpoch() throws IOException {
        VaultNote own = new VaultNote(VaultNote.Kind.EPOCH, 0, options.epoch().encoded());
        List<VaultNote> others = listedNotes.stream()
                .filter(note -> note.kind() == VaultNote.Kind.EPOCH && !note.equals(own))
                .toList();
        for (VaultNote other : others) {
            if (other.value() > own.value()) {
                throw new StoreException.ReadOnly(
                        "A leader of a later epoch than %s has written to %s. If none is left, delete %s/%s there"
                                .formatted(options.epoch(), medium.place, VaultNote.FOLDER, other.name()));
            }
        }
        if (listedNotes.add(own)) {
            medium.add(own);
        }
    }

    private VaultWalk newWalk() {
        return new VaultWalk(medium, index, source, Optional.of(uploader));
    }

    /** Whether a failure means that the vault's disk, or the node's, has no space. */
    public static boolean isFull(IOException failure) {
        return PackBackend.isFull(failure);
    }

    public boolean hasLocks() {
        return hasLocks;
    }

    /** Every backup whose PIECE frame the vault has. */
    public List<VaultBackup> backups() {
        return index.backups();
    }

    public VaultContents contents() throws IOException {
        return VaultContents.of(index);
    }

    /** Whether packs have vanished, so that {@link #contents} is unproven until a {@link VaultCheck}. */
    public boolean hasLostPacks() {
        return !lostPacks.isEmpty();
    }

    /**
     * Lists the notes, and the packs too if that was long ago.
     *
     * @throws Outdated if they are not as this writer knows them
     */
    public void requireCurrent() throws IOException {
        Instant now = options.clock().instant();
        requireSameNotes();
        Duration maxAge =
                Collections.min(List.of(MAX_LISTING_AGE, options.grace().dividedBy(4)));
        if (Intervals.hasElapsed(maxAge, listedAt, now)) {
            Map<Integer, Long> known = new HashMap<>(ignoredPacks);
            index.packs.forEach((number, pack) ->
                    known.putAll(lostPacks.contains(number) ? Map.of() : Map.of(number, pack.bytes())));
            boolean isSame = medium.packs().entrySet().stream()
                    .collect(Collectors.toMap(
                            Map.Entry::getKey, pack -> pack.getValue().bytes()))
                    .equals(known);
            if (!isSame) {
                throw new Outdated(medium.place);
            }
            listedAt = now;
        }
    }

    private void requireSameNotes() throws IOException {
        if (!medium.notes().equals(listedNotes)) {
            throw new Outdated(medium.place);
        }
    }

    /** Until when the chunks of a backup with this date are locked. */
    public static Instant lockDate(Instant until) {
        return Instant.ofEpochSecond(
                Math.ceilDiv(until.getEpochSecond(), LOCK_PERIOD.toSeconds()) * LOCK_PERIOD.toSeconds());
    }

    /** Reads a PIECE frame from wherever it is intact. */
    Optional<PieceHeader> header(ChunkId id) throws IOException {
        return walk.header(id);
    }

    /** Sends what a backup needs, and returns its header unless frames are nowhere to be had. It counts only after {@link #commit}. */
    public Optional<PieceHeader> send(VaultBackup backup) throws IOException {
        Optional<PieceHeader> header = header(backup.header());
        return header.isPresent() && walk.walk(header.get().root(), hasLocks ? lockDate(backup.until()) : Instant.EPOCH)
                ? header
                : Optional.empty();
    }

    /**
     * Keeps backups that {@link #send} has completed, each until its date.
     *
     * @param first what else must be in the vault before they count. It runs while the last chunks are uploaded
     */
    public void commit(Map<Instant, List<PieceHeader>> backups, Step first) throws IOException {
        uploader.endPack();
        if (!backups.isEmpty()) {
            requireSameNotes();
            first.run();
        }
        uploader.flush();
        requireCurrent();
        lock(walk.neededUntil);
        walk.neededUntil.clear();
        Map<Integer, Instant> dates = new HashMap<>();
        List<Integer> numbers = new ArrayList<>();
        for (Map.Entry<Instant, List<PieceHeader>> group : backups.entrySet()) {
            for (PieceHeader header : group.getValue()) {
                numbers.add(uploader.append(header.id(), FrameKind.PIECE, header.frame()));
                dates.put(index.frames.pack(numbers.getLast()), group.getKey());
            }
            uploader.endPack();
        }
        uploader.flush();
        for (int number : numbers) {
            index.addBackup(index.frames.get(number));
        }
        lock(dates);
        add(dates.entrySet().stream()
                .map(date -> new VaultNote(
                        VaultNote.Kind.KEEP, date.getKey(), date.getValue().getEpochSecond()))
                .toList());
    }

    void lock(Map<Integer, Instant> dates) throws IOException {
        Instant now = options.clock().instant();
        ParallelRequests.forEach(
                dates.entrySet().stream()
                        .filter(date -> hasLocks && date.getValue().isAfter(now))
                        .toList(),
                date -> medium.lock(date.getKey(), date.getValue()));
    }

    void add(List<VaultNote> notes) throws IOException {
        ParallelRequests.forEach(notes, medium::add);
        for (VaultNote note : notes) {
            index.add(note);
            listedNotes.add(note);
        }
        if (notes.stream().anyMatch(note -> note.kind() == VaultNote.Kind.DOOMED)) {
            walk = newWalk();
        }
    }

    @Override
    public void close() throws IOException {
        try (index) {
            uploader.close();
        }
    }
}
