package io.holdfast.chunk.gc;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Decides which part pieces a store still needs; the cluster state does not list them. A part piece is dropped once a complete
 * piece of the same client and source follows it, or a later piece of its own job (a superset), or after a month. Future timestamps
 * cannot come from a node, so they neither expire nor keep anything. About 100 bytes per piece. Pure; not thread-safe.
 */
public final class PartPieceRetention {
    private static final long MAX_AGE_MICROS = Micros.of(Duration.ofDays(30));

    /** A generous bound on the clock skew between two leaders. */
    private static final long MAX_SKEW_MICROS = Micros.of(Duration.ofHours(1));

    private record Source(UUID client, String dataPiece, boolean isContinuous) {
        static Source of(CatalogRecord record) {
            return new Source(record.client(), record.dataPiece(), Continuous.isOf(record));
        }
    }

    /**
     * A partial backup.
     *
     * @param frame the number of its PIECE frame
     * @param piece the id that the finished backup would have had
     */
    public record Part(int frame, UUID piece, UUID job, Source source, long madeMicros) {}

    private final Map<Source, Long> lastCompleteBySource = new HashMap<>();
    private final Map<UUID, Integer> lastPartByJob = new HashMap<>();
    private final List<Part> parts = new ArrayList<>();
    private final long nowMicros;

    /** @param nowMicros the leader's time */
    public PartPieceRetention(long nowMicros) {
        this.nowMicros = nowMicros;
    }

    /**
     * Records a stored piece. Add all before calling {@link #isObsolete}.
     *
     * @param frame number of its PIECE frame: later ones have higher numbers
     */
    public void add(int frame, PieceHeader piece) {
        CatalogRecord record = piece.record();
        Source source = Source.of(record);
        if (piece.part()) {
            parts.add(new Part(frame, record.piece(), piece.job(), source, record.backupTimeMicros()));
            lastPartByJob.merge(piece.job(), frame, Math::max);
        } else if (!isInFuture(record.backupTimeMicros())) {
            lastCompleteBySource.merge(source, record.backupTimeMicros(), Math::max);
        }
    }

    public List<Part> parts() {
        return Collections.unmodifiableList(parts);
    }

    public boolean isObsolete(Part part) {
        return lastCompleteBySource.getOrDefault(part.source(), Long.MIN_VALUE) >= part.madeMicros()
                || lastPartByJob.getOrDefault(part.job(), part.frame()) > part.frame()
                || isInFuture(part.madeMicros())
                || nowMicros - part.madeMicros() > MAX_AGE_MICROS;
    }

    private boolean isInFuture(long micros) {
        return micros > nowMicros + MAX_SKEW_MICROS;
    }
}
