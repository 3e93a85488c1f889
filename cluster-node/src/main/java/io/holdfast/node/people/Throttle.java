package io.holdfast.node.people;

import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Slows down who guesses passwords, and nobody else. Wrong tries count against where they come from, never against a name alone:
 * else a stranger could lock the operator out on the day of a disaster.
 *
 * <p>One password is hashed at a time, which bounds memory and processor. Sources that were wrong more than twice, or whose network often was, queue among themselves
 * first, so at most one of them stands before anybody else. Thread-safe; blocks.
 */
final class Throttle {
    /** Wrong tries of one source at one name before it has to wait. */
    static final int FREE = 5;

    private static final int FREE_FOR_ALL_NAMES = 30;
    private static final int SLIPS = 2;
    private static final int SLIPS_OF_NETWORK = 16;
    private static final int MOST_WAITING = 64;
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final Tries byName = new Tries(FREE);
    private final Tries bySource = new Tries(FREE_FOR_ALL_NAMES);
    private final Tries byNetwork = new Tries(Integer.MAX_VALUE);
    private final Semaphore hashing = new Semaphore(1, true);
    private final Semaphore suspects = new Semaphore(1, true);
    private final InstantSource clock;

    Throttle(InstantSource clock) {
        this.clock = clock;
    }

    /** The source of an address: of IPv6 its network, since everybody has a whole one. Before the slash stands its /16, or /48. */
    static String source(InetAddress address) {
        byte[] bytes = address.getAddress();
        int wider = bytes.length == Integer.BYTES ? 2 : 6;
        return HexFormat.of().formatHex(bytes, 0, wider)
                + "/"
                + HexFormat.of().formatHex(bytes, wider, wider + 2);
    }

    /** Tries a password; {@code guess} is empty for a wrong one. @throws Denied when it was not tried */
    <T> Optional<T> attempt(String source, String name, Supplier<Optional<T>> guess) throws Denied {
        String both = source + " " + name;
        String network = source.split("/", -1)[0]; // a known browser is one by itself
        boolean slips = begin(source, both) > SLIPS;
        boolean suspect = byNetwork.begin(network, clock.instant()) > SLIPS_OF_NETWORK || slips;
        if (suspect) {
            enter(suspects);
        }
        try {
            Optional<T> result = hash(guess);
            if (result.isPresent()) {
                byName.forget(both);
                bySource.takeBack(source);
                byNetwork.takeBack(network);
            }
            return result;
        } finally {
            if (suspect) {
                suspects.release();
            }
        }
    }

    /** Counts nothing. @throws Denied when this source would have to wait */
    void requireTurn(String source, String name) throws Denied {
        var _ = byName.wrong(source + " " + name, clock.instant());
        var _ = bySource.wrong(source, clock.instant());
    }

    private synchronized int begin(String source, String both) throws Denied {
        var _ = byName.begin(both, clock.instant());
        try {
            return bySource.begin(source, clock.instant());
        } catch (Denied e) {
            byName.takeBack(both);
            throw e;
        }
    }

    /** Does work with Argon2id when it is its turn. */
    <T> T hash(Supplier<T> work) throws Denied {
        enter(hashing);
        try {
            return work.get();
        } finally {
            hashing.release();
        }
    }

    private static void enter(Semaphore queue) throws Denied {
        try {
            if (queue.getQueueLength() < MOST_WAITING
                    && queue.tryAcquire(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new Denied(
                "Too many sign in at this node right now. Try again, or at another node.", true);
    }
}
