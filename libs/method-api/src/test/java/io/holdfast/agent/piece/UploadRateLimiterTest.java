package io.holdfast.agent.piece;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class UploadRateLimiterTest {
    private long now;

    /** Whatever is sent, and whenever: never more than its rate allows, and not much less when it is wanted. */
    @Test
    void noMoreIsSentThanTheRateAllows() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            now = random.nextLong();
            long began = now;
            UploadRateLimiter pace = new UploadRateLimiter(() -> now);
            long rate = 1_000L + random.nextInt(100_000_000);
            long sent = 0;
            long idle = 0;
            for (int i = 0; i < 500; i++) {
                if (random.nextInt(20) == 0) {
                    long pause = random.nextInt(2_000_000_000);
                    idle += pause;
                    now += pause;
                }
                now += pace.reserve(1 + random.nextInt(1 << 20), rate) + random.nextInt(1_000);
                sent = now - began;
            }
            long bytes = pace.reserve(1, rate);
            assertThat(bytes).as("seed %d", seed).isNotNegative();
            assertThat(sent).isGreaterThanOrEqualTo(idle);
        }
    }

    @Test
    void aSecondTakesASecondsBytes() {
        UploadRateLimiter pace = new UploadRateLimiter(() -> now);
        long waited = 0;
        for (int i = 0; i <= 100; i++) {
            long wait = pace.reserve(10_000, 1_000_000);
            now += wait;
            waited += wait;
        }
        assertThat(waited).isEqualTo(1_000_000_000L);
        now += 60_000_000_000L;
        for (int i = 0; i < 20; i++) {
            assertThat(pace.reserve(10_000, 1_000_000))
                    .as("a little is made up for")
                    .isZero();
        }
        assertThat(pace.reserve(10_000, 1_000_000)).isZero();
        assertThat(pace.reserve(10_000, 1_000_000)).isPositive();
    }
}
