package io.holdfast.node.jobs;

import io.grpc.Context;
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

/** Limits the number of running jobs. Slots are granted in FIFO order; backups and restores have separate ones. Thread-safe. */
final class JobSlots {
    /** Applies to backups and restores separately. Bounds the slots held by an agent that never ends its jobs. */
    static final int PER_CLIENT = 4;

    /** Agents of 0.2 cannot wait for upload grants, so each needs one of a storage's few write streams. */
    static final int OLD_AGENTS = 16;

    /** Scales with the heap, because each running backup needs a connection, its progress and its log. */
    static final int OF_LEADER =
            Math.clamp(Runtime.getRuntime().maxMemory() / 500_000, 64, 100_000);

    private record Key<T>(T owner, boolean backup) {}

    /** A fair semaphore whose number of permits can change. */
    private static final class Places extends Semaphore {
        private int size;

        Places(int size) {
            super(size, true);
            this.size = size;
        }

        synchronized void resize(int next) {
            reducePermits(Math.max(0, size - next));
            release(Math.max(0, next - size));
            size = next;
        }
    }

    private final Function<Endpoint, StorageCapacity> capacities;
    private final Map<Key<UUID>, Places> clients = new ConcurrentHashMap<>();
    private final Map<Key<Endpoint>, Places> storages = new ConcurrentHashMap<>();
    private final Places oldAgents = new Places(OLD_AGENTS);
    private final Places leader = new Places(OF_LEADER);

    JobSlots(Function<Endpoint, StorageCapacity> capacities) {
        this.capacities = capacities;
    }

    /** Applies changed storage capacities wherever jobs are waiting. */
    void refresh() {
        storages.forEach((key, places) -> {
            if (places.hasQueuedThreads()) {
                places.resize(size(key));
            }
        });
    }

    private int size(Key<Endpoint> storage) {
        StorageCapacity capacity = capacities.apply(storage.owner);
        return storage.backup ? capacity.backups() : capacity.restores();
    }

    /** The slots held by one job. Confined to one thread. */
    final class Claim implements AutoCloseable {
        private final boolean backup;
        private final Consumer<WaitReason> waits;
        private final Deque<Places> held = new ArrayDeque<>();
        private final Context stopped;
        private @Nullable Thread waiter;

        /**
         * @param onWait receives the reason before this claim blocks
         * @param stopContext cancelling it ends the wait, since a job needs no slot in order to end
         */
        Claim(boolean backup, Consumer<WaitReason> waits, Context stopped) {
            this.backup = backup;
            this.waits = waits;
            this.stopped = stopped;
            stopped.addListener(_ -> wake(), Runnable::run);
        }

        private synchronized void wake() {
            if (waiter != null) {
                waiter.interrupt();
            }
        }

        void ofClient(UUID client) throws InterruptedException {
            take(
                    clients.computeIfAbsent(new Key<>(client, backup), _ -> new Places(PER_CLIENT)),
                    WaitReason.CLIENT);
        }

        void atStorage(Endpoint storage, boolean oldAgent) throws InterruptedException {
            if (backup && oldAgent) {
                take(oldAgents, WaitReason.OLD_AGENT);
            }
            Key<Endpoint> key = new Key<>(storage, backup);
            Places places = storages.computeIfAbsent(key, _ -> new Places(0));
            places.resize(size(key));
            take(places, backup ? WaitReason.stream(storage) : WaitReason.restore(storage));
            if (backup) {
                take(leader, WaitReason.LEADER);
            }
        }

        private void take(Places places, WaitReason reason) throws InterruptedException {
            // Unlike tryAcquire(), the timed form respects fairness.
            if (places.tryAcquire(0, TimeUnit.SECONDS) || await(places, reason)) {
                held.push(places);
            }
        }

        private boolean await(Places places, WaitReason reason) throws InterruptedException {
            waits.accept(reason);
            synchronized (this) {
                if (stopped.isCancelled()) {
                    return false;
                }
                waiter = Thread.currentThread();
            }
            try {
                places.acquire();
                return true;
            } catch (InterruptedException e) {
                if (stopped.isCancelled()) {
                    return false;
                }
                throw e;
            } finally {
                synchronized (this) {
                    waiter = null;
                    if (stopped.isCancelled()) {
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
