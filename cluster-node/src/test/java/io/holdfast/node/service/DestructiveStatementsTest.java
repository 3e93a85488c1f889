package io.holdfast.node.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.packages.AdminStatement;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.packages.VendorKeys;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.service.resources.DestructiveChanges;
import io.holdfast.node.service.resources.ProtectionDowngradeFinder;
import io.holdfast.node.service.resources.ResourceService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Release;
import io.holdfast.transport.tls.TlsMaterial;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What is said of vendors and methods, on its way into the record. */
class DestructiveStatementsTest {
    private final TlsMaterial ada = new TestPki(UUID.randomUUID()).of("operator", "ada");
    private final VendorTrustStatement trust =
            new VendorTrustStatement("acme", 1, List.of(VendorKeys.generate().getPublic()));

    private ResourceView signed(AdminStatement statement) {
        return ResourceView.of(SignedAdminStatement.sign(statement, ada).toResource(), StateCommand.ANY_VERSION);
    }

    private static List<String> harm(ClusterState state, ResourceView put) {
        return DestructiveChanges.of(state, new Requests.Changes(List.of(put), List.of()))
                .describe();
    }

    @Test
    void newsNeedASecondPersonAndANewSignatureDoesNot() {
        ClusterState before = TestCluster.create().state();
        StateCommand put = new StateCommand.PutResource(signed(trust).toResource(), StateCommand.MUST_NOT_EXIST);
        ClusterState after = before.apply(new CommandEntry(UUID.randomUUID(), before.epoch(), 1, put), 1 << 20)
                .state();

        assertThat(harm(before, signed(trust))).singleElement().asString().contains("as root", "vendor acme");
        assertThat(harm(after, signed(trust))).isEmpty();
        assertThat(harm(after, signed(new VendorTrustStatement("acme", 2, List.of()))))
                .hasSize(1);
    }

    @Test
    void whoApprovesAHookIsShownItsDigestAndClients() {
        TestCluster cluster = TestCluster.create();
        List<String> crit = List.of(TestCluster.CRIT.toString());
        HookStatement shop = HookStatement.none("shop").with(new HookStatement.File("a".repeat(64), 9), crit, 1);

        assertThat(harm(cluster.state(), signed(shop)))
                .singleElement()
                .asString()
                .contains("as root", "hook shop with SHA-256 " + "a".repeat(64) + " on crit");
        cluster.put(signed(shop).toResource());
        assertThat(harm(cluster.state(), signed(shop))).isEmpty();
        assertThat(harm(cluster.state(), signed(shop.without(crit, 2))))
                .singleElement()
                .asString()
                .contains("hook shop removed from crit");
    }

    @Test
    void whoApprovesIsShownWhatIsSigned() {
        assertThatThrownBy(() -> ResourceService.validate(signed(trust).with("says", "not trusted")))
                .hasMessageContaining("the fields of its statement");
    }

    private static List<String> warnings(TestCluster cluster, String sources) {
        StateQueries before = cluster.lookup();
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", sources));
        return ProtectionDowngradeFinder.of(before, cluster.lookup());
    }

    @Test
    void aSourceWhoseMethodNoAgentCanHaveIsWarnedOfOnce() {
        TestCluster cluster = TestCluster.create();
        assertThat(warnings(cluster, "/data\npostgres://orders")).isEmpty();
        assertThat(warnings(cluster, "/data\npostgresql://orders"))
                .singleElement()
                .asString()
                .startsWith("Client crit: method 'postgresql' is neither built in (files, snap, postgres,");
        assertThat(warnings(cluster, "/etc\npostgresql://orders")).isEmpty();

        Release one = new Release(1, 0, 0);
        MethodRollout tar = MethodRollout.none("tar")
                .withPackage(new MethodRollout.Item(one, "acme", List.of("linux-x64"), "0".repeat(64), 1))
                .withStagedVersion(one, 100, List.of())
                .withTimestamp(Instant.EPOCH);
        cluster.put(SignedAdminStatement.sign(tar, ada).toResource());
        assertThat(warnings(cluster, "tar:///srv")).isEmpty();
        StateQueries before = cluster.lookup();
        cluster.put(SignedAdminStatement.sign(tar.withoutVersions(List.of(one)), ada)
                .toResource());
        assertThat(ProtectionDowngradeFinder.of(before, cluster.lookup()))
                .singleElement()
                .asString()
                .contains("method 'tar'");
    }
}
