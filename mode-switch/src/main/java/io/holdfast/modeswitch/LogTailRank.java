package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The sort key of the log tails that a promotion reads; the {@linkplain #newest newest} seeds the new lineage. A log qualifies only
 * if it durably contains the EpochChange that opened its lineage. The lineage with the newest epoch known to be committed wins,
 * whatever other logs hold: it contains everything protected before that epoch, and no other contains what was protected since. In
 * P3 this may be an older lineage that continued while its fork failed. Within a lineage, the highest term and then the longest log
 * wins, as in Raft.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param lineage epoch at which the log's lineage was opened
 * @param known newest epoch of that lineage that its member has applied, or has joined
 * @param term of its last entry
 * @param index of its last entry
 */
public record LogTailRank(Epoch lineage, Epoch known, long term, long index) {
    private static final Comparator<LogTailRank> BY_TERM_AND_INDEX =
            Comparator.comparingLong(LogTailRank::term).thenComparingLong(LogTailRank::index);

    /** Returns the tail from which a promotion continues; empty if there is none. */
    public static <T> Optional<T> newest(Collection<T> tails, Function<T, LogTailRank> rankOf) {
        Map<Epoch, Epoch> known = new HashMap<>();
        for (T tail : tails) {
            known.merge(rankOf.apply(tail).lineage(), rankOf.apply(tail).known(), SiteStateBuilder::max);
        }
        return known.entrySet().stream()
                .max(Map.Entry.<Epoch, Epoch>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(Map.Entry::getKey)
                .flatMap(lineage -> tails.stream()
                        .filter(t -> rankOf.apply(t).lineage().equals(lineage))
                        .max(Comparator.comparing(rankOf, BY_TERM_AND_INDEX)));
    }
}
