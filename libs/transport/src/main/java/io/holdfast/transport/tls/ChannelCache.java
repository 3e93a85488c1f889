package io.holdfast.transport.tls;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Endpoint;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches one lazily created gRPC channel per endpoint and expected peer identity. Thread-safe.
 *
 * <p>A cluster may have more clients than a node should keep channels for. Every {@value #CHANNELS_PER_GENERATION} new channels end a
 * generation, which evicts the idle agent channels that were not requested during it.
 */
public final class ChannelCache implements AutoCloseable {
    /** A hard limit, reached only if this many channels are in use at once. */
    private static final int MAX_CHANNELS = 32_768;

    private static final int CHANNELS_PER_GENERATION = 1024;

    /** @param revokedUntil the peer's revocation time when the channel was created */
    private record Key(
            Endpoint endpoint,
            Set<String> roles,
            String id,
            Optional<ExpectedAgent> agent,
            Optional<Instant> revokedUntil) {}

    /** @param generation when the channel was last requested */
    private record CachedChannel(ManagedChannel channel, long generation) {}

    private final TlsMaterial tls;
    private final SecurityAlarmSink alarms;
    private final Map<Key, CachedChannel> channels = new ConcurrentHashMap<>();
    private final AtomicLong createdCount = new AtomicLong();

    /** Creates a cache that raises no alarms. */
    public ChannelCache(TlsMaterial tls) {
        this(tls, (_, _, _) -> {});
    }

    /** @param alarms notified when a peer other than the expected one responds */
    public ChannelCache(TlsMaterial tls, SecurityAlarmSink alarms) {
        this.tls = tls;
        this.alarms = alarms;
    }

    /**
     * Returns a channel that accepts only the peer with this role and id. The cache owns the channel.
     *
     * @throws IllegalStateException if the channel limit is reached
     */
    public ManagedChannel channel(Endpoint endpoint, String role, String id) {
        return channel(endpoint, role, id, Optional.empty());
    }

    /** Returns a channel to the peer with this role and id, unless it is another agent than the expected one. */
    public ManagedChannel channel(Endpoint endpoint, String role, String id, Optional<ExpectedAgent> agent) {
        return channel(new Key(endpoint, Set.of(role), id, agent, revokedUntil(Set.of(role), id)));
    }

    /** Returns a channel that accepts any peer with one of these roles, for callers that do not know its id. */
    public ManagedChannel channel(Endpoint endpoint, Set<String> expectedRoles) {
        return channel(new Key(endpoint, Set.copyOf(expectedRoles), "", Optional.empty(), Optional.empty()));
    }

    private ManagedChannel channel(Key key) {
        if (!channels.containsKey(key)) {
            evictIfNeeded();
        }
        long now = currentGeneration();
        return channels.compute(key, (k, cached) -> new CachedChannel(cached == null ? open(k) : cached.channel(), now))
                .channel();
    }

    private long currentGeneration() {
        return createdCount.get() / CHANNELS_PER_GENERATION;
    }

    private void evictIfNeeded() {
        if (createdCount.incrementAndGet() % CHANNELS_PER_GENERATION == 0 || channels.size() >= MAX_CHANNELS) {
            channels.keySet().forEach(key -> channels.computeIfPresent(key, this::evictIfUnused));
        }
        if (channels.size() >= MAX_CHANNELS) {
            throw new IllegalStateException("Already " + MAX_CHANNELS + " channels are in use; try again in a minute");
        }
    }

    /** Evicts only agent channels: callers request those for each call, but may hold on to the others. */
    private @Nullable CachedChannel evictIfUnused(Key key, CachedChannel cached) {
        if (key.roles().contains(PeerIdentity.AGENT_ROLE)
                && cached.generation() < currentGeneration() - 1
                && cached.channel().getState(false) == ConnectivityState.IDLE) {
            cached.channel().shutdown();
            return null;
        }
        return cached;
    }

    private ManagedChannel open(Key key) {
        return key.id().isEmpty()
                ? GrpcTls.channel(key.endpoint(), tls, key.roles())
                : GrpcTls.channel(key.endpoint(), tls, key.roles().iterator().next(), key.id(), key.agent(), alarms);
    }

    /** Closes and evicts the channels to an endpoint whose last connection attempt failed. */
    public void evictFailed(Endpoint endpoint) {
        channels.forEach((key, cached) -> {
            if (key.endpoint().equals(endpoint)
                    && cached.channel().getState(false) == ConnectivityState.TRANSIENT_FAILURE
                    && channels.remove(key, cached)) {
                cached.channel().shutdownNow();
            }
        });
    }

    /** Closes and evicts the channels to an endpoint, so that the next call reconnects. */
    public void evict(Endpoint endpoint) {
        evictMatching(key -> key.endpoint().equals(endpoint));
    }

    /**
     * Scans all channels, and closes those to newly revoked agents. A call would otherwise notice a revocation only at its next
     * message, which an attacker need not send.
     */
    public void evictRevoked() {
        evictMatching(key -> !key.revokedUntil().equals(revokedUntil(key.roles(), key.id())));
    }

    private Optional<Instant> revokedUntil(Set<String> roles, String id) {
        return roles.contains(PeerIdentity.AGENT_ROLE)
                ? tls.revocations().revokedUntil(PeerIdentity.AGENT_ROLE + "/" + id)
                : Optional.empty();
    }

    private void evictMatching(Predicate<Key> filter) {
        channels.entrySet().removeIf(entry -> {
            if (!filter.test(entry.getKey())) {
                return false;
            }
            entry.getValue().channel().shutdownNow();
            return true;
        });
    }

    /** Closes all channels. Later calls create new ones. */
    @Override
    public void close() {
        channels.values().forEach(cached -> cached.channel().shutdownNow());
        channels.clear();
    }
}
