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
    private final RunContext context;
    private final Consumer<String> progress;
    private final Map<Workload, Generator> generators = new EnumMap<>(Workload.class);

    /** Why the run did not go as planned. Any of these makes the verdict unknown at best. */
    private final List<String> harnessErrors = new CopyOnWriteArrayList<>();

    private interface Phase {
        void run() throws OperationFailed, IOException, FaultUnavailable, InterruptedException;
    }

    ChaosRun(RunSpec spec, ClusterUnderTest cluster, History history, Consumer<String> progress) throws IOException {
        this.spec = spec;
        this.context = RunContext.of(cluster, history);
        this.progress = line -> progress.accept("%5.0f s  %s".formatted(history.elapsedMicros() / 1e6, line));
    }

    /** @param cleanUp whether to leave the cluster ready for another run */
    List<CheckResult> execute(boolean cleanUp) throws InterruptedException {
        ClientThreads monitors = new ClientThreads(spec.seed(), harnessErrors::add);
        ClientThreads clients = new ClientThreads(spec.seed(), harnessErrors::add);
        for (String machine : context.machines().all()) {
            monitors.start(new Generator.Client(
                    "monitor-" + machine,
                    NodeMonitor.POLL_INTERVAL,
                    _ -> context.monitor().poll(machine)));
        }
        runPhase(() -> injectFaults(clients));
        clients.stop();
        progress.accept("final reads");
        finalReads();
        if (cleanUp && harnessErrors.isEmpty()) {
            runPhase(context.resources()::deleteAll);
            runPhase(context.backups()::expireAll);
        }
        monitors.stop();
        generators.values().forEach(Generator::close);
        return runCheckers(context.history().operations());
    }

    private void injectFaults(ClientThreads clients)
            throws OperationFailed, IOException, FaultUnavailable, InterruptedException {
        context.operator().awaitRecovery(true);
        // An earlier run may have ended at DR.
        if (!context.operator().status().activeSite().equals(Site.LOCAL.word())) {
            var _ = context.operator().switchover(Site.LOCAL);
            context.operator().awaitRecovery(true);
        }
        List<Generator.Client> all = new ArrayList<>();
        for (Workload workload : spec.workloads()) {
            Generator generator = workload.generator(context);
            generators.put(workload, generator);
            all.addAll(generator.start());
        }
        all.forEach(clients::start);
        progress.accept(all.size() + " clients run");
        new Nemesis(context, progress).runSchedule(spec.faults(), spec.seed(), spec.duration());
        context.operator().awaitRecovery(false);
    }

    /** Makes the final reads, even on a cluster that has not recovered, since they may show why. */
    private void finalReads() throws InterruptedException {
        // Before the wait for replication, which does not count as part of an outage.
        finalReads(Workload.RECOVERY);
        if (harnessErrors.isEmpty()) {
            runPhase(() -> context.operator().awaitRecovery(true));
        }
        for (Workload workload : EnumSet.complementOf(EnumSet.of(Workload.RECOVERY))) {
            finalReads(workload);
        }
        runPhase(context.resources()::finalRead);
    }

    private void finalReads(Workload workload) throws InterruptedException {
        Generator generator = generators.get(workload);
        if (generator != null) {
            runPhase(generator::finalReads);
        }
    }

    private void runPhase(Phase phase) throws InterruptedException {
        try {
            phase.run();
        } catch (OperationFailed | FaultUnavailable e) {
            harnessErrors.add(String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            harnessErrors.add(e.toString());
        }
    }

    private List<CheckResult> runCheckers(List<Operation> history) {
        List<CheckResult> results = new ArrayList<>();
        spec.workloads().forEach(workload -> results.add(workload.check(history)));
        List<String> poolFaults = spec.faults().stream()
                .filter(choice -> choice.fault().needsPool())
                .flatMap(choice -> choice.expandPerTarget().stream())
                .map(Object::toString)
                .toList();
        if (!poolFaults.isEmpty()) {
            results.add(PoolTaskChecker.check(history, poolFaults));
        }
        results.add(RunChecker.checkFaults(history));
        results.add(RunChecker.checkLiveness(history));
        if (!harnessErrors.isEmpty()) {
            results.add(new CheckResult("harness", Verdict.UNKNOWN, "the run was cut short", harnessErrors));
        }
        return results;
    }
}
