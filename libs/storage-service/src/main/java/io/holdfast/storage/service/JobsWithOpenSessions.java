package io.holdfast.storage.service;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The jobs for which a storage has sessions open. The leader closes those of finished jobs, since an open session would block
 * garbage collection for all clients. Thread-safe.
 */
public interface JobsWithOpenSessions {
    Set<UUID> jobIds();

    /** Closes the jobs' sessions and rejects their tickets from now on. Returns the bytes that each has uploaded. */
    List<Long> endJobs(Collection<UUID> jobs);
}
