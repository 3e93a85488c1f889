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
    /** Their ids. */
    Set<UUID> jobs();

    /** Ends the sessions of these jobs; their tickets open no more. Answers the bytes that each has sent. */
    List<Long> end(Collection<UUID> jobs);
}
