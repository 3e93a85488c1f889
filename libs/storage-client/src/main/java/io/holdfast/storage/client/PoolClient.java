package io.holdfast.storage.client;

import com.google.common.collect.Lists;
import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.LogPosition;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client that presents a pool as one storage service. Chunks go directly to their owners, and nodes to every member. An
 * unresponsive member is replaced by fallbacks for the rest of the session; the commit reports its frames as missing.
 */
public final class PoolClient implements StorageTarget {
    private static final Logger log = LoggerFactory.getLogger(PoolClient.class);

    private static final int MAX_CONCURRENT_CHECKS = 4;

    private final PoolMap map;
    private final Map<String, StorageClient> clientsByNode = new HashMap<>();
    private final Function<List<UUID>, UUID> combineIncarnations;
    private final Map<StorageSession, PoolSession> sessions = new ConcurrentHashMap<>();

    /** A pool whose incarnation is that of its first member that answers. */
    public PoolClient(PoolMap map, Function<PoolMap.Member, StorageClient> clientFactory) {
        this(map, clientFactory, List::getFirst);
    }

    /** @param combineIncarnations derives the pool's incarnation from those of the responding members */
    public PoolClient(
            PoolMap map,
            Function<PoolMap.Member, StorageClient> clientFactory,
            Function<List<UUID>, UUID> combineIncarnations) {
        this.map = map;
        this.combineIncarnations = combineIncarnations;
        map.members().forEach(member -> clientsByNode.put(member.node(), clientFactory.apply(member)));
    }

    private StorageClient member(String node) {
        return Objects.requireNonNull(clientsByNode.get(node));
    }

    private PoolSession poolSession(StorageSession session) {
        return Objects.requireNonNull(sessions.get(session), "the session is closed");
    }

    @Override
    public StorageSession openSession(UUID job, String identifier, OpenSessionRequest.Purpose purpose, Ticket ticket)
            throws RemoteException {
        String text = map.print();
        PoolResponses<StorageSession> opened = PoolResponses.of(
                        map.nodes(),
                        PoolResponses.SHORT_GRACE,
                        node -> member(node).openSession(job, identifier, purpose, ticket, text))
                .requireAnySuccess();
        StorageSession session = new StorageSession(
                UUID.randomUUID(),
                combineIncarnations.apply(opened.successes().values().stream()
                        .map(StorageSession::storeIncarnation)
                        .toList()),
                false,
                Collections.min(opened.successes().values().stream()
                        .map(StorageSession::idleTimeout)
                        .toList()));
        sessions.put(session, new PoolSession(map, opened.successes()));
        for (Map.Entry<String, RemoteException> failed : opened.failed().entrySet()) {
            if (failed.getValue() instanceof RemoteException.Refused refused && refused.isStaleEpoch()) {
                closeSession(session);
                throw refused;
            }
            log.debug(
                    "Continues without storage {} of the pool: {}",
                    failed.getKey(),
                    failed.getValue().getMessage());
        }
        return session;
    }

    @Override
    public Set<String> absentMembers(StorageSession session) {
        return poolSession(session).excludedNodes();
    }

    @Override
    public BitSet declareBasePieces(StorageSession session, List<ChunkId> pieces) throws RemoteException {
        PoolSession pool = poolSession(session);
        while (true) {
            PoolResponses<BitSet> known = PoolResponses.of(
                    pool.activeNodes(),
                    PoolResponses.UNLIMITED_GRACE,
                    node -> member(node).know(pool.sessionAt(node), pieces, pool.excludedNodes()));
            if (pool.excludeFailed(known)) {
                BitSet all = new BitSet();
                all.set(0, pieces.size());
                known.successes().values().forEach(all::and);
                return all;
            }
        }
    }

    /** Asks each frame's owner, and then all members about the frames that are nodes or pieces. */
    @Override
    public BitSet missing(StorageSession session, List<ChunkId> ids) throws RemoteException {
        PoolSession pool = poolSession(session);
        while (true) {
            BitSet missing = new BitSet();
            BitSet shared = new BitSet();
            Map<String, List<Integer>> owned =
                    IntStream.range(0, ids.size()).boxed().collect(Collectors.groupingBy(i -> pool.owner(ids.get(i))));
            if (!queryMissing(pool, ids, owned, missing, shared)) {
                continue;
            }
            Map<String, List<Integer>> again = new HashMap<>();
            if (!shared.isEmpty()) {
                List<Integer> indexes = shared.stream().boxed().toList();
                pool.activeNodes().forEach(node -> again.put(node, indexes));
            }
            if (queryMissing(pool, ids, again, missing, new BitSet())) {
                return missing;
            }
        }
    }

