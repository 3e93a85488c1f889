package io.holdfast.node.cli.dr;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import io.holdfast.node.api.RehearsalText;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ShortId;
import io.holdfast.node.client.ApiJson;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.TimeZoneParser;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs a DR rehearsal alongside production. */
@Command(
        name = "rehearse",
        description = {
            "Test a failover in a sandbox at the passive site, without affecting production.",
            "",
            "The sandbox is an isolated copy of the cluster state and catalog, with read-only"
                    + " access to the storage. It fails over, rewrites every identifier, restores"
                    + " samples to temporary folders on the clients there, verifies every chunk's"
                    + " hash, and measures the time. The report is kept; the sandbox is removed.",
            "Exit code 0: passed, possibly with listed gaps; 1: a failover now would not meet its guarantees."
        },
        subcommands = {RehearseCommand.Listing.class, RehearseCommand.Show.class, RehearseCommand.Schedule.class},
        footer = {
            "",
            "Example: holdfast rehearse",
            "         holdfast rehearse --pieces 10 --json",
            "         holdfast rehearse schedule weekly --cron '0 4 * * 0'"
        })
public final class RehearseCommand extends ApiCommand {
    @Option(
            names = "--pieces",
            paramLabel = "N",
            defaultValue = "3",
            description = "How many protected backups are sampled. Default: ${DEFAULT-VALUE}.")
    private int sampleCount;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        Requests.Rehearsal request = new Requests.Rehearsal(sampleCount, JobCommandSupport.newId());
        output.note("Rehearsing at the passive site; this may take minutes ...");
        RehearsalView view = cluster.write(api -> api.rehearse(request));
        output.result(view, RehearsalText.of(view));
        return view.verdict() == RehearsalView.Verdict.FAILED ? ExitCode.FAILED : ExitCode.DONE;
    }

    private static List<ResourceView> fetchReports(ClusterClient cluster) {
        return cluster.resources(Resource.Type.REHEARSAL).stream()
                .sorted(Comparator.comparing(ResourceView::name).reversed())
                .toList();
    }

    private static RehearsalResource toReport(ResourceView view) {
        return RehearsalResource.of(view.toResource());
    }

    private static JsonNode toJson(RehearsalResource report) {
        try {
            return ApiJson.read(report.report(), new TypeReference<JsonNode>() {});
        } catch (JsonProcessingException e) {
            throw CliException.failed(
                    "Report '" + report.name() + "' is not valid JSON: " + e.getOriginalMessage(),
                    "See it as text, without --json.");
        }
    }

    @Command(
            name = "list",
            description = "List the reports that are kept, newest first.",
            footer = {"", "Example: holdfast rehearse list"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<ResourceView> all = fetchReports(cluster);
            CliFormat.Table table = new CliFormat.Table("REPORT", "VERDICT", "WHEN AND WHERE");
            all.forEach(r -> table.row(r.id().toString(), toReport(r).verdict(), r.name()));
            output.result(
                    all.stream().map(r -> toJson(toReport(r))).toList(),
                    table.toStringOr("No rehearsal yet. Run one: holdfast rehearse"));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "show",
            description = "Show one report: a page of text, or all of it with --json.",
            footer = {"", "Example: holdfast rehearse show 0192..."})
    static final class Show extends ApiCommand {
        @Parameters(index = "0", paramLabel = "ID", description = "The report.")
        private ShortId reportId = new ShortId("");

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            UUID id = reportId.resolve(
                    "report",
                    "holdfast rehearse list",
                    () -> fetchReports(cluster).stream().map(r -> r.id()));
            RehearsalResource report = fetchReports(cluster).stream()
                    .filter(r -> r.id().equals(id))
                    .findFirst()
                    .map(RehearseCommand::toReport)
                    .orElseThrow(() -> CliException.failed(
                            "There is no report of a rehearsal " + id + ".", "See: holdfast rehearse list"));
            output.result(toJson(report), report.text());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "schedule",
            description = "Run rehearsals on a schedule.",
            footer = {"", "Example: holdfast rehearse schedule weekly --cron '0 4 * * 0' --zone UTC"})
    static final class Schedule extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The schedule's name.")
        private String name = "";

        @Option(
                names = "--cron",
                required = true,
                paramLabel = "CRON",
                description = "Minute, hour, day of month, month, day of week.")
        private String cron = "";

        @Option(
                names = "--zone",
                paramLabel = "ZONE",
                defaultValue = "UTC",
                description = "Time zone. Default: ${DEFAULT-VALUE}.")
        private String zone = "";

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ScheduleResource schedule =
                    new ScheduleResource(name, CronSchedule.parse(cron), parseZone(), ScheduleResource.REHEARSAL);
            Optional<ResourceView> old = cluster.findResource(Resource.Type.SCHEDULE, name);
            if (old.isPresent() && !ScheduleResource.of(old.get().toResource()).isOfRehearsals()) {
                throw CliException.failed(
                        "Schedule '" + name + "' starts backups; nothing was changed.", "Choose another name.");
            }
            UUID id = old.map(ResourceView::id).orElseGet(JobCommandSupport::newId);
            Saved<ResourceView> stored = cluster.put(ResourceView.of(
                    schedule.toResource(id), old.map(ResourceView::version).orElse(-1L)));
            output.printSaved(
                    stored, "Rehearsals start at '%s' (%s). See: holdfast rehearse list".formatted(cron, zone));
            return ExitCode.DONE;
        }

        private ZoneId parseZone() {
            try {
                return TimeZoneParser.parse(zone);
            } catch (FormatException e) {
                throw CliException.usage(
                        "There is no time zone '" + zone + "'.", "Name one such as UTC or Europe/Berlin.");
            }
        }
    }
}
