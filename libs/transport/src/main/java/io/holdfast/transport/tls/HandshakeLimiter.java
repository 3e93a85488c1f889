package io.holdfast.transport.tls;

import io.github.bucket4j.Bucket;
import io.holdfast.common.LogSanitizer;
import io.holdfast.common.TokenBucketFactory;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the rate of failed handshakes at one port, with a token bucket for each address: {@value #BURST} at once, then
 * {@value #TOKENS_PER_SECOND} a second. A new connection takes a token and gets it back when it authenticates, so a fleet behind one
 * NAT connects as fast as the server can shake hands. {@link ConnectionLimiter} makes the calls. Thread-safe.
 */
public final class HandshakeLimiter {
    static final int BURST = 256;
    static final int TOKENS_PER_SECOND = 25;

    /** How long after its end a flood is still reported. */
    static final Duration FLOOD_REPORT_TTL = Duration.ofMinutes(10);

    private static final Duration REFILL_INTERVAL = Duration.ofSeconds(1).dividedBy(TOKENS_PER_SECOND);
    private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MAX_BUCKETS = 4096;
    private static final Logger LOG = LoggerFactory.getLogger(HandshakeLimiter.class);
    private static final Set<HandshakeLimiter> OPEN_LIMITERS = ConcurrentHashMap.newKeySet();

    private final int port;
    private final LongSupplier nanoClock;

    /** By address or peer, least recently used first. */
    private final SequencedMap<String, Attempts> buckets = new LinkedHashMap<>();

    private @Nullable Flood flood;
    private long loggedAt;
    private long floodedAt;

    /**
     * An address that floods a port, as {@code status} reports it.
     *
     * @param who the URI of the peer's certificate, or a user name; empty if unknown
     */
    public record Flood(int port, String from, String who) {
        private static final int MAX_TEXT = 200;

        /** Cuts the texts to one short line, since they may come from another node. */
        public Flood {
            from = LogSanitizer.of(from, MAX_TEXT);
            who = LogSanitizer.of(who, MAX_TEXT);
        }
    }

    private final class Attempts {
        final Bucket tokens = TokenBucketFactory.newFullBucket(BURST, REFILL_INTERVAL, nanoClock);

        /** The failures since the bucket was last full. */
        int failures;

        String lastFailedPeer = "";
    }

    HandshakeLimiter(int port, LongSupplier nanoClock) {
        this.port = port;
        this.nanoClock = nanoClock;
        OPEN_LIMITERS.add(this);
    }

    /** The current and recent floods of this process: at most one for each port, by port. */
    public static List<Flood> floods() {
        return OPEN_LIMITERS.stream()
                .flatMap(limiter -> limiter.flood().stream())
                .sorted(Comparator.comparingInt(Flood::port))
                .toList();
    }

    synchronized Optional<Flood> flood() {
        return Optional.ofNullable(flood).filter(_ -> nanoClock.getAsLong() - floodedAt < FLOOD_REPORT_TTL.toNanos());
    }

    /** Takes a token from the bucket of an address or a peer. @return false when it is empty */
    synchronized boolean tryAcquire(String key) {
        Attempts bucket = bucket(key);
        if (bucket.tokens.tryConsume(1)) {
            return true;
        }
        // Handshakes in progress also drain the bucket, so only failures indicate a flood.
        if (bucket.failures >= BURST) {
            reportFlood(key, bucket.lastFailedPeer);
        }
        return false;
    }

    /** Takes more tokens for work that is already done, even from an empty bucket. */
    synchronized void charge(String address, long tokens) {
        if (tokens > 0) {
            bucket(address).tokens.consumeIgnoringRateLimits(tokens);
        }
    }

    synchronized void refund(String address, long tokens) {
        if (tokens > 0) {
            bucket(address).tokens.addTokens(tokens);
        }
    }

    /** Whether {@link #charge} has left the address a whole bucket in debt. */
    synchronized boolean isOverdrawn(String address) {
        return bucket(address).tokens.getAvailableTokens() < -BURST;
    }

    /** Counts a connection whose token is not refunded. The peer is empty when unknown. */
    synchronized void recordFailure(String address, String peer) {
        Attempts bucket = bucket(address);
        bucket.failures = Math.min(BURST, bucket.failures + 1);
        bucket.lastFailedPeer = peer;
    }

    /** Reports a flood. The address that is named changes, and is logged, at most once a minute. */
    synchronized void reportFlood(String address, String peer) {
        floodedAt = nanoClock.getAsLong();
        if (flood == null || floodedAt - loggedAt >= LOG_INTERVAL_NANOS) {
            loggedAt = floodedAt;
            flood = new Flood(port, address, peer);
            LOG.warn(
                    "Port {} is flooded from {}{}. That address is throttled; block it at the firewall",
                    port,
                    address,
                    peer.isEmpty() ? "" : ", by " + flood.who());
        }
    }

    void close() {
        OPEN_LIMITERS.remove(this);
    }

    /** Returns the attempts of an address or a peer. A full bucket forgets its failures. */
    private Attempts bucket(String key) {
        Attempts bucket = buckets.get(key);
        if (bucket == null || bucket.tokens.getAvailableTokens() == BURST) {
            bucket = new Attempts();
        }
        buckets.putLast(key, bucket);
        if (buckets.size() > MAX_BUCKETS) {
            buckets.pollFirstEntry();
        }
        return bucket;
    }
}
