package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that each site's catalog lists every protected backup with the bytes that were backed up. At the end both have the same rows, and so
 * the same sum, with every acknowledged backup among them.
 */
public final class CatalogChecker {
    private CatalogChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        BackupSet set = new BackupSet(history);
        List<Operation> reads = Operation.successful(history, OperationType.READ_CATALOG);
        Map<String, Map<String, String>> last = new TreeMap<>();
        Map<String, Long> completeAt = new TreeMap<>();
        for (Operation read : reads) {
            Map<String, String> sizes = read.map("sizes");
            long wiped = wipedAt(history, read);
            // A wiped node refills its catalog from the other site. It may lack rows until a read
            // has found it complete, also with backups whose protection no client has seen yet.
            boolean refilling = completeAt.getOrDefault(read.node(), 0L) < wiped;
            if (set.backupsByPiece().entrySet().stream()
                    .filter(backup ->
                            backup.getValue().start() < wiped || set.isProtectedAt(backup.getKey(), read.start()))
                    .map(Map.Entry::getKey)
                    .allMatch(piece -> sizes.containsKey(piece) || set.mayBeExpiredAt(piece, read.end()))) {
                completeAt.put(read.node(), read.start());
            }
            set.backupsByPiece().forEach((piece, backup) -> {
                String size = sizes.get(piece);
                if (size != null && !size.equals(backup.text("bytes"))) {
                    findings.addViolation(
                            "%s has %s bytes for %s, not %s.".formatted(read, size, backup, backup.text("bytes")));
                }
                boolean due = read.flag("last") || (!refilling && set.isProtectedAt(piece, read.start()));
                if (size == null && due && !set.mayBeExpiredAt(piece, read.end())) {
                    findings.addViolation("%s of site %s lacks %s.".formatted(read, read.text("site"), backup));
                }
            });
            if (read.flag("last")) {
                last.put(read.text("site"), sizes);
            }
        }
        List<String> sums = last.entrySet().stream()
                .map(site -> "%s has %d rows of %d bytes"
                        .formatted(
                                site.getKey(),
                                site.getValue().size(),
                                site.getValue().values().stream()
                                        .mapToLong(Long::parseLong)
                                        .sum()))
                .toList();
        if (last.size() < 2) {
            findings.addDoubt("The history has no final read of both catalogs.");
        } else if (last.values().stream().distinct().count() > 1) {
            findings.addViolation("The catalogs end with different rows: " + String.join(", ", sums) + ".");
        }
        findings.requireEvidence(List.copyOf(set.backupsByPiece().keySet()), "acknowledged backup");
        return findings.toResult("catalog", reads.size() + " reads; " + String.join(", ", sums));
    }

    /** Returns when the last wipe of the read's node ended; 0 if there was none. */
    private static long wipedAt(List<Operation> history, Operation read) {
        return Operation.ofType(history, OperationType.FAULT).stream()
                .filter(op -> op.text("fault").equals("wipe")
                        && op.list("machines").contains(read.node())
                        && op.start() < read.end())
                .mapToLong(Operation::end)
                .max()
                .orElse(0);
    }
}
