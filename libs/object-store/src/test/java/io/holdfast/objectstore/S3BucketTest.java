package io.holdfast.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketContractTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The adapter and a real server, with {@link FaultProxy} between them. */
@Tag("slow")
@Tag("seldom")
class S3BucketTest extends BucketContractTest {
    private static S3Server server;

    @TempDir
    Path folder;

    private FaultProxy proxy;
    private Path key;

    @BeforeAll
    static void start(@TempDir Path temp) throws Exception {
        server = S3Server.proxy(temp);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    protected Bucket open() throws IOException {
        proxy = new FaultProxy(server.port);
        key = Files.writeString(folder.resolve("key"), S3Server.keyText(S3Server.ID, S3Server.SECRET));
        return S3Server.OPENER.open(S3Server.settings("backups", proxy.port(), key));
    }

    @AfterEach
    void calm() throws IOException {
        proxy.close();
    }

    @Override
    protected boolean locks() {
        return false;
    }

    /** It is not told as a loss, and nothing of the key is in it. */
    private static void assertFails(ThrowingCallable call, String why) {
        assertThatThrownBy(call)
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContaining(why)
                .hasMessageNotContaining("the-keys")
                .hasNoCause();
    }

    @Test
    void aShortStormIsSatOutAndALongOneIsTold() throws IOException {
        proxy.next.addAll(Collections.nCopies(3, FaultProxy.error(500, "InternalError")));
        proxy.next.addAll(Collections.nCopies(3, FaultProxy.error(503, "SlowDown")));
        String version = create("a", "abc");
        assertThat(bucket.traffic()).isEqualTo(new Bucket.Traffic(7, 6, 3, 0));
        proxy.next.addAll(Collections.nCopies(8, FaultProxy.error(503, "SlowDown")));
        assertFails(() -> read("a", version, 0, 3), "asks for fewer requests (503 SlowDown)");
        assertThat(proxy.next).as("seven tries").hasSize(1);
        assertThat(read("a", version, 0, 3)).isEqualTo("abc");
    }

    @Test
    void aPutWhoseAnswerIsLostCountsOnce() throws IOException {
        proxy.next.add((request, real) -> real.apply(request).substring(0, 0));
        assertThat(read("a", create("a", "abc"), 0, 3)).isEqualTo("abc");
    }

    @Test
    void bytesThatChangeOnTheirWayAreNotStored() throws IOException {
        proxy.next.addAll(Collections.nCopies(7, (request, real) -> real.apply(request.replace("\nabc", "\nabd"))));
        assertFails(() -> create("a", "abc"), "Could not write to s3://backups/");
        proxy.next.clear();
        assertThat(list("")).isEmpty();
    }

    @Test
    void anAnswerThatBreaksOffOrHasAnotherRangeIsAskedForAgain() throws IOException {
        String version = create("a", "abcdef");
        proxy.next.add((request, real) -> real.apply(request).replaceFirst("d$", ""));
        proxy.next.add((_, _) -> "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nab");
        assertThat(read("a", version, 1, 3)).isEqualTo("bcd");
    }

    @Test
    void aServerThatIgnoresConditionsIsFoundOut() throws IOException {
        FaultProxy.Fault passes = (request, real) -> real.apply(request);
        proxy.next.addAll(Collections.nCopies(2, passes));
        proxy.next.add((_, _) -> "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
        assertThat(bucket.probe().conditionalPuts()).isFalse();
    }

    @Test
    void aKeyThatEndsIsToldAndANewOneCountsAtOnce() throws IOException {
        String version = create("a", "abc");
        proxy.next.add(FaultProxy.error(400, "ExpiredToken"));
        assertThat(read("a", version, 0, 3)).as("the key is read again").isEqualTo("abc");
        proxy.next.addAll(Collections.nCopies(7, FaultProxy.error(400, "ExpiredToken")));
        assertFails(() -> read("a", version, 0, 3), "the key in " + key + " has expired");
        proxy.next.clear();
        Files.writeString(key, S3Server.keyText(S3Server.ID, "the-keys-other"));
        assertFails(() -> read("a", version, 0, 3), "the secret of the key in " + key + " is wrong");
        Files.writeString(key, S3Server.SECRET);
        assertFails(() -> read("a", version, 0, 3), "it needs the lines");
        Files.delete(key);
        assertFails(() -> read("a", version, 0, 3), "there is no such file");
        Files.writeString(key, S3Server.keyText(S3Server.ID, S3Server.SECRET));
        assertThat(read("a", version, 0, 3)).isEqualTo("abc");
    }

    @Test
    void aWrongBucketOrADeadServerIsNoLostObject() throws IOException {
        try (Bucket wrong = S3Server.OPENER.open(S3Server.settings("bakups", server.port, key));
                Bucket dead = S3Server.OPENER.open(S3Server.settings("backups", S3Server.freePort(), key))) {
            assertFails(() -> wrong.read("a", Bucket.LATEST_VERSION, 0, 1), "has no bucket bakups");
            assertFails(() -> dead.read("a", Bucket.LATEST_VERSION, 0, 1), "nothing answers at http://127.0.0.1:");
        }
    }
}
