package io.holdfast.node.cli.support;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.BucketRecovery;
import io.holdfast.node.init.ClusterFolderLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A folder through which a store or a vault is read. For a bucket it is temporary, and has only the indexes.
 *
 * @param bucket where the frames are, if the folder was fetched
 * @param problems what that fetch has skipped
 */
public record StoreFolder(Path path, Optional<BucketSource> bucket, List<String> problems) implements Closeable {
    /** A bucket, without the objects that were written after a time. */
    public record BucketSource(BucketSettings settings, Instant asOf) {
        public BucketRecovery.Result fetchInto(Path folder) throws IOException, InterruptedException {
            return BucketRecovery.fetchInto(folder, settings, asOf, Bucket.Opener.INSTALLED);
        }
    }

    /** @param location a folder, or a {@link BucketLocation} */
    public static StoreFolder open(String location, BucketOptions options) throws IOException, InterruptedException {
        Optional<BucketSource> bucket = options.source(location);
        if (bucket.isEmpty()) {
            return new StoreFolder(Path.of(location), bucket, List.of());
        }
        Path folder = Files.createTempDirectory("holdfast-store-");
        try {
            return new StoreFolder(
                    folder, bucket, bucket.get().fetchInto(folder).problems());
        } catch (IOException | InterruptedException | RuntimeException e) {
            ClusterFolderLayout.deleteRecursively(folder);
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        if (bucket.isPresent()) {
            ClusterFolderLayout.deleteRecursively(path);
        }
    }
}
