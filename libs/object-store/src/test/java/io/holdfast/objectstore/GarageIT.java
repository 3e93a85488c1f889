package io.holdfast.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketContractTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract on Garage, which returns version ids, keeps no versions, and ignores the condition of a put. */
class GarageIT extends BucketContractTest {
    private static S3Server server;

    @BeforeAll
    static void start(@TempDir Path temp) throws Exception {
        server = S3Server.garage(temp);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    protected Bucket open() throws IOException {
        return S3Server.OPENER.open(server.settings());
    }

    @Override
    protected boolean locks() {
        return false;
    }

    @Override
    protected boolean conditionalPuts() {
        return false;
    }

    @Test
    void aVersionIdThatAnEarlierReleaseKeptIsHarmless() throws IOException {
        create("packs/a", "abc");

        assertThat(read("packs/a", "kept", 0, 3)).isEqualTo("abc");
        assertThat(bucket.delete("packs/a", "kept")).isTrue();
        assertThat(list("")).isEmpty();
    }
}
