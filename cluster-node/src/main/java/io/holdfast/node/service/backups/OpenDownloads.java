package io.holdfast.node.service.backups;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.holdfast.agent.proto.v1.DownloadReply;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.Caller;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The downloads that agents are sending to this node. gRPC's flow control holds an agent back until its bytes are read. Thread-safe. */
final class OpenDownloads {
    private static final int MAX_DOWNLOADS = 32;
    private static final int MAX_DOWNLOADS_PER_USER = 4;
    private static final int BLOCK_BYTES = 1 << 20;
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);

    private final Map<UUID, Transfer> transfersById = new ConcurrentHashMap<>();

    /** One call to an agent. */
    final class Transfer {
        final UUID id = UUID.randomUUID();
        private final String user;
        private final Context.CancellableContext call = Context.ROOT.withCancellation();
        private volatile long lastUsedNanos = System.nanoTime();
        private Iterator<DownloadReply> replies = Collections.emptyIterator();
        private long offset;

        private Transfer(String user) {
            this.user = user;
        }

        /** Calls the agent, and returns its first reply. */
        synchronized DownloadReply begin(Supplier<Iterator<DownloadReply>> agent) {
            Context before = call.attach();
            try {
                replies = agent.get();
                return replies.next();
            } catch (RuntimeException e) {
                end();
                throw e;
            } finally {
                call.detach(before);
            }
        }

        private synchronized BrowseApi.Block read(long from) {
            if (from != offset) {
                throw ApiException.usage("The download is at byte " + offset + ", not " + from, "Start it again");
            }
            try {
                ByteString data = ByteString.EMPTY;
                while (data.size() < BLOCK_BYTES && replies.hasNext()) {
                    data = data.concat(replies.next().getData());
                }
                offset += data.size();
                lastUsedNanos = System.nanoTime();
                boolean last = !replies.hasNext();
                if (last) {
                    end();
                }
                return new BrowseApi.Block(Base64.getEncoder().encodeToString(data.toByteArray()), last);
            } catch (RuntimeException e) {
                end();
                throw e;
            }
        }

        private void endWhenIdle() {
            if (System.nanoTime() - lastUsedNanos > IDLE_TIMEOUT.toNanos()) {
                end();
            } else if (transfersById.containsKey(id)) {
                CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS).execute(this::endWhenIdle);
            }
        }

        private void end() {
            transfersById.remove(id);
            call.cancel(null);
        }
    }

    /** @throws ApiException when too many are open */
    synchronized Transfer add(String user) {
        if (transfersById.size() >= MAX_DOWNLOADS
                || transfersById.values().stream()
                                .filter(one -> one.user.equals(user))
                                .count()
                        >= MAX_DOWNLOADS_PER_USER) {
            throw ApiException.refused(
                    "Too many downloads are running: a person may have %s, and all together %s"
                            .formatted(MAX_DOWNLOADS_PER_USER, MAX_DOWNLOADS),
                    "Try again when one has ended. A cancelled one counts for two more minutes");
        }
        Transfer transfer = new Transfer(user);
        transfersById.put(transfer.id, transfer);
        transfer.endWhenIdle();
        return transfer;
    }

    BrowseApi.Block read(BrowseApi.BlockRequest request, Caller caller) {
        Transfer transfer = transfersById.get(request.download());
        if (transfer == null || !(caller.isNode() || caller.id().equals(transfer.user))) {
            throw ApiException.notFound("There is no such download, or it has ended", "Start it again");
        }
        return transfer.read(request.offset());
    }
}
