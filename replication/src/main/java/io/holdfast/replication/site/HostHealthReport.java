package io.holdfast.replication.site;

import io.holdfast.common.SecurityAlarmLog.Alarm;
import io.holdfast.storage.service.ClientBudgets.Sender;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.util.List;
import java.util.Optional;

/**
 * A node's report on the machine that it runs on. It contains only facts; the receiving node evaluates them.
 *
 * @param clockMicros its clock when it answered, epoch microseconds; 0 when it does not say
 * @param disks below its folders, each once; the first {@value #MOST}
 * @param certificates the ones that it knows to end soon; the first {@value #MOST}
 * @param mute the alerts that it cannot send; the first {@value #MOST}
 * @param bucket where its store keeps its packs, if not on its disk
 * @param intake what its store takes of clients, if it has one
 * @param floods at its ports, now or a short while ago; the first {@value #MOST}
 * @param alarms that it has raised since it was started; the newest {@value #MOST}
 */
public record HostHealthReport(
        long clockMicros,
        List<Disk> disks,
        List<ExpiringCertificate> certificates,
        List<UnsentAlert> mute,
        Optional<BucketState> bucket,
        Optional<Intake> intake,
        List<Flood> floods,
        List<Alarm> alarms) {
    /** The maximum number of disks, and of certificates, in a report. */
    public static final int MOST = 20;

    private static final int MAX_TEXT = 500;

    /** Of a node that says nothing of this. */
    public static final HostHealthReport NONE = new HostHealthReport(0, List.of(), List.of());

    /** Keeps the first {@value #MOST} of longer lists. */
    public HostHealthReport {
        disks = disks.stream().limit(MOST).toList();
        certificates = certificates.stream().limit(MOST).toList();
        floods = floods.stream().limit(MOST).toList();
        alarms =
                alarms.stream()
                        .limit(MOST)
                        .map(a ->
                                new Alarm(
                                        cut(a.subject()),
                                        cut(a.kind()),
                                        a.count(),
                                        a.last(),
                                        cut(a.message())))
                        .toList();
        mute = mute.stream().limit(MOST).toList();
    }

    /** Of a node that can send all alerts, and has no store. */
    public HostHealthReport(
            long clockMicros, List<Disk> disks, List<ExpiringCertificate> certificates) {
        this(
                clockMicros,
                disks,
                certificates,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of());
    }

    /**
     * What a store takes of clients.
     *
     * @param folder of that one of the {@link Disk}s which it is on
     * @param refuses whether it has refused a client for want of room, and has got none since
     * @param senders those that have sent most; the first {@value #MOST}
     */
    public record Intake(String folder, boolean refuses, List<Sender> senders) {
        /** Keeps the start of longer texts and lists. */
        public Intake {
            folder = cut(folder);
            senders =
                    senders.stream()
                            .limit(MOST)
                            .map(one -> new Sender(cut(one.client()), one.bytes(), one.lately()))
                            .toList();
        }
    }

    /**
     * The bucket of a store.
     *
     * @param location as in {@code s3://bucket/prefix}
     * @param trouble why the store cannot bring it up to date; empty while it can
     * @param sinceMicros since when it cannot; while it can, since when its oldest full pack waits, or 0
     * @param waitingBytes that are on the store's disk alone
     */
    public record BucketState(
            String location, String trouble, long sinceMicros, long waitingBytes) {
        /** Keeps the start of longer texts. */
        public BucketState {
            location = cut(location);
            trouble = cut(trouble);
        }
    }

    /** An alert, by its name, that the node cannot send, and why. */
    public record UnsentAlert(String alert, String why) {
        /** Keeps the start of longer texts. */
        public UnsentAlert {
            alert = cut(alert);
            why = cut(why);
        }
    }

    /**
     * One disk.
     *
     * @param folder of the node, on that disk
     * @param freeBytes that the node may still write
     * @param totalBytes of the disk
     * @param fullMicros when it is full if it goes on as in the last days, epoch microseconds; 0 when that cannot be
     *     told, or never
     */
    public record Disk(String folder, long freeBytes, long totalBytes, long fullMicros) {
        /** Keeps the start of a longer text. */
        public Disk {
            folder = cut(folder);
        }
    }

    /**
     * A certificate that ends soon, or that could not be renewed.
     *
     * @param identity whose: {@code node/l1}, {@code agent/ID}
     * @param name what people call it
     * @param untilMicros when it ends, epoch microseconds
     * @param problem why it was not renewed by itself; empty where that is up to a person
     */
    public record ExpiringCertificate(
            String identity, String name, long untilMicros, String problem) {
        /** Keeps the start of longer texts. */
        public ExpiringCertificate {
            identity = cut(identity);
            name = cut(name);
            problem = cut(problem);
        }
    }

    private static String cut(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT));
    }
}
