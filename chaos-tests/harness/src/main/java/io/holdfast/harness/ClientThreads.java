package io.holdfast.harness;

import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.workload.Generator.Client;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs clients, each on its own thread and with its own random numbers, until they are stopped. */
final class ClientThreads {
    private final long seed;
    private final Consumer<String> onCrash;
    private final List<Thread> threads = new ArrayList<>();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** @param onCrash notified when a client ends because of a harness error */
    ClientThreads(long seed, Consumer<String> onCrash) {
        this.seed = seed;
        this.onCrash = onCrash;
    }

    void start(Client client) {
        threads.add(Thread.ofVirtual().name(client.name()).start(() -> {
            try {
                runUntilStopped(
                        client, new SplittableRandom(seed * 31 + client.name().hashCode()));
            } catch (IOException | InterruptedException | RuntimeException e) {
                onCrash.accept("Client " + client.name() + " crashed: " + e);
            }
        }));
    }

    private void runUntilStopped(Client client, SplittableRandom random) throws IOException, InterruptedException {
        long pause = client.pause().toMillis();
        do {
            try {
                client.step().run(random);
            } catch (OperationFailed skipped) {
                // No node is active; skip this step.
            }
        } while (!stopped.await(random.nextLong(pause / 2, pause * 3 / 2), TimeUnit.MILLISECONDS));
    }

    /** Lets each client finish its step, so that every invocation has its outcome. */
    void stop() throws InterruptedException {
        stopped.countDown();
        for (Thread thread : threads) {
            thread.join();
        }
    }
}
