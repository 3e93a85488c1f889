package io.holdfast.node.cli.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ResourceLookup;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Releases the holds on a client's late backups, which says that an operator has dealt with them. */
@Command(
        name = "release",
        description = {
            "Release a client's late backups, whose changes production lacks.",
            "Merge what you need first. Plans then no longer stop for them, and after a week they expire by their policy."
        },
        footer = {"", "Example: holdfast reconcile release db1 --reason 'orders entered again'"})
final class ReconcileReleaseCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "See: holdfast reconcile.")
    private String client = "";

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        UUID id = ResourceLookup.requireClient(cluster, client).id();
        List<ReconcileView.Late> late = cluster.read(api -> heldLateBackups(api, id));
        if (late.isEmpty()) {
            output.result(List.of(), "Client " + client + " has no late backup to release.");
            return ExitCode.DONE;
        }
        String backups = Counts.of(late.size(), "late backup") + " of client " + client;
        confirmation.require(
                cluster, "The " + backups + " can then expire, with the data that production lacks.", output);
        List<Saved<HoldView>> done = new ArrayList<>();
        for (ReconcileView.Late backup : late) {
            var request = new Requests.Release(
                    Objects.requireNonNull(backup.hold()), cluster.context().operator(), confirmation.reason());
            done.add(cluster.write(api -> api.release(request)));
        }
        // The last write follows the others in the log, so its protection level covers them all.
        output.printSaved(
                done.getLast().with(done.stream().map(Saved::result).toList()),
                "Released " + backups + ". To take that back, see: holdfast undelete");
        return ExitCode.DONE;
    }

    private List<ReconcileView.Late> heldLateBackups(NodeApi api, UUID id) {
        List<ReconcileView.Late> late = api.reconcileReport().allLate().stream()
                .filter(backup -> backup.client().equals(id))
                .toList();
        if (late.stream().anyMatch(backup -> backup.hold() == null)) {
            throw ApiException.unavailable(
                    "A late backup of client " + client + " has no hold yet; nothing was released",
                    "Try again. If this lasts, the cluster has too many holds: holdfast hold list");
        }
        return late;
    }
}
