package io.holdfast.chunk;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The frames that a client's session may reference: those it uploaded, and those reachable from the client's own pieces. All others
 * are reported as missing, so a client cannot read or commit another client's data by id. Such frames are uploaded again but stored
 * once.
 *
 * <p>Lookups find only durable frames, so a frame that was sent counts as missing until the store has synced it.
 *
 * <p>The pieces are walked lazily, reading each NODE once, into a few {@link FrameSet}s. A reader need not wait for the walk: it
 * may read a piece, and then any frame referenced by one it has read.
 *
 * <p>Thread-safe.
 */
public final class ClientVisibleFrames {
    /** One session's access to a store. Every frame that is found is pinned for the session. */
    public interface Frames extends PieceCompletenessVerifier.StoredFrames {
        /**
         * Appends a DATA or NODE frame, unless the store holds it.
         *
         * @return its number, before it is durable
         */
        int append(byte[] frame, int offset, int length) throws IOException;

        /** Appends and syncs a PIECE frame. The caller has verified that its manifest is complete. */
        void appendPiece(byte[] frame) throws IOException;

        byte[] read(ChunkId id) throws IOException;

        /** Reads a DATA frame without hashing it. Empty if only {@link #read} can answer, as for a frame known to be damaged. */
        default Optional<byte[]> readUnverified(ChunkId id) throws IOException {
            return Optional.empty();
        }

        /** As {@link #number}, but pins nothing. */
        int find(ChunkId id);

        /** Like {@link #find}, but includes damaged frames, which keep their number when repaired. */
        int findIncludingDamaged(ChunkId id);

        @Override
        default List<ChunkId> children(ChunkId node) throws IOException {
            return childrenOf(read(node));
        }

        /** Hints that these frames will be read next, so that remote ones can be fetched in one request. */
        default void prefetch(List<ChunkId> ids) {}

        /** Changes whenever a frame was found damaged or was removed. */
        long generation();

        /** About how much memory the store takes for the pins of this session. */
        default long pinBytes() {
            return 0;
        }
    }

    /** Forwards all calls to a delegate; a base class for decorators. */
    public static class ForwardingFrames implements Frames {
        private final Frames delegate;

        public ForwardingFrames(Frames delegate) {
            this.delegate = delegate;
        }

        @Override
        public int append(byte[] frame, int offset, int length) throws IOException {
            return delegate.append(frame, offset, length);
        }

        @Override
        public void appendPiece(byte[] frame) throws IOException {
            delegate.appendPiece(frame);
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            return delegate.read(id);
        }

        @Override
        public Optional<byte[]> readUnverified(ChunkId id) throws IOException {
            return delegate.readUnverified(id);
        }

        @Override
        public long generation() {
            return delegate.generation();
        }

        @Override
        public long pinBytes() {
            return delegate.pinBytes();
        }

        @Override
        public void prefetch(List<ChunkId> ids) {
            delegate.prefetch(ids);
        }

        @Override
        public int find(ChunkId id) {
            return delegate.find(id);
        }

        @Override
        public int findIncludingDamaged(ChunkId id) {
            return delegate.findIncludingDamaged(id);
        }

        @Override
        public int number(ChunkId id) {
            return delegate.number(id);
        }

        @Override
        public ChunkId id(int number) {
            return delegate.id(number);
        }

        @Override
        public FrameKind kind(int number) {
            return delegate.kind(number);
        }
    }

    private final Frames frames;
    private final Set<ChunkId> pieces = new LinkedHashSet<>();
    private final List<ChunkId> unwalkedPieces = new ArrayList<>();
    private final FrameSet uploaded = new FrameSet();
    private final FrameSet reachable = new FrameSet();
    private final FrameSet readable = new FrameSet();
    private final RequestableLostFrames lostFrames = new RequestableLostFrames();
    private final FrameSet verifiedNodes = new FrameSet();
    private long verifiedGeneration;
    private boolean allPresent = true;
    private long generation;
    private final boolean pooled;
    private final Lock readCheckLock;
    private @Nullable AbsentFrameSet absentFrames;

