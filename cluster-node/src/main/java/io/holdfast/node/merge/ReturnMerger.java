package io.holdfast.node.merge;

import io.grpc.Context;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.site.NodeSiteRpcHandler;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Carries out the {@link ProtectionMerge} on the leader, before it accepts a returned member's report. The member offers its backups
 * only after that, and repeats the report until it is accepted. So a restart or a new leader resumes the merge, and a recorded report
 * shows that it is done. It uses only commands and calls that older nodes know. Blocks; thread-safe.
 */
public final class ReturnMerger implements NodeSiteRpcHandler.ReportGate {
    private final Supplier<ClusterState> state;
    private final Consumer<StateCommand> writer;
    private final MemberStates memberStates;
    private final Predicate<DomainKeyResource> isSigned;

    /** Logs already merged. A long merge outlasts the member's call, so its retry must return quickly. */
    private final Set<LogEnd> mergedLogs = new HashSet<>();

    /** Reads a returned member's cluster state. */
    public interface MemberStates {
        ClusterState read(String member, UUID lineage, Epoch epoch) throws IOException;
    }

    private record LogEnd(Epoch mergedIn, UUID lineage, long term, long index) {
        static LogEnd of(Epoch epoch, DivergenceReport report) {
            return new LogEnd(epoch, report.lineage(), report.lastTerm(), report.lastIndex());
        }
    }

    public ReturnMerger(
            Supplier<ClusterState> state,
            Consumer<StateCommand> writer,
            MemberStates memberStates,
            Predicate<DomainKeyResource> isSigned) {
        this.state = state;
        this.writer = writer;
        this.memberStates = memberStates;
        this.isSigned = isSigned;
    }

    /** Reads the states from the members by RPC, outside the deadline of the call being served. */
    public static MemberStates remoteStates(PeerMonitor peerMonitor, Supplier<Mbr> mbr) {
        return (member, lineage, epoch) -> {
            NodeAddress node =
                    mbr.get().node(member).orElseThrow(() -> new IOException("The MBR lists no node " + member));
            Context served = Context.ROOT.attach();
            try {
                return peerMonitor.client(node).readTail(lineage, epoch).materialize();
            } finally {
                Context.ROOT.detach(served);
            }
        };
    }

    @Override
    public synchronized void beforeAccepting(String member, CommandEntry end) throws IOException {
        ClusterState before = state.get();
        LogEntryResult accepted = before.apply(end, 0);
        if (accepted.reply() instanceof CommandReply.Refused refused) {
            throw new SubmitException.Unavailable(refused.message() + " " + refused.next(), null);
        }
        before.divergenceReports().forEach(report -> mergedLogs.add(LogEnd.of(end.epoch(), report)));
        for (DivergenceReport report : accepted.state().divergenceReports()) {
            LogEnd logEnd = LogEnd.of(end.epoch(), report);
            if (!mergedLogs.contains(logEnd)) {
                ClusterState theirs = memberStates.read(member, report.lineage(), end.epoch());
                try {
                    ProtectionMerge.plan(state.get(), theirs, report, isSigned).forEach(writer);
                } catch (ApiException e) {
                    throw new SubmitException.Unavailable(
                            "The merge of holds and keys is repeated: %s %s".formatted(e.getMessage(), e.next()), e);
                }
                mergedLogs.add(logEnd);
            }
        }
    }
}
