package io.holdfast.storage.service;

import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.StorageClient;
import java.util.Optional;

/** A storage's current assignment to a pool, from its node's cluster state. */
public interface PoolAssignment {
    /** For a storage that is never in a pool. */
    PoolAssignment NONE = new PoolAssignment() {
        @Override
        public Optional<PoolResource> pool() {
            return Optional.empty();
        }

        @Override
        public StorageClient clientFor(PoolMap.Member member) {
            throw new IllegalStateException("This storage is in no pool");
        }
    };

    /** Returns the pool that this storage belongs to, or that is named after its address. */
    Optional<PoolResource> pool();

    /** Returns a client for another member, authenticated as this storage. */
    StorageClient clientFor(PoolMap.Member member);
}
