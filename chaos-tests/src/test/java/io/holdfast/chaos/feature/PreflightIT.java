package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.client.RestClient;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.http.HttpClient;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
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
                    .anyMatch(line -> line.startsWith("storage " + dead + " of site dr DOES NOT ANSWER"));
        }
    }

    @Test
    void aNodeWithoutTheClusterStateListsNothingAsEmpty() throws Exception {
        try (SmallCluster cluster = SmallCluster.oneSite()) {
            cluster.says(
                    0,
                    "site",
                    "add",
                    "dr",
                    "--host",
                    cluster.dr(4),
                    "--folder",
                    "--passphrase-file",
                    cluster.passphrase.toString());
            cluster.processes.kill(List.of("l1"));
            cluster.launch.startServer("d1");
            TlsMaterial tls = TlsMaterial.load(cluster.folder.resolve("cluster/operator/identity"));
            try (HttpClient pool = TlsIdentity.newHttpClient(tls)) {
                NodeApi api = RestClient.of(pool, new TlsIdentity(tls), Endpoint.of(cluster.dr(4), 8443))
                        .api();
                cluster.await(() -> catchThrowable(api::health) == null, answers -> answers);

                assertThat(List.<ThrowingCallable>of(
                                api::clients, api::holds, api::endings, api::lossLedger, () -> api.resources(null)))
                        .allSatisfy(read ->
                                assertThatThrownBy(read).hasMessageContaining("has not received the cluster state"));
            }
        }
    }

    /** While there is a real catalog: what commands turn pages by. */
    private static void listsUntil(SmallCluster cluster) throws Exception {
        UUID first = cluster.backup();
        cluster.backup();
        TlsMaterial tls = TlsMaterial.load(cluster.folder.resolve("cluster/nodes/d1/identity"));
        try (HttpClient pool = TlsIdentity.newHttpClient(tls)) {
            NodeApi api = RestClient.of(pool, new TlsIdentity(tls), Endpoint.of(cluster.local(44), 8443))
                    .api();
            long then = api.piece(first).backupTime().micros();
            assertThat(api.pieces(new Requests.PieceFilter(null, 9, false, then)))
                    .extracting(PieceView::piece)
                    .containsExactly(first);
        }
    }
}
