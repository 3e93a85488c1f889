package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.rest.TestPki;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Rights;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.HandshakeLimiter;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.http.RequestBodyLimiter;
import io.holdfast.web.page.HttpsCertificate;
import io.holdfast.web.page.PageServer;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every route of a real console, tried without what it takes. Nothing may reach the node. */
@Tag("slow")
class ConsoleAuthFilterTest {
    private static final String SESSION = "Cookie: ada\r\n";
    private static final TestPki PKI = new TestPki(new UUID(1, 1));
    private static final TlsMaterial NODE = PKI.of(PeerIdentity.NODE_ROLE, "l1");
    private static final SSLContext BROWSER = NODE.sslContext(Set.of(PeerIdentity.NODE_ROLE));
    private static PageServer server;
    private static int port;

    private record Ada(Caller caller, Path contextFile, String csrfToken) implements ConsoleUser, SessionResolver {
        @Override
        public RestClient restClient(Endpoint rest) {
            throw new AssertionError("A request has reached the node");
        }

        @Override
        public Optional<ConsoleUser> find(io.micronaut.http.HttpRequest<?> request) {
            return Optional.<ConsoleUser>of(this)
                    .filter(_ -> request.getHeaders().contains("Cookie"));
        }
    }

    @BeforeAll
    static void start(@TempDir Path company) throws IOException {
        save(PKI.of(PeerIdentity.NODE_ROLE, "company"), company);
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        Endpoint at = Endpoint.of("127.0.0.1", port);
        server = ConsoleApp.start(
                at,
                new ConsoleNodeInfo("acme", "l1", "local", at),
                HttpsCertificate.of(company, NODE, _ -> {}),
                new PageReloadNotifier(),
                new Ada(Caller.operator("ada", Rights.ADMINISTRATOR, null), company, "right"),
                InstantSource.system(),
                Apis.of());
    }

    private static void save(TlsMaterial tls, Path folder) throws IOException {
        new MemberCredentials(tls.root(), tls.chain(), tls.key()).save(folder);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static SSLSocket connect() throws IOException {
        SSLSocket socket = (SSLSocket) BROWSER.getSocketFactory().createSocket("127.0.0.1", port);
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        return socket;
    }

    /** All that is answered until the connection ends. */
    private static String send(String request) throws IOException {
        try (SSLSocket socket = connect()) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (java.net.SocketException e) {
            return "";
        }
    }

    private static String ask(String route, String headers, String form) throws IOException {
        return send(route.replaceAll("\\{.*?}", new UUID(1, 1).toString())
                + " HTTP/1.1\r\nHost: l1\r\nConnection: close\r\n"
                + headers
                + "Content-Type: application/x-www-form-urlencoded\r\nContent-Length: "
                + form.length()
                + "\r\n\r\n"
                + form);
    }

    @Test
    void aStrangerIsSentToSignIn() throws IOException {
        assertThat(server.protectedRoutes()).contains("GET /", "POST /takeover");
        for (String route : server.protectedRoutes()) {
            assertThat(ask(route, "", ""))
                    .as(route)
                    .startsWith("HTTP/1.1 303")
                    .contains("Location: /login", "default-src 'self'", "no-store");
        }
    }

    @Test
    void aFormNeedsItsSessionsTokenAndThisOrigin() throws IOException {
        for (String route : server.protectedRoutes().stream()
                .filter(r -> !r.matches("(GET|HEAD) .*"))
                .toList()) {
            assertThat(ask(route, SESSION, "")).as(route).contains("belongs to another session");
            assertThat(ask(route, SESSION + "Sec-Fetch-Site: same-site\r\n", "csrf=right"))
                    .as(route)
                    .contains("another website");
        }
        assertThat(ask("POST /login", "Origin: https://evil.example\r\n", "")).contains("another website");
        assertThat(ask("POST /nowhere", SESSION, "csrf=wrong")).startsWith("HTTP/1.1 403");
        assertThat(ask("POST /nowhere", SESSION, "csrf=%zz")).startsWith("HTTP/1.1 400");
        assertThat(ask("POST /nowhere", SESSION + "Origin: https://l1\r\n", "csrf=right"))
                .startsWith("HTTP/1.1 404");
    }

    @Test
    void aStrangerChoosesNoCostlyWayToAgreeOnKeys() throws IOException {
        for (String group : List.of("ffdhe8192", "secp521r1")) {
            try (SSLSocket socket = connect()) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setNamedGroups(new String[] {group, "ffdhe2048"});
                socket.setSSLParameters(parameters);
                assertThatThrownBy(socket::startHandshake).isInstanceOf(IOException.class);
            }
        }
    }

