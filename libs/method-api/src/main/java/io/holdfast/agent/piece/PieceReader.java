package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.RootNotes;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.WrongKey;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.Continuous;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads a data piece as a tree, fetching nodes from a storage on demand. Every frame is verified against the id and key of its
 * reference. One thread walks the tree; others may read the contents of its entries, which fetches nodes too.
 */
public final class PieceReader implements AutoCloseable {
    private final FrameSource storage;
    private final FrameDecoder decoder = new FrameDecoder();
    private Reference root;
    private final Runnable checkCancelled;
    private final PieceHeader header;
    private final ManifestReader manifest;
    private @Nullable ReadAhead readAhead;

    private PieceReader(FrameSource storage, PieceHeader header, Reference root, Runnable checkCancelled) {
        this.checkCancelled = checkCancelled;
        this.storage = storage;
        this.root = root;
        this.header = header;
        this.manifest = new ManifestReader(this::readNode, HeapGuard.HEAP::require);
    }

    /**
     * Opens a piece.
     *
     * @param id of the PIECE frame
     * @throws StoreException.Corrupt when the frame is not that piece
     * @throws JobFailed when {@code key} does not open the piece
     */
    public static PieceReader open(FrameSource storage, PieceKey key, ChunkId id) throws IOException {
        return open(storage, key, id, () -> {});
    }

    /**
     * Opens a piece for a job that can be cancelled.
     *
     * @param checkCancelled runs before each node of the manifest is read, and throws to end the reading
     */
    public static PieceReader open(FrameSource storage, PieceKey key, ChunkId id, Runnable checkCancelled)
            throws IOException {
        byte[] frame = readFrame(storage, id);
        if (!Frame.id(frame).equals(id)) {
            throw new StoreException.Corrupt(
                    "The storage answered piece header %s when asked for %s".formatted(Frame.id(frame), id));
        }
        return open(storage, key, PieceHeader.parse(frame), checkCancelled);
    }

    /** Opens a piece whose header has already been read. */
    public static PieceReader open(FrameSource storage, PieceKey key, PieceHeader header, Runnable checkCancelled)
            throws IOException {
        if (header.part()) {
            throw new JobFailed("Backup %s was interrupted and cannot be restored; choose another"
                    .formatted(header.record().piece()));
        }
        PieceReader piece;
        try {
            piece = new PieceReader(storage, header, key.open(header), checkCancelled);
        } catch (WrongKey e) {
            throw new JobFailed("This agent cannot open " + e.getMessage());
        }
        if (key.moment().isPresent() && Continuous.hasStates(header.record())) {
            piece.moveTo(key.moment().get());
        }
        return piece;
    }

