package io.holdfast.agent.tls;

import io.grpc.ManagedChannel;
import io.holdfast.agent.Alarms;
import io.holdfast.standard.Endpoint;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * One channel for each endpoint and who is expected there, made when first asked for. Thread-safe. It
 * holds as many channels as the cluster has endpoints, at most {@value #MAX_CHANNELS}.
 */
public final class ChannelCache implements AutoCloseable {
    /** The bound on channels. */
    public static final int MAX_CHANNELS = 4096;

    /** @param revoked until when the certificates of its peer were revoked when it was made */
    private record Key(
            Endpoint endpoint, Set<String> roles, String id, Optional<Instant> revoked) {}

    private final TlsMaterial tls;
    private final Alarms alarms;
    private final Map<Key, ManagedChannel> channels = new ConcurrentHashMap<>();

    /** A cache of channels with this identity, which alarms nobody. */
    public ChannelCache(TlsMaterial tls) {
        this(tls, (_, _, _) -> {});
    }

    /** @param alarms told when somebody else answers than was meant */
    public ChannelCache(TlsMaterial tls, Alarms alarms) {
        this.tls = tls;
        this.alarms = alarms;
    }

    /**
     * A channel to one peer: whoever else answers there is refused. It belongs to this cache.
     *
     * @throws IllegalStateException when the bound is reached
     */
    public ManagedChannel channel(Endpoint endpoint, String role, String id) {
        return channel(new Key(endpoint, Set.of(role), id, revoked(Set.of(role), id)));
    }

    /** A channel to any peer of these roles: for whoever cannot know which it is. */
    public ManagedChannel channel(Endpoint endpoint, Set<String> expectedRoles) {
        return channel(new Key(endpoint, Set.copyOf(expectedRoles), "", Optional.empty()));
    }

    private ManagedChannel channel(Key key) {
        if (channels.size() >= MAX_CHANNELS && !channels.containsKey(key)) {
            throw new IllegalStateException(
                    "Already " + MAX_CHANNELS + " channels; close the cache and begin anew");
        }
        return channels.computeIfAbsent(
                key,
                k ->
                        k.id().isEmpty()
                                ? GrpcTls.channel(k.endpoint(), tls, k.roles())
                                : GrpcTls.channel(
                                        k.endpoint(),
                                        tls,
                                        k.roles().iterator().next(),
                                        k.id(),
                                        alarms));
    }

    /** Cuts and forgets the channels to an endpoint, so that the next call connects anew. */
    public void forget(Endpoint endpoint) {
        cut(key -> key.endpoint().equals(endpoint));
    }

    /**
     * Cuts the channels to agents that were revoked since, with their calls. By itself a call finds that out with its
     * next message only, and a thief need not send one. Looks at each channel.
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
                    entry.getValue().shutdownNow();
                    return true;
                });
    }

    /** Cuts all channels. */
    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }
}
