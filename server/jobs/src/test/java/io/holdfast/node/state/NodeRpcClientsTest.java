package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which of a client's two agents is not meant at an address. */
class NodeRpcClientsTest {
    private static final Endpoint HOME = Endpoint.parse("127.10.11.22:3456");
    private static final Endpoint AWAY = Endpoint.parse("127.50.4.22:3456");

    private final PublicKey local =
            KeyPairGenerator.getInstance("EC").generateKeyPair().getPublic();
    private final PublicKey dr =
            KeyPairGenerator.getInstance("EC").generateKeyPair().getPublic();

    NodeRpcClientsTest() throws Exception {}

    private static Resource client(Endpoint drAddress, Map<Site, PublicKey> keys) {
        Resource client = TestCluster.client("crit", HOME.toString(), drAddress.toString())
                .toResource(TestCluster.CRIT);
        for (Map.Entry<Site, PublicKey> key : keys.entrySet()) {
            String text = new AgentPublicKey(Instant.EPOCH, key.getValue()).toFieldValue();
            client = client.withOptional(AgentPublicKey.fieldName(key.getKey()), text);
        }
        return client;
    }

    @Test
    void theAddressSaysWhichSiteIsMeant() {
        Resource client = client(AWAY, Map.of(Site.LOCAL, local, Site.DR, dr));
        assertThat(twinKey(client, HOME, Site.DR)).contains(dr);
        assertThat(twinKey(client, AWAY, Site.LOCAL)).contains(local);
    }

    @Test
    void ofAnyOtherAddressTheActiveSiteDoes() {
        Resource client = client(AWAY, Map.of(Site.LOCAL, local, Site.DR, dr));
        Endpoint mapped = Endpoint.parse("127.50.4.23:3456");
        assertThat(twinKey(client, mapped, Site.LOCAL)).contains(dr);
        assertThat(twinKey(client, mapped, Site.DR)).contains(local);
    }

    @Test
    void theOnlyAgentOfAClientIsNeverRefused() {
        assertThat(twinKey(client(AWAY, Map.of(Site.LOCAL, local)), AWAY, Site.DR))
                .isEmpty();
        Resource same = client(AWAY, Map.of(Site.LOCAL, local, Site.DR, local));
        assertThat(twinKey(same, AWAY, Site.DR)).isEmpty();
    }

    private static Optional<PublicKey> twinKey(Resource client, Endpoint endpoint, Site active) {
        return NodeRpcClients.expectedAgent(client, endpoint, active)
                .flatMap(agent -> agent.twin().filter(twin -> !twin.equals(agent.key())));
    }
}
