package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/** The part of {@link NodeApi} for backup and restore jobs. */
public interface JobApi {
    /** Starts a backup and returns at once: its job is OPEN, or ended when it was refused early. */
    @Route("POST /backups")
    JobView startBackup(Requests.Backup request);

    /** Starts a restore and returns at once. */
    @Route("POST /restores")
    JobView startRestore(Requests.Restore request);

    /** Jobs, newest first, without their logs. */
    @Route("GET /jobs?client&state&limit")
    List<JobView> jobs(Requests.JobFilter filter);

    /** One job with its log. */
    @Route("GET /jobs/{id}")
    JobView job(UUID id);

    /** Asks a running job to stop. Returns the job as it stands, possibly still OPEN. */
    @Route("POST /jobs/{id}/cancel")
    JobView cancelJob(UUID id);

    /** Resolves an identifier for the active site. A refusal is returned in the result, not thrown. */
    @Route("GET /resolve?identifier")
    IdentifierView resolve(String identifier);
}
