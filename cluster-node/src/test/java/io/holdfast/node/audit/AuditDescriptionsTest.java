package io.holdfast.node.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.VaultApi;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import io.holdfast.standard.FormatException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditDescriptionsTest {
    private static final UUID ID = new UUID(1, 2);

    private static ResourceView alert(String severity, String secret) {
        return new ResourceView(
                ID,
                -1,
                "",
                "",
                "chat",
                "alert",
                Map.of("via", "slack", "severity", severity),
                null,
                Map.of("secret.l1", secret, "note.x", "SECRET"));
    }

    private static <A> Apis.Call call(BiConsumer<NodeApi, A> method, Object request) {
        return new Apis.Call(Apis.methodOf(api -> method.accept(api, null)), request);
    }

    private static <A> Deed of(BiConsumer<NodeApi, A> method, Object request) {
        return AuditDescriptions.combine(
                AuditDescriptions.describeRequest("ada", call(method, request), ClusterState.empty()));
    }

    @Test
    void aChangeSaysWhatWasAndIs(@TempDir Path temp) {
        MemoryCluster cluster = new MemoryCluster(temp);
        cluster.apply(
                cluster.state.epoch(),
                new StateCommand.PutResource(alert("warning", "SECRET").toResource(), 0));
        assertThat(AuditDescriptions.describeRequest(
                        "ada",
                        call(NodeApi::change, new Requests.Changes(List.of(alert("critical", "SECRET2")), List.of(ID))),
                        cluster.state))
                .containsExactly(
                        new Deed(
                                "ada",
                                "change alert",
                                "chat",
                                Deed.Result.DONE,
                                "severity: warning -> critical; changed, and not shown: secret.l1"),
                        new Deed("ada", "remove alert", "chat", Deed.Result.DONE, ""));
    }

    @Test
    void aVaultsKeyIsNotLogged() {
        ResourceView vault = new ResourceView(
                ID, -1, "", "", "far", "vault", Map.of("location", "s3://acme", "sealedKey", "SECRET"), null, Map.of());
        assertThat(of(NodeApi::prepareVault, new VaultApi.VaultPreparation(vault, "SECRET")))
                .isEqualTo(new Deed("ada", "prepare vault", "far", Deed.Result.DONE, "location: s3://acme"));
        assertThat(of(NodeApi::putResource, vault).detail()).isEqualTo("location: s3://acme");
    }

    /** A request with fields that the audit log does not know. */
    public record NewWish(String name, String password, String operator) {}

    @Test
    void noSecretAndNoClaimedNameIsTold() {
        Deed wish = of(NodeApi::putAccount, new NewWish("bob", "SECRET", "SECRET"));
        assertThat(wish).isEqualTo(new Deed("ada", "set account", "bob", Deed.Result.DONE, ""));
        FormatException malformed = new FormatException("key", "SECRET", 0, "base64");
        Deed restore = of(
                NodeApi::startRestore,
                new Requests.Restore(
                        ID, "db2", "/tmp/x", "SECRET", List.of("SECRET"), "always", true, false, null, "SECRET"));
        assertThat(restore.detail())
                .isEqualTo(
                        "piece: "
                                + ID
                                + "; target path: /tmp/x; chosen paths only; overwrite: always; dry run; another client's piece, by a grant");
        assertThat(List.of(
                                of(NodeApi::putResource, alert("warning", "SECRET")),
                                of(
                                        NodeApi::putResource,
                                        new ResourceView(
                                                ID,
                                                0,
                                                "",
                                                "",
                                                "k",
                                                "domain-key",
                                                Map.of("slot.secret", "SECRET"),
                                                null,
                                                Map.of())),
                                AuditDescriptions.withFailure(wish, malformed),
                                AuditDescriptions.withFailure(wish, new IllegalStateException("SECRET")),
                                AuditDescriptions.withFailure(
                                        wish,
                                        new ApiException(
                                                ApiException.Kind.USAGE,
                                                malformed.getMessage() + "SECRET".repeat(10),
                                                "")))
                        .toString())
                .doesNotContain("SECRET");
    }

    @Test
    void onlyAddressesAreTakenFromWhatIsSaid() {
        assertThat(Origin.of(new InetSocketAddress("127.0.0.1", 1), "1.1.1.1 2.2.2.2 <b> ::3 4.4.4.4")
                        .onward())
                .isEqualTo("2.2.2.2 ::3 4.4.4.4 127.0.0.1");
    }

    @Test
    void aRunOfAPlanNamesThePlanAndWhatWasDoneToIt() {
        Deed move = of(
                NodeApi::startPlan,
                new PlanApi.PlanStart(ID, "shop", false, "local", false, null, false, false, null, false, false));
        assertThat(move.subject()).isEqualTo("shop");
        assertThat(move.detail()).contains("to: local");
        Deed skip = of(NodeApi::controlPlan, new PlanApi.PlanControl(ID, PlanApi.PlanAction.SKIP, null));
        assertThat(skip.subject()).isEqualTo(ID.toString());
        assertThat(skip.detail()).isEqualTo("action: SKIP");
    }
}
