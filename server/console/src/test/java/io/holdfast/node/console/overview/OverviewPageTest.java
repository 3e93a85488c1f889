package io.holdfast.node.console.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.RehearsalReports;
import io.holdfast.node.console.ActionItem;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverviewPageTest {
    /** Clients: b is at both sites, l at one, n has no backup, r is retired. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    local | SYNC  | local dr store | bbr | 0 | All 2 clients can be restored at both sites
                    local | SYNC  | local dr store | bb  | 1 | All 2 clients can be restored at both sites, but 1 thing needs attention
                    local | SYNC  | local dr store | bln | 0 | 1 of 3 clients has its newest backup at both sites
                    local | SYNC  | local dr       | bb  | 0 | The storage at dr does not answer
                    local | SYNC  | local          | bb  | 0 | The DR site does not answer: new backups are at one site only
                    local | SYNC  | dr store       | bb  | 0 | The active site, local, does not answer
                    dr    | ASYNC | dr store       | bb  | 0 | The cluster runs from the DR site
                    dr    | ASYNC | dr store       | bb  | 2 | The cluster runs from the DR site, and 2 things need attention
                    local | NONE  | local store    | l   | 0 | Your client can be restored, from this one site only
                    local | NONE  | local store    | n   | 0 | No client has a backup yet
                    local | SYNC  | local dr store |     | 0 | Node l1 cannot report the clients' status
                    """)
    void theTitleSaysNoMoreThanIsKnown(
            String active, String replication, String answering, String clients, int needs, String title) {
        OverviewPage page = page(
                active,
                replication,
                answering,
                clients,
                Collections.nCopies(needs, new StatusView.Need("disk", "node l1", "It fills", "")),
                List.of());

        assertThat(page.title()).isEqualTo(title);
        assertThat(page.subtitle().equals("1 client has no backup to restore from."))
                .isEqualTo(clients != null && clients.contains("n"));
        assertThat(page.figures().getFirst().tone()).isEqualTo(answering.startsWith("local dr") ? "good" : "warn");
        assertThat(page.figures().stream().anyMatch(figure -> figure.value().equals("Not shown")))
                .as("that rehearsals are kept from this person, where there could be any")
                .isEqualTo(active.equals("local") && !replication.equals("NONE"));
    }

    @Test
    void theTopLinesNeverPassOverWhatStatusSays() {
        String all = "local dr store";
        assertThat(page("local", "SYNC", all, "b", List.of(), List.of("db1 may be outdated"))
                        .subtitle())
                .isEqualTo("db1 may be outdated.");
        assertThat(page("local", "SYNC", "dr store", "b", List.of(), List.of()).subtitle())
                .contains("cannot know");
        assertThat(page(
                                "local",
                                "SYNC",
                                all,
                                "b",
                                List.of(),
                                List.of("It is not locked. Next: holdfast policy set NAME --lock P7D"))
                        .notes())
                .containsExactly(new ActionItem("It is not locked", "Change a policy …", "/do/policy/set"));
        var stopped = new StatusView.Need("plan-stopped", "plan shop", "", "");
        assertThat(page("dr", "ASYNC", "dr store", "b", List.of(stopped), List.of())
                        .subtitle())
                .startsWith("The run of plan shop has stopped.");
    }

    private static OverviewPage page(
            String active,
            String replication,
            String answering,
            String clients,
            List<StatusView.Need> needs,
            List<String> notes) {
        StatusView status = new StatusView(
                needs,
                FakeNodeApi.CLUSTER,
                "acme",
                "p2-small",
                "l1",
                "local",
                "ACTIVE",
                active.equals("dr") ? "DR" : "NORMAL",
                "1." + active,
                active,
                FakeNodeApi.LINEAGE,
                "l1",
                replication,
                null,
                null,
                "availability",
                true,
                null,
                null,
                0,
                1,
                1,
                Stream.of("local", "dr")
                        .map(site -> new StatusView.Member(
                                site, site, "", answering.contains(site), "", false, null, 1, null, null))
                        .toList(),
                List.of(new StatusView.Store("dr", "", answering.contains("store"), 1, 1, 1, -1, null, null, null)),
                List.of(),
                List.of(),
                0,
                0,
                null,
                null,
                notes,
                List.of(),
                null,
                null,
                null,
                null);
        return new OverviewPage(
                status,
                Optional.ofNullable(clients)
                        .map(all -> new HistoryView(
                                null,
                                all.chars().mapToObj(OverviewPageTest::client).toList(),
                                List.of())),
                List.of(),
                List.of(),
                Optional.empty(),
                !notes.isEmpty(),
                List.of());
    }

    private static HistoryView.Client client(int is) {
        return new HistoryView.Client(
                FakeNodeApi.CLIENT,
                "db1",
                "",
                "",
                false,
                is == 'r',
                is == 'n' ? null : FakeNodeApi.NOON,
                is == 'b',
                null,
                1,
                0,
                1,
                null,
                Outcomes.NONE,
                Outcomes.NONE,
                Outcomes.NONE,
                "",
                null,
                null);
    }

    @Test
    void aRehearsalThatRestoredNothingSaysSo() {
        RehearsalView report = FakeNodeApi.rehearsal();
        Resource stored = new RehearsalResource("r", "GAPS", ApiJson.print(report), "text").toResource(report.id());
        OverviewPage.Figure figure = OverviewPage.rehearsalFigure(
                RehearsalReports.inShort(Stream.of(stored)).getFirst());
        assertThat(figure.note()).endsWith("1 of 2 clients could be backed up there, 0 were restored");
        assertThat(figure.tone()).isEqualTo("warn");
    }

    @Test
    void silentAgentsDoNotHideRansomware() {
        List<StatusView.Need> needs = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            needs.add(new StatusView.Need("agent-silent", "client c" + i, "silent " + i, ""));
        }
        needs.add(new StatusView.Need("failed-backup", "client a", "failure", ""));
        needs.add(new StatusView.Need("suspect-backup", "client z", "ransomware", ""));

        assertThat(OverviewPage.groupProblems(needs))
                .extracting(line -> line.item().text() + " " + line.critical() + " " + line.similarCount())
                .containsExactly("ransomware true 0", "failure true 0", "silent 0 false 11");
    }
}
