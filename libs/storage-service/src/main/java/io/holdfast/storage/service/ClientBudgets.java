package io.holdfast.storage.service;

import com.google.common.collect.Maps;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.tls.PeerIdentity;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@link ClientBudget}s of one storage, their totals, and what {@code status} and the metrics say of them. Thread-safe. */
public final class ClientBudgets {
    public static final int MAX_TOP_SENDERS = 3;

    /** Today and the day before. */
    private static final int RECENT_DAYS = 2;

    /**
     * A client's upload volume.
     *
     * @param bytes in the last two weeks
     * @param lately in the last two days
     */
    public record Sender(String client, long bytes, long lately) {}

    private record Refusal(long at, long freeBytes) {}

    final StorageLimits limits;
    private final Function<Kind, FreeSpace> freeSpace;
    private final LongSupplier nanoClock;

    /** Converts {@code nanoClock} to nanoseconds since 1970, which stay valid across restarts. */
    private final long epochOffsetNanos;

    private final Map<String, ClientBudget> clientBudgets = new ConcurrentHashMap<>();
    private final Map<PeerIdentity, ClientBudget> nodeBudgets = new ConcurrentHashMap<>();
    private final Map<Kind, Long> totalInUse = new EnumMap<>(Kind.class);
    private final Map<Kind, Long> refusals = new EnumMap<>(Kind.class);
    private long clientSessions;
    private volatile @Nullable List<Sender> cachedTopSenders;
    private volatile @Nullable Refusal lastRefusal;

    /** @param freeSpace returns the current free {@link Kind#STORED_BYTES} or {@link Kind#INDEX_ENTRIES} */
    public ClientBudgets(
            StorageLimits limits, Function<Kind, FreeSpace> freeSpace, LongSupplier nanoClock, Instant now) {
        this.limits = limits;
        this.freeSpace = freeSpace;
        this.nanoClock = nanoClock;
        this.epochOffsetNanos = ChronoUnit.NANOS.between(Instant.EPOCH, now) - nanoClock.getAsLong();
    }

    /** The budget of a client, by the id in its agents' certificates. */
    public ClientBudget of(String client) {
        return clientBudgets.computeIfAbsent(client, _ -> new ClientBudget(this, true));
    }

    ClientBudget of(PeerIdentity peer) {
        return peer.role().equals(PeerIdentity.AGENT_ROLE)
                ? of(peer.id())
                : nodeBudgets.computeIfAbsent(peer, _ -> new ClientBudget(this, false));
    }

    Map<String, ClientBudget> clients() {
        return clientBudgets;
    }

    long nowNanos() {
        return nanoClock.getAsLong() + epochOffsetNanos;
    }

    FreeSpace space(Kind resource) {
        return freeSpace.apply(resource);
    }

    /** Adds to the total of a resource, unless that exceeds the storage's limit. */
    synchronized boolean tryAdd(Kind resource, long amount, boolean client) {
        if (totalInUse.getOrDefault(resource, 0L) + amount > limits.total(resource)) {
            return false;
        }
        add(resource, amount, client);
        return true;
    }

    synchronized void add(Kind resource, long amount, boolean client) {
        // Time is not held, so it has no total.
        totalInUse.merge(resource, resource == Kind.SERVER_TIME ? 0 : amount, Long::sum);
        clientSessions += resource == Kind.SESSIONS && client ? amount : 0;
    }

    /** The open sessions of all clients. */
    synchronized long clientSessions() {
        return clientSessions;
    }

    synchronized void countRefusal(Kind resource) {
        refusals.merge(resource, 1L, Long::sum);
    }

    /** How often a budget was exceeded since the process began, for each resource. */
    public synchronized Map<Kind, Long> refusals() {
        return Maps.toMap(List.of(Kind.values()), resource -> refusals.getOrDefault(resource, 0L));
    }

    /** Records that a backup was refused for lack of space. */
    void recordBackupRefused(long freeBytes) {
        lastRefusal = new Refusal(nowNanos(), freeBytes);
        invalidateTopSenders();
    }

    /** Whether a backup was refused recently and no space has been freed since. */
    public boolean isRefusingBackups(long freeBytes, long diskBytes) {
        Refusal last = lastRefusal;
        return last != null
                && nowNanos() - last.at() < TimeUnit.DAYS.toNanos(RECENT_DAYS)
                && freeBytes <= last.freeBytes() + diskBytes / 100;
    }

    /** Makes the next {@link #topSenders()} recompute, in time linear in the number of clients. */
    void invalidateTopSenders() {
        cachedTopSenders = null;
    }

    public List<Sender> topSenders() {
        List<Sender> known = cachedTopSenders;
        if (known == null) {
            known = topSenders(clientBudgets.entrySet().stream()
                    .map(one -> sender(one.getKey(), one.getValue()))
                    .filter(sender -> sender.bytes() > 0)
                    .toList());
            cachedTopSenders = known;
        }
        return known;
    }

    private static Sender sender(String client, ClientBudget budget) {
        return new Sender(client, budget.bytesSent(SlidingDailySum.DAYS), budget.bytesSent(RECENT_DAYS));
    }

    /**
     * Returns the largest recent sender, then the largest over two weeks, so that a legitimate first backup cannot hide a
     * flood.
     */
    public static List<Sender> topSenders(List<Sender> all) {
        return Stream.concat(
                        all.stream().max(Comparator.comparingLong(Sender::lately)).stream()
                                .filter(sender -> sender.lately() > 0),
                        all.stream()
                                .sorted(Comparator.comparingLong(Sender::bytes).reversed()))
                .distinct()
                .limit(MAX_TOP_SENDERS)
                .toList();
    }
}
