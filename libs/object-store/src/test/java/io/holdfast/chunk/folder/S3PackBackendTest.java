package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.objectstore.S3Server;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The contract of a home of packs, at a real S3 server. */
@Tag("slow")
class S3PackBackendTest extends BucketPackBackendTest {
    private static S3Server server;

    private final BucketSettings settings = server.settings();

    @BeforeAll
    static void start(@TempDir Path temp) throws Exception {
        server = S3Server.proxy(temp);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    BucketSettings settings() {
        return settings;
    }

    @Override
    Bucket.Opener opener() {
        return S3Server.OPENER;
    }
}
