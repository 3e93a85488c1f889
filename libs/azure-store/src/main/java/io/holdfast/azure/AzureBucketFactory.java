package io.holdfast.azure;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.time.Duration;

/** Opens containers of Azure Blob Storage. Loading this class loads none of the SDK. */
public final class AzureBucketFactory implements Bucket.Opener {
    private final Duration initialRetryDelay;

    /** For the service loader. */
    public AzureBucketFactory() {
        this(Duration.ofMillis(200));
    }

    public AzureBucketFactory(Duration initialRetryDelay) {
        this.initialRetryDelay = initialRetryDelay;
    }

    @Override
    public boolean supports(BucketLocation location) {
        return location.isAzure();
    }

    @Override
    public Bucket open(BucketSettings settings) throws IOException {
        return new AzureBucket(
                new AzureConnection(settings, initialRetryDelay, new ProxyEnvironment(System.getenv())),
                settings.location());
    }
}
