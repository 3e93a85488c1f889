package io.holdfast.portal;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.config.PortalConfig;
import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.rest.TestPki;
import io.holdfast.portal.ledger.JobFeedConsumer;
import io.holdfast.portal.ledger.JobStatsStore;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.HttpsCertificate;
import io.holdfast.web.page.PageServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real portal in front of a fake cluster, used like a browser without script. */
@Tag("slow")
class PortalPagesTest {
    private static final UUID SYSTEM = new UUID(1, 1);
    private static final UUID OTHER = new UUID(1, 2);
    private static final UUID JOB = new UUID(2, 1);
    private static final UUID NEW = new UUID(3, 2);
    private static final UUID OLD = new UUID(3, 1);
    private static final Moment NOW = Moment.at(Instant.parse("2026-12-03T12:00:00Z"));
    private static final String AT = "/systems/" + SYSTEM;

    /** The answer to each call, by its name; an exception is thrown. Without one, the outcome is unknown. */
    private static final Map<String, Object> ANSWERS = new ConcurrentHashMap<>();

    private static final List<Apis.Call> CALLS = new CopyOnWriteArrayList<>();

    private static PageServer portal;
    private static JobStatsStore stats;
    private static HttpClient http;
    private static Endpoint address;

    /** Each test has a session of its own, so that no form repeats one of another test. */
    private static volatile String csrf = "";

    @BeforeAll
    static void start(@TempDir Path temp) throws IOException {
        TlsMaterial tls = new TestPki(SYSTEM).of(PeerIdentity.NODE_ROLE, "portal");
        http = TlsIdentity.newHttpClient(tls);
        try (ServerSocket free = new ServerSocket(0)) {
            address = Endpoint.of("127.0.0.1", free.getLocalPort());
        }
        var nodes = new ApiNodeSelector(
                List.of(address),
                new ApiNodeSelector.NodeClient() {
                    @Override
                    public <T> T apiAt(Endpoint node, Class<T> api, String session) {
                        return api.cast(Proxy.newProxyInstance(
                                api.getClassLoader(),
                                new Class<?>[] {api},
                                (_, method, args) -> answer(new Apis.Call(method, args == null ? null : args[0]))));
                    }
                },
                () -> 0);
        InstantSource clock = InstantSource.fixed(NOW.toInstant());
        stats = JobStatsStore.open(new PortalConfig(address, temp, temp, List.of(address), temp, Optional.empty()));
        portal = PortalServer.start(
                address,
                nodes,
                stats,
                new JobFeedConsumer(stats, nodes.proxy(PortalApi.class, "", Origin.NONE), clock),
                HttpsCertificate.of(temp.resolve("none"), tls, _ -> {}),
                clock);
    }

    @AfterAll
    static void stop() {
        http.close();
        portal.close();
        stats.close();
    }

    private static Object answer(Apis.Call call) {
        return switch (call.name()) {
            case "greet" -> new PortalApi.Greeting("acme", "1.local", true, List.of(), null);
            case "self" -> new PortalApi.Self("ada", csrf, AccountView.Way.PASSWORD, 0, Dates.ENGLISH);
            case "piece" -> backup((UUID) call.argument());
            default -> {
                CALLS.add(call);
                Object answer = ANSWERS.getOrDefault(call.name(), ApiException.unknown("No answer.", ""));
                if (answer instanceof ApiException refusal) {
                    throw refusal;
                }
                yield answer;
            }
        };
    }

    @BeforeEach
    void reset() {
        csrf = UUID.randomUUID().toString();
        CALLS.clear();
        ANSWERS.clear();
        ANSWERS.put("standing", standing("local"));
        ANSWERS.put(
                "systems",
                List.of(
                        system(SYSTEM, null, OwnerApi.Certification.UNKNOWN, null, null),
                        system(OTHER, null, OwnerApi.Certification.UNKNOWN, null, null)));
        ANSWERS.put("history", history(2, null));
        ANSWERS.put("verdicts", List.of());
        ANSWERS.put("listPieces", new CatalogApi.PieceList(List.of(backup(NEW), backup(OLD)), List.of()));
        ANSWERS.put(
                "ls",
                IntStream.range(0, 150)
                        .mapToObj(n -> new EntryView("docs/f" + n, "file", 0, 0, 0, 0, 0, null, null, null))
                        .toList());
    }

