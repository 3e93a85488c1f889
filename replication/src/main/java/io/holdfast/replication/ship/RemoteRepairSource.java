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
    private static final int BATCHES_PER_PAGE = 32;

    /** With this limit, all members of the largest pool together use less than half of a store's streams. */
    private static final int MAX_READS_PER_CALLER = 2;

    private static final Map<PeerIdentity, Semaphore> PERMITS_BY_CALLER = new ConcurrentHashMap<>();

    private final StorageClient client;
    private final int pageFrames;

    /** The caller keeps ownership of the client's channel. */
    public RemoteRepairSource(StorageClient client, ShipOptions options) {
        this.client = client;
        this.pageFrames = BATCHES_PER_PAGE * options.batchFrames();
    }

    /**
     * A read on behalf of an agent uses this storage's own session, to which the agent's limits do not apply. Such reads are
     * therefore limited here, and cannot be cancelled by the agent: the session would leak, and the other store would seem
     * unreachable.
     */
    @Override
    public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        PeerIdentity caller = PeerIdentity.CURRENT.get();
        if (caller == null || !caller.role().equals(PeerIdentity.AGENT_ROLE)) {
            readInSession(ids, sink);
            return;
        }
        Semaphore permits = PERMITS_BY_CALLER.computeIfAbsent(caller, _ -> new Semaphore(MAX_READS_PER_CALLER, true));
        permits.acquireUninterruptibly();
        Context before = Context.ROOT.attach();
        try {
            readInSession(ids, sink);
        } finally {
            Context.ROOT.detach(before);
            permits.release();
        }
    }

    private void readInSession(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        StorageSession session = client.openReplicationSession(UUID.randomUUID());
        try {
            BitSet missing = client.missing(session, ids);
            List<ChunkId> available = new ArrayList<>();
            for (int i = missing.nextClearBit(0); i < ids.size(); i = missing.nextClearBit(i + 1)) {
                available.add(ids.get(i));
            }
            while (!available.isEmpty()) {
                available = fetch(session, available, sink);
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
            client.inventory(from, frame -> {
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

    /**
     * Reads frames until one is corrupt or missing at the source too.
     *
     * @return the ids after that frame
     */
    private List<ChunkId> fetch(StorageSession session, List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        int[] read = {0};
        try {
            client.read(session, ids, (_, frame) -> {
                read[0]++;
                sink.accept(frame);
            });
            return List.of();
        } catch (RemoteException.Refused e) {
            boolean notWhole = e.code() == ErrorDetail.Code.CORRUPT || e.code() == ErrorDetail.Code.NOT_FOUND;
            if (!notWhole || read[0] == ids.size()) {
                throw e;
            }
            return ids.subList(read[0] + 1, ids.size());
        }
    }
}
