package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.List;
import java.util.OptionalDouble;

/**
 * The RTO and RPO of one fault, in seconds.
 *
 * @param writeRto from the fault to the acknowledgement of the first write that was sent after it; empty if there is none
 * @param restoreRto the same for a restore
 * @param backupRto the same for a backup
 * @param rpo the longest time for which writes were acknowledged at one site only, until the next fault: what the loss of that
 *     site would have cost
 */
public record RecoveryTimes(
        Operation fault, OptionalDouble writeRto, OptionalDouble restoreRto, OptionalDouble backupRto, double rpo) {
    /** Returns the recovery times of each fault in the history. */
    public static List<RecoveryTimes> of(List<Operation> history) {
        List<Operation> faults = Operation.successful(history, OperationType.FAULT);
        List<Operation> writes = Operation.successful(history, OperationType.WRITE);
        List<Operation> restores = Operation.successful(history, OperationType.RESTORE);
        List<Operation> backups = Operation.successful(history, OperationType.BACKUP);
        return faults.stream()
                .map(fault -> {
                    long next = faults.stream()
                            .mapToLong(Operation::start)
                            .filter(start -> start > fault.end())
                            .min()
                            .orElse(Long.MAX_VALUE);
                    return new RecoveryTimes(
                            fault,
                            secondsToFirstSuccess(writes, fault),
                            secondsToFirstSuccess(restores, fault),
                            secondsToFirstSuccess(backups, fault),
                            longestUnprotectedSeconds(writes.stream()
                                    .filter(op -> op.end() >= fault.start() && op.start() < next)
                                    .toList()));
                })
                .toList();
    }

    private static OptionalDouble secondsToFirstSuccess(List<Operation> ops, Operation fault) {
        long injected = fault.number("injected");
        return ops.stream()
                .filter(op -> op.start() >= injected)
                .mapToDouble(op -> (op.end() - injected) / 1e6)
                .min();
    }

    private static double longestUnprotectedSeconds(List<Operation> writes) {
        long longest = 0;
        long since = Long.MAX_VALUE;
        for (Operation write : writes) {
            if (write.text("level").equals("PROTECTED")) {
                since = Long.MAX_VALUE;
            } else {
                since = Math.min(since, write.start());
                longest = Math.max(longest, write.end() - since);
            }
        }
        return longest / 1e6;
    }
}
