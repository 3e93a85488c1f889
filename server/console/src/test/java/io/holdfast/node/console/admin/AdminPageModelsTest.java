package io.holdfast.node.console.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView.Need;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AdminPageModelsTest {
    @Test
    void filtersGoIntoLinkAndCommandAndNonsenseIntoNeither() {
        var asked = new AuditLogPage.Filters("ada", "a&b; rm", "", "7", "-1");
        assertThat(asked.linkBefore(51)).isEqualTo("/audit?who=ada&text=a%26b%3B%20rm&days=7&before=51");
        assertThat(asked.command()).isEqualTo("holdfast audit list --who ada --text 'a&b; rm' --since 7d");
        assertThat(asked.toAuditFilter(Instant.EPOCH.plus(Duration.ofDays(7))))
                .isEqualTo(new AuditApi.AuditFilter("ada", "a&b; rm", null, 0L, null, 50));
    }

    @Test
    void whatWasNotSeenIsNotCalledGood() {
        var whole = new AuditApi.AuditProof("l1", true, 1, "", List.of());
        var silent = new AuditApi.AuditProof("d1", false, 0, "", List.of("silent"));
        assertThat(AuditLogPage.verificationSummary(List.of(whole))).endsWith("at every node");
        assertThat(AuditLogPage.verificationSummary(List.of(whole, silent)))
                .endsWith("1 of 2 nodes; the rest is unknown");
        assertThat(AuditLogPage.verificationSummary(
                        List.of(silent, new AuditApi.AuditProof("l1", true, 1, "", List.of("changed")))))
                .endsWith("not intact");

        var good = new CertificateView("node/l1", "l1", "l1", Moment.of(1), false, null, null);
        var unseen = new CertificateView("node/d1", "d1", "d1", null, false, "silent", null);
        var ending = new CertificateView("operator/ada", "ada", "record", Moment.of(2), true, null, null);
        assertThat(KeysPage.of(List.of(good, unseen), _ -> List.of()).title()).endsWith("1 could not be checked");
        KeysPage all = KeysPage.of(List.of(good, unseen, ending), _ -> List.of());
        assertThat(all.title()).isEqualTo("1 certificate must be renewed");
        assertThat(all.certificates()).containsExactly(ending, unseen, good);
    }

    @Test
    void alertsSayWhenNobodyIsToldAndWhichOneFails() {
        assertThat(AlertsPage.of(List.of(), List.of(), Optional.of(List.of())).title())
                .endsWith("nobody would be notified");
        assertThat(AlertsPage.of(List.of(), List.of(), Optional.empty()).title())
                .isEqualTo("Nothing needs attention");
        AlertsPage page = AlertsPage.of(
                List.of(new Need("alert-fails", "alert ops2 at node l1", "no secret", "")),
                List.of(),
                Optional.of(Stream.of("ops", "ops2")
                        .map(n -> new ResourceView(
                                new UUID(1, 1), 1, "", "", n, "alert", Map.of("via", "slack"), null, Map.of()))
                        .toList()));
        assertThat(page.title()).isEqualTo("1 thing needs attention");
        assertThat(page.channels().orElseThrow())
                .extracting(AlertsPage.Channel::problem)
                .containsExactly("", "no secret");
    }

    @Test
    void settingsSayWhatTheLossOfASiteMeans() {
        assertThat(SettingsPage.title("NONE", false, "off")).contains("one site");
        assertThat(SettingsPage.title("SYNC", true, "off")).contains("refused", "is manual");
        assertThat(SettingsPage.title("SYNC", false, "protected-backups")).contains("continues", "loses no backup");
    }

    @Test
    void longListsComeInFifties() {
        List<Integer> all = IntStream.range(0, 120).boxed().toList();
        assertThat(ListSlice.of(all, "100").rows()).hasSize(20).startsWith(100);
        assertThat(ListSlice.of(all, "120").rows()).hasSize(50).startsWith(0);
    }
}
