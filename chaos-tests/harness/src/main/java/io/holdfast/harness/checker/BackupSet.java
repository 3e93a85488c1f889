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
    private final Map<String, Operation> backupsByPiece = new LinkedHashMap<>();
    private final Map<String, Long> protectedAt = new HashMap<>();
    private final Map<String, Long> expiredAt = new HashMap<>();

    BackupSet(List<Operation> history) {
        Operation.successful(history, OperationType.BACKUP).forEach(op -> backupsByPiece.put(op.text("piece"), op));
        for (Operation list : Operation.successful(history, OperationType.LIST_PROTECTED)) {
            list.list("pieces").forEach(piece -> protectedAt.merge(piece, list.end(), Math::min));
        }
        for (Operation expiry : Operation.ofType(history, OperationType.EXPIRE)) {
            if (expiry.outcome() != Outcome.FAILED) {
                expiredAt.merge(expiry.text("piece"), expiry.start(), Math::min);
            }
        }
    }

    Map<String, Operation> backupsByPiece() {
        return backupsByPiece;
    }

    boolean isProtectedAt(String piece, long micros) {
        return protectedAt.getOrDefault(piece, Long.MAX_VALUE) < micros;
    }

    boolean mayBeExpiredAt(String piece, long micros) {
        return expiredAt.getOrDefault(piece, Long.MAX_VALUE) < micros;
    }
}
