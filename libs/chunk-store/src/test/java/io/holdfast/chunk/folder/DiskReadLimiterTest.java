package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DiskReadLimiterTest {
    private volatile boolean answered;

    /** Keeps its carrier, as a read does. */
    private void disk() {
        while (!answered) {
            Thread.onSpinWait();
        }
    }

    @Test
    void virtualThreadsRunHoweverManyWaitForADisk() throws InterruptedException {
        assumeTrue(DiskReadLimiter.CARRIER_THREADS > 1, "one carrier cannot be shared");
        assertAllBegin(() -> DiskReadLimiter.runWithPermit(this::disk));
    }

    @Test
    void virtualThreadsRunHoweverManyReadAnIndexOnDisk() throws InterruptedException {
        assertAllBegin(() -> {
            while (!answered) {
                DiskReadLimiter.yieldIfSlow(TimeUnit.MILLISECONDS.toNanos(8));
            }
        });
    }

    private void assertAllBegin(DiskReadLimiter.Read untilAnswered) throws InterruptedException {
        int readers = 4 * DiskReadLimiter.CARRIER_THREADS;
        CountDownLatch begun = new CountDownLatch(readers);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < readers; i++) {
                var _ = threads.submit(() -> {
                    begun.countDown();
                    untilAnswered.run();
                    return true;
                });
            }
            boolean allHaveRun = begun.await(60, TimeUnit.SECONDS);
            answered = true;
            assertThat(allHaveRun).isTrue();
        }
    }
}
