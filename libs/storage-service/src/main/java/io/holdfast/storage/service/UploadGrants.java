package io.holdfast.storage.service;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Bounds the memory of all uploads that ask before they send, however many there are and however slow the disk is. Grants are
 * given in the order of asking. A client has one at a time, so one that never uses its grant holds up nobody else. Thread-safe.
 */
final class UploadGrants {
    private final Semaphore freeBytes;
    private final Map<ClientBudget, Semaphore> permitsByClient = new ConcurrentHashMap<>();

    UploadGrants(int totalBytes) {
        this.freeBytes = new Semaphore(totalBytes, true);
    }

    /** Blocks until so many bytes are free. */
    void acquire(ClientBudget client, int amount) {
        clientPermit(client).acquireUninterruptibly();
        freeBytes.acquireUninterruptibly(amount);
    }

    void release(ClientBudget client, int amount) {
        freeBytes.release(amount);
        clientPermit(client).release();
    }

    int waitingCount() {
        return freeBytes.getQueueLength();
    }

    private Semaphore clientPermit(ClientBudget client) {
        return permitsByClient.computeIfAbsent(client, _ -> new Semaphore(1, true));
    }
}
