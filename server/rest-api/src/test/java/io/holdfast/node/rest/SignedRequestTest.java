package io.holdfast.node.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node is no operator: {@code l1} leads, {@code d1} sends everything on to it, and whoever owns {@code d1}
 * tries to say more than an operator did.
 */
@Tag("slow")
class SignedRequestTest {
    private static final TestPki PKI = new TestPki(FakeNodeApi.CLUSTER);
    private static final TlsMaterial ADA = PKI.of("operator", "ada");
    private static final TlsMaterial D1 = PKI.of("node", "d1");
    private static final FakeNodeApi LEADER = new FakeNodeApi("l1", "ACTIVE", true);
    private static final Random RANDOM = new Random(1);
    private static final String EXPIRIES = "/api/v1/expiries";
    private static final String BODY = "{\"pieces\":[\"" + FakeNodeApi.PIECE + "\"]}";
    private static HttpClient pool;
    private static RestServer l1;
    private static RestServer d1;

    @BeforeAll
    static void start() throws IOException {
        pool = TestPki.patient(D1);
        l1 = RestServer.start(
                "127.0.0.1",
                0,
                PKI.of("node", "l1"),
                LEADER,
                (_, _, _) -> {},
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
        d1 = RestServer.start(
                "127.0.0.1",
                0,
                D1,
                client(pool, D1, l1),
                (_, _, _) -> {},
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
    }

    @AfterAll
    static void stop() {
        d1.close();
        l1.close();
        pool.close();
    }

    @BeforeEach
    void clear() {
        LEADER.asked.clear();
        LEADER.problem = null;
    }

    private static NodeApi client(HttpClient pool, TlsMaterial tls, RestServer server) {
        return RestClient.of(pool, new TlsIdentity(tls), Endpoint.of("127.0.0.1", server.port()))
                .api();
    }

    private static HttpResponse<String> send(
            TlsMaterial as, RestServer to, String method, String path, String body, Map<String, String> headers)
            throws Exception {
        try (HttpClient http = TestPki.patient(as)) {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + to.port() + path))
                    .header("Content-Type", "application/json")
                    .method(method, HttpRequest.BodyPublishers.ofString(body));
            headers.forEach(request::header);
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    private static UUID id() {
        return Uuid7.of(1_700_000_000_000L, RANDOM);
    }

    private static Instant now() {
        return InstantSource.system().instant();
    }

    private static Map<String, String> signed(TlsMaterial by, String path, String body, Instant time, UUID operation) {
        return SignedRequest.sign(
                        new TlsIdentity(by), "POST", path, body.getBytes(StandardCharsets.UTF_8), time, operation)
                .headers();
    }

    private static void assertRefused(HttpResponse<String> answer, String... why) {
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(403);
        assertThat(answer.body()).contains(why);
        assertThat(LEADER.asked).isEmpty();
    }

    @Test
    void whatAnOperatorSignedIsSentOnAndCarriesItsName() {
        try (HttpClient http = TestPki.patient(ADA)) {
            NodeApi asked = client(http, ADA, d1);
            asked.expire(new Requests.Expire(List.of(FakeNodeApi.PIECE), null, "old", null));
            asked.deleteResource(new UUID(1, 2));
            asked.collect();
            asked.gc();
        }
        assertThat(LEADER.asked).hasSize(4).allSatisfy(what -> assertThat(what).endsWith(" by way of node d1"));
        assertThat(LEADER.asked.subList(0, 3))
                .allSatisfy(what -> assertThat(what).contains(" as operator ada "));
    }

    @Test
    void withoutASignatureOnlyTheOneWhoLeadsDoesIt() throws Exception {
        HttpResponse<String> answer = send(ADA, d1, "POST", EXPIRIES, BODY, Map.of());
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(409);
        assertThat(answer.body()).contains("node d1 must forward it", "https://127.0.0.1:" + l1.port());
        assertThat(LEADER.asked).isEmpty();
        assertThat(send(ADA, l1, "POST", EXPIRIES, BODY, Map.of()).statusCode()).isEqualTo(200);
        assertThat(LEADER.asked).singleElement().asString().endsWith(" as operator ada");
    }

    @Test
    void aNodeAloneMayAskForLittle() throws Exception {
        assertRefused(
                send(D1, l1, "POST", EXPIRIES, BODY, Map.of("Holdfast-On-Behalf-Of", "operator/ada")),
                "node d1 may not POST /api/v1/expiries on its own behalf");
        assertRefused(send(D1, l1, "POST", "/api/v1/failover", "{}", Map.of()), "may not");
        assertRefused(send(D1, l1, "DELETE", "/api/v1/resources/x", "", Map.of()), "may not");
        assertThat(send(D1, l1, "GET", "/api/v1/jobs", "", Map.of()).statusCode())
                .isEqualTo(200);
    }

    @Test
    void aNodeKeepsTheReportsOfItsOwnRehearsalsAlone() {
        NodeApi node = client(pool, D1, l1);
        ResourceView report = resource("rehearsal", "2026-12-17T19:00:00Z d1");
        assertThat(node.putResource(report).result().name()).isEqualTo(report.name());
        for (ResourceView other : List.of(resource("policy", "month d1"), resource("rehearsal", "2026 l1"))) {
            LEADER.asked.clear();
            assertThat(catchThrowableOfType(ApiException.class, () -> node.putResource(other)))
                    .hasMessageContaining("the reports of its rehearsals alone");
            assertThat(LEADER.asked).isEmpty();
        }
    }

    private static ResourceView resource(String type, String name) {
        return new ResourceView(id(), -1, "main", "", name, type, Map.of(), null, Map.of());
    }

    @Test
    void whatWasChangedOnTheWayIsRefused() throws Exception {
        Map<String, String> headers = signed(ADA, EXPIRIES, BODY, now(), id());
        String other = BODY.replace(FakeNodeApi.PIECE.toString(), new UUID(6, 6).toString());
        assertRefused(send(D1, l1, "POST", EXPIRIES, other, headers), "not what operator ada has signed");
        assertRefused(send(D1, l1, "POST", "/api/v1/gc", BODY, headers), "not what operator ada");
        assertRefused(send(D1, l1, "PUT", EXPIRIES, BODY, headers), "not what operator ada");
        for (String name : List.of(SignedRequest.TIME, SignedRequest.OPERATION)) {
            Map<String, String> changed = new java.util.HashMap<>(headers);
            changed.put(
                    name, name.equals(SignedRequest.TIME) ? now().plusSeconds(1).toString() : id().toString());
            assertRefused(send(D1, l1, "POST", EXPIRIES, BODY, changed), "not what operator ada");
        }
        assertThat(send(D1, l1, "POST", EXPIRIES, BODY, headers).statusCode()).isEqualTo(200);
        assertThat(LEADER.asked).singleElement().asString().endsWith("ada by way of node d1");
    }

    @Test
    void onlyAnOperatorOfThisClusterSigns() throws Exception {
        for (TlsMaterial signer : List.of(
                D1,
                PKI.of("agent", "x"),
                PKI.expired("operator", "ada"),
                new TestPki(FakeNodeApi.CLUSTER).of("operator", "ada"))) {
            assertRefused(
                    send(D1, l1, "POST", EXPIRIES, BODY, signed(signer, EXPIRIES, BODY, now(), id())),
                    "not an operator of this cluster");
        }
        assertRefused(
                send(PKI.of("operator", "eve"), l1, "POST", EXPIRIES, BODY, signed(ADA, EXPIRIES, BODY, now(), id())),
                "operator/ada signed it, and",
                "operator/eve sends it");
    }

    @Test
    void malformedHeadersAreNamed() throws Exception {
        Map<String, String> headers = signed(ADA, EXPIRIES, BODY, now(), id());
        for (String name : headers.keySet()) {
            Map<String, String> changed = new java.util.HashMap<>(headers);
            changed.put(name, "?");
            HttpResponse<String> answer = send(D1, l1, "POST", EXPIRIES, BODY, changed);
            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(400);
            assertThat(answer.body()).contains(name);
        }
        headers.remove(SignedRequest.TIME);
        assertThat(send(D1, l1, "POST", EXPIRIES, BODY, headers).statusCode()).isEqualTo(400);
        assertThat(LEADER.asked).isEmpty();
    }

    @Test
    void anOldSignatureIsRefusedAndTheClocksAreNamed() throws Exception {
        Duration tooFar = RequestSignatureCheck.MAX_CLOCK_SKEW.plusMinutes(1);
        for (Instant time : List.of(now().minus(tooFar), now().plus(tooFar))) {
            assertRefused(
                    send(D1, l1, "POST", EXPIRIES, BODY, signed(ADA, EXPIRIES, BODY, time, id())),
                    "operator ada signed it at " + time,
                    "Compare the clocks");
        }
    }

    @Test
    void anOperationIdBelongsToOneRequest() throws Exception {
        UUID operation = id();
        Map<String, String> first = signed(ADA, EXPIRIES, BODY, now(), operation);
        assertThat(send(D1, l1, "POST", EXPIRIES, BODY, first).statusCode()).isEqualTo(200);
        assertThat(send(D1, l1, "POST", EXPIRIES, BODY, first).statusCode()).isEqualTo(200);
        LEADER.asked.clear();
        assertRefused(
                send(D1, l1, "POST", "/api/v1/gc", "", signed(ADA, "/api/v1/gc", "", now(), operation)),
                "operation id was used for another request");
    }

    @Test
    void aFailoverIsNeverSentOn() throws Exception {
        String path = "/api/v1/failover";
        String body = "{\"force\":true}";
        Map<String, String> headers = signed(ADA, path, body, now(), id());
        assertRefused(send(D1, l1, "POST", path, body, headers), "never forwarded");
        assertThat(send(ADA, l1, "POST", path, body, headers).statusCode()).isEqualTo(200);
    }
}
