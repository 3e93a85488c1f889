package io.holdfast.node.cli.browse;

import io.holdfast.node.cli.support.BucketOptions;
import io.holdfast.node.cli.support.CommandOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make a command read stores directly, without a cluster. */
final class StoreOptions {
    @Option(
            names = "--store",
            paramLabel = "DIR",
            description =
                    "Read this store or vault: a folder, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX, instead of asking a cluster. Nothing"
                            + " in it is changed. Repeat it for the disks of a pool.")
    private List<String> stores = List.of();

    @Mixin
    private BucketOptions bucket = new BucketOptions();

    boolean isGiven() {
        bucket.requireApplicable(stores);
        return !stores.isEmpty();
    }

    /** Reads the stores' indexes and the headers of their backups. */
    StoreBackups open(@Nullable Path mbr, CommandOutput output) throws IOException, InterruptedException {
        return new StoreBackups(stores, bucket, mbr, output);
    }
}
