package io.holdfast.web.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LargeResponseLimiterTest {
    @Test
    void whoAsksTooMuchAtOnceHoldsUpNobodyElse() {
        LargeResponseLimiter turns = new LargeResponseLimiter(Duration.ZERO);
        List<LargeResponseLimiter.Permit> held = Stream.generate(() -> turns.acquire("ada"))
                .limit(LargeResponseLimiter.MAX_REQUESTS_PER_USER)
                .toList();
        assertThatThrownBy(() -> turns.acquire("ada")).hasMessageContaining("requests of yours");
        turns.acquire("bob").close();
        held.getFirst().close();
        turns.acquire("ada").close();
    }
}
