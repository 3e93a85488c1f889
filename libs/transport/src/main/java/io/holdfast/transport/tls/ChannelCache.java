package io.holdfast.transport.tls;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Endpoint;
import java.security.PublicKey;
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
 * <p>A cluster may have more clients than a node should keep channels for. Each {@value #PER_TURN} new channels are a turn.
 * When a turn ends, the channels to agents go that have no connection, and that nobody has asked for in this turn.
 */
public final class ChannelCache implements AutoCloseable {
    /** The bound on channels, which counts when so many are in use at once. */
    private static final int MAX_CHANNELS = 32_768;

    private static final int PER_TURN = 1024;

    /** @param revoked until when the certificates of its peer were revoked when it was made */
    private record Key(
            Endpoint endpoint,
            Set<String> roles,
            String id,
            Optional<PublicKey> twin,
            Optional<Instant> revoked) {}

    /** @param turn in which it was last asked for */
    private record Kept(ManagedChannel channel, long turn) {}

    private final TlsMaterial tls;
    private final SecurityAlarmSink alarms;
    private final Map<Key, Kept> channels = new ConcurrentHashMap<>();
    private final AtomicLong made = new AtomicLong();

    /** A cache of channels with this identity, which alarms nobody. */
    public ChannelCache(TlsMaterial tls) {
        this(tls, (_, _, _) -> {});
    }

    /** @param alarms notified when somebody else answers than was meant */
    public ChannelCache(TlsMaterial tls, SecurityAlarmSink alarms) {
        this.tls = tls;
        this.alarms = alarms;
    }

    /**
     * A channel to one peer: whoever else answers there is refused. It belongs to this cache.
     *
     * @throws IllegalStateException when the bound is reached
     */
    public ManagedChannel channel(Endpoint endpoint, String role, String id) {
        return channel(endpoint, role, id, Optional.empty());
    }

    /** The same, where the one of that name who has the key {@code twin} is refused, too. */
    public ManagedChannel channel(
            Endpoint endpoint, String role, String id, Optional<PublicKey> twin) {
        return channel(new Key(endpoint, Set.of(role), id, twin, revoked(Set.of(role), id)));
    }

    /** A channel to any peer of these roles: for whoever cannot know which it is. */
    public ManagedChannel channel(Endpoint endpoint, Set<String> expectedRoles) {
        return channel(
                new Key(
                        endpoint,
                        Set.copyOf(expectedRoles),
                        "",
                        Optional.empty(),
                        Optional.empty()));
    }

    private ManagedChannel channel(Key key) {
        if (!channels.containsKey(key)) {
            makeRoom();
        }
        long now = turn();
        return channels.compute(
                        key, (k, kept) -> new Kept(kept == null ? open(k) : kept.channel(), now))
                .channel();
    }

    private long turn() {
        return made.get() / PER_TURN;
    }

    private void makeRoom() {
        if (made.incrementAndGet() % PER_TURN == 0 || channels.size() >= MAX_CHANNELS) {
            channels.keySet().forEach(key -> channels.computeIfPresent(key, this::unlessUnused));
        }
        if (channels.size() >= MAX_CHANNELS) {
            throw new IllegalStateException(
                    "Already " + MAX_CHANNELS + " channels are in use; try again in a minute");
        }
    }

    /** Only a channel to an agent goes: callers ask for that anew with each call, and may keep the others. */
    private @Nullable Kept unlessUnused(Key key, Kept kept) {
        if (key.roles().contains(PeerIdentity.AGENT)
                && kept.turn() < turn() - 1
                && kept.channel().getState(false) == ConnectivityState.IDLE) {
            kept.channel().shutdown();
            return null;
        }
        return kept;
    }

    private ManagedChannel open(Key key) {
        return key.id().isEmpty()
                ? GrpcTls.channel(key.endpoint(), tls, key.roles())
                : GrpcTls.channel(
                        key.endpoint(),
                        tls,
                        key.roles().iterator().next(),
                        key.id(),
                        key.twin(),
                        alarms);
    }

    /** Cuts and forgets the channels to an endpoint whose last attempt to connect has failed. */
    public void forgetFailed(Endpoint endpoint) {
        channels.forEach((key, kept) -> {
            if (key.endpoint().equals(endpoint)
                    && kept.channel().getState(false) == ConnectivityState.TRANSIENT_FAILURE
                    && channels.remove(key, kept)) {
                kept.channel().shutdownNow();
            }
        });
    }

    /** Cuts and forgets the channels to an endpoint, so that the next call connects anew. */
    public void forget(Endpoint endpoint) {
        cut(key -> key.endpoint().equals(endpoint));
    }

    /**
     * Cuts the channels to agents that were revoked since, with their calls. By itself a call finds that out with its next message
     * only, and an attacker need not send one. Looks at each channel.
     */
    public void cutRevoked() {
        cut(key -> !key.revoked().equals(revoked(key.roles(), key.id())));
    }

    private Optional<Instant> revoked(Set<String> roles, String id) {
        return roles.contains(PeerIdentity.AGENT)
                ? tls.revocations().until(PeerIdentity.AGENT + "/" + id)
                : Optional.empty();
    }

    private void cut(Predicate<Key> which) {
        channels.entrySet()
                .removeIf(entry -> {
                    if (!which.test(entry.getKey())) {
                        return false;
                    }
                    entry.getValue().channel().shutdownNow();
                    return true;
                });
    }

    /** Cuts all channels. Later calls get new ones. */
    @Override
    public void close() {
        channels.values().forEach(kept -> kept.channel().shutdownNow());
        channels.clear();
    }
}
