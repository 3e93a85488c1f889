package io.holdfast.azure;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpPipelineNextPolicy;
import com.azure.core.http.HttpPipelineNextSyncPolicy;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.core.util.Configuration;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.chunk.bucket.TrustedAuthorities;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Provides the SDK client for one container, rebuilt when the key file changes. Never queries a metadata service for
 * credentials. Thread-safe.
 */
final class AzureConnection {
    private static final int MAX_ATTEMPTS = 7;
    private static final int MAX_BACKOFF_FACTOR = 20;

    /** Enough for four concurrent 8 MiB blocks on a 1 Mbit/s link. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(5);

    /** Includes retries. */
    final AtomicLong requests = new AtomicLong();

    final AtomicLong failures = new AtomicLong();

    private final BucketSettings settings;
    private final Path keyFile;
    private final Duration initialRetryDelay;
    private final HttpClient http;
    private final String server;
    private final Optional<ProxyEnvironment.HttpProxy> proxy;
    private @Nullable AzureKey key;
    private @Nullable BlobContainerClient container;

    AzureConnection(BucketSettings settings, Duration initialRetryDelay, ProxyEnvironment proxies) throws IOException {
        this.settings = settings;
        this.initialRetryDelay = initialRetryDelay;
        this.keyFile = settings.credentials()
                .orElseThrow(() -> new IOException(
                        "Azure needs --credentials FILE, with the account's key or a shared access signature"));
        String account = settings.location().account();
        // An emulator takes the account in the path instead of the host name.
        this.server = settings.endpoint()
                .map(uri -> uri.resolve(uri.getHost().matches("localhost|[0-9.]+|\\[.*") ? "/" + account : "/")
                        .toString())
                .orElse("https://" + account + ".blob.core.windows.net");
        java.net.http.HttpClient.Builder jdk = proxies.clientOf(URI.create(server));
        this.proxy = proxies.proxyFor(URI.create(server));
        if (settings.authorities().isPresent()) {
            try {
                SSLContext tls = SSLContext.getInstance("TLS");
                tls.init(null, TrustedAuthorities.read(settings.authorities().get()), null);
                jdk.sslContext(tls);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        }
        this.http = new JdkHttpClientBuilder(jdk)
                .configuration(Configuration.NONE)
                .connectionTimeout(Duration.ofSeconds(5))
                .readTimeout(Duration.ofSeconds(30))
                .responseTimeout(ATTEMPT_TIMEOUT) // includes the upload time
                .build();
    }

    synchronized BlobContainerClient container() throws IOException {
        AzureKey now = AzureKey.read(keyFile);
        if (!now.equals(key)) {
            BlobServiceClientBuilder builder = new BlobServiceClientBuilder()
                    .endpoint(server)
                    .serviceVersion(BlobServiceVersion.V2023_11_03)
                    .httpClient(http)
                    .addPolicy(new Meter())
                    .retryOptions(new RequestRetryOptions(
                            RetryPolicyType.EXPONENTIAL,
                            MAX_ATTEMPTS,
                            ATTEMPT_TIMEOUT,
                            initialRetryDelay,
                            initialRetryDelay.multipliedBy(MAX_BACKOFF_FACTOR),
                            null));
            container = (now.isSignature()
                            ? builder.sasToken(now.secret())
                            : builder.credential(new StorageSharedKeyCredential(
                                    settings.location().account(), now.secret())))
                    .buildClient()
                    .getBlobContainerClient(settings.location().bucket());
            key = now;
        }
        return Objects.requireNonNull(container);
    }

    /** Counts requests in both SDK pipelines: downloads use the asynchronous one, all else the synchronous one. */
    private final class Meter implements HttpPipelinePolicy {
        @Override
        public Mono<HttpResponse> process(HttpPipelineCallContext call, HttpPipelineNextPolicy next) {
            return next.process().doOnNext(this::count).doOnError(_ -> count(null));
        }

        @Override
        public HttpResponse processSync(HttpPipelineCallContext call, HttpPipelineNextSyncPolicy next) {
            HttpResponse response = null;
            try {
                response = next.processSync();
                return response;
            } finally {
                count(response);
            }
        }

        private void count(@Nullable HttpResponse response) {
            requests.incrementAndGet();
            if (response == null || response.getStatusCode() >= 500 || response.getStatusCode() == 403) {
                failures.incrementAndGet();
            }
        }
    }

    /** The error code of an answer; empty if it has none. */
    static String errorCode(BlobStorageException answer) {
        String code = String.valueOf(answer.getErrorCode());
        return answer.getErrorCode() != null && code.matches("[A-Za-z0-9]{1,60}") ? code : "";
    }

    /** Explains a failed call. Quotes only the status and error code of a response, as the rest may contain the signature. */
    String explain(RuntimeException e) {
        if (e instanceof BlobStorageException answer) {
            return "%s (%s)"
                    .formatted(explainResponse(answer), (answer.getStatusCode() + " " + errorCode(answer)).strip());
        }
        String why = "the connection to " + server + " breaks, or its answer is not Azure's";
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            why = switch (cause) {
                case UnresolvedAddressException _ -> "no host has the name of " + server;
                case ConnectException _ -> "nothing answers at " + server;
                case HttpTimeoutException _, TimeoutException _ -> server + " does not answer in time";
                case CertificateException _ ->
                    "the certificate of %s is not trusted, has expired, or is for another name; --ca adds a private CA"
                            .formatted(server);
                default -> why;
            };
        }
        return why + proxy.map(via -> " (through the proxy " + via + ")").orElse("");
    }

    private String explainResponse(BlobStorageException answer) {
        return switch (errorCode(answer)) {
            case "ContainerNotFound" ->
                server + " has no container " + settings.location().bucket();
            case "BlobArchived" -> "the blob is in the archive tier, and must be rehydrated";
            case "BlobImmutableDueToPolicy" ->
                "the container has an immutability policy, with which Holdfast cannot work";
            case "Md5Mismatch" -> "the bytes were changed on their way to " + server;
            case "ServerBusy" -> server + " asks for fewer requests";
            default ->
                answer.getStatusCode() == 401 || answer.getStatusCode() == 403
                        ? "the key in %s is wrong or has expired, or may not read, write, delete and list from this machine"
                                .formatted(keyFile)
                        : server + (answer.getStatusCode() >= 500 ? " fails" : " refuses");
        };
    }
}
