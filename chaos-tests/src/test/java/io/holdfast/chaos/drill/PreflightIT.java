package io.holdfast.chaos.drill;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.client.RestClient;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.http.HttpClient;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What would be dialled after a failover is asked before it. */
class PreflightIT {
    @Test
    void aStorageThatIsDeadAtDrIsNamed() throws Exception {
        try (SmallCluster cluster = new SmallCluster()) {
            cluster.await(cluster.holdfast::preflight, p -> p.seen().size() == 1);
            listsUntil(cluster);
            String dead = cluster.dr(4) + ":1";
            cluster.says(0, "replication", "add", cluster.local(44) + ":6543", dead, "--replace");
            assertThat(cluster.holdfast.preflight().seen())
                    .anyMatch(line ->
                            line.startsWith("storage " + dead + " of site dr DOES NOT ANSWER"));
        }
    }

    /** While there is a real catalog: what commands turn pages by. */
    private static void listsUntil(SmallCluster cluster) throws Exception {
        UUID first = cluster.backup();
        cluster.backup();
        TlsMaterial tls = TlsMaterial.load(cluster.folder.resolve("cluster/nodes/d1/identity"));
        try (HttpClient pool = TlsIdentity.pool(tls)) {
            NodeApi api =
                    RestClient.of(
                                    pool,
                                    new TlsIdentity(tls),
                                    io.holdfast.standard.Endpoint.of(cluster.local(44), 8443))
                            .api();
            long then = api.piece(first).backupTime().micros();
            assertThat(api.pieces(new Requests.PieceFilter(null, 9, false, then)))
                    .extracting(PieceView::piece)
                    .containsExactly(first);
        }
    }
}