    private record Presence(BitSet missing, BitSet shared) {}

    /**
     * Asks each member about the ids at its indexes.
     *
     * @return false if a member was excluded
     */
    private boolean queryMissing(
            PoolSession pool, List<ChunkId> ids, Map<String, List<Integer>> indexes, BitSet missing, BitSet shared)
            throws RemoteException {
        PoolResponses<Presence> answers = PoolResponses.of(indexes.keySet(), PoolResponses.UNLIMITED_GRACE, node -> {
            BitSet kinds = new BitSet();
            List<ChunkId> own =
                    indexes.getOrDefault(node, List.of()).stream().map(ids::get).toList();
            return new Presence(member(node).missing(pool.sessionAt(node), own, kinds), kinds);
        });
        answers.successes().forEach((node, had) -> {
            List<Integer> own = indexes.getOrDefault(node, List.of());
            had.missing().stream().forEach(i -> missing.set(own.get(i)));
            had.shared().stream().forEach(i -> shared.set(own.get(i)));
        });
        return pool.excludeFailed(answers);
    }

    @Override
    public StorageClient.PutStream put(StorageSession session) {
        PoolSession pool = poolSession(session);
        return new PoolUpload(pool, node -> member(node).put(pool.sessionAt(node)));
    }

    @Override
    public CommitResult commitPiece(StorageSession session, byte[] frame) throws RemoteException {
        return commit(poolSession(session), frame, false, true);
    }

    /**
     * Like {@link #commitPiece}, for a session shared by many clients. Fails instead of excluding an unresponsive coordinator,
     * because one client's manifest can make verification outlast the call.
     */
    public CommitResult commitWithoutFailover(StorageSession session, byte[] frame) throws RemoteException {
        return commit(poolSession(session), frame, false, false);
    }

    private CommitResult commit(PoolSession pool, byte[] frame, boolean proveOnly, boolean failOver)
            throws RemoteException {
        ChunkId id = Frame.id(frame);
        while (true) {
            List<String> present = pool.activeNodes();
            String first = pool.owner(id);
            CommitPieceRequest.Builder request = CommitPieceRequest.newBuilder()
                    .setFrame(ByteString.copyFrom(frame))
                    .setProveOnly(proveOnly);
            present.forEach(node -> request.putMembers(
                    node, WireCodec.bytes(pool.sessionAt(node).id())));
            CommitPieceReply reply;
            try {
                reply = member(first).commit(pool.sessionAt(first), request);
            } catch (RemoteException e) {
                if (!failOver) {
                    throw e;
                }
                pool.exclude(first, e);
                continue;
            }
            if (reply.getSilentCount() == 0) {
                return StorageClient.toCommitResult(reply);
            }
            for (String node : reply.getSilentList()) {
                if (!present.contains(node)) {
                    throw new RemoteException.Unknown("The storage's answer is malformed", null);
                }
                pool.exclude(
                        node,
                        new RemoteException.Unknown("Storage " + node + " has not answered storage " + first, null));
            }
        }
    }

    @Override
    public void read(StorageSession session, Iterable<ChunkId> ids, FrameSink sink) throws IOException {
        List<ChunkId> all = Lists.newArrayList(ids);
        new ParallelPoolReader(poolSession(session), this::member).run(all, sink);
    }

    @Override
    public void keepAlive(StorageSession session) throws RemoteException {
        PoolSession pool = sessions.get(session);
        if (pool != null) {
            broadcast(pool.activeNodes(), node -> member(node).keepAlive(pool.sessionAt(node)));
        }
    }

    /** A member that misses this call expires the idle session itself. */
    @Override
    public void closeSession(StorageSession session) throws RemoteException {
        PoolSession pool = sessions.remove(session);
        if (pool != null) {
            broadcast(pool.nodesWithSession(), node -> member(node).closeSession(pool.sessionAt(node)));
        }
    }

    private interface Notice {
        void send(String node) throws RemoteException;
    }

