package io.holdfast.node.health;

import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The {@link HealthChecks} for a store and its bucket. Pure. */
public final class BucketHealthChecks {
    /** A pack that waits this long for upload is reported, even if no upload has failed. */
    private static final Duration MAX_UPLOAD_LAG = Duration.ofHours(6);

    private BucketHealthChecks() {}

    static List<Need> check(Fact.BucketState f, long nowMicros) {
        List<Need> needs = new ArrayList<>();
        f.bucket()
                .filter(bucket -> !bucket.trouble().isEmpty())
                .filter(bucket -> nowMicros - bucket.sinceMicros() >= Micros.of(HealthChecks.OUTAGE_GRACE))
                .ifPresent(bucket -> needs.add(uploadsFailing(f.node(), bucket)));
        f.bucket()
                .filter(bucket -> bucket.trouble().isEmpty() && bucket.sinceMicros() > 0)
                .filter(bucket -> nowMicros - bucket.sinceMicros() >= Micros.of(MAX_UPLOAD_LAG))
                .ifPresent(bucket -> needs.add(uploadsLagging(f, bucket)));
        f.bucket()
                .filter(HostHealthReport.BucketState::lacksLock)
                .ifPresent(bucket -> needs.add(unlocked(f.node(), bucket)));
        String location = f.bucket().map(HostHealthReport.BucketState::location).orElse("");
        for (DeviceResource device : f.devices()) {
            if (device.bucket()
                    .filter(wanted -> !wanted.toString().equals(location))
                    .isPresent()) {
                needs.add(locationMismatch(f.node(), device, location));
            }
        }
        return needs;
    }

    private static Need uploadsFailing(String node, HostHealthReport.BucketState bucket) {
        return new Need(
                "bucket",
                "node " + node,
                "Uploads to the bucket of node %s have failed since %s. %s. Nothing is lost: %s are queued on the node's disk, and it keeps retrying"
                        .formatted(
                                node,
                                HealthChecks.formatTime(bucket.sinceMicros()),
                                bucket.trouble(),
                                Sizes.of(bucket.waitingBytes())),
                "holdfast storage attach --help");
    }

    private static Need uploadsLagging(Fact.BucketState f, HostHealthReport.BucketState bucket) {
        return new Need(
                "bucket",
                "node " + f.node(),
                "Uploads to the bucket of node %s have lagged since %s: data arrives faster than the link can carry. Nothing is lost: %s are queued on the node's disk, ahead of all later backups%s"
                        .formatted(
                                f.node(),
                                HealthChecks.formatTime(bucket.sinceMicros()),
                                Sizes.of(bucket.waitingBytes()),
                                SpaceHealthChecks.describeTopSenders(f.senders(), bucket.waitingBytes() / 2)),
                "holdfast jobs");
    }

    private static Need unlocked(String node, HostHealthReport.BucketState bucket) {
        return new Need(
                "bucket-unlocked",
                "node " + node,
                "Node %s keeps its backups in %s, which enforces no lock: whoever has its key can delete them. Enable object lock there, or accept that on the node's machine and restart the node"
                        .formatted(node, bucket.location()),
                "holdfast storage attach %s --accept-unlocked --config /srv/holdfast/nodes/%s/node.yml"
                        .formatted(bucket.location(), node));
    }

    private static Need locationMismatch(String node, DeviceResource device, String location) {
        return new Need(
                "device-elsewhere",
                "device " + device.name(),
                "Device %s is configured for %s, but node %s keeps its backups %s"
                        .formatted(
                                device.name(),
                                device.location(),
                                node,
                                location.isEmpty()
                                        ? "on its disk. Give it the bucket and its key, on its machine, and start it again"
                                        : "in %s, and a node has one bucket for all its devices".formatted(location)),
                location.isEmpty()
                        ? "holdfast storage attach %s --config /srv/holdfast/nodes/%s/node.yml"
                                .formatted(device.bucket().orElseThrow(), node)
                        : "holdfast device set " + device.name() + " --location " + location);
    }
}
