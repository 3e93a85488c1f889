package io.holdfast.replication.pool;

import io.holdfast.agent.proto.v1.StandingReply;
import java.util.Collection;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** Picks the pool's main grid among those that its members report. For display only. Pure. */
public final class PoolTopology {
    private PoolTopology() {}

    /**
     * Returns the members of the largest grid. In a tie, the grid with the lowest member name wins, since the others will join
     * it.
     */
    public static Set<String> mainGrid(Collection<StandingReply> reports) {
        return reports.stream()
                .<NavigableSet<String>>map(one -> new TreeSet<>(one.getGrid().getMembersList()))
                .filter(members -> !members.isEmpty())
                .min(Comparator.<NavigableSet<String>>comparingInt(members -> -members.size())
                        .thenComparing(NavigableSet::first))
                .orElseGet(TreeSet::new);
    }
}
