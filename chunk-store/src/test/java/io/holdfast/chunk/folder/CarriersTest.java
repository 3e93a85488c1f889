package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.chunk.StoreException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CarriersTest {
    private volatile boolean answered;

    /** Keeps its carrier, as a read does. */
    private void disk() {
        while (!answered) {
            Thread.onSpinWait();
        }
    }

    @Test
    void virtualThreadsRunHoweverManyWaitForADisk() throws InterruptedException {
        assumeTrue(Carriers.ALL > 1, "one carrier cannot be shared");
        assertAllBegin(() -> Carriers.lendTo(this::disk));
    }

    @Test
    void andHoweverManyLookIntoAnIndexOnADisk() throws InterruptedException {
        assertAllBegin(() -> {
            while (!answered) {
                Carriers.giveWayAfter(TimeUnit.MILLISECONDS.toNanos(8));
            }
        });
    }

    /** Else a client could time a read of its manifest, and see that a guess has taken a seek. */
    @Test
    void noReadQueuesBehindThoseThatAreAside() throws Exception {
        CountDownLatch begun = new CountDownLatch(Carriers.ALL);
        CompletableFuture<byte[]> seek = new CompletableFuture<>();
        PackHome.Checked slow =
                () -> {
                    assertThatCode(() ->
                                    Carriers.lendTo(() -> {
                                        begun.countDown();
                                        var _ = seek.join();
                                    }))
                            .doesNotThrowAnyException();
                    throw new StoreException.Missing("not there");
                };
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<byte[]> last = null;
            try {
                for (int i = 0; i < Carriers.ALL; i++) {
                    last = threads.submit(() -> Carriers.aside(slow));
                }
                assertThat(begun.await(60, TimeUnit.SECONDS)).isTrue();
                Future<Boolean> manifest =
                        threads.submit(() -> {
                            Carriers.lendTo(() -> {});
                            return true;
                        });
                assertThat(manifest.get(60, TimeUnit.SECONDS)).isTrue();
            } finally {
                seek.complete(new byte[0]);
            }
            assertThatThrownBy(Objects.requireNonNull(last)::get)
                    .hasCauseInstanceOf(StoreException.Missing.class);
        }
    }

    private void assertAllBegin(Carriers.Read untilAnswered) throws InterruptedException {
        int readers = 4 * Carriers.ALL;
        CountDownLatch begun = new CountDownLatch(readers);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < readers; i++) {
                var _ =
                        threads.submit(() -> {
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
