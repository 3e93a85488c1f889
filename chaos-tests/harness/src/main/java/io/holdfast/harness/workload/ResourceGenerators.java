package io.holdfast.harness.workload;

import io.holdfast.harness.cluster.ResourceClient;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.workload.Generator.Client;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The clients of one workload on the resource DB. Each stays with one node, so that both sides of a partition are written to. All
 * of them contend for one key, and move on to the next before its history is too hard to check.
 */
final class ResourceGenerators {
    private static final int WRITES_PER_KEY = 30;

    /** Each write with an unknown outcome doubles the checker's search, so it counts as several. */
    private static final int UNKNOWN_WEIGHT = 3;

    private final RunContext context;
    private final ResourceClient resources;
    private final AtomicLong lastValue = new AtomicLong();
    private final AtomicLong weightedWriteCount = new AtomicLong();

    ResourceGenerators(RunContext context) {
        this.context = context;
        this.resources = context.resources();
    }

    private interface NodeStep {
        void run(String client, String node, RandomGenerator random) throws InterruptedException;
    }

    /** Returns clients that either write a register, or read and then compare-and-set it. */
    List<Client> registerClients() {
        return clients("register", 4, 6, (client, node, random) -> {
            String key = "register-" + weightedWriteCount.get() / WRITES_PER_KEY;
            if (random.nextBoolean()) {
                writeResource(client, node, key, nextValue(), ResourceClient.ANY_VERSION);
                return;
            }
            Operation read = resources.read(client, node, key);
            if (read.isOk()) {
                writeResource(client, node, key, nextValue(), read.number("version"));
            }
        });
    }

    /** Returns clients that append to a list by a read and a compare-and-set. */
    List<Client> appendClients() {
        return clients("append", 2, 2, (client, node, _) -> {
            String key = "list-" + weightedWriteCount.get() / WRITES_PER_KEY;
            Operation read = resources.read(client, node, key);
            if (read.isOk()) {
                String list = (read.text("value") + " " + nextValue()).strip();
                count(resources.replace(client, node, read, list));
            }
        });
    }

    /** Returns clients that create, change and delete keys, only a few times each, so that most writes decide a final value. */
    List<Client> editClients() {
        return clients("fork", 2, 2, (client, node, random) -> {
            String key = "edit-" + (weightedWriteCount.get() / 3 + random.nextInt(4));
            writeResource(client, node, key, random.nextInt(4) == 0 ? "" : nextValue(), ResourceClient.ANY_VERSION);
        });
    }

    private List<Client> clients(String workload, int minClients, int stepsPerSecond, NodeStep step) {
        List<String> nodes = context.cluster().apiNodes();
        int count = Math.max(minClients, nodes.size());
        Duration pause = Duration.ofSeconds(count).dividedBy(stepsPerSecond);
        return IntStream.range(0, count)
                .mapToObj(i -> {
                    String name = workload + "-" + i;
                    return new Client(name, pause, random -> step.run(name, nodes.get(i % nodes.size()), random));
                })
                .toList();
    }

    private String nextValue() {
        return Long.toString(lastValue.incrementAndGet());
    }

    private void writeResource(String client, String node, String key, String value, long expected)
            throws InterruptedException {
        count(resources.write(client, node, key, value, expected));
    }

    private void count(Operation write) {
        weightedWriteCount.addAndGet(
                switch (write.outcome()) {
                    case OK -> 1;
                    case UNKNOWN -> UNKNOWN_WEIGHT;
                    case FAILED -> 0;
                });
    }
}
