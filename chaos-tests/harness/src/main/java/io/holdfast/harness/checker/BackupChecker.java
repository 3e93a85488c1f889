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
        for (Operation restore : Operation.ofType(history, OperationType.RESTORE)) {
            String piece = restore.text("piece");
            Operation backup = set.backupsByPiece().get(piece);
            if (restore.isOk()) {
                if (backup == null || !backup.text("content").equals(restore.text("content"))) {
                    findings.addViolation(restore + " gave other bytes than " + backup + " had read.");
                } else if (restore.flag("required")) {
                    proven.add(piece);
                }
            } else if (restore.flag("required") && !set.mayBeExpiredAt(piece, restore.end())) {
                String problem = backup + " does not restore: " + restore + ": " + restore.text("error");
                if (restore.outcome() == Outcome.FAILED) {
                    findings.addViolation(problem);
                } else {
                    findings.addDoubt(problem);
                }
            }
        }
        set.backupsByPiece().forEach((piece, backup) -> {
            if (!set.mayBeExpiredAt(piece, Long.MAX_VALUE)) {
                if (!set.isProtectedAt(piece, Long.MAX_VALUE)) {
                    findings.addViolation(backup + " never became DR_PROTECTED.");
                } else if (!proven.contains(piece)) {
                    findings.addDoubt(backup + " has no final restore.");
                }
            }
        });
        List<Operation> verifications = Operation.successful(history, OperationType.VERIFY);
        verifications.forEach(
                verify -> verify.list("problems").forEach(problem -> findings.addViolation(verify + ": " + problem)));
        findings.requireEvidence(verifications, "verification of the stores");
        findings.requireEvidence(List.copyOf(proven), "final restore");
        return findings.toResult(
                "backups",
                "%d backups, %d restores compared"
                        .formatted(
                                set.backupsByPiece().size(),
                                Operation.successful(history, OperationType.RESTORE)
                                        .size()));
    }
}
