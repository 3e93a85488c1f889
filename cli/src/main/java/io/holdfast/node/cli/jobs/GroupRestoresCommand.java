package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupDevice;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ShortId;
import io.holdfast.standard.UndoCopy;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists group restores, and shows, watches or cancels one. */
@Command(
        name = "restores",
        description =
                "List the group restores; or show one with the result of each device, wait for it, cancel it, or record the tags that devices reported.",
        footer = {
            "",
            "Example: holdfast group restores",
            "         holdfast group restores 0192 --wait",
            "         holdfast group restores 0192 --record-tags"
        })
public final class GroupRestoresCommand extends ApiCommand {
    /** For a larger group, a restore lists only the devices that need attention. */
    private static final int MAX_DEVICES_LISTED = 50;

    /** How long to tolerate having no leader, since the job survives a failover. */
    private static final Duration NO_LEADER_TIMEOUT = Duration.ofMinutes(1);

    @Parameters(index = "0", arity = "0..1", paramLabel = "JOB", description = "Its id or an id prefix.")
    private @Nullable ShortId job;

    @Option(names = "--wait", description = "Wait until it has ended.")
    private boolean shouldWait;

    @Option(names = "--cancel", description = "Stop the job. Those that have the new settings keep them.")
    private boolean cancel;

    @Option(
            names = "--record-tags",
            description =
                    "Record the tags that its UNCONFIRMED devices reported. Read them first: a tag decides whose settings a device gets.")
    private boolean recordsTags;

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
        if (job == null) {
            if (shouldWait || cancel || recordsTags) {
                throw CliException.usage("Missing job id.", "See: holdfast group restores");
            }
            return printJobs(cluster.read(NodeApi::groupRestores), output);
        }
        UUID id = job.resolve(
                "group restore",
                "holdfast group restores",
                () -> cluster.read(NodeApi::groupRestores).stream().map(GroupRestore::id));
        if (recordsTags) {
            if (shouldWait || cancel) {
                throw CliException.usage(
                        "--record-tags cannot be combined with --wait or --cancel.", "Run them one after the other.");
            }
            return DeviceTypeTagRecorder.recordTags(
                    cluster, cluster.read(api -> api.groupRestore(id)), confirmation, output);
        }
        if (cancel) {
            var _ = cluster.write(api -> api.cancelGroupRestore(id));
        }
        int exit = printJob(
                cluster,
                shouldWait || cancel ? await(cluster, id, output) : cluster.read(api -> api.groupRestore(id)),
                true,
                output);
        return shouldWait ? exit : ExitCode.DONE;
    }

    private static int printJobs(List<GroupRestore> jobs, CommandOutput output) {
        CliFormat.Table table = new CliFormat.Table("JOB", "PREPARED", "BY", "FROM", "TO", "STATE", "DEVICES");
        for (GroupRestore job : jobs) {
            table.row(
                    job.id().toString(),
                    CliFormat.time(job.prepared()),
                    job.by(),
                    job.referenceGroup(),
                    job.to(),
                    job.state() + (job.dryRun() ? ", dry run" : ""),
                    job.summary());
        }
        output.result(jobs, table.toStringOr("None yet. See: holdfast group restore --help"));
        return ExitCode.DONE;
    }

    /**
     * Waits for a job to end, and returns it with its device results.
     *
     * @throws ApiException UNKNOWN if no leader reports the job for a minute
     */
    static GroupRestore await(ClusterClient cluster, UUID id, CommandOutput output) throws InterruptedException {
        String later = "Check: holdfast group restores " + id;
        long began = System.nanoTime();
        long lastContact = began;
        try (CommandOutput.Progress progress = output.progress();
                JobCommandSupport.InterruptNotice _ = new JobCommandSupport.InterruptNotice(
                        progress, "The group restore continues without this command. " + later)) {
            while (true) {
                try {
                    Optional<GroupRestore> now = cluster.poll(NodeApi::groupRestores).stream()
                            .filter(job -> job.id().equals(id))
                            .findFirst();
                    if (now.filter(job -> job.state().hasEnded()).isPresent()) {
                        return cluster.poll(api -> api.groupRestore(id));
                    }
                    if (now.isPresent() && cluster.poll(NodeApi::health).writable()) {
                        lastContact = System.nanoTime();
                        progress.show("group restore  " + now.get().state() + "  "
                                + now.get().summary());
                    }
                } catch (ApiException e) {
                    if (e.kind() != ApiException.Kind.UNAVAILABLE && e.kind() != ApiException.Kind.UNKNOWN) {
                        throw e;
                    }
                }
                if (System.nanoTime() - lastContact > NO_LEADER_TIMEOUT.toNanos()) {
                    throw ApiException.unknown(
                            "The outcome of group restore %s is not known: no active site reports it.".formatted(id),
                            "It continues when one is active, also after a failover. " + later);
                }
                JobCommandSupport.sleepBeforePoll(began);
            }
        }
    }

    /**
     * Prints a job and returns the exit code.
     *
     * @param listAll whether to list every device, even in a large group
     */
    static int printJob(ClusterClient cluster, GroupRestore job, boolean listAll, CommandOutput output) {
        List<GroupDevice> listed = job.devices().stream()
                .filter(device -> listAll
                        || job.size() <= MAX_DEVICES_LISTED
                        || !device.result().isGood())
                .sorted(Comparator.comparing(GroupDevice::result))
                .toList();
        CliFormat.Table table = new CliFormat.Table("DEVICE", "RESULT", "REFERENCE", ">TRIES", "TAG", "WHY");
        listed.forEach(device -> table.row(
                device.name(),
                device.result().name(),
                device.reference().isEmpty() ? "-" : device.reference(),
                Integer.toString(device.tries()),
                device.tag().isEmpty() ? "-" : device.tag(),
                device.message()));
        StringBuilder text = new StringBuilder(table.isEmpty() ? "" : table + "\n");
        text.append("%s from '%s' to '%s': %s. %s.%n"
                .formatted(
                        job.dryRun() ? "Dry run" : "Group restore",
                        job.referenceGroup(),
                        job.to(),
                        job.state(),
                        job.summary()));
        job.devices().stream()
                .filter(device -> device.result().isGood())
                .collect(Collectors.groupingBy(GroupDevice::reference, TreeMap::new, Collectors.counting()))
                .forEach((reference, count) -> text.append("  as " + reference + ": " + CliFormat.count(count) + "\n"));
        if (listed.size() < job.size()) {
            text.append("Each device: holdfast group restores ")
                    .append(job.id())
                    .append('\n');
        }
        if (job.state().hasEnded() && !job.dryRun() && JobCommandSupport.isUndoable(cluster, job.id())) {
            text.append(UndoCopy.hint(job.id())).append('\n');
        }
        if (job.counts().containsKey(DeviceResult.UNCONFIRMED)) {
            text.append(
                            "An UNCONFIRMED device reported a tag that is not recorded. If that is right, record it, and run the command again: holdfast group restores ")
                    .append(job.id())
                    .append(" --record-tags\n");
        }
        output.result(job, text.toString());
        return switch (job.state()) {
            case PREPARED, RUNNING, CANCELLING, COMPLETE -> ExitCode.DONE;
            case CANCELLED -> ExitCode.FAILED;
            case INCOMPLETE ->
                job.counts().keySet().stream().anyMatch(DeviceResult::isGood)
                        ? ExitCode.INCOMPLETE
                        : job.counts().containsKey(DeviceResult.UNKNOWN) ? ExitCode.UNKNOWN : ExitCode.FAILED;
        };
    }
}