    /**
     * @param pieces ids of the PIECE frames that the session may see; those missing from the store are skipped
     * @param poolLock present if the store is a pool member. Shared by all sessions of a client and held during a read check,
     *     which may walk all pieces. In a pool, completeness is verified by {@link #verifyShare}, and a chunk is pinned only when
     *     queried; otherwise every backup would retain chunks that this member has handed over
     */
    public ClientVisibleFrames(Frames frames, List<ChunkId> pieces, Optional<Lock> poolLock) {
        this.pooled = poolLock.isPresent();
        this.readCheckLock = poolLock.orElseGet(ReentrantLock::new);
        this.frames = frames;
        this.generation = frames.generation();
        this.verifiedGeneration = generation;
        pieces.forEach(this::addPiece);
    }

    private static List<ChunkId> childrenOf(byte[] frame) throws StoreException.Corrupt {
        List<ChunkId> children = Frame.parse(frame, 0, frame.length).children();
        MarkQueue.yieldIfWide(children.size());
        return children;
    }

    private void addPiece(ChunkId piece) {
        if (pieces.add(piece)) {
            unwalkedPieces.add(piece);
        }
    }

    /**
     * Adds a client's earlier or interrupted backups to the view.
     *
     * @param pieceIds ids of PIECE frames, as reported by the client
     * @param usable whether a piece belongs to the client and may serve as a base
     * @return the pieces that are stored here and usable; bit i stands for {@code pieceIds.get(i)}
     */
    public synchronized BitSet addPieces(List<ChunkId> pieceIds, Predicate<PieceHeader> usable) throws IOException {
        BitSet added = new BitSet(pieceIds.size());
        for (int i = 0; i < pieceIds.size(); i++) {
            int number = frames.find(pieceIds.get(i));
            if (number >= 0 && frames.kind(number) == FrameKind.PIECE && isUsable(pieceIds.get(i), usable)) {
                addPiece(pieceIds.get(i));
                added.set(i);
            }
        }
        return added;
    }

    private boolean isUsable(ChunkId piece, Predicate<PieceHeader> usable) throws IOException {
        try {
            return usable.test(PieceHeader.parse(frames.read(piece))) && frames.number(piece) >= 0;
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return false; // its owner cannot be determined
        }
    }

    /** Estimates the heap usage, including the pins at the store. Does not block on a running walk. */
    public long heapBytes() {
        long known = uploaded.heapBytes() + reachable.heapBytes() + readable.heapBytes();
        return known + Math.max(known, frames.pinBytes()) + verifiedNodes.heapBytes() + lostFrames.heapBytes();
    }

    /** Which of these the view lacks; bit i stands for {@code ids.get(i)}. */
    public synchronized BitSet missing(List<ChunkId> ids) throws IOException {
        walkPieces();
        BitSet missing = new BitSet(ids.size());
        MissingFrameCollector lookups = new MissingFrameCollector(frames, this::isVisible);
        for (int i = 0; i < ids.size(); i++) {
            missing.set(i, lookups.require(ids.get(i)) < 0);
        }
        return missing;
    }

    private boolean isVisible(int number) {
        synchronized (uploaded) {
            return number >= 0 && (uploaded.contains(number) || reachable.contains(number));
        }
    }

    /**
     * Appends a DATA or NODE frame without syncing. Does not block on a running walk.
     *
     * @throws StoreException.Corrupt when it is not a frame
     * @throws IllegalArgumentException for a PIECE
     */
    public void append(byte[] frame, int offset, int length) throws IOException {
        int number = frames.append(frame, offset, length);
        synchronized (uploaded) {
            uploaded.add(number);
        }
    }

    /**
     * Commits a piece if every frame below its root is visible and durable.
     *
     * @return what is missing, at most 10,000 ids, each named by a node that this session sent; empty
     *     when the piece is durable
     * @throws StoreException.Corrupt when it is no PIECE frame, or a node of it is damaged here: that one
     *     counts as missing when asked again
     */
    public List<ChunkId> commit(byte[] pieceFrame) throws IOException {
        PieceHeader piece = PieceHeader.parse(pieceFrame);
        synchronized (this) {
            List<ChunkId> missing = findMissing(piece.root());
            if (!missing.isEmpty()) {
                return missing;
            }
        }
        frames.appendPiece(pieceFrame);
        return List.of();
    }

    /** Verifies that this pool member's share of the frames below {@code root} is visible and durable. */
    public synchronized PoolShareVerifier.Answer verifyShare(ChunkId root, PoolShareVerifier.Request request)
            throws IOException {
        walkPieces();
        return PoolShareVerifier.walk(root, frames, new MissingFrameCollector(frames, this::isVisible), request);
    }

