package io.holdfast.web.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TurnsTest {
    @Test
    void whoAsksTooMuchAtOnceHoldsUpNobodyElse() {
        Turns turns = new Turns(Duration.ZERO);
        List<Turns.Turn> held = Stream.generate(() -> turns.take("ada")).limit(Turns.EACH).toList();
        assertThatThrownBy(() -> turns.take("ada")).hasMessageContaining("requests of yours");
        turns.take("bob").close();
        held.getFirst().close();
        turns.take("ada").close();
    }
}
