package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.storage.client.StorageClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class LeavingMemberTest implements PoolAssignment {
    private volatile PoolResource pool = PoolResource.of(new PoolMap.Member("s1", Endpoint.parse("127.0.0.1:1")));

    @Override
    public Optional<PoolResource> pool() {
        return Optional.of(pool);
    }

    @Override
    public StorageClient clientFor(PoolMap.Member member) {
        throw new UnsupportedOperationException();
    }

    @Test
    void aSessionThatAShipperLeftBehindDoesNotKeepItInThePool(@TempDir Path folder) throws Exception {
        StorageContract storage = new StorageContract() {
            @Override
            ChunkStore newStore(Path below) {
                return new MemoryChunkStore(UUID.randomUUID());
            }
        };
        storage.folder = folder;
        storage.start();
        try {
            storage.service.setPoolAssignment(this);
            var _ = new PoolClient(pool.map(), _ -> storage.other()).openReplicationSession(UUID.randomUUID());
            storage.nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
            assertThat(storage.service.writerCount()).as("while it stays").isOne();

            pool = pool.wish(List.of(new PoolMap.Member("s2", Endpoint.parse("127.0.0.1:2"))), PoolMap.RENDEZVOUS)
                    .switched();
            assertThat(storage.service.writerCount()).isZero();
        } finally {
            storage.stop();
        }
    }
}
