package io.holdfast.node.console.dr;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.SiteStatusBanner;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.PageFormat;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the pages say in each role. A site is written as the roles of its nodes: a star leads, a dash is silent. */
class DisasterPagesTest {
    private static final OutlookView WELL =
            new OutlookView(List.of(), 2, List.of(), 0, List.of(), List.of(), List.of(), Moment.of(7_000_000));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    local | local | ACTIVE*               | STANDBY       | active, in sync: good            | Ready to fail over to the DR site
                    local | local | AWAIT_CONFIRM ACTIVE* | STANDBY       | active, in sync: good            | Ready to fail over to the DR site
                    local | local | ACTIVE*               | STANDBY - -   | active, in sync: good            | Not ready to fail over to the DR site
                    local | local | ACTIVE*               | -             | active, silent: warn             | The DR site does not answer
                    local | local | ACTIVE*               | BOOT          | active, starting: warn           | DR is catching up
                    local | local | AWAIT_CONFIRM         | -             | waiting, silent: bad             | Local waits to hear from DR
                    local | local | DRAINING*             | STANDBY       | handing over, in sync: live      | The active site is being changed
                    dr    | local | ACTIVE - -            | STANDBY       | without a leader, standing by: bad | There is no leader at local
                    dr    | local | -                     | STANDBY       | silent, standing by: bad         | The local site does not answer
                    dr    | dr    | PROMOTING             | -             | taking over, lost: live          | The active site is being changed
                    dr    | dr    | ACTIVE*               | -             | active, lost: warn               | Running from the DR site since
                    dr    | dr    | ACTIVE*               | AWAIT_CONFIRM | active, starting: warn           | Local is back, and is being merged
                    local | dr    | ACTIVE*               | FENCED        | active, fenced: warn             | Local is back, and is being merged
                    local | dr    | -                     | FENCED        | silent, fenced: bad              | The DR site does not answer
                    local | dr    | ACTIVE*               | STANDBY       | active, in sync: good            | Local is back, and can take over again
                    """)
    void lineAndTitleFollowTheRolesThoughTheRecordSaysSync(
            String here, String owner, String active, String passive, String line, String title) {
        SiteStatusSummary sites = sites(here, owner, active, passive, 5);
        SiteStatusBanner shown = SiteStatusBanner.of(sites, 0);
        assertThat(sites.statusLabel(sites.active()) + ", " + sites.statusLabel(sites.passive()) + ": " + shown.tone())
                .isEqualTo(line);
        assertThat(shown.bar().isPresent()).isEqualTo(owner.equals("dr"));
        assertThat(page(sites, List.of(), List.of()).headline().title()).startsWith(title);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    dr    | local | -             | STANDBY | 29 | false
                    dr    | local | -             | STANDBY | 30 | true
                    local | dr    | -             | STANDBY | 30 | true
                    dr    | dr    | STANDBY       | -       | 30 | true
                    dr    | local | - ACTIVE      | STANDBY | 99 | false
                    local | local | ACTIVE*       | -       | 99 | false
                    local | local | AWAIT_CONFIRM | -       | 99 | false
                    local | dr    | -             | FENCED  | 99 | false
                    """)
    void onlyAStandbyUrgesATakeover(
            String here, String owner, String active, String passive, int silent, boolean urges) {
        assertThat(sites(here, owner, active, passive, silent).isTimeToTakeOver())
                .isEqualTo(urges);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    dr    | local | -       | STANDBY | ALLOWED     | false | LOST        | acme
                    dr    | local | -       | STANDBY | ALLOWED     | true  | LOST        | acme
                    dr    | local | ACTIVE* | STANDBY | ALLOWED     | false | ANSWERS     | acme
                    dr    | local | ACTIVE* | STANDBY | NEEDS_FORCE | true  | NEEDS_FORCE | force
                    local | dr    | -       | FENCED  | NEEDS_FORCE | false | NEEDS_FORCE | force
                    dr    | local | -       | BOOT    | REFUSED     | true  | REFUSED     | acme
                    dr    | local | -       | SEALING | REFUSED     | false | RUNNING     | acme
                    dr    | dr    | ACTIVE* | -       | REFUSED     | false | DONE        | acme
                    local | local | ACTIVE* | -       | REFUSED     | true  | NOTHING     | acme
                    """)
    void theTakeoverHasTheStateOfTheCluster(
            String here,
            String owner,
            String active,
            String passive,
            PreflightView.Verdict verdict,
            boolean insists,
            TakeoverPage.State state,
            String word) {
        PreflightView preflight = new PreflightView(
                "n",
                here,
                "",
                "",
                "",
                verdict,
                List.of(),
                List.of(),
                "SYNC",
                null,
                null,
                new LossLedgerView(null, null, false, List.of(), List.of()),
                List.of(),
                List.of(),
                List.of());
        TakeoverPage page = new TakeoverPage(
                sites(here, owner, active, passive, 40),
                new AnswerOrError<>(preflight, null),
                Optional.empty(),
                insists,
                false,
                List.of(),
                List.of());
        assertThat(page.state()).isEqualTo(state);
        assertThat(page.confirmationWord()).isEqualTo(word);
    }

    @Test
    void ofASilentSiteNobodySaysThatNothingIsLost() {
        assertThat(page(sites("dr", "local", "-", "STANDBY", 40), List.of(), List.of())
                        .readinessChecks()
                        .getLast()
                        .text())
                .startsWith("May be lost: what local did after");
    }

    @Test
    void aDeadOrDamagedStoreAtDrIsNoReadiness() {
        SiteStatusSummary sites = sites("local", "local", "ACTIVE*", "STANDBY", 0);
        for (String site : List.of("local", "dr")) {
            String title = site.equals("dr") ? "Not ready" : "Ready";
            assertThat(page(
                                    sites,
                                    List.of(new StatusView.Store(site, "h:1", false, -1, -1, -1, -1, null, null, null)),
                                    List.of())
                            .headline()
                            .title())
                    .startsWith(title);
            assertThat(page(sites, List.of(), List.of(new StatusView.Need("damage", "store of site " + site, "", "")))
                            .headline()
                            .title())
                    .startsWith(title);
        }
    }

    @Test
    void aCombinedCatalogCountsOnce() {
        assertThat(new CatalogsPage(
                                List.of(
                                        new StatusView.CatalogState("a", "local", "l:1", true, 200),
                                                new StatusView.CatalogState("a", "dr", "d:1", true, 500),
                                        new StatusView.CatalogState("b", "local", "l:2", true, 300),
                                                new StatusView.CatalogState("b", "dr", "d:1", true, 500)),
                                List.of())
                        .headline()
                        .title())
                .isEqualTo("The catalogs list 500 backups at each site");
    }

    @Test
    void aNumberIsDialledWithoutWhatIsForTheEye() {
        assertThat(TakeoverPage.phoneLink(new StandingView.Contact("x", "+49 (0)30 12-3")))
                .isEqualTo("tel:+4930123");
    }

    @Test
    @Timeout(60)
    void aSecondClickJoinsTheFirstAndARefusalCanBeTriedAgain() throws InterruptedException {
        BackgroundTask<String> task = new BackgroundTask<>();
        CompletableFuture<String> answer = new CompletableFuture<>();
        UUID first = task.startIfIdle(Instant.EPOCH, _ -> {
            throw new ApiException(ApiException.Kind.REFUSED, answer.join(), "");
        });
        assertThat(task.startIfIdle(Instant.EPOCH, _ -> "twice")).isEqualTo(first);
        answer.complete("no");
        Waits.await().until(() -> task.visibleRun("").isEmpty());
        assertThat(task.visibleRun(first.toString()).orElseThrow().error()).hasMessage("no");
        assertThat(task.startIfIdle(Instant.EPOCH, _ -> "again")).isNotEqualTo(first);
    }

    private static DrPage page(SiteStatusSummary sites, List<StatusView.Store> stores, List<StatusView.Need> needs) {
        return new DrPage(
                sites,
                new AnswerOrError<>(WELL, null),
                FailoverChecklists.readinessChecks(sites, WELL, stores, List.of(), needs),
                AnswerOrError.empty(),
                AnswerOrError.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                false,
                new WayHome(sites, AnswerOrError.empty(), needs));
    }

    static SiteStatusSummary sites(String here, String owner, String active, String passive, int silentSeconds) {
        boolean atDr = owner.equals("dr");
        return new SiteStatusSummary(new StandingView(
                "acme",
                "n",
                here,
                Moment.of(silentSeconds * 1_000_000L),
                "2." + owner,
                true,
                side(owner, active),
                side(atDr ? "local" : "dr", passive),
                atDr ? new StandingView.Change("FORCED", Moment.of(0), "ada") : null,
                true,
                0,
                false,
                false,
                false,
                0,
                0,
                null));
    }

    private static StandingView.Side side(String site, String roles) {
        return new StandingView.Side(
                site,
                Stream.of(roles.split(" ", -1))
                        .map(r -> new StandingView.Node(
                                "n", "h:8443", r.equals("-") ? null : r.replace("*", ""), r.endsWith("*")))
                        .toList(),
                roles.equals("-") ? Moment.of(0) : null,
                true,
                List.of());
    }

    @ParameterizedTest
    @CsvSource({"5, RETURNING", "30, PASSIVE_SILENT"})
    void theSiteThatHasJustHandedOverIsNotTakenForLost(int seconds, SiteStatusSummary.Phase phase) {
        var view = new StandingView(
                "acme",
                "n",
                "dr",
                Moment.of(seconds * 1_000_000L),
                "2.dr",
                true,
                side("dr", "ACTIVE*"),
                side("local", "-"),
                new StandingView.Change("PLANNED", Moment.of(0), "ada"),
                false,
                0,
                false,
                false,
                false,
                0,
                0,
                null);
        assertThat(new SiteStatusSummary(view).phase()).isEqualTo(phase);
    }

    @Test
    void aNodeThatHasRestartedStillGivesATimeForTheLoss() {
        var unheard =
                new StandingView.Side("local", side("local", "-").nodes(), Moment.of(90_000_000), false, List.of());
        var view = new StandingView(
                "acme",
                "n",
                "dr",
                Moment.of(99_000_000),
                "1.local",
                true,
                unheard,
                side("dr", "STANDBY"),
                null,
                true,
                0,
                false,
                false,
                false,
                0,
                0,
                null);
        assertThat(page(new SiteStatusSummary(view), List.of(), List.of())
                        .readinessChecks()
                        .getLast()
                        .text())
                .contains("after " + PageFormat.timestamp(WELL.lastJobEvent()));
    }
}
