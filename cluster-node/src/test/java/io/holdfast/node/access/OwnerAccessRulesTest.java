package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.agent.proto.v1.Permit;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.ErrorView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.OwnerJobLimits;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** What the gate lets a data owner do. {@link RightsTableTest} makes every call for an own client, and for a foreign one. */
class OwnerAccessRulesTest {
    private static final UUID PIECE = FakeNodeApi.PIECE;
    private static final UUID NOTHING = new UUID(4, 4);

    private final AccessFixture fixture = new AccessFixture();
    private final NodeApi bob = fixture.person("bob", "data-owner");

    OwnerAccessRulesTest() {
        fixture.giveWwwTo("bob");
    }

    @Test
    void whatIsForeignIsAnsweredAsWhatIsNotThere() {
        NodeApi eve = fixture.person("eve", "data-owner");
        assertThat(said(() -> eve.job(FakeNodeApi.JOB))).isEqualTo(said(() -> eve.job(NOTHING)));
        for (Function<String, Object> call : List.<Function<String, Object>>of(
                eve::verdicts,
                eve::messages,
                client -> eve.writeMessage(new OwnerApi.Writing(client, "x")),
                client -> eve.find(new FindApi.Search("/x", true, client, null, 1)),
                client -> eve.history(new HistoryApi.Period(client, 1)),
                client -> eve.pieces(new Requests.PieceFilter(client, 1)),
                client -> eve.listPieces(new Requests.PieceFilter(client, 1)),
                client -> eve.startBackup(new Requests.Backup(client, null, "full", null)))) {
            assertThat(Stream.of("www", AccessFixture.WWW.toString(), "crit", "nobody", NOTHING.toString(), "finance")
                            .map(client -> said(() -> call.apply(client)))
                            .distinct())
                    .hasSize(1);
        }
        assertThat(said(() -> bob.pieces(new Requests.PieceFilter(null, 1))).kind())
                .isEqualTo(ApiException.Kind.NOT_FOUND);
        assertThat(said(() -> eve.acknowledge(new OwnerApi.Acknowledgement(List.of(AccessFixture.WWW), false))))
                .isEqualTo(said(() -> eve.verdicts("nobody")));
        assertThat(said(() -> bob.find(new FindApi.Search("x", false, null, null, 9)))
                        .kind())
                .isEqualTo(ApiException.Kind.NOT_FOUND);
        assertThat(fixture.reached).isEmpty();
    }

    @Test
    void aSilentCatalogHidesNoBackupAndIsNotNamed() {
        fixture.fake.silentCatalog = true;
        CatalogApi.PieceList list = bob.listPieces(new Requests.PieceFilter("www", 1));
        assertThat(list.pieces()).hasSize(1);
        assertThat(list.silent()).singleElement().asString().doesNotContain("far", "10.0.0.1");
    }

    private static ErrorView said(ThrowingCallable call) {
        return Assertions.catchThrowableOfType(ApiException.class, call).view();
    }

    @Test
    void beingListedGivesNothingToAnotherRole() {
        assertThat(ClientOwnership.owns(
                        fixture.state(),
                        Caller.operator("bob", Rights.parse("viewer:group=daily"), null),
                        AccessFixture.WWW))
                .isFalse();
        for (String mixed : List.of("data-owner,viewer", "data-owner:group=web")) {
            assertThatThrownBy(() -> Rights.parse(mixed)).hasMessageContaining("data-owner alone");
        }
        assertThat(Rights.parse("dr-operator").covers(Rights.parse("data-owner")))
                .isFalse();
    }

    @Test
    void aRestoreGoesWhereTheFilesWereOrIntoTheTestFolder() {
        String origin = bob.piece(PIECE).dataPiece();
        for (String target : List.of(
                "/etc/cron.d",
                "/srv/tests",
                "/srv/tests/x",
                "/srv/tests/test-1/../../../etc",
                "/srv/tests/test-1/link",
                "/srv/tests2/test-1",
                origin + "/link",
                origin + "/..")) {
            fixture.assertForbidden(() -> bob.startRestore(restore("www", target, null, null)), "any place but");
        }
        fixture.assertForbidden(
                () -> bob.startRestore(restore("www", "/srv/tests/test-1", null, "always")), "any place but");
        fixture.assertForbidden(() -> bob.startRestore(restore("www", origin, "home/bob", "always")), "any place but");
        fixture.cluster.set(TestCluster.CRIT, Map.of("owner", "finance"));
        fixture.assertForbidden(() -> bob.startRestore(restore("crit", origin, null, null)), "to another");

        bob.startRestore(restore("www", origin, null, "always"));
        bob.startRestore(restore("www", "/srv/tests/copy-1", null, null));
        assertThat(fixture.reached).containsExactly("startRestore by bob", "startRestore by bob");
    }