    /** Waits briefly, and fails only when no member has answered. */
    private static void broadcast(Collection<String> nodes, Notice notice) throws RemoteException {
        var _ = PoolResponses.of(nodes, Duration.ofSeconds(2), node -> {
                    notice.send(node);
                    return node;
                })
                .requireAnySuccess();
    }

    /** Verifies the piece again on the members that respond. */
    @Override
    public boolean holds(UUID operation, ChunkId piece) throws RemoteException {
        Optional<StoredPiece> found = queryPiece(piece).successes().values().stream()
                .flatMap(Optional::stream)
                .findFirst();
        if (found.isEmpty()) {
            return false;
        }
        StorageSession session = openReplicationSession(operation);
        try {
            return commit(poolSession(session), found.get().header().frame(), true, true)
                    .committed();
        } finally {
            closeSession(session);
        }
    }

    @Override
    public boolean hasCommitted(UUID operation, ChunkId piece) throws RemoteException {
        return queryPiece(piece).successes().values().stream().anyMatch(Optional::isPresent);
    }

    /** Verifies several pieces in parallel, since each needs a walk of its manifest. */
    @Override
    public BitSet missingPieces(UUID operation, List<ChunkId> pieces) throws RemoteException {
        BitSet lacking = new BitSet();
        for (int from = 0; from < pieces.size(); from += MAX_CONCURRENT_CHECKS) {
            List<String> indexes = IntStream.range(from, Math.min(pieces.size(), from + MAX_CONCURRENT_CHECKS))
                    .mapToObj(Integer::toString)
                    .toList();
            PoolResponses<Boolean> held = PoolResponses.of(
                            indexes,
                            PoolResponses.UNLIMITED_GRACE,
                            place -> holds(operation, pieces.get(Integer.parseInt(place))))
                    .requireAnySuccess();
            // A piece without a result counts as missing, so it is checked again.
            indexes.forEach(place ->
                    lacking.set(Integer.parseInt(place), !held.successes().getOrDefault(place, false)));
        }
        return lacking;
    }

    /** No member keeps a piece before all have proved their shares, so one that has it is enough. */
    @Override
    public Optional<StoredPiece> findPiece(ChunkId header) throws RemoteException {
        PoolResponses<Optional<StoredPiece>> answers = queryPiece(header);
        Optional<StoredPiece> found =
                answers.successes().values().stream().flatMap(Optional::stream).findFirst();
        if (found.isEmpty() && !answers.failed().isEmpty()) {
            throw answers.failed().values().iterator().next();
        }
        return found;
    }

    private PoolResponses<Optional<StoredPiece>> queryPiece(ChunkId header) throws RemoteException {
        return PoolResponses.of(
                        map.nodes(),
                        PoolResponses.SHORT_GRACE,
                        node -> member(node).findPiece(header))
                .requireAnySuccess();
    }

    /** Sums over the responding members. Data is spread evenly, so capacity is the smallest member's times their number. */
    @Override
    public StoreStatus status() throws RemoteException {
        Collection<StoreStatus> all = PoolResponses.of(
                        map.nodes(),
                        PoolResponses.SHORT_GRACE,
                        node -> member(node).status())
                .requireAnySuccess()
                .successes()
                .values();
        return new StoreStatus(
                combineIncarnations.apply(
                        all.stream().map(StoreStatus::incarnation).toList()),
                all.stream().mapToLong(StoreStatus::frames).sum(),
                all.stream().mapToLong(StoreStatus::frameBytes).sum(),
                all.stream().mapToLong(StoreStatus::packs).sum(),
                all.stream().mapToLong(StoreStatus::freeBytes).sum(),
                all.stream().mapToLong(StoreStatus::diskBytes).min().orElse(0) * all.size(),
                all.stream().mapToLong(StoreStatus::roomBytes).min().orElse(0) * all.size(),
                LongMath.saturatedMultiply(
                        all.stream().mapToLong(StoreStatus::freeFrames).min().orElse(0), (long) all.size()),
                all.size(),
                all.stream().anyMatch(one -> one.streams() == 0)
                        ? 0
                        : all.stream().mapToInt(StoreStatus::streams).sum(),
                LogPosition.START,
                all.stream().allMatch(StoreStatus::failed));
    }
}
