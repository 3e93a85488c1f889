package io.holdfast.storage.client;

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
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

    private static final int PROOFS_AT_ONCE = 4;

    private final PoolMap map;
    private final Map<String, StorageClient> members = new HashMap<>();
    private final Function<List<UUID>, UUID> identity;
    private final Map<StorageSession, PoolSession> sessions = new ConcurrentHashMap<>();

    /** A pool whose incarnation is that of its first member that answers. */
    public PoolClient(PoolMap map, Function<PoolMap.Member, StorageClient> dial) {
        this(map, dial, List::getFirst);
    }

    /** @param combineIncarnations derives the pool's incarnation from those of the responding members */
    public PoolClient(
            PoolMap map,
            Function<PoolMap.Member, StorageClient> dial,
            Function<List<UUID>, UUID> identity) {
        this.map = map;
        this.identity = identity;
        map.members().forEach(member -> members.put(member.node(), dial.apply(member)));
    }

    private StorageClient member(String node) {
        return Objects.requireNonNull(members.get(node));
    }

    private PoolSession pool(StorageSession session) {
        return Objects.requireNonNull(sessions.get(session), "the session is closed");
    }

    @Override
    public StorageSession openSession(
            UUID job, String identifier, OpenSessionRequest.Purpose purpose, Ticket ticket)
            throws RemoteException {
        String text = map.print();
        PoolResponses<StorageSession> opened =
                PoolResponses.of(
                                map.nodes(),
                                PoolResponses.PROMPT,
                                node ->
                                        member(node)
                                                .openSession(
                                                        job, identifier, purpose, ticket, text))
                        .requireOne();
        StorageSession session =
                new StorageSession(
                        UUID.randomUUID(),
                        identity.apply(
                                opened.given().values().stream()
                                        .map(StorageSession::storeIncarnation)
                                        .toList()),
                        false,
                        Collections.min(
                                opened.given().values().stream()
                                        .map(StorageSession::idle)
                                        .toList()));
        sessions.put(session, new PoolSession(map, opened.given()));
        for (Map.Entry<String, RemoteException> failed : opened.failed().entrySet()) {
            if (failed.getValue() instanceof RemoteException.Refused refused && refused.stale()) {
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
    public BitSet know(StorageSession session, List<ChunkId> pieces) throws RemoteException {
        PoolSession pool = pool(session);
        while (true) {
            PoolResponses<BitSet> known =
                    PoolResponses.of(
                            pool.present(),
                            PoolResponses.PATIENT,
                            node -> member(node).know(pool.at(node), pieces, pool.absent()));
            if (pool.hasAll(known)) {
                BitSet all = new BitSet();
                all.set(0, pieces.size());
                known.given().values().forEach(all::and);
                return all;
            }
        }
    }

    /** Asks each frame's owner, and then all members about the frames that are nodes or pieces. */
    @Override
    public BitSet missing(StorageSession session, List<ChunkId> ids) throws RemoteException {
        PoolSession pool = pool(session);
        while (true) {
            BitSet missing = new BitSet();
            BitSet shared = new BitSet();
            Map<String, List<Integer>> owned =
                    IntStream.range(0, ids.size())
                            .boxed()
                            .collect(Collectors.groupingBy(i -> pool.owner(ids.get(i))));
            if (!ask(pool, ids, owned, missing, shared)) {
                continue;
            }
            Map<String, List<Integer>> again = new HashMap<>();
            if (!shared.isEmpty()) {
                List<Integer> places = shared.stream().boxed().toList();
                pool.present().forEach(node -> again.put(node, places));
            }
            if (ask(pool, ids, again, missing, new BitSet())) {
                return missing;
            }
        }
    }

    private record Had(BitSet missing, BitSet shared) {}

    /**
     * Asks each member about the ids at its indexes.
     *
     * @return false if a member was excluded
     */
    private boolean ask(
            PoolSession pool,
            List<ChunkId> ids,
            Map<String, List<Integer>> places,
            BitSet missing,
            BitSet shared)
            throws RemoteException {
        PoolResponses<Had> answers =
                PoolResponses.of(
                        places.keySet(),
                        PoolResponses.PATIENT,
                        node -> {
                            BitSet kinds = new BitSet();
                            List<ChunkId> own =
                                    places.getOrDefault(node, List.of()).stream()
                                            .map(ids::get)
                                            .toList();
                            return new Had(member(node).missing(pool.at(node), own, kinds), kinds);
                        });
        answers.given()
                .forEach((node, had) -> {
                    List<Integer> own = places.getOrDefault(node, List.of());
                    had.missing().stream().forEach(i -> missing.set(own.get(i)));
                    had.shared().stream().forEach(i -> shared.set(own.get(i)));
                });
        return pool.hasAll(answers);
    }

    @Override
    public StorageClient.PutStream put(StorageSession session) {
        PoolSession pool = pool(session);
        return new PoolUpload(pool, node -> member(node).put(pool.at(node)));
    }

    @Override
    public CommitResult commitPiece(StorageSession session, byte[] frame) throws RemoteException {
        return commit(pool(session), frame, false, true);
    }

    /**
     * Like {@link #commitPiece}, for a session shared by many clients. Fails instead of excluding an unresponsive coordinator,
     * because one client's manifest can make verification outlast the call.
     */
    public CommitResult commitBeside(StorageSession session, byte[] frame) throws RemoteException {
        return commit(pool(session), frame, false, false);
    }

    private CommitResult commit(PoolSession pool, byte[] frame, boolean proveOnly, boolean goesOn)
            throws RemoteException {
        ChunkId id = Frame.id(frame);
        while (true) {
            List<String> present = pool.present();
            String first = pool.owner(id);
            CommitPieceRequest.Builder request =
                    CommitPieceRequest.newBuilder()
                            .setFrame(ByteString.copyFrom(frame))
                            .setProveOnly(proveOnly);
            present.forEach(node -> request.putMembers(node, WireCodec.bytes(pool.at(node).id())));
            CommitPieceReply reply;
            try {
                reply = member(first).commit(pool.at(first), request);
            } catch (RemoteException e) {
                if (!goesOn) {
                    throw e;
                }
                pool.leaveOut(first, e);
                continue;
            }
            if (reply.getSilentCount() == 0) {
                return StorageClient.result(reply);
            }
            for (String node : reply.getSilentList()) {
                if (!present.contains(node)) {
                    throw new RemoteException.Unknown("The storage's answer is malformed", null);
                }
                pool.leaveOut(
                        node,
                        new RemoteException.Unknown(
                                "Storage " + node + " has not answered storage " + first, null));
            }
        }
    }

    @Override
    public void read(StorageSession session, Iterable<ChunkId> ids, FrameSink sink)
            throws IOException {
        List<ChunkId> all = new ArrayList<>();
        ids.forEach(all::add);
        new ParallelPoolReader(pool(session), this::member).run(all, sink);
    }

    @Override
    public void keepAlive(StorageSession session) throws RemoteException {
        PoolSession pool = sessions.get(session);
        if (pool != null) {
            atEach(pool.present(), node -> member(node).keepAlive(pool.at(node)));
        }
    }

    /** A member that misses this call expires the idle session itself. */
    @Override
    public void closeSession(StorageSession session) throws RemoteException {
        PoolSession pool = sessions.remove(session);
        if (pool != null) {
            atEach(pool.opened(), node -> member(node).closeSession(pool.at(node)));
        }
    }

    private interface Notice {
        void send(String node) throws RemoteException;
    }

    /** Waits briefly, and fails only when no member has answered. */
    private static void atEach(Collection<String> nodes, Notice notice) throws RemoteException {
        var _ =
                PoolResponses.of(
                                nodes,
                                Duration.ofSeconds(2),
                                node -> {
                                    notice.send(node);
                                    return node;
                                })
                        .requireOne();
    }

    /** Verifies the piece again on the members that respond. */
    @Override
    public boolean holds(UUID operation, ChunkId piece) throws RemoteException {
        Optional<StoredPiece> found =
                ask(piece).given().values().stream().flatMap(Optional::stream).findFirst();
        if (found.isEmpty()) {
            return false;
        }
        StorageSession session = replicate(operation);
        try {
            return commit(pool(session), found.get().header().frame(), true, true).committed();
        } finally {
            closeSession(session);
        }
    }

    @Override
    public boolean keeps(UUID operation, ChunkId piece) throws RemoteException {
        return ask(piece).given().values().stream().anyMatch(Optional::isPresent);
    }

    /** Verifies several pieces in parallel, since each needs a walk of its manifest. */
    @Override
    public BitSet lacks(UUID operation, List<ChunkId> pieces) throws RemoteException {
        BitSet lacking = new BitSet();
        for (int from = 0; from < pieces.size(); from += PROOFS_AT_ONCE) {
            List<String> places =
                    IntStream.range(from, Math.min(pieces.size(), from + PROOFS_AT_ONCE))
                            .mapToObj(Integer::toString)
                            .toList();
            PoolResponses<Boolean> held =
                    PoolResponses.of(
                                    places,
                                    PoolResponses.PATIENT,
                                    place -> holds(operation, pieces.get(Integer.parseInt(place))))
                            .requireOne();
            // A piece without a result counts as missing, so it is checked again.
            places.forEach(place ->
                    lacking.set(Integer.parseInt(place), !held.given().getOrDefault(place, false)));
        }
        return lacking;
    }

    /** No member keeps a piece before all have proved their shares, so one that has it is enough. */
    @Override
    public Optional<StoredPiece> piece(ChunkId header) throws RemoteException {
        PoolResponses<Optional<StoredPiece>> answers = ask(header);
        Optional<StoredPiece> found =
                answers.given().values().stream().flatMap(Optional::stream).findFirst();
        if (found.isEmpty() && !answers.failed().isEmpty()) {
            throw answers.failed().values().iterator().next();
        }
        return found;
    }

    private PoolResponses<Optional<StoredPiece>> ask(ChunkId header) throws RemoteException {
        return PoolResponses.of(
                        map.nodes(), PoolResponses.PROMPT, node -> member(node).piece(header))
                .requireOne();
    }

    /** Sums over the responding members. Data is spread evenly, so capacity is the smallest member's times their number. */
    @Override
    public StoreStatus status() throws RemoteException {
        Collection<StoreStatus> all =
                PoolResponses.of(map.nodes(), PoolResponses.PROMPT, node -> member(node).status())
                        .requireOne()
                        .given()
                        .values();
        return new StoreStatus(
                identity.apply(all.stream().map(StoreStatus::incarnation).toList()),
                all.stream().mapToLong(StoreStatus::frames).sum(),
                all.stream().mapToLong(StoreStatus::frameBytes).sum(),
                all.stream().mapToLong(StoreStatus::packs).sum(),
                all.stream().mapToLong(StoreStatus::freeBytes).sum(),
                all.stream().mapToLong(StoreStatus::diskBytes).min().orElse(0) * all.size(),
                all.stream().mapToLong(StoreStatus::roomBytes).min().orElse(0) * all.size(),
                LongMath.saturatedMultiply(
                        all.stream().mapToLong(StoreStatus::freeFrames).min().orElse(0),
                        (long) all.size()),
                all.size(),
                all.stream().anyMatch(one -> one.streams() == 0)
                        ? 0
                        : all.stream().mapToInt(StoreStatus::streams).sum(),
                LogPosition.START,
                all.stream().allMatch(StoreStatus::failed));
    }
}
