package io.holdfast.node.jobs;

import io.holdfast.standard.Uuid7;
import java.util.UUID;

/** Derives the ids of scheduled backups, so that a new leader does not start one twice. */
public final class ScheduledJobIds {
    private ScheduledJobIds() {}

    /** Derives a scheduled backup's job id, which is the same on every leader. */
    public static UUID jobId(UUID client, long dueMillis) {
        return Uuid7.of(dueMillis, client.getMostSignificantBits(), client.getLeastSignificantBits());
    }

    public static boolean isScheduledJob(UUID job, UUID client) {
        return job.version() == 7 && job.equals(jobId(client, Uuid7.epochMillis(job)));
    }
}
