package io.holdfast.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AdmissionTest {
    @Test
    void asManyGetInAsThereArePlaces() {
        Admission door = new Admission(2);
        assertThat(door.enter()).isTrue();
        assertThat(door.enter()).isTrue();
        assertThat(door.enter()).isFalse();
        assertThat(door.enter()).isFalse();
        door.leave();
        assertThat(door.enter()).isTrue();
        assertThat(door.enter()).isFalse();
    }

    @Test
    void filesAndMemoryAreLeftForTheRest() {
        assertThat(Admission.most(1_024, 8L << 30)).isEqualTo(512);
        assertThat(Admission.most(1 << 20, 256L << 20)).isEqualTo(4_096);
        assertThat(Admission.most(10, 1)).isEqualTo(64);
    }
}
