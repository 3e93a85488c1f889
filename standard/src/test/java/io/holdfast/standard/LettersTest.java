package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The JDK would take hours for this word. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LettersTest {
    private static final String DIGITS = "1".repeat(1_000_000);
    private static final String WORD = "ÄΣ" + DIGITS + "Σ";

    @Test
    void aLongWordWithSigmasIsLowered() {
        assertThat(Letters.lower(WORD)).isEqualTo("äσ" + DIGITS + "σ");
    }

    @Test
    void aLongWordWithSigmasIsRefusedAsAHost() {
        assertThatThrownBy(() -> HostNames.canonical(WORD, "host", "", 0)).hasMessageContaining("1 to 253 characters");
    }
}
