package io.holdfast.objectstore;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.chunk.bucket.TrustedAuthorities;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Creates the S3 client for a bucket. It uses only widely supported features: unchunked bodies, Content-MD5 checksums, and
 * path-style addressing with a custom endpoint.
 */
public final class S3BucketFactory implements Bucket.Opener {
    /** With the backoff below, a call retries for five seconds on average and eleven at most. */
    private static final int MAX_ATTEMPTS = 7;

    private static final Duration INITIAL_RETRY_DELAY = Duration.ofMillis(200);
    private static final int MAX_BACKOFF_FACTOR = 20;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(30);

    /** Enough for four concurrent 8 MiB parts on a 1 Mbit/s link. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(5);

    private final Duration initialRetryDelay;
    private final ProxyEnvironment proxies;

    /** For the service loader. */
    public S3BucketFactory() {
        this(INITIAL_RETRY_DELAY);
    }

    S3BucketFactory(Duration initialRetryDelay) {
        this(initialRetryDelay, System.getenv());
    }

    S3BucketFactory(Duration initialRetryDelay, Map<String, String> environment) {
        this.proxies = new ProxyEnvironment(environment);
        this.initialRetryDelay = initialRetryDelay;
    }

    @Override
    public boolean supports(BucketLocation location) {
        return !location.isAzure();
    }

    @Override
    public Bucket open(BucketSettings settings) throws IOException {
        Apache5HttpClient.Builder http =
                Apache5HttpClient.builder().connectionTimeout(CONNECT_TIMEOUT).socketTimeout(SOCKET_TIMEOUT);
        Optional<ProxyEnvironment.HttpProxy> proxy = proxies.proxyFor(
                settings.endpoint().orElseGet(() -> URI.create("https://s3." + settings.region() + ".amazonaws.com")));
        // By itself, the SDK does not read HTTPS_PROXY.
        ProxyConfiguration.Builder route = ProxyConfiguration.builder().useEnvironmentVariableValues(false);
        proxy.ifPresent(via -> route.endpoint(URI.create(via.toString())));
        proxy.filter(via -> !via.user().isEmpty())
                .ifPresent(via -> route.username(via.user()).password(via.password()));
        http.proxyConfiguration(route.build());
        if (settings.authorities().isPresent()) {
            TrustManager[] trusted =
                    TrustedAuthorities.read(settings.authorities().get());
            http.tlsTrustManagersProvider(() -> trusted);
        }
        S3RequestMeter meter = new S3RequestMeter();
        AwsCredentialsProvider keys = settings.credentials()
                .<AwsCredentialsProvider>map(AccessKeyFile::new)
                .orElseGet(AmbientCredentials::provider);
        S3ClientBuilder client = S3Client.builder()
                .httpClientBuilder(http)
                .credentialsProvider(keys)
                .region(Region.of(settings.region()))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .addPlugin(LegacyMd5Plugin.create())
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .overrideConfiguration(all -> all.retryStrategy(retryStrategy())
                        .apiCallAttemptTimeout(ATTEMPT_TIMEOUT)
                        .addExecutionInterceptor(meter));
        settings.endpoint().ifPresent(uri -> client.endpointOverride(uri).forcePathStyle(true));
        return new S3Bucket(
                client.build(),
                settings,
                meter,
                proxy.map(via -> " through the proxy " + via).orElse(""));
    }

    /** Disables the SDK's circuit breaker, which after a burst of errors would let a single 5xx fail a restore. */
    private RetryStrategy retryStrategy() {
        BackoffStrategy pauses =
                BackoffStrategy.exponentialDelay(initialRetryDelay, initialRetryDelay.multipliedBy(MAX_BACKOFF_FACTOR));
        return AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(MAX_ATTEMPTS)
                .backoffStrategy(pauses)
                .throttlingBackoffStrategy(pauses)
                .circuitBreakerEnabled(false)
                .build();
    }
}
