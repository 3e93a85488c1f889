package io.holdfast.node.signin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.Waits;
import io.holdfast.web.page.SignInDeniedException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SignInThrottleTest {
    private Instant now = Instant.EPOCH;
    private final SignInThrottle throttle = new SignInThrottle(() -> now);

    private boolean isJudged(String source, String name) {
        try {
            return throttle.attempt(source, name, Optional::empty).isEmpty();
        } catch (SignInDeniedException e) {
            return false;
        }
    }

    @Test
    void ofAThousandWrongPasswordsFewAreJudgedAndTheOwnerGetsIn() throws SignInDeniedException {
        int judged = 0;
        for (int i = 0; i < 1_000; i++) {
            judged += isJudged("thief", "ada") ? 1 : 0;
            now = now.plusSeconds(1);
        }
        assertThat(judged).isEqualTo(11);
        assertThat(throttle.attempt("desk", "ada", () -> Optional.of("in"))).contains("in");
        assertThat(isJudged("thief", "bob")).as("a neighbour at that address").isTrue();
    }

    @Test
    void askingForItsTurnCountsNothing() throws SignInDeniedException {
        for (int i = 0; i < SignInThrottle.FREE_ATTEMPTS; i++) {
            throttle.checkAllowed("thief", "ada");
            assertThat(isJudged("thief", "ada")).isTrue();
        }
        assertThatThrownBy(() -> throttle.checkAllowed("thief", "ada")).isInstanceOf(SignInDeniedException.class);
    }

    @Test
    void manyNamesAndAnOwnAccountGainNothing() throws SignInDeniedException {
        for (int i = 0; i < 30; i++) {
            assertThat(throttle.attempt("thief", "eve", () -> Optional.of("in")))
                    .isPresent();
            assertThat(isJudged("thief", "user" + i)).isTrue();
        }
        assertThat(isJudged("thief", "ada")).isFalse();
        now = now.plus(Duration.ofHours(2));
        assertThat(isJudged("thief", "ada")).isTrue();
    }

    @Test
    void whoWasNeverWrongPassesThoseWhoWere() throws InterruptedException {
        Stream.of("a", "b", "c")
                .forEach(source -> IntStream.range(0, 3)
                        .forEach(_ -> assertThat(isJudged(source, "ada")).isTrue()));
        assertThat(judged(List.of("a", "b", "c", "desk"))).containsExactly("a", "desk", "b", "c");
    }

    @Test
    void everNewAddressesOfOneNetworkAreNotNeverWrong() throws InterruptedException {
        IntFunction<String> his = n -> SignInThrottle.sourceKey(InetAddress.ofLiteral("10.7.1." + n));
        IntStream.range(0, 20)
                .forEach(n -> assertThat(isJudged(his.apply(n), "ada")).isTrue());
        String near = SignInThrottle.sourceKey(InetAddress.ofLiteral("10.7.2.1"));
        String far = SignInThrottle.sourceKey(InetAddress.ofLiteral("10.8.0.1"));
        assertThat(judged(List.of(his.apply(21), his.apply(22), near, far, "a known browser")))
                .containsExactly(his.apply(21), "a known browser", far, near, his.apply(22));
    }

    /** In which order those are judged who come one after the other, while the first is. */
    private List<String> judged(List<String> sources) throws InterruptedException {
        List<String> order = new CopyOnWriteArrayList<>();
        Semaphore go = new Semaphore(0);
        List<Thread> threads = new ArrayList<>();
        for (String source : sources) {
            Thread thread = Thread.ofPlatform()
                    .start(new java.util.concurrent.FutureTask<>(() -> throttle.attempt(source, "ada", () -> {
                        go.acquireUninterruptibly();
                        order.add(source);
                        return Optional.empty();
                    })));
            Waits.await()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> !thread.isAlive() || LockSupport.getBlocker(thread) != null);
            threads.add(thread);
        }
        go.release(threads.size());
        for (Thread thread : threads) {
            thread.join();
        }
        return order;
    }

    @Test
    void aNetworkOfIpv6IsOneSource() {
        assertThat(SignInThrottle.sourceKey(InetAddress.ofLiteral("2001:db8::1")))
                .isEqualTo(SignInThrottle.sourceKey(InetAddress.ofLiteral("2001:db8::ffff:2")))
                .isNotEqualTo(SignInThrottle.sourceKey(InetAddress.ofLiteral("2001:db8:0:1::1")));
    }
}
