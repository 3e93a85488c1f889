package io.holdfast.node.api;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A dry run of a failover at this node: its effects and obstacles.
 *
 * @param node that was asked
 * @param site its site
 * @param role its site's role
 * @param epoch newest epoch that it has accepted
 * @param nextEpoch that the failover would open
 * @param verdict whether it may be done
 * @param refusals why not, each with what to do; with {@code NEEDS_FORCE}, what {@code --force}
 *     overrides
 * @param seen what was seen of the active site, and each storage and catalog of this one that does not answer; one finding a line
 * @param replication state of the replication as last known
 * @param replicationSince when that state began
 * @param lastContact when the active site was last heard
 * @param lossLedger what would be listed as lost or unknown
 * @param goOn names of the clients whose backups continue
 * @param suspended the clients that would be suspended
 * @param unmapped the identifiers in use that nothing maps to this site
 */
public record PreflightView(
        String node,
        String site,
        String role,
        String epoch,
        String nextEpoch,
        Verdict verdict,
        List<String> refusals,
        List<String> seen,
        String replication,
        @Nullable Moment replicationSince,
        @Nullable Moment lastContact,
        LossLedgerView lossLedger,
        List<String> goOn,
        List<SuspendedView> suspended,
        List<IdentifierView> unmapped) {
    public PreflightView {
        refusals = List.copyOf(refusals);
        seen = List.copyOf(seen);
        goOn = List.copyOf(goOn);
        suspended = List.copyOf(suspended);
        unmapped = List.copyOf(unmapped);
    }

    /** Whether a failover may be done. */
    public enum Verdict {
        ALLOWED,
        /** Only by force: the active site, or part of it, was seen alive. */
        NEEDS_FORCE,
        /** The failover is not possible, even with force. */
        REFUSED
    }

    public PreflightView withClients(List<String> goOn, List<SuspendedView> suspended, List<IdentifierView> unmapped) {
        return new PreflightView(
                node,
                site,
                role,
                epoch,
                nextEpoch,
                verdict,
                refusals,
                seen,
                replication,
                replicationSince,
                lastContact,
                lossLedger,
                goOn,
                suspended,
                unmapped);
    }

    /** Returns a copy with more findings appended to {@link #seen}. */
    public PreflightView alsoSeen(List<String> more) {
        return with(more, lossLedger);
    }

    public PreflightView with(List<String> more, LossLedgerView lossLedger) {
        return new PreflightView(
                node,
                site,
                role,
                epoch,
                nextEpoch,
                verdict,
                refusals,
                Stream.concat(seen.stream(), more.stream()).toList(),
                replication,
                replicationSince,
                lastContact,
                lossLedger,
                goOn,
                suspended,
                unmapped);
    }
}