    private List<ChunkId> findMissing(ChunkId root) throws IOException {
        walkPieces();
        MissingFrameCollector missing = new MissingFrameCollector(frames, this::isVisible);
        // Subtrees of known pieces are skipped, unless a frame was lost since they were walked.
        boolean proven = !pooled && allPresent && generation == frames.generation();
        int top = missing.require(root);
        if (top < 0) {
            return List.of(root);
        }
        if (frames.kind(top) != FrameKind.NODE) {
            throw new StoreException.Corrupt("Root " + root + " of a piece is a " + frames.kind(top) + ", not a NODE");
        }
        FrameSet seen = new FrameSet();
        MarkQueue waiting = new MarkQueue();
        waiting.add(top);
        seen.add(top);
        while (!waiting.isEmpty() && !missing.isFull()) {
            int node = waiting.next();
            if (proven && reachable.contains(node) || isComplete(node)) {
                continue;
            }
            for (ChunkId child : frames.children(frames.id(node))) {
                int number = missing.require(child);
                if (number < 0) {
                    continue;
                }
                FrameKind kind = frames.kind(number);
                if (kind == FrameKind.PIECE) {
                    throw new StoreException.Corrupt("A manifest refers to PIECE " + child);
                }
                if (kind == FrameKind.NODE && seen.add(number)) {
                    waiting.add(number);
                }
            }
        }
        List<ChunkId> lacking = missing.missingIds();
        if (lacking.isEmpty() && verifiedGeneration == frames.generation()) {
            verifiedNodes.addAll(seen);
        }
        return lacking;
    }

    /** Whether an earlier commit of this session verified the node's subtree, and no frame was lost since. */
    private boolean isComplete(int node) {
        long now = frames.generation();
        if (verifiedGeneration != now) {
            verifiedNodes.clear();
            verifiedGeneration = now;
        }
        return verifiedNodes.contains(node);
    }

    /** Collects the frames reachable from newly added pieces, and records whether any is missing. */
    private void walkPieces() throws IOException {
        if (unwalkedPieces.isEmpty()) {
            return;
        }
        List<ChunkId> roots = List.copyOf(unwalkedPieces);
        unwalkedPieces.clear();
        try {
            ReachableFrames.mark(
                    storedNumbers(roots, frames::number),
                    frame -> storedNumbers(children(frame), this::lookUpChild),
                    reachable);
        } catch (IOException | RuntimeException e) {
            allPresent = false; // some reachable nodes have unchecked children
            throw e;
        }
    }

    private List<ChunkId> children(int frame) throws IOException {
        if (frames.kind(frame) == FrameKind.DATA) {
            return List.of();
        }
        try {
            return frames.children(frames.id(frame));
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            // It counts as missing from now on: the client sends it again.
            allPresent = false;
            return List.of();
        }
    }

    /** Returns the numbers of the frames that are stored, and clears {@code allPresent} if any is not. */
    private int[] storedNumbers(List<ChunkId> ids, ToIntFunction<ChunkId> number) {
        int[] numbers = ids.stream().mapToInt(number).toArray();
        int[] held = Arrays.stream(numbers).filter(n -> n >= 0).toArray();
        allPresent &= held.length == numbers.length;
        return held;
    }

    private int lookUpChild(ChunkId id) {
        if (!pooled) {
            return frames.number(id);
        }
        int found = frames.find(id);
        return found < 0 || frames.kind(found) == FrameKind.DATA ? found : frames.number(id);
    }

    /**
     * Reads a frame that the session sent, one of its pieces, or a child of a reachable frame that it has read. Damaged and
     * lost frames are still requested from the store, which may repair them.
     *
     * @throws StoreException.Missing if it is not stored or not visible; the two are indistinguishable
     * @throws StoreException.Corrupt if it is damaged here
     */
    public byte[] read(ChunkId id) throws IOException {
        return read(id, true);
    }

    /** Like {@link #read}, but a DATA frame is not hashed, so its damage may go unnoticed. A NODE always is: it grants access. */
    public byte[] readUnverified(ChunkId id) throws IOException {
        int number = frames.findIncludingDamaged(id);
        boolean reached = withReadCheckLock(() -> requireReadable(id, number, true));
        Optional<byte[]> chunk = frames.number(id) < 0 ? Optional.empty() : frames.readUnverified(id);
        return chunk.isPresent() ? chunk.get() : readVisible(id, number, reached, true);
    }

