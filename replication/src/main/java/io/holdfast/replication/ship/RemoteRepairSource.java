package io.holdfast.replication.ship;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Another storage as the source for repairing a store; reads run in the caller's thread. Thread-safe. */
public final class RemoteRepairSource implements FrameRepairer.RemoteStore {
    private static final Logger log = LoggerFactory.getLogger(RemoteRepairSource.class);
    private static final int PAGE_BATCHES = 32;

    /** Reads at once for one caller. All members of the largest pool then take less than half of a store's streams. */
    private static final int OF_CALLER = 2;

    private static final Map<PeerIdentity, Semaphore> CALLERS = new ConcurrentHashMap<>();

    private final StorageClient client;
    private final int pageFrames;

    /** Over a client, whose channel stays the caller's. */
    public RemoteRepairSource(StorageClient client, ShipOptions options) {
        this.client = client;
        this.pageFrames = PAGE_BATCHES * options.batchFrames();
    }

    /**
     * Within a client's call, the session is still this storage's, and no bound of that client counts it. So the client has few,
     * and cannot break one off: it would stay open, and the other store would pass for silent.
     */
    @Override
    public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        PeerIdentity caller = PeerIdentity.CURRENT.get();
        if (caller == null || !caller.role().equals(PeerIdentity.AGENT)) {
            readInSession(ids, sink);
            return;
        }
        Semaphore turns = CALLERS.computeIfAbsent(caller, _ -> new Semaphore(OF_CALLER, true));
        turns.acquireUninterruptibly();
        Context before = Context.ROOT.attach();
        try {
            readInSession(ids, sink);
        } finally {
            Context.ROOT.detach(before);
            turns.release();
        }
    }

    private void readInSession(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        StorageSession session = client.replicate(UUID.randomUUID());
        try {
            BitSet missing = client.missing(session, ids);
            List<ChunkId> there = new ArrayList<>();
            for (int i = missing.nextClearBit(0); i < ids.size(); i = missing.nextClearBit(i + 1)) {
                there.add(ids.get(i));
            }
            while (!there.isEmpty()) {
                there = fetch(session, there, sink);
            }
        } finally {
            try {
                client.closeSession(session);
            } catch (IOException e) {
                log.debug("Session {} stays open: {}", session, e.getMessage());
            }
        }
    }

    @Override
    public List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
        List<ChunkStore.TailEntry> page = new ArrayList<>();

        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        try {
            client.inventory(
                    from,
                    frame -> {
                        page.add(frame);
                        if (page.size() == pageFrames) {
                            call.cancel(null);
                        }
                    });
        } catch (RemoteException e) {
            if (page.size() < pageFrames) {
                throw e;
            }
        } finally {
            call.detachAndCancel(before, null);
        }
        return page;
    }

    /** Until one is damaged there, too. @return those behind it */
    private List<ChunkId> fetch(StorageSession session, List<ChunkId> ids, FrameRepairer.Sink sink)
            throws IOException {
        int[] read = {0};
        try {
            client.read(
                    session,
                    ids,
                    (_, frame) -> {
                        read[0]++;
                        sink.accept(frame);
                    });
            return List.of();
        } catch (RemoteException.Refused e) {
            boolean notWhole =
                    e.code() == ErrorDetail.Code.CORRUPT || e.code() == ErrorDetail.Code.NOT_FOUND;
            if (!notWhole || read[0] == ids.size()) {
                throw e;
            }
            return ids.subList(read[0] + 1, ids.size());
        }
    }
}
