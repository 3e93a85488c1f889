package io.holdfast.storage.client;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.ChunkId;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads many frames from their owners in a pool in parallel, and delivers them in request order. If an owner is down, its fallback
 * member is used, which fetches missing frames from the other site.
 */
final class ParallelPoolReader {
    /** The frames buffered per member, in addition to its call's prefetch. */
    private static final int WAITING = 4;

    private final PoolSession pool;
    private final Function<String, StorageClient> members;

    /** Members that lacked a frame which another had, as happens while catching up after an outage. */
    private final Set<String> behind = new HashSet<>();

    private sealed interface Event {}

    @SuppressWarnings("ArrayRecordComponent")
    private record Came(byte[] frame) implements Event {}

    private record Failed(RemoteException why) implements Event {}

    ParallelPoolReader(PoolSession pool, Function<String, StorageClient> members) {
        this.pool = pool;
        this.members = members;
    }

    void run(List<ChunkId> ids, FrameSink sink) throws IOException {
        for (int done = 0; done < ids.size(); ) {
            done += untilOneFails(ids.subList(done, ids.size()), sink);
        }
    }

    /** @return the number of frames delivered */
    private int untilOneFails(List<ChunkId> ids, FrameSink sink) throws IOException {
        Set<String> shunned = new HashSet<>(pool.absent());
        if (!behind.containsAll(pool.present())) {
            shunned.addAll(behind);
        }
        Function<ChunkId, String> owner = id -> pool.map.owner(id.prefix(), shunned).node();
        Map<String, BlockingQueue<Event>> queues = new HashMap<>();
        List<Thread> threads = new ArrayList<>();
        try {
            ids.stream()
                    .collect(Collectors.groupingBy(owner))
                    .forEach((node, own) -> {
                        BlockingQueue<Event> queue = new ArrayBlockingQueue<>(WAITING);
                        queues.put(node, queue);
                        threads.add(
                                Thread.ofVirtual()
                                        .name("read-" + node)
                                        .start(
                                                Context.current()
                                                        .wrap(() -> fetch(node, own, queue))));
                    });
            for (int i = 0; i < ids.size(); i++) {
                ChunkId id = ids.get(i);
                String node = owner.apply(id);
                switch (Objects.requireNonNull(queues.get(node)).take()) {
                    case Came came -> sink.accept(id, came.frame());
                    case Failed(RemoteException why) when isNotThere(why) -> {
                        sink.accept(id, fromOthers(id, node, why));
                        return i + 1;
                    }
                    case Failed(RemoteException why) -> {
                        pool.leaveOut(node, why);
                        return i;
                    }
                }
            }
            return ids.size();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteException.Unavailable("Interrupted in a read", e);
        } finally {
            threads.forEach(Thread::interrupt);
        }
    }

    private void fetch(String node, List<ChunkId> ids, BlockingQueue<Event> queue) {
        try {
            members.apply(node)
                    .read(
                            pool.at(node),
                            ids,
                            (_, frame) -> {
                                if (!offer(queue, new Came(frame))) {
                                    throw new InterruptedIOException("nobody waits for it");
                                }
                            });
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            var _ = offer(queue, new Failed(failure(e)));
        }
    }

    /** A read has no side effects, so a member that stalls is treated as gone. */
    private static RemoteException failure(Throwable e) {
        return e instanceof RemoteException.Unavailable && e.getCause() == null
                ? new RemoteException.Unknown(String.valueOf(e.getMessage()), e)
                : RpcErrors.of(e);
    }

    private static boolean offer(BlockingQueue<Event> queue, Event event) {
        try {
            queue.put(event);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static boolean isNotThere(RemoteException e) {
        return e instanceof RemoteException.Refused refused
                && (refused.code() == ErrorDetail.Code.NOT_FOUND
                        || refused.code() == ErrorDetail.Code.CORRUPT);
    }

    private byte[] fromOthers(ChunkId id, String owner, RemoteException why)
            throws RemoteException {
        for (String node : pool.present()) {
            if (node.equals(owner)) {
                continue;
            }
            try {
                byte[] frame = members.apply(node).read(pool.at(node), id);
                behind.add(owner);
                return frame;
            } catch (RemoteException e) {
                if (!isNotThere(e)) {
                    pool.leaveOut(node, e);
                }
            }
        }
        throw why;
    }
}
