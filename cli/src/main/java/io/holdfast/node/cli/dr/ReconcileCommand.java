package io.holdfast.node.cli.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the reconciliation of a site that returned after a failover. */
@Command(
        name = "reconcile",
        description = {
            "Review a site that returned after a failover: merged backups, changes, catch-up.",
            "Its holds, locks, marks and keys are merged automatically. Apply the other changes that you want, then sign."
        },
        subcommands = {
            ReconcileCommand.Apply.class,
            ReconcileKeysCommand.class,
            ReconcileReleaseCommand.class,
            ReconcileCommand.Sign.class
        },
        footer = {
            "",
            "Example: holdfast reconcile",
            "         holdfast reconcile apply --additive",
            "         holdfast reconcile sign"
        })
public final class ReconcileCommand extends ApiCommand {
    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        ReconcileView view = cluster.read(api -> api.reconcileReport());
        output.result(view, FailoverPrinter.format(view));
        return ExitCode.DONE;
    }

    @Command(
            name = "apply",
            description = {
                "Apply one change from the returned site, or all of its new resources.",
                "Only the fields that it changed are written. Refused when the resource has changed meanwhile."
            },
            footer = {
                "",
                "Example: holdfast reconcile apply policy/month",
                "         holdfast reconcile apply --additive"
            })
    static final class Apply extends ApiCommand {
        @Parameters(index = "0", arity = "0..1", paramLabel = "ITEM", description = "Id of the resource, or TYPE/NAME.")
        private String item = "";

        @Option(names = "--additive", description = "Everything that is new here and conflicts with nothing.")
        private boolean additive;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            if (additive == !item.isEmpty()) {
                throw CliException.usage("Give an ITEM, or --additive.", "See the items with: holdfast reconcile");
            }
            List<ReconcileView.Setting> wanted = selectSettings(cluster.read(api -> api.reconcileReport()));
            List<Saved<ReconcileView.Setting>> done = new ArrayList<>();
            for (ReconcileView.Setting setting : wanted) {
                long version = setting.ours() == null ? 0 : setting.ours().version();
                var request = new Requests.Reapply(
                        setting.item(), version, cluster.context().operator());
                done.add(cluster.write(api -> api.reconcileApply(request)));
            }
            if (done.isEmpty()) {
                output.result(List.of(), "No new resources to apply; nothing was changed.");
                return ExitCode.DONE;
            }
            List<ReconcileView.Setting> settings =
                    done.stream().map(Saved::result).toList();
            // The last write follows the others in the log, so its protection level covers them
            // all.
            output.printSaved(done.getLast().with(settings), "Applied:\n" + FailoverPrinter.formatSettings(settings));
            return ExitCode.DONE;
        }

        private List<ReconcileView.Setting> selectSettings(ReconcileView report) {
            List<ReconcileView.Setting> found = report.settings().stream()
                    .filter(s -> additive
                            ? s.classification().equals("ADDITIVE")
                            : s.item().toString().equals(item) || item.equals(s.type() + "/" + s.resource()))
                    .toList();
            if (!additive && found.size() != 1) {
                throw ApiException.notFound(
                        found.isEmpty()
                                ? "The report names no item '" + item + "'"
                                : found.size() + " items are named '" + item + "'",
                        "Take an id from: holdfast reconcile");
            }
            return found;
        }
    }

    @Command(
            name = "sign",
            description = {
                "Sign the reconciliation report to confirm that you have reviewed it.",
                "This allows failback. Nothing is deleted; the report stays readable."
            },
            footer = {"", "Example: holdfast reconcile sign --reason 'kept ours'"})
    static final class Sign extends ApiCommand {
        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Option(
                names = "--drop-revocations",
                description =
                        "Sign although revocations of the returned site are not in force here: for a site that was compromised.")
        private boolean dropsRevocations;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ReconcileView before = cluster.read(api -> api.reconcileReport());
            if (!before.needsSignature()) {
                output.result(before, "No report needs signing.");
                return ExitCode.DONE;
            }
            output.note(FailoverPrinter.format(before));
            if (!dropsRevocations) {
                before.requireRevocationsApplied(); // fail before prompting; the leader checks too
            }
            confirmation.require(cluster, "Changes not applied above will not take effect here.", output);
            var request = new Requests.Sign(
                    cluster.context().operator(), confirmation.reason(), dropsRevocations ? true : null);
            Saved<ReconcileView> after = cluster.write(api -> api.reconcileSign(request));
            output.printSaved(after, "Signed. You can now fail back: holdfast switchover --to SITE");
            return ExitCode.DONE;
        }
    }
}
