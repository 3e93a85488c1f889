package io.holdfast.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class AzureProxyTest {
    @TempDir
    Path folder;

    private Bucket through(String proxy) throws IOException {
        BucketSettings settings = new BucketSettings(
                BucketLocation.parse("azure://acme/backups"),
                Optional.of(URI.create("http://acme.invalid")),
                "us-east-1",
                Optional.of(Files.writeString(folder.resolve("key"), "A".repeat(86) + "==")),
                Optional.empty(),
                Duration.ofHours(1),
                0,
                Duration.ofDays(90),
                false);
        return new AzureBucket(
                new AzureConnection(settings, Duration.ofMillis(1), new ProxyEnvironment(Map.of("HTTP_PROXY", proxy))),
                settings.location());
    }

    @Test
    void requestsGoThroughTheProxy() throws IOException {
        List<String> requests = new CopyOnWriteArrayList<>();
        HttpServer proxy = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        proxy.createContext("/", request -> {
            requests.add(request.getRequestURI().toString());
            request.sendResponseHeaders(202, -1);
            request.close();
        });
        proxy.start();
        try (Bucket bucket = through("127.0.0.1:" + proxy.getAddress().getPort())) {
            assertThat(bucket.delete("a", Bucket.LATEST_VERSION)).isTrue();
        } finally {
            proxy.stop(0);
        }
        assertThat(requests).containsExactly("http://acme.invalid/backups/a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://ada:sesame@127.0.0.1:1", "socks5://ada:sesame@127.0.0.1:1"})
    void aProxyThatCannotBeUsedIsRefusedWithoutItsPassword(String proxy) {
        assertThatThrownBy(() -> through(proxy))
                .hasMessageContaining("NO_PROXY")
                .hasMessageNotContaining("sesame");
    }
}
