package io.holdfast.node.jobs;

import io.holdfast.storage.client.StoreStatus;

/**
 * How many jobs a storage or pool accepts at once. Restores have separate slots, so backups never delay them.
 *
 * @param backups the number of streams that it reports; for a pool, the sum over its reachable members
 */
public record StorageCapacity(int backups, int restores) {
    /** Assumed for a storage that has not responded. */
    public static final StorageCapacity UNKNOWN = new StorageCapacity(16, 16);

    /** Restore slots do not grow with a pool's size, because each restore reads from all members. */
    static StorageCapacity of(StoreStatus status) {
        return status.streams() == 0
                ? UNKNOWN
                : new StorageCapacity(
                        status.streams(), Math.max(UNKNOWN.restores, status.streams() / status.members() / 8));
    }

    int continuousJobs() {
        return 2 * backups;
    }

    /** The remaining slots are reserved for manual backups. */
    public int maxScheduledBackups() {
        return backups - Math.min(JobSlots.MAX_JOBS_PER_CLIENT, backups / 4);
    }
}
