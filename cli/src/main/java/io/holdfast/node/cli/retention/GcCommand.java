package io.holdfast.node.cli.retention;

import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs garbage collection, or explains why data is kept. */
@Command(
        name = "gc",
        description = {
            "Free unused space in every store now. Expires what is due, marks unreferenced data,"
                    + " and deletes data marked twice, a grace period apart. Also runs automatically.",
            "With --dry-run nothing changes: it shows, per store, what would be kept or deleted and why."
        },
        subcommands = {GcCommand.Status.class},
        footer = {"", "Example: holdfast gc --dry-run"})
public final class GcCommand extends ApiCommand {
    @Option(names = "--dry-run", description = "Only show what would be kept or deleted.")
    private boolean dryRun;

    @Option(names = "--pieces", description = "With --dry-run: also every backup.")
    private boolean listBackups;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (dryRun) {
            GcPlanView plan = cluster.write(api -> api.gcPlan());
            output.result(plan, format(plan, listBackups));
            boolean all = plan.stores().stream().allMatch(s -> s.problem().isEmpty());
            return all ? ExitCode.DONE : ExitCode.FAILED;
        }
        if (listBackups) {
            throw CliException.usage("--pieces needs --dry-run.", "See: holdfast gc --help.");
        }
        GcView view = cluster.write(api -> api.collect());
        output.result(view, format(view));
        return ExitCode.DONE;
    }

    @Command(
            name = "status",
            description = "Show marked data, what blocks its deletion, and recent runs.",
            footer = {"", "Example: holdfast gc status"})
    static final class Status extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            GcView view = cluster.write(api -> api.gc());
            output.result(view, format(view));
            return ExitCode.DONE;
        }
    }

    private static final int MAX_RUNS_SHOWN = 12;

    public static String format(GcView view) {
        StringBuilder text = new StringBuilder();
        text.append(CliFormat.count(view.expired()))
                .append(" expired backups are not yet confirmed deleted everywhere, ")
                .append(
                        view.keptAtOneSite() == 0
                                ? ""
                                : CliFormat.count(view.keptAtOneSite()) + " are kept by one site alone, ")
                .append(CliFormat.count(view.held()))
                .append(" holds");
        if (view.abandoned() != null) {
            text.append(", site ").append(view.abandoned()).append(" is abandoned");
        }
        text.append('\n');
        view.waits().forEach(w -> text.append("waits: ").append(w).append('\n'));
        for (GcView.Store store : view.stores()) {
            text.append('\n').append(store.site()).append(' ').append(store.endpoint());
            if (!store.reachable()) {
                text.append(": no answer (" + String.join("; ", store.freezes()) + ")\n");
                continue;
            }
            text.append(": %s, grace %s, %s sessions\n"
                    .formatted(store.role(), CliFormat.seconds((double) store.graceSeconds()), store.sessions()));
            store.freezes().forEach(f -> text.append("  frozen: ").append(f).append('\n'));
            for (GcView.Mark mark : store.marks()) {
                text.append("  mark ")
                        .append(mark.number())
                        .append(" of ")
                        .append(CliFormat.time(mark.made()))
                        .append(": ")
                        .append(CliFormat.count(mark.frames()))
                        .append(" frames, ")
                        .append(CliFormat.bytes(mark.bytes()))
                        .append(
                                mark.confirmed()
                                        ? ", found twice"
                                        : mark.sessions() > 0
                                                ? ", waits for " + mark.sessions() + " sessions"
                                                : ", waits for a second mark")
                        .append('\n');
            }
        }
        CliFormat.Table runs =
                new CliFormat.Table("BEGAN", "SITE", "STORE", "WORK", "OUTCOME", ">CHUNKS", ">BYTES", "WHY");
        List<GcView.Run> newest = view.runs()
                .subList(
                        Math.max(0, view.runs().size() - MAX_RUNS_SHOWN),
                        view.runs().size());
        for (GcView.Run run : newest) {
            runs.row(
                    CliFormat.time(run.began()),
                    run.site(),
                    run.storage(),
                    run.work(),
                    run.outcome().isEmpty() ? "running" : run.outcome(),
                    CliFormat.count(run.frames()),
                    CliFormat.bytes(run.bytes()),
                    String.join("; ", run.reasons()));
        }
        return text + (runs.isEmpty() ? "" : "\n" + runs);
    }

    static String format(GcPlanView plan, boolean listBackups) {
        List<String> parts = new ArrayList<>();
        for (GcPlanView.Store store : plan.stores()) {
            StringBuilder text = new StringBuilder("Store of site ")
                    .append(store.site())
                    .append(" for ")
                    .append(store.storage());
            if (!store.problem().isEmpty()) {
                parts.add(text.append(" could not be asked: ") + store.problem() + "\n");
                continue;
            }
            text.append(": %s frames, %s\n".formatted(CliFormat.count(store.frames()), CliFormat.bytes(store.bytes())));
            CliFormat.Table groups = new CliFormat.Table("OUTCOME", ">BYTES", ">CHUNKS", "WHY");
            for (GcPlanView.Group group : store.groups()) {
                groups.row(
                        group.outcome(),
                        CliFormat.bytes(group.bytes()),
                        CliFormat.count(group.frames()),
                        group.reason());
            }
            text.append(groups);
            GcPlanView.Cost cost = store.bucket();
            if (cost != null && cost.requests() > 0) {
                text.append(
                        "In its bucket, deleting all unused data takes about %s requests, reads %s, writes %s, and frees %s.\n"
                                .formatted(
                                        CliFormat.count(cost.requests()),
                                        CliFormat.bytes(cost.bytesRead()),
                                        CliFormat.bytes(cost.bytesWritten()),
                                        CliFormat.bytes(cost.bytesFreed())));
            }
            if (listBackups) {
                CliFormat.Table table = new CliFormat.Table("BACKUP", "STAYS", ">BYTES", ">OWN", "WHY");
                for (GcPlanView.Piece piece : store.pieces()) {
                    table.row(
                            piece.piece().toString(),
                            piece.stays() ? "yes" : "no",
                            CliFormat.bytes(piece.bytes()),
                            CliFormat.bytes(piece.ownBytes()),
                            piece.reason());
                }
                text.append(table);
            }
            parts.add(text.toString());
        }
        return String.join("\n", parts);
    }
}
