package io.holdfast.node.cli.browse;

import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.standard.BucketLocation;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to reach a bucket. */
final class BucketOptions {
    @Option(
            names = "--endpoint",
            paramLabel = "URL",
            description = "For a bucket: the server, as in https://s3.example.com. Default: Amazon's or Microsoft's.")
    private @Nullable String endpoint;

    @Option(names = "--region", paramLabel = "NAME", description = "For s3://: the region. Default: us-east-1.")
    private String region = "us-east-1";

    @Option(
            names = "--credentials",
            paramLabel = "FILE",
            description =
                    "For s3://: a file with the lines aws_access_key_id = ID and aws_secret_access_key = SECRET."
                            + " Default: the environment, or the machine's role. For azure://: a file with the account's key or a shared access signature.")
    private @Nullable Path credentials;

    @Option(names = "--ca", paramLabel = "FILE", description = "For a bucket: the certificates to trust, as PEM.")
    private @Nullable Path caFile;

    /** Returns the settings for read-only access to a bucket. */
    BucketSettings settings(String location) {
        return BucketSettings.forAccess(
                BucketLocation.parse(location),
                Optional.ofNullable(endpoint),
                region,
                Optional.ofNullable(credentials).map(Path::toAbsolutePath),
                Optional.ofNullable(caFile).map(Path::toAbsolutePath));
    }
}
