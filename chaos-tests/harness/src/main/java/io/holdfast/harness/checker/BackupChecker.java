package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks that a restore returns the bytes that were backed up. A protected backup restores while the other site is lost, and at the end every
 * acknowledged backup that has not expired restores, is protected, and is intact in both stores.
 */
public final class BackupChecker {
    private BackupChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        BackupSet set = new BackupSet(history);
        Set<String> proven = new HashSet<>();
        for (Operation restore : Operation.all(history, OperationType.RESTORE)) {
            String piece = restore.text("piece");
            Operation backup = set.backups().get(piece);
            if (restore.isOk()) {
                if (backup == null || !backup.text("content").equals(restore.text("content"))) {
                    findings.violation(restore + " gave other bytes than " + backup + " had read.");
                } else if (restore.flag("required")) {
                    proven.add(piece);
                }
            } else if (restore.flag("required") && !set.mayBeExpiredAt(piece, restore.end())) {
                String problem =
                        backup + " does not restore: " + restore + ": " + restore.text("error");
                if (restore.outcome() == Outcome.FAILED) {
                    findings.violation(problem);
                } else {
                    findings.doubt(problem);
                }
            }
        }
        set.backups()
                .forEach((piece, backup) -> {
                    if (!set.mayBeExpiredAt(piece, Long.MAX_VALUE)) {
                        if (!set.isProtectedAt(piece, Long.MAX_VALUE)) {
                            findings.violation(backup + " never became DR_PROTECTED.");
                        } else if (!proven.contains(piece)) {
                            findings.doubt(backup + " has no final restore.");
                        }
                    }
                });
        List<Operation> verifications = Operation.ok(history, OperationType.VERIFY);
        verifications.forEach(verify ->
                verify.list("problems")
                        .forEach(problem -> findings.violation(verify + ": " + problem)));
        findings.requireAny(verifications, "verification of the stores");
        findings.requireAny(List.copyOf(proven), "final restore");
        return findings.result(
                "backups",
                "%d backups, %d restores compared"
                        .formatted(
                                set.backups().size(),
                                Operation.ok(history, OperationType.RESTORE).size()));
    }
}
