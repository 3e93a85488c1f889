package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.LateBackup;
import io.holdfast.node.jobs.LateBackupAdvice;
import io.holdfast.node.jobs.LateBackupHolds;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;

/** Refuses a run that would replace a machine's data while production lacks some of it. Pure. */
public final class LateBackupGuard {
    private LateBackupGuard() {}

    /**
     * @param isWalUnlisted as in {@link PlanContext}
     * @throws ApiException REFUSED for a late backup that nobody has released; UNAVAILABLE while one may still turn up
     */
    public static void check(ClusterState state, PlanRun run, Predicate<UUID> isWalUnlisted) {
        List<PlanRun.Task> takeovers = run.tasks().stream()
                .filter(task -> run.mode() != RunMode.TEST && isTakeover(state, task))
                .toList();
        for (PlanRun.Task task : takeovers) {
            if (run.mode() == RunMode.MOVE && isWalUnlisted.test(clientOf(task))) {
                throw ApiException.unavailable(
                        "Not all continuous backups of client %s are listed yet, so production may lack some; nothing was stopped"
                                .formatted(task.clientName()),
                        "Try again in a few seconds. If this lasts, see whether the storages answer: holdfast status");
            }
        }
        List<LateBackup> passedOver = LateBackupHolds.unreleased(state).stream()
                // What was left behind is held and may have no change, and must not delay a
                // recovery.
                .filter(late -> !late.isLeftBehind())
                .filter(late -> takeovers.stream().anyMatch(task -> replaces(task, late)))
                .toList();
        List<LateBackupAdvice> advice = LateBackupAdvice.of(state, passedOver);
        if (!advice.isEmpty()) {
            throw ApiException.refused(
                    "Plan %s would pass over a late backup of %s; nothing was stopped or written. %s"
                            .formatted(
                                    run.request().plan(),
                                    String.join(
                                            ", ",
                                            advice.stream()
                                                    .map(LateBackupAdvice::client)
                                                    .toList()),
                                    advice.getFirst().problem()),
                    "Merge what you need, and repeat the run after: "
                            + advice.getFirst().releaseCommand()
                            + (advice.size() > 1 ? ". For the others, see: holdfast reconcile" : ""));
        }
    }

    private static boolean isTakeover(ClusterState state, PlanRun.Task task) {
        return task.kind() == PlanRun.Kind.RESTORE
                && !MachinesInService.of(state, clientOf(task))
                        .unconfirmedSources(List.of(task.subject()), Site.ofWord(task.machine()), Long.MAX_VALUE)
                        .isEmpty();
    }

    private static boolean replaces(PlanRun.Task task, LateBackup late) {
        return late.client().equals(task.client())
                && late.machine() == Site.ofWord(task.machine())
                && late.overlaps(task.subject());
    }

    private static UUID clientOf(PlanRun.Task task) {
        return Objects.requireNonNull(task.client());
    }
}
