package io.holdfast.node.cli.retention;

import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ShortId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Cancels a pending expiry or release of a hold. */
@Command(
        name = "undelete",
        description = {
            "Undo the pending expiry of backups or release of holds. Without ids, list what can be undone.",
            "'expire' and 'hold release' take effect after a week (undeleteSeconds in node.yml).",
            "Expiry by retention takes effect after a day (graceSeconds). Undeleting such a backup puts a hold on it."
        },
        footer = {
            "",
            "Example: holdfast undelete",
            "         holdfast undelete 0192f3c4-5e6f-7a8b-9c0d-1e2f3a4b5c6d --reason 'needed after all'"
        })
public final class UndeleteCommand extends ApiCommand {
    @Parameters(arity = "0..*", paramLabel = "ID", description = "Ids of backups and holds, as listed.")
    private List<ShortId> shortIds = List.of();

    @Option(names = "--all", description = "Undelete everything listed, e.g. after a compromise.")
    private boolean all;

    @Option(names = "--reason", paramLabel = "TEXT", defaultValue = "", description = "Reason, for the audit log.")
    private String reason = "";

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (all && !shortIds.isEmpty()) {
            throw CliException.usage("--all cannot be combined with ids.", "Leave one of them out.");
        }
        if (shortIds.isEmpty()) {
            List<EndingView> endings = cluster.read(api -> api.endings());
            if (all && !endings.isEmpty()) {
                return undelete(
                        cluster, output, endings.stream().map(EndingView::id).toList());
            }
            output.result(endings, endings.isEmpty() ? "Nothing is pending deletion." : formatTable(endings, "ENDS"));
            return ExitCode.DONE;
        }
        List<UUID> ids = shortIds.stream()
                .map(id -> id.resolve(
                        "ending",
                        "holdfast undelete",
                        () -> cluster.read(api -> api.endings()).stream().map(EndingView::id)))
                .toList();
        return undelete(cluster, output, ids);
    }

    /** Undeletes in batches. If a batch fails, the earlier ones remain in effect. */
    private int undelete(ClusterClient cluster, CommandOutput output, List<UUID> ids) {
        List<EndingView> undeleted = new ArrayList<>();
        List<UUID> left = ids;
        Saved<List<EndingView>> saved;
        do {
            List<UUID> batch = left.subList(0, Math.min(left.size(), Requests.MAX_EXPIRING));
            var request = new Requests.TakeBack(batch, cluster.context().operator(), reason);
            saved = cluster.write(api -> api.takeBack(request));
            undeleted.addAll(saved.result());
            left = left.subList(batch.size(), left.size());
            if (!left.isEmpty()) {
                output.note(undeleted.size() + " of " + ids.size() + " are undeleted.");
            }
        } while (!left.isEmpty());
        String holdHint = undeleted.stream().anyMatch(one -> one.who().equals("retention"))
                ? "Backups expired by retention are now on hold; see: holdfast hold list\n"
                : "";
        output.printSaved(
                saved.with(undeleted), "Undeleted:\n" + formatTable(undeleted, "WOULD HAVE ENDED") + holdHint);
        return ExitCode.DONE;
    }

    private static String formatTable(List<EndingView> endings, String timeHeader) {
        CliFormat.Table table = new CliFormat.Table("ID", "WHAT", timeHeader, "BY", "REASON");
        for (EndingView one : endings) {
            table.row(one.id().toString(), one.what(), CliFormat.time(one.due()), one.who(), one.reason());
        }
        return table.toString();
    }
}
