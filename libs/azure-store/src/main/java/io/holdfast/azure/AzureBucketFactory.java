package io.holdfast.azure;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.standard.BucketLocation;
import java.io.IOException;
import java.time.Duration;

/** Opens containers of Azure Blob Storage. Loading this class loads none of the SDK. */
public final class AzureBucketFactory implements Bucket.Opener {
    private final Duration firstPause;

    /** For the service loader. */
    public AzureBucketFactory() {
        this(Duration.ofMillis(200));
    }

    public AzureBucketFactory(Duration firstPause) {
        this.firstPause = firstPause;
    }

    @Override
    public boolean opens(BucketLocation location) {
        return location.isAzure();
    }

    @Override
    public Bucket open(BucketSettings settings) throws IOException {
        return new AzureBucket(
                new AzureConnection(settings, firstPause, new ProxyEnvironment(System.getenv())),
                settings.location());
    }
}
