package io.holdfast.node.cli;

import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Takes back what was to end. */
@Command(
        name = "undelete",
        description = {
            "Take back the end of data pieces and legal holds, as long as it has not come; without"
                    + " names: list what can be taken back.",
            "What 'expire' and 'hold release' end is kept for a week first (undeleteSeconds in"
                    + " node.yml)."
        },
        footer = {
            "",
            "Example: holdfast undelete",
            "         holdfast undelete 0192f3c4-5e6f-7a8b-9c0d-1e2f3a4b5c6d --reason 'needed after"
                    + " all'"
        })
final class UndeleteCommand extends ApiCommand {
    @Parameters(
            arity = "0..*",
            paramLabel = "ID",
            description = "Of data pieces and holds, as listed.")
    private List<ShortId> typed = List.of();

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "Why, for the audit.")
    private String reason = "";

    @Override
    int run(ClusterClient cluster, Output output) {
        if (typed.isEmpty()) {
            List<EndingView> endings = cluster.read(api -> api.endings());
            output.result(
                    endings,
                    endings.isEmpty() ? "Nothing is about to end." : show(endings, "ENDS"));
            return ExitCode.DONE;
        }
        List<UUID> ids =
                typed.stream()
                        .map(id ->
                                id.among(
                                        "ending",
                                        "holdfast undelete",
                                        () ->
                                                cluster.read(api -> api.endings()).stream()
                                                        .map(EndingView::id)))
                        .toList();
        Saved<List<EndingView>> saved =
                cluster.write(api ->
                        api.takeBack(
                                new Requests.TakeBack(ids, cluster.context().operator(), reason)));
        output.saved(saved, "They stay:\n" + show(saved.result(), "WOULD HAVE ENDED"));
        return ExitCode.DONE;
    }

    private static String show(List<EndingView> endings, String when) {
        Text.Table table = new Text.Table("ID", "WHAT", when, "BY", "REASON");
        for (EndingView one : endings) {
            table.row(
                    one.id().toString(), one.what(), Text.time(one.due()), one.who(), one.reason());
        }
        return table.toString();
    }
}
