package io.holdfast.harness.fault;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** The rounds of faults of a run, which depend on its seed alone. Faults take turns, and so do each fault's targets. */
final class FaultSchedule {
    /**
     * One planned injection.
     *
     * @param duration how long it lasts before the round's next fault is added, or all are healed
     * @param seed for the fault's own random choices
     */
    record PlannedFault(Fault fault, String target, Duration duration, long seed) {}

    /**
     * Faults that are in effect together.
     *
     * @param inSync whether replication must have caught up first; otherwise they also hit a cluster that is catching up
     */
    record Round(boolean inSync, Duration initialDelay, List<PlannedFault> faults) {}

    private final List<FaultChoice> choices;
    private final SplittableRandom random;
    private final int maxDurationSeconds;
    private final Deque<FaultChoice> pendingFaults = new ArrayDeque<>();
    private final Map<FaultChoice, Deque<String>> pendingTargets = new HashMap<>();
    private boolean allFaultsCovered;

    FaultSchedule(List<FaultChoice> choices, long seed, int maxDurationSeconds) {
        this.choices = choices.stream()
                .flatMap(choice -> choice.expandPerTarget().stream())
                .toList();
        this.random = new SplittableRandom(seed);
        this.maxDurationSeconds = maxDurationSeconds;
    }

    /** Whether each fault has had a round. */
    boolean hasCoveredAllFaults() {
        return allFaultsCovered;
    }

    Round nextRound() {
        FaultChoice first = takeShuffled(pendingFaults, choices);
        List<PlannedFault> faults = new ArrayList<>(List.of(plan(first)));
        List<FaultChoice> onProcesses = choices.stream()
                .filter(choice -> choice.fault().scope() == Fault.Scope.PROCESS)
                .toList();
        if (first.fault().scope() == Fault.Scope.NETWORK && !onProcesses.isEmpty() && random.nextBoolean()) {
            FaultChoice second = onProcesses.get(random.nextInt(onProcesses.size()));
            pendingFaults.remove(second);
            faults.add(plan(second));
        }
        allFaultsCovered |= pendingFaults.isEmpty();
        return new Round(
                first.fault().scope() == Fault.Scope.ALONE || random.nextBoolean(),
                Duration.ofMillis(random.nextInt(1000, 3000)),
                faults);
    }

    private PlannedFault plan(FaultChoice choice) {
        String target = takeShuffled(pendingTargets.computeIfAbsent(choice, _ -> new ArrayDeque<>()), choice.targets());
        Duration duration = switch (choice.fault()) {
            case LONG_PAUSE -> Duration.ofSeconds(70);
            case BIT_ROT, WIPE -> Duration.ofSeconds(1);
            // The operator reacts to these faults at once.
            case SITE_LOSS, SERVER_LOSS, SWITCHOVER, REHEARSAL -> Duration.ZERO;
            // These faults last until the grid has detected them.
            case TASK_KILL, TASK_PARTITION -> Duration.ZERO;
            default -> Duration.ofMillis(random.nextInt(3000, maxDurationSeconds * 1000));
        };
        return new PlannedFault(choice.fault(), target, duration, random.nextLong());
    }

    private <T> T takeShuffled(Deque<T> queue, List<T> all) {
        if (queue.isEmpty()) {
            List<T> shuffled = new ArrayList<>(all);
            Collections.shuffle(shuffled, random);
            queue.addAll(shuffled);
        }
        return queue.removeFirst();
    }
}
