package io.holdfast.node.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView.Need;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AlertLineTest {
    @Test
    void theCommandThatLetsGarbageCollectionContinueIsNotCut() {
        String what = "Refused to mark. holdfast expire" + (" " + new UUID(1, 2)).repeat(30);
        assertThat(AlertLine.of(new Need("deletion-fails", "storage", what, "")).what())
                .isEqualTo(what);
        assertThat(AlertLine.of(new Need("failed-backup", "client a", what, "")).what())
                .hasSizeLessThan(510);
    }
}
