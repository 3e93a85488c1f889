package io.holdfast.replication.pool;

import io.holdfast.agent.proto.v1.StandingReply;
import java.util.Collection;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/** Which of the grids that a pool's members report is the pool's. For display: no decision rests on it. Pure. */
public final class PoolTopology {
    private PoolTopology() {}

    /** The members of the largest one; of equal ones, that with the lowest name, since the others will move to it. */
    public static Set<String> grid(Collection<StandingReply> reports) {
        return reports.stream()
                .<NavigableSet<String>>map(one -> new TreeSet<>(one.getGrid().getMembersList()))
                .filter(members -> !members.isEmpty())
                .min(
                        Comparator.<NavigableSet<String>>comparingInt(members -> -members.size())
                                .thenComparing(NavigableSet::first))
                .orElseGet(TreeSet::new);
    }
}