    /** Like {@link #read}, but DATA frames count as missing. For backup sessions and listing-only tickets. */
    public byte[] readManifest(ChunkId id) throws IOException {
        return read(id, false);
    }

    private byte[] read(ChunkId id, boolean allowData) throws IOException {
        int number = frames.findIncludingDamaged(id);
        boolean reached = withReadCheckLock(() -> requireReadable(id, number, allowData));
        return readVisible(id, number, reached, allowData);
    }

    private byte[] readVisible(ChunkId id, int number, boolean reached, boolean allowData) throws IOException {
        byte[] frame = frames.read(id);
        var _ = frames.number(id); // pins it, even if it was just repaired
        List<ChunkId> children = childrenOf(frame);
        // An uploaded frame may reference anything, so reading it grants no access to its children.
        if (reached && (allowData || !pooled) && !children.isEmpty()) {
            var _ = withReadCheckLock(() -> allowChildren(number, children, allowData));
        }
        return frame;
    }

    private interface Check {
        boolean run() throws IOException;
    }

    private boolean withReadCheckLock(Check check) throws IOException {
        readCheckLock.lock();
        try {
            synchronized (this) {
                return check.run();
            }
        } finally {
            readCheckLock.unlock();
        }
    }

    /** @return true if the frame is reachable from a piece, false if it was only uploaded */
    private boolean requireReadable(ChunkId id, int number, boolean allowData) throws IOException {
        boolean reached = isReachable(id, number, allowData);
        boolean hidden = !allowData && (number < 0 || frames.kind(number) == FrameKind.DATA);
        if (hidden || !reached && !isVisible(number)) {
            throw new StoreException.Missing("Chunk "
                    + id
                    + (allowData ? "" : " is content, which only a restore reads, or")
                    + " is not in this store");
        }
        return reached;
    }

    /** @return false if the walk has already covered the children */
    private boolean allowChildren(int number, List<ChunkId> children, boolean allowData) throws IOException {
        boolean unwalked = !pooled || !isWalked(number);
        if (unwalked) {
            children.forEach(child -> allowRead(child, allowData));
        }
        return unwalked;
    }

    /**
     * False for a node that this member lacked during the walk: its children are unknown until it is fetched from another
     * member.
     */
    private boolean isWalked(int number) throws IOException {
        walkPieces();
        return number >= 0 && reachable.contains(number);
    }

    /** In a pool the client reads most nodes from other members, so this member walks the pieces itself. */
    private boolean isReachable(ChunkId id, int number, boolean allowData) throws IOException {
        if (pieces.contains(id)
                || number >= 0 && (readable.contains(number) || reachable.contains(number))
                || lostFrames.contains(id)) {
            return true;
        }
        if (!pooled) {
            return false;
        }
        if (isWalked(number)) {
            return true;
        }
        if (!allowData) {
            return false;
        }
        if (absentFrames == null) {
            absentFrames = new AbsentFrameSet(frames, reachable);
        }
        return absentFrames.contains(id);
    }

    /** Hints what a restore will read next. If the first frame is not stored here, fetches all missing ones in a batch. */
    public void prefetch(List<ChunkId> ids) throws IOException {
        if (ids.isEmpty() || !needsFetch(ids.getFirst())) {
            return;
        }
        List<ChunkId> lacking = new ArrayList<>();
        for (ChunkId id : ids) {
            if (needsFetch(id)) {
                lacking.add(id);
            }
        }
        frames.prefetch(lacking);
    }

    /** Whether the client may read a frame, and this store lacks it. */
    private boolean needsFetch(ChunkId id) throws IOException {
        return withReadCheckLock(() -> !pieces.contains(id) && isReachable(id, frames.findIncludingDamaged(id), true))
                && frames.find(id) < 0;
    }

    private void allowRead(ChunkId child, boolean allowData) {
        int held = frames.number(child);
        int number = held >= 0 ? held : frames.findIncludingDamaged(child);
        if (number >= 0) {
            readable.add(number);
        } else if (allowData) {
            lostFrames.add(child);
        }
    }
}
