package io.holdfast.node.cli.browse;

import io.holdfast.agent.orders.FileNameSearchPattern;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.reader.ManifestSearch;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Finds files by name in the backups. */
@Command(
        name = "find",
        description = {
            "Find files by name in all backups.",
            "Each client's agent searches, and so learns the pattern; other owners' agents are asked only if you say so. With --no-agent or --store, this command searches. Exit code 0: found. 1: there is none. 6: not everything was searched."
        },
        footer = {"", "Example: holdfast find payroll", "         holdfast find '*.xlsx' --client hr --at yesterday"})
public final class FindCommand extends ApiCommand {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    @Parameters(
            index = "0",
            paramLabel = "PATTERN",
            description =
                    "A part of a name, in upper or lower case. With * or ?: a whole name. With a slash: of a path.")
    private String pattern = "";

    @Option(
            names = "--client",
            paramLabel = "CLIENT",
            description = "Search only this client. Default: all that you may restore.")
    private @Nullable String client;

    @Option(
            names = "--owner",
            paramLabel = "OWNER",
            description = "Search only this owner's clients, through their agents.")
    private @Nullable String owner;

    @Option(names = "--all-owners", description = "Ask the agents of all owners, each of which learns the pattern.")
    private boolean allOwners;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "Only files that existed at this time; see: holdfast restore --help.")
    private @Nullable String at;

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "50",
            description = "Maximum number of results, up to 500. Default: ${DEFAULT-VALUE}.")
    private int limit;

    @Option(
            names = "--patience",
            paramLabel = "SECONDS",
            converter = DurationConverter.Seconds.class,
            defaultValue = "30",
            description = "How long to wait for agents that are still indexing. Default: ${DEFAULT-VALUE}.")
    private long indexWaitSeconds;

    @Mixin
    private BackupReadOptions.OrAgent readOptions = new BackupReadOptions.OrAgent();

    @Override
    public boolean readsBackupsLocally() {
        return readOptions.isLocal();
    }

    @Override
    public int runLocally(CommandOutput output) throws Exception {
        if (limit < 1 || limit > FileNameSearchPattern.MAX_PATHS) {
            throw CliException.usage("--limit is " + limit + ".", "Give 1 to " + FileNameSearchPattern.MAX_PATHS + ".");
        }
        if (owner != null) {
            throw CliException.usage("--owner chooses agents, and this search uses none.", "Omit it, or use --client.");
        }
        ManifestSearch search = new ManifestSearch(new FileNameSearchPattern(pattern));
        try (BackupReader backups = readOptions.local.open(options, output);
                CommandOutput.Progress progress = output.progress()) {
            for (List<PieceView> own : backups.listBackups(client).stream()
                    .collect(Collectors.groupingBy(PieceView::client))
                    .values()) {
                search.searchClient(
                        at == null
                                ? own
                                : BackupQuery.at(Instant.now())
                                        .until(TimeOptions.latestBackupMicros(at))
                                        .downToWhole(own, PieceView::facts),
                        backup -> {
                            PieceReader piece = backups.open(backup);
                            progress.show(backup.clientName() + ", backup of " + CliFormat.time(backup.backupTime()));
                            return piece;
                        });
            }
        }
        return printResult(search.results(limit), output);
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
        FindApi.Search search = new FindApi.Search(
                        pattern, false, client, at == null ? null : TimeOptions.latestBackupMicros(at), limit)
                .of(owner, allOwners);
        long began = System.nanoTime();
        long end = began + TimeUnit.SECONDS.toNanos(indexWaitSeconds);
        FoundView found = cluster.read(api -> api.find(search));
        try (CommandOutput.Progress progress = output.progress()) {
            while (!found.gapsOf(FoundView.Cause.INDEXING).isEmpty() && System.nanoTime() < end) {
                progress.show(formatGap(found.gapsOf(FoundView.Cause.INDEXING).getFirst()));
                // Back off, since each search slows down the indexing.
                Thread.sleep(POLL_INTERVAL.plusNanos((System.nanoTime() - began) / 10));
                found = cluster.read(api -> api.find(search));
            }
        }
        return printResult(found, output);
    }

    private static int printResult(FoundView found, CommandOutput output) {
        output.result(found, formatResult(found));
        if (!found.gaps().isEmpty()) {
            return ExitCode.INCOMPLETE;
        }
        return found.hits().isEmpty() ? ExitCode.FAILED : ExitCode.DONE;
    }

    private static String formatResult(FoundView found) {
        CliFormat.Table table = new CliFormat.Table("MODIFIED", ">SIZE", ">VERSIONS", "LAST BACKUP WITH IT", "PATH");
        for (FoundView.Hit hit : found.hits()) {
            FoundView.Version newest = hit.versions().getFirst();
            table.row(
                    CliFormat.time(newest.modified()),
                    newest.folder() ? "folder" : CliFormat.count(newest.size()),
                    CliFormat.count(hit.allVersions()),
                    CliFormat.time(newest.last())
                            + newest.warning()
                            + (hit.goneSince() == null ? "" : ", then deleted"),
                    hit.client() + ":" + hit.path());
        }
        StringBuilder text = new StringBuilder(table.isEmpty() ? "Nothing" : table + CliFormat.count(found.paths()));
        text.append(" found in ")
                .append(found.searched())
                .append(
                        found.paths() > found.hits().size()
                                ? "; " + found.hits().size() + " are shown, see --limit.\n"
                                : ".\n");
        if (!found.gaps().isEmpty()) {
            text.append("Not everything was searched:\n");
            found.gaps().stream()
                    .collect(Collectors.groupingBy(
                            FoundView.Gap::message,
                            LinkedHashMap::new,
                            Collectors.mapping(FoundView.Gap::client, Collectors.joining(", "))))
                    .forEach((why, clients) -> text.append("  %s: %s.\n".formatted(clients, why)));
        }
        return text.toString();
    }

    private static String formatGap(FoundView.Gap gap) {
        return gap.client() + ": " + gap.message() + ".";
    }
}
