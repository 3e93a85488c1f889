package io.holdfast.node.plans;

import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.UnconfirmedWork;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.standard.Site;
import java.util.function.BooleanSupplier;

/** Decides whether a run restores a source onto a machine. Pure. */
final class RestoreRules {
    private RestoreRules() {}

    /** How a machine stands to a source. */
    enum Standing {
        /** The application keeps the data equal on both machines. */
        REPLICATED,
        IN_SERVICE,
        OUTDATED
    }

    enum Verdict {
        RESTORE,
        /** The machine has the current data. */
        KEEP,
        /** A test would have to use the machine that is in service. */
        UNTESTABLE,
        /** The source has {@link MachineFiles}, and an operator has confirmed that each machine has its own. */
        KEEP_OWN_FILES,
        /** The source has the other machine's {@link MachineFiles}. */
        FOREIGN_FILES,
        /** The other machine is in service and answers, so it may have newer data. */
        OTHER_MACHINE_RUNS
    }

    /** The last two arguments may block, and are asked only if they matter. */
    static Verdict decide(
            RunMode mode,
            String source,
            Standing standing,
            BooleanSupplier isOwnBackup,
            BooleanSupplier otherMachineRuns) {
        if (standing != Standing.OUTDATED && mode != RunMode.REWIND) {
            return mode == RunMode.TEST && standing == Standing.IN_SERVICE ? Verdict.UNTESTABLE : Verdict.KEEP;
        }
        if (MachineFiles.areIn(source)) {
            return switch (standing) {
                case REPLICATED -> Verdict.KEEP_OWN_FILES;
                case IN_SERVICE -> isOwnBackup.getAsBoolean() ? Verdict.RESTORE : Verdict.FOREIGN_FILES;
                case OUTDATED -> Verdict.FOREIGN_FILES;
            };
        }
        return switch (mode) {
            case RECOVER, REWIND ->
                standing == Standing.OUTDATED && otherMachineRuns.getAsBoolean()
                        ? Verdict.OTHER_MACHINE_RUNS
                        : Verdict.RESTORE;
            case MOVE, TEST -> Verdict.RESTORE;
        };
    }

    /** The result of a task that was to restore a source with {@link MachineFiles} onto the other machine. */
    static TaskResult refusalOfMachineFiles(String client, String source) {
        if (MachineFiles.isWholeMachine(source)) {
            return TaskResult.failed(
                    "Not restored: / would replace the other machine's system. Make the folders with data sources of their own. To recover now, restore each by hand, then: holdfast client confirm %s, and retry"
                            .formatted(client));
        }
        return new TaskResult(
                TaskState.WARNING,
                "Not restored: each machine keeps its own accounts, keys, disks and addresses. Take what you need from: holdfast restore %1$s:%2$s --target FOLDER. Then: holdfast client confirm %1$s --source %2$s --always"
                        .formatted(client, source));
    }

    /** The result of a task that would leave {@link UnconfirmedWork} behind. Only the active site's machine can be confirmed. */
    static TaskResult refusalOfUnconfirmedWork(String client, Site machine, Site active) {
        return TaskResult.failed(
                "Its machine at %s has taken over but never entered service, so the move would leave what was written there. "
                                .formatted(machine.word())
                        + (machine == active
                                ? "If it has all of the right data: holdfast client confirm %s, and run the plan again. Otherwise skip this; its last backup is then held, and status says how to get it"
                                        .formatted(client)
                                : "Its last backup is held. Take what you need from it, as status says, and skip this"));
    }
}
