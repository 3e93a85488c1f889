package io.holdfast.node.vaults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class VaultPacerTest {
    @Test
    void aPauseBuysOneSecondOfTheRateAtMost() {
        VaultPacer pacer = new VaultPacer(Optional.of(1_000_000L), () -> false);
        long later = System.nanoTime() + Duration.ofHours(1).toNanos();
        assertThat(pacer.reserve(8_000_000, later)).isEqualTo(Duration.ofSeconds(7));
        assertThat(pacer.reserve(2_000_000, later)).isEqualTo(Duration.ofSeconds(9));
        assertThat(new VaultPacer(Optional.empty(), () -> false).reserve(8_000_000, later))
                .isZero();
    }
}
