package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class VaultChangesTest {

    private static final UUID WEB = new UUID(9, 1);
    private static final ResourceView FAR = vault(2, "s3://acme/far").with("groups", "daily,web");

    private final TestCluster cluster = TestCluster.create()
            .put(new GroupResource("web", "nightly", "month", "disk").toResource(WEB))
            .put(new GroupResource("lab", "nightly", "month", "disk").toResource(new UUID(8, 1)))
            .put(FAR.toResource());

    private static ResourceView vault(int number, String location) {
        return ResourceView.of(
                new Resource(
                        new UUID(9, number),
                        "",
                        "",
                        "v" + number,
                        Resource.Type.VAULT,
                        Map.of("location", location, "keep", "P35D"),
                        Optional.empty(),
                        Map.of()),
                StateCommand.ANY_VERSION);
    }

    private List<String> harm(ResourceView put) {
        return DestructiveChanges.of(cluster.state(), new Requests.Changes(List.of(put), List.of()))
                .describe();
    }

    private List<String> refusals(StateCommand command) {
        List<ForecastView.Refusal> refused = new ArrayList<>();
        new ChangeImpactAnalyzer.DryRun(cluster.state(), Instant.EPOCH).apply("it", command, refused);
        return refused.stream().map(ForecastView.Refusal::message).toList();
    }

    private List<String> refusals(ResourceView put) {
        return refusals(new StateCommand.PutResource(put.toResource(), StateCommand.ANY_VERSION));
    }

    @Test
    void moreIsHarmless() {
        assertThat(List.of(vault(3, "/mnt/usb"), FAR.with("keep", "P35D, monthly 12"), FAR.without("groups")))
                .allSatisfy(put -> assertThat(harm(put)).isEmpty());
    }

    @Test
    void lessIsDestructive() {
        assertThat(List.of(
                        FAR.with("keep", "P7D"),
                        FAR.with("groups", "web"),
                        FAR.with("rate", "1MB"),
                        FAR.with("sealedKey", "b3RoZXI="),
                        FAR.with("location", "s3://acme/other")))
                .allSatisfy(
                        put -> assertThat(harm(put)).singleElement().asString().contains("v2"));
        assertThat(DestructiveChanges.of(cluster.state(), new Requests.Changes(List.of(), List.of(FAR.id())))
                        .describe())
                .containsExactly("Vault v2: it gets no new backups. Those at s3://acme/far stay there.");
    }

    @Test
    void soIsMovingAClientOutOfItsGroups() {
        Resource client =
                cluster.state().resource(TestCluster.CRIT).orElseThrow().resource();
        assertThat(harm(ResourceView.of(client, -1).with("group", "web"))).isEmpty();
        assertThat(harm(ResourceView.of(client, -1).with("group", "lab")))
                .containsExactly("Client crit: its new group is not copied to vault v2.");
    }

    @Test
    void vaultsShareNoPlace() {
        assertThat(List.of("s3://acme/far", "s3://acme", "s3://acme/far/in"))
                .allSatisfy(place ->
                        assertThat(refusals(vault(3, place))).asString().contains("with vault 'v2'"));
        assertThat(refusals(vault(3, "s3://acme/farther"))).isEmpty();
        assertThat(refusals(vault(3, "s3://acme/far").with("endpoint", "https://127.0.0.1:9000")))
                .isEmpty();
    }

    @Test
    void itsGroupsExist() {
        assertThat(refusals(FAR.with("groups", "web,wbe"))).asString().contains("names group 'wbe'");
        assertThat(refusals(new StateCommand.DeleteResource(WEB, StateCommand.ANY_VERSION)))
                .asString()
                .contains("vault 'v2' names it");
    }
}
