package io.holdfast.harness;

import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.harness.checker.CheckResult;
import io.holdfast.harness.checker.PoolTaskChecker;
import io.holdfast.harness.checker.RunChecker;
import io.holdfast.harness.checker.Verdict;
import io.holdfast.harness.cluster.ClusterUnderTest;
import io.holdfast.harness.cluster.NodeMonitor;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.fault.Nemesis;
import io.holdfast.harness.history.History;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.workload.Generator;
import io.holdfast.harness.workload.Workload;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** One run on a started cluster: workloads under faults, then heal, wait, final reads, and the checkers. */
final class ChaosRun {
    private final RunSpec spec;
    private final RunContext run;
    private final Consumer<String> progress;
    private final Map<Workload, Generator> generators = new EnumMap<>(Workload.class);

    /** Why the run did not go as planned. Any of these makes the verdict unknown at best. */
    private final List<String> interruptions = new CopyOnWriteArrayList<>();

    private interface Phase {
        void run() throws OperationFailed, IOException, FaultUnavailable, InterruptedException;
    }

    ChaosRun(RunSpec spec, ClusterUnderTest cluster, History history, Consumer<String> progress)
            throws IOException {
        this.spec = spec;
        this.run = RunContext.of(cluster, history);
        this.progress = line -> progress.accept("%5.0f s  %s".formatted(history.now() / 1e6, line));
    }

    /** @param cleanUp whether to leave the cluster ready for another run */
    List<CheckResult> play(boolean cleanUp) throws InterruptedException {
        ClientThreads monitors = new ClientThreads(spec.seed(), interruptions::add);
        ClientThreads clients = new ClientThreads(spec.seed(), interruptions::add);
        for (String machine : run.machines().all()) {
            monitors.start(
                    new Generator.Client(
                            "monitor-" + machine,
                            NodeMonitor.INTERVAL,
                            _ -> run.monitor().poll(machine)));
        }
        attempt(() -> injectFaults(clients));
        clients.stop();
        progress.accept("final reads");
        finalReads();
        if (cleanUp && interruptions.isEmpty()) {
            attempt(run.resources()::deleteAll);
            attempt(run.backups()::expireAll);
        }
        monitors.stop();
        generators.values().forEach(Generator::close);
        return check(run.history().operations());
    }

    private void injectFaults(ClientThreads clients)
            throws OperationFailed, IOException, FaultUnavailable, InterruptedException {
        run.operator().awaitRecovery(true);
        // An earlier run may have ended at DR.
        if (!run.operator().status().activeSite().equals(Site.LOCAL.word())) {
            var _ = run.operator().switchover(Site.LOCAL);
            run.operator().awaitRecovery(true);
        }
        List<Generator.Client> all = new ArrayList<>();
        for (Workload workload : spec.workloads()) {
            Generator generator = workload.generator(run);
            generators.put(workload, generator);
            all.addAll(generator.start());
        }
        all.forEach(clients::start);
        progress.accept(all.size() + " clients run");
        new Nemesis(run, progress).play(spec.faults(), spec.seed(), spec.duration());
        run.operator().awaitRecovery(false);
    }

    /** Makes the final reads, even on a cluster that has not recovered, since they may show why. */
    private void finalReads() throws InterruptedException {
        // Before the wait for replication, which does not count as part of an outage.
        finalReads(Workload.RECOVERY);
        if (interruptions.isEmpty()) {
            attempt(() -> run.operator().awaitRecovery(true));
        }
        for (Workload workload : EnumSet.complementOf(EnumSet.of(Workload.RECOVERY))) {
            finalReads(workload);
        }
        attempt(run.resources()::finalRead);
    }

    private void finalReads(Workload workload) throws InterruptedException {
        Generator generator = generators.get(workload);
        if (generator != null) {
            attempt(generator::finalReads);
        }
    }

    private void attempt(Phase phase) throws InterruptedException {
        try {
            phase.run();
        } catch (OperationFailed | FaultUnavailable e) {
            interruptions.add(String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            interruptions.add(e.toString());
        }
    }

    private List<CheckResult> check(List<Operation> history) {
        List<CheckResult> results = new ArrayList<>();
        spec.workloads().forEach(workload -> results.add(workload.check(history)));
        List<String> atTasks =
                spec.faults().stream()
                        .filter(choice -> choice.fault().needsPool())
                        .flatMap(choice -> choice.expanded().stream())
                        .map(Object::toString)
                        .toList();
        if (!atTasks.isEmpty()) {
            results.add(PoolTaskChecker.check(history, atTasks));
        }
        results.add(RunChecker.faults(history));
        results.add(RunChecker.liveness(history));
        if (!interruptions.isEmpty()) {
            results.add(
                    new CheckResult(
                            "harness", Verdict.UNKNOWN, "the run was cut short", interruptions));
        }
        return results;
    }
}