    private static StandingView standing(String active) {
        return new StandingView(
                "acme",
                "n",
                active,
                NOW,
                "1." + active,
                true,
                new StandingView.Side(
                        active, List.of(new StandingView.Node("n", "n:8443", "ACTIVE", true)), null, true, List.of()),
                new StandingView.Side(active.equals("dr") ? "local" : "dr", List.of(), null, true, List.of()),
                null,
                false,
                0,
                false,
                false,
                false,
                0,
                0,
                null);
    }

    private static OwnerApi.Owned system(
            UUID id, String idle, OwnerApi.Certification certification, UUID undecided, String backupRefusal) {
        return new OwnerApi.Owned(
                id,
                id.equals(SYSTEM) ? "crit" : "lab",
                List.of("/srv"),
                false,
                "finance",
                List.of("ada"),
                "/tests",
                null,
                true,
                1,
                null,
                null,
                null,
                idle,
                certification,
                90,
                null,
                null,
                List.of(),
                null,
                undecided,
                backupRefusal,
                List.of());
    }

    private static void setSystem(
            String idle, OwnerApi.Certification certification, UUID undecided, String backupRefusal) {
        ANSWERS.put("systems", List.of(system(SYSTEM, idle, certification, undecided, backupRefusal)));
    }

    private static HistoryView history(int backups, String trouble) {
        return new HistoryView(
                null,
                List.of(new HistoryView.Client(
                        SYSTEM,
                        "crit",
                        "g",
                        "p",
                        false,
                        false,
                        backups == 0 ? null : NOW,
                        true,
                        trouble,
                        backups,
                        0,
                        1,
                        null,
                        Outcomes.NONE,
                        Outcomes.NONE,
                        Outcomes.NONE,
                        "",
                        null,
                        null)),
                List.of());
    }

    private static PieceView backup(UUID id) {
        Moment at = Moment.of(NOW.micros() - (id.equals(OLD) ? 2 : 1) * 3_600_000_000L);
        return new PieceView(
                id,
                SYSTEM,
                "crit",
                "/srv",
                "files/full",
                "ada",
                new IdentifierView("h:1?WRITE?/m", null, null, List.of()),
                at,
                null,
                true,
                1,
                "main",
                Protection.DR_PROTECTED,
                at,
                "NORMAL",
                List.of("dr"),
                Map.of());
    }

    /** Makes this restore of the older backup the job that the cluster starts and shows. */
    private static void setRestore(UUID to, JobView.State state, RestoreSpec spec) {
        var output = new IdentifierView(spec.toIdentifier(Endpoint.of("h", 1)).toString(), null, null, List.of());
        var job = new JobView(
                JOB,
                "restore",
                state,
                null,
                to,
                "crit",
                OLD,
                "1.local",
                NOW,
                null,
                "",
                null,
                null,
                0,
                JobView.Progress.NONE,
                null,
                null,
                null,
                null,
                List.of(new JobView.Pair(output, output)),
                List.of(),
                null,
                null);
        ANSWERS.put("job", job);
        ANSWERS.put("startRestore", job);
        ANSWERS.put(
                "jobCourse",
                new JobSearchApi.Course(
                        new JobSearchApi.Row(JOB, "restore", "", "crit", "running", NOW, "", 0, null, null),
                        0,
                        List.of()));
    }

