package io.holdfast.replication.pool;

import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.chunk.Frame;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The sync progress of a pool member, and the decisions based on the progress of all members. Pure.
 *
 * @param pool the {@link #mark} of the pool version that the member follows, to which the other components refer
 * @param inSync whether it has its share of all pieces known at its last scan, except for non-blocking {@link FailedFetches}
 * @param drained whether, in addition, that scan began after the leaving members had stopped accepting frames
 * @param damaged whether it is known to lack a backup's frame that it should have
 * @param writers the number of sessions that may commit
 */
public record PoolSyncStatus(String pool, boolean inSync, boolean drained, boolean damaged, int writers) {
    static PoolSyncStatus of(StandingReply reply) {
        return new PoolSyncStatus(
                reply.getPool(), reply.getLevel(), reply.getDrained(), reply.getHurt(), reply.getWriters());
    }

    StandingReply.Builder toReply() {
        return StandingReply.newBuilder()
                .setPool(pool)
                .setLevel(inSync)
                .setDrained(drained)
                .setHurt(damaged)
                .setWriters(writers);
    }

    /** Returns a fingerprint of the pool, which is equal on members that have the same version of it. */
    public static String mark(PoolResource pool) {
        return Frame.id(pool.print().getBytes(StandardCharsets.UTF_8)).toString();
    }

    /**
     * Returns the pool after its next transition, or unchanged if it must wait.
     *
     * @param statuses the status of each reachable member, by node
     */
    public static PoolResource next(PoolResource pool, Map<String, PoolSyncStatus> statuses) {
        String mark = mark(pool);
        List<PoolSyncStatus> inSync = statuses.entrySet().stream()
                .filter(one -> pool.goal().nodes().contains(one.getKey()))
                .map(Map.Entry::getValue)
                .filter(one -> one.pool.equals(mark) && one.inSync)
                .toList();
        if (inSync.size() < pool.goal().members().size()) {
            return pool;
        }
        if (pool.next().isPresent()) {
            return pool.switched();
        }
        return inSync.stream().allMatch(PoolSyncStatus::drained) ? pool.drained() : pool;
    }

    /** Whether no reachable leaving member can still take part in a commit. */
    public static boolean areLeaversQuiet(PoolResource pool, Map<String, PoolSyncStatus> statuses) {
        String mark = mark(pool);
        return pool.leaving().stream()
                .map(PoolMap.Member::node)
                .filter(statuses::containsKey)
                .map(statuses::get)
                .allMatch(one -> one.pool.equals(mark) && one.writers == 0);
    }

    /** Returns the unreachable members that {@code node} should report: none, unless it is the first reachable member. */
    static List<String> unreachableReportedBy(String node, PoolResource pool, Predicate<String> isUnreachable) {
        boolean first = pool.members().stream()
                .map(PoolMap.Member::node)
                .filter(isUnreachable.negate())
                .limit(1)
                .anyMatch(node::equals);
        return first ? pool.map().nodes().stream().filter(isUnreachable).toList() : List.of();
    }

    /** Why no member may mark or sweep now; empty when all may. */
    public static List<String> gcBlockers(PoolResource pool, Map<String, PoolSyncStatus> statuses) {
        if (!pool.state().equals("steady")) {
            return List.of("the pool, which is " + pool.state());
        }
        String mark = mark(pool);
        List<String> reasons = new ArrayList<>();
        for (String node : pool.map().nodes()) {
            PoolSyncStatus one = statuses.get(node);
            if (one == null) {
                reasons.add("storage " + node + " of the pool, which does not answer");
            } else if (!one.pool.equals(mark) || !one.inSync) {
                reasons.add("storage " + node + " of the pool, which does not have all of its share");
            }
        }
        return List.copyOf(reasons);
    }

    /** Returns the reasons why some backups of the pool may be incomplete; empty if all are known to be complete. */
    public static List<String> integrityDoubts(PoolResource pool, Map<String, PoolSyncStatus> statuses) {
        List<String> reasons = gcBlockers(pool, statuses);
        return !reasons.isEmpty()
                ? reasons
                : pool.map().nodes().stream()
                        .filter(node -> statuses.containsKey(node) && statuses.get(node).damaged)
                        .map(node -> "storage " + node + " of the pool, which lacks chunks")
                        .toList();
    }
}
