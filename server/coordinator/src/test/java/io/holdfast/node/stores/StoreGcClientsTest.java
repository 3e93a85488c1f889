package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.storage.service.GcClient;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StoreGcClientsTest {
    /** A false storage answered each order with three megabytes, and the leader wrote them into the log. */
    @Test
    void whatAStoreSaysOfItsWorkIsCutBeforeItIsWrittenDown() {
        UUID run = UUID.randomUUID();
        String large = "x\ny".repeat(1_000_000);
        GcClient.Work brief =
                StoreGcClients.truncate(new GcClient.Work(run, large, Collections.nCopies(10_000, large), -1, -1));
        assertThat(brief.run()).isEqualTo(run);
        assertThat(brief.frames()).isPositive();
        assertThat(brief.bytes()).isPositive();
        assertThat(brief.outcome()).doesNotContain("\n").hasSizeLessThan(400);
        assertThat(String.join("", brief.reasons())).doesNotContain("\n").hasSizeLessThan(8_000);

        var single = new GcClient.Work(run, "FAILED", List.of(large), 0, 0);
        assertThat(StoreGcClients.truncate(single).reasons().getFirst())
                .doesNotContain("\n")
                .hasSizeBetween(2_000, 2_100);

        var usual = new GcClient.Work(run, "WAITS", List.of("pinned by a job"), 3, 4);
        assertThat(StoreGcClients.truncate(usual)).isEqualTo(usual);
    }
}
