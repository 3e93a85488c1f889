package io.holdfast.storage.service;

import com.google.common.collect.Maps;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One client's resource budget at a storage service, across all its sessions: at most a quarter of each {@link Kind}, and space by the
 * {@link FreeSpace} rule. Nodes and storages have a budget, too, limited only by the storage's total. See ADR 35.
 *
 * <p>Call {@link #tryAcquire} before a resource is used, or {@link #charge} where the amount is known only afterwards, and
 * {@link #release} when the use ends. Space is not released, but forgotten after {@value SlidingDailySum#DAYS} days; server
 * time refills continuously. Thread-safe.
 */
public final class ClientBudget implements FrameRepairer.Budget {
    /** The budgeted resources. */
    public enum Kind {
        /** Bytes sent to be stored, new or not. */
        STORED_BYTES("space"),
        /** Frames sent to be stored, new or not. */
        INDEX_ENTRIES("space in the index"),
        SESSIONS("sessions"),
        WRITE_STREAMS("write streams"),
        READ_STREAMS("read streams"),
        /** Concurrent unary calls. */
        CALLS("calls"),
        /** Bytes of heap for the sessions' sets of visible frames. */
        MEMORY("memory"),
        /** Bytes that are written and not yet fsynced; every other client's fsync waits for them. */
        UNSYNCED_BYTES("write buffer"),
        /** Nanoseconds of lookups, commits and reads of manifests. */
        SERVER_TIME("server time");

        private final String description;

        Kind(String description) {
            this.description = description;
        }

        /** Its name in metrics and files. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        boolean isSpace() {
            return this == STORED_BYTES || this == INDEX_ENTRIES;
        }
    }

    /** Kinds of expensive work, which may read millions of nodes. A client runs at most one of each at a time. */
    enum Exclusive {
        WALK,
        POOL_COMMIT,
        POOL_READ,
        /** Any call, while the client has no server time left. */
        THROTTLED_CALL
    }

    /** The {@link ClientBudgetFile} key of the {@link #bytesSent} counts. */
    static final String SENT_KEY = "client";

    private final ClientBudgets budgets;
    private final boolean isClient;
    private final Map<Kind, Long> used = new EnumMap<>(Kind.class);
    private final Map<Exclusive, Lock> locks = new EnumMap<>(Exclusive.class);

    /** All bytes sent, under {@link #SENT_KEY}, and the usage of each space's last tenth, under its label. */
    private final Map<String, SlidingDailySum> dailySums = new HashMap<>();

    private long timeRefilledAt;
    private long nextAlarmAt;

    /** @param isClient false for a node or a storage */
    ClientBudget(ClientBudgets budgets, boolean isClient) {
        this.budgets = budgets;
        this.isClient = isClient;
        this.timeRefilledAt = budgets.nowNanos();
    }

    boolean isClient() {
        return isClient;
    }

    /** Whether this budget has {@code amount} left. Acquires nothing and counts no refusal. */
    public boolean allows(Kind resource, long amount) {
        if (resource.isSpace()) {
            return budgets.space(resource).admits(amount, sum(resource.label(), SlidingDailySum.DAYS));
        }
        return used(resource) + amount <= limit(resource);
    }

    /** Takes an amount, unless that exceeds this budget or the storage's own limit. A refusal counts in the metric. */
    public boolean tryAcquire(Kind resource, long amount) {
        boolean acquired = resource.isSpace()
                ? tryAcquireSpace(resource, budgets.space(resource), amount)
                : tryAcquireReleasable(resource, amount);
        if (!acquired) {
            budgets.countRefusal(resource);
        }
        return acquired;
    }

    private synchronized boolean tryAcquireSpace(Kind resource, FreeSpace space, long amount) {
        if (!space.admits(amount, sum(resource.label(), SlidingDailySum.DAYS))) {
            return false;
        }
        add(resource.label(), space.inLastTenth(amount));
        add(SENT_KEY, resource == Kind.STORED_BYTES ? amount : 0);
        return true;
    }

    private synchronized boolean tryAcquireReleasable(Kind resource, long amount) {
        if (!allows(resource, amount) || !budgets.tryAdd(resource, amount, isClient)) {
            return false;
        }
        used.merge(resource, amount, Long::sum);
        return true;
    }

    /** As {@link #tryAcquire}. @throws StatusRuntimeException FULL for space, else UNAVAILABLE */
    void acquire(Kind resource, long amount) {
        if (!tryAcquire(resource, amount)) {
            throw resource.isSpace()
                    ? RpcErrors.status(ErrorDetail.Code.FULL, refusalMessage(resource), "See: holdfast status")
                    : RpcErrors.unavailable(refusalMessage(resource), "Try again when other jobs have ended");
        }
    }

    String refusalMessage(Kind resource) {
        String rule = switch (resource) {
            case STORED_BYTES ->
                "in the last tenth of a disk, a client may take half of what is free. Enlarge the disk or expire backups; what it has sent stops counting after 14 days";
            case INDEX_ENTRIES ->
                "in the last tenth of the index, a client may take half of what is free. A server with more memory (-Xmx) has a larger index";
            case MEMORY ->
                "a client may take %d bytes. A server with more memory (-Xmx) allows more".formatted(limit(resource));
            case SERVER_TIME -> "a client may take five minutes, and from then on a quarter of the time";
            case SESSIONS, WRITE_STREAMS, READ_STREAMS, CALLS, UNSYNCED_BYTES ->
                "it may have %d of the storage's %d".formatted(limit(resource), budgets.limits.total(resource));
        };
        return "No %s left for this %s at the storage: %s"
                .formatted(resource.description, isClient ? "client" : "node", rule);
    }

    /** Records an amount that is already in use, even beyond the budget. Not for space. */
    synchronized void charge(Kind resource, long amount) {
        long now = used(resource) + amount;
        // Without a bound on the debt, an hour of parallel calls would throttle a client for days.
        used.put(resource, resource == Kind.SERVER_TIME ? Math.clamp(now, 0, limit(resource) / 5 * 6) : now);
        budgets.add(resource, amount, isClient);
    }

    /** Gives back what was acquired or charged. Not for space. */
    void release(Kind resource, long amount) {
        charge(resource, -amount);
    }

    /** Takes the index entries and the bytes of some frames. */
    @Override
    public boolean tryReserve(int frames, long bytes) {
        return tryAcquire(Kind.INDEX_ENTRIES, frames) && tryAcquire(Kind.STORED_BYTES, bytes);
    }

    synchronized long used(Kind resource) {
        if (resource == Kind.SERVER_TIME) {
            long now = budgets.nowNanos();
            long refill = (now - timeRefilledAt) / budgets.limits.clients();
            used.computeIfPresent(resource, (_, nanos) -> Math.max(0, nanos - refill));
            timeRefilledAt = now;
        }
        return used.getOrDefault(resource, 0L);
    }

    long limit(Kind resource) {
        return isClient ? budgets.limits.perClient(resource) : budgets.limits.total(resource);
    }

    /** True at most once in five minutes, so that a client at its limit does not fill the log. */
    synchronized boolean isAlarmDue() {
        boolean due = budgets.nowNanos() >= nextAlarmAt;
        nextAlarmAt = due ? budgets.nowNanos() + TimeUnit.MINUTES.toNanos(5) : nextAlarmAt;
        return due;
    }

    /** Nodes and storages get a new lock each time, so they never wait. */
    synchronized Lock lock(Exclusive work) {
        return isClient ? locks.computeIfAbsent(work, _ -> new ReentrantLock(true)) : new ReentrantLock();
    }

    /** Runs a call while holding the lock for its kind of work. */
    <B> B exclusively(Exclusive work, StorageService.Call<B> call) throws IOException {
        Lock lock = lock(work);
        lock.lock();
        try {
            return call.run();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the bytes sent in the last {@code days} days, including today. */
    long bytesSent(int days) {
        return sum(SENT_KEY, days);
    }

    private synchronized long sum(String name, int days) {
        SlidingDailySum counts = dailySums.get(name);
        return counts == null ? 0 : counts.sum(budgets.nowNanos(), days);
    }

    private void add(String name, long amount) {
        if (amount > 0) {
            dailySums
                    .computeIfAbsent(name, _ -> new SlidingDailySum(budgets.nowNanos()))
                    .add(budgets.nowNanos(), amount);
        }
    }

    /** The counts that outlive a restart, by name. */
    synchronized Map<String, long[]> snapshot() {
        dailySums.values().removeIf(counts -> counts.sum(budgets.nowNanos(), SlidingDailySum.DAYS) == 0);
        return Map.copyOf(Maps.transformValues(dailySums, SlidingDailySum::snapshot));
    }

    synchronized void restore(String name, long[] saved) {
        dailySums.put(name, new SlidingDailySum(budgets.nowNanos(), saved));
    }
}
