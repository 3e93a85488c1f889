package io.holdfast.storage.service;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.ProveShareReply;
import io.holdfast.agent.proto.v1.ProveShareRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceCompletenessVerifier;
import io.holdfast.chunk.PoolShareVerifier;
import io.holdfast.standard.PoolMap;
import io.holdfast.storage.client.PoolResponses;
import io.holdfast.storage.client.PoolSession;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates a pool commit at the member that received it. Each member not excluded by the sender verifies its share, within the
 * sender's session. Only then, and only if all those sessions are still open, is the PIECE frame stored. So a PIECE at any member
 * implies that the piece was complete, and no client can complete a piece with others' data.
 */
final class PoolCommitCoordinator {
    private static final Logger log = LoggerFactory.getLogger(StorageService.class);

    /** Handles a share request on this member, without an RPC. */
    interface LocalCommit {
        ProveShareReply handle(ProveShareRequest request) throws IOException;
    }

    private final String storageId;
    private final PoolAssignment poolAssignment;
    private final CommitPieceRequest request;
    private final LocalCommit localHandler;
    private final List<String> members;
    private final ProveShareRequest baseRequest;
    private final Set<String> unresponsive = new TreeSet<>();

    PoolCommitCoordinator(
            String storageId,
            PoolAssignment poolAssignment,
            StorageSessionRegistry.Session session,
            CommitPieceRequest request,
            LocalCommit localHandler) {
        List<String> all = PoolMap.parse(session.ticket.getPool()).nodes();
        this.storageId = storageId;
        this.poolAssignment = poolAssignment;
        this.request = request;
        this.localHandler = localHandler;
        this.members = all.stream()
                .filter(node -> node.equals(storageId) || request.containsMembers(node))
                .toList();
        this.baseRequest = ProveShareRequest.newBuilder()
                .setSender(session.peer.uri())
                .setPool(session.ticket.getPool())
                .addAllAbsent(
                        all.stream().filter(node -> !members.contains(node)).toList())
                .setFrame(request.getFrame())
                .setSalt(WireCodec.bytes(UUID.randomUUID()))
                .build();
    }

    CommitPieceReply run() throws IOException {
        List<ChunkId> missing = findMissing();
        boolean whole = missing.isEmpty() && !request.getProveOnly();
        if (whole && unresponsive.isEmpty()) {
            // Check that all sessions are still open: a sender could stall one member while
            // another's share is swept.
            var _ = callAll(baseRequest.toBuilder().setStay(true).build());
        }
        if (whole && unresponsive.isEmpty()) {
            var _ = callAll(baseRequest.toBuilder().setKeep(true).build());
        }
        return CommitPieceReply.newBuilder()
                .setMissing(WireCodec.bytes(missing))
                .addAllSilent(unresponsive)
                .build();
    }

    private List<ChunkId> findMissing() throws IOException {
        List<PoolShareVerifier.Answer> answers = verifyShares(baseRequest);
        List<ChunkId> missing = PoolShareVerifier.missing(answers);
        BitSet differing = PoolShareVerifier.differingBuckets(answers);
        if (!unresponsive.isEmpty() || !missing.isEmpty() || differing.isEmpty()) {
            return missing;
        }
        answers = verifyShares(baseRequest.toBuilder()
                .setTell(WireCodec.bytes(differing, PoolShareVerifier.BUCKETS))
                .build());
        missing = PoolShareVerifier.missing(answers);
        if (!unresponsive.isEmpty()
                || !missing.isEmpty()
                || PoolShareVerifier.differingBuckets(answers).isEmpty()) {
            return missing;
        }
        missing = PoolShareVerifier.unsharedNodes(answers);
        if (missing.isEmpty()) {
            throw RpcErrors.unavailable(
                    "The members of the pool are still being given the backup's manifest", "Try again later");
        }
        return missing;
    }

    private List<PoolShareVerifier.Answer> verifyShares(ProveShareRequest shareRequest) throws IOException {
        List<PoolShareVerifier.Answer> answers = new ArrayList<>();
        for (ProveShareReply reply : callAll(shareRequest)) {
            if (reply.getDigestsCount() != PoolShareVerifier.BUCKETS) {
                throw new IOException("A member's proof has " + reply.getDigestsCount() + " digests");
            }
            answers.add(new PoolShareVerifier.Answer(
                    WireCodec.chunkIds(reply.getMissing(), PieceCompletenessVerifier.MAX_REPORTED_MISSING),
                    reply.getDigestsList(),
                    reply.getNodes(),
                    WireCodec.chunkIds(reply.getTold(), PoolShareVerifier.MAX_LISTED_NODES)));
        }
        return answers;
    }

    /** Sends the request to the other members while handling it locally, and records those that fail to respond. */
    private List<ProveShareReply> callAll(ProveShareRequest shareRequest) throws IOException {
        List<String> others =
                members.stream().filter(node -> !node.equals(storageId)).toList();
        FutureTask<PoolResponses<ProveShareReply>> peerReplies = new FutureTask<>(Context.current()
                .wrap(() -> PoolResponses.of(
                        others, PoolResponses.UNLIMITED_GRACE, node -> callMember(node, shareRequest))));
        Thread.ofVirtual().name("pool-commit").start(peerReplies);
        List<ProveShareReply> replies = new ArrayList<>(List.of(localHandler.handle(shareRequest)));
        try {
            PoolResponses<ProveShareReply> answers = peerReplies.get();
            answers.failed().forEach(this::onMemberFailed);
            replies.addAll(answers.successes().values());
            return replies;
        } catch (ExecutionException e) {
            throw new IOException("The other members were not asked", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("while the other members were asked");
        }
    }

    /** Contacts only members in this storage's own cluster state, since the sender's map may be stale or forged. */
    private ProveShareReply callMember(String node, ProveShareRequest shareRequest) throws RemoteException {
        PoolMap.Member member = poolAssignment
                .pool()
                .flatMap(pool -> pool.member(node))
                .orElseThrow(() -> new RemoteException.Unavailable("it is not a member of this pool", null));
        return poolAssignment
                .clientFor(member)
                .proveShare(shareRequest.toBuilder()
                        .setSession(request.getMembersOrThrow(node))
                        .build());
    }

    /** Logs a pool member's failure. The sender gets only the error code, since the message may reveal the member's folders. */
    private void onMemberFailed(String node, RemoteException why) {
        log.warn("Storage {} has not done its part of a commit: {}", node, why.getMessage());
        if (why instanceof RemoteException.Refused refused && !PoolSession.isMemberGone(why)) {
            throw RpcErrors.status(
                    refused.code(),
                    "Storage " + node + " of the pool has refused the backup: " + refused.code(),
                    "The log of node " + storageId + " says more",
                    refused.maxEpoch().orElse(null));
        }
        unresponsive.add(node);
    }
}
