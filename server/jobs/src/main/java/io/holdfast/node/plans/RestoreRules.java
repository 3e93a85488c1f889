package io.holdfast.node.plans;

import io.holdfast.node.api.RunMode;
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
}
