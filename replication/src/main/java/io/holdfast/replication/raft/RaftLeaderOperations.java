package io.holdfast.replication.raft;

import io.holdfast.replication.state.ReplyCodec;
import java.io.IOException;
import java.util.UUID;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls that need a lineage's leader and its majority: a write, the barrier before a read, and the
 * proof that this node still leads. Thread-safe; every call blocks.
 */
final class RaftLeaderOperations {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

    private final RatisNode ratis;
    private final RaftSettings settings;

    RaftLeaderOperations(RatisNode ratis, RaftSettings settings) {
        this.ratis = ratis;
        this.settings = settings;
    }

    /** Has the leader log and apply an entry; fails as {@link RaftHost#submit} says. */
    CommittedWrite write(UUID lineage, Message message) throws IOException {
        if (!ratis.isOpen(lineage)) {
            throw ratis.notOpen(lineage);
        }
        RaftClientReply reply;
        try {
            reply = ratis.isLeader(lineage) ? writeLocally(lineage, message) : writeViaClient(lineage, message, false);
        } catch (StateMachineException e) {
            throw new IllegalArgumentException(
                    e.getCause() == null ? e.getMessage() : e.getCause().getMessage(), e);
        }
        ReplyCodec.WriteReply answer = ReplyCodec.parse(
                ClusterStateMachine.fromRatis(reply.getMessage().getContent()));
        return new CommittedWrite(lineage, answer.index(), answer.term(), answer.reply());
    }

    /** Writes through the local server, and falls back to a client if this node has just lost leadership. */
    private RaftClientReply writeLocally(UUID lineage, Message message) throws IOException {
        RaftClientReply reply;
        try {
            reply = ratis.submitLocally(lineage, message, RaftClientRequest.writeRequestType());

        } catch (IOException e) {
            throw outcomeUnknown(lineage, e);
        }
        if (reply.isSuccess()) {
            return reply;
        }
        if (reply.getStateMachineException() != null) {
            throw reply.getStateMachineException();
        }
        // "Not leader" can be returned for an entry that is already logged. The operation id makes
        // the retry safe.
        return writeViaClient(lineage, message, true);
    }

    /** Once any attempt may have reached a log, a failure is reported as an unknown outcome, never as "not written". */
    private RaftClientReply writeViaClient(UUID lineage, Message message, boolean triedLocally) throws IOException {
        boolean mayBeLogged = triedLocally;
        for (int attempt = 1; ; attempt++) {
            RaftClient client = null;
            try {
                client = ratis.client(lineage);
                mayBeLogged = true;
                return RatisNode.requireSuccess(client.io().send(message));
            } catch (StateMachineException e) {
                throw e;
            } catch (SubmitException.Unavailable e) {
                if (!ratis.isOpen(lineage) || attempt >= ratis.maxAttempts()) {
                    throw mayBeLogged ? outcomeUnknown(lineage, e) : e;
                }
            } catch (AlreadyClosedException e) {
                // The members changed, and the client that knew the old ones was closed under us.
                if (client != null) {
                    ratis.removeClosedClient(lineage, client);
                }
                if (attempt >= ratis.maxAttempts()) {
                    throw outcomeUnknown(lineage, e);
                }
            } catch (IOException e) {
                throw outcomeUnknown(lineage, e);
            }
            RatisNode.sleepBeforeRetry();
        }
    }

    private SubmitException outcomeUnknown(UUID lineage, IOException e) {
        ratis.closeClient(lineage);
        return new SubmitException.OutcomeUnknown(
                "No answer from the cluster within %s ms (leader %s). The command may have been done, or may still be. Ask again with the same operation id."
                        .formatted(
                                settings.submitTimeout().toMillis(),
                                ratis.leader(lineage).orElse("unknown")),
                e);
    }

    /** Whether a majority still answers this node as the leader of this term. */
    boolean confirmLeadership(UUID lineage, long term) {
        if (!isLeaderInTerm(lineage, term)) {
            return false;
        }
        try {
            RaftClientReply reply = ratis.submitLocally(lineage, Message.EMPTY, RaftClientRequest.readRequestType());
            return reply.isSuccess() && isLeaderInTerm(lineage, term);
        } catch (IOException | RuntimeException e) {
            LOG.debug("{}: no majority of {} answers", ratis.self(), lineage, e);
            return false;
        }
    }

    private boolean isLeaderInTerm(UUID lineage, long term) {
        return ratis.isLeader(lineage) && ratis.term(lineage) == term;
    }
}
