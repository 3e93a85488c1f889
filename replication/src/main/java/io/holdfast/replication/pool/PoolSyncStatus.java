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
public record PoolSyncStatus(
        String pool, boolean level, boolean drained, boolean hurt, int writers) {
    static PoolSyncStatus of(StandingReply reply) {
        return new PoolSyncStatus(
                reply.getPool(),
                reply.getLevel(),
                reply.getDrained(),
                reply.getHurt(),
                reply.getWriters());
    }

    StandingReply.Builder reply() {
        return StandingReply.newBuilder()
                .setPool(pool)
                .setLevel(level)
                .setDrained(drained)
                .setHurt(hurt)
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
    public static PoolResource next(PoolResource pool, Map<String, PoolSyncStatus> heard) {
        String mark = mark(pool);
        List<PoolSyncStatus> level =
                heard.entrySet().stream()
                        .filter(one -> pool.goal().nodes().contains(one.getKey()))
                        .map(Map.Entry::getValue)
                        .filter(one -> one.pool.equals(mark) && one.level)
                        .toList();
        if (level.size() < pool.goal().members().size()) {
            return pool;
        }
        if (pool.next().isPresent()) {
            return pool.switched();
        }
        return level.stream().allMatch(PoolSyncStatus::drained) ? pool.drained() : pool;
    }

    /** Whether no reachable leaving member can still take part in a commit. */
    public static boolean areLeaversQuiet(PoolResource pool, Map<String, PoolSyncStatus> heard) {
        String mark = mark(pool);
        return pool.leaving().stream()
                .map(PoolMap.Member::node)
                .filter(heard::containsKey)
                .map(heard::get)
                .allMatch(one -> one.pool.equals(mark) && one.writers == 0);
    }

    /** Returns the unreachable members that {@code node} should report: none, unless it is the first reachable member. */
    static List<String> toldBy(String node, PoolResource pool, Predicate<String> isSilent) {
        boolean first =
                pool.members().stream()
                        .map(PoolMap.Member::node)
                        .filter(isSilent.negate())
                        .limit(1)
                        .anyMatch(node::equals);
        return first ? pool.map().nodes().stream().filter(isSilent).toList() : List.of();
    }

    /** Why no member may mark or sweep now; empty when all may. */
    public static List<String> unsettled(PoolResource pool, Map<String, PoolSyncStatus> heard) {
        if (!pool.state().equals("steady")) {
            return List.of("the pool, which is " + pool.state());
        }
        String mark = mark(pool);
        List<String> reasons = new ArrayList<>();
        for (String node : pool.map().nodes()) {
            PoolSyncStatus one = heard.get(node);
            if (one == null) {
                reasons.add("storage " + node + " of the pool, which does not answer");
            } else if (!one.pool.equals(mark) || !one.level) {
                reasons.add(
                        "storage " + node + " of the pool, which does not have all of its share");
            }
        }
        return reasons;
    }

    /** Returns the reasons why some backups of the pool may be incomplete; empty if all are known to be complete. */
    public static List<String> doubts(PoolResource pool, Map<String, PoolSyncStatus> heard) {
        List<String> reasons = unsettled(pool, heard);
        return !reasons.isEmpty()
                ? reasons
                : pool.map().nodes().stream()
                        .filter(node -> heard.containsKey(node) && heard.get(node).hurt)
                        .map(node -> "storage " + node + " of the pool, which lacks chunks")
                        .toList();
    }
}
