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
    public static final int NAMED = 3;

    /** Today and the day before. */
    private static final int LATELY_DAYS = 2;

    /**
     * A client's upload volume.
     *
     * @param bytes in the last two weeks
     * @param lately in the last two days
     */
    public record Sender(String client, long bytes, long lately) {}

    private record Refusal(long at, long freeBytes) {}

    final StorageLimits limits;
    private final Function<Kind, FreeSpace> spaces;
    private final LongSupplier nanoClock;

    /** Converts {@code nanoClock} to nanoseconds since 1970, which stay valid across restarts. */
    private final long offset;

    private final Map<String, ClientBudget> clients = new ConcurrentHashMap<>();
    private final Map<PeerIdentity, ClientBudget> nodes = new ConcurrentHashMap<>();
    private final Map<Kind, Long> held = new EnumMap<>(Kind.class);
    private final Map<Kind, Long> refusals = new EnumMap<>(Kind.class);
    private long clientSessions;
    private volatile @Nullable List<Sender> most;
    private volatile @Nullable Refusal lastRefusal;

    /** @param freeSpace returns the current free {@link Kind#STORED_BYTES} or {@link Kind#INDEX_ENTRIES} */
    public ClientBudgets(
            StorageLimits limits,
            Function<Kind, FreeSpace> spaces,
            LongSupplier nanoClock,
            Instant now) {
        this.limits = limits;
        this.spaces = spaces;
        this.nanoClock = nanoClock;
        this.offset = ChronoUnit.NANOS.between(Instant.EPOCH, now) - nanoClock.getAsLong();
    }

    /** The budget of a client, by the id in its agents' certificates. */
    public ClientBudget of(String client) {
        return clients.computeIfAbsent(client, _ -> new ClientBudget(this, true));
    }

    ClientBudget of(PeerIdentity peer) {
        return peer.role().equals(PeerIdentity.AGENT)
                ? of(peer.id())
                : nodes.computeIfAbsent(peer, _ -> new ClientBudget(this, false));
    }

    Map<String, ClientBudget> clients() {
        return clients;
    }

    long now() {
        return nanoClock.getAsLong() + offset;
    }

    FreeSpace space(Kind resource) {
        return spaces.apply(resource);
    }

    /** Adds to the total of a resource, unless that exceeds the storage's limit. */
    synchronized boolean tryAdd(Kind resource, long amount, boolean client) {
        if (held.getOrDefault(resource, 0L) + amount > limits.total(resource)) {
            return false;
        }
        add(resource, amount, client);
        return true;
    }

    synchronized void add(Kind resource, long amount, boolean client) {
        // Time is not held, so it has no total.
        held.merge(resource, resource == Kind.SERVER_TIME ? 0 : amount, Long::sum);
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
    void backupRefused(long freeBytes) {
        lastRefusal = new Refusal(now(), freeBytes);
        recount();
    }

    /** Whether a backup was refused recently and no space has been freed since. */
    public boolean refuses(long freeBytes, long diskBytes) {
        Refusal last = lastRefusal;
        return last != null
                && now() - last.at() < TimeUnit.DAYS.toNanos(LATELY_DAYS)
                && freeBytes <= last.freeBytes() + diskBytes / 100;
    }

    /** Makes the next {@link #topSenders()} recompute, in time linear in the number of clients. */
    void recount() {
        most = null;
    }

    public List<Sender> most() {
        List<Sender> known = most;
        if (known == null) {
            known =
                    most(
                            clients.entrySet().stream()
                                    .map(one -> sender(one.getKey(), one.getValue()))
                                    .filter(sender -> sender.bytes() > 0)
                                    .toList());
            most = known;
        }
        return known;
    }

    private static Sender sender(String client, ClientBudget budget) {
        return new Sender(client, budget.sent(SlidingDailySum.DAYS), budget.sent(LATELY_DAYS));
    }

    /**
     * Returns the largest recent sender, then the largest over two weeks, so that a legitimate first backup cannot hide a
     * flood.
     */
    public static List<Sender> most(List<Sender> all) {
        return Stream.concat(
                        all.stream().max(Comparator.comparingLong(Sender::lately)).stream()
                                .filter(sender -> sender.lately() > 0),
                        all.stream().sorted(Comparator.comparingLong(Sender::bytes).reversed()))
                .distinct()
                .limit(NAMED)
                .toList();
    }
}
