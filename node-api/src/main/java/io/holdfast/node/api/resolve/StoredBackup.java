package io.holdfast.node.api.resolve;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.PieceView;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Source;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;

/** What the resolver knows of one backup. */
public record StoredBackup(UUID id, long sizeBytes, BackupFacts facts) {
    /** The WAL backups of one job share their time; see {@link Continuous#BY_EXTENT}. */
    public static final Comparator<StoredBackup> NEWEST_FIRST = Comparator.comparingLong(StoredBackup::micros)
            .thenComparingLong(StoredBackup::sizeBytes)
            .thenComparing(StoredBackup::walEnd)
            .reversed();

    public static StoredBackup of(PieceView view) {
        return new StoredBackup(view.piece(), view.sizeBytes(), view.facts());
    }

    /** When its job began. */
    long micros() {
        return facts.timeMicros();
    }

    Optional<Coverage> coverage() {
        return Coverage.of(facts.fields());
    }

    Instant walEnd() {
        return Continuous.coveredUntil(facts.fields());
    }

    boolean lacks(String source) {
        return facts.lacks().contains(source);
    }

    /** The folder of a named source, relative to this backup's root. */
    String folderOf(String source) {
        return source.equals(facts.dataPiece()) || facts.isContinuous()
                ? ""
                : BackupQuery.pathOf(source)
                        .substring(Source.path(facts.dataPiece()).length())
                        .replaceFirst("^/", "");
    }
}
