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

        /** As {@link #number}, but pins nothing. */
        int find(ChunkId id);

        /** Like {@link #find}, but includes damaged frames, which keep their number when repaired. */
        int place(ChunkId id);

        @Override
        default List<ChunkId> children(ChunkId node) throws IOException {
            return childrenOf(read(node));
        }

        /** Hints that these frames will be read next, so that remote ones can be fetched in one request. */
        default void ahead(List<ChunkId> ids) {}

        /** Changes whenever a frame was found damaged or was removed. */
        long generation();

        /** About how much memory the store takes for the pins of this session. */
        default long pinBytes() {
            return 0;
        }
    }

    /** Forwards all calls to a delegate; a base class for decorators. */
    public static class ForwardingFrames implements Frames {
        private final Frames lent;

        public ForwardingFrames(Frames lent) {
            this.lent = lent;
        }

        @Override
        public int append(byte[] frame, int offset, int length) throws IOException {
            return lent.append(frame, offset, length);
        }

        @Override
        public void appendPiece(byte[] frame) throws IOException {
            lent.appendPiece(frame);
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            return lent.read(id);
        }

        @Override
        public long generation() {
            return lent.generation();
        }

        @Override
        public long pinBytes() {
            return lent.pinBytes();
        }

        @Override
        public void ahead(List<ChunkId> ids) {
            lent.ahead(ids);
        }

        @Override
        public int find(ChunkId id) {
            return lent.find(id);
        }

        @Override
        public int place(ChunkId id) {
            return lent.place(id);
        }

        @Override
        public int number(ChunkId id) {
            return lent.number(id);
        }

        @Override
        public ChunkId id(int number) {
            return lent.id(number);
        }

        @Override
        public FrameKind kind(int number) {
            return lent.kind(number);
        }
    }

    private final Frames frames;
    private final Set<ChunkId> pieces = new LinkedHashSet<>();
    private final List<ChunkId> unwalked = new ArrayList<>();
    private final FrameSet sent = new FrameSet();
    private final FrameSet below = new FrameSet();
    private final FrameSet readable = new FrameSet();
    private final RequestableLostFrames gone = new RequestableLostFrames();
    private final FrameSet complete = new FrameSet();
    private long provenAt;
    private boolean whole = true;
    private long generation;
    private final boolean pooled;
    private final Lock reading;
    private @Nullable AbsentFrameSet elsewhere;

    /**
     * @param pieces ids of the PIECE frames that the session may see; those missing from the store are skipped
     * @param poolLock present if the store is a pool member. Shared by all sessions of a client and held during a read check,
     *     which may walk all pieces. In a pool, completeness is verified by {@link #verifyShare}, and a chunk is pinned only when
     *     queried; otherwise every backup would retain chunks that this member has handed over
     */
    public ClientVisibleFrames(Frames frames, List<ChunkId> pieces, Optional<Lock> poolLock) {
        this.pooled = poolLock.isPresent();
        this.reading = poolLock.orElseGet(ReentrantLock::new);
        this.frames = frames;
        this.generation = frames.generation();
        this.provenAt = generation;
        pieces.forEach(this::add);
    }

    private static List<ChunkId> childrenOf(byte[] frame) throws StoreException.Corrupt {
        List<ChunkId> children = Frame.parse(frame, 0, frame.length).children();
        MarkQueue.before(children.size());
        return children;
    }

    private void add(ChunkId piece) {
        if (pieces.add(piece)) {
            unwalked.add(piece);
        }
    }

    /**
     * Adds a client's earlier or interrupted backups to the view.
     *
     * @param pieceIds ids of PIECE frames, as reported by the client
     * @param usable whether a piece belongs to the client and may serve as a base
     * @return the pieces that are stored here and usable; bit i stands for {@code pieceIds.get(i)}
     */
    public synchronized BitSet add(List<ChunkId> named, Predicate<PieceHeader> usable)
            throws IOException {
        BitSet added = new BitSet(named.size());
        for (int i = 0; i < named.size(); i++) {
            int number = frames.find(named.get(i));
            if (number >= 0
                    && frames.kind(number) == FrameKind.PIECE
                    && isUsable(named.get(i), usable)) {
                add(named.get(i));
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
    public long bytes() {
        long known = sent.bytes() + below.bytes() + readable.bytes();
        return known + Math.max(known, frames.pinBytes()) + complete.bytes() + gone.bytes();
    }

    /** Which of these the view lacks; bit i stands for {@code ids.get(i)}. */
    public synchronized BitSet missing(List<ChunkId> ids) throws IOException {
        walk();
        BitSet missing = new BitSet(ids.size());
        MissingFrameCollector lookups = new MissingFrameCollector(frames, this::knows);
        for (int i = 0; i < ids.size(); i++) {
            missing.set(i, lookups.require(ids.get(i)) < 0);
        }
        return missing;
    }

    private boolean knows(int number) {
        synchronized (sent) {
            return number >= 0 && (sent.contains(number) || below.contains(number));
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
        synchronized (sent) {
            sent.add(number);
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
            List<ChunkId> missing = lacking(piece.root());
            if (!missing.isEmpty()) {
                return missing;
            }
        }
        frames.appendPiece(pieceFrame);
        return List.of();
    }

    /** Verifies that this pool member's share of the frames below {@code root} is visible and durable. */
    public synchronized PoolShareVerifier.Answer prove(
            ChunkId root, PoolShareVerifier.Request question) throws IOException {
        walk();
        return PoolShareVerifier.walk(
                root, frames, new MissingFrameCollector(frames, this::knows), question);
    }

    private List<ChunkId> lacking(ChunkId root) throws IOException {
        walk();
        MissingFrameCollector missing = new MissingFrameCollector(frames, this::knows);
        // Subtrees of known pieces are skipped, unless a frame was lost since they were walked.
        boolean proven = !pooled && whole && generation == frames.generation();
        int top = missing.require(root);
        if (top < 0) {
            return List.of(root);
        }
        if (frames.kind(top) != FrameKind.NODE) {
            throw new StoreException.Corrupt(
                    "Root " + root + " of a piece is a " + frames.kind(top) + ", not a NODE");
        }
        FrameSet seen = new FrameSet();
        MarkQueue waiting = new MarkQueue();
        waiting.add(top);
        seen.add(top);
        while (!waiting.isEmpty() && !missing.isFull()) {
            int node = waiting.next();
            if (proven && below.contains(node) || isComplete(node)) {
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
        List<ChunkId> lacking = missing.list();
        if (lacking.isEmpty() && provenAt == frames.generation()) {
            complete.addAll(seen);
        }
        return lacking;
    }

    /** Whether an earlier commit of this session verified the node's subtree, and no frame was lost since. */
    private boolean isComplete(int node) {
        long now = frames.generation();
        if (provenAt != now) {
            complete.clear();
            provenAt = now;
        }
        return complete.contains(node);
    }

    /** Collects the frames reachable from newly added pieces, and records whether any is missing. */
    private void walk() throws IOException {
        if (unwalked.isEmpty()) {
            return;
        }
        List<ChunkId> roots = List.copyOf(unwalked);
        unwalked.clear();
        try {
            ReachableFrames.from(
                    held(roots, frames::number),
                    frame -> held(children(frame), this::walkedTo),
                    below);
        } catch (IOException | RuntimeException e) {
            whole = false; // some reachable nodes have unchecked children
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
            whole = false;
            return List.of();
        }
    }

    /** Returns the numbers of the frames that are stored, and clears {@code allPresent} if any is not. */
    private int[] held(List<ChunkId> ids, ToIntFunction<ChunkId> number) {
        int[] numbers = ids.stream().mapToInt(number).toArray();
        int[] held = Arrays.stream(numbers).filter(n -> n >= 0).toArray();
        whole &= held.length == numbers.length;
        return held;
    }

    private int walkedTo(ChunkId id) {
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

    /** Like {@link #read}, but DATA frames count as missing. For backup sessions and listing-only tickets. */
    public byte[] readManifest(ChunkId id) throws IOException {
        return read(id, false);
    }

    private byte[] read(ChunkId id, boolean content) throws IOException {
        int place = frames.place(id);
        boolean reached = inTurn(() -> requireReadable(id, place, content));
        byte[] frame = frames.read(id);
        var _ = frames.number(id); // pins it, even if it was just repaired
        List<ChunkId> children = childrenOf(frame);
        // An uploaded frame may reference anything, so reading it grants no access to its children.
        if (reached && (content || !pooled) && !children.isEmpty()) {
            var _ = inTurn(() -> mayReadBelow(place, children, content));
        }
        return frame;
    }

    private interface Check {
        boolean run() throws IOException;
    }

    private boolean inTurn(Check check) throws IOException {
        reading.lock();
        try {
            synchronized (this) {
                return check.run();
            }
        } finally {
            reading.unlock();
        }
    }

    /** @return true if the frame is reachable from a piece, false if it was only uploaded */
    private boolean requireReadable(ChunkId id, int place, boolean content) throws IOException {
        boolean reached = isReached(id, place, content);
        boolean hidden = !content && (place < 0 || frames.kind(place) == FrameKind.DATA);
        if (hidden || !reached && !knows(place)) {
            throw new StoreException.Missing(
                    "Chunk "
                            + id
                            + (content ? "" : " is content, which only a restore reads, or")
                            + " is not in this store");
        }
        return reached;
    }

    /** @return false if the walk has already covered the children */
    private boolean mayReadBelow(int place, List<ChunkId> children, boolean content)
            throws IOException {
        boolean news = !pooled || !isWalked(place);
        if (news) {
            children.forEach(child -> mayRead(child, content));
        }
        return news;
    }

    /**
     * False for a node that this member lacked during the walk: its children are unknown until it is fetched from another
     * member.
     */
    private boolean isWalked(int place) throws IOException {
        walk();
        return place >= 0 && below.contains(place);
    }

    /** In a pool the client reads most nodes from other members, so this member walks the pieces itself. */
    private boolean isReached(ChunkId id, int place, boolean content) throws IOException {
        if (pieces.contains(id)
                || place >= 0 && (readable.contains(place) || below.contains(place))
                || gone.contains(id)) {
            return true;
        }
        if (!pooled) {
            return false;
        }
        if (isWalked(place)) {
            return true;
        }
        if (!content) {
            return false;
        }
        if (elsewhere == null) {
            elsewhere = new AbsentFrameSet(frames, below);
        }
        return elsewhere.contains(id);
    }

    /** Hints what a restore will read next. If the first frame is not stored here, fetches all missing ones in a batch. */
    public void ahead(List<ChunkId> ids) throws IOException {
        if (ids.isEmpty() || !isToFetch(ids.getFirst())) {
            return;
        }
        List<ChunkId> lacking = new ArrayList<>();
        for (ChunkId id : ids) {
            if (isToFetch(id)) {
                lacking.add(id);
            }
        }
        frames.ahead(lacking);
    }

    /** Whether the client may read a frame, and this store lacks it. */
    private boolean isToFetch(ChunkId id) throws IOException {
        return inTurn(() -> !pieces.contains(id) && isReached(id, frames.place(id), true))
                && frames.find(id) < 0;
    }

    private void mayRead(ChunkId child, boolean content) {
        int held = frames.number(child);
        int place = held >= 0 ? held : frames.place(child);
        if (place >= 0) {
            readable.add(place);
        } else if (content) {
            gone.add(child);
        }
    }
}
