package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ActionItemTest {
    private static final UUID ID = new UUID(1, 1);

    @Test
    void noCommandOptionOrStateIsLeftInWhatStatusSays() {
        List<Fact> facts =
                List.of(
                        new Fact.AtRisk("ASYNC", 1, 2, 3, 4, true, Optional.of(Site.DR)),
                        new Fact.NotShipped(2, 1, "db1", true),
                        new Fact.Fenced(Site.LOCAL, "2.dr", Site.DR),
                        new Fact.Returned(Site.LOCAL, 2),
                        new Fact.Suspended("db1", 1, Site.DR),
                        new Fact.PendingApproval(ID, "ada", "expire 1 data piece"));
        List<ActionItem> all =
                HealthChecks.evaluate(facts, 3_600_000_000L).stream().map(ActionItem::of).toList();

        assertThat(all)
                .hasSameSizeAs(facts)
                .allSatisfy(todo ->
                        assertThat(todo.text())
                                .doesNotContainPattern(
                                        "holdfast|--|[A-Z]{3}|epoch|piece|ack policy|\\dT\\d"));
        assertThat(all.getLast().page()).isEqualTo("/approvals/" + ID);
    }

    @Test
    void aStoppedRunLeadsToItsPage() {
        Need stopped =
                new Need("plan-stopped", "plan shop", "It has stopped", "holdfast plan runs " + ID);

        assertThat(ActionItem.of(stopped).page()).isEqualTo("/plans/runs/" + ID);
    }

    @Test
    void aFailedBackupLeadsToItsJobAndKeepsItsAgentsWords() {
        assertThat(
                        ActionItem.of(
                                new Need(
                                        "failed-backup",
                                        "client db1",
                                        "The one of 2026-13-45T00:00:00Z FAILED, \"fsck FAILED (--all)\"",
                                        "holdfast jobs " + ID)))
                .isEqualTo(
                        new ActionItem(
                                "The one of 2026-13-45T00:00:00Z failed, \"fsck FAILED (--all)\"",
                                "See why",
                                "/jobs/" + ID));
    }
}
