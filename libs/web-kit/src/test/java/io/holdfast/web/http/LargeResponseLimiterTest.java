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
        List<LargeResponseLimiter.Permit> held =
                Stream.generate(() -> turns.take("ada")).limit(LargeResponseLimiter.EACH).toList();
        assertThatThrownBy(() -> turns.take("ada")).hasMessageContaining("requests of yours");
        turns.take("bob").close();
        held.getFirst().close();
        turns.take("ada").close();
    }
}
