package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.Measure;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanPlace;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.restore.RestoreDestinationPage;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Rights;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestoreSelection;
import io.holdfast.web.page.PageFormat;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the pages show and offer, in states that a fake node is told to have. */
@Tag("slow")
class ConsolePagesTest extends HostedConsole {
    private static final UUID ID = FakeNodeApi.JOB;
    private static final String WHERE = "piece=" + FakeNodeApi.PIECE + "&folder=/home";

    @BeforeAll
    static void addClients() {
        addClient(FakeNodeApi.CLIENT, "crit", Map.of());
        addClient(new UUID(3, 4), "web", Map.of());
        addClient(new UUID(3, 5), "old", Map.of("retired", "true"));
    }

    private static void addClient(UUID id, String name, Map<String, String> more) {
        Map<String, String> fields = new HashMap<>(more);
        fields.putAll(Map.of("address", name + ":3456", "source", "/home", "owner", "ada", "group", "standard"));
        node.api.resources.add(
                ResourceView.of(EditableResourceType.CLIENT.toResource(id, name, fields, "", Optional.empty()), 1));
    }

    private static String page(String path) throws Exception {
        HttpResponse<String> answer = get(ADMIN, path);
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return answer.body().replace("&amp;", "&");
    }

    private static HttpResponse<String> send(String path, String form) throws Exception {
        return http.send(
                request(ADMIN, path)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(HttpRequest.BodyPublishers.ofString("csrf=token-" + ADMIN + "&" + form))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** The outcome of each first request is unknown, which must not lead to a second. */
    @Test
    void everyFormThatIsSentTwiceIsCarriedOutOnce() throws Exception {
        frozenTime = Instant.now();
        node.api.problem = ApiException.unknown("No answer.", "");
        List<String> routes = console.protectedRoutes().stream()
                .filter(route -> !route.matches("(GET|HEAD) .*"))
                .toList();
        assertThat(routes).contains("POST /takeover", "POST /do/{+words}");
        for (String route : routes) {
            String path = route.substring("POST ".length())
                    .replace("{+words}", "export")
                    .replace("{version}", "1")
                    .replaceAll("\\{.*?}", ID.toString());
            String form = route.contains("/plans/runs") ? "action=RETRY" : "action=BACK_UP&client=crit&piece=" + ID;
            int before = CALLS.get();
            HttpResponse<String> first = send(path, form);
            int after = CALLS.get();
            HttpResponse<String> second = send(path, form);
            assertThat(after).as(route).isGreaterThan(before);
            assertThat(CALLS)
                    .as("%s, answered with %s", route, first.statusCode())
                    .hasValue(after);
            assertThat(second.statusCode()).as(route).isEqualTo(first.statusCode());
            assertThat(second.body()).as(route).isEqualTo(first.body());
        }
    }

    /** {@code DocsTest} keeps that table complete. */
    @Test
    void everyKindOfProblemLeadsToAPageOfItsOwn() throws IOException {
        String manual = Files.readString(Path.of("../../docs/messages.md"));
        List<String> kinds = Pattern.compile("(?m)^\\| `([^`]+)`")
                .matcher(manual.replaceFirst("(?s).*\n## What needs attention\n(.*?)\n## .*", "$1"))
                .results()
                .map(row -> row.group(1))
                .toList();
        List<String> pages = console.protectedRoutes().stream()
                .filter(route -> route.startsWith("GET "))
                .map(route -> route.substring("GET ".length())
                        .replace("{+words}", ".+")
                        .replaceAll("\\{.*?}", "[^/]+"))
                .toList();
        assertThat(kinds).contains("rpo", "approval").allSatisfy(kind -> {
            ActionItem item = ActionItem.of(new StatusView.Need(kind, "thing x", "", "holdfast status"));
            assertThat(item.page().replaceFirst("[?#].*", ""))
                    .as(kind)
                    .isNotEqualTo("/alerts")
                    .matches(path -> pages.stream().anyMatch(path::matches));
            assertThat(item.isOpenTo(Rights.ADMINISTRATOR)).as(kind).isTrue();
        });
    }

    @Test
    void aUserWithAScopeGetsNoLinkThatIsRefused() throws Exception {
        node.api.needs = List.of(new StatusView.Need("disk", "node l1", "It fills", "holdfast status"));
        for (String path : List.of("/", "/alerts")) {
            assertThat(get("viewer:group=standard", path).body())
                    .contains("It fills", "<h2>Recover</h2>", "<h2>Set up</h2>", "href=\"/clients\"")
                    .doesNotContainPattern("href=\"/(start|replication|storage|catalogs|restore|audit|access)\"");
        }
    }

    @Test
    void aBulkActionCountsOnlyTheClientsThatItAppliesTo() throws Exception {
        String all = "&client=crit&client=web&client=old";
        assertThat(post(ADMIN, "/clients", "action=RETIRE" + all).body())
                .contains("Retire 2 clients?", "since retired: old");
        assertThat(post(ADMIN, "/clients", "action=RESUME" + all).body())
                .contains("Resume 1 client?", "since not retired: crit, web");
        assertThat(post(ADMIN, "/clients", "action=MOVE&group=standard&reviewed=1" + all)
                        .body())
                .contains("There is nothing to do")
                .doesNotContain("btn primary");
        assertThat(node.api.asked).noneMatch(call -> call.startsWith("change"));
    }

    @Test
    void aBulkActionThatNeedsApprovalLeadsToTheApprovals() throws Exception {
        node.api.refusalOfChanges = ApiException.waiting("It waits.", "holdfast approval approve " + ID);
        assertThat(send("/clients", "action=RETIRE&client=web&reviewed=1")
                        .headers()
                        .firstValue("Location"))
                .hasValue("/approvals");
    }

    @Test
    void aMoveSaysInWordsThatBackupsAreKeptForLessTime() throws Exception {
        node.api.forecast = new ForecastView(
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of("Client web: site local keeps backups for P8D instead of P35D."));
        assertThat(post(ADMIN, "/clients", "action=MOVE&group=other&client=web").body())
                .contains("for 8 days instead of 35 days");
    }

    @Test
    void aPartOfABackupGoesToAnotherClientOnlyIfThatMayReadAll() throws Exception {
        String form = WHERE + "&place=other&client=web&target=/new";
        assertThat(send("/restore/check", form + "&name=docs").body())
                .contains("web would get the key to all", "value=\"other\" checked");
        for (String accepted : List.of(form, form + "&name=docs&share=1")) {
            assertThat(send("/restore/check", accepted).body())
                    .doesNotContain("would get the key")
                    .contains("web has no key");
        }
        assertThat(node.api.asked).noneMatch(call -> call.startsWith("restore"));
    }

    @Test
    void backFromTheCheckKeepsTheChoices() throws Exception {
        var chosen = new RestoreSelection(
                FakeNodeApi.pieceWith(FakeNodeApi.PIECE, Map.of()), "/home", List.of("docs", "more"));
        assertThat(page(RestoreDestinationPage.link(new RestorePlan(chosen, "web", "/new", Overwrite.REFUSE))))
                .contains(
                        "value=\"other\" checked",
                        "value=\"/new\"",
                        "name=\"client\" value=\"web\"",
                        "2 items of /home");
        assertThat(page(RestoreDestinationPage.link(new RestorePlan(chosen, "crit", "/home", Overwrite.NEVER))))
                .contains("value=\"missing\" checked");

        ANSWERS.put(
                "ls",
                Stream.concat(IntStream.range(0, 60).mapToObj(n -> "a" + n), Stream.of("docs", "more"))
                        .map(name -> new EntryView(name, "file", 0, 0, 0, 0, 0, null, null, null))
                        .toList());
        assertThat(page(chosen.browseLink()))
                .contains("value=\"docs\" checked", "value=\"more\" checked", "Previous 50")
                .doesNotContain("value=\"a59\" checked");
    }

    @Test
    void aClientsPageHasDatesAndLeadsToWhatCameBackLate() throws Exception {
        var history = node.api.history(HistoryApi.Period.MONTH);
        node.api.resources.add(ResourceView.of(
                EditableResourceType.POLICY.toResource(
                        new UUID(4, 4),
                        history.clients().getFirst().policy(),
                        Map.of("retention", "P8D"),
                        "",
                        Optional.empty()),
                1));
        ANSWERS.put("holds", List.of());
        ANSWERS.put("searchJobs", new JobSearchApi.Found(List.of(), 0, Map.of(), List.of(), null));
        node.api.needs = List.of(new StatusView.Need(
                "late-backup",
                "client crit",
                "Production lacks it. To get it: holdfast restore "
                        + FakeNodeApi.PIECE
                        + " --target FOLDER. Merge what you need, then release it",
                "holdfast reconcile release crit"));
        assertThat(page("/clients/crit"))
                .contains(
                        "at least "
                                + PageFormat.date(
                                        Moment.at(FakeNodeApi.NOON.toInstant().plus(Duration.ofDays(8)))),
                        "href=\"/restore?piece=" + FakeNodeApi.PIECE,
                        "/do/reconcile/release?0=crit")
                .doesNotContain("holdfast restore");
    }

    private static void setSites(String active, String passiveRole) {
        Moment now = Moment.at(Instant.now());
        ANSWERS.put(
                "standing",
                new StandingView(
                        "acme",
                        "n1",
                        active,
                        now,
                        "2." + active,
                        true,
                        new StandingView.Side(
                                active,
                                List.of(new StandingView.Node("n1", "n1:8443", "ACTIVE", true)),
                                null,
                                true,
                                List.of()),
                        new StandingView.Side(
                                active.equals("dr") ? "local" : "dr",
                                List.of(new StandingView.Node("n2", "n2:8443", passiveRole, false)),
                                passiveRole == null ? now : null,
                                true,
                                List.of()),
                        new StandingView.Change("PLANNED", now, "ada"),
                        passiveRole != null,
                        0,
                        false,
                        false,
                        false,
                        2,
                        0,
                        null));
    }

    private static PlanApi.PlanReadiness plan(String name) {
        return new PlanApi.PlanReadiness(name, List.of("database", "web"), List.of(ID), List.of(), null, null, null);
    }

    private static PlanPlace place(String plan, PlanPlace.Place place) {
        return new PlanPlace(plan, List.of(plan.equals("shop") ? "crit" : "web"), place, null, null);
    }

    private static PlanRun run(String plan, String site, PlanRun.State state, PlanRun.Task... tasks) {
        return new PlanRun(
                new PlanApi.PlanStart(ID, plan, false, null, false, null, false, false, null, false, false),
                "ada",
                site,
                "2.dr",
                state,
                FakeNodeApi.NOON,
                null,
                List.of(),
                List.of(tasks),
                null,
                null);
    }

    @Test
    void aPlanThatStayedAtDrSaysSoAndCanBeMovedEitherWay() throws Exception {
        setSites("local", "STANDBY");
        ANSWERS.put("plans", List.of(plan("blog"), plan("shop")));
        ANSWERS.put("planRuns", List.of());
        ANSWERS.put("planPlaces", List.of(place("blog", PlanPlace.Place.LOCAL), place("shop", PlanPlace.Place.DR)));
        assertThat(page("/plans"))
                .contains(
                        "Move it home to local",
                        "Move it to DR",
                        "/do/plan/run?",
                        "/plans?plan=shop&kind=home",
                        "1 client in 2 steps: database, then web")
                .containsOnlyOnce("still at DR")
                .containsOnlyOnce("Nothing is known that would stop");
    }

    @Test
    void aMistypedNameKeepsThePlanAndItsDirection() throws Exception {
        setSites("dr", "STANDBY");
        ANSWERS.put("plans", List.of(plan("blog"), plan("shop")));
        ANSWERS.put("planRuns", List.of());
        assertThat(post(ADMIN, "/plans/start", "plan=shop&kind=home&trusted=1&word=acne")
                        .body())
                .contains(
                        "That was not acme", "<option selected>shop", "value=\"home\" selected", "value=\"1\" checked");
    }

    @Test
    void skippingALastBackupNamesTheLoss() throws Exception {
        var failed = new PlanRun.Progress(PlanRun.TaskState.FAILED, null, null, null, "");
        ANSWERS.put(
                "planRun",
                run(
                        "shop",
                        "local",
                        PlanRun.State.STOPPED,
                        new PlanRun.Task(0, PlanRun.Kind.LAST_BACKUP, ID, "db1", "dr", "", 0, false, 0, failed)));
        assertThat(send("/plans/runs/" + ID, "action=SKIP").body())
                .contains("A skip needs your confirmation", "db1 goes on without what it wrote");
    }

    @Test
    void theWayHomeLeadsToThePlans() throws Exception {
        setSites("dr", "STANDBY");
        assertThat(page("/dr")).as("without a plan").contains("action=\"/dr/switchover\"", "This moves no files");

        ANSWERS.put("planPlaces", List.of(place("shop", PlanPlace.Place.DR)));
        assertThat(page("/dr"))
                .contains("Move the plan home", "holdfast plan run shop --to local")
                .doesNotContain("action=\"/dr/switchover\"");
        assertThat(page("/dr?show=move"))
                .contains("action=\"/dr/switchover\"", "href=\"/plans?kind=home\"")
                .containsOnlyOnce("id=\"word\"");
    }

    @Test
    void theEvidenceOfAYearShowsMissesAndGapsAndKeepsNamesAsText() throws Exception {
        Instant now = Instant.now();
        List<RpoDay> days = new ArrayList<>();
        List<RecoveryEvent> tests = new ArrayList<>();
        for (int ago = 0; ago < 365; ago++) {
            Instant then = now.minus(Duration.ofDays(ago));
            double seconds = ago % 100 == 99 ? 50_000 : 15_000 + ago * 37 % 5_000;
            if (ago != 30) {
                days.addFirst(new RpoDay(
                        LocalDate.ofInstant(then, ZoneOffset.UTC).toString(),
                        List.of(new RpoDay.Target(21_600L, false, 9, seconds > 21_600 ? 1 : 0, seconds, "crit"))));
            }
            var source = new RecoveryEvent.Source(
                    "crit",
                    "/srv/<img>",
                    RecoveryEvent.Fate.RESTORED,
                    Moment.at(then.minusSeconds((long) seconds)),
                    Measure.of(Optional.of(seconds), Optional.of(Duration.ofHours(6))),
                    Measure.of(Optional.of(49.0), Optional.of(Duration.ofMinutes(15))));
            if (ago % 7 == 1) {
                var result = ago == 15 ? RecoveryEvent.Result.NOT_TESTED : RecoveryEvent.Result.COMPLETE;
                tests.add(new RecoveryEvent(
                        new UUID(0, ago),
                        RecoveryEvent.Kind.TEST,
                        "shop",
                        "dr",
                        "schedule",
                        Moment.at(then),
                        52.0,
                        result,
                        null,
                        List.of(source),
                        0,
                        List.of()));
            }
        }
        ANSWERS.put("recoveries", new RecoveryHistory(null, tests, days));
        ANSWERS.put("systems", List.of());
        ANSWERS.put("outlook", new OutlookView(List.of(), 0, List.of(), 0, List.of(), List.of(), List.of(), null));
        assertThat(page("/report/recoveries"))
                .contains(
                        "51 of 52 tests and rehearsals passed; an RPO or RTO was missed once",
                        "Met on 361 of 364 days. At worst 13 h 54 min, by crit. Not measured on 1 more day.",
                        "not tested",
                        "/srv/&lt;img&gt;")
                .doesNotContain("<img>");
        assertThat(get(ADMIN, "/report.csv?days=365&table=rpo").body().lines()).hasSize(365);
        assertThat(get(ADMIN, "/report.csv?table=typo").statusCode()).isEqualTo(400);
    }

    @Test
    void aLateBackupComesBeforeItsPlansMove() throws Exception {
        setSites("dr", "STANDBY");
        ANSWERS.put("planPlaces", List.of(place("shop", PlanPlace.Place.DR)));
        node.api.needs = List.of(new StatusView.Need(
                "late-backup",
                "client crit",
                "Production lacks it. To get it: holdfast restore " + FakeNodeApi.PIECE
                        + " --target FOLDER. Merge what",
                "holdfast reconcile release crit"));
        assertThat(page("/dr"))
                .contains("href=\"/restore?piece=" + FakeNodeApi.PIECE, "/do/reconcile/release?0=crit")
                .doesNotContain("Move the plan home", "action=\"/dr/switchover\"");
    }

    @Test
    void theSiteThatHasJustHandedOverIsShownAsTheStandby() throws Exception {
        setSites("dr", null);
        assertThat(page("/dr"))
                .contains("Local joins as the standby", "n2 starts as the standby")
                .doesNotContain("n2 does not answer", "declare that site lost", "no contact", "only it had");
    }

    @Test
    void backupsThatDoNotStartAreNamed() throws Exception {
        node.api.refusalOfChanges = ApiException.refused("It is busy.", "");
        assertThat(send("/clients", "action=BACK_UP&client=crit&client=web&reviewed=1")
                        .body())
                .contains("0 of 2 backups started", "crit: It is busy.", "web: It is busy.");
    }

    @Test
    void aNoteOfTheStatusIsOnBothListsOfWhatNeedsAttention() throws Exception {
        assertThat(page("/alerts"))
                .contains("1 note needs a look", "1 backup is not yet at the other site")
                .doesNotContain("Nothing needs attention");
        assertThat(page("/")).contains("1 backup is not yet at the other site");
    }
}
