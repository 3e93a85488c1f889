package io.holdfast.harness.cluster;

import io.holdfast.chaos.cluster.ClusterBackend.ProgramExit;
import io.holdfast.harness.history.History;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.node.api.HealthView;
import io.holdfast.standard.Epoch;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Records each node's health and each process's exits, and so knows which node is active. Thread-safe. */
public final class NodeMonitor {
    /** The pause between two polls of a machine. */
    public static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final ClusterUnderTest cluster;
    private final History history;
    private final Map<String, Operation> latestHealthByNode = new ConcurrentHashMap<>();
    private final Map<String, Integer> recordedExitCounts = new ConcurrentHashMap<>();

    NodeMonitor(ClusterUnderTest cluster, History history) {
        this.cluster = cluster;
        this.history = history;
        cluster.machines()
                .all()
                .forEach(machine ->
                        recordedExitCounts.put(machine, exitsOf(machine).size()));
    }

    private List<ProgramExit> exitsOf(String machine) {
        return cluster.machines().backend().exits(machine);
    }

    /** Polls a machine once. Each machine is polled by one thread. */
    public void poll(String machine) throws InterruptedException {
        List<ProgramExit> all = exitsOf(machine);
        for (ProgramExit exit : all.subList(recordedExitCounts.getOrDefault(machine, 0), all.size())) {
            history.invoke("monitor", OperationType.EXIT, machine, Map.of())
                    .complete(
                            Outcome.OK,
                            Map.of(
                                    "code",
                                    exit.exitCode(),
                                    "log",
                                    exit.log().getFileName().toString()));
        }
        recordedExitCounts.put(machine, all.size());
        if (cluster.machines().servers().contains(machine)) {
            latestHealthByNode.put(machine, queryHealth(machine));
        }
    }

    private Operation queryHealth(String node) throws InterruptedException {
        return history.invoke("monitor", OperationType.HEALTH, node, Map.of()).perform(TIMEOUT, () -> {
            HealthView health = cluster.api(node).health();
            return Map.of(
                    "site",
                    health.site(),
                    "role",
                    health.role(),
                    "epoch",
                    health.epoch(),
                    "writable",
                    health.writable());
        });
    }

    /** A node's answer to its last poll, if it gave one. */
    public Optional<Operation> health(String node) {
        return Optional.ofNullable(latestHealthByNode.get(node)).filter(Operation::isOk);
    }

    /**
     * Returns a writable node, preferring the highest epoch.
     *
     * @throws OperationFailed if no node is writable
     */
    public String activeNode() throws OperationFailed {
        return cluster.apiNodes().stream()
                .flatMap(node -> health(node).stream())
                .filter(health -> health.text("role").equals("ACTIVE") && health.flag("writable"))
                .max(Comparator.comparing(health -> Epoch.parse(health.text("epoch"))))
                .map(Operation::node)
                .orElseThrow(() -> OperationFailed.definite("no node is active"));
    }
}
