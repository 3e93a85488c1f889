package io.holdfast.node.service.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.LifetimeApi.Marking;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.standard.Letters;
import java.util.Optional;
import java.util.UUID;

/** Writes an operator's mark on a backup, on the leader. Thread-safe. */
public record BackupMarkService(RaftClusterStateStore stateStore, PieceService pieces) {
    Marking mark(Marking request) {
        BackupMark mark = BackupMark.ofWord(Letters.lower(request.mark()))
                .filter(chosen -> chosen != BackupMark.SUSPECT)
                .orElseThrow(() -> ApiException.usage(
                        "A backup cannot be marked '" + request.mark() + "'", "Mark it good or bad"));
        UUID id = request.piece();
        boolean good = mark == BackupMark.GOOD;
        stateStore.submit(replaceMark(id, good)
                .orElseGet(() -> addMark(pieces.piece(id), good))
                .toCommand());
        return new Marking(id, mark.word(), request.reason());
    }

    /** Replaces an existing mark without using the catalog, so that a suspect backup can be resolved after it has expired. */
    private Optional<BackupMarks> replaceMark(UUID id, boolean good) {
        return BackupMarks.all(stateStore.state())
                .flatMap(marks ->
                        marks.directMark(id).map(old -> marks.withJudgement(id, old.timeMicros(), good)).stream())
                .findFirst();
    }

    private BackupMarks addMark(PieceView backup, boolean good) {
        return BackupMarks.of(stateStore.state(), backup.client())
                .withJudgement(backup.piece(), backup.backupTime().micros(), good);
    }
}
