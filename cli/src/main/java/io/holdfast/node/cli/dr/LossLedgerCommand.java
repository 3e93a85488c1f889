package io.holdfast.node.cli.dr;

import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import picocli.CommandLine.Command;

/** Shows what the newest failover may have lost. */
@Command(
        name = "loss-ledger",
        description = "List the jobs of a lost site that may not have reached this one.",
        footer = {"", "Example: holdfast loss-ledger"})
public final class LossLedgerCommand extends ApiCommand {
    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        LossLedgerView view = cluster.read(api -> api.lossLedger());
        output.result(
                view,
                FailoverPrinter.format(view)
                        + FailoverPrinter.formatRescued(
                                view.epoch() != null && !view.complete(),
                                cluster.status().vaults()));
        return ExitCode.DONE;
    }
}
