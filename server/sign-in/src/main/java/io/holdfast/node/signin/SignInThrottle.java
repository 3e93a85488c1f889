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
    static final int FREE = 5;

    private static final int FREE_FOR_ALL_NAMES = 30;
    private static final int MOST_WAITING = 64;
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final FailedAttemptCounter byName = new FailedAttemptCounter(FREE);
    private final FailedAttemptCounter bySource = new FailedAttemptCounter(FREE_FOR_ALL_NAMES);
    private final FairQueue<CompletableFuture<Boolean>> line = new FairQueue<>();
    private final InstantSource clock;
    private boolean isHashing;

    SignInThrottle(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Returns an address's throttling key: two enclosing networks, then the address. For IPv6 that is its /64, since each user
     * has one.
     */
    static String source(InetAddress address) {
        byte[] bytes = address.getAddress();
        int own = Math.min(bytes.length, 8);
        return IntStream.rangeClosed(own - 2, own)
                .mapToObj(length -> HexFormat.of().formatHex(bytes, 0, length))
                .collect(Collectors.joining("/"));
    }

    private static List<String> path(String source) {
        return List.of(((source.contains("/") ? "new/" : "known/") + source).split("/", -1));
    }

    /**
     * Runs a password check, which returns empty for a wrong password.
     *
     * @throws SignInDeniedException if the attempt is throttled, and was not run
     */
    <T> Optional<T> attempt(String source, String name, Supplier<Optional<T>> guess)
            throws SignInDeniedException {
        String both = source + " " + name;
        begin(source, both);
        Optional<T> result = inTurn(path(source), guess);
        if (result.isPresent()) {
            byName.forget(both);
            bySource.takeBack(source);
            synchronized (this) {
                line.forgive(path(source));
            }
        }
        return result;
    }

    /** Throws if an attempt from this source would have to wait. Counts no attempt. */
    void requireTurn(String source, String name) throws SignInDeniedException {
        var _ = byName.wrong(source + " " + name, clock.instant());
        var _ = bySource.wrong(source, clock.instant());
    }

    private synchronized void begin(String source, String both) throws SignInDeniedException {
        var _ = byName.begin(both, clock.instant());
        try {
            var _ = bySource.begin(source, clock.instant());
        } catch (SignInDeniedException e) {
            byName.takeBack(both);
            throw e;
        }
    }

    /** Runs Argon2id work for a signed-in user, through the same queue. */
    <T> T hash(Supplier<T> work) throws SignInDeniedException {
        return inTurn(path("signed in"), work);
    }

    private <T> T inTurn(List<String> path, Supplier<T> work) throws SignInDeniedException {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        synchronized (this) {
            line.add(turn, path);
            if (!isHashing) {
                handOn();
            } else if (line.size() > MOST_WAITING) {
                line.ofLargest().complete(false);
            }
        }
        if (!turn.completeOnTimeout(false, PATIENCE.toSeconds(), TimeUnit.SECONDS).join()) {
            throw new SignInDeniedException(
                    "Too many sign-ins at this node right now. Try again, or at another node.",
                    true);
        }
        try {
            return work.get();
        } finally {
            handOn();
        }
    }

    /** Gives the turn to the next waiter, skipping those that have timed out. */
    private synchronized void handOn() {
        isHashing = false;
        while (!isHashing && line.size() > 0) {
            isHashing = line.next().complete(true);
        }
    }
}