    @Test
    void anotherSystemNeedsTheSameOwnerAndAPermitAndGetsACopyAlone() {
        Resource finance = fixture.view("owner", "finance").toResource();
        Permit both = OwnerPermitCrypto.sign(
                Map.of(AccessFixture.WWW, List.of(), TestCluster.CRIT, List.of()),
                new TestPki(TestCluster.CLUSTER).of("operator", "permit.x"));
        fixture.cluster.put(
                finance.withOptional(OwnerResource.PERMIT, Base64.getEncoder().encodeToString(both.toByteArray())));
        ThrowingCallable copy = () -> bob.startRestore(restore("crit", "/srv/tests/copy-1", null, null));
        assertThat(said(copy).kind()).isEqualTo(ApiException.Kind.NOT_FOUND);
        fixture.cluster.put(new OwnerResource("sales", List.of("bob"), Optional.of("/srv/tests"), Optional.empty())
                .toResource(new UUID(9, 4)));
        fixture.cluster.set(TestCluster.CRIT, Map.of("owner", "sales"));
        fixture.assertForbidden(copy, "another owner's system");
        fixture.cluster
                .set(TestCluster.CRIT, Map.of("owner", "finance"))
                .set(TestCluster.NONCRIT, Map.of("owner", "finance"));
        fixture.assertForbidden(
                () -> bob.startRestore(restore("noncrit", "/srv/tests/copy-1", null, null)), "without a permit");
        fixture.assertForbidden(
                () -> bob.startRestore(restore("crit", bob.piece(PIECE).dataPiece(), null, "always")), "any place but");
        Assertions.assertThatCode(copy).doesNotThrowAnyException();
    }

    private static Requests.Restore restore(String client, String target, String from, String overwrite) {
        return new Requests.Restore(PIECE, client, target, from, List.of(), overwrite, false, false, null, null);
    }

    @Test
    void anOwnerChoosesNeitherSourceNorIdNorAgent() {
        fixture.assertForbidden(
                () -> bob.startBackup(new Requests.Backup("www", "/etc", "full", null)), "what is backed up");
        fixture.assertForbidden(
                () -> bob.startBackup(
                        new Requests.Backup("www", null, "full", ScheduledJobIds.jobId(TestCluster.CRIT, 1))),
                "id of a job");
        fixture.assertForbidden(() -> bob.ls(new Requests.Listing(PIECE, "", false, "crit", null)), "own agent");
        fixture.assertForbidden(() -> bob.ls(new Requests.Listing(PIECE, "", true, null, null)), "a folder at a time");
        fixture.assertForbidden(() -> bob.cancelJob(FakeNodeApi.JOB), "a schedule or the backup team");
    }

    @Test
    void ownersStartOneBackupAtATimeAndFewJobsADay() {
        fixture.now = Instant.ofEpochMilli(fixture.cluster.now() / 1000);
        ThrowingCallable backUp = () -> bob.startBackup(new Requests.Backup("www", null, "full", null));
        for (int i = 0; i < OwnerJobLimits.MAX_JOBS_PER_DAY; i++) {
            fixture.ownersJob(i, () -> assertThatThrownBy(backUp).hasMessageContaining("is running"));
        }
        assertThatThrownBy(backUp).hasMessageContaining("60 jobs within a day");
        fixture.now = fixture.now.plus(Duration.ofHours(25));
        Assertions.assertThatCode(backUp).doesNotThrowAnyException();
    }

    @Test
    void aContinuousJobDoesNotStandInTheWayOfAnOwnersBackup() {
        fixture.cluster.backup(AccessFixture.WWW, 1, Continuous.LEVEL);
        Assertions.assertThatCode(() -> bob.startBackup(new Requests.Backup("www", null, "full", null)))
                .doesNotThrowAnyException();
    }

    @Test
    void onlyAnAdministratorGivesAClientToAnOwnerOrTakesItAway() {
        NodeApi operator = fixture.person("olga", "backup-operator");
        fixture.assertForbidden(
                () -> operator.putResource(fixture.view("client", "crit").with("owner", "finance")), "in the portal");
        fixture.assertForbidden(
                () -> operator.putResource(fixture.view("client", "www").with("owner", "nobody")), "in the portal");
        operator.putResource(fixture.view("client", "crit").with("owner", "a mere label"));
    }
}
