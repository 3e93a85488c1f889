package io.holdfast.node.signin;

import io.holdfast.web.page.SignInDeniedException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Throttles password guessing without slowing other users. Failures count against their origin, never against a name alone;
 * otherwise an attacker could lock the operator out during a disaster.
 *
 * <p>One password is hashed at a time, which bounds memory and processor. Known browsers take turns with all others, and those by
 * network and then by address; a right password does not count as a turn. Thread-safe; blocks.
 */
final class SignInThrottle {
    /** The failures that one source may have for one name before it has to wait. */
    static final int FREE_ATTEMPTS = 5;

    private static final int FREE_ATTEMPTS_PER_SOURCE = 30;
    private static final int MAX_WAITING = 64;
    private static final Duration QUEUE_TIMEOUT = Duration.ofSeconds(20);

    private final FailedAttemptCounter attemptsBySourceAndName = new FailedAttemptCounter(FREE_ATTEMPTS);
    private final FailedAttemptCounter attemptsBySource = new FailedAttemptCounter(FREE_ATTEMPTS_PER_SOURCE);
    private final FairQueue<CompletableFuture<Boolean>> hashQueue = new FairQueue<>();
    private final InstantSource clock;
    private boolean isHashing;

    SignInThrottle(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Returns an address's throttling key: two enclosing networks, then the address. For IPv6 that is its /64, since each user
     * has one.
     */
    static String sourceKey(InetAddress address) {
        byte[] bytes = address.getAddress();
        int own = Math.min(bytes.length, 8);
        return IntStream.rangeClosed(own - 2, own)
                .mapToObj(length -> HexFormat.of().formatHex(bytes, 0, length))
                .collect(Collectors.joining("/"));
    }

    private static List<String> queuePath(String source) {
        return List.of(((source.contains("/") ? "new/" : "known/") + source).split("/", -1));
    }

    /**
     * Runs a password check, which returns empty for a wrong password.
     *
     * @throws SignInDeniedException if the attempt is throttled, and was not run
     */
    <T> Optional<T> attempt(String source, String name, Supplier<Optional<T>> passwordCheck)
            throws SignInDeniedException {
        String sourceAndName = source + " " + name;
        beginAttempt(source, sourceAndName);
        Optional<T> result = runQueued(queuePath(source), passwordCheck);
        if (result.isPresent()) {
            attemptsBySourceAndName.reset(sourceAndName);
            attemptsBySource.undoAttempt(source);
            synchronized (this) {
                hashQueue.forgetLastTurn(queuePath(source));
            }
        }
        return result;
    }

    /** Throws if an attempt from this source would have to wait. Counts no attempt. */
    void checkAllowed(String source, String name) throws SignInDeniedException {
        var _ = attemptsBySourceAndName.checkAllowed(source + " " + name, clock.instant());
        var _ = attemptsBySource.checkAllowed(source, clock.instant());
    }

    private synchronized void beginAttempt(String source, String sourceAndName) throws SignInDeniedException {
        var _ = attemptsBySourceAndName.beginAttempt(sourceAndName, clock.instant());
        try {
            var _ = attemptsBySource.beginAttempt(source, clock.instant());
        } catch (SignInDeniedException e) {
            attemptsBySourceAndName.undoAttempt(sourceAndName);
            throw e;
        }
    }

    /** Runs Argon2id work for a signed-in user, through the same queue. */
    <T> T runHash(Supplier<T> work) throws SignInDeniedException {
        return runQueued(queuePath("signed in"), work);
    }

    private <T> T runQueued(List<String> path, Supplier<T> work) throws SignInDeniedException {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        synchronized (this) {
            hashQueue.add(turn, path);
            if (!isHashing) {
                wakeNextWaiter();
            } else if (hashQueue.size() > MAX_WAITING) {
                hashQueue.evictFromLargest().complete(false);
            }
        }
        if (!turn.completeOnTimeout(false, QUEUE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join()) {
            throw new SignInDeniedException(
                    "Too many sign-ins at this node right now. Try again, or at another node.", true);
        }
        try {
            return work.get();
        } finally {
            wakeNextWaiter();
        }
    }

    /** Gives the turn to the next waiter, skipping those that have timed out. */
    private synchronized void wakeNextWaiter() {
        isHashing = false;
        while (!isHashing && hashQueue.size() > 0) {
            isHashing = hashQueue.removeNext().complete(true);
        }
    }
}
