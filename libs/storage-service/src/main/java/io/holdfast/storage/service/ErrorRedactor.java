package io.holdfast.storage.service;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.StoreException;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps a store, and redacts its errors before an agent sees them. The original messages reveal folders, buckets, packs and
 * offsets, so they go only to the storage's log. The agent gets the kind of failure and the chunk id.
 */
final class ErrorRedactor extends ClientVisibleFrames.ForwardingFrames {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final String SEE_LOG_HINT = "; the log of the storage's node says more";

    ErrorRedactor(ClientVisibleFrames.Frames delegate) {
        super(delegate);
    }

    @Override
    public byte[] read(ChunkId id) throws IOException {
        try {
            return super.read(id);
        } catch (StoreException.Missing e) {
            throw new StoreException.Missing("Chunk " + id + " is not in this store");
        } catch (StoreException.Corrupt e) {
            log.warn("{}", e.getMessage());
            throw new StoreException.Corrupt("Chunk " + id + " is damaged in this store" + SEE_LOG_HINT);
        }
    }

    /**
     * Like {@link RpcErrors#fromHandler}, but redacted for agents. Read errors must already have been redacted by {@link
     * #read}.
     */
    static StatusRuntimeException toStatus(PeerIdentity peer, Throwable thrown) {
        StatusRuntimeException unredacted = RpcErrors.fromHandler(thrown);
        if (!peer.role().equals(PeerIdentity.AGENT_ROLE)) {
            return unredacted;
        }
        if (thrown instanceof StoreException.Full && thrown.getCause() != null) {
            log.warn("{}", thrown.getMessage());
            return RpcErrors.fromHandler(
                    new StoreException.Full("The storage has no space left, or can open no file" + SEE_LOG_HINT));
        }
        if (unredacted.getStatus().getCode() != Status.Code.UNKNOWN) {
            return unredacted;
        }
        String what = thrown instanceof IOException || thrown instanceof UncheckedIOException
                ? "The storage could not read or write: its disk or its bucket fails"
                : "The storage had an internal error";
        return Status.UNKNOWN.withDescription(what + SEE_LOG_HINT).asRuntimeException();
    }
}
