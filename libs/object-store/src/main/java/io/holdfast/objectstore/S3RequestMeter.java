package io.holdfast.objectstore;

import io.holdfast.chunk.bucket.Bucket;
import java.util.concurrent.atomic.AtomicLong;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;

/** Counts a client's requests, each attempt separately, as the server's bill does. Thread-safe. */
final class S3RequestMeter implements ExecutionInterceptor {
    private static final ExecutionAttribute<Boolean> ATTEMPTED = new ExecutionAttribute<>("holdfastTried");

    final AtomicLong bytesWritten = new AtomicLong();
    final AtomicLong bytesRead = new AtomicLong();

    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();

    @Override
    public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
        requests.incrementAndGet();
        if (attributes.getAttribute(ATTEMPTED) != null) {
            failures.incrementAndGet(); // the previous attempt failed
        }
        attributes.putAttribute(ATTEMPTED, true);
    }

    /** Counts a failed final attempt. An absent or locked object is not a failure. */
    void recordFailure() {
        failures.incrementAndGet();
    }

    Bucket.Traffic traffic() {
        return new Bucket.Traffic(requests.get(), failures.get(), bytesWritten.get(), bytesRead.get());
    }
}
