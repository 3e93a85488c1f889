package io.holdfast.storage.service;

import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.StorageClient;
import java.util.Optional;

/** A storage's place in a pool, as its node's record has it at any time. */
public interface PoolSeat {
    /** Of a storage that never has one. */
    PoolSeat NONE =
            new PoolSeat() {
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
