package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolMap.Member;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a command says of the storages that a new list leaves out. */
class PoolChangeWarningsTest {
    private final TestCluster cluster = TestCluster.create();
    private final Resource device =
            cluster.state().resource(Resource.Type.DEVICE, "disk").orElseThrow().resource();

    private List<String> notes(Runnable change) {
        StateQueries before = cluster.lookup();
        change.run();
        return PoolChangeWarnings.of(before, cluster.lookup());
    }

    private List<String> named(String storages) {
        return notes(() -> cluster.set(device.id(), Map.of("storages", storages)));
    }

    private void growToTwo() {
        Member l1 = new Member("l1", Endpoint.parse(TestCluster.STORAGE));
        Member l4 = new Member("l4", Endpoint.parse("127.10.11.48:6543"));
        cluster.put(
                PoolResource.of(l1).wish(List.of(l1, l4), PoolMap.RENDEZVOUS).toResource(new UUID(9, 9)));
    }

    @Test
    void aMemberThatIsLeftOutIsNamedOnce() {
        growToTwo();
        assertThat(named("l1"))
                .singleElement()
                .asString()
                .startsWith("Device disk: the pool of site local loses l4, and all its backups will be on l1.");
        assertThat(named("l1,d1")).isEmpty();
    }

    @Test
    void anEmptyListTakesNothingBackAndSaysSo() {
        assertThat(named("l1")).isEmpty();
        growToTwo();
        assertThat(notes(() -> cluster.put(DeviceResource.of(device).toResource(device.id()))))
                .singleElement()
                .asString()
                .contains("is unchanged, with l1, l4");
    }
}
