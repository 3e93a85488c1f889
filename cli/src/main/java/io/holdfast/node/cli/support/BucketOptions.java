package io.holdfast.node.cli.support;

import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.standard.BucketLocation;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to reach a bucket. */
public final class BucketOptions {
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

    @Option(
            names = "--as-of",
            paramLabel = "TIME",
            description =
                    "For a bucket: ignore objects written after this time, e.g. with a stolen key: 2d (ago), or '2026-12-19 14:30'.")
    private @Nullable String asOf;

    /** Empty if the location is a folder. */
    Optional<StoreFolder.BucketSource> source(String location) {
        if (BucketLocation.isLocation(location)) {
            return Optional.of(new StoreFolder.BucketSource(
                    settings(location),
                    asOf == null ? Instant.MAX : TimeOptions.parse(asOf, Instant.now(), ZoneId.systemDefault())));
        }
        return Optional.empty();
    }

    /** Refuses {@code --as-of} without a bucket, since the user would trust what it has not filtered. */
    public void requireApplicable(List<String> locations) {
        if (asOf != null && locations.stream().noneMatch(BucketLocation::isLocation)) {
            throw CliException.usage("--as-of needs a bucket as --store.", "Omit it.");
        }
    }

    private BucketSettings settings(String location) {
        return BucketSettings.forAccess(
                BucketLocation.parse(location),
                Optional.ofNullable(endpoint),
                region,
                Optional.ofNullable(credentials).map(Path::toAbsolutePath),
                Optional.ofNullable(caFile).map(Path::toAbsolutePath));
    }
}
