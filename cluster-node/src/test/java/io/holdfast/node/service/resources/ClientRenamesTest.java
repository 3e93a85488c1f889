package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Resource;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClientRenamesTest {
    private final TestCluster cluster = TestCluster.create();

    /** Without the earlier names, as a program that knows nothing of them would send it. */
    private static Resource client(UUID id, String name) {
        return TestCluster.client(name, "127.10.11.22:3456", "").toResource(id);
    }

    private Resource put(UUID id, String name) {
        Resource written = new ClientRenames(cluster.state()).prepareWrite(client(id, name));
        cluster.put(written);
        return written;
    }

    @Test
    void anEarlierNameIsReservedForTheClientThatHadIt() {
        CatalogRecord backup =
                cluster.complete(cluster.backup(TestCluster.CRIT, 1)).row().orElseThrow();
        put(TestCluster.CRIT, "orders");
        put(TestCluster.CRIT, "shop");
        assertThat(ClientNames.formerNames(put(TestCluster.CRIT, "shop"))).containsExactly("crit", "orders");
        assertThat(ClientNames.currentName(cluster.reread().state(), backup)).isEqualTo("shop");
        assertThatThrownBy(() -> put(new UUID(7, 7), "crit"))
                .hasMessageContaining("'crit' is an earlier name of client 'shop'");
        assertThatThrownBy(() -> put(TestCluster.NONCRIT, "orders"))
                .hasMessageContaining("earlier name of client 'shop'");
        assertThat(ClientNames.formerNames(put(TestCluster.CRIT, "crit"))).containsExactly("orders", "shop");
    }

    @Test
    void oneRequestCannotHandANameOver() {
        ClientRenames request = new ClientRenames(cluster.state());
        request.prepareWrite(client(TestCluster.CRIT, "orders"));
        assertThatThrownBy(() -> request.prepareWrite(client(TestCluster.NONCRIT, "crit")))
                .hasMessageContaining("earlier name of client 'orders'");
    }

    @Test
    void theNameIsFreeOnceItsClientIsRemoved() {
        put(TestCluster.CRIT, "orders");
        cluster.delete(TestCluster.CRIT);
        assertThat(put(new UUID(7, 7), "crit").optional()).isEmpty();
    }

    @Test
    void aRenameWaitsForARunningBackup() {
        JobRecord running = cluster.backup(TestCluster.CRIT, 1);
        assertThatThrownBy(() -> put(TestCluster.CRIT, "orders")).hasMessageContaining("it is being backed up");
        cluster.complete(running);
        assertThat(put(TestCluster.CRIT, "orders").name()).isEqualTo("orders");
    }
}
