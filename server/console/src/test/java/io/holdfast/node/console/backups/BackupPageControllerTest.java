package io.holdfast.node.console.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobSearchApi.Sample;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.ParsedClientCache;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.Permission;
import io.holdfast.web.model.DailyStatusChart;
import io.holdfast.web.model.JobLabels;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupPageControllerTest {
    private static Row job(String outcome, String message) {
        return new Row(
                new UUID(1, 1),
                "backup",
                "full",
                "db1",
                outcome,
                Moment.of(0),
                message,
                0,
                new JobView.Progress("send", 1, 0, 0, 0, 0, 0, 0, 0, 1, 60, null),
                0.25);
    }

    private static JobPage page(Row job, Sample... samples) {
        return new JobPage(
                new JobSearchApi.Course(job, 0, List.of(samples)),
                new AnswerOrError<>(null, null),
                true,
                Permission.RESTORE::equals);
    }

    @Test
    void aRunningJobSaysHowFarAndHowFast() {
        JobPage page =
                page(job("running", ""), new Sample(0, 0, 0), new Sample(2000, 5_000_000, 0), new Sample(3000, 0, 0));
        assertThat(JobLabels.note(page.job())).isEqualTo("About 25 %, 3 min left");
        assertThat(page.speeds())
                .as("an agent that begins anew is not slower than 0")
                .containsExactly(2.5, 0.0);
        assertThat(page.canBeCancelled()).as("by who may only restore").isFalse();
    }

    @Test
    void onlyWhatIsReachedIsTicked() {
        assertThat(page(job("one-site", "")).steps())
                .extracting(JobPage.Step::tone)
                .containsExactly("good", "good", "good", "wait");
        JobPage failed = page(job("failed", "The agent did not answer for 30 s"));
        assertThat(failed.steps()).extracting(JobPage.Step::tone).containsExactly("good", "bad");
        assertThat(failed.failureHint().orElseThrow().command()).contains("holdfast-agent@");
        assertThat(page(job("failed", "Permission denied"))
                        .failureHint()
                        .orElseThrow()
                        .command())
                .contains("holdfast-agent@");
        assertThat(page(job("failed", "Something new")).failureHint()).isEmpty();
    }

    @Test
    void aJobThatFailedAtOnceSendsNobodyToLookForItsLines() {
        assertThat(page(job("failed", "Source /srv does not exist")).emptyLogMessage())
                .doesNotContain("keeps them", "without a warning");
    }

    @Test
    void aFileNameMakesNoSecondLine() {
        assertThat(JobPage.truncatedLine(new JobView.LogLine("WARNING", "a\nERROR b", "gone")))
                .isEqualTo("WARNING a?ERROR b: gone\n");
    }

    @Test
    void aFilterKeepsTheOthersAndBeginsAtTheTop() {
        ListFilters query = new ListFilters("/jobs", Map.of("q", "a&b", "skip", "50", "days", "-1", "kind", ""));
        assertThat(query.linkWith("days", 7)).isEqualTo("/jobs?days=7&q=a%26b");
        assertThat(query.number("days", 1, 30)).isOne();
    }

    @Test
    void aTitleClaimsNothingOfForgottenJobs() {
        var found = new JobSearchApi.Found(List.of(), 0, Map.of("done", 3), List.of(), Moment.of(0));
        assertThat(new JobsPage(new ListFilters("/jobs", Map.of("days", "30")), found).title())
                .startsWith("No job failed since ");
    }

    @Test
    void theTitleAndTheFilterCountTheSameClients() {
        List<HistoryView.Client> clients = List.of(
                client("failing", false, "Its backup has failed"),
                client("new", false, null),
                client("retired", true, "Its backup has failed"),
                client("removed", false, "Its backup has failed"));
        Map<String, ResourceView> resources = new HashMap<>();
        for (String name : List.of("failing", "new", "retired")) {
            resources.put(name, new ResourceView(new UUID(1, 1), 1, "", "", name, "client", Map.of(), null, Map.of()));
        }
        ClientsPage page = new ClientsPage(
                new ListFilters("/clients", Map.of()),
                new HistoryView(null, clients, List.of()),
                resources,
                new ParsedClientCache(),
                true,
                Map.of());

        assertThat(page.title()).isEqualTo("1 of 2 clients needs attention");
        assertThat(page.matchingClients("attention")).containsExactly(clients.getFirst());
        assertThat(page.matchingClients("unprotected")).isEqualTo(clients.subList(0, 2));
    }

    private static HistoryView.Client client(String name, boolean retired, String trouble) {
        return new HistoryView.Client(
                new UUID(1, 1),
                name,
                "g",
                "p",
                false,
                retired,
                null,
                false,
                trouble,
                0,
                0,
                0,
                null,
                null,
                null,
                null,
                "",
                null,
                null);
    }

    @Test
    void aStripSaysWhatItDraws() {
        assertThat(DailyStatusChart.label("bmb")).isEqualTo("Last 3 days: 2 copied to both sites, 1 missed");
        assertThat(DailyStatusChart.Day.BOTH.svgPath("bmb")).isEqualTo("M0 0h4v18h-4zM12 0h4v18h-4z");
    }

    @ParameterizedTest
    @CsvSource({
        "true, true, 2, 0, can be restored",
        "true, false, 2, 1, only older backups",
        "false, false, 2, 0, no good backup",
        "true, false, 2, 2, no backup at both sites",
        "false, false, -1, -1, unknown"
    })
    void onlyAGoodBackupAtBothSitesIsCalledRestorable(
            boolean hasGood, boolean atBoth, long points, long atOneSite, String impact) {
        UUID id = new UUID(1, 1);
        var client = new HistoryView.Client(
                id,
                "db1",
                "g",
                "p",
                false,
                false,
                hasGood ? Moment.of(1) : null,
                atBoth,
                null,
                points,
                atOneSite,
                0,
                null,
                null,
                null,
                null,
                "",
                null,
                null);
        var resource = EditableResourceType.CLIENT.toResource(
                id,
                "db1",
                Map.of("address", "db1:3456", "source", "/etc", "owner", "ada", "group", "g"),
                "",
                Optional.empty());
        var page = new ClientsPage(
                new ListFilters("/clients", Map.of()),
                new HistoryView(null, List.of(client), List.of()),
                Map.of("db1", ResourceView.of(resource, 1)),
                new ParsedClientCache(),
                true,
                Map.of());
        assertThat(page.siteLossImpact(client)).isEqualTo(impact);
    }
}
