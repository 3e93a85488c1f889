package io.holdfast.storage.service;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.LogPosition;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** A store that fails when told to. */
final class FaultyStore implements ChunkStore {

    interface Fault {
        void strike() throws IOException;
    }

    static final Fault NONE = () -> {};

    final ChunkStore inner;
    final AtomicInteger released = new AtomicInteger();
    volatile Fault onAppend = NONE;
    volatile Fault onSync = NONE;
    volatile Fault onRead = NONE;

    /** Free bytes of a disk of 1,000,000 bytes; negative: what the store says. */
    volatile long freeBytes = -1;

    /** What it says that its index has room for; negative: what the inner one says. */
    volatile long freeFrames = -1;

    FaultyStore(ChunkStore inner) {
        this.inner = inner;
    }

    @Override
    public UUID incarnation() {
        return inner.incarnation();
    }

    @Override
    public BitSet missing(UUID session, List<ChunkId> ids) throws IOException {
        return inner.missing(session, ids);
    }

    @Override
    public boolean append(UUID session, byte[] frame, int offset, int length) throws IOException {
        onAppend.strike();
        return inner.append(session, frame, offset, length);
    }

    @Override
    public LogPosition sync() throws IOException {
        onSync.strike();
        return inner.sync();
    }

    @Override
    public List<ChunkId> commitPiece(UUID session, byte[] pieceFrame) throws IOException {
        return inner.commitPiece(session, pieceFrame);
    }

    @Override
    public ClientVisibleFrames.Frames frames(UUID session) {
        return new ClientVisibleFrames.ForwardingFrames(inner.frames(session)) {
            @Override
            public int append(byte[] frame, int offset, int length) throws IOException {
                onAppend.strike();
                return super.append(frame, offset, length);
            }

            @Override
            public byte[] read(ChunkId id) throws IOException {
                onRead.strike();
                return super.read(id);
            }

            @Override
            public void appendPiece(byte[] frame) throws IOException {
                onSync.strike();
                super.appendPiece(frame);
            }
        };
    }

    @Override
    public void release(UUID session) {
        released.incrementAndGet();
        inner.release(session);
    }

    @Override
    public byte[] read(ChunkId id) throws IOException {
        return inner.read(id);
    }

    @Override
    public boolean holds(ChunkId id) throws IOException {
        return inner.holds(id);
    }

    @Override
    public LogPosition durableEnd() {
        return inner.durableEnd();
    }

    @Override
    public List<TailEntry> tail(LogPosition from, int maxFrames) throws IOException {
        return inner.tail(from, maxFrames);
    }

    @Override
    public Usage usage() {
        Usage usage = inner.usage();
        return new Usage(
                usage.frames(),
                usage.frameBytes(),
                usage.packs(),
                freeBytes < 0 ? usage.freeBytes() : freeBytes,
                freeBytes < 0 ? usage.diskBytes() : 1_000_000,
                freeFrames < 0 ? usage.freeFrames() : freeFrames);
    }

    @Override
    public void close() throws IOException {
        inner.close();
    }
}
