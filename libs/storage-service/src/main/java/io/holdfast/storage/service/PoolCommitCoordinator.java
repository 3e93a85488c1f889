package io.holdfast.storage.service;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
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
    interface Own {
        ProveShareReply answer(ProveShareRequest request) throws IOException;
    }

    private final String self;
    private final PoolAssignment seat;
    private final CommitPieceRequest request;
    private final Own own;
    private final List<String> members;
    private final ProveShareRequest question;
    private final Set<String> silent = new TreeSet<>();

    PoolCommitCoordinator(
            String self,
            PoolAssignment seat,
            StorageSessionRegistry.Session session,
            CommitPieceRequest request,
            Own own) {
        List<String> all = PoolMap.parse(session.ticket.getPool()).nodes();
        this.self = self;
        this.seat = seat;
        this.request = request;
        this.own = own;
        this.members =
                all.stream()
                        .filter(node -> node.equals(self) || request.containsMembers(node))
                        .toList();
        this.question =
                ProveShareRequest.newBuilder()
                        .setSender(session.peer.uri())
                        .setPool(session.ticket.getPool())
                        .addAllAbsent(all.stream().filter(node -> !members.contains(node)).toList())
                        .setFrame(request.getFrame())
                        .setSalt(WireCodec.bytes(UUID.randomUUID()))
                        .build();
    }

    CommitPieceReply run() throws IOException {
        List<ChunkId> missing = prove();
        boolean whole = missing.isEmpty() && !request.getProveOnly();
        if (whole && silent.isEmpty()) {
            // Check that all sessions are still open: a sender could stall one member while
            // another's share is swept.
            var _ = ask(question.toBuilder().setStay(true).build());
        }
        if (whole && silent.isEmpty()) {
            var _ = ask(question.toBuilder().setKeep(true).build());
        }
        return CommitPieceReply.newBuilder()
                .setMissing(WireCodec.bytes(missing))
                .addAllSilent(silent)
                .build();
    }

    private List<ChunkId> prove() throws IOException {
        List<PoolShareVerifier.Answer> answers = answers(question);
        List<ChunkId> missing = PoolShareVerifier.missing(answers);
        BitSet differing = PoolShareVerifier.differing(answers);
        if (!silent.isEmpty() || !missing.isEmpty() || differing.isEmpty()) {
            return missing;
        }
        answers =
                answers(
                        question.toBuilder()
                                .setTell(WireCodec.bytes(differing, PoolShareVerifier.BUCKETS))
                                .build());
        missing = PoolShareVerifier.missing(answers);
        if (!silent.isEmpty()
                || !missing.isEmpty()
                || PoolShareVerifier.differing(answers).isEmpty()) {
            return missing;
        }
        missing = PoolShareVerifier.unshared(answers);
        if (missing.isEmpty()) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAVAILABLE,
                    "The members of the pool are still being given the backup's manifest",
                    "Try again later",
                    null);
        }
        return missing;
    }

    private List<PoolShareVerifier.Answer> answers(ProveShareRequest asked) throws IOException {
        List<PoolShareVerifier.Answer> answers = new ArrayList<>();
        for (ProveShareReply reply : ask(asked)) {
            if (reply.getDigestsCount() != PoolShareVerifier.BUCKETS) {
                throw new IOException(
                        "A member's proof has " + reply.getDigestsCount() + " digests");
            }
            answers.add(
                    new PoolShareVerifier.Answer(
                            WireCodec.chunkIds(
                                    reply.getMissing(), PieceCompletenessVerifier.MAX_MISSING),
                            reply.getDigestsList(),
                            reply.getNodes(),
                            WireCodec.chunkIds(reply.getTold(), PoolShareVerifier.MAX_TOLD)));
        }
        return answers;
    }

    /** Sends the request to the other members while handling it locally, and records those that fail to respond. */
    private List<ProveShareReply> ask(ProveShareRequest asked) throws IOException {
        List<String> others = members.stream().filter(node -> !node.equals(self)).toList();
        FutureTask<PoolResponses<ProveShareReply>> theirs =
                new FutureTask<>(
                        Context.current()
                                .wrap(() ->
                                        PoolResponses.of(
                                                others,
                                                PoolResponses.PATIENT,
                                                node -> ask(node, asked))));
        Thread.ofVirtual().name("pool-commit").start(theirs);
        List<ProveShareReply> replies = new ArrayList<>(List.of(own.answer(asked)));
        try {
            PoolResponses<ProveShareReply> answers = theirs.get();
            answers.failed().forEach(this::failed);
            replies.addAll(answers.given().values());
            return replies;
        } catch (ExecutionException e) {
            throw new IOException("The other members were not asked", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("while the other members were asked");
        }
    }

    /** Contacts only members in this storage's own cluster state, since the sender's map may be stale or forged. */
    private ProveShareReply ask(String node, ProveShareRequest asked) throws RemoteException {
        PoolMap.Member member =
                seat.pool()
                        .flatMap(pool -> pool.member(node))
                        .orElseThrow(() ->
                                new RemoteException.Unavailable(
                                        "it is not a member of this pool", null));
        return seat.dial(member)
                .proveShare(asked.toBuilder().setSession(request.getMembersOrThrow(node)).build());
    }

    /** A member's message may reveal its folders, so the sender gets only the error code. */
    private void failed(String node, RemoteException why) {
        log.warn("Storage {} has not done its part of a commit: {}", node, why.getMessage());
        if (why instanceof RemoteException.Refused refused && !PoolSession.isGone(why)) {
            throw RpcErrors.status(
                    refused.code(),
                    "Storage " + node + " of the pool has refused the backup: " + refused.code(),
                    "The log of node " + self + " says more",
                    refused.maxEpoch().orElse(null));
        }
        silent.add(node);
    }
}
