package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The acknowledged backups of a history, with the times at which each became protected and was expired. */
final class BackupSet {
    private final Map<String, Operation> backups = new LinkedHashMap<>();
    private final Map<String, Long> protectedAt = new HashMap<>();
    private final Map<String, Long> expiredAt = new HashMap<>();

    BackupSet(List<Operation> history) {
        Operation.ok(history, OperationType.BACKUP)
                .forEach(op -> backups.put(op.text("piece"), op));
        for (Operation list : Operation.ok(history, OperationType.LIST_PROTECTED)) {
            list.list("pieces").forEach(piece -> protectedAt.merge(piece, list.end(), Math::min));
        }
        for (Operation expiry : Operation.all(history, OperationType.EXPIRE)) {
            if (expiry.outcome() != Outcome.FAILED) {
                expiredAt.merge(expiry.text("piece"), expiry.start(), Math::min);
            }
        }
    }

    Map<String, Operation> backups() {
        return backups;
    }

    boolean isProtectedAt(String piece, long time) {
        return protectedAt.getOrDefault(piece, Long.MAX_VALUE) < time;
    }

    boolean mayBeExpiredAt(String piece, long time) {
        return expiredAt.getOrDefault(piece, Long.MAX_VALUE) < time;
    }
}
