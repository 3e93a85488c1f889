package io.holdfast.node.cli.jobs;

import com.google.common.collect.Lists;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupDevice;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.TagRule;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Records the tags that devices have reported in one group restore. Devices are not queried again, so the recorded tags are exactly
 * those that the operator could review.
 */
final class DeviceTypeTagRecorder {
    private static final int CLIENTS_PER_REQUEST = 500;

    private DeviceTypeTagRecorder() {}

    /** Shows the tags, asks for confirmation, and saves them. Safe to repeat after an interruption. */
    static int recordTags(
            ClusterClient cluster, GroupRestore job, ConfirmationOptions confirmation, CommandOutput output) {
        List<ResourceView> tagged = withReportedTags(job, cluster.resources(Resource.Type.CLIENT));
        if (tagged.isEmpty()) {
            output.result(tagged, "No device of this job waits for its tag to be recorded; nothing was changed.");
            return ExitCode.DONE;
        }
        CliFormat.Table table = new CliFormat.Table("DEVICE", "TAG");
        tagged.forEach(
                client -> table.row(client.name(), client.toResource().info().getOrDefault(TagRule.FIELD, "")));
        output.note(table.toString());
        String devices = Counts.of(tagged.size(), "device");
        confirmation.require(
                cluster,
                "From now on "
                        + devices
                        + " would get, and could read, the settings for these tags. A compromised device may have reported a false tag.",
                output);
        List<Saved<?>> saved = new ArrayList<>();
        for (List<ResourceView> batch : Lists.partition(tagged, CLIENTS_PER_REQUEST)) {
            saved.add(cluster.putAll(batch));
        }
        output.printSaved(saved.getLast().with(tagged), "Recorded the tags of " + devices + ".");
        return ExitCode.DONE;
    }

    /** Returns the job's unconfirmed devices with their reported tags set. Skips devices that have been tagged since. */
    static List<ResourceView> withReportedTags(GroupRestore job, List<ResourceView> clients) {
        if (!job.state().hasEnded()) {
            throw CliException.refused(
                    "Group restore " + job.id() + " has not ended; nothing was changed.",
                    "Wait for it, and read its tags: holdfast group restores %s --wait".formatted(job.id()));
        }
        Map<UUID, String> reportedTags = job.devices().stream()
                .filter(device -> device.result() == DeviceResult.UNCONFIRMED)
                .collect(Collectors.toMap(GroupDevice::client, GroupDevice::tag));
        return clients.stream()
                .flatMap(
                        client -> Optional.ofNullable(reportedTags.get(client.id()))
                                .flatMap(tag -> withTag(client, tag, job.to()))
                                .stream())
                .toList();
    }

    private static Optional<ResourceView> withTag(ResourceView stored, String tag, String group) {
        ClientResource client = ClientResource.of(stored.toResource());
        if (!client.isDevice() || client.tag().isPresent() || !client.group().equals(group)) {
            return Optional.empty();
        }
        return Optional.of(stored.with(TagRule.FIELD, tag));
    }
}
