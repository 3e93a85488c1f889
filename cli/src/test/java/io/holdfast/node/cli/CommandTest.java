package io.holdfast.node.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.Waits;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StepView;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.ResourceSeedFile;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.node.rest.RestServer;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command against a cluster of fakes: a real folder by init, real TLS, two nodes. */
@Tag("slow")
class CommandTest {
    @TempDir
    static Path temp;

    private static Path cluster;
    private static Path passphrase;
    private static Path context;
    private static final FakeNodeApi LOCAL = new FakeNodeApi("l1", "ACTIVE", true);
    private static final FakeNodeApi DR = new FakeNodeApi("d1", "STANDBY", false);
    private static final List<RestServer> SERVERS = new ArrayList<>();

    private record Result(int code, String out, String err) {
        JsonNode json() throws IOException {
            return new ObjectMapper().readTree(out);
        }
    }

    private static Result holdfast(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = HoldfastCommand.run(new PrintWriter(out), new PrintWriter(err), args);
        return new Result(code, out.toString(), err.toString());
    }

    private static Result asked(String... args) {
        List<String> all = new ArrayList<>(List.of(args));
        all.addAll(List.of("--context", context.toString()));
        return holdfast(all.toArray(String[]::new));
    }

    private static RestServer serve(String node, int port) throws IOException {
        return RestServer.start(
                "127.0.0.1",
                port,
                TlsMaterial.load(cluster.resolve("nodes/" + node + "/identity")),
                node.equals("l1") ? LOCAL : DR,
                (_, _, _) -> {},
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
    }

    @BeforeAll
    static void start() throws IOException {
        cluster = temp.resolve("cluster");
        passphrase = Files.writeString(temp.resolve("passphrase"), "correct horse\nrest\n");
        Result init = holdfast(
                "init",
                cluster.toString(),
                "--name",
                "acme",
                "--lock=none",
                "--passphrase-file",
                passphrase.toString());
        assertThat(init.code()).as(init.err()).isZero();
        String text = Files.readString(ClusterFolderLayout.contextFile(cluster));
        for (String node : List.of("l1", "d1")) {
            RestServer server = serve(node, 0);
            SERVERS.add(server);
            text = text.replace(
                    node.equals("l1") ? "127.10.11.44:8443" : "127.50.4.4:8443", "127.0.0.1:" + server.port());
        }
        context = Files.writeString(cluster.resolve("operator/test.json"), text);
        LOCAL.issuer = AgentCertIssuer.load(
                cluster.resolve("nodes/l1/issuer"), Duration.ofDays(90), InstantSource.system(), new SecureRandom());
    }

    @AfterAll
    static void stop() {
        SERVERS.forEach(RestServer::close);
    }

    @BeforeEach
    void clear() throws IOException {
        ClusterFolderLayout.deleteRecursively(cluster.resolve("agents"));
        for (FakeNodeApi node : List.of(LOCAL, DR)) {
            node.asked.clear();
            node.problem = null;
            node.silentCatalog = false;
            node.newerPieces = List.of();
            node.needs = List.of();
            node.meanwhile = () -> {};
            node.busy = () -> {};
            node.raft = "ok";
            node.steps = List::of;
            node.outcome = JobView.State.COMPLETE;
            node.level = Level.PROTECTED;
            node.safety = safety("dr-data", null, false);
            node.resources.clear();
            for (Resource resource : ResourceSeedFile.read(cluster.resolve("resources.json"))) {
                node.resources.add(ResourceView.of(resource, 1));
            }
            // These nodes serve no accounts: see ConsoleAccountsTest.
            node.resources.removeIf(r -> r.type().equals(Resource.Type.ACCOUNT.word()));
        }
    }

    /** Three are of each moment, so that an answer ends in the midst of one. */
    @Test
    void aBackupIsFoundBehindMoreThanOneAnswerHolds() throws IOException {
        LOCAL.resources.add(
                ResourceView.of(TestCluster.client("crit", "10.0.0.1:3456", "").toResource(FakeNodeApi.CLIENT), 1));
        LOCAL.newerPieces = IntStream.range(0, Requests.PieceFilter.MOST + 5)
                .mapToObj(i -> FakeNodeApi.laterPiece(new UUID(7, i), 10_000 - i / 3))
                .toList();
        String then =
                FakeNodeApi.laterPiece(FakeNodeApi.PIECE, 9).backupTime().iso().substring(0, 10);
        assertThat(asked("restore", "crit:/home", "--at", then, "--target", "/t")
                        .err())
                .contains("id " + FakeNodeApi.PIECE);
        assertThat(asked("versions", "crit:/home/a", "--limit", "0").out())
                .contains(CliFormat.count(20_006) + " older backups");
    }

    @Test
    void aBackupIsStartedAtTheWritableNodeAndWatchedToItsEnd() throws IOException {
        Result r = asked("backup", "crit", "--full", "--verbose");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("Full backup of crit: COMPLETE", "12.5 % of its size", "-> 127.50.4.4");
        assertThat(LOCAL.asked).contains("backup crit full null op as operator operator");
        assertThat(DR.asked).containsOnly("health");
        assertThat(asked("backup", "crit", "--no-wait", "--json")
                        .json()
                        .get("state")
                        .asText())
                .isEqualTo("OPEN");
        LOCAL.outcome = JobView.State.FAILED;
        r = asked("backup", "crit", "--source", "/x");
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.out()).contains("Source /x does not exist.");
        assertThat(ExitCode.UNKNOWN).isEqualTo(JobCommandSupport.exitCode(LOCAL.jobIn(JobView.State.CHECKPOINTED)));
        LOCAL.outcome = JobView.State.COMPLETE_WITH_WARNINGS;
        assertThat(asked("backup", "crit").code()).isEqualTo(ExitCode.INCOMPLETE);
    }

    private static JobView.Safety safety(String reached, String waitsFor, boolean away) {
        boolean known = !reached.equals("local");
        return new JobView.Safety(
                known ? Level.PROTECTED : Level.UNPROTECTED,
                known ? null : FakeNodeApi.RISK,
                "dr-data",
                reached,
                waitsFor == null,
                waitsFor,
                away);
    }

