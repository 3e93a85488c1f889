package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.MemoryBucket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract, with a mover that is done after each seal: whatever is sealed is read from the bucket. */
class BucketPackBackendTest extends PackBackendContractTest {
    @TempDir
    Path folder;

    private final MemoryBucket memory = new MemoryBucket(InstantSource.system(), false);

    BucketSettings settings() throws IOException {
        return MemoryBucket.SETTINGS;
    }

    Bucket.Opener opener() {
        return _ -> memory;
    }

    @Override
    PackBackend open() throws IOException {
        if (BucketSettingsFile.read(folder).isEmpty()) {
            BucketSettingsFile.attach(folder, settings(), opener());
        }
        BucketPackBackend real = (BucketPackBackend)
                BucketSettingsFile.openBackend(folder, DiskIo.REAL, opener(), InstantSource.system());
        // No tail is old enough to be sealed, and the bucket has no locks: the log is not asked.
        BucketUploader mover = new BucketUploader(folder, DiskIo.REAL, real, null, null);
        InvocationHandler moving = (_, method, args) -> {
            try {
                return method.invoke(real, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            } finally {
                if (Set.of("seal", "keepOnly").contains(method.getName())) {
                    CompletableFuture.runAsync(() -> drain(mover)).join();
                }
            }
        };
        return (PackBackend)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {PackBackend.class}, moving);
    }

    static void drain(BucketUploader mover) {
        try {
            for (int round = 0; mover.runRound(1L << 40, 1L << 40); round++) {
                assertThat(round).as("rounds").isLessThan(100);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aSealedPackLeavesTheDiskAndASweptOneShrinksInTheBucket() throws IOException {
        write(1, "abcdefg");
        home.seal(1, new byte[1]);
        assertThat(Files.readAllBytes(folder.resolve("packs/0000000001.pack"))).containsOnly(0);
        home.keepOnly(1, List.of(new PackBackend.ByteRange(1, 2), new PackBackend.ByteRange(4, 6)));
        StringBuilder objects = new StringBuilder();
        try (Bucket bucket = opener().open(settings())) {
            bucket.list("packs/", item -> objects.append(item.key().endsWith(".pack") ? item.bytes() : "m"));
        }
        assertThat(objects).hasToString("m3");
    }
}
