package io.holdfast.node.cli.retention;

import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ShortId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for legal holds, which keep backups from expiring. */
@Command(
        name = "hold",
        description = {"Legal holds: keep backups from expiring, by policy or manually."},
        subcommands = {HoldCommand.Add.class, HoldCommand.ReleaseHold.class, HoldCommand.Listing.class},
        footer = {"", "Example: holdfast hold list"})
public final class HoldCommand {
    @Command(
            name = "add",
            description = "Hold a backup, or all backups of a client, present and future.",
            footer = {"", "Example: holdfast hold add --client crit --reason 'case 4711'"})
    static final class Add extends ApiCommand {
        @ArgGroup(multiplicity = "1")
        private Target target = new Target();

        @Option(names = "--reason", required = true, paramLabel = "TEXT", description = "Reason, for the audit log.")
        private String reason = "";

        /** The subject of the hold: one backup, or one client. */
        static final class Target {
            @Option(
                    names = "--piece",
                    required = true,
                    paramLabel = "BACKUP",
                    description = "This backup; see: holdfast backups.")
            private @Nullable ShortId piece;

            @Option(
                    names = "--client",
                    required = true,
                    paramLabel = "CLIENT",
                    description = "All backups of this client.")
            private @Nullable String client;
        }

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            UUID id = JobCommandSupport.newId();
            UUID piece = target.piece == null ? null : target.piece.resolveBackup(cluster);
            var request =
                    new Requests.Hold(piece, target.client, cluster.context().operator(), reason, id);
            Saved<HoldView> saved = cluster.write(api -> api.hold(request));
            output.printSaved(saved, formatTable(List.of(saved.result())));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "release",
            description = {
                "Release a hold, so that its backups can expire again.",
                "Takes effect after a week (undeleteSeconds in node.yml); until then: holdfast undelete HOLD."
            },
            footer = {"", "Example: holdfast hold release 0192f3c4-5e6f-7a8b-9c0d-1e2f3a4b5c6d --reason closed"})
    static final class ReleaseHold extends ApiCommand {
        @Parameters(index = "0", paramLabel = "HOLD", description = "See: holdfast hold list.")
        private @Nullable ShortId hold;

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            UUID id = java.util.Objects.requireNonNull(hold)
                    .resolve(
                            "hold",
                            "holdfast hold list",
                            () -> cluster.read(api -> api.holds()).stream().map(HoldView::id));
            confirmation.require(
                    cluster, "Backups under hold " + id + " can expire again according to their policy.", output);
            var request = new Requests.Release(id, cluster.context().operator(), confirmation.reason());
            Saved<HoldView> saved = cluster.write(api -> api.release(request));
            output.printSaved(saved, "Released:\n" + formatTable(List.of(saved.result())));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "list",
            description = "List the holds.",
            footer = {"", "Example: holdfast hold list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<HoldView> holds = cluster.read(api -> api.holds());
            output.result(holds, holds.isEmpty() ? "No holds." : formatTable(holds));
            return ExitCode.DONE;
        }
    }

    private static String formatTable(List<HoldView> holds) {
        CliFormat.Table table = new CliFormat.Table("HOLD", "NAMES", "SINCE", "UNTIL", "BY", "REASON");
        for (HoldView hold : holds) {
            table.row(
                    hold.id().toString(),
                    hold.piece() != null
                            ? "backup " + hold.piece()
                            : "client "
                                    + (hold.clientName() != null ? hold.clientName() : String.valueOf(hold.client())),
                    CliFormat.time(hold.since()),
                    hold.until() == null ? "" : CliFormat.time(hold.until()),
                    hold.who(),
                    hold.reason());
        }
        return table.toString();
    }
}
