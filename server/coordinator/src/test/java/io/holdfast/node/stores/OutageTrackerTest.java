package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OutageTrackerTest {
    private static final Map<Endpoint, Site> TYPO = Map.of(Endpoint.of("10.50.4.9", 3456), Site.DR);
    private static final long MINUTE = 60_000_000;

    private final OutageTracker outages = new OutageTracker("storage");

    private List<Need> after(Map<Endpoint, Site> silent, long nowMicros) {
        outages.update(silent, nowMicros);
        return HealthChecks.evaluate(List.copyOf(outages.facts()), nowMicros);
    }

    @Test
    void aStorageThatStaysSilentNeedsSomebodyUntilItAnswers() {
        assertThat(after(TYPO, 0)).as("a hiccup").isEmpty();
        assertThat(after(TYPO, MINUTE).getFirst().line())
                .contains("storage 10.50.4.9:3456 of site dr", "holdfast replication list");
        assertThat(after(Map.of(), 2 * MINUTE)).isEmpty();
        assertThat(after(TYPO, 3 * MINUTE)).as("counted anew").isEmpty();
    }
}
