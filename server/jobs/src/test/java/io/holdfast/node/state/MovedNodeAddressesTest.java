package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Where stored addresses are dialled after both nodes have moved. */
class MovedNodeAddressesTest {
    private final TestCluster cluster = TestCluster.create();

    @BeforeEach
    void move() {
        cluster.apply(new StateCommand.PutMbr(cluster.lookup().mbr().withHost("l1", "l.example")));
        cluster.apply(new StateCommand.PutMbr(cluster.lookup().mbr().withHost("d1", "d.example")));
    }

    private String at(String logical, Site site) {
        return cluster.lookup()
                .addressAt(Endpoint.parse(logical), site)
                .orElseThrow()
                .toString();
    }

    @Test
    void storagesAndCatalogsFollowTheirNodeAndTheMediaKeepsItsName() {
        Identifier stored = Identifier.parse(TestCluster.STORAGE + "?READ:IP:127.10.11.45?/mtree/backup");
        assertThat(cluster.lookup().toPhysical(stored))
                .hasToString("l.example:6543?READ:IP:127.10.11.45?/mtree/backup");
        assertThat(cluster.lookup().view(stored, Site.DR).physical())
                .isEqualTo("d.example:3456?READ:IP:127.50.4.4?/mtree/backup");
        assertThat(at("127.10.11.44:9873", Site.LOCAL)).isEqualTo("l.example:9873");
        assertThat(at("127.10.11.44:9873", Site.DR)).isEqualTo("d.example:9873");
    }

    @Test
    void aClientOnAFormerHostStaysThere() {
        cluster.put(TestCluster.client("heir", "127.10.11.44:3457", "127.50.4.4:3457")
                .toResource(new UUID(9, 1)));
        assertThat(at("127.10.11.44:3457", Site.LOCAL)).isEqualTo("127.10.11.44:3457");
        assertThat(at("127.10.11.44:3457", Site.DR)).isEqualTo("127.50.4.4:3457");
    }

    @Test
    void aClientMistakenlyAtTheStoragesAddressDoesNotKeepItThere() {
        cluster.put(TestCluster.client("typo", TestCluster.STORAGE, "").toResource(new UUID(9, 2)));
        assertThat(at(TestCluster.STORAGE, Site.LOCAL)).isEqualTo("l.example:6543");
    }
}
