package io.holdfast.chunk;

import io.holdfast.chunk.ChunkStore.TailEntry;
import io.holdfast.chunk.ChunkStore.Usage;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * A read-only view of a running store at one moment, for rehearsals. Tailing excludes later frames; reads by id return any stored
 * frame, since ids are content hashes. Appends and commits are refused. Thread-safe.
 *
 * <p>{@link #pin} protects frames from garbage collection until this view is closed. Pins are in memory and end with the process,
 * as a rehearsal does.
 */
public final class ReadOnlyStoreView implements ChunkStore {
    private final ChunkStore store;
    private final UUID session = UUID.randomUUID();
    private final LogPosition durableEnd;

    /** Captures the store's current durable position. The caller closes {@code store}. */
    public ReadOnlyStoreView(ChunkStore store) {
        this.store = store;
        this.durableEnd = store.durableEnd();
    }

    /**
     * Keeps these frames until this view is closed.
     *
     * @return which of them are not there; bit i stands for {@code ids.get(i)}
     */
    public BitSet pin(List<ChunkId> ids) throws IOException {
        return store.missing(session, ids);
    }

    @Override
    public UUID incarnation() {
        return store.incarnation();
    }

    @Override
    public BitSet missing(UUID callerSession, List<ChunkId> ids) throws IOException {
        return pin(ids);
    }

    @Override
    public boolean append(UUID callerSession, byte[] frame, int offset, int length) throws IOException {
        throw readOnlyError();
    }

    @Override
    public ClientVisibleFrames.Frames frames(UUID callerSession) {
        ClientVisibleFrames.Frames delegate = store.frames(session);
        return new ClientVisibleFrames.ForwardingFrames(delegate) {
            @Override
            public int append(byte[] frame, int offset, int length) throws IOException {
                throw readOnlyError();
            }

            // Pins are shared by all sessions of this view.
            @Override
            public long pinBytes() {
                return 0;
            }

            @Override
            public void appendPiece(byte[] frame) throws IOException {
                throw readOnlyError();
            }

            @Override
            public byte[] read(ChunkId id) throws IOException {
                try {
                    return delegate.read(id);
                } catch (StoreException.Missing e) {
                    return fetchFromPeers(id, e);
                }
            }
        };
    }

    @Override
    public LogPosition sync() throws IOException {
        throw readOnlyError();
    }

    @Override
    public List<ChunkId> commitPiece(UUID callerSession, byte[] pieceFrame) throws IOException {
        throw readOnlyError();
    }

    private static StoreException readOnlyError() {
        return new StoreException.ReadOnly("Refused to write into the store: a rehearsal sees it read-only");
    }

    /** Does nothing: pins are released when the view is closed. */
    @Override
    public void release(UUID callerSession) {}

    /** Falls back to other pool members, but never to the other site. */
    @Override
    public byte[] read(ChunkId id) throws IOException {
        try {
            return store.read(id);
        } catch (StoreException.Missing e) {
            return fetchFromPeers(id, e);
        }
    }

    private byte[] fetchFromPeers(ChunkId id, StoreException.Missing localFailure) throws IOException {
        return store.poolMembership().fetchFromPeers(id).orElseThrow(() -> localFailure);
    }

    @Override
    public PoolMembership poolMembership() {
        return store.poolMembership();
    }

    @Override
    public int planReads(Collection<ChunkId> ids) {
        return store.planReads(ids);
    }

    @Override
    public boolean holds(ChunkId id) throws IOException {
        return store.holds(id);
    }

    @Override
    public boolean holdsPiece(ChunkId id) throws IOException {
        return store.holdsPiece(id);
    }

    @Override
    public LogPosition durableEnd() {
        return durableEnd;
    }

    @Override
    public List<TailEntry> tail(LogPosition from, int maxFrames) throws IOException {
        return store.tail(from, maxFrames).stream()
                .takeWhile(t -> t.after().compareTo(durableEnd) <= 0)
                .toList();
    }

    @Override
    public List<TailEntry> pieces() throws IOException {
        return store.pieces().stream()
                .takeWhile(t -> t.after().compareTo(durableEnd) <= 0)
                .toList();
    }

    @Override
    public Usage usage() {
        return store.usage();
    }

    /** Releases the pins; the store stays open. */
    @Override
    public void close() {
        store.release(session);
    }
}
