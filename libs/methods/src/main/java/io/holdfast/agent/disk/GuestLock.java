package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobMonitor;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The turn to use a guest's checkpoints and backup job. A second job would abort the first one's libvirt job as a leftover. */
final class GuestLock implements AutoCloseable {
    private static final Set<String> BUSY_GUESTS = ConcurrentHashMap.newKeySet();

    private final String uuid;

    private GuestLock(String uuid) {
        this.uuid = uuid;
    }

    static GuestLock await(String uuid, JobMonitor monitor) {
        if (BUSY_GUESTS.contains(uuid)) {
            monitor.say("libvirt", "waiting for another job that reads the guest");
        }
        return tryAcquire(uuid, JobMonitor.NO_LIMIT, monitor).orElseThrow();
    }

    static Optional<GuestLock> tryAcquire(String uuid, Duration timeout, JobMonitor monitor) {
        long began = System.nanoTime();
        while (!BUSY_GUESTS.add(uuid)) {
            if (System.nanoTime() - began >= timeout.toNanos()) {
                return Optional.empty();
            }
            LibvirtHost.pause(monitor);
        }
        return Optional.of(new GuestLock(uuid));
    }

    @Override
    public void close() {
        BUSY_GUESTS.remove(uuid);
    }
}
