package io.holdfast.chunk.bucket;

import java.io.IOException;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

/** The fake behaves as the servers do that the other tests of the contract ask. */
class MemoryBucketTest extends BucketContractTest {
    @Override
    protected Bucket open() {
        return new MemoryBucket(InstantSource.system(), true);
    }

    @Override
    protected boolean locks() {
        return true;
    }

    @Test
    void locksHold() throws IOException {
        aLockKeepsItsVersionAndNeverGetsShorter();
    }
}
