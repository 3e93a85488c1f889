package io.holdfast.harness.fault;

import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.harness.cluster.Layout;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.fault.FaultSchedule.PlannedFault;
import io.holdfast.harness.fault.FaultSchedule.Round;
import io.holdfast.harness.history.EnumNames;
import io.holdfast.harness.history.History;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.node.api.StatusView;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** Injects and heals the faults of a schedule, and records each with the evidence of its effect. */
public final class Nemesis {
    private final RunContext context;
    private final Consumer<String> progress;
    private final PoolTaskFaults poolTasks;

    public Nemesis(RunContext context, Consumer<String> progress) {
        this.context = context;
        this.progress = progress;
        this.poolTasks = new PoolTaskFaults(context);
    }

    /**
     * Runs rounds until the time is over and each fault has had one. All are healed when it returns.
     *
     * @throws OperationFailed if the cluster does not recover, which leaves it unfit for further rounds
     */
    public void runSchedule(List<FaultChoice> faults, long seed, Duration duration)
            throws OperationFailed, IOException, FaultUnavailable, InterruptedException {
        if (faults.isEmpty()) {
            Thread.sleep(duration);
            return;
        }
        // Long enough that some faults outlast the acknowledgement timeout and, with a witness, the
        // automatic failover's delay.
        FaultSchedule schedule =
                new FaultSchedule(faults, seed, context.cluster().spec().layout() == Layout.WITNESS ? 22 : 14);
        long end = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() < end || !schedule.hasCoveredAllFaults()) {
            Round round = schedule.nextRound();
            context.operator().awaitRecovery(round.inSync());
            Thread.sleep(round.initialDelay());
            runRound(round.faults(), context.operator().status());
        }
    }

    /** Injects the first fault, runs the others while it lasts, and heals it. */
    private void runRound(List<PlannedFault> faults, StatusView status)
            throws OperationFailed, IOException, FaultUnavailable, InterruptedException {
        if (faults.isEmpty()) {
            return;
        }
        PlannedFault planned = faults.getFirst();
        String name = EnumNames.of(planned.fault());
        History.Pending pending = context.history()
                .invoke(
                        "nemesis",
                        OperationType.FAULT,
                        "",
                        Map.of(
                                "fault",
                                name,
                                "target",
                                planned.target(),
                                "mayExit",
                                planned.fault().mayCauseExit()));
        Map<String, Object> result = new HashMap<>(Map.of("error", "it had no visible effect"));
        try {
            Injection injection =
                    inject(planned, new Targets(context.machines(), status, new SplittableRandom(planned.seed())));
            result.put("machines", injection.machines());
            result.put("injected", context.history().elapsedMicros());
            progress.accept("%s:%s on %s".formatted(name, planned.target(), String.join(", ", injection.machines())));
            Thread.sleep(planned.duration());
            runRound(faults.subList(1, faults.size()), status);
            String evidence = injection.healing().heal();
            progress.accept(name + " healed; " + (evidence.isEmpty() ? "no effect was seen" : evidence));
            if (!evidence.isEmpty()) {
                result.remove("error");
                result.put("evidence", evidence);
            }
        } catch (OperationFailed e) {
            result.put("error", String.valueOf(e.getMessage()));
            throw e;
        } finally {
            pending.complete(result.containsKey("error") ? Outcome.UNKNOWN : Outcome.OK, result);
        }
    }

    private Injection inject(PlannedFault planned, Targets targets)
            throws OperationFailed, IOException, FaultUnavailable, InterruptedException {
        String target = planned.target();
        ProcessFaults process = new ProcessFaults(context, targets);
        NetworkFaults network = new NetworkFaults(context.machines(), targets);
        DiskFaults disk = new DiskFaults(context, targets);
        SiteFaults site = new SiteFaults(context, targets);
        return switch (planned.fault()) {
            case KILL -> process.kill(target);
            case PAUSE, LONG_PAUSE -> process.pause(target);
            case CLOCK -> process.shiftClock(target);
            case PARTITION -> network.partition(target);
            case ONE_WAY -> network.oneWayPartition(target);
            case BRIDGE -> network.bridgePartition();
            case DELAY -> network.delay();
            case LOSS -> network.packetLoss();
            case FULL_DISK -> disk.fullDisk(target);
            case POWER_LOSS -> disk.powerLoss(target);
            case BIT_ROT -> disk.bitRot(target);
            case WIPE -> disk.wipe(target);
            case SITE_LOSS -> site.siteLoss();
            case SERVER_LOSS -> site.serverLoss();
            case FORCED_FAILOVER -> site.forcedFailover(target);
            case SWITCHOVER -> site.switchover();
            case REHEARSAL -> site.rehearsal();
            case TASK_KILL, TASK_PARTITION -> poolTasks.inject(planned.fault(), target, targets);
        };
    }
}
