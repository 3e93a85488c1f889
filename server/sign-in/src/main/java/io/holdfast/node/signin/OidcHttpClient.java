package io.holdfast.node.signin;

import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The HTTPS client for the single sign-on provider. Each answer is bounded in size and time; no redirect is followed. */
final class OidcHttpClient implements AutoCloseable {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_RESPONSE_BYTES = 256 << 10;

    private final HttpClient http;

    OidcHttpClient(SsoConfig provider) throws IOException {
        HttpClient.Builder client =
                new ProxyEnvironment(System.getenv()).clientOf(SsoConfig.parseHttpsUrl(provider.issuer()));
        if (!provider.authority().isEmpty()) {
            client.sslContext(sslContextTrusting(provider.authority()));
        }
        this.http = client.build();
    }

    private static SSLContext sslContextTrusting(String caPem) throws IOException {
        try {
            KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (X509Certificate certificate : Pem.certificates(caPem)) {
                anchors.setCertificateEntry("anchor" + anchors.size(), certificate);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(anchors);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("its CA certificate cannot be used: " + e.getMessage(), e);
        }
    }

    String get(String url) throws IOException {
        return send(HttpRequest.newBuilder(SsoConfig.parseHttpsUrl(url)));
    }

    String get(String url, String accessToken) throws IOException {
        if (!accessToken.matches("[!-~]+")) {
            throw new IOException("its access token is malformed");
        }
        return send(
                HttpRequest.newBuilder(SsoConfig.parseHttpsUrl(url)).header("Authorization", "Bearer " + accessToken));
    }

    /** Sends a request that Nimbus has built. Its own sender limits neither the size nor the total time of a response. */
    String post(HTTPRequest form) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(form.getURI());
        form.getHeaderMap().forEach((name, values) -> request.header(name, values.getFirst()));
        return send(request.POST(HttpRequest.BodyPublishers.ofString(form.getBody())));
    }

    private String send(HttpRequest.Builder request) throws IOException {
        try {
            HttpResponse<String> response = http.sendAsync(
                            request.header("Accept", "application/json").build(),
                            HttpResponse.BodyHandlers.limiting(
                                    HttpResponse.BodyHandlers.ofString(), MAX_RESPONSE_BYTES))
                    .get(REQUEST_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (response.statusCode() != 200) {
                throw new IOException("it answers HTTP %s at %s"
                        .formatted(response.statusCode(), response.uri().getPath()));
            }
            return response.body();
        } catch (ExecutionException e) {
            throw new IOException(
                    e.getCause() instanceof ConnectException
                            ? "it is unreachable"
                            : com.google.common.base.Throwables.getRootCause(e).getMessage(),
                    e);
        } catch (TimeoutException e) {
            throw new IOException("it has not answered for " + REQUEST_TIMEOUT.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is stopping", e);
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
