package io.holdfast.chunk;

import io.holdfast.chunk.gc.FrameSet;
import io.holdfast.chunk.gc.Reach;
import io.holdfast.chunk.gc.Waiting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that one session of a client may learn of a store: the frames that it sent, and what some pieces
 * of the client reach. Whatever else the store holds is answered as if it were not there, so that nobody
 * can ask whether somebody has a file. What only others have is sent once more, and stored once.
 *
 * <p>A frame counts as sent from its {@linkplain #acknowledge acknowledgement} on, new or not: one that somebody had is
 * durable sooner. So all that a view knows is durable, and no question has to wait for the disk to take a frame.
 *
 * <p>Nor does the time of a question, a commit or a proof tell whether others have what it lacks: see {@link Looks}.
 * They wait within the monitor, as a read that waits for that would time them.
 *
 * <p>The pieces are walked when the first question needs it: every NODE below them is read once. Memory is
 * a few {@link FrameSet}s of the frames that it knows. A reader need not wait for that: it may read a piece, and then what
 * it has read names.
 *
 * <p>Thread-safe.
 */
public final class ClientView {
    /** What a store lends to a view, for one session. Each frame that is found is pinned for it. */
    public interface Frames extends ClosureProof.Held {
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

        /**
         * As {@link #number}, but pins nothing. What a view asks before it knows whose a frame is: the time that
         * a pin takes would tell somebody else's client that the frame is there.
         */
        int find(ChunkId id);

        /** As {@link #find}, also while the frame is damaged here: it keeps its number when it is put back. */
        int place(ChunkId id);

        /** False only for an id that is no NODE here. Neither the answer nor its time depends on the chunks that the store has. */
        default boolean mayBeNode(ChunkId id) {
            return true;
        }

        @Override
        default List<ChunkId> children(ChunkId node) throws IOException {
            return childrenOf(read(node));
        }

        /** Says that these will be read next: a store that has to fetch them does so with one question. */
        default void ahead(List<ChunkId> ids) {}

        /** How many tables of an index a look asks. Each takes its time. */
        default int tables() {
            return 1;
        }

        /** Takes a secret time, which hides one read of the index from the disk. Called before each answer to a client. */
        default void blur() {}

        /** Changes whenever a frame was found damaged or was removed. */
        long generation();

        /** How many frames the store has pinned for this session alone. */
        default int pins() {
            return 0;
        }

        /** More than any frame's number. Changes seldom, so that it does not tell which frames were new. */
        int numbers();
    }

    /** Lends what another store lends; whoever changes something overrides it. */
    public static class LentOn implements Frames {
        private final Frames lent;

        /** All as {@code lent} does. */
        public LentOn(Frames lent) {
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
        public int pins() {
            return lent.pins();
        }

        @Override
        public int numbers() {
            return lent.numbers();
        }

        @Override
        public void ahead(List<ChunkId> ids) {
            lent.ahead(ids);
        }

        @Override
        public int tables() {
            return lent.tables();
        }

        @Override
        public void blur() {
            lent.blur();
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
        public boolean mayBeNode(ChunkId id) {
            return lent.mayBeNode(id);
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

    /**
     * What a session at a member of a pool may know of its client's own.
     *
     * @param pieces which of them it may add
     * @param chunks which of those below them count as held, if they are. No other is looked for
     * @param reading held while a read is checked, which may walk all the pieces; one for all sessions of a client
     */
    public record InPool(
            Predicate<PieceHeader> pieces,
            Predicate<ChunkId> chunks,
            StandIn standIn,
            Lock reading) {
        /** Where this member stands in for nobody. */
        public InPool(Predicate<PieceHeader> pieces, Predicate<ChunkId> chunks, Lock reading) {
            this(pieces, chunks, StandIn.NONE, reading);
        }
    }

    /**
     * More that counts as held while other members are silent.
     *
     * @param pieces the PIECE frames for which the client itself has sent this member such chunks
     * @param chunks which count below these
     */
    public record StandIn(Predicate<ChunkId> pieces, Predicate<ChunkId> chunks) {
        /** Nothing more. */
        public static final StandIn NONE = new StandIn(_ -> false, _ -> false);
    }

    private final Frames frames;
    private final Set<ChunkId> pieces = new LinkedHashSet<>();
    private final List<ChunkId> unwalked = new ArrayList<>();
    private final FrameSet sent = new FrameSet();
    private final FrameSet below = new FrameSet();
    private final FrameSet readable = new FrameSet();
    private final RecentIds namedByReads = new RecentIds();
    private final GoneFrames gone = new GoneFrames();
    private final FrameSet complete = new FrameSet();
    private long provenAt;
    private boolean whole = true;
    private long generation;
    private final boolean pooled;
    private final InPool pool;
    private final Pace pace;
    private @Nullable NamedElsewhere elsewhere;

    /**
     * A view of the client's own.
     *
     * @param pieces ids of PIECE frames that the session may know; those that the store lacks are
     *     passed over
     */
    public ClientView(Frames frames, List<ChunkId> pieces) {
        this(frames, pieces, Optional.empty());
    }

    /**
     * As {@link #ClientView(Frames, List)}.
     *
     * @param pool where the store is a member of one. Then a piece is made by {@link #prove}, and a chunk is pinned only when it
     *     is asked for: each backup would else keep here what this member has handed over
     */
    public ClientView(Frames frames, List<ChunkId> pieces, Optional<InPool> pool) {
        this(frames, pieces, pool, Pace.HIDDEN);
    }

    ClientView(Frames frames, List<ChunkId> pieces, Optional<InPool> pool, Pace pace) {
        this.pace = pace;
        this.pooled = pool.isPresent();
        this.pool = pool.orElse(new InPool(_ -> true, _ -> true, new ReentrantLock()));
        this.frames = frames;
        this.generation = frames.generation();
        this.provenAt = generation;
        pieces.forEach(this::add);
    }

    /** Each once: a node that names a guess thousands of times would add up how long a look for it takes. */
    private static List<ChunkId> childrenOf(byte[] frame) throws StoreException.Corrupt {
        List<ChunkId> all = Frame.parse(frame, 0, frame.length).children();
        Waiting.before(all.size());
        Set<ChunkId> distinct = LinkedHashSet.newLinkedHashSet(all.size());
        distinct.addAll(all);
        return distinct.size() == all.size() ? all : List.copyOf(distinct);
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
     * @param client whose session this is
     * @param named ids of PIECE frames
     * @return which of them are here and are the client's; bit i stands for {@code named.get(i)}
     */
    public synchronized BitSet add(UUID client, List<ChunkId> named) throws IOException {
        BitSet added = new BitSet(named.size());
        try (Looks looks = new Looks(frames, n -> frames.kind(n) == FrameKind.PIECE, pace)) {
            for (int i = 0; i < named.size(); i++) {
                if (looks.needed(named.get(i)) >= 0 && isOf(client, named.get(i))) {
                    add(named.get(i));
                    added.set(i);
                }
            }
        }
        return added;
    }

    private boolean isOf(UUID client, ChunkId piece) throws IOException {
        try {
            PieceHeader header = PieceHeader.parse(frames.read(piece));
            return header.record().client().equals(client)
                    && pool.pieces().test(header)
                    && frames.number(piece) >= 0;
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            return false; // nobody can say whose it is
        }
    }

    /**
     * The most memory that it takes, with its pins at the store: at least as much as what it knows, and more for frames that
     * were never acknowledged. Depends on how many frames these are, and not on who had them first. Waits for no walk.
     */
    public long bytes() {
        int numbers = frames.numbers();
        long known =
                Stream.of(sent, below, readable)
                        .mapToLong(set -> FrameSet.mostBytes(set.size(), numbers))
                        .sum();
        return known
                + Math.max(known, FrameSet.mostBytes(frames.pins(), numbers))
                + FrameSet.mostBytes(complete.size(), numbers)
                + namedByReads.bytes()
                + gone.bytes();
    }

    /** Which of these the view lacks; bit i stands for {@code ids.get(i)}. */
    public synchronized BitSet missing(List<ChunkId> ids) throws IOException {
        walk();
        BitSet missing = new BitSet(ids.size());
        Map<ChunkId, Boolean> held = new HashMap<>();
        try (Looks looks = new Looks(frames, this::knows, pace)) {
            for (int i = 0; i < ids.size(); i++) {
                missing.set(i, !held.computeIfAbsent(ids.get(i), looks::pinned));
            }
        }
        return missing;
    }

    /** Number of a frame that the view knows, pinned; -1 for any other, whether the store holds it or not. */
    private int known(ChunkId id, Looks looks) {
        if (looks.needed(id) < 0) {
            return -1;
        }
        int number = frames.number(id);
        if (!knows(number)) {
            looks.lost(id);
            return -1;
        }
        return number;
    }

    private boolean knows(int number) {
        return number >= 0 && (sent.contains(number) || below.contains(number));
    }

    /**
     * Takes a DATA or NODE frame. No answer of the view changes by that.
     *
     * @return its number, for {@link #acknowledge}
     * @throws StoreException.Corrupt when it is not a frame
     * @throws IllegalArgumentException for a PIECE
     */
    public int append(byte[] frame, int offset, int length) throws IOException {
        return frames.append(frame, offset, length);
    }

    /** Knows these appended frames from now on, all at one moment. A sync of the store has begun after them, and ended. */
    public synchronized void acknowledge(FrameSet numbers) {
        sent.addAll(numbers);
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
    public synchronized ShareProof.Answer prove(ChunkId root, ShareProof.Question question)
            throws IOException {
        walk();
        try (Looks looks = new Looks(frames, this::knows, pace)) {
            return ShareProof.walk(root, frames, looks, question);
        }
    }

    private List<ChunkId> lacking(ChunkId root) throws IOException {
        walk();
        try (Looks looks = new Looks(frames, this::knows, pace)) {
            return lacking(root, looks);
        }
    }

    private List<ChunkId> lacking(ChunkId root, Looks looks) throws IOException {
        // What the pieces reach was seen to be there; if something is not any more, look again.
        boolean proven = !pooled && whole && generation == frames.generation();
        int top = known(root, looks);
        if (top < 0) {
            return List.of(root);
        }
        if (frames.kind(top) != FrameKind.NODE) {
            throw new StoreException.Corrupt(
                    "Root " + root + " of a piece is a " + frames.kind(top) + ", not a NODE");
        }
        FrameSet seen = new FrameSet();
        RecentIds recent = new RecentIds();
        Waiting waiting = new Waiting();
        waiting.add(top);
        seen.add(top);
        while (!waiting.isEmpty() && !looks.isFull()) {
            int node = waiting.next();
            if (proven && below.contains(node) || isComplete(node)) {
                continue;
            }
            for (ChunkId child : recent.addAll(frames.children(frames.id(node)))) {
                int number = known(child, looks);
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
        List<ChunkId> missing = looks.missing();
        if (missing.isEmpty() && provenAt == frames.generation()) {
            complete.addAll(seen);
        }
        return missing;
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
        Map<Boolean, List<ChunkId>> stoodIn =
                unwalked.stream().collect(Collectors.partitioningBy(pool.standIn().pieces()));
        unwalked.clear();
        try (Looks looks = new Looks(frames, _ -> true, pace)) {
            // First, as each node is walked once. And pinned: else they might stay just where
            // somebody else needs them.
            walk(
                    stoodIn.getOrDefault(true, List.of()),
                    id -> pool.standIn().chunks().test(id) ? frames.number(id) : node(id, looks));
            walk(stoodIn.getOrDefault(false, List.of()), id -> walkedTo(id, looks));
        } catch (IOException | RuntimeException e) {
            whole = false; // nodes are known whose children were never looked at
            throw e;
        }
    }

    private void walk(List<ChunkId> roots, ToIntFunction<ChunkId> numbers) throws IOException {
        RecentIds recent = new RecentIds();
        Reach.from(
                held(roots, frames::number),
                frame -> held(recent.addAll(children(frame)), numbers),
                below);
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

    private int walkedTo(ChunkId id, Looks looks) {
        if (!pooled) {
            return frames.number(id);
        }
        if (!pool.chunks().test(id)) {
            return node(id, looks);
        }
        int found = frames.find(id);
        return found < 0 || frames.kind(found) == FrameKind.DATA ? found : frames.number(id);
    }

    private int node(ChunkId id, Looks looks) {
        return looks.ifNode(id) < 0 ? -1 : frames.number(id);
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

    /**
     * As {@link #read}, for who needs no content: DATA counts as missing. A client can seal a guess at another one's file,
     * and send it. If the store had it before, it lies in an older pack or in a bucket, and reading it back would tell so.
     * No other client can seal one's NODE or PIECE. Nothing is fetched that the store has not had: it may be DATA, and to be
     * refused later, or in other words, would tell the same.
     */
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
        pool.reading().lock();
        try {
            synchronized (this) {
                return check.run();
            }
        } finally {
            pool.reading().unlock();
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
            namedByReads.addAll(children).forEach(child -> mayRead(child, content));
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
            elsewhere = new NamedElsewhere(frames, below);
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

    /** Asks first whether it is the client's: nothing may be done for a guess only because nobody has it. */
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
        } else {
            namedByReads.forget(child); // it may have come when another node names it
        }
    }
}
