package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** A storage in memory, without a wire; it can be emptied behind its users' backs. */
public final class FakeStorage implements JobStorage {
    private final UUID incarnation = UUID.randomUUID();
    public MemoryChunkStore store = new MemoryChunkStore(incarnation);
    public int questions;
    public int offered;
    public int commits;
    public int puts;
    public Runnable beforePut = () -> {};
    public Runnable beforeDurable = () -> {};
    private UUID client = UUID.randomUUID();
    private ClientVisibleFrames view = new ClientVisibleFrames(store.frames(client), List.of(), Optional.empty());
    public Step beforeRead = () -> {};

    /** Something that a test does. */
    public interface Step {
        void run() throws Exception;
    }

    /** Loses everything and keeps its name: what no store should do. */
    public void loseEverything() {
        store = new MemoryChunkStore(incarnation);
    }

    /** A new session of a client. */
    public synchronized FakeStorage begin(UUID of) {
        client = of;
        view = new ClientVisibleFrames(store.frames(UUID.randomUUID()), List.of(), Optional.empty());
        return this;
    }

    @Override
    public synchronized Set<ChunkId> knows(List<ChunkId> pieces) throws IOException {
        BitSet known = view.addPieces(pieces, piece -> piece.record().client().equals(client));
        return known.stream().mapToObj(pieces::get).collect(Collectors.toSet());
    }

    @Override
    public UUID incarnation() {
        return incarnation;
    }

    @Override
    public synchronized BitSet missing(List<ChunkId> ids) throws IOException {
        questions++;
        offered += ids.size();
        return view.missing(ids);
    }

    @Override
    public void put(byte[] frame) throws IOException {
        beforePut.run();
        synchronized (this) {
            puts++;
            view.append(frame, 0, frame.length);
            store.sync();
        }
    }

    @Override
    public void flush() {}

    @Override
    public void awaitDurable() {
        beforeDurable.run();
    }

    @Override
    public long durableBytes() {
        return 0;
    }

    @Override
    public long durableFrames() {
        return 0;
    }

    @Override
    public synchronized Committed commit(byte[] pieceFrame) throws IOException {
        commits++;
        return new Committed(view.commit(pieceFrame));
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        try {
            beforeRead.run();
        } catch (Exception e) {
            throw new IOException(e);
        }
        for (ChunkId id : ids) {
            sink.accept(id, store.read(id));
        }
    }

    @Override
    public void close() {}
}
