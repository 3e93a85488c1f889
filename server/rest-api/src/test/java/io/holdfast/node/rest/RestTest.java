package io.holdfast.node.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StepView;
import io.holdfast.node.client.RestClient;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** The REST server and its client over real mutual TLS on loopback. */
@Tag("slow")
class RestTest {
    private static final TestPki PKI = new TestPki(FakeNodeApi.CLUSTER);
    private static final FakeNodeApi NODE = new FakeNodeApi("l1", "ACTIVE", true);
    private static final List<String> ALARMS = new CopyOnWriteArrayList<>();
    private static RestServer server;
    private static NodeApi operator;

    @BeforeAll
    static void start() throws IOException {
        server = RestServer.start(
                "127.0.0.1",
                0,
                PKI.of("node", "l1"),
                NODE,
                (subject, kind, message) -> ALARMS.add(kind + " " + subject),
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
        operator = client(PKI.of("operator", "ada"));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void clear() {
        NODE.asked.clear();
        NODE.resources.clear();
        NODE.problem = null;
        NODE.meanwhile = () -> {};
        NODE.steps = List::of;
    }

    private static NodeApi client(TlsMaterial tls) {
        return RestClient.of(
                        TlsIdentity.newHttpClient(tls), new TlsIdentity(tls), Endpoint.of("127.0.0.1", server.port()))
                .api();
    }

    private static HttpResponse<String> raw(String method, String path, String body) throws Exception {
        try (HttpClient http = TlsIdentity.newHttpClient(PKI.of("operator", "ada"))) {
            return http.send(
                    HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + server.port() + path))
                            .header("Content-Type", "application/json")
                            .method(method, HttpRequest.BodyPublishers.ofString(body))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    void aTlsErrorAfterTheRequestLeavesAWriteUnknown() throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            Future<Integer> received = threads.submit(() -> {
                try (Socket plain = listener.accept()) {
                    Socket tls = PKI.of("node", "l1")
                            .sslContext(Set.of("operator"))
                            .getSocketFactory()
                            .createSocket(plain, null, true);
                    int first = tls.getInputStream().read();
                    plain.getOutputStream().write(Arrays.copyOf(new byte[] {23, 3, 3, 0, 32}, 37));
                    plain.getInputStream().transferTo(OutputStream.nullOutputStream());
                    return first;
                }
            });
            TlsMaterial ada = PKI.of("operator", "ada");
            NodeApi api = RestClient.of(
                            TlsIdentity.newHttpClient(ada),
                            new TlsIdentity(ada),
                            Endpoint.of("127.0.0.1", listener.getLocalPort()))
                    .api();

            assertThatThrownBy(() -> api.cancelJob(FakeNodeApi.JOB))
                    .hasMessageContaining("may or may not have been done");
            assertThat(received.get()).isEqualTo('P');
        }
    }

    @Test
    void framesTravelAsBytesUnlessJsonIsAskedForOrOneIsDamaged() throws Exception {
        for (String ids : List.of("fake", "fake,damaged")) {
            var request = new PieceApi.FrameRequest(FakeNodeApi.PIECE, ids);
            assertThat(operator.frames(request)).usingRecursiveComparison().isEqualTo(NODE.frames(request));
        }
        assertThatThrownBy(() -> operator.frames(new PieceApi.FrameRequest(FakeNodeApi.PIECE, "other")))
                .hasMessageContaining("has no frames");

        String path = "/api/v1/pieces/" + FakeNodeApi.PIECE + "/frames?ids=fake";
        assertThat(raw("GET", path, "").body()).isEqualTo("{\"frames\":[\"+/8=\",\"Aw==\"]}");
        try (HttpClient http = TlsIdentity.newHttpClient(PKI.of("operator", "ada"))) {
            HttpRequest binary = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + server.port() + path))
                    .header("Accept", "application/json, application/octet-stream")
                    .build();
            assertThat(http.send(binary, HttpResponse.BodyHandlers.ofByteArray())
                            .body())
                    .containsExactly(0, 0, 0, 2, -5, -1, 0, 0, 0, 1, 3);
        }
    }

    @Test
    void everyCallArrivesAndComesBackWhole() {
        assertThat(operator.health()).isEqualTo(NODE.health());
        assertThat(operator.status()).isEqualTo(NODE.status());
        assertThat(operator.jobs(new Requests.JobFilter("crit", JobView.State.COMPLETE, 7)))
                .isEqualTo(List.of(NODE.jobIn(JobView.State.COMPLETE)));
        assertThat(operator.job(FakeNodeApi.JOB)).isEqualTo(NODE.jobIn(JobView.State.COMPLETE));
        assertThat(operator.cancelJob(FakeNodeApi.JOB).state()).isEqualTo(JobView.State.CANCELLED);
        assertThat(operator.pieces(new Requests.PieceFilter(null, 100)))
                .isEqualTo(NODE.pieces(new Requests.PieceFilter(null, 100)));
        assertThat(operator.piece(FakeNodeApi.PIECE)).isEqualTo(NODE.piece(FakeNodeApi.PIECE));
        assertThat(operator.sealedPiece(FakeNodeApi.PIECE)).isEqualTo(NODE.sealedPiece(FakeNodeApi.PIECE));
        Requests.Listing listing = new Requests.Listing(FakeNodeApi.PIECE, "docs/ä b&", true, "x", "g-_");
        assertThat(operator.ls(listing)).isEqualTo(NODE.ls(listing));
        assertThat(operator.failoverPreflight()).isEqualTo(NODE.failoverPreflight());
        assertThat(operator.lossLedger()).isEqualTo(NODE.lossLedger());
        assertThat(operator.reconcileReport()).isEqualTo(ReconcileView.NONE);
        assertThat(operator.resolve("h:1?READ?/a b").logical()).isEqualTo("h:1?READ?/a b");
        assertThat(operator.startBackup(new Requests.Backup("crit", null, "full", FakeNodeApi.JOB)))
                .isEqualTo(NODE.jobIn(JobView.State.OPEN));
        assertThat(operator.startRestore(new Requests.Restore(
                                FakeNodeApi.PIECE,
                                "crit",
                                "/t",
                                null,
                                List.of("a"),
                                "always",
                                false,
                                false,
                                null,
                                null))
                        .id())
                .isEqualTo(FakeNodeApi.JOB);
        assertThat(NODE.asked)
                .contains(
                        "jobs JobFilter[client=crit, state=COMPLETE, limit=7] as operator ada",
                        "ls Listing[piece="
                                + FakeNodeApi.PIECE
                                + ", path=docs/ä b&, recursive=true, via=x, grant=g-_] as operator"
                                + " ada",
                        "backup crit full null op as operator ada",
                        "restore " + FakeNodeApi.PIECE + " to crit /t [a] always as operator ada");
    }

    @Test
    void theOperatorOfAFailoverComesFromTheCertificate() {
        assertThat(operator.failover(new Requests.Failover(true, "somebody", "fire", null))
                        .epoch())
                .isEqualTo("2.dr");
        operator.switchover(new Requests.Switchover("local", "somebody", "", null, null, null));
        operator.switchover(new Requests.Switchover("dr", "somebody", "", null, 0, 600));
        operator.autoFailover(new Requests.AutoFailover(false, "metadata", "somebody", ""));
        assertThat(NODE.asked)
                .contains("auto-failover false metadata ada as operator ada")
                .startsWith(
                        "failover true ada fire as operator ada",
                        "switchover local ada null null as operator ada",
                        "switchover dr ada 0 600 as operator ada");
    }

    @Test
    void aMoveIsToldOfWhileItsRequestIsOutstanding() throws Exception {
        UUID operation = new UUID(5, 5);
        List<StepView> steps = List.of(new StepView("promise", 12, "d1"));
        NODE.steps = () -> steps;
        AtomicReference<MoveView> seen = new AtomicReference<>();
        AtomicReference<ApiException> agent = new AtomicReference<>();
        NODE.meanwhile = () -> {
            seen.set(operator.move(operation));
            agent.set(catchThrowableOfType(
                    ApiException.class, () -> client(PKI.of("agent", "x")).move(operation)));
        };
        operator.failover(new Requests.Failover(false, "", "", operation));
        assertThat(seen.get()).isEqualTo(new MoveView(operation, steps, "reads the logs", 1400));
        assertThat(agent.get().kind()).isEqualTo(ApiException.Kind.UNAVAILABLE);
        assertThat(NODE.looked).containsExactly("operator ada");
        assertThat(NODE.asked).containsExactly("failover false ada  as operator ada");
        assertThat(raw("GET", "/api/v1/moves/" + new UUID(5, 6), "").statusCode())
                .isEqualTo(404);
        assertThat(raw("GET", "/api/v1/moves/17", "").statusCode()).isEqualTo(400);
    }

    @Test
    void resourcesAreWrittenListedAndDeleted() {
        UUID id = new UUID(7, 7);
        ResourceView row =
                new ResourceView(id, -1, "", "", "127.0.0.1", "replication", Map.of("a", "b"), null, Map.of());
        assertThat(operator.putResource(row).result().version()).isEqualTo(5);
        assertThat(operator.resources("replication")).hasSize(1);
        assertThat(operator.resources(null)).hasSize(1);
        assertThat(operator.resources("client")).isEmpty();
        assertThat(operator.deleteResource(id).result()).isEqualTo(id);
        assertThat(NODE.resources).isEmpty();
    }

    @Test
    void aWriteSaysHowSafeItIs() throws Exception {
        Requests.Hold hold = new Requests.Hold(null, "crit", "somebody", "case", null);
        assertThat(operator.hold(hold).level()).isEqualTo(Level.PROTECTED);
        NODE.level = Level.UNPROTECTED;
        try {
            Saved<HoldView> saved = operator.hold(hold);
            assertThat(saved.level()).isEqualTo(Level.UNPROTECTED);
            assertThat(saved.rpoAtRisk()).isEqualTo(FakeNodeApi.RISK);
            assertThat(saved.index()).isEqualTo(412);
            assertThat(saved.result().reason()).isEqualTo("case 4711");
            HttpResponse<String> answer =
                    raw("POST", "/api/v1/ack-policy", "{\"policy\":\"protection\",\"operator\":\"eve\"}");
            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
            JsonNode json = new ObjectMapper().readTree(answer.body());
            assertThat(json.get("level").asText()).isEqualTo("UNPROTECTED");
            assertThat(json.get("rpoAtRisk").get("changes").asLong()).isEqualTo(12);
            assertThat(json.get("rpoAtRisk").get("bytes").asLong()).isEqualTo(3_400_000);
            assertThat(json.get("result").get("ackPolicy").asText()).isEqualTo("availability");
            assertThat(NODE.asked).contains("ack-policy protection ada  as operator ada");
        } finally {
            NODE.level = Level.PROTECTED;
        }
        assertThat(raw("POST", "/api/v1/ack-policy", "{}").statusCode()).isEqualTo(400);
    }

    @Test
    void metricsAreServedAsPrometheusReadsThem() throws Exception {
        HttpResponse<String> answer = raw("GET", "/metrics", "");
        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.headers().firstValue("Content-Type").orElse(""))
                .startsWith("text/plain")
                .contains("version=0.0.4");
        assertThat(answer.body()).isEqualTo("""
                        # HELP holdfast_site 1; its labels say what this node is.
                        # TYPE holdfast_site gauge
                        holdfast_site{node="a\\"b\\n",role="ACTIVE"} 1.0
                        # HELP holdfast_writes_total Writes by level.
                        # TYPE holdfast_writes_total counter
                        holdfast_writes_total{level="protected"} 7.0
                        holdfast_writes_total{level="unprotected"} 0.0
                        """);
        assertThat(operator.metrics()).isEqualTo(NODE.metrics());
    }

    @Test
    void metricsAreForOperatorsAndNodesOnly() {
        ApiException agent = catchThrowableOfType(ApiException.class, client(PKI.of("agent", "x"))::metrics);
        assertThat(agent.kind()).isEqualTo(ApiException.Kind.UNAVAILABLE);
        assertThat(NODE.asked).isEmpty();
        assertThat(ALARMS).contains("request " + PKI.of("agent", "x").identity().uri());
    }

    @Test
    void kindsBecomeStatusesAndKindsAgain() throws Exception {
        for (ApiException.Kind kind : ApiException.Kind.values()) {
            NODE.problem = new ApiException(kind, "m " + kind, "n", "3.dr", "FENCED", null);
            assertThat(raw("GET", "/api/v1/status", "").statusCode()).isEqualTo(kind.httpStatus());
            ApiException e = catchThrowableOfType(ApiException.class, operator::status);
            assertThat(e.view()).isEqualTo(NODE.problem.view());
        }
    }

    /** Before there was a choice, it was true or false. */
    @Test
    void overwriteMayBeABoolean() throws Exception {
        for (String value : new String[] {"false", "true", "\"older\"", "null"}) {
            String body = """
                    {"piece":"%s","targetClient":"crit","targetPath":"/t","overwrite":%s}\
                    """.formatted(FakeNodeApi.PIECE, value);
            assertThat(raw("POST", "/api/v1/restores", body).statusCode())
                    .as(value)
                    .isEqualTo(202);
            assertThat(NODE.asked.getLast()).contains("[] " + value.replace("\"", "") + " as");
        }
    }

    @Test
    void whatIsMalformedIsRefusedInOurForm() throws Exception {
        HttpResponse<String> answer = raw("POST", "/api/v1/backups", "{\"client\":");
        assertThat(answer.statusCode()).isEqualTo(400);
        assertThat(answer.body()).contains("\"kind\":\"USAGE\"");
        answer = raw("POST", "/api/v1/backups", "{\"level\":\"full\"}");
        assertThat(answer.statusCode()).isEqualTo(400);
        assertThat(answer.body()).contains("The field 'client' is missing");
        answer = raw(
                "POST",
                "/api/v1/restores",
                "{\"piece\":\"" + FakeNodeApi.PIECE + "\",\"targetClient\":\"c\",\"targetPath\":\"/t\"}");
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
        assertThat(raw("GET", "/api/v1/jobs/17", "").statusCode()).isEqualTo(400);
        assertThat(raw("GET", "/api/v1/jobs?state=NEVER", "").statusCode()).isEqualTo(400);
        assertThat(raw("GET", "/api/v1/jobs/" + new UUID(0, 0), "").statusCode())
                .isEqualTo(404);
        answer = raw("GET", "/api/v1/nothing", "");
        assertThat(answer.statusCode()).isEqualTo(404);
        assertThat(answer.body()).contains("\"kind\":\"NOT_FOUND\"").contains("/api/v1/nothing");
        answer = raw("GET", "/api/v1/resolve?identifier=%3Fx", "");
        assertThat(answer.statusCode()).isEqualTo(400);
        assertThat(answer.body()).contains("at position 0");
    }

    @Test
    void anAbsentParameterHasTheDefaultOfItsRoute() throws Exception {
        raw("GET", "/api/v1/jobs?limit=", "");
        raw("GET", "/api/v1/pieces/" + FakeNodeApi.PIECE + "/entries", "");

        assertThat(NODE.asked)
                .containsExactly(
                        "jobs JobFilter[client=null, state=null, limit=100] as operator ada",
                        "ls Listing[piece=%s, path=, recursive=false, via=null, grant=null] as operator ada"
                                .formatted(FakeNodeApi.PIECE));
    }

    @Test
    void aRefusalNamesWhatIsMissingOrMalformed() throws Exception {
        String other = "{\"id\":\"%s\",\"info\":{},\"optional\":{}}".formatted(FakeNodeApi.JOB);

        assertThat(raw("GET", "/api/v1/guests", "").body()).contains("USAGE", "[client] not specified");
        assertThat(raw("GET", "/api/v1/jobs?limit=many", "").body()).contains("USAGE", "[limit] for value [many]");
        assertThat(raw("GET", "/api/v1/pieces/17", "").body()).contains("USAGE", "'17' is not the id of a backup");
        assertThat(raw("POST", "/api/v1/holds", "").body()).contains("USAGE", "[body] not specified");
        assertThat(raw("POST", "/api/v1/downloads", "{}").body()).contains("USAGE", "The field 'piece' is missing");
        assertThat(raw("PUT", "/api/v1/resources/" + FakeNodeApi.PIECE, other).body())
                .contains("USAGE", "Use one id in both");
        assertThat(NODE.asked).isEmpty();
    }

    @Test
    void theDescriptionExplainsEveryRouteAndDefinesWhatItRefersTo() throws Exception {
        JsonNode document = new ObjectMapper().valueToTree(new Yaml().load(OpenApiDocument.yaml()));

        assertThat(document.get("paths").findParents("operationId"))
                .isNotEmpty()
                .noneMatch(operation -> operation.path("summary").asText().isEmpty());
        assertThat(document.findValuesAsText("$ref"))
                .isNotEmpty()
                .allMatch(reference -> document.at(reference.substring(1)).has("type"));
        assertThat(document.at("/components/schemas/Requests.Expire/properties/pieces/description")
                        .asText())
                .isEqualTo("at most " + Requests.MAX_EXPIRING);
        assertThat(document.get("paths").fieldNames()).toIterable().noneMatch(path -> path.contains("/portal/"));
    }

    @Test
    void healthAndTheDescriptionOfTheApiAreServed() throws Exception {
        assertThat(raw("GET", "/health", "").statusCode()).isEqualTo(200);
        HttpResponse<String> document = raw("GET", "/api/v1/openapi.yml", "");
        assertThat(document.statusCode()).isEqualTo(200);
        assertThat(document.body())
                .contains(
                        "openapi: 3",
                        "/api/v1/failover/preflight",
                        "/api/v1/moves/{operation}",
                        "LossLedgerView",
                        "/metrics",
                        "/api/v1/ack-policy",
                        "rpoAtRisk");
    }

    @Test
    void onlyOperatorsAndNodesOfThisClusterAreLetIn() {
        for (TlsMaterial stranger : List.of(
                PKI.of("agent", "x"),
                PKI.of("storage", "x"),
                new TestPki(new UUID(8, 8)).of("operator", "eve"),
                new TestPki(FakeNodeApi.CLUSTER).of("operator", "eve"),
                PKI.expired("operator", "ada"))) {
            ApiException e = catchThrowableOfType(ApiException.class, client(stranger)::status);
            assertThat(e.kind()).as(e.getMessage()).isEqualTo(ApiException.Kind.UNAVAILABLE);
        }
        assertThat(catchThrowableOfType(ApiException.class, client(PKI.of("portal", "x"))::status)
                        .isForbidden())
                .isTrue();
        assertThat(NODE.asked).isEmpty();
    }

    @Test
    void aRefusedConnectionIsCertainlyNotDone() throws Exception {
        TlsMaterial tls = PKI.of("operator", "ada");
        int free;
        try (ServerSocket socket = new ServerSocket(0)) {
            free = socket.getLocalPort();
        }
        NodeApi nobody = RestClient.of(
                        TlsIdentity.newHttpClient(tls), new TlsIdentity(tls), Endpoint.of("127.0.0.1", free))
                .api();
        Requests.Backup backup = new Requests.Backup("c", null, "full", null);
        assertThat(catchThrowableOfType(ApiException.class, () -> nobody.startBackup(backup))
                        .kind())
                .isEqualTo(ApiException.Kind.UNAVAILABLE);
    }

    /** A server that shakes hands, reads a little and hangs up: the request may have been done. */
    @Test
    void aLostAnswerIsUnknownForAWriteAndUnavailableForARead() throws Exception {
        TlsMaterial tls = PKI.of("operator", "ada");
        SSLContext context = PKI.of("node", "l1").sslContext(PeerIdentity.PRODUCTION_ROLES);
        try (ServerSocket socket =
                context.getServerSocketFactory().createServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
            Thread.ofVirtual().start(() -> {
                while (!socket.isClosed()) {
                    try (Socket peer = socket.accept()) {
                        peer.getInputStream().read(new byte[10]);
                    } catch (IOException e) {
                        // The test has ended, or the peer hung up first.
                    }
                }
            });
            NodeApi lost = RestClient.of(
                            TlsIdentity.newHttpClient(tls),
                            new TlsIdentity(tls),
                            Endpoint.of("127.0.0.1", socket.getLocalPort()))
                    .api();
            Requests.Backup backup = new Requests.Backup("c", null, "full", null);
            assertThat(catchThrowableOfType(ApiException.class, () -> lost.startBackup(backup))
                            .kind())
                    .isEqualTo(ApiException.Kind.UNKNOWN);
            assertThat(catchThrowableOfType(ApiException.class, lost::status).kind())
                    .isEqualTo(ApiException.Kind.UNAVAILABLE);
        }
    }

    @Test
    void aTlsErrorInTheAnswerLeavesAWriteUnknown() throws Exception {
        TlsMaterial tls = PKI.of("operator", "ada");
        SSLContext context = PKI.of("node", "l1").sslContext(PeerIdentity.PRODUCTION_ROLES);
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> answerWithDamagedRecord(socket, context));
            NodeApi node = RestClient.of(
                            TlsIdentity.newHttpClient(tls),
                            new TlsIdentity(tls),
                            Endpoint.of("127.0.0.1", socket.getLocalPort()))
                    .api();
            Requests.Backup backup = new Requests.Backup("c", null, "full", null);
            ApiException error = catchThrowableOfType(ApiException.class, () -> node.startBackup(backup));
            assertThat(error.kind()).as(error.getMessage()).isEqualTo(ApiException.Kind.UNKNOWN);
        }
    }

    private static void answerWithDamagedRecord(ServerSocket socket, SSLContext context) {
        byte[] applicationData = Arrays.copyOf(new byte[] {23, 3, 3, 0, 64}, 5 + 64);
        try (Socket plain = socket.accept();
                Socket secured = context.getSocketFactory().createSocket(plain, null, true)) {
            secured.getInputStream().readNBytes(10);
            plain.getOutputStream().write(applicationData);
            plain.getInputStream().readAllBytes();
        } catch (IOException e) {
            // The client has hung up.
        }
    }

    @Test
    void aTakenPortIsNamed() {
        assertThatThrownBy(() -> RestServer.start(
                        "127.0.0.1",
                        server.port(),
                        PKI.of("node", "l1"),
                        NODE,
                        (_, _, _) -> {},
                        (_, _) -> {},
                        InstantSource.system(),
                        PortalSessionResolver.NONE))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + server.port())
                .hasMessageContaining("listen.rest");
    }

    @Test
    void theDescriptionRequiresOnlyWhatARequestNeeds() throws Exception {
        JsonNode document = new ObjectMapper()
                .valueToTree(
                        new Yaml().load(raw("GET", "/api/v1/openapi.yml", "").body()));
        JsonNode schemas = document.at("/components/schemas");
        assertThat(schemas.at("/Requests.Restore/required"))
                .extracting(JsonNode::asText)
                .containsExactly("piece", "targetClient", "targetPath");
        assertThat(schemas.at("/Requests.Switchover/required"))
                .extracting(JsonNode::asText)
                .containsExactly("to");
        assertThat(schemas.get("Requests.Failover").has("required")).isFalse();
        assertThat(document.path("paths").path("/api/v1/pieces/{id}/entries").at("/get/parameters"))
                .filteredOn(p -> p.path("required").asBoolean())
                .extracting(p -> p.path("name").asText())
                .containsExactly("id");
    }

    @Test
    void aRequestThatNoNodeWouldReadIsRefusedWithItsLimit() {
        var request = new Requests.Backup("c".repeat(RestClient.MAX_BODY_BYTES), null, "full", FakeNodeApi.JOB);
        assertThatThrownBy(() -> operator.startBackup(request)).hasMessageContaining("at most 1 MiB");
    }
}
