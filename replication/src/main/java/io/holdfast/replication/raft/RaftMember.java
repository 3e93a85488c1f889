package io.holdfast.replication.raft;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import java.util.UUID;

/**
 * A member of a lineage. Its identity is {@code node#incarnation}, so that a node that lost its
 * storage is another member and can never vote as the old one.
 *
 * @param nodeId the node, as in the MBR
 * @param incarnation of its Raft storage, see {@link RaftStorageIncarnation}
 * @param raft where its Raft server listens
 * @param voter whether it votes; otherwise it is a listener: it receives the log and never leads
 * @param priority higher values are preferred as leader; 0 for voters of the passive site
 */
public record RaftMember(String nodeId, UUID incarnation, Endpoint raft, boolean voter, int priority) {
    public RaftMember {
        if (nodeId.isBlank() || nodeId.indexOf('#') >= 0) {
            throw new FormatException("node id", nodeId, "not blank, without '#'");
        }
        raft.requirePort();
    }

    /** Returns a copy that is a voter with the given priority. */
    public RaftMember asVoter(int newPriority) {
        return new RaftMember(nodeId, incarnation, raft, true, newPriority);
    }

    /** {@code node#incarnation}. */
    public String memberId() {
        return nodeId + "#" + incarnation;
    }
}
