package io.holdfast.replication.ship;

import io.holdfast.storage.client.StorageClient;
import java.time.Duration;

/**
 * The limits and intervals of a shipper.
 *
 * @param batchFrames how many frames are offered to the peer at once; at most 2048
 * @param inFlightBytes the limit on bytes that are sent but not yet durable at the peer
 * @param pollInterval how often an idle shipper checks the local log
 * @param heartbeat how often an idle shipper queries the peer's status
 * @param callTimeout the timeout of one call, and of a silent stream
 * @param initialBackoff the delay after a failure, which doubles up to {@code maxBackoff}
 * @param retryInterval the first delay before damaged frames and unshipped pieces are retried; without progress it doubles, up
 *     to sixty times this value. Also the interval between checks of the expected pieces
 * @param maxSessionAge the age at which a session is replaced, because the peer's garbage collector waits for every session to
 *     end
 */
public record ShipOptions(
        int batchFrames,
        long inFlightBytes,
        Duration pollInterval,
        Duration heartbeat,
        Duration callTimeout,
        Duration initialBackoff,
        Duration maxBackoff,
        Duration retryInterval,
        Duration maxSessionAge) {
    /** For two sites on a wide-area link. */
    public static final ShipOptions DEFAULT = new ShipOptions(
            1024,
            32L << 20,
            Duration.ofMillis(50),
            Duration.ofSeconds(2),
            Duration.ofSeconds(20),
            Duration.ofMillis(50),
            Duration.ofSeconds(2),
            Duration.ofSeconds(10),
            Duration.ofMinutes(5));

    /** Returns a copy whose session age is capped at {@code age}, or at one second if that is longer. */
    public ShipOptions withMaxSessionAge(Duration age) {
        Duration second = Duration.ofSeconds(1);
        Duration wanted = age.compareTo(second) < 0 ? second : age;
        return new ShipOptions(
                batchFrames,
                inFlightBytes,
                pollInterval,
                heartbeat,
                callTimeout,
                initialBackoff,
                maxBackoff,
                retryInterval,
                wanted.compareTo(maxSessionAge) < 0 ? wanted : maxSessionAge);
    }

    public StorageClient.Options toClientOptions() {
        return new StorageClient.Options(callTimeout, callTimeout, inFlightBytes);
    }

    public ShipOptions {
        if (batchFrames < 1 || batchFrames > 2048) {
            throw new IllegalArgumentException("batchFrames is " + batchFrames + ", expected 1 to 2048");
        }
    }
}
