package io.holdfast.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers that answer otherwise than Amazon, and proxies. A {@link FaultProxy} plays them. */
@Tag("slow")
class S3DialectTest {
    @TempDir
    Path folder;

    private FaultProxy server;

    @BeforeEach
    void start() throws IOException {
        server = new FaultProxy(0);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private String address() {
        return "127.0.0.1:" + server.port();
    }

    private Bucket open(String endpoint, Map<String, String> environment, FaultProxy.Fault answers) throws IOException {
        server.next.addAll(Collections.nCopies(50, answers));
        return new S3BucketFactory(Duration.ofMillis(1), environment)
                .open(new BucketSettings(
                        BucketLocation.parse("s3://backups"),
                        Optional.of(URI.create(endpoint)),
                        "us-east-1",
                        Optional.of(Files.writeString(
                                folder.resolve("key"), S3Server.keyText(S3Server.ID, S3Server.SECRET))),
                        Optional.empty(),
                        Duration.ofHours(1),
                        0,
                        Duration.ofDays(90),
                        false));
    }

    private static String ok(String body) {
        return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    /** Lists generations and a plain marker, as Google does. */
    private Bucket google(boolean versioned, boolean truncated) throws IOException {
        return open("http://" + address(), Map.of(), (request, real) -> {
            if (request.contains("?versioning")) {
                return ok("<VersioningConfiguration>"
                        + (versioned ? "<Status>Suspended</Status>" : "")
                        + "</VersioningConfiguration>");
            } else if (request.contains("?object-lock")) {
                return FaultProxy.error(404, "ObjectLockConfigurationNotFound").answer(request, real);
            } else if (request.contains("prefix=")) {
                return ok(
                        "<ListBucketResult><IsTruncated>"
                                + truncated
                                + "</IsTruncated><NextMarker>a</NextMarker><Version><Key>a</Key><Generation>1</Generation><Size>1</Size><LastModified>2026-01-02T03:04:05Z</LastModified></Version></ListBucketResult>");
            }
            return ok("");
        });
    }

    @Test
    void versionsWithoutIdsAreRefused() throws IOException {
        try (Bucket bucket = google(true, false)) {
            assertThatThrownBy(bucket::probe).hasMessageContaining("never had versioning");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTruncatedPageWithoutAMarkerFailsTheListing(boolean versioned) throws IOException {
        try (Bucket bucket = google(versioned, true)) {
            assertThatThrownBy(() -> bucket.list("a", _ -> {})).hasMessageContaining("where the next page begins");
        }
    }

    @Test
    void httpsGoesThroughTheProxyWithItsLogin() throws IOException {
        List<String> requests = new CopyOnWriteArrayList<>();
        try (Bucket bucket =
                open("https://s3.invalid", Map.of("HTTPS_PROXY", "http://ada:p%40ss@" + address()), (request, _) -> {
                    requests.add(request);
                    return "HTTP/1.1 407 X\r\nProxy-Authenticate: Basic realm=\"x\"\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
                })) {
            assertThatThrownBy(bucket::probe).hasMessageContaining("through the proxy http://" + address());
        }
        assertThat(requests)
                .anyMatch(request -> request.startsWith("CONNECT s3.invalid:443")
                        && request.contains(Base64.getEncoder().encodeToString("ada:p@ss".getBytes(UTF_8))));
    }

    @ParameterizedTest
    @CsvSource({
        "a.example, '', true",
        "127.0.0.9, '', false",
        "a.example, 'b, .EXAMPLE', false",
        "a.example, ample, true",
        "a.example, *, false",
        "a.example:9000, a.example:9000, false",
        "10.1.2.3, 10.0.0.0/8, false",
        "11.1.2.3, 10.0.0.0/8, true"
    })
    void noProxyNamesTheServersThatAreReachedDirectly(String host, String noProxy, boolean proxied) throws IOException {
        assertThat(new ProxyEnvironment(Map.of("http_proxy", "proxy:3128", "NO_PROXY", noProxy))
                        .proxyFor(URI.create("https://" + host))
                        .isPresent())
                .isEqualTo(proxied);
    }

    @Test
    void aJdkClientTakesTheProxyOfItsServer() throws IOException {
        URI server = URI.create("https://hooks.example");
        var proxies = new ProxyEnvironment(Map.of("HTTPS_PROXY", "http://proxy:3128"));
        try (HttpClient client = proxies.clientOf(server).build()) {
            assertThat(client.proxy().orElseThrow().select(server))
                    .extracting(Proxy::address)
                    .containsExactly(InetSocketAddress.createUnresolved("proxy", 3128));
        }
    }
}
