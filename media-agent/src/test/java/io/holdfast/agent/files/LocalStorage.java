package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobStorage;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** A session at a real store, with a storage service's checks of what it may read and commit, but without a wire. */
final class LocalStorage implements JobStorage {
    private static final int FRAMES_PER_SYNC = 1 << 15;

    final AtomicLong offered = new AtomicLong();
    final AtomicLong sent = new AtomicLong();
    volatile Runnable afterPut = () -> {};

    private final FolderChunkStore store;
    private final UUID session = UUID.randomUUID();
    private final ClientVisibleFrames view;

    /** @param pieces that its ticket would name */
    LocalStorage(FolderChunkStore store, ChunkId... pieces) {
        this.store = store;
        store.begin(session);
        this.view = new ClientVisibleFrames(store.frames(session), List.of(pieces), Optional.empty());
    }

    @Override
    public UUID incarnation() {
        return store.incarnation();
    }

    @Override
    public Set<ChunkId> knows(List<ChunkId> pieces) throws IOException {
        return view.addPieces(pieces, _ -> true).stream().mapToObj(pieces::get).collect(Collectors.toSet());
    }

    @Override
    public BitSet missing(List<ChunkId> ids) throws IOException {
        offered.addAndGet(ids.size());
        return view.missing(ids);
    }

    @Override
    public void put(byte[] frame) throws IOException {
        view.append(frame, 0, frame.length);
        if (sent.incrementAndGet() % FRAMES_PER_SYNC == 0) {
            awaitDurable();
        }
        afterPut.run();
    }

    @Override
    public void flush() {}

    @Override
    public void awaitDurable() throws IOException {
        var _ = store.sync();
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
    public Committed commit(byte[] pieceFrame) throws IOException {
        return new Committed(view.commit(pieceFrame));
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        for (ChunkId id : ids) {
            sink.accept(id, view.read(id));
        }
    }

    @Override
    public void close() {
        store.release(session);
    }
}
