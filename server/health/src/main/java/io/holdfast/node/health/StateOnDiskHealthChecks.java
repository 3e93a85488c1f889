package io.holdfast.node.health;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;

/** The {@link HealthChecks} for a node's on-disk copy of the cluster state. Pure. */
final class StateOnDiskHealthChecks {
    private StateOnDiskHealthChecks() {}

    static Need stateNotCopied(Fact.RecordNotCopied f) {

        return new Need(
                "record-not-copied",
                f.node(),
                "Node " + f.node() + " cannot copy the cluster state into its store: " + f.why(),
                "holdfast node show " + f.node());
    }

    static Need auditNotWritten(Fact.AuditNotKept f) {
        return new Need(
                "audit-not-kept",
                "node " + f.node(),
                "Node " + f.node() + " cannot write the audit log: " + f.why(),
                "holdfast audit verify");
    }
}
