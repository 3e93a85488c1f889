package io.holdfast.node.jobs;

import io.holdfast.storage.client.StoreStatus;

/**
 * How many jobs a storage or a pool takes at once. Restores have places of their own, so no backup delays one.
 *
 * @param backups the streams that it reports; of a pool, the sum of its members that answer
 */
public record StorageCapacity(int backups, int restores) {
    /** Of a storage that has not answered, or runs 0.2. */
    public static final StorageCapacity UNKNOWN = new StorageCapacity(16, 16);

    /** Each restore reads from all members of a pool, so these do not add up. */
    static StorageCapacity of(StoreStatus status) {
        return status.streams() == 0
                ? UNKNOWN
                : new StorageCapacity(
                        status.streams(),
                        Math.max(UNKNOWN.restores, status.streams() / status.members() / 8));
    }

    /** The backups that schedules may start. The other places are for those that people ask for. */
    int scheduled() {
        return backups - Math.min(JobSlots.PER_CLIENT, backups / 4);
    }
}