    private static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://" + address + path))
                .header("Cookie", PortalRequest.SESSION_COOKIE + "=ada");
    }

    private static String page(String path) throws Exception {
        HttpResponse<String> answer = http.send(request(path).build(), HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return answer.body().replace("&amp;", "&");
    }

    private static HttpResponse<String> send(String path, String form) throws Exception {
        return http.send(
                request(path)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(HttpRequest.BodyPublishers.ofString("csrf=" + csrf + "&" + form))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static List<Requests.Restore> restores() {
        return CALLS.stream()
                .filter(call -> call.name().equals("startRestore"))
                .map(call -> (Requests.Restore) call.argument())
                .toList();
    }

    private static String pageBeforeTheCheck(String path, String form) throws Exception {
        String check = page(send(path, form).headers().firstValue("Location").orElseThrow());
        return page(check.replaceFirst("(?s).*href=\"([^\"]*)\">Back<.*", "$1"));
    }

    /** The outcome of each first request is unknown, which must not lead to a second. */
    @Test
    void everyFormThatIsSentTwiceIsCarriedOutOnce() throws Exception {
        ANSWERS.clear();
        List<String> routes = portal.protectedRoutes().stream()
                .filter(route -> !route.matches("(GET|HEAD) .*"))
                .toList();
        assertThat(routes).contains("POST /jobs/{id}/start", "POST /systems/{id}/backup");
        for (String route : routes) {
            CALLS.clear();
            for (int click = 0; click < 2; click++) {
                assertThat(send(
                                        route.substring("POST ".length()).replace("{id}", JOB.toString()),
                                        "answer=yes&system=x&satisfied=no&tell=NEVER&dates=ISO")
                                .statusCode())
                        .as(route)
                        .isEqualTo(504);
            }
            assertThat(CALLS).as(route).hasSize(1);
        }
    }

    @Test
    void continueTakesTheSelectedBackupAndBackKeepsEveryChoice() throws Exception {
        assertThat(page(AT + "/restore").replaceFirst("(?s).*?<form class=\"stack\"(.*?)</form>.*", "$1"))
                .contains("name=\"point\"", "name=\"name\"", "Continue");
        setRestore(
                SYSTEM,
                JobView.State.COMPLETE,
                RestoreSpec.to("/srv")
                        .withPaths("", List.of("docs/f101"))
                        .withOverwrite(Overwrite.ALWAYS)
                        .with(RestoreSpec.Flag.DRY_RUN));
        assertThat(pageBeforeTheCheck(
                        AT + "/restore", "point=" + OLD + "&path=docs&skip=100&name=docs/f101&where=replace"))
                .contains(
                        OLD + "\" selected",
                        "/srv/docs",
                        "value=\"docs/f101\" checked",
                        "value=\"replace\" checked",
                        "Previous 100")
                .doesNotContain("value=\"docs/f102\" checked", "value=\"copy\" checked");
        assertThat(restores()).extracting(Requests.Restore::piece).containsExactly(OLD);
    }

    @Test
    void backFromATestKeepsItsBackupAndSystem() throws Exception {
        setRestore(
                OTHER, JobView.State.COMPLETE, RestoreSpec.to("/tests/test-1").with(RestoreSpec.Flag.DRY_RUN));
        assertThat(pageBeforeTheCheck(AT + "/test", "point=" + OLD + "&to=" + OTHER))
                .contains(OLD + "\" selected", OTHER + "\" selected");
    }

    @Test
    void anOlderBackupThatLacksTheFolderSaysSo() throws Exception {
        ANSWERS.put("ls", ApiException.notFound("No such path.", ""));
        assertThat(page(AT + "/restore?path=docs&point=" + OLD))
                .contains("does not have that folder", "One folder up", OLD + "\" selected");
    }

    @Test
    void aPartGoesToAnotherSystemOnlyIfThatMayReadAll() throws Exception {
        setRestore(OTHER, JobView.State.OPEN, RestoreSpec.to("/tests/copy-1"));
        String form = "point=" + OLD + "&where=other&to=" + OTHER;
        assertThat(send(AT + "/restore", form + "&name=docs/f1").body())
                .contains("lab would get the key to all", "value=\"docs/f1\" checked", "id=\"other\" checked");
        assertThat(restores()).isEmpty();
        assertThat(send(AT + "/restore", form + "&name=docs/f1&share=1").statusCode())
                .isEqualTo(303);
        assertThat(send(AT + "/restore", form).statusCode()).isEqualTo(303);
        assertThat(restores()).hasSize(2);
    }

    @Test
    void theReportsFileIsOfTheSelectedPeriod() throws Exception {
        assertThat(page("/report").replaceFirst("(?s).*?<form class=\"filters\"(.*?)</form>.*", "$1"))
                .contains("name=\"days\"", "formaction=\"/report.csv\"");
        assertThat(page("/report.csv?days=30").lines()).hasSize(31);
    }

    @Test
    void atDrOnlyTheSystemsWithoutAnAgentWait() throws Exception {
        ANSWERS.put("standing", standing("dr"));
        assertThat(page("/"))
                .contains("Systems that still run", "Back up now", AT + "/restore", AT + "/test")
                .doesNotContain("wait until the main site");
        setSystem("SUSPENDED_IN_DR: client crit has no DR address", OwnerApi.Certification.UNKNOWN, null, null);
        assertThat(page("/"))
                .contains("wait until the main site")
                .doesNotContain("Back up now", AT + "/restore", AT + "/test");
    }

    @Test
    void noButtonIsOfferedThatWouldBeRefused() throws Exception {
        setSystem(null, OwnerApi.Certification.UNKNOWN, null, "crit was backed up 3 times");
        ANSWERS.put("history", history(0, null));
        assertThat(page("/")).contains("backed up 3 times").doesNotContain("Back up now");
        for (String path : List.of("/", "/tests", AT)) {
            assertThat(page(path)).as(path).doesNotContain(AT + "/test");
        }
        setRestore(SYSTEM, JobView.State.OPEN, RestoreSpec.to("/srv"));
        assertThat(page("/jobs/" + JOB))
                .as("a job of the backup team")
                .contains("Restoring")
                .doesNotContain("/cancel");
    }

    @Test
    void aRejectedTestNeedsAttention() throws Exception {
        assertThat(page("/")).contains("Your data is protected");
        setSystem(null, OwnerApi.Certification.NOT_CERTIFIED, null, null);
        assertThat(page("/")).contains("crit needs attention");
    }

    @Test
    void aTestWhoseFolderIsGoneCertifiesNothing() throws Exception {
        setRestore(SYSTEM, JobView.State.COMPLETE, RestoreSpec.to("/tests/test-1"));
        ANSWERS.put(
                "restoreTest",
                new OwnerApi.RestoreTest(
                        JOB,
                        SYSTEM,
                        "crit",
                        OLD,
                        NOW,
                        "/srv",
                        true,
                        "ab",
                        "/tests/test-1",
                        NOW,
                        9,
                        3,
                        77,
                        0,
                        JobView.State.COMPLETE,
                        null,
                        null,
                        true));
        assertThat(page("/jobs/" + JOB))
                .contains("has deleted the folder")
                .doesNotContain("Look for yourself", "Yes, I am satisfied");
        setSystem(null, OwnerApi.Certification.UNKNOWN, JOB, null);
        assertThat(page("/jobs/" + JOB)).contains("Look for yourself", "Yes, I am satisfied");
    }

    @Test
    void anOwnerReadsTimesWithTheirZoneAndNoCommand() throws Exception {
        ANSWERS.put(
                "history",
                history(
                        2,
                        "It has no good backup since " + NOW + ". Accept that: holdfast backup crit --accept-missing"));
        assertThat(page("/"))
                .containsPattern("since \\d Dec 2026, \\d\\d:\\d\\d [A-Z]{3}")
                .doesNotContain("holdfast backup", "--accept");
    }

    @Test
    void aJobIsReadAfterItsOutcomeSoThatNoFailureLacksItsCause() throws Exception {
        setRestore(SYSTEM, JobView.State.OPEN, RestoreSpec.to("/srv"));

        page("/jobs/" + JOB);

        assertThat(CALLS).extracting(Apis.Call::name).containsSubsequence("jobCourse", "job");
    }
}