    private void moveTo(Instant moment) throws IOException {
        try {
            root = manifest.stateAt(root, moment)
                    .orElseThrow(() -> JobFailed.refusal("Backup %s has no state as old as %s. Choose an earlier backup"
                            .formatted(header.record().piece(), moment)));
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    ManifestReader manifest() {
        return manifest;
    }

    public PieceHeader header() {
        return header;
    }

    /** The key that decrypts only this piece. */
    public byte[] rootKey() {
        return root.key();
    }

    /** The root entry of the backup. */
    public ManifestEntry root() throws IOException {
        return manifest.root(root);
    }

    /** Returns the backup's metadata from the manifest root, such as its omissions. */
    public RootNotes notes() throws IOException {
        return manifest.rootNotes(root);
    }

    /** Returns a folder's entries in name order. Iteration may throw {@code UncheckedIOException}. */
    public Iterable<ManifestEntry> entries(ManifestEntry folder) throws IOException {
        return manifest.entries(subtreeOf(folder));
    }

    /** Like {@link #entries}, but the iterator reports its memory use. */
    public ManifestReader.EntryIterator iterator(ManifestEntry folder) throws IOException {
        return manifest.iterator(subtreeOf(folder));
    }

    /**
     * Resolves a path to one entry per component, excluding the root. Redundant slashes are ignored.
     *
     * @return empty if the path does not exist
     */
    public Optional<List<ManifestEntry>> steps(ManifestEntry root, byte[] path) throws IOException {
        List<ManifestEntry> steps = new ArrayList<>();
        ManifestEntry at = root;
        int end;
        for (int from = 0; from < path.length; from = end + 1) {
            end = from;
            while (end < path.length && path[end] != '/') {
                end++;
            }
            if (end > from) {
                ManifestEntry next =
                        find(at, Arrays.copyOfRange(path, from, end)).orElse(null);
                if (next == null) {
                    return Optional.empty();
                }
                steps.add(next);
                at = next;
            }
        }
        return Optional.of(steps);
    }

    /** The entry at a path below the root, as {@link PathEscaper} spells it; empty when there is none. */
    public Optional<ManifestEntry> entry(String path) throws IOException {
        ManifestEntry top = root();
        for (byte[] reading : PathEscaper.readings(path)) {
            Optional<List<ManifestEntry>> steps = steps(top, reading);
            if (steps.isPresent()) {
                return Optional.of(steps.get().isEmpty() ? top : steps.get().getLast());
            }
        }
        return Optional.empty();
    }

    /** Returns the entry with this name in a folder; empty if it is absent or {@code folder} is not a folder. */
    public Optional<ManifestEntry> find(ManifestEntry folder, byte[] name) throws IOException {
        return folder.type() == ManifestEntry.Type.DIRECTORY
                ? manifest.find(subtreeOf(folder), name)
                : Optional.empty();
    }

    private static Reference subtreeOf(ManifestEntry folder) throws StoreException.Corrupt {
        return folder.subtree().orElseThrow(() -> new StoreException.Corrupt("a folder of the manifest has no node"));
    }

    /** Announces a walk of the folders below {@code top}, so that they are fetched in batches. Holds up to 20 MB. */
    public void expectWalk(ManifestEntry top) {
        setReadAhead(new ReadAhead(decoder, nodeOf(top), false));
    }

    /** Like {@link #expectWalk}, for a walk that may also read files, through {@link #frames}. */
    public void expectWalkWithContent(ManifestEntry top) {
        setReadAhead(new ReadAhead(decoder, nodeOf(top), true));
    }

    /** Announces a walk of the folders that differ between two pieces. Until it ends, only one thread may use them. */
    public static void expectComparison(
            PieceReader older, @Nullable ManifestEntry before, PieceReader newer, @Nullable ManifestEntry after) {
        List<ReadAhead.Wanted> top = new ArrayList<>(older.nodeOf(before));
        top.addAll(newer.nodeOf(after));
        ReadAhead shared = new ReadAhead(newer.decoder, top, false);
        older.setReadAhead(shared);
        newer.setReadAhead(shared);
    }

    /** Whether a file is small enough to be read ahead, and was not. */
    public synchronized boolean missesReadAhead(ManifestEntry file) {
        return file.size() <= ReadAhead.MAX_FILE_BYTES
                && file.content().size() == 1
                && (readAhead == null || !readAhead.has(wanted(file.content().getFirst())));
    }

    /** Moves the announced walk on to a folder that lies on its way, for a caller that already has its entries. */
    public synchronized void continueWalkAt(ManifestEntry folder) throws IOException {
        for (ReadAhead.Wanted node : nodeOf(folder)) {
            if (readAhead != null && readAhead.expects(node)) {
                var _ = readAhead.frame(node);
            }
        }
    }

    /** Frees what was fetched for the announced walk. */
    public void endWalk() {
        setReadAhead(null);
    }

    private synchronized void setReadAhead(@Nullable ReadAhead next) {
        readAhead = next;
    }

    private List<ReadAhead.Wanted> nodeOf(@Nullable ManifestEntry folder) {
        return folder == null
                ? List.of()
                : folder.subtree().map(this::wanted).stream().toList();
    }

    private ReadAhead.Wanted wanted(Reference frame) {
        return new ReadAhead.Wanted(storage, frame);
    }

    /** The plain bytes of a chunk of a file. */
    public synchronized byte[] chunk(Reference id) throws IOException {
        return decoder.data(id, readFrame(storage, id.id()));
    }

    /** Verifies and decrypts a frame returned by {@link #frames}. */
    public synchronized byte[] chunk(Reference id, byte[] frame) throws IOException {
        return decoder.data(id, frame);
    }

    /** Fetches the frames of several chunks in one request, without verifying them. */
    public synchronized List<byte[]> frames(List<Reference> ids) throws IOException {
        List<byte[]> frames = new ArrayList<>();
        for (Reference id : ids) {
            if (readAhead == null || !readAhead.expects(wanted(id))) {
                break;
            }
            frames.add(readAhead.frame(wanted(id)));
        }
        if (frames.size() < ids.size()) {
            storage.read(ids.stream().skip(frames.size()).map(Reference::id).toList(), (_, frame) -> frames.add(frame));
        }
        if (frames.size() != ids.size()) {
            throw new StoreException.Missing(
                    "the storage answered no chunk " + ids.get(frames.size()).id());
        }
        return frames;
    }

    private synchronized FrameDecoder.Opened readNode(Reference id) throws IOException {
        checkCancelled.run();
        HeapGuard.HEAP.require(2L * Frame.MAX_PLAIN_BYTES);
        return decoder.open(id, readAhead == null ? readFrame(storage, id.id()) : readAhead.node(wanted(id)));
    }

    private static byte[] readFrame(FrameSource storage, ChunkId id) throws IOException {
        List<byte[]> found = new ArrayList<>(1);
        storage.read(List.of(id), (asked, frame) -> found.add(frame));
        if (found.size() != 1) {
            throw new StoreException.Missing("the storage answered no chunk " + id);
        }
        return found.getFirst();
    }

    /** Returns the message if the exception means that a single chunk is missing or corrupt; otherwise null. */
    public static @Nullable String damage(IOException e) {
        return switch (e) {
            case StoreException.Corrupt corrupt -> ErrorText.of(corrupt);
            case StoreException.Missing missing -> ErrorText.of(missing);
            case RemoteException.Refused refused
            when refused.code() == ErrorDetail.Code.NOT_FOUND || refused.code() == ErrorDetail.Code.CORRUPT ->
                ErrorText.of(refused);
            default -> null;
        };
    }

    @Override
    public void close() {
        decoder.close();
    }
}
