package io.holdfast.node.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.AuditView;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.Requests;
import io.holdfast.node.audit.MemoryCluster.Node;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.node.rest.RestServer;
import io.holdfast.node.rest.TestPki;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands, and requests that are sent on: two REST servers with real TLS. */
@Tag("slow")
@org.junit.jupiter.api.TestInstance(org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS)
class AuditOverRestTest {
    private final List<AutoCloseable> open = new ArrayList<>();
    private final FakeNodeApi fake = new FakeNodeApi("l1", "ACTIVE", true);
    private Path temp;
    private Path context;
    private MemoryCluster cluster;
    private Node l1;
    private NodeApi asNode;
    private NodeApi byWayOfDr;
    private volatile boolean answerIsLost;

    private record Result(int code, String out) {}

    private static Result run(String... args) {
        StringWriter out = new StringWriter();
        return new Result(
                HoldfastCommand.run(
                        new PrintWriter(out), new PrintWriter(System.err, true, StandardCharsets.UTF_8), args),
                out.toString());
    }

    private Result audit(String words) {
        return run(("audit " + words + " --context " + context).split(" ", -1));
    }

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        temp = folder;
        Path home = temp.resolve("c");
        assertThat(run(
                                "init",
                                home.toString(),
                                "--name",
                                "acme",
                                "--operator",
                                "ada",
                                "--passphrase-file",
                                Files.writeString(temp.resolve("p"), "correct horse")
                                        .toString())
                        .code())
                .isZero();
        cluster = new MemoryCluster(temp);
        open.add(cluster);
        l1 = cluster.start("l1");
        Endpoint leader = serve(l1, Apis.of(l1.api, fake));
        asNode = client(home.resolve("nodes/d1/identity"), leader);
        Endpoint dr = serve(cluster.start("d1"), Apis.answering(call -> {
            if (answerIsLost) {
                throw ApiException.unknown("no answer", "");
            }
            return call.on(asNode);
        }));
        context = Files.writeString(
                home.resolve("operator/test.json"),
                Files.readString(ClusterFolderLayout.contextFile(home))
                        .replace("127.10.11.44:8443", leader.toString())
                        .replace("127.50.4.4:8443", "127.0.0.1:1"));
        byWayOfDr = client(OperatorContext.read(context).identity(), dr);
    }

    private Endpoint serve(Node node, NodeApi api) throws IOException {
        RestServer server = RestServer.start(
                "127.0.0.1",
                0,
                TlsMaterial.load(temp.resolve("c/nodes/" + node.id + "/identity")),
                AuditInterceptor.wrap(api, node.spool, node::state),
                (_, _, _) -> {},
                node.spool,
                InstantSource.system(),
                PortalSessionResolver.NONE);
        open.add(server);
        return Endpoint.of("127.0.0.1", server.port());
    }

    private NodeApi client(Path identity, Endpoint node) throws IOException {
        TlsMaterial tls = TlsMaterial.load(identity);
        var pool = TestPki.patient(tls);
        open.add(pool);
        return RestClient.of(pool, new TlsIdentity(tls), node).api();
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable one : open.reversed()) {
            one.close();
        }
    }

    @Test
    void whatIsSentOnIsNotedOnceInTheCertificatesName() {
        Requests.ChooseAckPolicy wish = new Requests.ChooseAckPolicy("protection", "eve", "season");
        var _ = new Origin("192.0.2.9", "").during(() -> byWayOfDr.ackPolicy(wish));
        answerIsLost = true;
        assertThatThrownBy(() -> byWayOfDr.ackPolicy(wish)).isInstanceOf(ApiException.class);
        answerIsLost = false;
        assertThatThrownBy(() -> asNode.ackPolicy(wish)).isInstanceOf(ApiException.class);
        cluster.settle();
        assertThat(l1.find("policy"))
                .extracting(e -> String.join("|", e.who(), e.result(), e.node(), e.where()))
                .containsExactlyInAnyOrder(
                        "ada|done|l1|192.0.2.9 via 127.0.0.1 (reported by 127.0.0.1)",
                        "ada|unknown|d1|127.0.0.1",
                        "node d1|refused|l1|127.0.0.1");
        assertThat(audit("list --who ada --result unknown --since 2026-12-24").out())
                .hasLineCount(2)
                .contains("set ack policy protection (no answer; reason: season)");
        assertThat(audit("list --since 2026-12-27").out()).startsWith("No entry matches");
    }

    @Test
    void whoAsksHowFarItIsIsNotNotedAgain() {
        NodeApi api = AuditInterceptor.wrap(Apis.answering(_ -> null), l1.spool, l1::state);
        Requests.Verify verify = new Requests.Verify(UUID.randomUUID(), null, true);
        ScopedValue.where(Caller.CURRENT, new Caller("operator", "poller", null))
                .run(() -> {
                    for (int i = 0; i < 9; i++) {
                        var _ = api.verify(verify);
                        var _ = api.forecast(new Requests.Changes(List.of(), List.of()));
                    }
                });
        cluster.settle();
        assertThat(l1.find("poller")).extracting(AuditView::action).containsExactly("verify stores");
    }

    @Test
    void anExportProvesItselfUntilSomebodyChangesIt() throws IOException {
        l1.did("expire", 1_100);
        cluster.settle();
        String head = cluster.state.auditChain().size() + ":"
                + cluster.state.auditChain().headHash();
        Path file = Files.writeString(
                temp.resolve("export"),
                audit("export --to 700").out() + audit("export --from 701").out());
        assertThat(audit("verify --head " + head))
                .matches(r -> r.code() == 0 && r.out().contains(head));
        assertThat(audit("verify --head 5:" + AuditEntry.START).code()).isEqualTo(1);
        assertThat(audit("verify --file " + file).code()).isZero();
        assertThat(Json.parse(audit("export --from 499 --to 502 --json").out())
                        .view()
                        .list())
                .hasSize(4);
        assertThat(Json.parse(audit("list --limit 1050 --json").out()).list("entries"))
                .hasSize(1_050);

        List<String> lines = new ArrayList<>(Files.readAllLines(file));
        Files.write(file, lines.subList(0, 900));
        assertThat(audit("verify --file " + file + " --head " + head))
                .matches(r -> r.code() == 1 && r.out().contains("ends with 900:"));
        AuditLogSyncTest.forge(lines, 600, 601);
        assertThat(audit("verify --file " + Files.write(file, lines)).out()).contains("entry 602 does not follow");
        AuditLogSyncTest.forge(lines, 600, lines.size());
        assertThat(audit("verify --file " + Files.write(file, lines)))
                .matches(r -> r.code() == 1 && r.out().contains("has no entry"));

        cluster.nodes.get("d1").up = false;
        assertThat(audit("verify").code()).isEqualTo(6);
        Files.delete(l1.file(0));
        assertThat(audit("verify").code()).isEqualTo(1);
        assertThat(audit("export").code()).isNotZero();
        cluster.nodes.get("d1").up = true;
        cluster.settle();
        assertThat(audit("verify").code()).isZero();
    }
}
