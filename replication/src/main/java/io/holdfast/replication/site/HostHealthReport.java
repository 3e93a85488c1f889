package io.holdfast.replication.site;

import io.holdfast.common.SecurityAlarmLog.Alarm;
import io.holdfast.storage.service.ClientBudgets.Sender;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.util.List;
import java.util.Optional;

/**
 * A node's report on its machine. It contains only facts; the receiving node evaluates them. Lists are cut to {@value
 * #MAX_ITEMS} items.
 *
 * @param clockMicros the node's time when it answered, epoch microseconds; 0 if not reported
 * @param disks the distinct disks that hold its folders
 * @param certificates the certificates that it knows to expire soon
 * @param unsentAlerts the alerts that it cannot send
 * @param bucket where its store keeps its packs, if not on its disk
 * @param intake the client uploads to its store, if it has one
 * @param floods current or recent floods at its ports
 * @param alarms the newest alarms raised since it started
 */
public record HostHealthReport(
        long clockMicros,
        List<Disk> disks,
        List<ExpiringCertificate> certificates,
        List<UnsentAlert> unsentAlerts,
        Optional<BucketState> bucket,
        Optional<Intake> intake,
        List<Flood> floods,
        List<Alarm> alarms) {
    /** The maximum length of each list in a report. */
    public static final int MAX_ITEMS = 20;

    private static final int MAX_TEXT_CHARS = 500;

    /** The report of a node that provides no health data. */
    public static final HostHealthReport NONE = new HostHealthReport(0, List.of(), List.of());

    public HostHealthReport {
        disks = disks.stream().limit(MAX_ITEMS).toList();
        certificates = certificates.stream().limit(MAX_ITEMS).toList();
        floods = floods.stream().limit(MAX_ITEMS).toList();
        alarms = alarms.stream()
                .limit(MAX_ITEMS)
                .map(a -> new Alarm(
                        truncate(a.subject()), truncate(a.kind()), a.count(), a.last(), truncate(a.message())))
                .toList();
        unsentAlerts = unsentAlerts.stream().limit(MAX_ITEMS).toList();
    }

    /** Creates the report of a node that has no store and no unsent alerts. */
    public HostHealthReport(long clockMicros, List<Disk> disks, List<ExpiringCertificate> certificates) {
        this(clockMicros, disks, certificates, List.of(), Optional.empty(), Optional.empty(), List.of(), List.of());
    }

    /**
     * The client uploads to a store.
     *
     * @param folder identifies the {@link Disk} that holds the store
     * @param refuses whether the store has refused a client for lack of space, and has gained none since
     * @param senders the {@value #MAX_ITEMS} clients that have sent the most
     */
    public record Intake(String folder, boolean refuses, List<Sender> senders) {
        public Intake {
            folder = truncate(folder);
            senders = senders.stream()
                    .limit(MAX_ITEMS)
                    .map(one -> new Sender(truncate(one.client()), one.bytes(), one.lately()))
                    .toList();
        }
    }

    /**
     * The bucket of a store.
     *
     * @param location as in {@code s3://bucket/prefix}
     * @param trouble why the store cannot update the bucket; empty if it can
     * @param sinceMicros when the trouble began; without trouble, since when the oldest full pack has waited, or 0
     * @param waitingBytes the bytes that are only on the store's disk
     * @param lacksLock whether it cannot enforce the policies' locks, and nobody has accepted that
     */
    public record BucketState(String location, String trouble, long sinceMicros, long waitingBytes, boolean lacksLock) {
        public BucketState {
            location = truncate(location);
            trouble = truncate(trouble);
        }
    }

    /** An alert, by its name, that the node cannot send, and why. */
    public record UnsentAlert(String alert, String why) {
        public UnsentAlert {
            alert = truncate(alert);
            why = truncate(why);
        }
    }

    /**
     * The usage of one disk.
     *
     * @param folder one of the node's folders on the disk
     * @param freeBytes the space available to the node
     * @param fullMicros when the disk will be full at its recent growth rate, epoch microseconds; 0 for unknown or never
     */
    public record Disk(String folder, long freeBytes, long totalBytes, long fullMicros) {
        public Disk {
            folder = truncate(folder);
        }
    }

    /**
     * A certificate that expires soon, or that could not be renewed.
     *
     * @param identity its subject, such as {@code node/l1} or {@code agent/ID}
     * @param name the display name
     * @param untilMicros when it expires, epoch microseconds
     * @param problem why automatic renewal failed; empty if it must be renewed manually
     */
    public record ExpiringCertificate(String identity, String name, long untilMicros, String problem) {
        public ExpiringCertificate {
            identity = truncate(identity);
            name = truncate(name);
            problem = truncate(problem);
        }
    }

    private static String truncate(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }
}
