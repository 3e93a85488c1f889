package io.holdfast.storage.service;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.PoolShareVerifier;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A view of a store, restricted to what one session may access. Thread-safe. */
interface SessionScopedStore {
    /** Makes pieces visible to the session and returns the usable ones; see {@link ClientVisibleFrames#addPieces}. */
    BitSet declareBasePieces(List<ChunkId> pieces) throws IOException;

    /** Returns the frames that are absent or not visible to the session. */
    BitSet missing(List<ChunkId> ids) throws IOException;

    /** Appends a DATA or NODE frame without syncing. */
    void append(byte[] frame, int offset, int length) throws IOException;

    /** Commits a piece, or returns its missing frames. */
    List<ChunkId> commit(byte[] pieceFrame) throws IOException;

    byte[] read(ChunkId id) throws IOException;

    /** As {@link ClientVisibleFrames#readUnverified}. */
    default byte[] readUnverified(ChunkId id) throws IOException {
        return read(id);
    }

    /** Verifies that this pool member has its share of a piece. */
    PoolShareVerifier.Answer verifyShare(ChunkId root, PoolShareVerifier.Request request) throws IOException;

    /** Appends and syncs a PIECE frame after all pool members have verified their shares. */
    void appendPiece(byte[] pieceFrame) throws IOException;

    /** Whether a frame that the session has is one that every member of a pool keeps. */
    boolean isShared(ChunkId id);

    /** About how much memory a client's session takes. */
    default long heapBytes() {
        return 0;
    }

    /** Frees the state of an ended session, which a stream that stays open would otherwise retain. */
    default void onSessionEnded(UUID session) {}

    /** Hints which frames will be read next. */
    default void prefetch(Collection<ChunkId> ids) throws IOException {}

    private static boolean isShared(ClientVisibleFrames.Frames frames, ChunkId id) {
        int number = frames.find(id);
        return number >= 0 && frames.kind(number) != FrameKind.DATA;
    }

    /** Returns a view of the whole store, for nodes. */
    static SessionScopedStore unrestricted(ChunkStore store, UUID session) {
        return new SessionScopedStore() {
            @Override
            public BitSet declareBasePieces(List<ChunkId> pieces) {
                BitSet all = new BitSet();
                all.set(0, pieces.size());
                return all;
            }

            @Override
            public BitSet missing(List<ChunkId> ids) throws IOException {
                return store.missing(session, ids);
            }

            @Override
            public void append(byte[] frame, int offset, int length) throws IOException {
                var _ = store.append(session, frame, offset, length);
            }

            @Override
            public List<ChunkId> commit(byte[] pieceFrame) throws IOException {
                return store.commitPiece(session, pieceFrame);
            }

            @Override
            public byte[] read(ChunkId id) throws IOException {
                return store.read(id);
            }

            @Override
            public PoolShareVerifier.Answer verifyShare(ChunkId root, PoolShareVerifier.Request request)
                    throws IOException {
                store.sync();
                return PoolShareVerifier.walk(root, store.frames(session), request);
            }

            @Override
            public void appendPiece(byte[] pieceFrame) throws IOException {
                store.frames(session).appendPiece(pieceFrame);
            }

            @Override
            public boolean isShared(ChunkId id) {
                return SessionScopedStore.isShared(store.frames(session), id);
            }
        };
    }

    /**
     * Returns a view of the ticket's pieces, whichever client made them.
     *
     * @param allowData false to expose only manifests
     * @param budget pays for frames that read repair stores
     */
    static SessionScopedStore forRestore(
            ChunkStore store,
            UUID session,
            List<ChunkId> pieces,
            boolean allowData,
            FrameRepairer.Budget budget,
            Optional<Lock> poolLock) {
        return new OfClient(
                new ErrorRedactor(store.framesWithRepair(session, budget)),
                pieces,
                List.of(),
                _ -> false,
                allowData,
                poolLock);
    }

