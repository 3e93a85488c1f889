package io.holdfast.node.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.init.AlertSecretCipher;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.rest.TestPki;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import jakarta.mail.Session;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.subethamail.smtp.AuthenticationHandler;
import org.subethamail.smtp.AuthenticationHandlerFactory;
import org.subethamail.smtp.MessageContext;
import org.subethamail.smtp.RejectException;
import org.subethamail.smtp.auth.EasyAuthenticationHandlerFactory;
import org.subethamail.smtp.auth.LoginFailedException;
import org.subethamail.smtp.helper.SimpleMessageListener;
import org.subethamail.smtp.server.SMTPServer;

/** Letters to real servers on loopback. */
@Tag("slow")
@Tag("gate")
class MultiChannelAlertTransportTest {
    private static final String HOST = "127.0.0.1";
    private static final String SECRET = "s3cret-w0rd";
    private static final String TOKEN = "eyJ0".repeat(150);
    private static final String EVIL =
            "Grüße\r\nBcc: thief@evil.example\r\n.\r\n<!channel> [pay](https://evil.example) \"$(id)\0";
    private static final TestPki PKI = new TestPki(new UUID(1, 1));
    private static final KeyPair KEYS = CertificateAuthority.generateKeyPair(new SecureRandom());
    private static final AlertMessage LETTER =
            letter(List.of(new AlertLine("alarm", "=?UTF-8?Q?=0A?=\r\nBcc: x@evil.example", EVIL, "holdfast status")));

    @TempDir
    Path data;

    private final List<AutoCloseable> servers = new ArrayList<>();
    private final List<String> got = new CopyOnWriteArrayList<>();
    private final List<String> logins = new CopyOnWriteArrayList<>();
    private Duration limit = Duration.ofMinutes(2);

    private static AlertMessage letter(List<AlertLine> news) {
        return new AlertMessage(new UUID(1, 2), "acme", "l1", "ops", news, List.of(), List.of(), true, false);
    }

