package io.holdfast.storage.service;

import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.StorageClient;
import java.util.Optional;

/** A storage's current assignment to a pool, from its node's cluster state. */
public interface PoolAssignment {
    /** Of a storage that never has one. */
    PoolAssignment NONE =
            new PoolAssignment() {
                @Override
                public Optional<PoolResource> pool() {
                    return Optional.empty();
                }

                @Override
                public StorageClient dial(PoolMap.Member member) {
                    throw new IllegalStateException("This storage is in no pool");
                }
            };

    /** The pool that it is a member of, or that has its address as a name. */
    Optional<PoolResource> pool();

    /** Another member, in this storage's name. */
    StorageClient dial(PoolMap.Member member);
}
