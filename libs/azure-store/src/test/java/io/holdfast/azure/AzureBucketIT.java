package io.holdfast.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.bucket.Azurite;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketContractTest;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract of a bucket, on Azurite. */
class AzureBucketIT extends BucketContractTest {
    private static Azurite server;

    @TempDir
    Path temp;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        server = new Azurite(folder);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private Bucket open(String location, URI endpoint) throws IOException {
        return new AzureBucketFactory(Duration.ofMillis(1))
                .open(new BucketSettings(
                        BucketLocation.parse(location),
                        Optional.of(endpoint),
                        "us-east-1",
                        Optional.of(useKey(server.accountKey())),
                        Optional.empty(),
                        Duration.ofMinutes(5),
                        0,
                        Duration.ofDays(90),
                        true));
    }

    private Path useKey(String text) throws IOException {
        return Files.writeString(temp.resolve("key"), text);
    }

    @Override
    protected Bucket open() throws IOException {
        return open(Azurite.CONTAINER + "/" + UUID.randomUUID(), server.endpoint());
    }

    @Override
    protected boolean locks() {
        return false;
    }

    @Test
    void aNewKeyCountsAtOnce() throws Exception {
        String readOnly = server.signature("rl");
        useKey(readOnly);
        assertThatThrownBy(bucket::probe)
                .hasMessageContainingAll("Could not write to azure://acme/backups", "403", "/key")
                .hasMessageNotContaining("sig=")
                .hasNoCause();
        useKey("A".repeat(86) + "==");
        assertThatThrownBy(() -> list("")).hasMessageContaining("is wrong");

        useKey("https://acme.blob.core.windows.net/backups?" + server.signature("rwdlc"));

        assertThat(bucket.probe().conditionalPuts()).isTrue();
        assertThat(bucket.traffic().failures()).isEqualTo(2);
    }

    @Test
    void aMissingContainerKeyOrServerIsNoMissingObject() throws Exception {
        try (Bucket other = open("azure://acme/absent", server.endpoint())) {
            assertThatThrownBy(() -> other.read("a", Bucket.LATEST_VERSION, 0, 1))
                    .isNotInstanceOf(NoSuchFileException.class)
                    .hasMessageContaining("has no container absent");
            assertThatThrownBy(() -> other.delete("a", Bucket.LATEST_VERSION)).hasMessageContaining("has no container");
        }
        int closed;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            closed = socket.getLocalPort();
        }
        try (Bucket other = open(Azurite.CONTAINER, URI.create("http://127.0.0.1:" + closed))) {
            assertThatThrownBy(() -> other.read("a", Bucket.LATEST_VERSION, 0, 1))
                    .hasMessageContaining("nothing answers");
            assertThat(other.traffic().requests()).isEqualTo(7);
        }
        Files.delete(temp.resolve("key"));
        assertThatThrownBy(() -> read("a", Bucket.LATEST_VERSION, 0, 1))
                .isNotInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("the key cannot be read");
    }
}
