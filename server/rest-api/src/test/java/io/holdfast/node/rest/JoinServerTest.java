package io.holdfast.node.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.RoleTable;
import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.transport.join.JoinClient;
import io.holdfast.transport.join.JoinRequest;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.HandshakeLimiter;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The door for strangers, with real TLS. */
@Tag("slow")
class JoinServerTest {
    private static final TestPki PKI = new TestPki(FakeNodeApi.CLUSTER);
    private static final UUID ID = new UUID(1, 2);

    @TempDir
    Path temp;

    private final SecureRandom random = new SecureRandom();
    private final List<JoinRequest> knocks = new CopyOnWriteArrayList<>();
    private JoinServer door;
    private JoinToken token;

    private void open(TlsMaterial as) throws IOException {
        Path archive = Files.writeString(temp.resolve("archive"), "program");
        door = JoinServer.open(
                new InetSocketAddress("127.0.0.1", 0),
                as,
                new JoinHandler() {
                    @Override
                    public Optional<String> installScript(UUID invitation) {
                        return Optional.of("true").filter(_ -> invitation.equals(ID));
                    }

                    @Override
                    public Json claim(JoinRequest knock, String from) {
                        return completeJoin(knock);
                    }

                    @Override
                    public Json completeJoin(JoinRequest knock) {
                        knocks.add(knock);
                        if (!knock.invitation().equals(ID)) {
                            throw new ApiException(ApiException.Kind.REFUSED, "no", "");
                        }
                        return Json.object()
                                .put("parcel", token.seal(Json.of("keys"), random))
                                .build();
                    }
                },
                () -> Optional.of(archive));
        token = JoinToken.create(
                "agent", ID, PKI.issuing().root(), List.of(Endpoint.of("127.0.0.1", door.port())), random);
    }

    @AfterEach
    void close() {
        door.close();
    }

    private SSLContext nobody() {
        return TlsMaterial.joinSslContext(token::isRoot, InstantSource.system());
    }

    private Socket send(SSLContext as, String request) throws IOException {
        Socket socket = as.getSocketFactory().createSocket("127.0.0.1", door.port());
        socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private String answer(SSLContext as, String request) {
        try (Socket socket = send(as, request)) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException cut) {
            return "";
        }
    }

    private String request(String call, UUID id, int padding) {
        String body = " ".repeat(padding)
                + new JoinRequest(id, token.proof(), "", PKI.issuing().root().getPublicKey(), List.of()).toJson();
        return call.replace("{id}", id.toString())
                + " HTTP/1.1\r\nConnection: close\r\nContent-Length: "
                + body.length()
                + "\r\n\r\n"
                + body;
    }

    @Test
    void anInvitationCountsAndNoCertificate() throws IOException {
        open(PKI.of("node", "l1"));
        RoleTable table = new RoleTable();
        List<SSLContext> callers = RoleTable.COLUMNS.stream()
                .map(c -> RoleTable.certificate(PKI, c)
                        .map(tls -> tls.sslContext(PeerIdentity.PRODUCTION_ROLES))
                        .orElseGet(this::nobody))
                .toList();
        for (String call : List.of("GET /join/{id}", "GET /join/{id}/agent", "POST /join/claim", "POST /join/done")) {
            table.found(
                    call,
                    callers.stream()
                            .map(as -> answer(as, request(call, new UUID(6, 6), 0))
                                            .contains("200 OK")
                                    ? RoleTable.YES
                                    : answer(as, request(call, ID, 0)).contains("200 OK") ? "invited" : RoleTable.NO)
                            .toList());
        }
        table.assertPublished(call -> call.contains(" /join/"));
        assertThat(answer(nobody(), request("GET /api/v1/status", ID, 0))).contains("404");
    }

    @Test
    void aNewcomerComesAgainAsTheSame() throws IOException {
        open(PKI.of("node", "l1"));
        assertThat(new JoinClient(JoinToken.parse(token.print()), temp, _ -> {})
                        .claim()
                        .payload()
                        .string())
                .isEqualTo("keys");
        assertThat(new JoinClient(token, temp, _ -> {}).confirm()).isEmpty();
        assertThat(knocks).hasSize(2).containsOnly(knocks.getFirst());
        assertThat(temp.toFile().list()).containsExactly("archive");
    }

    @Test
    void onlyANodeOfTheClusterIsShownTheProof() throws Exception {
        TlsMaterial foreign = new TestPki(FakeNodeApi.CLUSTER).of("node", "l1");
        TlsMaterial borrowedRoot = TlsMaterial.of(
                new MemberCredentials(PKI.issuing().root(), foreign.chain(), foreign.key()), InstantSource.system());
        for (TlsMaterial impostor : List.of(foreign, borrowedRoot, PKI.of("agent", "stolen"))) {
            open(impostor);
            assertThatThrownBy(() -> new JoinClient(token, temp, _ -> {}).claim())
                    .hasMessageContaining("No node accepted");
            door.close();
        }
        assertThat(knocks).isEmpty();
    }

    @Test
    void aConnectionCarriesOneSmallRequest() throws IOException {
        open(PKI.of("node", "l1"));
        String good = request("POST /join/claim", ID, 0);
        for (String bad : List.of(
                request("POST /join/claim", ID, JoinRequest.MAX_BYTES),
                "\r\n".repeat(JoinServer.MAX_WIRE_BYTES) + good,
                good.replace("Connection: close", "X: " + "x".repeat(3000)))) {
            assertThat(answer(nobody(), bad)).doesNotContain("200 OK");
        }
        assertThat(knocks).isEmpty();
        assertThat(answer(nobody(), good.replace("close", "keep-alive").repeat(5)))
                .containsOnlyOnce("200 OK");
        assertThat(knocks).hasSize(1);
    }

    @Test
    void anAddressThatFloodsIsNamedAndKeepsNobodyOut() throws Exception {
        open(PKI.of("node", "l1"));
        while (!HandshakeLimiter.floods().contains(new Flood(door.port(), "127.0.0.2", ""))) {
            new Socket("127.0.0.1", door.port(), InetAddress.ofLiteral("127.0.0.2"), 0).close();
            Thread.sleep(1);
        }
        assertThat(answer(nobody(), request("GET /join/{id}", ID, 0))).endsWith("true");
    }

    @Test
    void oneInvitationDoesNotTakeAllDownloads() throws IOException {
        open(PKI.of("node", "l1"));
        try (RandomAccessFile large =
                new RandomAccessFile(temp.resolve("archive").toFile(), "rw")) {
            large.setLength(1 << 28);
        }
        String fetch = request("GET /join/{id}/agent", ID, 0);
        try (Socket one = send(nobody(), fetch);
                Socket two = send(nobody(), fetch)) {
            assertThat(List.of(one.getInputStream().read(), two.getInputStream().read()))
                    .containsOnly((int) 'H');
            assertThat(answer(nobody(), fetch)).contains("503");
        }
    }
}
