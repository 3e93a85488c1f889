package io.holdfast.node.cli.enrolment;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.Set;
import picocli.CommandLine.Option;

/** The option by which an administrator lets agents use a key that DR does not have yet. */
public final class UnprotectedKeyOption {
    public static final String RISK_WARNING =
            "If DR takes over without the new keys, it cannot back up these clients until they are enrolled again.";

    /** After a switchover, replication resumes within this time. */
    private static final int MAX_WAIT_SECONDS = 60;

    /** Just after a switchover, DR may have missed the last poll. */
    private static final int MAX_SILENT_SECONDS = 10;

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
        for (int waited = 0; isDrBehind(status); waited++) {
            boolean answers = status.members().stream()
                    .anyMatch(m -> m.reachable() && m.site().equals(Site.DR.word()));
            if (waited >= (answers ? MAX_WAIT_SECONDS : MAX_SILENT_SECONDS)) {
                throw CliException.refused(
                        "DR %s, and would not get the new keys; nothing was changed. %s"
                                .formatted(answers ? "answers but does not replicate" : "is unreachable", RISK_WARNING),
                        "Repeat this when DR is back, or add --accept-unprotected-key.");
            }
            if (waited == 0) {
                cluster.note("Waiting for DR to replicate again (Ctrl-C to cancel).");
            }
            Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(1));
            status = cluster.write(api -> api.status());
        }
    }

    private static boolean isDrBehind(StatusView status) {
        return status.activeSite().equals(Site.LOCAL.word())
                && Set.of("ASYNC", "ASYNC_WAIT").contains(status.replication());
    }

    /** Marks a client's dedup domain move as waiting for DR, unless the risk is accepted. */
    public Resource markPending(Resource moved) {
        return DedupDomainMoveFields.withPending(moved, !accepted);
    }
}
