package io.holdfast.node.jobs;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Determines whether a job runs on a client's own machine or on its stand-in. The active site's machine is the default; a
 * backup's output may name the other machine, which is backed up for as long as it is in service. Pure.
 */
public final class JobMachine {
    /** The param of a backup of the other machine. Its value is the backup's time, in epoch microseconds. */
    private static final String OTHER_MACHINE_PARAM = "other-machine";

    private JobMachine() {}

    /** Redirects a backup to the machine of the passive site. */
    public static Job onOtherMachine(Job backup, long timeMicros) {
        return JobPlanner.withOutputParam(backup, OTHER_MACHINE_PARAM, Long.toString(timeMicros));
    }

    /** Redirects a restore to the machine and the store of the passive site. The param is the input's, which methods do not read. */
    public static Job restoreOnOtherMachine(Job restore) {
        return JobPlanner.withInputParam(restore, Identifier.positional(OTHER_MACHINE_PARAM));
    }

    public static boolean isOnOtherMachine(JobRecord job) {
        return job.isBackup()
                ? job.output().param(OTHER_MACHINE_PARAM).isPresent()
                : job.input().has(OTHER_MACHINE_PARAM);
    }

    /** A restore on the other machine, such as the update of a warm stand-in, must not delay the client's backups. */
    static boolean takesClientSlot(JobRecord job) {
        return job.jobKind().takesClientSlot() && !(job.isRestore() && isOnOtherMachine(job));
    }

    /** The site of the job's machine: DR for the stand-in. */
    public static Site siteOf(JobRecord job, ClientResource client) {
        return job.row()
                .flatMap(row -> BackupFacts.of(row).machine())
                .orElseGet(() -> isOnOtherMachine(job)
                        ? job.epoch().site().peer()
                        : MachinesInService.addressedMachine(client, job.epoch().site()));
    }

    static Site siteOf(JobRecord job, StateQueries queries) {
        return siteOf(job, JobPlanner.clientOf(queries, job).view());
    }

    /** Resolves the addresses of the job's machine and of its sources. */
    public static StateQueries addressResolver(StateQueries queries, JobRecord job) {
        return isOnOtherMachine(job) ? queries.resolvingAt(job.epoch().site().peer()) : queries;
    }

    /** Returns a backup's point in time. Not for imports. */
    static long backupTimeMicros(JobRecord backup) {
        return backup.output()
                .param(OTHER_MACHINE_PARAM)
                .filter(_ -> !backup.isContinuous())
                .map(Long::parseLong)
                .orElse(backup.openedMicros());
    }

    /** The sources of a backup for which its machine is not in service. */
    static List<String> unconfirmedSources(StateQueries queries, JobRecord backup) {
        return MachinesInService.of(queries.state(), backup.client())
                .unconfirmedSources(
                        FoundGuests.expand(
                                queries.state(),
                                JobPlanner.clientOf(queries, backup),
                                MissingSourceDetector.sources(backup)),
                        siteOf(backup, queries),
                        backupTimeMicros(backup));
    }

    /** The fields that name a backup's machine. The unconfirmed sources are for readers without the cluster state. */
    static Map<String, String> catalogFields(StateQueries queries, JobRecord backup, ClientResource client) {
        Map<String, String> fields = new TreeMap<>();
        boolean isStandIn = siteOf(backup, client) == Site.DR;
        if (!isStandIn && backup.epoch().site() == Site.DR) {
            fields.put(BackupFacts.OWN_AGENT, "true");
        }
        if (backup.isImport()) {
            return fields;
        }
        fields.put(
                BackupFacts.MACHINE,
                client.drAddress()
                        .filter(_ -> isStandIn)
                        .orElse(client.address())
                        .host());
        if (isStandIn) {
            fields.put(BackupFacts.STAND_IN, "true");
        }
        List<String> unconfirmed = unconfirmedSources(queries, backup);
        if (!unconfirmed.isEmpty() && !backup.isUndoCopy()) {
            fields.put(BackupFacts.UNCONFIRMED, String.join("\n", unconfirmed));
        }
        return fields;
    }
}
