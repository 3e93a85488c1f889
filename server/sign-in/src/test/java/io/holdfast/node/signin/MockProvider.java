package io.holdfast.node.signin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.holdfast.standard.Json;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A provider of OpenID Connect that is strict about the client's secret, PKCE, the redirect address, and that a code is used once. */
public final class MockProvider implements AutoCloseable {
    public static final String CLIENT = "holdfast";
    public static final String SECRET = "s3cret+/";

    /** As the value of a claim, leaves that claim out. */
    public static final String ABSENT = "absent";

    public volatile String userInfo = "{\"sub\":\"17\"}";
    public final String issuer;
    public final String authority;
    private final RSAKey key = new RSAKeyGenerator(2048).keyID("one").generate();
    private final HttpsServer server;
    private final Map<String, Grant> codes = new ConcurrentHashMap<>();

    private record Grant(Map<String, String> asked, String token) {}

    public MockProvider() throws Exception {
        Duration day = Duration.ofDays(1);
        MemberCredentials own = CertificateAuthority.createRoot(
                        UUID.randomUUID(), day, InstantSource.system(), new SecureRandom())
                .createMemberIssuer("members", day)
                .enrol("portal", "id", day, List.of("127.0.0.1"));
        authority = Pem.text(List.of(own.root()));
        server = HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(
                TlsMaterial.of(own, InstantSource.system()).sslContext(PeerIdentity.PRODUCTION_ROLES)));
        issuer = "https://127.0.0.1:" + server.getAddress().getPort() + "/it";
        String discovery = Json.strings(Map.of(
                        "issuer",
                        issuer,
                        "authorization_endpoint",
                        issuer + "/auth",
                        "token_endpoint",
                        issuer + "/token",
                        "userinfo_endpoint",
                        issuer + "/userinfo",
                        "jwks_uri",
                        issuer + "/keys"))
                .print();
        server.createContext("/it/.well-known/openid-configuration", call -> answer(call, 200, discovery));
        server.createContext("/it/keys", call -> answer(call, 200, keys()));
        server.createContext("/it/token", this::redeem);
        server.createContext("/it/userinfo", call -> {
            boolean valid = "Bearer access".equals(call.getRequestHeaders().getFirst("Authorization"));
            answer(call, valid ? 200 : 401, valid ? userInfo : "");
        });
        server.start();
    }

    public String keys() {
        return new JWKSet(key).toString();
    }

    /** A good token for ada@acme.example, but for some claims. */
    public String token(String nonce, Map<String, Object> other) throws JOSEException {
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .issuer(issuer)
                .audience(CLIENT)
                .subject("17")
                .claim("exp", InstantSource.system().instant().getEpochSecond() + 600)
                .claim("nonce", nonce)
                .claim("email", "ada@acme.example")
                .claim("email_verified", true);
        other.forEach((name, value) -> claims.claim(name, ABSENT.equals(value) ? null : value));
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("one").build(), claims.build());
        token.sign(new RSASSASigner(key));
        return token.serialize();
    }

    /** Somebody signs in at the address that the console has sent the browser to. Returns where it is sent back to. */
    public String signIn(String address, Map<String, Object> claims) throws JOSEException {
        assertThat(address).startsWith(issuer + "/auth?");
        Map<String, String> asked = fields(URI.create(address).getRawQuery());
        assertThat(asked)
                .containsEntry("client_id", CLIENT)
                .containsEntry("response_type", "code")
                .containsEntry("code_challenge_method", "S256");
        String code = UUID.randomUUID().toString();
        codes.put(code, new Grant(asked, token(asked.getOrDefault("nonce", ""), claims)));
        return asked.get("redirect_uri") + "?code=" + code + "&state=" + asked.get("state");
    }

    private void redeem(HttpExchange call) throws IOException {
        Map<String, String> form = fields(new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        Grant grant = codes.remove(form.getOrDefault("code", ""));
        String challenge = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(Hashing.sha256()
                        .hashString(form.getOrDefault("code_verifier", ""), StandardCharsets.UTF_8)
                        .asBytes());
        String basic =
                "Basic " + Base64.getEncoder().encodeToString("holdfast:s3cret%2B%2F".getBytes(StandardCharsets.UTF_8));
        if (grant != null
                && challenge.equals(grant.asked().get("code_challenge"))
                && Objects.equals(form.get("redirect_uri"), grant.asked().get("redirect_uri"))
                && basic.equals(call.getRequestHeaders().getFirst("Authorization"))) {
            answer(
                    call,
                    200,
                    Json.strings(Map.of("id_token", grant.token(), "access_token", "access"))
                            .print());
        } else {
            answer(call, 400, "{\"error\":\"invalid_grant\"}");
        }
    }

    private static Map<String, String> fields(String query) {
        return Stream.of(query.split("&", -1))
                .map(pair -> pair.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> URLDecoder.decode(pair[1], StandardCharsets.UTF_8)));
    }

    private static void answer(HttpExchange call, int status, String body) throws IOException {
        try (call) {
            call.sendResponseHeaders(status, 0);
            call.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
