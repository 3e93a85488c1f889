package io.holdfast.node.cli.enrolment;

import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.Set;
import picocli.CommandLine.Option;

/** The option by which an administrator lets agents use a key that DR does not have yet. */
public final class UnprotectedKeyOption {
    public static final String RISK_WARNING =
            "If DR takes over without the new keys, it cannot back up these clients until they are enrolled again.";

    @Option(
            names = "--accept-unprotected-key",
            description = "Let agents use their new key before DR has it. " + RISK_WARNING)
    private boolean accepted;

    /** Refuses a change of keys that would stop backups until DR is back. */
    public void requireDrOrAccepted(ClusterClient cluster) {
        if (accepted) {
            return;
        }
        StatusView status = cluster.write(api -> api.status());
        if (status.activeSite().equals(Site.LOCAL.word())
                && Set.of("ASYNC", "ASYNC_WAIT").contains(status.replication())) {
            throw CliException.refused(
                    "DR is unreachable, and would not get the new keys; nothing was changed. "
                            + RISK_WARNING,
                    "Repeat this when DR is back, or add --accept-unprotected-key.");
        }
    }

    /** Marks a client's dedup domain move as waiting for DR, unless the risk is accepted. */
    public Resource markPending(Resource moved) {
        return DedupDomainMoveFields.withPending(moved, !accepted);
    }
}
