package io.holdfast.node.rest;

import io.holdfast.node.RoleTable;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.Identity;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Asks for every endpoint with every role's certificate, and compares with {@code ROLES.md}. */
@Tag("slow")
class RestRolesTest {
    private static final String ID = new UUID(0x7000, 1L << 63).toString();
    private static final String RESOURCE = """
            {"id":"%s","version":-1,"domain":"","category":"","name":"2026 d1","type":"%s",\
            "info":{},"optional":{}}\
            """;
    private static final String SESSION = "olgas";
    private static final String PUT = "PUT /api/v1/resources/{id}";

    /** What is sent where one body is as good as another, and where it is not. */
    private static final Map<String, String> BODIES =
            Map.of(PUT, RESOURCE.formatted(ID, "policy"), PUT + " own report", RESOURCE.formatted(ID, "rehearsal"));

    private final TestPki pki = new TestPki(FakeNodeApi.CLUSTER);
    private final SecureRandom random = new SecureRandom();

    @Test
    void everyEndpointIsForWhomTheTableSays() throws Exception {
        RoleTable table = new RoleTable();
        Map<String, HttpClient> clients = new LinkedHashMap<>();
        for (String column : RoleTable.COLUMNS) {
            clients.put(column, client(RoleTable.certificate(pki, column)));
        }
        try (RestServer server = RestServer.start(
                "127.0.0.1",
                0,
                pki.of("node", "l1"),
                new FakeNodeApi("l1", "ACTIVE", true),
                (_, _, _) -> {},
                (_, _) -> {},
                InstantSource.system(),
                portals())) {
            List<String> rows = new ArrayList<>(server.routes());
            BODIES.keySet().stream().filter(row -> !rows.contains(row)).forEach(rows::add);
            for (String row : rows) {
                List<String> cells = new ArrayList<>();
                for (Map.Entry<String, HttpClient> client : clients.entrySet()) {
                    cells.add(cell(client.getValue(), server.port(), row));
                }
                table.found(row, cells);
            }
        } finally {
            clients.values().forEach(HttpClient::close);
        }
        table.assertPublished(call -> call.contains(" /") && !call.contains(" /join/"));
    }

    /** Knows one session, and lets nobody sign in. */
    private PortalSessionResolver portals() {
        Identity owner = new TlsIdentity(pki.operator("olga", "data-owner"));
        return new PortalSessionResolver() {
            @Override
            public Optional<Identity> findOwner(String session) {
                return Optional.of(owner).filter(_ -> session.equals(SESSION));
            }

            @Override
            public PortalApi portalApi(String session) {
                return PortalSessionResolver.NONE.portalApi(session);
            }
        };
    }

    private String cell(HttpClient client, int port, String row) throws Exception {
        if (isLetIn(client, port, row, false, "made-up")) {
            return RoleTable.YES;
        }
        // Both at once first: most are let in with neither.
        if (!isLetIn(client, port, row, true, SESSION)) {
            return RoleTable.NO;
        }
        return isLetIn(client, port, row, true, "made-up") ? "signed" : "owner";
    }

    private boolean isLetIn(HttpClient client, int port, String row, boolean signed, String session)
            throws InterruptedException {
        String[] words = row.split(" ");
        String path = words[1].replaceAll("\\{[?&][^}]*}", "").replaceAll("\\{[^}]*}", ID);
        String body = words[0].equals("GET") ? "" : BODIES.getOrDefault(row, "{}");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                .header("Content-Type", "application/json")
                .header(PortalApi.SESSION, session)
                .method(words[0], HttpRequest.BodyPublishers.ofString(body));
        if (signed) {
            InstantSource clock = InstantSource.system();
            SignedRequest.sign(
                            new TlsIdentity(pki.of(PeerIdentity.OPERATOR_ROLE, "ada")),
                            words[0],
                            path,
                            body.getBytes(StandardCharsets.UTF_8),
                            clock.instant(),
                            Uuid7.of(clock.millis(), random))
                    .headers()
                    .forEach(request::header);
        }
        try {
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString())
                            .statusCode()
                    != 403;
        } catch (IOException e) {
            return false; // the handshake was refused
        }
    }

    private HttpClient client(Optional<TlsMaterial> tls) throws Exception {
        if (tls.isPresent()) {
            return TestPki.patient(tls.get());
        }
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(
                null,
                new TrustManager[] {
                    pki.of(PeerIdentity.AGENT_ROLE, "x").trustManager(java.util.Set.of(PeerIdentity.NODE_ROLE))
                },
                random);
        return HttpClient.newBuilder()
                .sslContext(context)
                .version(HttpClient.Version.HTTP_1_1)
                .build();
    }
}
