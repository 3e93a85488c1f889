package io.holdfast.storage.client;

import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;

/** The client interface to one storage ({@link StorageClient}, which documents each call) or to a pool ({@link PoolClient}). Thread-safe. */
public interface StorageTarget {
    /** Only nodes and storage services may call this. */
    default StorageSession openReplicationSession(UUID operation) throws RemoteException {
        return openSession(operation, "", OpenSessionRequest.Purpose.REPLICATE, Ticket.getDefaultInstance());
    }

    /** Opens a session for a job, as its agent. */
    StorageSession openSession(UUID job, String identifier, OpenSessionRequest.Purpose purpose, Ticket ticket)
            throws RemoteException;

    /** Returns the members of a pool that an open session goes without. */
    default Set<String> absentMembers(StorageSession session) {
        return Set.of();
    }

    /** Declares the client's earlier backups for reuse, and returns which of them are usable. */
    BitSet declareBasePieces(StorageSession session, List<ChunkId> pieces) throws RemoteException;

    /** Returns which of these ids must be uploaded. */
    BitSet missing(StorageSession session, List<ChunkId> ids) throws RemoteException;

    /** Opens a stream of frames. */
    StorageClient.PutStream put(StorageSession session);

    /** Opens a stream whose frames may arrive in any order, so that it can saturate a high-latency link. */
    default StorageClient.PutStream putUnordered(StorageSession session) {
        return put(session);
    }

    /** How many reads should be open at once, judging by how long the answers so far have taken. */
    default int readConcurrency() {
        return 1;
    }

    /** Commits a PIECE frame as a data piece. Idempotent. */
    CommitResult commitPiece(StorageSession session, byte[] frame) throws RemoteException;

    /** Reads frames and hands them to {@code sink} in the order of {@code ids}, in this thread. */
    void read(StorageSession session, Iterable<ChunkId> ids, FrameSink sink) throws IOException;

    /**
     * Reads frames whose parents the session has already read. The storage may serve those in any order, which saturates a
     * high-latency link.
     */
    default void readIndependent(StorageSession session, List<ChunkId> ids, FrameSink sink) throws IOException {
        read(session, ids, sink);
    }

    /** Like {@link #readIndependent}, but a DATA frame may arrive damaged. A pool verifies them all the same. */
    default void readUnverified(StorageSession session, List<ChunkId> ids, FrameSink sink) throws IOException {
        readIndependent(session, ids, sink);
    }

    default byte[] read(StorageSession session, ChunkId id) throws RemoteException {
        byte[][] result = new byte[1][];
        try {
            read(session, List.of(id), (of, frame) -> result[0] = frame);
        } catch (RemoteException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("A sink that only stores threw", e);
        }
        return result[0];
    }

    /** Resets the session's idle timer. */
    default void keepAlive(StorageSession session) throws RemoteException {}

    /** Ends a session; harmless when it has ended. */
    void closeSession(StorageSession session) throws RemoteException;

    /** Whether the storage has a piece complete and durable. For nodes only. */
    default boolean holds(UUID operation, ChunkId piece) throws RemoteException {
        StorageSession session = openReplicationSession(operation);
        try {
            return missing(session, List.of(piece)).isEmpty();
        } finally {
            closeSession(session);
        }
    }

    /** Returns the pieces that the storage does not {@linkplain #holds hold}; bit i stands for {@code pieces.get(i)}. */
    default BitSet missingPieces(UUID operation, List<ChunkId> pieces) throws RemoteException {
        BitSet lacking = new BitSet();
        for (int i = 0; i < pieces.size(); i++) {
            lacking.set(i, !holds(operation, pieces.get(i)));
        }
        return lacking;
    }

    /** Whether a piece was committed and is still stored. Unlike {@link #holds}, a client's manifest cannot make this slow. */
    default boolean hasCommitted(UUID operation, ChunkId piece) throws RemoteException {
        return holds(operation, piece);
    }

    /** Looks up a committed piece by the id of its PIECE frame. */
    Optional<StoredPiece> findPiece(ChunkId header) throws RemoteException;

    /** Returns the store's size and free space. */
    StoreStatus status() throws RemoteException;

    /** Returns a client for the named storage, or for its pool if the ticket has a pool map. */
    static StorageTarget of(Endpoint named, TicketBody ticket, BiFunction<Endpoint, String, StorageClient> clients) {
        return ticket.getPool().isEmpty()
                ? clients.apply(named, ticket.getStorage())
                : new PoolClient(
                        PoolMap.parse(ticket.getPool()), member -> clients.apply(member.endpoint(), member.node()));
    }
}
