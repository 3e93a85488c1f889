package io.holdfast.storage.service;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The jobs for which a storage has sessions open. The leader, who knows which jobs are over, ends those: an agent
 * that keeps one open would keep everybody's garbage. Thread-safe.
 */
public interface JobSessions {
    /** Their ids. */
    Set<UUID> jobs();

    /** Ends the sessions of these jobs; their tickets open no more. Answers the bytes that each has sent. */
    List<Long> end(Collection<UUID> jobs);
}
