package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.holdfast.chunk.LogPosition;
import io.holdfast.node.state.Polling;
import io.holdfast.standard.Endpoint;
import io.holdfast.storage.client.StoreStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JobSlotsTest {
    private static final Endpoint ONE = Endpoint.parse("10.0.0.1:3456");
    private static final Endpoint OTHER = Endpoint.parse("10.0.0.2:3456");
    private static final String RUNS = "runs";

    private volatile StorageCapacity capacity = new StorageCapacity(2, 1);
    private final JobSlots slots = new JobSlots(_ -> capacity);
    private final List<Thread> threads = new ArrayList<>();

    /** Holds its places until it is interrupted, and says each time that it waits or runs. */
    private record Job(Thread thread, BlockingQueue<String> said) {
        String next() throws InterruptedException {
            return said.take();
        }

        void end() throws InterruptedException {
            thread.interrupt();
            thread.join();
        }
    }

    private Job start(boolean backup, UUID client, Endpoint storage) {
        return start(backup ? JobSlots.Kind.BACKUP : JobSlots.Kind.RESTORE, client, storage);
    }

    private Job start(JobSlots.Kind kind, UUID client, Endpoint storage) {
        BlockingQueue<String> said = new LinkedBlockingQueue<>();
        threads.add(Thread.startVirtualThread(() -> {
            try (JobSlots.Claim claim = slots.new Claim(kind, why -> said.add(why.kind()), Context.ROOT)) {
                claim.acquireClientSlot(client);
                claim.acquireStorageSlots(storage);
                said.add(RUNS);
                Thread.sleep(Long.MAX_VALUE);
            } catch (InterruptedException e) {
                said.add("ended");
            }
        }));
        return new Job(threads.getLast(), said);
    }

    private Job backup(Endpoint storage) {
        return start(true, UUID.randomUUID(), storage);
    }

    @AfterEach
    void end() {
        threads.forEach(Thread::interrupt);
    }

    @Test
    void aFullStorageDelaysNeitherAnotherOneNorARestore() throws Exception {
        Job first = backup(ONE);
        assertThat(List.of(first.next(), backup(ONE).next())).containsOnly(RUNS);
        Job third = backup(ONE);
        assertThat(third.next()).isEqualTo("stream");

        assertThat(backup(OTHER).next()).isEqualTo(RUNS);
        assertThat(start(false, UUID.randomUUID(), ONE).next()).isEqualTo(RUNS);
        assertThat(start(false, UUID.randomUUID(), ONE).next()).isEqualTo("restore");
        first.end();
        assertThat(third.next()).isEqualTo(RUNS);
    }

    @Test
    void continuousJobsTakeNoStreamOfABackup() throws Exception {
        for (int i = 0; i < 2 * capacity.backups(); i++) {
            assertThat(start(JobSlots.Kind.CONTINUOUS, UUID.randomUUID(), ONE).next())
                    .isEqualTo(RUNS);
        }
        assertThat(start(JobSlots.Kind.CONTINUOUS, UUID.randomUUID(), ONE).next())
                .isEqualTo("stream");
        assertThat(List.of(backup(ONE).next(), backup(ONE).next())).containsOnly(RUNS);
    }

    @Test
    void placesFollowWhatTheStorageSays() throws Exception {
        Job first = backup(ONE);
        assertThat(List.of(first.next(), backup(ONE).next())).containsOnly(RUNS);
        Job third = backup(ONE);
        assertThat(third.next()).isEqualTo("stream");
        capacity = new StorageCapacity(3, 1);
        Polling.await().until(() -> {
            slots.refresh();
            return !third.said.isEmpty();
        });
        assertThat(third.next()).isEqualTo(RUNS);

        capacity = new StorageCapacity(2, 1);
        first.end();
        assertThat(backup(ONE).next()).isEqualTo("stream");
    }

    @Test
    void aClientsBackupsDoNotDelayItsRestore() throws Exception {
        capacity = new StorageCapacity(100, 1);
        UUID client = UUID.randomUUID();
        for (int i = 0; i < JobSlots.MAX_JOBS_PER_CLIENT; i++) {
            assertThat(start(true, client, ONE).next()).isEqualTo(RUNS);
        }
        assertThat(start(true, client, ONE).next()).isEqualTo("client");
        assertThat(start(false, client, ONE).next()).isEqualTo(RUNS);
    }

    @Test
    void aPoolTakesTheSumOfBackupsAndOneMembersRestores() {
        assertThat(capacityOf(512, 1)).isEqualTo(new StorageCapacity(512, 64));
        assertThat(capacityOf(1536, 3)).isEqualTo(new StorageCapacity(1536, 64));
        assertThat(capacityOf(1, 1)).isEqualTo(new StorageCapacity(1, 16));
        assertThat(capacityOf(0, 3)).isEqualTo(StorageCapacity.UNKNOWN);
    }

    private static StorageCapacity capacityOf(int streams, int members) {
        return StorageCapacity.of(
                new StoreStatus(UUID.randomUUID(), 0, 0, 0, 0, 0, 0, 0, members, streams, LogPosition.START, false));
    }
}