    /** How many of forty requests on one connection are answered. */
    private static int answered(String headers) throws IOException {
        try (SSLSocket socket = connect()) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
            for (int answers = 1; answers < 40; answers++) {
                socket.getOutputStream()
                        .write(("GET /assets/htmx.js HTTP/1.1\r\nHost: l1\r\n" + headers + "\r\n")
                                .getBytes(StandardCharsets.UTF_8));
                List<String> head =
                        in.lines().takeWhile(line -> !line.isEmpty()).toList();
                assertThat(head.getFirst()).contains("200");
                for (String line : head) {
                    if (line.toLowerCase(Locale.ROOT).startsWith("content-length: ")) {
                        long length = Long.parseLong(line.split(" ", -1)[1]);
                        assertThat(in.skip(length)).isEqualTo(length);
                    }
                }
                if (head.stream().anyMatch("connection: close"::equalsIgnoreCase)) {
                    assertThat(in.read()).isNegative();
                    return answers;
                }
            }
            return 40;
        }
    }

    @Test
    void aStrangerMustConnectAnewToAskMore() throws IOException {
        assertThat(answered("")).isEqualTo(16);
        assertThat(answered(SESSION)).isEqualTo(40);
    }

    @Test
    void aStrangerHasNothingKeptUnpackedOrQueued() throws IOException {
        assertThat(ask("POST /login", "", "x".repeat(9000))).startsWith("HTTP/1.1 413");
        assertThat(ask("POST /login", "Content-Encoding: gzip\r\n", "x")).isEmpty();
        assertThat(send("POST /login HTTP/1.1\r\nHost: l1\r\nTransfer-Encoding: chunked\r\n\r\n"))
                .isEmpty();
        assertThat(send("GET /assets/htmx.js HTTP/1.1\r\nHost: l1\r\n\r\n".repeat(20)))
                .isEmpty();
        assertThat(ask("GET /assets/../logback.xml", "", "")).doesNotContain("200 OK");
    }

    @Test
    void nobodyFillsTheHeapWithLargeForms() throws IOException {
        String form = "x".repeat(RequestBodyLimiter.MAX_BODY_BYTES / 2);
        for (int i = 0; i < RequestBodyLimiter.MAX_BYTES_PER_MINUTE / form.length(); i++) {
            assertThat(ask("POST /takeover", SESSION, form)).contains("belongs to another session");
        }
        assertThat(ask("POST /takeover", SESSION, "x".repeat(9000))).startsWith("HTTP/1.1 429");
        assertThat(ask("POST /takeover", SESSION, "small")).contains("belongs to another session");
    }

    @Test
    void aHeadOfVeryManyPartsIsCutBeforeItEnds() throws IOException {
        String begun = "GET /assets/logo.svg HTTP/1.1\r\nHost: l1\r\n";
        assertThat(ask("GET /login", "a:\r\n".repeat(1000), "")).isEmpty();
        assertThat(ask("GET /login", "Cookie: " + "a=;".repeat(1000) + "\r\n", ""))
                .isEmpty();
        assertThat(ask("GET /login", "Accept: " + "a/b,".repeat(1000) + "\r\n", ""))
                .isEmpty();
        assertThat(ask("GET /login?" + "a&".repeat(1000), "", "")).isEmpty();
        try (SSLSocket socket = connect()) {
            socket.setSoTimeout(30_000); // before the request's deadline
            socket.getOutputStream()
                    .write((begun + "\r\n" + begun + "a:\r\n".repeat(1000)).getBytes(StandardCharsets.UTF_8));
            assertThat(catchThrowable(() -> socket.getInputStream().readAllBytes()))
                    .matches(thrown -> !(thrown instanceof SocketTimeoutException));
        }
    }

    @Test
    void onlyAPersonsFormMayHaveManyFields() throws IOException {
        assertThat(ask("GET /assets/logo.svg", "", "a&".repeat(1000))).startsWith("HTTP/1.1 400");
        assertThat(ask("POST /nowhere", SESSION, "a&".repeat(1000) + "csrf=right"))
                .startsWith("HTTP/1.1 404");
    }

    @Test
    void whoAsksForNewKeysAgainAndAgainIsCutAndNamed() throws IOException {
        InetAddress his = InetAddress.ofLiteral("127.0.0.2");
        while (!HandshakeLimiter.floods().contains(new Flood(port, "127.0.0.2", ""))) {
            try (SSLSocket socket = (SSLSocket) BROWSER.getSocketFactory().createSocket("127.0.0.1", port, his, 0)) {
                assertThatIOException().isThrownBy(() -> {
                    for (int i = 0; i < 50_000; i++) {
                        socket.startHandshake(); // in TLS 1.3 a KeyUpdate, which is
                        // answered
                    }
                });
            }
        }
        assertThat(ask("POST /login", "", "x".repeat(9000)))
                .as("from another address")
                .startsWith("HTTP/1.1 413");
    }

    /** Each costs the console's only loop as much as a long one. */
    @Test
    void aStrangerSendsNoRequestByteByByte() throws IOException {
        String request = "GET /login HTTP/1.1\r\nHost: l1\r\nA: " + "a".repeat(2_000) + "\r\n\r\n";
        try (SSLSocket socket = connect()) {
            assertThatIOException().isThrownBy(() -> {
                for (byte each : request.getBytes(StandardCharsets.UTF_8)) {
                    socket.getOutputStream().write(each);
                }
                var _ = new DataInputStream(socket.getInputStream()).readByte();
            });
        }
    }

    @Test
    void theCompanysCertificateIsShownUnlessItsKeyIsAnothers(@TempDir Path mixed) throws Exception {
        try (SSLSocket socket = connect()) {
            assertThat(PeerIdentity.from((X509Certificate) socket.getSession().getPeerCertificates()[0])
                            .id())
                    .isEqualTo("company");
        }
        Pem.writeCertificates(
                mixed.resolve("cert.pem"),
                PKI.of(PeerIdentity.NODE_ROLE, "other").chain());
        Pem.writeKey(mixed.resolve("key.pem"), NODE.key());
        List<String> problems = new ArrayList<>();
        HttpsCertificate.of(mixed, NODE, problems::add);
        assertThat(problems).singleElement().asString().contains("node's own certificate", "not match the first");
    }
}
