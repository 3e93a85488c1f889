package io.holdfast.node.service;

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
    private static final int MOST = 32;
    private static final int MOST_OF_A_PERSON = 4;
    private static final int BLOCK_BYTES = 1 << 20;
    private static final Duration IDLE = Duration.ofMinutes(2);

    private final Map<UUID, Transfer> open = new ConcurrentHashMap<>();

    /** One call to an agent. */
    final class Transfer {
        final UUID id = UUID.randomUUID();
        private final String person;
        private final Context.CancellableContext call = Context.ROOT.withCancellation();
        private volatile long usedNanos = System.nanoTime();
        private Iterator<DownloadReply> replies = Collections.emptyIterator();
        private long offset;

        private Transfer(String person) {
            this.person = person;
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
                throw new ApiException(
                        ApiException.Kind.USAGE,
                        "The download is at byte " + offset + ", not " + from,
                        "Start it again");
            }
            try {
                ByteString data = ByteString.EMPTY;
                while (data.size() < BLOCK_BYTES && replies.hasNext()) {
                    data = data.concat(replies.next().getData());
                }
                offset += data.size();
                usedNanos = System.nanoTime();
                boolean last = !replies.hasNext();
                if (last) {
                    end();
                }
                return new BrowseApi.Block(
                        Base64.getEncoder().encodeToString(data.toByteArray()), last);
            } catch (RuntimeException e) {
                end();
                throw e;
            }
        }

        private void endWhenIdle() {
            if (System.nanoTime() - usedNanos > IDLE.toNanos()) {
                end();
            } else if (open.containsKey(id)) {
                CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS).execute(this::endWhenIdle);
            }
        }

        private void end() {
            open.remove(id);
            call.cancel(null);
        }
    }

    /** @throws ApiException when too many are open */
    synchronized Transfer add(String person) {
        if (open.size() >= MOST
                || open.values().stream().filter(one -> one.person.equals(person)).count()
                        >= MOST_OF_A_PERSON) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Too many downloads are running: a person may have "
                            + MOST_OF_A_PERSON
                            + ", and all together "
                            + MOST,
                    "Try again when one has ended. A cancelled one counts for two more minutes");
        }
        Transfer transfer = new Transfer(person);
        open.put(transfer.id, transfer);
        transfer.endWhenIdle();
        return transfer;
    }

    BrowseApi.Block read(BrowseApi.BlockRequest request, Caller caller) {
        Transfer transfer = open.get(request.download());
        if (transfer == null || !(caller.isNode() || caller.id().equals(transfer.person))) {
            throw new ApiException(
                    ApiException.Kind.NOT_FOUND,
                    "There is no such download, or it has ended",
                    "Start it again");
        }
        return transfer.read(request.offset());
    }
}