    @BeforeEach
    void trust() throws IOException {
        Pem.writeCertificates(
                data.resolve(MultiChannelAlertTransport.TRUSTED_CA_FILE),
                List.of(PKI.issuing().root()));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable server : servers) {
            server.close();
        }
    }

    private Optional<String> send(Resource alert) throws IOException {
        return new MultiChannelAlertTransport("l1", data, KEYS.getPrivate(), limit)
                .send(alert, LETTER)
                .refusal();
    }

    private void fails(Resource alert, String why) {
        assertThatThrownBy(() -> send(alert))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(why)
                .hasMessageNotContaining(SECRET)
                .hasNoCause();
    }

    private static Resource alert(Map<String, String> words) {
        return EditableResourceType.ALERT.toResource(new UUID(7, 7), "ops", words, "", Optional.empty());
    }

    private static Resource sealed(Resource alert, String secret) {
        return AlertSecretCipher.seal(alert, secret, Map.of("l1", KEYS.getPublic()), new SecureRandom());
    }

    private static Resource with(Resource alert, String key, String value) {
        return ResourceView.of(alert, 1).with(key, value).toResource();
    }

    private static Resource mail(int port, String tls) {
        return sealed(
                alert(Map.of(
                        "via",
                        "mail",
                        "to",
                        "ops@example.org",
                        "from",
                        "backup@example.org",
                        "smtp",
                        HOST + ":" + port,
                        "tls",
                        tls,
                        "user",
                        "ada")),
                SECRET);
    }

    private static SSLContext certified(String host) throws Exception {
        MemberCredentials own = PKI.issuing().enrol("node", "server", Duration.ofDays(1), List.of(host));
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("own", own.key(), new char[0], own.chain().toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
    }

    private int smtp(String tls, String certifiedHost) throws Exception {
        SMTPServer.Builder builder = SMTPServer.port(0)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("mail")
                .insertReceivedHeaders(false)
                .authenticationHandlerFactory(new EasyAuthenticationHandlerFactory((user, password, _) -> {
                    logins.add(user);
                    if (!password.equals(SECRET)) {
                        throw new LoginFailedException();
                    }
                }))
                .simpleMessageListener(new SimpleMessageListener() {
                    @Override
                    public boolean accept(String from, String to) {
                        return !to.startsWith("gone");
                    }

                    @Override
                    public void deliver(String from, String to, InputStream mail) throws IOException {
                        got.add(new String(mail.readAllBytes(), StandardCharsets.UTF_8));
                    }
                });
        if (tls.equals("starttls")) {
            builder.requireTLS().startTlsSocketFactory(certified(certifiedHost));
        } else if (tls.equals("implicit")) {
            builder.serverSocketFactory(certified(certifiedHost));
        }
        SMTPServer server = builder.build();
        server.start();
        servers.add(server::stop);
        return server.getPortAllocated();
    }

    @ParameterizedTest
    @ValueSource(strings = {"starttls", "implicit"})
    void mailArrivesAndAThiefWritesNoHeader(String tls) throws Exception {
        assertThat(send(mail(smtp(tls, HOST), tls))).isEmpty();
        assertThat(logins).containsExactly("ada");
        assertThat(got).hasSize(1);
        MimeMessage mail = new MimeMessage(
                (Session) null, new ByteArrayInputStream(got.getFirst().getBytes(StandardCharsets.UTF_8)));
        assertThat(mail.getHeader("Bcc")).isNull();
        assertThat(mail.getSubject())
                .startsWith("[Holdfast acme] CRITICAL alarm")
                .doesNotContain("\n");
        assertThat(mail.getMessageID()).contains(LETTER.id().toString());
        assertThat(mail.getContentType()).startsWith("text/plain");
        assertThat((String) mail.getContent()).hasLineCount(2).contains("Grüße").doesNotContain("://", "<");
    }

    @Test
    void anOwnerGetsMailByTheTeamsServerAtAnAllowedDomainAlone() throws Exception {
        Resource alert = with(mail(smtp("starttls", HOST), "starttls"), "ownersAt", "acme.example");
        OwnerMessageSender sender = OwnerMessageSender.of("l1", data, KEYS.getPrivate());
        OwnerMessage letter = new OwnerMessage(
                new UUID(1, 2),
                "acme",
                "ada",
                "https://portal",
                List.of(new OwnerMessage.Line("failed", EVIL, "/jobs/1")));
        assertThatThrownBy(() -> sender.send(alert, "ada@evil.example", letter)).hasMessageContaining("does not allow");
        sender.send(alert, "ada@acme.example", letter);
        assertThat(got)
                .singleElement()
                .asString()
                .contains("\r\nTo: ada@acme.example\r\n")
                .doesNotContain("\nBcc:");
    }

    @ParameterizedTest
    @ValueSource(strings = {"starttls", "implicit"})
    void noPasswordGoesToAnotherNameOrIssuer(String tls) throws Exception {
        fails(mail(smtp(tls, "other.example"), tls), "certificate is not accepted");
        Files.delete(data.resolve(MultiChannelAlertTransport.TRUSTED_CA_FILE));
        fails(mail(smtp(tls, HOST), tls), MultiChannelAlertTransport.TRUSTED_CA_FILE);
        assertThat(logins).isEmpty();
    }

    @Test
    void nothingGoesInClearUnlessThatIsAskedFor() throws Exception {
        int port = smtp("none", HOST);
        fails(mail(port, "starttls"), "STARTTLS");
        assertThat(got).isEmpty();
        assertThatThrownBy(() -> mail(port, "none")).hasMessageContaining("no password is sent in clear");
        send(with(with(mail(port, "starttls"), "user", ""), "tls", "none"));
        assertThat(got).hasSize(1);
        assertThat(logins).isEmpty();
    }

    @Test
    void whatTheServerRefusesIsNamed() throws Exception {
        Resource alert = mail(smtp("starttls", HOST), "starttls");
        fails(sealed(alert, "wrong"), "rejected the login of user ada");
        fails(with(alert, "to", "gone@example.org"), "gone@example.org");
        assertThat(send(with(alert, "to", "gone@example.org\nops@example.org")).orElseThrow())
                .contains("refuses gone@example.org;");
        assertThat(got).hasSize(1);
    }

    @Test
    void aSecretIsForOneNodeAndOneServer() {
        Resource alert = mail(25, "starttls");
        assertThat(alert.toString()).doesNotContain(SECRET);
        assertThat(AlertSecretCipher.open(alert, "d1", KEYS.getPrivate())).isEmpty();
        assertThat(AlertSecretCipher.open(alert, "l1", PKI.of("node", "l1").key()))
                .isEmpty();
        Resource other = mail(26, "starttls");
        Map<String, String> moved = Map.of(
                other.optional().keySet().iterator().next(),
                alert.optional().values().iterator().next());
        fails(
                new Resource(other.id(), "", "", "ops", other.type(), other.info(), Optional.empty(), moved),
                "--secret-file");
        assertThat(AlertSecretCipher.isSecretMissing(with(alert, "smtp", "evil.example:25")))
                .isTrue();
        assertThatThrownBy(() -> AlertSecretCipher.Hook.parse("https://x/ " + SECRET))
                .isInstanceOf(FormatException.class)
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void aServerThatNeverEndsOrNeverBeginsIsLeft() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> {
                try (Socket peer = server.accept()) {
                    while (true) {
                        peer.getOutputStream().write(new byte[4096]);
                    }
                } catch (IOException e) {
                    // The node has hung up.
                }
            });
            fails(mail(server.getLocalPort(), "starttls"), "too long");
            limit = Duration.ofMillis(300);
            fails(mail(server.getLocalPort(), "starttls"), "may or may not arrive");
        }
    }

    private Resource hook(String via, int status) throws Exception {
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(certified(HOST)));
        server.createContext("/" + SECRET, exchange -> {
            logins.add(exchange.getRequestHeaders().getFirst("Authorization"));
            got.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            exchange.getResponseHeaders().add("Location", "/" + SECRET);
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
        servers.add(() -> server.stop(0));
        return sealed(
                alert(Map.of("via", via)),
                "https://" + HOST + ":" + server.getAddress().getPort() + "/" + SECRET + "\nBearer t");
    }

    @Test
    void eachWebhookGetsItsFormWithoutMarkup() throws Exception {
        send(hook("webhook", 204));
        assertThat(Json.parse(got.getLast()).list("news").getFirst().string("kind"))
                .isEqualTo("alarm");
        send(hook("slack", 200));
        assertThat(Json.parse(got.getLast()).list("blocks"))
                .extracting(b -> b.get("text").string("type"))
                .containsOnly("plain_text");
        send(hook("teams", 202));
        assertThat(Json.parse(got.getLast())
                        .list("attachments")
                        .getFirst()
                        .get("content")
                        .list("body"))
                .extracting(b -> b.list("inlines").getFirst().string("type"))
                .containsOnly("TextRun");
        assertThat(got).allSatisfy(body -> assertThat(body).contains("Grüße").doesNotContain("<!", "://"));
        assertThat(logins).containsOnly("Bearer t");
        fails(hook("slack", 307), "HTTP status 307");
        assertThat(got).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {40, 5_000})
    void theLongestLetterFitsSlackAndTeams(int length) {
        AlertMessage letter = letter(
                Collections.nCopies(200, new AlertLine("rpo", "client c", "\"😀".repeat(length), "x".repeat(length))));
        assertThat(letter.toTeams().print().getBytes(StandardCharsets.UTF_8).length)
                .isLessThan(28_000);
        assertThat(letter.toSlack().list("blocks"))
                .hasSizeLessThan(50)
                .allMatch(b -> b.get("text").string("text").length() < 3_000);
    }

    @Test
    void aProgramIsOneOfTheNodesOwn() throws Exception {
        assertThatThrownBy(() -> alert(Map.of("via", "program", "program", "../sh -c id")))
                .hasMessageContaining("not a path or a command");
        Resource alert = alert(Map.of("via", "program", "program", "page"));
        fails(alert, "There is no program page");
        Path hooks = Files.createDirectory(data.resolve("hooks"));
        Path page = Files.writeString(hooks.resolve("page"), "#!/bin/sh\ncat > \"$HOLDFAST_SEVERITY\"\n");
        Files.setPosixFilePermissions(hooks, PosixFilePermissions.fromString("rwx------"));
        Files.setPosixFilePermissions(page, PosixFilePermissions.fromString("rwxrwxrwx"));
        fails(alert, "chmod go-w");
        Files.setPosixFilePermissions(page, PosixFilePermissions.fromString("rwx------"));
        send(alert);
        assertThat(Json.parse(Files.readString(hooks.resolve("critical")))).isEqualTo(LETTER.json());
        Files.writeString(page, "#!/bin/sh\nexit 3\n");
        fails(alert, "exit code 3");
    }

    /** Like Exchange Online: password logins are switched off, and XOAUTH2 takes the mailbox with an access token. */
    private Resource exchange() throws Exception {
        String expected = "AUTH XOAUTH2 "
                + Base64.getEncoder()
                        .encodeToString(("user=ada\1auth=Bearer " + TOKEN + "\1\1").getBytes(StandardCharsets.UTF_8));
        SMTPServer server = SMTPServer.port(0)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("mail")
                .insertReceivedHeaders(false)
                .requireTLS()
                .requireAuth()
                .startTlsSocketFactory(certified(HOST))
                .messageHandler((_, _, to, _) -> got.add(to))
                .authenticationHandlerFactory(new AuthenticationHandlerFactory() {
                    @Override
                    public List<String> getAuthenticationMechanisms() {
                        return List.of("LOGIN", "XOAUTH2");
                    }

                    @Override
                    public AuthenticationHandler create() {
                        return new AuthenticationHandler() {
                            @Override
                            public Optional<String> auth(String line, MessageContext context) throws RejectException {
                                if (!line.equals(expected)) {
                                    throw new RejectException(
                                            535, (line.contains("XOAUTH2") ? "5.7.3 " : "5.7.139 ") + SECRET);
                                }
                                return Optional.empty();
                            }

                            @Override
                            public Object getIdentity() {
                                return "ada";
                            }
                        };
                    }
                })
                .build();
        server.start();
        servers.add(server::stop);
        return mail(server.getPortAllocated(), "starttls");
    }

    /** Like the token endpoint of Entra ID. */
    private String tokenUrl() throws Exception {
        Set<String> expected = Set.of(
                "grant_type=client_credentials",
                "client_id=app",
                "client_secret=" + SECRET + "%2B",
                "scope=https%3A%2F%2Foutlook.office365.com%2F.default");
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(certified(HOST)));
        server.createContext("/token", call -> {
            String form = new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            boolean valid = Set.of(form.split("&", -1)).equals(expected);
            String answer = valid
                    ? "{\"token_type\":\"Bearer\",\"expires_in\":3599,\"access_token\":\"" + TOKEN + "\"}"
                    : "{\"error\":\"invalid_client\",\"error_description\":\"AADSTS7000215: " + form + "\"}";
            call.sendResponseHeaders(valid ? 200 : 401, 0);
            call.getResponseBody().write(answer.getBytes(StandardCharsets.UTF_8));
            call.close();
        });
        server.start();
        servers.add(() -> server.stop(0));
        return "https://" + HOST + ":" + server.getAddress().getPort() + "/token";
    }

    @Test
    void aRefusedLoginShowsTheStatusAndDoesNotBlameThePassword() throws Exception {
        Resource alert = exchange();
        fails(alert, "535 5.7.139");
        fails(alert, "--oauth-token-url");
    }

    @Test
    void logsInWithOAuthClientCredentials() throws Exception {
        Resource alert =
                sealed(with(with(exchange(), "oauthTokenUrl", tokenUrl()), "oauthClientId", "app"), SECRET + "+");
        assertThat(send(alert)).isEmpty();
        assertThat(got).containsExactly("ops@example.org");
        fails(sealed(alert, SECRET), "HTTP status 401 invalid_client AADSTS7000215");
        fails(sealed(with(alert, "user", "bob"), SECRET + "+"), "535 5.7.3");
        assertThat(AlertSecretCipher.isSecretMissing(with(alert, "oauthTokenUrl", "https://other.example/")))
                .isTrue();
        assertThat(AlertSecretCipher.isSecretMissing(with(with(alert, "oauthTokenUrl", ""), "oauthClientId", "")))
                .isTrue();
        assertThatThrownBy(
                        () -> AlertSecretCipher.isSecretMissing(with(alert, "oauthTokenUrl", "http://other.example/")))
                .hasMessageContaining("https://");
    }

    @Test
    void addressesAreTakenAsMailProgramsShowThem() {
        Function<String, Resource> to =
                text -> alert(Map.of("via", "mail", "smtp", "mail:25", "from", "Backup <backup@x>", "to", text));
        assertThat(to.apply("\"Doe, J. (j@home)\" <a@x>, b@x; Müller, Eva <c@x>\nmailto:d@x e@x (Night shift);")
                        .info())
                .containsEntry("from", "backup@x")
                .containsEntry("to", "a@x\nb@x\nc@x\nd@x\ne@x");
        for (String wrong : List.of("a@x, ops", "ops, a@x", "Ops <a@x", ",", "a@x@y")) {
            assertThatThrownBy(() -> to.apply(wrong)).as(wrong).isInstanceOf(FormatException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "https://ops:p%40s+s@h/in?a=b@c",
                "https://ops:p@s+s@h/in?a=b@c",
                "\"https://h/in?a=b@c\"\n\nauthorization: Basic b3BzOnBAcytz"
            })
    void aWebhooksPasswordIsSealedInTheFormThatOlderNodesRead(String secret) {
        assertThat(AlertSecretCipher.open(sealed(alert(Map.of("via", "webhook")), secret), "l1", KEYS.getPrivate()))
                .contains("https://h/in?a=b@c\nBasic b3BzOnBAcytz");
    }
}
