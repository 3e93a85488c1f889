package io.holdfast.node.cli.dr;

import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows or sets the policy for writes that cannot be PROTECTED. */
@Command(
        name = "ack-policy",
        description = {
            "Show or set what happens to a write that the other site does not acknowledge.",
            "availability: it succeeds, marked UNPROTECTED. protection: it is refused, and so are backups whose policy"
                    + " needs the other site; a write that was in progress ends with an unknown outcome.",
            "Applies to the whole cluster. Commands that handle a site loss are never refused;"
                    + " after a failover, protection is suspended until both sites are in sync again."
        },
        footer = {"", "Example: holdfast ack-policy", "         holdfast ack-policy protection --reason 'audit season'"
        })
public final class AckPolicyCommand extends ApiCommand {
    enum Policy {
        availability,
        protection
    }

    @Parameters(index = "0", arity = "0..1", paramLabel = "availability|protection", description = "The new policy.")
    private @Nullable Policy policy;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
    private String reason = "";

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        Policy chosen = policy;
        if (chosen == null) {
            StatusView status = cluster.status();
            output.result(status, AckPolicyCommand.formatAckPolicy(status));
            return ExitCode.DONE;
        }
        var request =
                new Requests.ChooseAckPolicy(chosen.name(), cluster.context().operator(), reason);
        Saved<StatusView> saved = cluster.write(api -> api.ackPolicy(request));
        output.printSaved(saved, AckPolicyCommand.formatAckPolicy(saved.result()));
        return ExitCode.DONE;
    }

    /** Returns a line like {@code Ack policy availability; UNPROTECTED: RPO at risk since ...}. */
    public static String formatAckPolicy(StatusView status) {
        String suspendedNote = status.ackPolicyBinds() ? "" : " (suspended: the other site is lost)";
        String levelText = status.level() == null
                ? "level unknown here: ask the leader of site " + status.activeSite()
                : status.level() + CliFormat.rpoRiskSuffix(status.rpoAtRisk());
        return "Ack policy %s%s; %s\n".formatted(status.ackPolicy(), suspendedNote, levelText);
    }
}
