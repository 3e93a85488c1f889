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
    /** What a store lends to a view, for one session. Each frame that is found is pinned for it. */
    public interface Frames extends PieceCompletenessVerifier.StoredFrames {
        /**
         * Appends a DATA or NODE frame, unless the store holds it.
         *
         * @return its number, before it is durable
         */
        int append(byte[] frame, int offset, int length) throws IOException;

        /** Appends and syncs a PIECE frame without a proof: the view has made it. */
        void appendPiece(byte[] frame) throws IOException;

        /** A whole frame. */
        byte[] read(ChunkId id) throws IOException;

        /** As {@link #number}, but pins nothing. */
        int find(ChunkId id);

        /** As {@link #find}, also while the frame is damaged here: it keeps its number when it is put back. */
        int place(ChunkId id);

        @Override
        default List<ChunkId> children(ChunkId node) throws IOException {
            return childrenOf(read(node));
        }

        /** Says that these will be read next: a store that has to fetch them does so with one question. */
        default void ahead(List<ChunkId> ids) {}

        /** Changes whenever a frame was found damaged or was removed. */
        long generation();

        /** About how much memory the store takes for the pins of this session. */
        default long pinBytes() {
            return 0;
        }
    }

    /** Lends what another store lends; whoever changes something overrides it. */
    public static class ForwardingFrames implements Frames {
        private final Frames lent;

        /** All as {@code lent} does. */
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
     * A view of some pieces.
     *
     * @param pieces ids of PIECE frames that the session may know; those that the store lacks are skipped
     * @param poolLock present where the store is a member of a pool; one for all sessions of a client, and held while a read is checked,
     *     which may walk all the pieces. In a pool a piece is made by {@link #prove}, and a chunk is pinned only when it
     *     is asked for: each backup would else keep here what this member has handed over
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
     * Adds pieces that the client has named, now or when it reported a job, where they are its own: what it
     * has backed up before, and what an interrupted backup had sent.
     *
     * @param usable whether a piece is the client's, and one to build on
     * @param named ids of PIECE frames
     * @return which of them are here and usable; bit i stands for {@code named.get(i)}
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
            return false; // nobody can say whose it is
        }
    }

    /** About how much heap the view takes, with its pins at the store. Does not wait for a walk. */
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
     * Takes a DATA or NODE frame; not durable yet. Does not wait for a walk.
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
     * Makes a piece, once everything below its root is in the view, and durable.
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

    /** This member's part of the proof that all below a root is in the views of a pool, and durable. */
    public synchronized PoolShareVerifier.Answer prove(
            ChunkId root, PoolShareVerifier.Request question) throws IOException {
        walk();
        return PoolShareVerifier.walk(
                root, frames, new MissingFrameCollector(frames, this::knows), question);
    }

    private List<ChunkId> lacking(ChunkId root) throws IOException {
        walk();
        MissingFrameCollector missing = new MissingFrameCollector(frames, this::knows);
        // What the pieces reach was seen to be there; if something is not any more, look again.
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

    /** Whether an earlier commit of this session has proven all below a node, and nothing was lost since. */
    private boolean isComplete(int node) {
        long now = frames.generation();
        if (provenAt != now) {
            complete.clear();
            provenAt = now;
        }
        return complete.contains(node);
    }

    /** Finds what the pieces reach, and whether all of it is there. */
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
            whole = false; // nodes are known whose children were never looked at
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

    /** The numbers of those frames that count as held; notes when one does not. */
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
     * A frame that was sent, that is one of the view's pieces, or that a frame below one names which this view
     * has read. What is damaged or gone here is asked for all the same: the store may be able to put it back.
     *
     * @throws StoreException.Missing when it is not here, or not in the view: the two look the same
     * @throws StoreException.Corrupt when it is damaged here
     */
    public byte[] read(ChunkId id) throws IOException {
        return read(id, true);
    }

    /** As {@link #read}, for a backup or a ticket for names only: DATA counts as missing. */
    public byte[] readManifest(ChunkId id) throws IOException {
        return read(id, false);
    }

    private byte[] read(ChunkId id, boolean content) throws IOException {
        int place = frames.place(id);
        boolean reached = inTurn(() -> requireReadable(id, place, content));
        byte[] frame = frames.read(id);
        var _ = frames.number(id); // pinned, also if it was put back just now
        List<ChunkId> children = childrenOf(frame);
        // What was only sent may name anything: its children are no more known than before.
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

    /** @return whether a piece reaches it; else it was only sent */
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

    /** @return whether that is news */
    private boolean mayReadBelow(int place, List<ChunkId> children, boolean content)
            throws IOException {
        boolean news = !pooled || !isWalked(place);
        if (news) {
            children.forEach(child -> mayRead(child, content));
        }
        return news;
    }

    /** Not so a node that this member lacked then: what that names is known only once somebody else has given it. */
    private boolean isWalked(int place) throws IOException {
        walk();
        return place >= 0 && below.contains(place);
    }

    /** In a pool the reader has had most nodes from other members, so this one walks the pieces itself. */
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

    /** Says what a restore will read next. Where the first of it is not here, all that is not is fetched at once. */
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
