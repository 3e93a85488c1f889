package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/** The part of {@link NodeApi} for backup and restore jobs. */
public interface JobApi {
    /** Starts a backup and returns at once: its job is OPEN, or ended when it was refused early. */
    @Route(value = "POST /backups", status = 202)
    @AllowNodes("forwards a scheduled backup after the leader has changed")
    @AllowOwners
    JobView startBackup(Requests.Backup request);

    /** Starts a restore and returns at once. */
    @Route(value = "POST /restores", status = 202)
    @AllowOwners
    JobView startRestore(Requests.Restore request);

    /** Jobs, newest first, without their logs. */
    @Route("GET /jobs?client&state&limit=100")
    @AllowNodes("forwards reads to the leader")
    List<JobView> jobs(Requests.JobFilter filter);

    /** One job with its log. */
    @Route(value = "GET /jobs/{id}", idOf = "job")
    @AllowNodes("collects a job's details from the leader and the other nodes")
    @AllowOwners
    JobView job(UUID id);

    /** As {@link #job}, but waits up to a second for the end of a job that is open. */
    @Route(value = "GET /jobs/{id}/end", idOf = "job")
    JobView awaitJob(UUID id);

    /** Asks a running job to stop. Returns the job as it stands, possibly still OPEN. */
    @Route(value = "POST /jobs/{id}/cancel", idOf = "job")
    @AllowOwners
    JobView cancelJob(UUID id);

    /** Resolves an identifier for the active site. A refusal is returned in the result, not thrown. */
    @Route("GET /resolve?identifier")
    IdentifierView resolve(String identifier);
}