    /**
     * Returns a view of the session's uploads and the client's own pieces. File content cannot be read.
     *
     * @param pieces from the ticket; agents reported them, so the owner of each is checked
     */
    static SessionScopedStore forBackup(
            ChunkStore store,
            UUID session,
            UUID client,
            List<ChunkId> pieces,
            FrameRepairer.Budget budget,
            Optional<Lock> poolLock) {
        return new OfClient(
                new ErrorRedactor(store.framesWithRepair(session, budget)),
                List.of(),
                pieces,
                piece -> piece.record().client().equals(client)
                        && store.poolMembership().mayBuildOn(piece),
                false,
                poolLock);
    }

    /** A client's view. Its pieces are checked on first use. */
    final class OfClient implements SessionScopedStore {
        /** The maximum number of missing frames fetched in one request. */
        private static final int PREFETCH_FRAMES = 32;

        private final ClientVisibleFrames.Frames frames;
        private final Optional<Lock> poolLock;
        private volatile ClientVisibleFrames view;
        private volatile @Nullable UUID endedSession;
        private final Predicate<PieceHeader> usable;
        private final boolean allowData;
        private List<ChunkId> uncheckedPieces;

        private OfClient(
                ClientVisibleFrames.Frames frames,
                List<ChunkId> pieces,
                List<ChunkId> uncheckedPieces,
                Predicate<PieceHeader> usable,
                boolean allowData,
                Optional<Lock> poolLock) {
            this.frames = new WhileOpen(frames);
            this.view = new ClientVisibleFrames(this.frames, pieces, poolLock);
            this.poolLock = poolLock;
            this.uncheckedPieces = uncheckedPieces;
            this.usable = usable;
            this.allowData = allowData;
        }

        /** Aborts a walk when its session ends, since further pins would not be charged to any budget. */
        private final class WhileOpen extends ClientVisibleFrames.ForwardingFrames {
            WhileOpen(ClientVisibleFrames.Frames delegate) {
                super(delegate);
            }

            @Override
            public int number(ChunkId id) {
                requireOpen();
                return super.number(id);
            }

            @Override
            public byte[] read(ChunkId id) throws IOException {
                requireOpen();
                return super.read(id);
            }
        }

        private void requireOpen() {
            UUID session = endedSession;
            if (session != null) {
                throw StorageSessionRegistry.sessionEndedError(session);
            }
        }

        private synchronized ClientVisibleFrames view() throws IOException {
            ClientVisibleFrames now = view;
            requireOpen();
            if (!uncheckedPieces.isEmpty()) {
                var _ = now.addPieces(uncheckedPieces, usable);
                uncheckedPieces = List.of();
            }
            return now;
        }

        @Override
        public long heapBytes() {
            return view.heapBytes();
        }

        @Override
        public void onSessionEnded(UUID session) {
            endedSession = session;
            view = new ClientVisibleFrames(frames, List.of(), poolLock);
        }

        @Override
        public BitSet declareBasePieces(List<ChunkId> pieces) throws IOException {
            return view().addPieces(pieces, usable);
        }

        @Override
        public BitSet missing(List<ChunkId> ids) throws IOException {
            return view().missing(ids);
        }

        @Override
        public void append(byte[] frame, int offset, int length) throws IOException {
            view.append(frame, offset, length);
        }

        @Override
        public List<ChunkId> commit(byte[] pieceFrame) throws IOException {
            return view().commit(pieceFrame);
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            return allowData ? view().read(id) : view().readManifest(id);
        }

        @Override
        public byte[] readUnverified(ChunkId id) throws IOException {
            return allowData ? view().readUnverified(id) : read(id);
        }

        @Override
        public PoolShareVerifier.Answer verifyShare(ChunkId root, PoolShareVerifier.Request request)
                throws IOException {
            return view().verifyShare(root, request);
        }

        @Override
        public void appendPiece(byte[] pieceFrame) throws IOException {
            frames.appendPiece(pieceFrame);
        }

        @Override
        public boolean isShared(ChunkId id) {
            return SessionScopedStore.isShared(frames, id);
        }

        @Override
        public void prefetch(Collection<ChunkId> ids) throws IOException {
            if (poolLock.isPresent() && allowData) {
                view().prefetch(ids.stream().limit(PREFETCH_FRAMES).toList());
            }
        }
    }
}
