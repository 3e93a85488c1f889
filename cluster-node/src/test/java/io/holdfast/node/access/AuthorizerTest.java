package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.init.ReadGrantInputs;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.EcKeys;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuthorizerTest {
    private static final String ALL_BUT = "backup-operator,dr-operator,security-officer";
    private static final UUID NEW = new UUID(9, 5);
    private final AccessFixture fixture = new AccessFixture();

    private NodeApi as(String rights) {
        return fixture.person("bob", rights);
    }

    @Test
    void whoIsNotKnownGetsNothing() {
        fixture.assertForbidden(
                () -> Authorizer.wrap(Apis.of(fixture.fake), fixture::state, () -> fixture.now)
                        .status(),
                "not authenticated");
    }

    private static Requests.Restore restore(String to) {
        return new Requests.Restore(FakeNodeApi.PIECE, to, "/r", null, List.of(), null, false, false, null, null);
    }

    @Test
    void aRestoreNeedsItsSourceAndItsTarget() {
        NodeApi asia = as("viewer,restore-operator:domain=Asia");
        assertThat(asia.startRestore(restore("www")).id()).isEqualTo(FakeNodeApi.JOB);
        fixture.assertForbidden(() -> asia.startRestore(restore("crit")), "client crit");
        fixture.assertForbidden(
                () -> asia.ls(new Requests.Listing(FakeNodeApi.PIECE, "", false, "crit", null)), "client crit");
        fixture.assertForbidden(() -> as("restore-operator:group=daily").startRestore(restore("crit")), "for backup");
    }

    @Test
    void aScopeSeesItsOwnClientsAlone() {
        fixture.fake.needs = List.of(
                new StatusView.Need("rpo", "client www", "www is late", ""),
                new StatusView.Need("rpo", "client crit", "crit is late", ""),
                new StatusView.Need("damage", "store", "a piece of www", ""),
                new StatusView.Need("disk", "node l1", "It is full. Sent most within two weeks: client www 5 GB", ""));
        NodeApi daily = as("viewer:group=daily");

        assertThat(daily.status().needs())
                .extracting(StatusView.Need::subject)
                .containsExactly("client crit", "store", "node l1");
        assertThat(daily.status().needs().getLast().what()).isEqualTo("It is full");
        assertThat(daily.status().waiting()).as("unknown, not empty").isNull();
        assertThat(daily.clients()).extracting(ClientView::name).containsExactlyInAnyOrder("crit", "noncrit");
        assertThat(ApiJson.print(List.of(
                        daily.status(),
                        daily.resources(null),
                        daily.holds(),
                        daily.jobs(new Requests.JobFilter(null, null, 1)))))
                .doesNotContain("www", AccessFixture.WWW.toString());
        assertThat(as("viewer:group=web").jobs(new Requests.JobFilter(null, null, 1)))
                .hasSize(1);
        fixture.assertForbidden(() -> daily.job(FakeNodeApi.JOB), "job");
    }

    @Test
    void anotherOnesJobIsNotShownByGivingItsIdToANewOne() {
        assertThatThrownBy(() -> as("dr-operator:group=daily")
                        .startBackup(new Requests.Backup("crit", null, "full", FakeNodeApi.JOB)))
                .hasMessageContaining("may not see job");
    }

    @Test
    void sealedKeysAndNamesOfFilesAreForWhoNeedsThem() {
        NodeApi officer = as("security-officer");
        assertThat(ApiJson.print(List.of(officer.resources(null), officer.job(FakeNodeApi.JOB))))
                .contains("www", "hidden: 1")
                .doesNotContain("c2VjcmV0", "slot.", "a/b");
        NodeApi other = as(ALL_BUT);
        assertThat(officer.jobCourse(FakeNodeApi.JOB).job().message()).doesNotContain("a/b");
        assertThat(other.jobCourse(FakeNodeApi.JOB)).isEqualTo(AccessFixture.RESTORE);
        assertThat(ApiJson.print(List.of(other.resources(null), other.job(FakeNodeApi.JOB))))
                .containsOnlyOnce("c2VjcmV0")
                .contains("slot.", "a/b");
    }

    @Test
    void aRestoreOperatorGetsNothingToGuessThePassphraseWith() {
        for (String rights : List.of("restore-operator", "dr-operator:group=web")) {
            assertThat(ApiJson.print(as(rights).resources(null)))
                    .contains("domain-key")
                    .doesNotContain("slot.");
            fixture.assertForbidden(() -> ReadGrantInputs.fetchDomainKeys(as(rights)), "for another client");
        }
    }

    @Test
    void aBackupOperatorCannotFillTheRecord() {
        NodeApi bob = as("backup-operator");
        Resource group = fixture.view("group", "web").toResource();
        Resource large = group.withOptional("note", "x".repeat((int) RecordGrowthLimit.MAX_RESOURCE_BYTES));
        assertThatThrownBy(() -> bob.putResource(ResourceView.of(large, -1)))
                .hasMessageContaining("MiB of the cluster state");
        assertThat(fixture.reached).isEmpty();

        as("administrator").putResource(ResourceView.of(large, -1));
        Resource added = TestCluster.client("new", "127.10.11.25:3456", "").toResource(NEW);
        assertThatThrownBy(() -> bob.putResource(ResourceView.of(added, -1)))
                .hasMessageContaining("MiB of the cluster state");
        bob.putResource(ResourceView.of(group, -1));
        bob.putResource(ResourceView.of(added, -1));
    }

    @Test
    void longPathsAndOpenJobsCannotFillTheClusterState() {
        NodeApi bob = as("backup-operator,restore-operator");
        String path = "/" + "x".repeat(7_000);
        StateQueries record = fixture.cluster.lookup();
        for (int n = 0; n < ClusterState.MAX_JOBS / 2; n++) {
            boolean isLong = n <= RecordGrowthLimit.MAX_TOTAL_JOB_CHARS / path.length();
            if (n == 3_000) {
                assertThatThrownBy(() -> bob.startBackup(new Requests.Backup("www", path, "full", null)))
                        .hasMessageContaining("long lists of paths");
                bob.startBackup(new Requests.Backup("www", null, "full", null));
            }
            fixture.cluster.open(
                    JobPlanner.backup(
                            record,
                            record.client("crit"),
                            isLong ? path : "/x",
                            TestCluster.jobId(n),
                            TestCluster.pieceId(n)),
                    "backup",
                    TestCluster.CRIT,
                    "full");
        }
        assertThatThrownBy(() -> bob.startBackup(new Requests.Backup("www", null, "full", null)))
                .hasMessageContaining("10000 jobs are open");
        bob.startBackup(new Requests.Backup("www", null, "full", TestCluster.jobId(7)));
        bob.startRestore(restore("crit"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "backup-operator:group=web|client|www|group|daily|change client www",
                "backup-operator:group=web|client|crit|group|web|change client crit",
                "backup-operator:group=web|client|www|address|127.10.11.22:3456|somebody else's",
                "backup-operator:group=web|policy|month|retention|P60D|change policy",
                "backup-operator|client|www|address|127.10.11.44:6543|somebody else's",
                "backup-operator,restore-operator:group=web|client|crit|group|web|restore files",
                "backup-operator|client|www|runBefore|wipe|programs",
                "backup-operator|client|www|domainKey|other|keys",
                "backup-operator|policy|month|retention|last 1|expire sooner",
                "dr-operator|client|www|owner|bob|change client"
            })
    void noWriteEscalatesPrivileges(String rights, String type, String name, String field, String value, String why) {
        ResourceView changed = fixture.view(type, name).with(field, value);
        fixture.assertForbidden(() -> as(rights).putResource(changed), why);
        fixture.assertForbidden(() -> as(rights).change(new Requests.Changes(List.of(changed), List.of())), why);
    }

    @Test
    void allOtherTypesAreTheAdministrators() {
        NodeApi bob = as(ALL_BUT);
        for (Resource.Type type : Resource.Type.values()) {
            if (!type.word().matches("client|invitation|group|schedule|policy|replication|contact")) {
                fixture.assertForbidden(
                        () -> bob.putResource(
                                new ResourceView(NEW, 0, "", "", "x", type.word(), Map.of(), null, Map.of())),
                        type.word());
            }
        }
        fixture.assertForbidden(
                () -> bob.deleteResource(fixture.view("alert", "ops").id()), "alert ops");
    }

    @Test
    void nobodyMakesHimselfTheAgentOfAClientThatIsThere() {
        Resource www = fixture.view("client", "www").toResource();
        String key = new AgentPublicKey(
                        fixture.now, EcKeys.generate(new SecureRandom()).getPublic())
                .toFieldValue();
        fixture.assertForbidden(
                () -> as(ALL_BUT).putResource(ResourceView.of(www.withOptional("agentKey.dr", key), -1)), "keys");
        fixture.assertForbidden(() -> as(ALL_BUT).change(invite(www, "bob", fixture.now)), "invite");
    }

    private static Requests.Changes invite(Resource client, String by, Instant since) {
        Invitation invitation = new Invitation(
                "client/" + client.name() + "/local",
                "agent/" + client.id(),
                "v",
                since,
                since.plusSeconds(60),
                by,
                Map.of(Invitation.SITE_KEY, "local"));
        return new Requests.Changes(
                List.of(ResourceView.of(client, -1), ResourceView.of(invitation.toResource(new UUID(9, 6)), 0)),
                List.of());
    }

    @Test
    void aBackupOperatorAddsAndInvitesInHisOwnNameAndScope() {
        NodeApi bob = as("backup-operator:group=daily");
        Resource added = TestCluster.client("new", "127.10.11.25:3456", "").toResource(NEW);
        fixture.assertForbidden(() -> bob.change(invite(added, "ada", fixture.now)), "invite");
        fixture.assertForbidden(() -> bob.change(invite(added, "bob", fixture.now.plusSeconds(3600))), "later day");

        bob.change(invite(added, "bob", fixture.now));

        assertThat(bob.resources("invitation")).hasSize(1);
        assertThat(as("backup-operator:group=web").resources("invitation")).isEmpty();
    }
}
