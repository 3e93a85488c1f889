package io.holdfast.node.api;

import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The writes that the lost site acknowledged and that may be missing here: jobs that this site's log has as open or unprotected,
 * and the time after which nothing is known. Completed when the lost site returns.
 *
 * @param epoch the epoch that the failover opened; absent before any failover
 * @param unknownSince last contact with the lost site: what came later was never seen here
 * @param complete whether the lost site has returned and named the rest
 * @param entries one per job, oldest first
 * @param sources what each source can be restored to, oldest first; absent from an older node
 */
public record LossLedgerView(
        @Nullable String epoch,
        @Nullable Moment unknownSince,
        boolean complete,
        List<Entry> entries,
        @Nullable List<SourcePoint> sources) {
    public LossLedgerView {
        entries = List.copyOf(entries);
    }

    public LossLedgerView withSources(UnaryOperator<SourcePoint> change) {
        return new LossLedgerView(
                epoch,
                unknownSince,
                complete,
                entries,
                sources == null
                        ? null
                        : sources.stream()
                                .map(change)
                                .sorted(SourcePoint.OLDEST_FIRST)
                                .toList());
    }

    /**
     * The newest state of a source that was at both sites before the loss.
     *
     * @param asOf its time; absent if none is known
     * @param shipsWal whether shipped WAL may reach further
     */
    public record SourcePoint(
            String clientName, String source, @Nullable Moment asOf, boolean shipsWal) {
        public static final Comparator<SourcePoint> OLDEST_FIRST = Comparator.comparing(
                SourcePoint::asOf, Comparator.nullsFirst(Comparator.comparingLong(Moment::micros)));
    }

    /**
     * A job that may have been lost in the failover.
     *
     * @param job its id
     * @param client its client
     * @param clientName its name
     * @param piece the data piece, where known
     * @param state {@code OPEN}: no outcome seen; {@code UNPROTECTED}: completed, not protected, or kept
     *     by the lost site alone because the other one has expired it; {@code UNSEEN}: named by the
     *     returned site only
     * @param started leader's time; 0 if unknown
     * @param committed when it was acknowledged, where known
     * @param sizeBytes source bytes, where known; else 0
     * @param resolution once the lost site is back: {@code MERGED}, {@code ABORTED}, {@code LOST};
     *     before that absent
     * @param note an explanation, for display
     */
    public record Entry(
            UUID job,
            @Nullable UUID client,
            String clientName,
            @Nullable UUID piece,
            String state,
            Moment started,
            @Nullable Moment committed,
            long sizeBytes,
            @Nullable String resolution,
            String note) {}
}