    @Test
    void aBackupIsWaitedForUntilItIsGreen() throws IOException {
        Result r = asked("backup", "crit");
        assertThat(r.code()).isZero();
        assertThat(r.out()).contains("COMPLETE, 1 warning, green (dr-data)");

        // Nothing is on its way: five seconds, and the truth.
        LOCAL.safety = safety("local", "dr-data", true);
        r = asked("backup", "crit");
        assertThat(r.code()).isEqualTo(ExitCode.UNKNOWN);
        assertThat(r.out())
                .contains("COMPLETE, 1 warning, waiting for the other site")
                .contains("metadata UNPROTECTED: RPO at risk since")
                .contains("12 changes, 3.4 MB");
        LOCAL.asked.clear();
        r = asked("backup", "crit", "--wait-for", "local");
        assertThat(r.code()).as("whatever the policy says").isZero();
        assertThat(r.out()).contains("waiting for the other site");
        LOCAL.safety = safety("dr-log", "dr-data", true);
        assertThat(asked("backup", "crit", "--wait-for", "dr-log").code()).isZero();
        assertThat(asked("backup", "crit", "--no-wait").code()).isZero();
        assertThat(asked("backup", "crit", "--wait-for", "mars").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("jobs").out()).contains("COMPLETE, waiting for the other site", "METADATA");
        assertThat(asked("jobs", "--json")
                        .json()
                        .get(0)
                        .get("safety")
                        .get("green")
                        .asBoolean())
                .isFalse();

        // It becomes green while it is waited for.
        LOCAL.safety = safety("local", "dr-data", false);
        Thread becomes = Thread.ofVirtual().start(() -> {
            Waits.await()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> LOCAL.asked.stream()
                                    .filter(a -> a.startsWith("job "))
                                    .count()
                            >= 10);
            LOCAL.safety = safety("dr-data", null, false);
        });
        LOCAL.asked.clear();
        r = asked("backup", "crit");
        assertThat(r.code()).isZero();
        assertThat(r.out()).contains("green (dr-data)");
        assertThat(becomes.isAlive()).isFalse();
    }

    @Test
    void everyWriteSaysHowSafeItIs() throws IOException {
        String[][] writes = {
            {"hold", "add", "--client", "crit", "--reason", "x"},
            {"hold", "release", FakeNodeApi.JOB.toString(), "--yes"},
            {"expire", FakeNodeApi.PIECE.toString(), "--yes"},
            {"retention", "set", "keep-35-days", "P1D", "--yes"},
            {"policy", "add", "new", "--green-at", "local", "--retention", "last 2"},
            {"policy", "add", "new", "--retention", "P1D", "--retention-dr", "P9D"},
            {"replication", "add", "10.9.9.9:1", "10.9.9.8:2", "--replace"},
            {"site", "abandon", "dr", "--yes"},
            {"storage", "failover", "disk", "--yes"},
            {"storage", "failback", "disk"},
            {"auto-failover", "on"},
            {"ack-policy", "protection", "--reason", "audit"},
            {"rehearse", "schedule", "weekly", "--cron", "0 4 * * 0"}
        };
        for (Level level : Level.values()) {
            LOCAL.level = level;
            for (String[] args : writes) {
                Result human = asked(args);
                String what = String.join(" ", args) + human.err();
                assertThat(human.code()).as(what).isZero();
                assertThat(human.out())
                        .as(what)
                        .endsWith(
                                level == Level.PROTECTED
                                        ? "Saved. PROTECTED\n"
                                        : "Saved. UNPROTECTED: RPO at risk since"
                                                + " 2026-11-21T12:00:00Z, 12 changes, 3.4 MB\n");
                LOCAL.resources.removeIf(r -> r.name().equals("new"));
                List<String> json = new ArrayList<>(List.of(args));
                json.add("--json");
                JsonNode machine = asked(json.toArray(String[]::new)).json();
                LOCAL.resources.removeIf(r -> r.name().equals("new"));
                assertThat(machine.get("level").asText()).as(what).isEqualTo(level.name());
                assertThat(machine.has("rpoAtRisk")).isEqualTo(level == Level.UNPROTECTED);
                assertThat(machine.get("index").asLong()).isEqualTo(412);
                assertThat(machine.has("result")).isTrue();
            }
        }
        assertThat(LOCAL.asked).contains("ack-policy protection operator audit as operator operator");
    }

    /** Certainly not done, and perhaps done, are different exit codes. */
    @Test
    void refusedAndUnknownStayApart() {
        String[] write = {"hold", "add", "--client", "crit", "--reason", "x"};
        LOCAL.problem = new ApiException(
                ApiException.Kind.REFUSED,
                "Refused the hold: the cluster's ack policy is protection",
                "holdfast ack-policy availability",
                "1.local",
                null,
                null);
        Result r = asked(write);
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.err()).contains("ack policy is protection", "ack-policy availability");
        LOCAL.problem =
                new ApiException(ApiException.Kind.UNKNOWN, "Written at index 7", "Read back", "1.local", null, null);
        r = asked(write);
        assertThat(r.code()).isEqualTo(ExitCode.UNKNOWN);
        assertThat(r.err()).contains("Written at index 7", "Read back");
        assertThat(r.out()).doesNotContain("Saved");
    }

    @Test
    void statusBeginsWithWhatNeedsSomebody() throws IOException {
        Result r = asked("status");
        assertThat(r.code()).isEqualTo(ExitCode.DONE);
        assertThat(r.out()).startsWith("Nothing needs attention.\n");
        LOCAL.needs = List.of(new StatusView.Need(
                "missed-backup", "client crit", "Client crit has no good backup", "holdfast backup crit"));
        r = asked("status");
        assertThat(r.code()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(r.out()).startsWith("! Client crit has no good backup. Next: holdfast backup crit\n");
        r = asked("status", "--json");
        assertThat(r.code()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(r.json().get("needs").get(0).get("kind").asText()).isEqualTo("missed-backup");
    }

    @Test
    void statusIsNoSuccessWhileTheActiveSiteIsSilent() {
        LOCAL.hearsLeader = false;
        try {
            Result r = asked("status");
            assertThat(r.out()).contains("did not answer just now");
            assertThat(r.code()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        } finally {
            LOCAL.hearsLeader = true;
        }
    }

    @Test
    void ofOneKindStatusShowsTheFirstTen() {
        LOCAL.needs = IntStream.range(0, 10_000)
                .mapToObj(i -> new StatusView.Need("disk", "node " + i, "Nothing to change", "x"))
                .toList();
        assertThat(asked("status").out().lines().filter(line -> line.startsWith("!")))
                .hasSize(11)
                .last()
                .asString()
                .startsWith("! And 9,990 more of this kind (disk).");
    }

    @Test
    void thePolicyIsShownByStatusAndByItsCommand() throws IOException {
        assertThat(asked("ack-policy").out()).isEqualTo("Ack policy availability; PROTECTED\n");
        LOCAL.level = Level.UNPROTECTED;
        String line = "Ack policy availability; UNPROTECTED: RPO at risk since 2026-11-21T12:00:00Z, 12"
                + " changes, 3.4 MB\n";
        assertThat(asked("ack-policy").out()).isEqualTo(line);
        assertThat(asked("status").out()).contains(line);
        JsonNode status = asked("status", "--json").json();
        assertThat(status.get("ackPolicy").asText()).isEqualTo("availability");
        assertThat(status.get("level").asText()).isEqualTo("UNPROTECTED");
        assertThat(status.get("rpoAtRisk").get("changes").asLong()).isEqualTo(12);
        assertThat(asked("ack-policy", "safe").code()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void aPolicySaysWhenItsBackupsAreGreen() throws IOException {
        assertThat(asked("policy", "list").out()).contains("GREEN AT", "dr-data");
        Result r = asked("policy", "set", "keep-35-days", "--green-at", "dr-log", "--json");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.json().get("result").get("info").get("greenAt").asText()).isEqualTo("dr-log");
        assertThat(asked("policy", "set", "keep-35-days", "--green-at", "dr").code())
                .isEqualTo(ExitCode.USAGE);
        assertThat(asked("policy", "set", "none", "--green-at", "local").err())
                .contains("no policy none", "Available: keep-35-days");
        assertThat(LOCAL.resources)
                .filteredOn(p -> p.name().equals("keep-35-days"))
                .singleElement()
                .satisfies(p -> assertThat(p.info()).containsEntry("greenAt", "dr-log"));
    }

    @Test
    void policySetMakesAPolicyThatDoesNotExist() throws IOException {
        Result made = asked(
                "policy",
                "add",
                "yearly",
                "--green-at",
                "dr-data",
                "--retention",
                "yearly 10",
                "--retention-dr",
                "forever",
                "--json");
        assertThat(made.code()).as(made.err()).isZero();
        assertThat(made.json().at("/result/name").asText()).isEqualTo("yearly");
        assertThat(made.json().at("/result/info/greenAt").asText()).isEqualTo("dr-data");
        assertThat(made.json().at("/result/info/retention").asText()).isEqualTo("yearly 10");
        assertThat(asked("policy", "remove", "yearly").code()).isZero();
    }

    @Test
    void groupsAndSchedulesAreMadeAndChanged() throws IOException {
        assertThat(asked("schedule", "add", "hourly", "--cron", "0 * * * *", "--zone", "Asia/Tokyo")
                        .out())
                .contains("+ schedule hourly", "zone Asia/Tokyo", "Saved. PROTECTED");
        assertThat(asked("schedule", "add", "hourly", "--cron", "1 * * * *").err())
                .contains("There is already a schedule hourly", "schedule set hourly");
        Result r = asked("schedule", "set", "hourly", "--cron", "5 * * * *", "--json");
        assertThat(r.json().get("result").get("info").get("cron").asText()).isEqualTo("5 * * * *");
        assertThat(r.json().get("result").get("info").get("zone").asText()).isEqualTo("Asia/Tokyo");
        assertThat(asked("schedule", "set", "hourly", "--cron", "5 * * * *").out())
                .contains("Nothing to change");
        assertThat(asked("schedule", "set", "hourly", "--cron", "99 * * * *").code())
                .isEqualTo(ExitCode.USAGE);
        assertThat(asked("schedule", "set", "hourly").err()).contains("Nothing to set");
        assertThat(asked("group", "set", "none", "--schedule", "hourly").err())
                .contains("There is no group none", "standard");
        assertThat(asked("group", "show", "standard").out()).contains("schedule", "nightly");
        assertThat(asked("schedule", "show", "nightly").out()).contains("used by", "group standard");
        assertThat(asked("schedule", "remove", "hourly").code()).isZero();
        assertThat(LOCAL.resources).noneMatch(s -> s.name().equals("hourly"));
    }

    /** Who would lose something is asked; who would be refused is told, and nothing is written. */
    @Test
    void whatAChangeCostsIsSaidBeforeItIsMade() {
        LOCAL.forecast = new ForecastView(
                List.of(),
                List.of(new ForecastView.Ending("crit", 12, Moment.of(0), Moment.of(1_000_000))),
                List.of("crit"),
                List.of(),
                List.of("/srv of client crit"),
                List.of(),
                List.of());
        try {
            Result r = asked("group", "set", "standard", "--schedule", "nightly2");
            assertThat(r.code()).isEqualTo(ExitCode.USAGE);
            assertThat(r.err())
                    .contains("! 12 backups of client crit would expire within two weeks")
                    .contains("! Client crit would no longer be backed up.")
                    .contains("! New backups would not include /srv of client crit.")
                    .contains("--yes");
            assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("put "));
            assertThat(asked("group", "set", "standard", "--schedule", "nightly2", "--yes")
                            .code())
                    .isZero();
            LOCAL.forecast = new ForecastView(
                    List.of(new ForecastView.Refusal("group standard", "No.", "Go on.")),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of());
            r = asked("group", "remove", "standard", "--yes");
            assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
            assertThat(r.err()).contains("group standard: No. Go on.", "Nothing was changed");
            assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("delete "));
        } finally {
            LOCAL.forecast = ForecastView.NOTHING;
        }
    }

    @Test
    void theRecordIsAFile() throws IOException {
        Result r = asked("export");
        assertThat(r.out()).contains("\ngroups:\n", "  standard:\n");
        Path file = Files.writeString(temp.resolve("record.yaml"), r.out());
        assertThat(asked("apply", "-f", file.toString()).out()).contains("Nothing to change");
        Files.writeString(
                file,
                r.out()
                        + "clients:\n  db1:\n    address: 10.1.0.1:3456\n    source: /srv\n"
                        + "    owner: it\n    domainKey: main-key\n    group: standard\n");
        r = asked("apply", "-f", file.toString(), "--dry-run");
        assertThat(r.out()).contains("+ client db1: address 10.1.0.1:3456", "1 added", "Nothing was changed");
        assertThat(LOCAL.resources).noneMatch(c -> c.name().equals("db1"));
        r = asked("apply", "-f", file.toString());
        assertThat(r.out()).as(r.err()).contains("Done: 1 added", "Saved. PROTECTED");
        assertThat(r.out()).contains("Start its agent:", "agents/db1-local/agent.json");
        assertThat(cluster.resolve("agents/db1-local/agent.json")).exists();
        Files.writeString(file, Files.readString(file).replace("10.1.0.1:3456", "10.1.0.2:3456"));
        r = asked("apply", "-f", file.toString());
        assertThat(r.out())
                .as(r.err())
                .contains("Configure the agent of db1 to listen at 10.1.0.2:3456 (\"listen\" in its agent.json");
        r = asked("apply", "-f", file.toString(), "--prune");
        assertThat(r.out()).as(r.err()).contains("Nothing to");
        Files.writeString(file, "groups:\n  standard:\n    polcy: x\n");
        r = asked("apply", "-f", file.toString());
        assertThat(r.code()).isEqualTo(ExitCode.USAGE);
        assertThat(r.err()).contains("record.yaml:3: groups.standard.polcy: is an unknown key");
        assertThat(asked("export", "--schema").out()).contains("\"clients\" : {");
    }

    @Test
    void aBackupIsNamedAsPeopleThinkOfIt() {
        LOCAL.resources.add(ResourceView.of(
                new ClientResource(
                                "crit",
                                Endpoint.parse("10.0.0.1:3456"),
                                Optional.empty(),
                                List.of("/home"),
                                true,
                                "ada",
                                "main-key",
                                "standard",
                                Optional.empty(),
                                false,
                                BackupRules.NONE,
                                Optional.empty(),
                                false,
                                ClientResource.DEFAULT_AWAY_LIMIT,
                                false,
                                false,
                                false)
                        .toResource(FakeNodeApi.CLIENT),
                1));
        Result r = asked("restore", "crit:/home/docs/a", "--at", "yesterday", "--target", "/t");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.err()).contains("From the backup of ");
        assertThat(LOCAL.asked).anyMatch(a -> a.startsWith("restore") && a.contains("docs/a"));
        assertThat(LOCAL.asked).noneMatch(a -> a.contains(" numeric"));
        assertThat(asked("restore", "crit:/home", "--target", "/t", "--numeric-owners")
                        .code())
                .isZero();
        assertThat(LOCAL.asked).anyMatch(a -> a.startsWith("restore") && a.contains(" numeric"));
        assertThat(asked("restore", "crit:/home", "--target", "/t", "--start").err())
                .contains("/t is not one", "libvirt://NAME");
        assertThat(asked("restore", "crit:/home", "--target", "libvirt://a?trusted", "--start")
                        .code())
                .isZero();
        assertThat(LOCAL.asked).anyMatch(a -> a.contains("libvirt://a?trusted,start"));
        assertThat(r.err()).doesNotContain("skipped");
        UUID lacking = new UUID(7, 7);
        LOCAL.newerPieces = List.of(FakeNodeApi.pieceWith(lacking, Map.of("lacks", "/home/docs")));
        assertThat(asked("restore", "crit:/home/docs/a", "--target", "/t").err())
                .contains("id " + FakeNodeApi.PIECE, lacking + ", is skipped");
        LOCAL.newerPieces = List.of();
        String id = FakeNodeApi.PIECE.toString();
        assertThat(asked("ls", id.substring(0, 9)).code()).isZero();
        assertThat(asked("ls", id.substring(0, 9) + ":/nowhere").err()).contains("not in backup");
        assertThat(asked("ls", "crit:/home/docs").code()).isZero();
        assertThat(asked("ls", "crit:/etc").err()).contains("has no backup of /etc");
        assertThat(asked("ls", "crit:/home", "--at", "2001-01-01").err())
                .contains("has no backup of /home until 2001-01-01");
        assertThat(asked("ls", "crat:/home").err()).contains("There is no client crat");
        assertThat(asked("ls", "beef1234").err()).contains("no backup beef1234");
        assertThat(asked("ls", id, "--at", "yesterday").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("ls", "crit:home").err()).contains("crit:/home");
        assertThat(asked("versions", "crit:/home/docs").err()).contains("is a folder");

        // The pair of docs/methods.md.
        String store = "127.10.11.44:6543";
        r = asked("job", "run", "10.0.0.1:3456?READ?/home/x", store + "?WRITE:dedupe?/m", "--full");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(LOCAL.asked).anyMatch(a -> a.startsWith("backup " + FakeNodeApi.CLIENT + " full /home/x"));
        r = asked("job", "run", "10.0.0.1:3456?READ:snap?/db", store + "?WRITE?/m");
        assertThat(LOCAL.asked).as(r.err()).anyMatch(a -> a.contains(" /db snapshot"));
        r = asked("job", "run", "10.0.0.1:3456?READ:snap,10.0.0.9,Disk1?/db", store + "?WRITE?/m");
        assertThat(LOCAL.asked).as(r.err()).anyMatch(a -> a.contains(" snap:///db?10.0.0.9,Disk1"));
        r = asked("job", "run", "10.0.0.1:3456?READ:speed:9?/db", store + "?WRITE?/m");
        assertThat(r.err()).contains("does not support the parameter 'speed:'");
        r = asked("job", "run", store + "?READ:piece:" + id, "10.0.0.1:3456?WRITE:speed:9?/t");
        assertThat(r.err()).contains("does not support the parameter 'speed:'");
        r = asked("job", "run", store + "?READ:piece:" + id + "?/m", "10.0.0.1:3456?WRITE?/t");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(asked("job", "run", "1.2.3.4:5?READ:piece:" + id, "10.0.0.1:3456?WRITE?/t")
                        .err())
                .contains("is not kept at 1.2.3.4:5");
        assertThat(asked("job", "run", "10.0.0.9:3456?READ?/h", store + "?WRITE?/m")
                        .err())
                .contains("No client has its agent at 10.0.0.9:3456");
        assertThat(asked("job", "run", store + "?WRITE?/m", store + "?WRITE?/m").code())
                .isEqualTo(ExitCode.USAGE);
    }

    @Test
    void shellsCompleteCommands() {
        assertThat(holdfast("completion", "bash").out()).contains("complete -F", "switchover");
        assertThat(holdfast("completion", "fish").out()).contains("-a client -d", "-l dr-address -r");
        assertThat(holdfast("completion", "tcsh").code()).isEqualTo(ExitCode.USAGE);
    }

    /** Made of the same texts as the help, for every command there is. */
    @Test
    void everyCommandHasAManPage(@TempDir Path pages) throws Exception {
        assertThat(holdfast("man", "restore").out())
                .startsWith(".TH \"HOLDFAST\\-RESTORE\" 1")
                .contains(".B \\-\\-overwrite", "Example: holdfast restore db1:/etc/fstab");
        assertThat(holdfast("man", "reboot").code()).isEqualTo(ExitCode.USAGE);
        assertThat(holdfast("man", "--dir", pages.toString()).out()).contains("man pages are in");
        assertThat(pages.resolve("holdfast-client-add.1")).exists();
        try (Stream<Path> all = Files.list(pages)) {
            assertThat(all).hasSizeGreaterThan(80);
        }
    }

    @Test
    void everyListIsATableAndOneJsonValue() throws IOException {
        for (String[] args : new String[][] {
            {"jobs"},
            {"jobs", FakeNodeApi.JOB.toString()},
            {"backups", "--client", "crit"},
            {"ls", FakeNodeApi.PIECE.toString(), "docs", "-r", "--via", "crit"},
            {"status"},
            {"loss-ledger"},
            {"reconcile"},
            {"storage", "list"},
            {"retention", "show"},
            {"retention", "show", "--pieces"},
            {"hold", "list"},
            {"policy", "list"},
            {"ack-policy"},
            {"gc"},
            {"gc", "status"},
            {"gc", "--dry-run", "--pieces"},
            {"failover", "--dry-run"},
            {"client", "list"},
            {"group", "list"},
            {"schedule", "list"},
            {"device", "list"},
            {"catalog", "list"},
            {"export"},
            {"replication", "list"},
            {"identifier", "rewrite", "10.1.1.1:1?READ?/x", "--site", "local"}
        }) {
            Result human = asked(args);
            assertThat(human.code()).as(String.join(" ", args) + human.err()).isZero();
            assertThat(human.out()).isNotBlank().doesNotContain("null");
            List<String> json = new ArrayList<>(List.of(args));
            json.add("--json");
            Result machine = asked(json.toArray(String[]::new));
            assertThat(machine.json()).isNotNull();
            assertThat(machine.err()).isEmpty();
        }
        assertThat(asked("ls", FakeNodeApi.PIECE.toString()).out())
                .contains("lrwxrwxrwx")
                .contains("docs/ä b -> x y");
        assertThat(asked("replication", "list").out()).contains("127.10.11.44:6543  127.50.4.4:3456");
    }

    @Test
    void failoverIsAskedOfTheDrSiteAfterItsPreflight() throws IOException {
        Result unsure = asked("failover");
        assertThat(unsure.code()).isEqualTo(ExitCode.USAGE);
        assertThat(unsure.err()).contains("--yes").contains("l1 127.10.11.44:9872 does not answer");
        Result r = asked("failover", "--yes", "--reason", "fire");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("the site is active after 2.10 s", "SUSPENDED noncrit");
        assertThat(DR.asked).contains("failover false operator fire as operator operator");
        assertThat(LOCAL.asked).isEmpty();
        assertThat(asked("failover", "--yes", "--json").json().get("epoch").asText())
                .isEqualTo("2.dr");
        r = asked("switchover", "--to", "local", "--yes");
        assertThat(r.code()).isZero();
        assertThat(r.out()).contains("nothing acknowledged was lost");
        assertThat(asked("switchover", "--to", "moon", "--yes").code()).isEqualTo(ExitCode.USAGE);
        for (String wrong : List.of("--drain=16m", "--drain=2", "--barrier=0s", "--barrier=1h")) {
            r = asked("switchover", "--to", "local", "--yes", wrong);
            assertThat(r.code()).as(wrong + ": " + r.err()).isEqualTo(ExitCode.USAGE);
        }
        r = asked("switchover", "--to", "local", "--yes", "--drain", "2s", "--barrier", "5m");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(LOCAL.asked)
                .contains(
                        "switchover local operator 60 90 as operator operator",
                        "switchover local operator 2 300 as operator operator");
        assertThat(asked("auto-failover", "off").out()).contains("Automatic failover");
        assertThat(asked("auto-failover", "on", "--requires", "protected-backups")
                        .code())
                .isZero();
        assertThat(LOCAL.asked).contains("auto-failover true protected-backups operator as operator operator");
        assertThat(asked("auto-failover", "perhaps").code()).isEqualTo(ExitCode.USAGE);
    }

    private static void await(String what, Callable<Boolean> condition) {
        Waits.await(Duration.ofSeconds(90)).alias(what).until(condition);
    }

    @Test
    void theStepsOfAFailoverAreToldOnceEachWhileItGoesOn() {
        String quick = asked("failover", "--yes").out();
        String json = asked("failover", "--yes", "--json").out();
        for (boolean machine : new boolean[] {false, true}) {
            StringWriter err = new StringWriter();
            AtomicInteger looks = new AtomicInteger();
            DR.steps = () -> {
                if (looks.incrementAndGet() == 1) {
                    throw new IllegalStateException("it stumbles");
                }
                return List.of(new StepView("promise", 12, ""));
            };
            DR.meanwhile = () -> {
                await("it is told", () -> err.toString().contains("promise ... 12 ms"));
                assertThat(err.toString()).doesNotContain("seed");
                int seen = looks.get();
                await("it is asked again", () -> looks.get() > seen + 1);
            };
            StringWriter out = new StringWriter();
            List<String> args = new ArrayList<>(List.of("failover", "--yes"));
            args.addAll(List.of("--context", context.toString()));
            if (machine) {
                args.add("--json");
            }
            int code = HoldfastCommand.run(new PrintWriter(out), new PrintWriter(err), args.toArray(String[]::new));
            assertThat(code).as(err.toString()).isZero();
            assertThat(err.toString())
                    .endsWith("  promise ... 12 ms\n  seed ... 700 ms\n")
                    .containsOnlyOnce("promise ...");
            assertThat(out).hasToString(machine ? json : quick);
        }
    }

    @Test
    void aRestoreRefusesTwoMoments() {
        for (String until : List.of("latest", "2026-01-02T00:00:00Z")) {
            Result r = asked(
                    "restore",
                    "crit:pgbase://main",
                    "--until",
                    until,
                    "--target",
                    "pgbase:///new?until:2026-01-01T00:00:00Z,trusted");
            assertThat(r.code()).isEqualTo(ExitCode.USAGE);
            assertThat(r.err()).contains("another moment than --until");
        }
    }

    @Test
    void aSwitchoverReturnsOnlyWhenTheNewSiteAnswers() throws Exception {
        int port = SERVERS.get(1).port();
        SERVERS.get(1).close();
        CountDownLatch switched = new CountDownLatch(1);
        LOCAL.meanwhile = switched::countDown;
        var command = CompletableFuture.supplyAsync(() -> asked("switchover", "--to", "dr", "--yes"));
        try {
            switched.await();
            assertThatThrownBy(() -> command.get(2, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        } finally {
            SERVERS.set(1, serve("d1", port));
        }

        assertThat(command.get().code()).isZero();
        assertThat(command.get().err()).doesNotContain("does not answer");
    }

    @Test
    void theStepsOfASwitchoverAreToldUpToItsRefusal() {
        Result r = asked("switchover", "--to", "dr", "--yes");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.err()).isEqualTo("  Let running jobs end ... 5 ms\n");
        LOCAL.steps = () -> List.of(new StepView("pre-flight", 3, ""), new StepView("drain", 5, ""));
        LOCAL.meanwhile = () -> {
            throw new ApiException(ApiException.Kind.REFUSED, "not level", "wait", "1.local", "", null);
        };
        r = asked("switchover", "--to", "dr", "--yes");
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.err())
                .startsWith("  Check the other site again ... 3 ms\n  Let running jobs end ... 5 ms\nnot level");
    }

    @Test
    void aCommandDoesNotWaitForAnAnswerAboutItsSteps() {
        CountDownLatch asked = new CountDownLatch(1);
        CountDownLatch never = new CountDownLatch(1);
        DR.steps = () -> {
            asked.countDown();
            await("the command has ended", () -> never.getCount() == 0);
            return List.of(new StepView("too late", 1, ""));
        };
        DR.meanwhile = () -> await("it is asked", () -> asked.getCount() == 0);
        Result r = asked("failover", "--yes");
        never.countDown();
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.err()).contains("seed ... 700 ms").doesNotContain("too late");
    }

    @Test
    void aLineThatStaysTakesThePlaceOfTheOneThatIsShown() {
        StringWriter err = new StringWriter();
        try (CommandOutput.Progress progress = new CommandOutput.Progress(new PrintWriter(err), true)) {
            progress.show("reads the logs");
            progress.note("read tails");
        }
        assertThat(err.toString()).isEqualTo("\rreads the logs\u001b[K\r\u001b[Kread tails" + System.lineSeparator());
    }

    @Test
    void aContextWithoutTheSitesNodesIsNamedAsWhatIsWrong() throws IOException {
        ObjectMapper mapper = new ObjectMapper();
        ObjectNode narrow = (ObjectNode) mapper.readTree(Files.readString(context));
        ((ArrayNode) narrow.get("nodes")).removeIf(n -> n.get("id").asText().equals("d1"));
        Path file = Files.writeString(context.resolveSibling("narrow.json"), narrow.toString());
        Result r = holdfast("failover", "--yes", "--context", file.toString());
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("The context of cluster acme lists no node of site dr.", "--site");
    }

    /** A person who answers a question with this line; null: who ends the input (Ctrl-D). */
    private static final class Typing implements Terminal {
        private final List<String> prompts = new ArrayList<>();
        private final @Nullable String line;

        Typing(@Nullable String line) {
            this.line = line;
        }

        @Override
        public @Nullable String readLine(String prompt) {
            prompts.add(prompt);
            return line;
        }

        @Override
        public char[] readPassword(String prompt) {
            throw new AssertionError("asked for a passphrase: " + prompt);
        }
    }

    private static Result typed(Typing person, String... args) {
        List<String> all = new ArrayList<>(List.of(args));
        all.addAll(List.of("--context", context.toString()));
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = HoldfastCommand.run(
                new PrintWriter(out), new PrintWriter(err), () -> Optional.of(person), all.toArray(String[]::new));
        return new Result(code, out.toString(), err.toString());
    }

    @Test
    void failoverGoesOnOnlyWhenTheNameOfTheClusterIsTyped() throws IOException {
        Typing right = new Typing(" acme ");
        Result r = typed(right, "failover", "--reason", "fire");
        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.DONE);
        assertThat(right.prompts).singleElement().asString().contains("cluster's name, acme,");
        assertThat(r.err()).contains("Site dr becomes the active site.");
        assertThat(r.out()).contains("the site is active after 2.10 s");
        assertThat(DR.asked).contains("failover false operator fire as operator operator");

        for (String wrong : Arrays.asList("acm", "ACME", "acme2", "yes", "y", "", null)) {
            DR.asked.clear();
            Typing person = new Typing(wrong);
            r = typed(person, "failover", "--json");
            assertThat(r.code()).as("typed %s", wrong).isEqualTo(ExitCode.FAILED);
            assertThat(person.prompts).hasSize(1);
            assertThat(r.err()).contains("Not confirmed; nothing was done.");
            assertThat(r.json().get("message").asText()).contains("nothing was done");
            assertThat(DR.asked).as("typed %s", wrong).isNotEmpty().noneMatch(a -> a.startsWith("failover "));
        }
        assertThat(LOCAL.asked).isEmpty();

        Typing nobody = new Typing("no");
        assertThat(typed(nobody, "failover", "--yes").code()).isZero();
        assertThat(typed(nobody, "failover", "--dry-run").code()).isZero();
        assertThat(nobody.prompts).as("questions that need not be asked").isEmpty();
    }

    private static ReconcileView returned(boolean needsSignature, ReconcileView.Setting... items) {
        return new ReconcileView(
                "DONE",
                "local",
                FakeNodeApi.LINEAGE,
                7,
                List.of("l1"),
                List.of(),
                List.of(),
                List.of(items),
                List.of(),
                needsSignature,
                null,
                100,
                101,
                4,
                5,
                null,
                null);
    }

    private static ReconcileView.Setting setting(UUID id, String name, String kind, long version) {
        ResourceView theirs = new ResourceView(id, -1, "", "", name, "policy", Map.of("keep", "P9D"), null, Map.of());
        ResourceView ours =
                new ResourceView(id, version, "", "", name, "policy", Map.of("keep", "P3D"), null, Map.of());
        return new ReconcileView.Setting(id, name, "policy", kind, "why", null, theirs, version == 0 ? null : ours);
    }

    @Test
    void aReturnIsShownAppliedAndSigned() throws IOException {
        UUID fresh = new UUID(7, 1);
        UUID both = new UUID(7, 2);
        LOCAL.returned = returned(true, setting(fresh, "week", "ADDITIVE", 0), setting(both, "month", "CONFLICT", 4));
        Result r = asked("reconcile");
        assertThat(r.out())
                .contains("NOT SIGNED", "keep: base -, theirs P9D, ours P3D", "(1.010)")
                .contains(both.toString());
        assertThat(asked("reconcile", "apply", "--additive").code()).isZero();
        assertThat(LOCAL.asked).contains("apply " + fresh + " 0 operator as operator operator");
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("apply " + both));
        assertThat(asked("reconcile", "apply", "policy/month").code()).isZero();
        assertThat(LOCAL.asked).contains("apply " + both + " 4 operator as operator operator");
        assertThat(asked("reconcile", "apply", both.toString(), "--json").json().get("result"))
                .hasSize(1);
        assertThat(asked("reconcile", "apply", "policy/year").code()).isEqualTo(ExitCode.FAILED);
        assertThat(asked("reconcile", "apply").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("reconcile", "sign").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("reconcile", "sign", "--yes", "--reason", "seen").code())
                .isZero();
        assertThat(LOCAL.asked).contains("sign operator seen as operator operator");
        LOCAL.returned = returned(false);
        LOCAL.asked.clear();
        assertThat(asked("reconcile", "sign").out()).contains("No report needs signing");
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("sign"));
        LOCAL.returned = ReconcileView.NONE;
    }

    private static ReconcileView returnedLate(UUID client, UUID hold) {
        var late = new ReconcileView.Late(
                FakeNodeApi.PIECE, client, "late", "local", List.of("/data"), Moment.of(1), Moment.of(2), hold);
        return new ReconcileView(
                "DONE",
                "local",
                null,
                7,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                false,
                null,
                0,
                0,
                0,
                0,
                null,
                List.of(late));
    }

    @Test
    void onlyTheNamedClientsLateBackupsAreReleasedAndOnlyAfterAsking() throws IOException {
        UUID hold = new UUID(7, 4);
        var client = new ResourceView(FakeNodeApi.CLIENT, 1, "", "", "late", "client", Map.of(), null, Map.of());
        LOCAL.resources.add(client);
        LOCAL.asked.clear();
        LOCAL.returned = returnedLate(new UUID(7, 5), hold);
        assertThat(asked("reconcile", "release", "late", "--yes").out()).contains("no late backup");
        LOCAL.returned = returnedLate(FakeNodeApi.CLIENT, hold);
        assertThat(asked("reconcile", "release", "mistyped", "--yes").code()).isNotZero();
        assertThat(asked("reconcile", "release", "late").code()).isEqualTo(ExitCode.USAGE);
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("release"));

        assertThat(asked("reconcile", "release", "late", "--yes", "--reason", "merged")
                        .code())
                .isZero();
        assertThat(LOCAL.asked).anyMatch(a -> a.startsWith("release " + hold + " merged"));
        LOCAL.resources.remove(client);
        LOCAL.returned = ReconcileView.NONE;
    }

    @Test
    void aRevocationIsNotSignedAwayByMistake() throws IOException {
        LOCAL.returned = returned(
                true,
                new ReconcileView.Setting(
                        new UUID(7, 3), "agent/x", "revocation", "ADDITIVE", "why", null, null, null));
        LOCAL.asked.clear();
        assertThat(asked("reconcile", "sign", "--yes").code()).isEqualTo(ExitCode.REFUSED);
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("sign"));
        assertThat(asked("reconcile", "sign", "--yes", "--drop-revocations").code())
                .isZero();
        LOCAL.returned = ReconcileView.NONE;
    }

    @Test
    void damageIsNamedWithItsPieceAndItsRemedy() throws IOException {
        Result r = asked("verify", "--piece", FakeNodeApi.PIECE.toString());
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.out()).contains("127.10.11.44:6544", FakeNodeApi.PIECE + "  db1", "verify --heal");
        assertThat(LOCAL.asked).contains("verify " + FakeNodeApi.PIECE + " false as operator operator");

        Result healed = asked("verify", "--heal", "--json");
        assertThat(healed.code()).isZero();
        assertThat(healed.json().get("stores").get(0).get("found").asInt()).isEqualTo(3);
    }

    @Test
    void aStorageGoesAwayAndComesHome() throws IOException {
        assertThat(asked("storage", "failover", "disk").code()).isEqualTo(ExitCode.USAGE);
        Result r = asked("storage", "failover", "disk", "--yes", "--force", "--reason", "burnt");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("disk is lost since", "burnt", FakeNodeApi.JOB.toString());
        assertThat(LOCAL.asked).contains("storage failover disk true operator burnt as operator operator");
        assertThat(asked("storage", "failback", "disk", "--json")
                        .json()
                        .get("result")
                        .get("servedAt")
                        .asText())
                .isEqualTo("local");
        LOCAL.problem = new ApiException(ApiException.Kind.REFUSED, "it lacks", "wait", "1.local", "", null);
        r = asked("storage", "failback", "disk");
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.err()).contains("it lacks", "wait");
    }

    @Test
    void dataEndsOnlyWhenItIsConfirmed() throws IOException {
        String piece = FakeNodeApi.PIECE.toString();
        for (String[] args : new String[][] {
            {"expire", piece},
            {"hold", "release", piece},
            {"retention", "set", "keep-35-days", "P1D"},
            {"site", "abandon", "dr"}
        }) {
            Result unsure = asked(args);
            assertThat(unsure.code()).as(String.join(" ", args)).isEqualTo(ExitCode.USAGE);
            assertThat(unsure.err()).contains("--yes");
        }
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("expire") || a.startsWith("abandon"));
        assertThat(asked("expire", piece, "--yes", "--reason", "wrong").code()).isZero();
        assertThat(LOCAL.asked).contains("expire [" + piece + "] operator wrong as operator operator");
        assertThat(asked("site", "abandon", "dr", "--yes", "--reason", "burnt").code())
                .isZero();
        assertThat(LOCAL.asked).contains("abandon dr operator burnt as operator operator");
        assertThat(asked("site", "abandon", "mars", "--yes").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("expire", "--yes").code()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void whatNoCatalogListsIsEndedByItsClient() throws IOException {
        assertThat(asked("expire", "--client", "crit").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("expire", "--client", "crit", "--yes", "--reason", "stolen")
                        .code())
                .isZero();
        assertThat(LOCAL.asked).contains("expire [] of crit operator stolen as operator operator");
    }

    @Test
    void anotherClientsPieceDoesNotExpireWithAThiefs() throws IOException {
        String piece = FakeNodeApi.PIECE.toString();
        assertThat(asked("expire", piece, "--client", "lap7", "--yes", "--reason", "stolen")
                        .code())
                .isEqualTo(ExitCode.USAGE);
        assertThat(asked("expire", piece, "--client", "crit", "--yes", "--reason", "stolen")
                        .code())
                .isZero();
    }

    @Test
    void whatIsToEndIsListedAndTakenBack() throws IOException {
        String piece = FakeNodeApi.PIECE.toString();
        assertThat(asked("expire", piece, "--yes").out()).contains("holdfast undelete BACKUP");
        assertThat(asked("undelete").out()).contains(piece, "backup of crit", "wrong folder");
        Result r = asked("undelete", piece, "--reason", "needed");
        assertThat(r.out()).contains("Undeleted:", piece);
        assertThat(LOCAL.asked).contains("take back [" + piece + "] operator needed as operator operator");
        assertThat(asked("undelete", "--all").out()).contains("Undeleted:", piece);
        assertThat(asked("undelete", "--all", piece).code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("undelete", "x").code()).isEqualTo(ExitCode.USAGE);
    }

    /** It can never be taken back, so it is confirmed. */
    @Test
    void aPolicyIsLocked() throws IOException {
        ForecastView costs = LOCAL.forecast;
        LOCAL.forecast = new ForecastView(
                List.of(), List.of(), List.of(), List.of(), List.of(), List.of("keep-35-days"), List.of());
        Result asked = asked("policy", "set", "keep-35-days", "--lock", "P30D");
        LOCAL.forecast = costs;
        assertThat(asked.code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked.err()).contains("Backups made under policy keep-35-days");
        Result r = asked("policy", "set", "keep-35-days", "--lock", "P30D", "--yes");
        assertThat(r.out()).contains("policy keep-35-days: lock", "P30D");
        assertThat(asked("policy", "set", "keep-35-days").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("policy", "set", "keep-35-days", "--lock", "last 3", "--yes")
                        .err())
                .contains("a duration such as P30D");
    }

    @Test
    void aHoldNamesAPieceOrAClient() throws IOException {
        Result r = asked("hold", "add", "--client", "crit", "--reason", "case 4711");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("client crit", "case 4711");
        assertThat(LOCAL.asked).contains("hold null crit operator case 4711 as operator operator");
        assertThat(asked("hold", "add", "--reason", "x").code()).isEqualTo(ExitCode.USAGE);
        assertThat(asked("hold", "add", "--client", "crit", "--piece", FakeNodeApi.PIECE.toString(), "--reason", "x")
                        .code())
                .isEqualTo(ExitCode.USAGE);
    }

    @Test
    void theCollectionSaysWhatItWaitsFor() throws IOException {
        assertThat(asked("gc", "status").out())
                .contains("frozen: pinned by a rehearsal", "waits for a second mark", "REFUSED");
        assertThat(asked("gc", "--dry-run").out())
                .contains("STAYS", "kept for P30D", "4.7 kB", "WAITS")
                .doesNotContain(FakeNodeApi.PIECE.toString());
        assertThat(asked("gc", "--pieces").code()).isEqualTo(ExitCode.USAGE);
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("collect"));
    }

    private static String aPolicy() {
        return LOCAL.resources.stream()
                .filter(r -> r.type().equals("policy"))
                .findFirst()
                .orElseThrow()
                .name();
    }

    @Test
    void aRetentionIsWrittenIntoItsPolicy() throws IOException {
        String policy = aPolicy();
        Result r = asked("retention", "set", policy, "last 3,daily 7, P30D", "--yes", "--json");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.json().get("result").get("info").get("retention").asText()).isEqualTo("P30D, last 3, daily 7");
        assertThat(asked("retention", "set", policy, "30 moons", "--yes").code())
                .isEqualTo(ExitCode.USAGE);
        assertThat(asked("retention", "set", "none", "P1D", "--yes").err()).contains("no policy");
    }

    @Test
    void aRetentionOfDrIsWrittenIntoItsPolicyAndIsNotShorter() throws IOException {
        String policy = aPolicy();
        Result r = asked("retention", "set", policy, "P30D", "--dr", "P90D", "--yes", "--json");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.json().get("result").get("info").get("retentionDr").asText())
                .isEqualTo("P90D");
        assertThat(asked("policy", "list").out()).contains("P30D", "P90D");

        Result longer = asked("retention", "set", policy, "P91D", "--yes");
        assertThat(longer.code()).isEqualTo(ExitCode.USAGE);
        assertThat(longer.err()).contains("retentionDr", "'P91D' at local", "drMayExpireFirst");
        assertThat(asked("retention", "set", policy, "P1D", "--dr-may-expire-first", "--yes")
                        .err())
                .contains("needs --dr");
        Result leave = asked("retention", "set", policy, "P91D", "--dr", "P90D", "--dr-may-expire-first", "--yes");
        assertThat(leave.out()).contains("P91D, at DR P90D (may expire first)");
        Result same = asked("retention", "set", policy, "P30D", "--dr", "same", "--yes", "--json");
        assertThat(same.json().get("result").get("info").has("retentionDr")).isFalse();
        assertThat(same.json().get("result").get("info").has("drMayExpireFirst"))
                .isFalse();
    }

    @Test
    void whatOneSiteKeepsIsShown() throws IOException {
        assertThat(asked("backups").out()).contains("only at dr", "by its policy");
        assertThat(asked("gc", "status").out()).contains("4 are kept by one site alone");
        assertThat(asked("retention", "show").out())
                .contains("the same", "P90D, may expire first", "1 of the others at one site");
        assertThat(asked("retention", "show", "--pieces").out()).contains("local EXPIRE, dr KEEP", "dr: kept for P90D");
    }

    @Test
    void refusedAndUnknownHaveTheirExitCodes() throws IOException {
        LOCAL.problem = new ApiException(ApiException.Kind.STALE_EPOCH, "m", "go on", "3.dr", "FENCED", null);
        Result r = asked("backup", "crit", "--json");
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.json().get("epoch").asText()).isEqualTo("3.dr");
        assertThat(r.err()).contains("m").contains("go on").doesNotContain("epoch");
        assertThat(DR.asked).containsOnly("health");
        LOCAL.problem = ApiException.unknown("perhaps", "look");
        assertThat(asked("backup", "crit").code()).isEqualTo(ExitCode.UNKNOWN);
        LOCAL.problem = new ApiException(ApiException.Kind.UNAVAILABLE, "not now", "wait");
        assertThat(asked("backup", "crit").code()).as("the other node takes it").isZero();
        DR.problem = LOCAL.problem;
        assertThat(asked("backup", "crit").code()).isEqualTo(ExitCode.FAILED);
        LOCAL.problem = new ApiException(ApiException.Kind.NOT_FOUND, "no client", "list");
        assertThat(asked("backup", "crit").code()).isEqualTo(ExitCode.FAILED);
    }

    @Test
    void aDeadClusterIsSaidToBeDead() throws IOException {
        Path dead = cluster.resolve("operator/context.json");
        Result r = holdfast("status", "--context", dead.toString());
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("No node of cluster acme answers", "l1 127.10.11.44:8443");
    }

    @Test
    void anOperatorWhomNoNodeTrustsIsToldSo() throws IOException {
        Path other = temp.resolve("other");
        assertThat(holdfast(withPassphrase("init", other.toString(), "--name", "other", "--passphrase-file", "FILE"))
                        .code())
                .isZero();
        Path stranger = Files.copy(context, other.resolve("operator/stranger.json"));
        Result r = holdfast("status", "--context", stranger.toString());
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err())
                .contains("No node of cluster acme accepts operator operator (")
                .contains("holdfast operator add operator")
                .doesNotContain("Start one");
    }

    private static Path contextWithoutActiveNode() throws IOException {
        return Files.writeString(
                cluster.resolve("operator/alone.json"),
                Files.readString(context).replace("127.0.0.1:" + SERVERS.get(0).port(), "127.0.0.1:1"));
    }

    @Test
    void aStandbyWhoseActiveSiteIsAwayPointsToFailover() throws IOException {
        Path alone = contextWithoutActiveNode();
        DR.problem = new ApiException(ApiException.Kind.REFUSED, "m", "go there", "1.local", "STANDBY", null);
        Result r = holdfast("backup", "crit", "--context", alone.toString());
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.err())
                .contains("No node of the active site answers (l1 127.0.0.1:1)")
                .contains("holdfast failover");
        LOCAL.problem = DR.problem;
        assertThat(asked("backup", "crit").err()).contains("go there");
    }

    @Test
    void aCommandWaitsForANodeThatLoadsTheClusterState() throws IOException {
        Path alone = contextWithoutActiveNode();
        DR.raft = "not loaded";
        DR.problem = new ApiException(ApiException.Kind.UNAVAILABLE, "no state", "", "1.local", "STANDBY", null);
        DR.busy = () -> {
            if (!Set.of("health").containsAll(DR.asked)) {
                DR.problem = null;
            }
        };

        Result r = holdfast("jobs", "--context", alone.toString());

        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.DONE);
        assertThat(r.err()).contains("Waiting for up to 20 s");
    }

    @Test
    void aCertificateThatFollowsARevocationIsValidAtOnce() throws IOException {
        try (ClusterClient client = ClusterClient.open(OperatorContext.read(context), _ -> {})) {
            var _ = RevokeSupport.fetchRevocations(client);
            String signed = Revocation.sign(client.identity(), List.of("operator/ada"), InstantSource.system())
                    .text();
            LOCAL.resources.add(ResourceView.of(
                    new RevocationResource("ada", signed, "operator", "").toResource(new UUID(9, 9)), 1));

            assertThat(RevokeSupport.fetchRevocations(client).earliestNotBefore("operator/ada", Instant.EPOCH))
                    .isAfter(Instant.EPOCH)
                    .isBeforeOrEqualTo(Instant.now());
        }
    }

    /** Until it answers, the standby's refusal says nothing: nobody is sent to a failover. */
    @Test
    void aBusyActiveSiteIsNotLost() throws IOException {
        DR.problem = new ApiException(ApiException.Kind.REFUSED, "m", "go there", "1.local", "STANDBY", null);
        LOCAL.busy =
                () -> await("the standby's refusal", () -> !Set.of("health").containsAll(DR.asked));
        Result r = asked("backup", "crit");
        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.DONE);
    }

    @Test
    void readmitWaitsForANodeThatAnswersLaterThanTheLeader() {
        DR.busy = () -> Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(2));
        Result r = asked(
                "readmit", "--config", cluster.resolve("nodes/d1/node.yml").toString());
        assertThat(r.code()).as(r.out()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.err()).contains("it is running");
    }

    /** So it is in the first seconds of a cluster: the standby has no record, the active site no time. */
    @Test
    void aStandbyWithoutTheRecordDoesNotAnswerForABusyActiveSite() {
        DR.problem = new ApiException(
                ApiException.Kind.UNAVAILABLE,
                "Node d1 has not received the cluster state yet",
                "Ask another node",
                "1.local",
                "STANDBY",
                null);
        LOCAL.problem = new ApiException(ApiException.Kind.UNAVAILABLE, "no time", "later");
        AtomicInteger looks = new AtomicInteger();
        LOCAL.busy = () -> {
            if (looks.incrementAndGet() == 1) {
                await("the standby's answer", () -> !Set.of("health").containsAll(DR.asked));
            } else {
                LOCAL.problem = null;
            }
        };
        Result r = asked("backup", "crit");
        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.DONE);
    }

    @Test
    void aStandbysRefusalDoesNotHideWhyTheActiveSiteHasFailed() {
        DR.problem = new ApiException(ApiException.Kind.REFUSED, "m", "go there", "1.local", "STANDBY", null);
        LOCAL.problem = ApiException.unavailable("Not written: no leader", "Try again");
        Result r = asked("backup", "crit");
        assertThat(r.err()).contains("Not written: no leader").doesNotContain("go there");
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
    }

    /** A leader that was lost is followed by another one within seconds; nobody has to type it again. */
    @Test
    void aSiteBetweenTwoRolesIsAskedAgain() {
        DR.problem = new ApiException(ApiException.Kind.REFUSED, "m", "go there", "1.local", "STANDBY", null);
        LOCAL.problem = new ApiException(
                ApiException.Kind.REFUSED, "its site is AWAIT_CONFIRM", "go there", "1.local", "AWAIT_CONFIRM", null);
        AtomicInteger looks = new AtomicInteger();
        LOCAL.busy = () -> {
            if (looks.incrementAndGet() == 3) {
                LOCAL.problem = null;
            }
        };
        Result r = asked("backup", "crit");
        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.DONE);
        assertThat(r.err()).containsOnlyOnce("The active site is AWAIT_CONFIRM");
    }

    @Test
    void aBusyNodeIsWaitedForAndIsNotCalledDead() throws IOException {
        CountDownLatch never = new CountDownLatch(1);
        LOCAL.busy = () -> {
            try {
                never.await(5, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        DR.busy = LOCAL.busy;
        Result r = asked("status");
        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.DONE);
        assertThat(r.err()).contains("has not answered for 4 s: busy. Waiting (Ctrl-C to cancel).");
    }

    /** A full backlog drops connections without an answer, as a machine that is off does. */
    @Test
    void aMachineThatIsOffIsNotCalledBusy() throws IOException {
        try (ServerSocket off = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket _ = new Socket(off.getInetAddress(), off.getLocalPort());
                Socket _ = new Socket(off.getInetAddress(), off.getLocalPort())) {
            Path lost = Files.writeString(
                    context.resolveSibling("lost.json"),
                    Files.readString(context).replaceAll("127.0.0.1:\\d+", "127.0.0.1:" + off.getLocalPort()));

            Result r = holdfast("status", "--context", lost.toString());

            assertThat(r.err()).contains("No node of cluster acme answers").doesNotContain("accepts connections");
        }
    }

    /** Ctrl-C ends the command, not the job. */
    @Test
    void aCommandThatIsEndedSaysThatItsJobGoesOn() throws Exception {
        LOCAL.outcome = JobView.State.OPEN;
        Process command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        HoldfastCommand.class.getName(),
                        "backup",
                        "crit",
                        "--context",
                        context.toString())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            await("it watches the job", () -> LOCAL.asked.stream().anyMatch(a -> a.startsWith("job ")));
            command.toHandle().destroy(); // which leaves its streams open
            assertThat(new String(command.getErrorStream().readAllBytes(), UTF_8))
                    .contains("backup job " + FakeNodeApi.JOB + " continues without this command")
                    .contains("holdfast jobs " + FakeNodeApi.JOB + " --cancel");
            assertThat(command.waitFor()).isEqualTo(128 + 15);
        } finally {
            command.destroyForcibly();
        }
    }

    @Test
    void aClientIsAddedWithSlotsThatItsAgentsOpen() throws Exception {
        Result r = asked(
                "client",
                "add",
                "crit",
                "--address",
                "127.10.11.22:3456",
                "--dr-address",
                "127.50.4.22:3456",
                "--critical",
                "--source",
                "/home",
                "--passphrase-file",
                passphrase.toString());
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("agents/crit-local/agent.json", "agents/crit-dr/agent.json");
        ResourceView stored = LOCAL.resources.stream()
                .filter(v -> v.type().equals("client"))
                .findFirst()
                .get();
        assertThat(ClientResource.of(stored.toResource()).critical()).isTrue();
        byte[] keys = Files.readAllBytes(cluster.resolve("agents/crit-local/identity/client-keys"));
        assertThat(ClientKeys.parse(keys).client()).isEqualTo(stored.id());
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            Path agent = cluster.resolve("agents/crit-" + site.word());
            TlsMaterial tls = TlsMaterial.load(agent.resolve("identity"));
            assertThat(tls.identity().role()).isEqualTo("agent");
            assertThat(tls.identity().id()).isEqualTo(stored.id().toString());
            assertThat(AgentPublicKey.of(stored.toResource(), site)
                            .orElseThrow()
                            .key())
                    .isEqualTo(tls.chain().get(0).getPublicKey());
            assertThat(agent.resolve("identity/client-keys")).hasBinaryContent(keys);
            assertThat(Json.parse(Files.readString(agent.resolve("agent.json"))).string("listen"))
                    .isEqualTo(site == Site.LOCAL ? "127.10.11.22:3456" : "127.50.4.22:3456");
        }
        assertThat(asked(
                                "client",
                                "add",
                                "crit",
                                "--address",
                                "127.10.11.22:3456",
                                "--source",
                                "/home",
                                "--passphrase-file",
                                passphrase.toString())
                        .err())
                .contains("Client crit already exists.");
    }

    @Test
    void aClientNeedsAGroupThatIsThereAndMayHaveSeveralSources() {
        String[] add = {"client", "add", "web", "--address", "127.0.0.1:1", "--source", "/a"};
        Result r = asked(
                Stream.concat(Stream.of(add), Stream.of("--group", "gold")).toArray(String[]::new));
        assertThat(r.err()).contains("There is no group gold; client web was not added.", "Groups: ");
        r = asked(Stream.concat(Stream.of(add), Stream.of("--source", "/b")).toArray(String[]::new));
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(asked("client", "list").out()).contains("/a, /b");
    }

    @Test
    void anAddressBelongsToOneClient() {
        assertThat(asked(withPassphrase(ADD)).code()).isZero();
        String[] add = withPassphrase(ADD);
        add[2] = "z";
        Result r = asked(concat(add, "--dr-address", "127.50.4.29:3456"));
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("Address 127.10.11.29:3456 is already used by client y; z was not added");
        assertThat(cluster.resolve("agents/z-local")).doesNotExist();
        assertThat(asked("client", "retire", "y").code()).isZero();
        assertThat(asked(add).code()).isZero();
    }

    /** The operator's share of the domain is enough, and a further operator gets it too. */
    @Test
    void aNewClientNeedsNoPassphrase() throws Exception {
        assertThat(asked(withPassphrase(
                                "operator",
                                "add",
                                "bea",
                                "--folder",
                                cluster.resolve("operators/bea").toString(),
                                "--passphrase-file",
                                "FILE"))
                        .code())
                .isZero();
        try (Stream<Path> files = Files.list(cluster.resolve("operators/bea/identity"))) {
            assertThat(files.map(f -> f.getFileName().toString())).anyMatch(f -> f.startsWith("domain-"));
        }
        String[] add = {"client", "add", "free", "--address", "127.10.11.30:3456", "--source", "/home"};
        Result r = asked(add);
        assertThat(r.code()).as(r.err()).isZero();
        add[2] = "paid";
        add[4] = "127.10.11.31:3456";
        assertThat(asked(withPassphrase(concat(add, "--passphrase-file", "FILE")))
                        .code())
                .isZero();
        ClientKeys free = keys("free-local");
        ClientKeys other = keys("paid-local");
        assertThat(free.domain()).isEqualTo(other.domain());
        assertThat(free.domainSecret()).isEqualTo(other.domainSecret());
        assertThat(free.recoverySlot()).isNotEqualTo(other.recoverySlot());
    }

    private static String[] concat(String[] args, String... more) {
        return Stream.concat(Arrays.stream(args), Arrays.stream(more)).toArray(String[]::new);
    }

    private static ClientKeys keys(String agent) throws IOException {
        return ClientKeys.parse(
                Files.readAllBytes(cluster.resolve("agents").resolve(agent).resolve("identity/client-keys")));
    }

    @Test
    void aRefusedClientLeavesNothingBehind() throws IOException {
        Path wrong = Files.writeString(temp.resolve("wrong"), "battery staple\n");
        String[] add = {
            "client",
            "add",
            "x",
            "--address",
            "127.10.11.29:3456",
            "--source",
            "/home",
            "--passphrase-file",
            wrong.toString()
        };
        Result r = asked(add);
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("The passphrase does not open domain key main-key");
        assertThat(cluster.resolve("agents/x-local")).doesNotExist();
        assertThat(LOCAL.asked).noneMatch(a -> a.startsWith("put"));
    }

    private static final String[] ADD = {
        "client", "add", "y", "--address", "127.10.11.29:3456", "--source", "/home", "--passphrase-file", "FILE"
    };

    private static String[] withPassphrase(String... args) {
        return Arrays.stream(args)
                .map(a -> a.equals("FILE") ? passphrase.toString() : a)
                .toArray(String[]::new);
    }

    @Test
    void aRevokedClientIsEnrolledAnewWithAnotherKey() throws Exception {
        assertThat(asked(withPassphrase(ADD)).code()).isZero();
        ResourceView before = LOCAL.resources.stream()
                .filter(r -> r.name().equals("y"))
                .findFirst()
                .get();
        assertThat(asked("client", "revoke", "y").code()).isEqualTo(ExitCode.USAGE);
        Result r = asked("client", "revoke", "y", "--yes", "--reason", "stolen");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("Client y is revoked", "holdfast client enrol y", "Saved.");
        assertThat(LOCAL.asked).contains("revoke agent/" + before.id() + " stolen as operator operator");
        r = asked(withPassphrase("client", "enrol", "y", "--folder", "--passphrase-file", "FILE"));
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("agents/y-local-2/agent.json");
        assertThat(LOCAL.putVersion)
                .as("of two who enrol it at once, one is refused, and no secret is lost")
                .isEqualTo(before.version());
        ResourceView after = LOCAL.resources.stream()
                .filter(v -> v.name().equals("y"))
                .findFirst()
                .get();
        assertThat(after.id()).isEqualTo(before.id());
        AgentPublicKey key = AgentPublicKey.of(after.toResource(), Site.LOCAL).orElseThrow();
        AgentPublicKey old = AgentPublicKey.of(before.toResource(), Site.LOCAL).orElseThrow();
        assertThat(key.key()).isNotEqualTo(old.key());
        assertThat(key.since()).isAfter(old.since());
    }

    @Test
    void aRetiredClientStaysAndIsShownAsSuch() throws Exception {
        assertThat(asked(withPassphrase(ADD)).code()).isZero();
        Result r = asked("client", "retire", "y");
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("Client y is retired");
        assertThat(asked("client", "list").out()).containsPattern("(?m)^y +.* retired +.* non-critical ");
        assertThat(asked("client", "retire", "y", "--undo").out()).contains("backed up again");
        assertThat(asked("client", "list").out()).doesNotContain("retired");
        assertThat(asked("client", "retire", "nobody").code()).isEqualTo(ExitCode.FAILED);
    }

    @Test
    void aSecondOperatorHasAFolderThatWorksByItself() throws Exception {
        Result r = asked(withPassphrase(
                "operator",
                "add",
                "ada",
                "--folder",
                cluster.resolve("operators/ada").toString(),
                "--passphrase-file",
                "FILE"));
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("export HOLDFAST_CONTEXT=\"$PWD/context.json\"");
        Path home = cluster.resolve("operators/ada");
        Path ada = home.resolve("context.json");
        assertThat(holdfast("status", "--context", ada.toString()).code()).isZero();
        assertThat(LOCAL.asked).contains("status as operator ada");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(home.resolve("identity/key.pem"))))
                .isEqualTo("rw-------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(home)))
                .isEqualTo("rwx------");
        // It has the sealed issuer, too.
        r = holdfast(withPassphrase(
                "operator",
                "add",
                "bob",
                "--folder",
                home.resolve("operators/bob").toString(),
                "--passphrase-file",
                "FILE",
                "--context",
                ada.toString()));
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(home.resolve("operators/bob/context.json")).exists();
        assertThat(asked(withPassphrase("operator", "add", "ada", "--passphrase-file", "FILE"))
                        .err())
                .contains("Operator ada already exists");
        assertThat(asked("operator", "revoke", "ada", "--yes").out()).contains("Operator ada is revoked");
        assertThat(asked("operator", "revoke", "eve", "--yes").err()).contains("no operator eve");
        Path wrong = Files.writeString(temp.resolve("wrong2"), "battery staple\n");
        r = asked(
                "operator",
                "add",
                "eve",
                "--folder",
                cluster.resolve("operators/eve").toString(),
                "--passphrase-file",
                wrong.toString());
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("The passphrase does not open the issuer");
        assertThat(cluster.resolve("operators/eve")).doesNotExist();
    }

    @Test
    void aContextWithAStoragesCertificateIsToldSo() throws Exception {
        ObjectNode wrong = (ObjectNode) new ObjectMapper().readTree(context.toFile());
        wrong.put("identity", cluster.resolve("nodes/l1/storage-identity").toString());
        Path file = Files.writeString(context.resolveSibling("wrong.json"), wrong.toString());
        Result r = holdfast("status", "--context", file.toString());
        assertThat(r.code()).isEqualTo(ExitCode.REFUSED);
        assertThat(r.err()).contains("role storage", "operator's context");
    }

    @Test
    void certificatesAreListedAndRenewedWithThePassphrase() throws Exception {
        assertThat(asked("certificates").out()).contains("node/l1", "EXPIRES SOON");
        Path identity = cluster.resolve("operator/identity");
        var before = TlsMaterial.load(identity).chain().get(0);
        Result r = asked(withPassphrase("certificates", "renew", "--days", "900", "--passphrase-file", "FILE"));
        assertThat(r.code()).as(r.err()).isZero();
        assertThat(r.out()).contains("Renewed: node/l1, operator/operator");
        var after = TlsMaterial.load(identity).chain().get(0);
        assertThat(after.getPublicKey()).isEqualTo(before.getPublicKey());
        assertThat(after.getNotAfter()).isAfter(before.getNotAfter());
    }

    @Test
    void replicationRowsAreAddedOnceAndReplacedOnlyWhenAsked() {
        assertThat(asked("replication", "add", "10.1.1.1:1", "10.2.2.2:2").code())
                .isZero();
        assertThat(asked("replication", "add", "10.1.1.1:1", "10.2.2.2:2").code())
                .isZero();
        Result r = asked("replication", "add", "10.1.1.1:1", "10.2.2.2:3");
        assertThat(r.code()).isEqualTo(ExitCode.FAILED);
        assertThat(r.err()).contains("--replace");
        assertThat(asked("replication", "add", "10.1.1.1:1", "10.2.2.2:3", "--replace")
                        .code())
                .isZero();
        assertThat(LOCAL.resources.stream().filter(v -> v.name().equals("10.1.1.1:1")))
                .hasSize(1);
        assertThat(asked("replication", "add", "10.1.1.1", "10.2.2.2:3").code()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void clientsAreAddedFromATableAllOrNone() throws IOException {
        Path hosts = Files.writeString(cluster.resolve("hosts.csv"), "name,group,dr-address\nh1,,h1.dr\nh2,nowhere,\n");
        String[] add = {
            "client", "add", "--from", hosts.toString(), "--source", "/etc", "--passphrase-file", passphrase.toString()
        };
        Result wrong = asked(add);
        assertThat(wrong.code()).isEqualTo(ExitCode.USAGE);
        assertThat(wrong.err()).contains("hosts.csv:3", "nowhere");
        assertThat(LOCAL.resources).noneMatch(r -> r.name().equals("h1"));

        Files.writeString(hosts, "name,dr-address\nh1,h1.dr\nh2,\n");
        Function<String, Result> addWith =
                option -> asked(Stream.concat(Stream.of(add), Stream.of(option)).toArray(String[]::new));
        assertThat(addWith.apply("--critcal").err()).contains("has no option --critcal");
        assertThat(addWith.apply("--dry-run").out()).contains("+ client h1", "2 clients would be added");
        assertThat(asked("client", "add", "h1", "--source", "/etc", "--dry-run").code())
                .isEqualTo(ExitCode.USAGE);
        assertThat(LOCAL.resources).noneMatch(r -> r.name().equals("h1"));

        Result added = asked(add);
        assertThat(added.code()).as(added.err()).isZero();
        assertThat(added.out().lines().map(line -> line.split(",", 2)[0]))
                .containsExactly("invitation", "client/h1/local", "client/h1/dr", "client/h2/local");

        Files.writeString(hosts, "name\nh1\nh3\n");
        Result again = asked(add);
        assertThat(again.out()).contains("client/h3/local").doesNotContain("client/h1");
        assertThat(again.err()).contains("1 that already existed");
    }

    @Test
    void aHugeFileIsRefusedByItsName() throws IOException {
        Path huge = temp.resolve("huge");
        try (RandomAccessFile sparse = new RandomAccessFile(huge.toFile(), "rw")) {
            sparse.setLength(3L << 30);
        }
        for (String command : List.of(
                "client add --from HUGE CONTEXT",
                "apply -f HUGE CONTEXT",
                "status --context HUGE",
                "method trust HUGE CONTEXT",
                "key check --passphrase-file HUGE CONTEXT")) {
            Result refused = holdfast(command.replace("HUGE", huge.toString())
                    .replace("CONTEXT", "--context " + context)
                    .split(" "));
            assertThat(refused.code()).as(command).isIn(ExitCode.USAGE, ExitCode.FAILED);
            assertThat(refused.err()).as(command).contains(huge.toString()).doesNotContain("bug", "--help");
        }
    }

    @Test
    void piecesAreListedWithoutASilentCatalogWhichIsNamed() {
        LOCAL.silentCatalog = true;
        DR.silentCatalog = true;
        Result r = asked("backups");
        assertThat(r.code()).as(r.err()).isEqualTo(ExitCode.INCOMPLETE);
        assertThat(r.out()).contains("crit");
        assertThat(r.err()).contains("may be incomplete", "Catalog far did not answer");
    }

    @Test
    void historyIsShownByClientAndByDay() throws IOException {
        assertThat(asked("history").out()).contains("crit", "1,999", "99.9 %", ".M+#");
        assertThat(asked("history", "--client", "crit").out()).contains("2026-11-21");
        assertThat(asked("history", "--json")
                        .json()
                        .at("/clients/0/total/missed")
                        .asInt())
                .isOne();
        assertThat(asked("history", "--stores", "--client", "crit").code()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void nodesAreListedAndShown() throws IOException {
        assertThat(asked("node", "list").out()).contains("NODE", "l1", "d1");
        assertThat(asked("node", "show", "d1", "--json").json().at("/node/site").asText())
                .isEqualTo("dr");
        Result unknown = asked("node", "show", "l9");
        assertThat(unknown.code()).isEqualTo(ExitCode.FAILED);
        assertThat(unknown.err()).contains("There is no node l9", "holdfast node list");
    }

    @Test
    void aKeyIsAddedUnderThePassphraseOfTheClusterAlone() throws IOException {
        String right = "--passphrase-file=" + passphrase;
        String wrong = "--passphrase-file=" + Files.writeString(temp.resolve("typo"), "correct house");
        assertThat(asked("key", "add", "payroll", wrong).err()).contains("does not open key main-key");
        assertThat(asked("key", "show", "payroll").err()).contains("There is no key payroll");
        assertThat(asked("key", "add", "payroll", right).code()).isZero();
        assertThat(asked("key", "add", "payroll", right).err()).contains("already");
        assertThat(asked("key", "check", right).out()).contains("main-key, payroll");
        assertThat(asked("key", "check", wrong).code()).isEqualTo(ExitCode.FAILED);

        Result added =
                asked("client", "add", "hr", "--address=127.10.11.99:3456", "--source=/hr", "--domain-key=payroll");
        assertThat(added.code()).as(added.err()).isZero();
        assertThat(asked("key", "show", "payroll").out()).contains("Clients: hr");
        assertThat(asked("key", "list", "--json").out()).contains("payroll").doesNotContain("slot");

        assertThat(asked("key", "remove", "main-key").code()).isEqualTo(ExitCode.REFUSED);
        assertThat(asked("key", "remove", "payroll").code()).isZero();
        assertThat(asked("key", "list").out()).doesNotContain("payroll");
    }

    @Test
    void aStandbyDoesNotListPiecesInSilenceForTheActiveSite() {
        LOCAL.silentCatalog = true;
        assertThat(asked("backups").code()).isEqualTo(ExitCode.INCOMPLETE);
        assertThat(DR.asked).noneMatch(a -> a.startsWith("pieces"));
    }

    @Test
    void aBackupIsAlsoNamedByItsJobOrByAShortIdWithAPath() throws IOException {
        String job = FakeNodeApi.JOB.toString();
        for (String id :
                List.of(job, job.substring(0, 35), FakeNodeApi.PIECE.toString().substring(0, 8))) {
            assertThat(asked("restore", id, "--target", "/t").code()).as(id).isZero();
            Result part = asked("restore", id + ":/home/docs/a", "--target", "/t");
            assertThat(part.code()).as(part.err()).isZero();
            assertThat(part.err()).contains("id " + FakeNodeApi.PIECE);
        }
    }

    @Test
    void internalsAreShownOnlyWithVerbose() {
        String[] internals = {"epoch", "EPOCH", "lineage", "p2-small", " applied"};
        assertThat(asked("status").out()).contains("is active").doesNotContain(internals);
        assertThat(asked("status", "--verbose").out()).contains(internals);
        assertThat(asked("--verbose", "status").out()).contains(internals);
        assertThat(asked("backup", "crit").out()).contains("COMPLETE").doesNotContain("input");
        assertThat(asked("backup", "crit", "--verbose").out()).contains("input", "output");
        assertThat(asked("client", "show", "nobody").err()).doesNotContain("at io.holdfast");
        assertThat(asked("client", "show", "nobody", "--verbose").err()).contains("at io.holdfast");
    }

    @Test
    void statusNamesAClientWithADeadAgentOnce() {
        LOCAL.needs = List.of(
                new StatusView.Need("failed-backup", "client a", "a FAILED, \"No answer\"", "x", "agent-unreachable"),
                new StatusView.Need("agent-silent", "client a", "a is down", "x"),
                new StatusView.Need("failed-backup", "client b", "b FAILED, \"No space\"", "x"),
                new StatusView.Need("agent-silent", "client b", "b is down", "x"));
        try {
            assertThat(asked("status").out())
                    .contains("a FAILED", "b FAILED", "b is down")
                    .doesNotContain("a is down");
        } finally {
            LOCAL.needs = List.of();
        }
    }

    @Test
    void aWriteToAClusterOfOneSiteSaysThatThereIsNoSecond() {
        PrintWriter nowhere = new PrintWriter(new StringWriter());
        CommandOutput output = new CommandOutput(nowhere, nowhere, false).withOneSite(() -> true);
        assertThat(output.protectionLine(
                        new Saved<>(Level.UNPROTECTED, FakeNodeApi.RISK, "1.local", FakeNodeApi.JOB, 1, "")))
                .contains("no second site yet")
                .doesNotContain("RPO");
    }
}
