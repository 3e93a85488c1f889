package io.holdfast.node.jobs;

import io.grpc.Context;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Limits the number of running jobs. Slots are granted in FIFO order; each {@link Kind} has separate ones. Thread-safe. */
public final class JobSlots {
    /** Applies to backups and restores separately. Bounds the slots held by an agent that never ends its jobs. */
    public static final int MAX_JOBS_PER_CLIENT = 4;

    /** Scales with the heap, because each running backup needs a connection, its progress and its log. */
    public static final int MAX_BACKUPS_PER_LEADER =
            Math.clamp(Runtime.getRuntime().maxMemory() / 500_000, 64, 100_000);

    /** Each kind has its own slots. A continuous job holds one for an hour and sends little, so it must not take a backup's. */
    enum Kind {
        BACKUP,
        CONTINUOUS,
        RESTORE;

        static Kind of(JobRecord job) {
            return job.isContinuous() ? CONTINUOUS : job.isBackup() ? BACKUP : RESTORE;
        }
    }

    private record Key<T>(T owner, Kind kind) {}

    /** A fair semaphore whose number of permits can change. */
    private static final class Places extends Semaphore {
        private int size;

        Places(int size) {
            super(size, true);
            this.size = size;
        }

        synchronized void resize(int newSize) {
            reducePermits(Math.max(0, size - newSize));
            release(Math.max(0, newSize - size));
            size = newSize;
        }
    }

    private final Function<Endpoint, StorageCapacity> capacities;
    private final Map<Key<UUID>, Places> slotsByClient = new ConcurrentHashMap<>();
    private final Map<Key<Endpoint>, Places> slotsByStorage = new ConcurrentHashMap<>();
    private final Places leaderSlots = new Places(MAX_BACKUPS_PER_LEADER);

    JobSlots(Function<Endpoint, StorageCapacity> capacities) {
        this.capacities = capacities;
    }

    /** Applies changed storage capacities wherever jobs are waiting. */
    void refresh() {
        slotsByStorage.forEach((key, slots) -> {
            if (slots.hasQueuedThreads()) {
                slots.resize(capacityOf(key));
            }
        });
    }

    private int capacityOf(Key<Endpoint> storage) {
        StorageCapacity capacity = capacities.apply(storage.owner);
        return switch (storage.kind) {
            case BACKUP -> capacity.backups();
            case CONTINUOUS -> capacity.continuousJobs();
            case RESTORE -> capacity.restores();
        };
    }

    /** The slots held by one job. Confined to one thread. */
    final class Claim implements AutoCloseable {
        private final Kind kind;
        private final Consumer<WaitReason> onWait;
        private final Deque<Places> held = new ArrayDeque<>();
        private final Context stopContext;
        private @Nullable Thread waiter;

        /**
         * @param onWait receives the reason before this claim blocks
         * @param stopContext cancelling it ends the wait, since a job needs no slot in order to end
         */
        Claim(Kind kind, Consumer<WaitReason> onWait, Context stopContext) {
            this.kind = kind;
            this.onWait = onWait;
            this.stopContext = stopContext;
            stopContext.addListener(_ -> wake(), Runnable::run);
        }

        private synchronized void wake() {
            if (waiter != null) {
                waiter.interrupt();
            }
        }

        void acquireClientSlot(UUID client) throws InterruptedException {
            acquire(
                    slotsByClient.computeIfAbsent(new Key<>(client, kind), _ -> new Places(MAX_JOBS_PER_CLIENT)),
                    WaitReason.CLIENT);
        }

        void acquireStorageSlots(Endpoint storage) throws InterruptedException {
            Key<Endpoint> key = new Key<>(storage, kind);
            Places slots = slotsByStorage.computeIfAbsent(key, _ -> new Places(0));
            slots.resize(capacityOf(key));
            acquire(
                    slots,
                    switch (kind) {
                        case BACKUP -> WaitReason.storageStream(storage);
                        case CONTINUOUS -> WaitReason.continuousSlot(storage);
                        case RESTORE -> WaitReason.restoreSlot(storage);
                    });
            if (kind == Kind.BACKUP) {
                acquire(leaderSlots, WaitReason.LEADER);
            }
        }

        private void acquire(Places slots, WaitReason reason) throws InterruptedException {
            // Unlike tryAcquire(), the timed form respects fairness.
            if (slots.tryAcquire(0, TimeUnit.SECONDS) || await(slots, reason)) {
                held.push(slots);
            }
        }

        private boolean await(Places slots, WaitReason reason) throws InterruptedException {
            onWait.accept(reason);
            synchronized (this) {
                if (stopContext.isCancelled()) {
                    return false;
                }
                waiter = Thread.currentThread();
            }
            try {
                slots.acquire();
                return true;
            } catch (InterruptedException e) {
                if (stopContext.isCancelled()) {
                    return false;
                }
                throw e;
            } finally {
                synchronized (this) {
                    waiter = null;
                    if (stopContext.isCancelled()) {
                        var _ = Thread.interrupted();
                    }
                }
            }
        }

        /** Releases all slots. The claim can be reused. */
        @Override
        public void close() {
            while (!held.isEmpty()) {
                held.pop().release();
            }
        }
    }
}
