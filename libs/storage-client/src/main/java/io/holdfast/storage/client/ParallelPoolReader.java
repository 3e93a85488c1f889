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
    private static final int QUEUE_CAPACITY = 4;

    private final PoolSession pool;
    private final Function<String, StorageClient> members;

    /** Members that lacked a frame which another had, as happens while catching up after an outage. */
    private final Set<String> laggingMembers = new HashSet<>();

    private sealed interface Event {}

    @SuppressWarnings("ArrayRecordComponent")
    private record Received(byte[] frame) implements Event {}

    private record Failed(RemoteException why) implements Event {}

    ParallelPoolReader(PoolSession pool, Function<String, StorageClient> members) {
        this.pool = pool;
        this.members = members;
    }

    void run(List<ChunkId> ids, FrameSink sink) throws IOException {
        for (int done = 0; done < ids.size(); ) {
            done += readUntilFailure(ids.subList(done, ids.size()), sink);
        }
    }

    /** @return the number of frames delivered */
    private int readUntilFailure(List<ChunkId> ids, FrameSink sink) throws IOException {
        Set<String> excluded = new HashSet<>(pool.excludedNodes());
        if (!laggingMembers.containsAll(pool.activeNodes())) {
            excluded.addAll(laggingMembers);
        }
        Function<ChunkId, String> owner =
                id -> pool.map.owner(id.prefix(), excluded).node();
        Map<String, BlockingQueue<Event>> queues = new HashMap<>();
        List<Thread> threads = new ArrayList<>();
        try {
            ids.stream().collect(Collectors.groupingBy(owner)).forEach((node, own) -> {
                BlockingQueue<Event> queue = new ArrayBlockingQueue<>(QUEUE_CAPACITY);
                queues.put(node, queue);
                threads.add(Thread.ofVirtual()
                        .name("read-" + node)
                        .start(Context.current().wrap(() -> fetch(node, own, queue))));
            });
            for (int i = 0; i < ids.size(); i++) {
                ChunkId id = ids.get(i);
                String node = owner.apply(id);
                switch (Objects.requireNonNull(queues.get(node)).take()) {
                    case Received came -> sink.accept(id, came.frame());
                    case Failed(RemoteException why)
                    when isMissingOrCorrupt(why) -> {
                        sink.accept(id, readFromOtherMembers(id, node, why));
                        return i + 1;
                    }
                    case Failed(RemoteException why) -> {
                        pool.exclude(node, why);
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
            members.apply(node).read(pool.sessionAt(node), ids, (_, frame) -> {
                if (!offer(queue, new Received(frame))) {
                    throw new InterruptedIOException("nobody waits for it");
                }
            });
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            var _ = offer(queue, new Failed(toRemoteException(e)));
        }
    }

    /** Converts a read failure. A stalled pool member is treated as gone, which is safe because reads have no side effects. */
    private static RemoteException toRemoteException(Throwable e) {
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

    private static boolean isMissingOrCorrupt(RemoteException e) {
        return e instanceof RemoteException.Refused refused
                && (refused.code() == ErrorDetail.Code.NOT_FOUND || refused.code() == ErrorDetail.Code.CORRUPT);
    }

    private byte[] readFromOtherMembers(ChunkId id, String owner, RemoteException why) throws RemoteException {
        for (String node : pool.activeNodes()) {
            if (node.equals(owner)) {
                continue;
            }
            try {
                byte[] frame = members.apply(node).read(pool.sessionAt(node), id);
                laggingMembers.add(owner);
                return frame;
            } catch (RemoteException e) {
                if (!isMissingOrCorrupt(e)) {
                    pool.exclude(node, e);
                }
            }
        }
        throw why;
    }
}
