package io.holdfast.chaos.feature;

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
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * A provider of OpenID Connect with a page of its own, at another site than the console: a browser must bring the console's
 * cookies back from there. It checks nothing; {@code ConsoleAccountsTest} has a strict one.
 */
final class TestOidcProvider implements AutoCloseable {
    final String issuer;
    final String authority;

    /** Who signs in next. */
    volatile String email = "";

    private final RSAKey key = new RSAKeyGenerator(2048).keyID("one").generate();
    private final HttpsServer server;
    private volatile String nonce = "";

    TestOidcProvider() throws Exception {
        Duration day = Duration.ofDays(1);
        MemberCredentials own = CertificateAuthority.createRoot(
                        UUID.randomUUID(), day, InstantSource.system(), new SecureRandom())
                .createMemberIssuer("members", day)
                .enrol("portal", "id", day, List.of("127.0.0.1"));
        authority = Pem.text(List.of(own.root()));
        server = HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(
                TlsMaterial.of(own, InstantSource.system()).sslContext(PeerIdentity.PRODUCTION_ROLES)));
        issuer = "https://127.0.0.1:" + server.getAddress().getPort();
        serve(
                "/.well-known",
                _ -> "{'issuer':'@','authorization_endpoint':'@/auth','token_endpoint':'@/token','jwks_uri':'@/keys'}"
                        .replace('\'', '"')
                        .replace("@", issuer));
        serve("/keys", _ -> new JWKSet(key).toString());
        serve("/auth", this::page);
        serve("/token", _ -> "{\"id_token\":\"" + token() + "\"}");
        server.start();
    }

    private void serve(String path, Function<HttpExchange, String> answer) {
        server.createContext(path, call -> {
            try (call) {
                byte[] body = answer.apply(call).getBytes(StandardCharsets.UTF_8);
                call.sendResponseHeaders(200, body.length);
                call.getResponseBody().write(body);
            }
        });
    }

    private String page(HttpExchange call) {
        nonce = asked(call, "nonce");
        call.getResponseHeaders().add("Content-Type", "text/html");
        return "<main><a href='%s?code=1&state=%s'>It is me</a></main>"
                .formatted(asked(call, "redirect_uri"), asked(call, "state"));
    }

    private static String asked(HttpExchange call, String field) {
        return call.getRequestURI().getQuery().replaceFirst(".*\\b" + field + "=([^&]*).*", "$1");
    }

    private String token() {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("one").build(),
                new JWTClaimsSet.Builder()
                        .issuer(issuer)
                        .audience("holdfast")
                        .subject(email)
                        .claim("exp", InstantSource.system().instant().getEpochSecond() + 600)
                        .claim("nonce", nonce)
                        .claim("email", email)
                        .claim("email_verified", true)
                        .build());
        try {
            token.sign(new RSASSASigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
        return token.serialize();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
