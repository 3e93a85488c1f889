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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ActionItemTest {
    private static final UUID ID = new UUID(1, 1);

    @Test
    void noCommandOptionOrStateIsLeftInWhatStatusSays() {
        List<Fact> facts = List.of(
                new Fact.AtRisk("ASYNC", 1, 2, 3, 4, true, Optional.of(Site.DR)),
                new Fact.NotShipped(2, 1, "db1", true),
                new Fact.Fenced(Site.LOCAL, "2.dr", Site.DR),
                new Fact.Returned(Site.LOCAL, 2),
                new Fact.Suspended("db1", 1, Site.DR),
                new Fact.PendingApproval(ID, "ada", "expire 1 data piece"));
        List<ActionItem> all = HealthChecks.evaluate(facts, 3_600_000_000L).stream()
                .map(ActionItem::of)
                .toList();

        assertThat(all)
                .hasSameSizeAs(facts)
                .allSatisfy(todo -> assertThat(todo.text())
                        .doesNotContainPattern("holdfast|--|[A-Z]{3}|epoch|piece|ack policy|\\dT\\d"));
        assertThat(all.getLast().page()).isEqualTo("/approvals/" + ID);
    }

    @Test
    void aStoppedRunLeadsToItsPage() {
        Need stopped = new Need("plan-stopped", "plan shop", "It has stopped", "holdfast plan runs " + ID);

        assertThat(ActionItem.of(stopped).page()).isEqualTo("/plans/runs/" + ID);
    }

    @Test
    void aFailedBackupLeadsToItsJobAndKeepsItsAgentsWords() {
        assertThat(ActionItem.of(new Need(
                        "failed-backup",
                        "client db1",
                        "The one of 2026-13-45T00:00:00Z FAILED, \"fsck FAILED (--all)\"",
                        "holdfast jobs " + ID)))
                .isEqualTo(new ActionItem(
                        "The one of 2026-13-45T00:00:00Z failed, \"fsck FAILED (--all)\"", "See why", "/jobs/" + ID));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    key-waits        | site dr               | holdfast key release                           | /do/key/release
                    orphaned         | owner a b             | holdfast owner set 'a b' --person USER         | /do/owner/set?0=a%20b
                    warm-stopped     | client db1            | holdfast client warm db1 --overwrite --dry-run | /do/client/warm?0=db1&overwrite=true&dry-run=true
                    not-pushed       | method m at site dr   | holdfast method show m                         | /do/method/show?0=m
                    group-incomplete | group north           | holdfast group restores 7                      | /do/group/restores?0=7
                    certificate      | client db1            | holdfast client enrol db1                      | /do/client/enrol?0=db1
                    clock            | expiry at node l1     | holdfast retention confirm-clock               | /do/retention/confirm-clock
                    clock            | node l1               | timedatectl set-ntp true                       | /cluster
                    alert-fails      | alert ops at node l1  | holdfast alert test ops                        | /alerts/channel?alert=ops
                    unreachable      | catalog h:1           | holdfast catalog list                          | /catalogs
                    plan-test        | plan shop             | holdfast plan runs 7                           | /plans/runs/7
                    plan-test        | plan shop             | holdfast status                                | /plans
                    """)
    void aProblemLeadsToWhereItIsMended(String kind, String subject, String next, String page) {
        assertThat(ActionItem.of(new Need(kind, subject, "", next)).page()).isEqualTo(page);
    }

    @Test
    void aRefusalForAnUnsignedReportLeadsToIt() {
        assertThat(CommandLink.lastIn("Review and sign it: holdfast reconcile").map(CommandLink::page))
                .hasValue("/dr#report");
        assertThat(CommandLink.lastIn("Run holdfast init here.")).isEmpty();
    }

    @Test
    void oneChangeIsNotCountedAsMany() {
        assertThat(HealthChecks.evaluate(List.of(new Fact.Returned(Site.LOCAL, 1)), 0)
                        .getFirst()
                        .what())
                .contains("1 changed resource;");
    }
}
