package io.holdfast.harness.fault;

import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.RunningTask;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.PoolProbe;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.harness.history.EnumNames;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.node.api.VerificationView;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Kills or partitions a pool member while a task runs on it. A kill counts as a hit if the member's last status showed the
 * task; a partition, if its first status afterwards does. One instance serves one run.
 */
final class PoolTaskFaults {
    private static final String CLIENT_NAME = "nemesis";
    private static final int MAX_ATTEMPTS = 4;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
    private static final Duration COMPLETION_TIMEOUT = Duration.ofMinutes(8);

    /** Enough data that one member's third of it takes three seconds to scrub. */
    private static final int BALLAST_BACKUPS = 3;

    private static final int BALLAST_BYTES = 24 << 20;

    private final RunContext context;
    private final List<String> ballastBackups = new ArrayList<>();

    PoolTaskFaults(RunContext context) {
        this.context = context;
    }

    Injection inject(Fault fault, String kind, Targets targets)
            throws OperationFailed, IOException, FaultUnavailable, InterruptedException {
        Epoch epoch = Epoch.parse(targets.status().epoch());
        if (targets.activeSite() != Site.LOCAL) {
            var _ = context.operator().switchover(Site.LOCAL);
            context.operator().awaitRecovery(true);
            epoch = Epoch.parse(context.operator().status().epoch());
        }
        while (ballastBackups.size() < BALLAST_BACKUPS) {
            ballastBackups.add(context.backups()
                    .createProtectedBackup(
                            CLIENT_NAME, BALLAST_BYTES, targets.random().nextLong() ^ System.nanoTime()));
        }
        List<String> storages = Targets.except(members(), context.cluster().apiNodes());
        List<String> victims = targets.pickOne(storages);
        String victim = victims.getFirst();
        try (PoolProbe probe = new PoolProbe(context.cluster(), epoch)) {
            awaitGrid(probe, members());
            for (int attempt = 1; ; attempt++) {
                PoolTask task = PoolTask.of(
                        kind,
                        context,
                        probe,
                        victim,
                        Targets.except(storages, victims).getFirst());
                task.start();
                Optional<RunningTask> hit = injectDuringTask(fault, kind, probe, victim, targets);
                Instant interrupted = Instant.now();
                if (hit.isPresent()) {
                    awaitGrid(probe, Targets.except(members(), victims));
                }
                heal(fault, victims);
                if (hit.isPresent() || attempt == MAX_ATTEMPTS) {
                    recordCompletion(fault, kind, victim, hit.isPresent(), probe, task, interrupted);
                    String evidence = hit.map(running -> "its %s was at %d of %d, and the grid dropped it"
                                    .formatted(kind, running.getDone(), running.getTotal()))
                            .orElse("");
                    return new Injection(victims, () -> evidence);
                }
                context.operator().awaitRecovery(false);
            }
        }
    }

    private List<String> members() {
        return context.machines().servers(Site.LOCAL);
    }

    /** Waits until the task is in its first half, and injects the fault. @return the task, if it was still running */
    private Optional<RunningTask> injectDuringTask(
            Fault fault, String kind, PoolProbe probe, String victim, Targets targets)
            throws IOException, InterruptedException {
        AtomicReference<Optional<RunningTask>> last = new AtomicReference<>(Optional.empty());
        Thread watcher = Thread.ofPlatform().daemon().start(() -> pollTask(probe, victim, kind, last));
        try {
            long end = System.nanoTime()
                    + (kind.equals("verify") ? Duration.ofSeconds(15) : SiteOperator.RECOVERY_TIMEOUT).toNanos();
            while (last.get().filter(PoolTaskFaults::hasWorkLeft).isEmpty() && System.nanoTime() < end) {
                Thread.sleep(1);
            }
            if (fault == Fault.TASK_KILL) {
                context.backend().kill(List.of(victim));
            } else {
                // Pause first: a verification could finish while the partition is being set up.
                context.backend().pause(List.of(victim));
            }
        } finally {
            watcher.interrupt();
            watcher.join();
        }
        return fault == Fault.TASK_KILL ? last.get() : isolateAndResume(kind, probe, victim, targets);
    }

    /**
     * Partitions a paused member from the others, and resumes it.
     *
     * @return the task, if the member's first status afterwards shows it
     */
    private Optional<RunningTask> isolateAndResume(String kind, PoolProbe probe, String victim, Targets targets)
            throws IOException, InterruptedException {
        FutureTask<GridStanding> answer = new FutureTask<>(() -> probe.gridStatus(victim));
        try {
            context.backend().partition(List.of(victim), targets.allExcept(List.of(victim)));
            Thread.ofPlatform().daemon().start(answer);
        } finally {
            context.backend().resume(List.of(victim));
        }
        try {
            return findRunningTask(answer.get(), kind);
        } catch (ExecutionException _) {
            return Optional.empty();
        }
    }

    /** A mark is hit while it waits for the other members, before it knows its total. */
    private static boolean hasWorkLeft(RunningTask task) {
        return (task.getTotal() > 0 || task.getKind().equals("mark")) && 2 * task.getDone() <= task.getTotal();
    }

    private static void pollTask(
            PoolProbe probe, String member, String kind, AtomicReference<Optional<RunningTask>> last) {
        while (true) {
            try {
                last.set(findRunningTask(probe.gridStatus(member), kind));
            } catch (OperationFailed _) {
                // Keep the member's last status.
            }
            try {
                Thread.sleep(POLL_INTERVAL);
            } catch (InterruptedException _) {
                return;
            }
        }
    }

    private static Optional<RunningTask> findRunningTask(GridStanding grid, String kind) {
        return grid.getTasksList().stream()
                .filter(task -> task.getKind().equals(kind))
                .findFirst();
    }

    private void heal(Fault fault, List<String> victims) throws IOException {
        var _ = context.backend().heal();
        if (fault == Fault.TASK_KILL) {
            context.backend().start(victims);
        }
    }

    /** Waits until these members, and no others, are in the grid of each of them. */
    private void awaitGrid(PoolProbe probe, List<String> members)
            throws OperationFailed, IOException, InterruptedException {
        Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            for (String member : members) {
                List<String> present = probe.gridStatus(member).getMembersList();
                Await.require(
                        present.size() == members.size() && present.containsAll(members),
                        "the grid of " + member + " has " + present + ", not " + members);
            }
            return true;
        });
    }

    private void recordCompletion(
            Fault fault, String kind, String victim, boolean hit, PoolProbe probe, PoolTask task, Instant interrupted)
            throws InterruptedException {
        context.history()
                .invoke(
                        CLIENT_NAME,
                        OperationType.POOL_TASK,
                        victim,
                        Map.of("fault", EnumNames.of(fault), "task", kind, "hit", hit))
                .perform(COMPLETION_TIMEOUT, () -> {
                    task.awaitComplete(interrupted);
                    awaitGrid(probe, members());
                    awaitStoresIntact();
                    Await.require(
                            context.backups().requireRestores(CLIENT_NAME, ballastBackups.subList(0, 1)),
                            "a backup from before the fault was not restored");
                    return Map.of();
                });
    }

    /** Waits until all stores verify. A returned member needs a moment to fetch its share of the newest backups. */
    private void awaitStoresIntact() throws OperationFailed, IOException, InterruptedException {
        Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            for (VerificationView.Store store : context.backups().verify(false).stores()) {
                Await.require(store.whole(), "store " + store.endpoint() + " does not verify: " + store);
            }
            return true;
        });
    }
}
