package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/** Backups and restores: a part of {@link NodeApi}. */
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

    /** How an identifier would be dialled now. A refusal is part of the answer, not an exception. */
    @Route("GET /resolve?identifier")
    IdentifierView resolve(String identifier);
}
